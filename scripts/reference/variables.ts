/** The environment variables. A test checks that this file names exactly the `OTTLA_` variables of the product. */
import { ADDRESS_VARIABLES, REGISTRY_VARIABLES } from '../../src/cli/ottla/exec/variables.ts';
import { code, table } from './markdown.ts';

/** Descriptions by the names of their variables, which are separated by spaces. */
type Variables = Readonly<Record<string, string>>;

const READ: Variables = {
  OTTLA_BOOTSTRAP_SERVERS: 'Default for `--bootstrap-server`',
  OTTLA_COMMAND_CONFIG: 'Default for `--command-config`',
  OTTLA_PROFILE: 'Default for `--profile`',
  OTTLA_URL: 'HTTP address of the broker for `ottla wait`, `seed`, `clear`, `fault`, `requests` and `force`',
  OTTLA_USE: 'Bootstrap servers of an external Kafka that tests use instead of starting a broker',
  OTTLA_USERS: 'Default for `--user`, as `name:password,...`. If a password has a comma, write one user per line',
  OTTLA_PASSWORD: 'Password for `ottla users create` and `update`',
  OTTLA_NODE: "Node executable that ottla's Python and Java packages run",
  OTTLA_OPTIONS: 'Extra options that the container image passes to `ottla serve`',
  OTTLA_DEBUG: 'Any value adds the stack trace to an unexpected error',
  'KAFKA_*': '[Broker configs](broker.md#config-precedence), as in the `apache/kafka` image',
  KAFKA_OPTS: 'Names the JAAS file, with `-Djava.security.auth.login.config=FILE`',
  LOG_DIR: 'Directory for the `server.log` of `kafka-server-start`',
  'COMPOSE_FILE COMPOSE_PATH_SEPARATOR COMPOSE_PROJECT_NAME COMPOSE_PROFILES COMPOSE_ENV_FILES COMPOSE_DISABLE_ENV_FILE':
    'As in Docker Compose, for `ottla compose`',
  'XDG_DATA_HOME XDG_CONFIG_HOME XDG_CACHE_HOME HOME LOCALAPPDATA APPDATA':
    "Location of [ottla's directories](broker.md#directories)",
  NODE_DISABLE_COMPILE_CACHE: 'Turns off the cache of compiled code',
  NODE_EXTRA_CA_CERTS: 'More CA certificates to trust, such as that of an OAuth identity provider',
  'NO_COLOR FORCE_COLOR': 'Turn colours off or on',
};

const SET: Variables = {
  [ADDRESS_VARIABLES.join(' ')]: 'Bootstrap servers; `KAFKA_BROKER` and `KAFKA_URL` have only the first broker',
  [REGISTRY_VARIABLES.join(' ')]: 'Address of the schema registry',
  OTTLA_URL: 'Base URL of the [HTTP API for tests](http.md#test-calls)',
  'OTTLA_CONTAINER_BOOTSTRAP_SERVERS OTTLA_CONTAINER_SCHEMA_REGISTRY_URL OTTLA_CONTAINER_URL':
    'With `--containers`: the three addresses above, for clients in containers',
  OTTLA_COMMAND_CONFIG: "With users or TLS: path of the first user's client properties",
  KCAT_CONFIG: 'With users or TLS: path of the same settings for kcat and librdkafka',
  OTTLA_SECURITY_PROTOCOL: 'With users or TLS: `SASL_SSL`, `SASL_PLAINTEXT` or `SSL`',
  'OTTLA_SASL_MECHANISM OTTLA_SASL_USERNAME OTTLA_SASL_PASSWORD':
    "With users: the mechanism `PLAIN`, and the first user's name and password",
  OTTLA_CA_FILE: 'With TLS: path of the CA certificate, in PEM',
};

const INTERNAL: Variables = {
  'OTTLA_COMMAND_NAME OTTLA_NODE_CONFIG_ORIGINS OTTLA_NODE_USER_CHANGES OTTLA_PROCESS_MARK':
    'Set by ottla for its child processes',
  OTTLA_COMPOSE_NODE: 'Set by `ottla compose exec`',
  'OTTLA_EXEC_CLUSTER_DIR OTTLA_EXEC_CLUSTER_ID': 'Set by `ottla exec`',
  [[
    'BOOTSTRAP_SERVERS',
    'CA_FILE',
    'CONTAINERS',
    'DATA_DIR',
    'JEST_TIMEOUT',
    'KEY',
    'MARK',
    'OPTIONS',
    'PORT',
    'PROJECT',
    'URL',
  ]
    .map((name) => `OTTLA_SUITE_${name}`)
    .join(' ')]: 'Set by the vitest and jest setups',
};

const tableOf = (variables: Variables) => () =>
  table(
    ['variable', 'meaning'],
    Object.entries(variables).map(([names, meaning]) => [names.split(' ').map(code).join(', '), meaning]),
  );

export const VARIABLE_REGIONS = {
  'variables-read': tableOf(READ),
  'variables-set': tableOf(SET),
  'variables-internal': tableOf(INTERNAL),
};
