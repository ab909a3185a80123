/** The rules by which the start scripts of the images turn variables into properties. */
import { TextError } from '../../../common/base/text/decode.ts';
import { parseProperties, propertyOfVariable } from '../../../common/configs/properties.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { imageName } from '../project/images.ts';
import type { ComposeService } from '../project/service.ts';
import { type MountedFiles, UnsupportedSecurityError } from './mounted-files.ts';

/** Variables that the images themselves use, or that configure a JVM. They are no broker properties. */
const IMAGE_VARIABLES =
  /^KAFKA_(?:HEAP_OPTS|OPTS|JVM_\w+|GC_\w+|JMX_\w+|\w*LOG4J_\w+|VERSION|HOME|DEBUG|ENABLE_KRAFT|KRAFT_\w+|SKIP_KRAFT_\w+|INITIAL_CONTROLLERS|MOUNTED_CONF_DIR|CLUSTER_ID|CREATE_TOPICS\w*|CLIENT_(?!QUOTA_)\w+|INTER_BROKER_(?:USER|PASSWORD)|CONTROLLER_(?:USER|PASSWORD)|CERTIFICATE_PASSWORD|TLS_\w+|ZOOKEEPER_(?!CONNECT)\w+|\w+_(?:FILENAME|CREDENTIALS)|REST_\w+|CONFLUENT_\w+|METRIC_REPORTERS)$/;

/** Properties for features that ottla does not have: plug-ins, tiered storage, Confluent's own features. */
export const UNSUPPORTED_PROPERTY = /^(?:metric\.reporters|remote\.log\.|confluent\.|zookeeper\.|password\.encoder\.)/;

/** Old names in bitnami's image. Each wins over the variable that it stands for (libkafka.sh). */
const BITNAMI_ALIASES = new Map([
  ['KAFKA_LOGS_DIRS', 'KAFKA_CFG_LOG_DIRS'],
  ['KAFKA_SEGMENT_BYTES', 'KAFKA_CFG_LOG_SEGMENT_BYTES'],
  ['KAFKA_MAX_MESSAGE_BYTES', 'KAFKA_CFG_MESSAGE_MAX_BYTES'],
  ['KAFKA_ZOOKEEPER_CONNECT_TIMEOUT_MS', 'KAFKA_CFG_ZOOKEEPER_CONNECTION_TIMEOUT_MS'],
  ['KAFKA_BROKER_USER', 'KAFKA_CLIENT_USERS'],
  ['KAFKA_BROKER_PASSWORD', 'KAFKA_CLIENT_PASSWORDS'],
  ...`ADVERTISED_LISTENERS AUTO_CREATE_TOPICS_ENABLE BROKER_ID CONTROLLER_QUORUM_VOTERS DEFAULT_REPLICATION_FACTOR
      DELETE_TOPIC_ENABLE INTER_BROKER_LISTENER_NAME LISTENERS LISTENER_SECURITY_PROTOCOL_MAP LOG_DIRS LOG_FLUSH_INTERVAL_MESSAGES
      LOG_FLUSH_INTERVAL_MS LOG_MESSAGE_FORMAT_VERSION LOG_RETENTION_BYTES LOG_RETENTION_CHECK_INTERVALS_MS LOG_RETENTION_HOURS
      LOG_SEGMENT_BYTES MESSAGE_MAX_BYTES NODE_ID NUM_IO_THREADS NUM_NETWORK_THREADS NUM_PARTITIONS
      NUM_RECOVERY_THREADS_PER_DATA_DIR OFFSETS_TOPIC_REPLICATION_FACTOR PROCESS_ROLES SOCKET_RECEIVE_BUFFER_BYTES
      SOCKET_REQUEST_MAX_BYTES SOCKET_SEND_BUFFER_BYTES SSL_ENDPOINT_IDENTIFICATION_ALGORITHM TRANSACTION_STATE_LOG_MIN_ISR
      TRANSACTION_STATE_LOG_REPLICATION_FACTOR ZOOKEEPER_CONNECT ZOOKEEPER_CONNECTION_TIMEOUT_MS`
    .split(/\s+/)
    .map((name) => [`KAFKA_${name}`, `KAFKA_CFG_${name}`] as const),
]);
const SPOTIFY_ALIASES = new Map(
  ['LOG_RETENTION_HOURS', 'LOG_RETENTION_BYTES', 'NUM_PARTITIONS'].map((name) => [name, `KAFKA_${name}`]),
);

/** Bitnami's image reads `NAME` from the file that `NAME_FILE` names. The trust stores are variables of their own. */
const FILE_VARIABLE = /^(KAFKA_\w+)(?<!TRUSTSTORE|_CONF)_FILE$/;
/** These images read `KAFKA_NAME`, and do not know `KAFKA_CFG_NAME`. */
const PLAIN_NAME_IMAGE = /(?:^|\/)(?:apache|confluentinc|wurstmeister|debezium)\//;
const OVERRIDE = /--override[\s=]+("[^"]*"|'[^']*'|(?:"[^"]*"|'[^']*'|\S)+)/g;

function isBitnamiImage({ image }: ComposeService): boolean {
  return image.includes('bitnami');
}

export function usesPlainKafkaPrefix({ image }: ComposeService): boolean {
  return PLAIN_NAME_IMAGE.test(image);
}

/** True for bitnami's image and its derivatives, which have variables and defaults of their own. */
export function isLikeBitnami(service: ComposeService): boolean {
  return isBitnamiImage(service) || Object.keys(service.environment).some((name) => name.startsWith('KAFKA_CFG_'));
}

/** The variables after the image has read `NAME_FILE` and its aliases. Throws ClusterError when such a file cannot be read. */
export function resolvedVariables(service: ComposeService, files: MountedFiles | undefined): Map<string, string> {
  const variables = new Map(Object.entries(service.environment));
  const isBitnami = isLikeBitnami(service);
  for (const [fileVariable, path] of isBitnami ? Object.entries(service.environment) : []) {
    const name = FILE_VARIABLE.exec(fileVariable)?.[1];
    if (name === undefined) continue;
    variables.delete(fileVariable);
    if (files !== undefined && path !== '') variables.set(name, readSecretFile(files, fileVariable, path));
  }
  const isSpotify = imageName(service.image).endsWith('spotify/kafka');
  for (const [alias, name] of isBitnami ? BITNAMI_ALIASES : isSpotify ? SPOTIFY_ALIASES : []) {
    const value = variables.get(alias);
    if (value === undefined || (usesPlainKafkaPrefix(service) && name === alias.replace('_', '_CFG_'))) continue;
    variables.delete(alias);
    variables.set(name, value);
  }
  return variables;
}

function readSecretFile(files: MountedFiles, variable: string, path: string): string {
  try {
    const text = trimTrailingNewlines(files.require(variable, path));
    // The image would fall back to its well-known default password.
    if (text === '' && /_CLIENT_/.test(variable))
      throw new UnsupportedSecurityError(`its ${variable} ${path} is empty`);
    return text;
  } catch (error) {
    throw error instanceof UnsupportedSecurityError ? files.startupError(error.message) : error;
  }
}

export function trimTrailingNewlines(text: string): string {
  let end = text.length;
  while (text[end - 1] === '\n' || text[end - 1] === '\r') end--;
  return text.slice(0, end);
}

/** Reads the broker properties of a service from its variables and from `kafka-server-start --override`, and fills `origins`. */
export function propertiesOf(
  service: ComposeService,
  variables: ReadonlyMap<string, string> = resolvedVariables(service, undefined),
  warn: (text: string) => void = () => {},
  origins = new Map<string, string>(),
): Map<string, string> {
  const names = [...variables.keys()].filter((name) => name.startsWith('KAFKA_') && !IMAGE_VARIABLES.test(name));
  const isCfg = (name: string): boolean => name.startsWith('KAFKA_CFG_');
  const ignoredByImage = names.filter((name) =>
    isBitnamiImage(service) ? !isCfg(name) : usesPlainKafkaPrefix(service) && isCfg(name),
  );
  if (ignoredByImage.length > 0) {
    const prefix = isBitnamiImage(service) ? 'KAFKA_CFG_' : 'KAFKA_ without CFG_';
    warn(`ottla applies ${ignoredByImage.join(', ')}, but the image would not; its variables begin with ${prefix}`);
  }
  const properties = new Map<string, string>();
  const set = (name: string, value: string, origin = '--override'): void => {
    properties.set(name, value);
    origins.set(name, `${origin} of the service`);
  };
  // The image's own variables come last and win.
  for (const name of new Set([...ignoredByImage, ...names])) {
    const property = propertyOfVariable(name.replace(/^KAFKA_(?:CFG_)?/, ''));
    for (const entry of entriesOf(service, name, property, variables.get(name) ?? '', warn))
      set(...entry, `the variable ${name}`);
  }
  const variable = (_: string, name: string): string => variables.get(name) ?? '';
  const args = service.command;
  for (const [, setting = ''] of args.join(' ').matchAll(OVERRIDE)) {
    const [, name, value = ''] = /^([\w.-]+)=(.*)$/s.exec(setting.replaceAll(/["']/g, '')) ?? [];
    if (name !== undefined) set(name, value.replaceAll(/\$\{?(\w+)\}?/g, variable));
  }
  // In exec form, an argument is a complete setting, even with spaces and quotes.
  for (const [i, arg] of args.entries()) {
    const [, name, value = ''] = (args[i - 1] === '--override' && /^([\w.-]+)=([^$]*)$/.exec(arg)) || [];
    if (name !== undefined) set(name, value);
  }
  return properties;
}

/**
 * The images write `property=value` into a properties file as it is. So a backslash escapes the next character or continues
 * the line, and a further line is a further property. Throws ClusterError where Kafka could not read the file.
 */
export function entriesOf(
  service: ComposeService,
  variable: string,
  property: string,
  value: string,
  warn: (text: string) => void,
): Map<string, string> {
  if (/\P{ASCII}/u.test(value))
    warn(
      `${variable} is not ASCII, so Kafka in the image would read a different value than ottla; escape the other characters, as in \\u00e4`,
    );
  if (!/[\\\r\n]|^\s/.test(value)) return new Map([[property, value]]);
  const parse = (text: string) => parseProperties(`value=${text}`, variable);
  try {
    const [[, firstValue = ''] = [], ...extraEntries] = parse(value);
    if (extraEntries.every(([name]) => /^[a-z][\w-]*(?:\.[\w-]+)+$/.test(name) && value.includes(`${name}=`)))
      return new Map([[property, firstValue], ...extraEntries]);
    warn(
      `ottla reads all lines of ${variable}, but the image would read only the first; end the others before the last with \\`,
    );
    const joined = value
      .trimEnd()
      .replaceAll(/\\(?:\r\n|.)|\r?\n/gs, (found) => (found.startsWith('\\') ? found : '\\n'));
    return new Map([[property, parse(joined).get('value') ?? '']]);
  } catch (error) {
    throw error instanceof TextError ? new ClusterError(`${service.name} cannot start: ${error.message}`) : error;
  }
}
