/** The keys and types that the Compose Specification allows. Keys that begin with `x-` are allowed in every closed map. */

/** The types that a value may have; it must have one of them. */
export interface ValueSchema {
  readonly text?: true;
  /** The allowed strings, like JSON Schema's `enum`. */
  readonly choices?: readonly string[];
  readonly number?: true;
  readonly boolean?: true;
  readonly null?: true;
  readonly items?: ValueSchema;
  readonly hasUniqueItems?: true;
  /** A closed map with these keys. */
  readonly keys?: ReadonlyMap<string, ValueSchema>;
  readonly required?: readonly string[];
  /** A map with keys that the user chooses. */
  readonly values?: ValueSchema;
  /** True when the content is not checked. */
  readonly allowsAny?: true;
}

const either = (...shapes: ValueSchema[]): ValueSchema => Object.assign({}, ...shapes);
const list = (items: ValueSchema): ValueSchema => ({ items });
const byName = (values: ValueSchema): ValueSchema => ({ values });
const oneOf = (choices: string): ValueSchema => ({ text: true, choices: choices.split(' ') });

/** A closed map. Each key of `groups` is a space-separated list of keys that share a schema. */
function map(groups: Readonly<Record<string, ValueSchema>>, ...required: string[]): ValueSchema {
  const keys = Object.entries(groups).flatMap(([names, shape]) => names.split(' ').map((key) => [key, shape] as const));
  return { keys: new Map(keys), required };
}

const STRING: ValueSchema = { text: true };
const NULL: ValueSchema = { null: true };
const ANY: ValueSchema = { allowsAny: true };
const NUMBER: ValueSchema = { text: true, number: true };
const BOOLEAN: ValueSchema = { text: true, boolean: true };
const STRINGS = list(STRING);
const UNIQUE: ValueSchema = { hasUniqueItems: true };
const STRING_OR_STRINGS = either(STRING, STRINGS);
const PAIRS = either(STRINGS, byName(either(NUMBER, BOOLEAN, NULL)));
const COMMAND = either(STRING_OR_STRINGS, NULL);
const HOSTS = either(STRINGS, byName(STRING_OR_STRINGS));
const FILES = list(either(STRING, map({ 'source target uid gid': STRING, mode: NUMBER })));
const LIMITS = byName(either(NUMBER, map({ 'soft hard': NUMBER }, 'soft', 'hard')));
const HOOK = { command: COMMAND, 'user working_dir': STRING, privileged: BOOLEAN, environment: PAIRS };
const UPDATE = map({ 'parallelism max_failure_ratio': NUMBER, 'delay failure_action monitor order': STRING });

const BUILD = map({
  'context dockerfile dockerfile_inline network target isolation': STRING,
  'entitlements cache_from cache_to tags platforms': STRINGS,
  'args ssh labels additional_contexts': PAIRS,
  'no_cache pull privileged': BOOLEAN,
  'provenance sbom': ANY,
  no_cache_filter: STRING_OR_STRINGS,
  shm_size: NUMBER,
  extra_hosts: HOSTS,
  secrets: FILES,
  ulimits: LIMITS,
});

const DEPLOY = map({
  'mode endpoint_mode': STRING,
  replicas: NUMBER,
  labels: PAIRS,
  'rollback_config update_config': UPDATE,
  resources: map({
    limits: map({ 'cpus pids': NUMBER, memory: STRING }),
    reservations: map({ cpus: NUMBER, memory: STRING, 'generic_resources devices': list(ANY) }),
  }),
  restart_policy: map({ 'condition delay window': STRING, max_attempts: NUMBER }),
  placement: map({ constraints: STRINGS, preferences: list(ANY), max_replicas_per_node: NUMBER }),
});

const DEPENDENCY = map(
  { 'restart required': BOOLEAN, condition: oneOf('service_started service_healthy service_completed_successfully') },
  'condition',
);

const NETWORK_OF_SERVICE = map({
  'aliases link_local_ips': STRINGS,
  'interface_name ipv4_address ipv6_address mac_address': STRING,
  driver_opts: byName(NUMBER),
  'priority gw_priority': NUMBER,
});

const MOUNT = map(
  {
    type: oneOf('bind volume tmpfs cluster npipe image'),
    'source target consistency': STRING,
    read_only: BOOLEAN,
    bind: map({ 'propagation recursive selinux': STRING, create_host_path: BOOLEAN }),
    volume: map({ labels: PAIRS, nocopy: BOOLEAN, subpath: STRING }),
    tmpfs: map({ 'size mode': NUMBER }),
    image: map({ subpath: STRING }),
  },
  'type',
  'target',
);

export const SERVICE = map({
  'cgroup_parent container_name cpuset domainname hostname image ipc isolation mac_address network_mode': STRING,
  'platform pull_policy pull_refresh_after restart runtime stop_grace_period stop_signal user uts': STRING,
  'userns_mode working_dir': STRING,
  'attach init oom_kill_disable privileged read_only stdin_open tty use_api_socket': BOOLEAN,
  'cpu_count cpu_percent cpu_shares cpu_quota cpu_period cpu_rt_period cpu_rt_runtime cpus mem_limit': NUMBER,
  'mem_reservation mem_swappiness memswap_limit oom_score_adj pids_limit scale shm_size': NUMBER,
  'cap_add cap_drop dns_opt links profiles': STRINGS,
  'device_cgroup_rules external_links security_opt volumes_from': either(STRINGS, UNIQUE),
  'dns dns_search label_file tmpfs': STRING_OR_STRINGS,
  'annotations environment labels sysctls': PAIRS,
  'command entrypoint': COMMAND,
  'configs secrets': FILES,
  'expose group_add': list(NUMBER),
  'blkio_config credential_spec develop gpus models provider storage_opt': ANY,
  'post_start pre_stop': list(map(HOOK, 'command')),
  pre_start: list(map({ ...HOOK, image: STRING, per_replica: BOOLEAN })),
  build: either(STRING, BUILD),
  cgroup: oneOf('host private'),
  depends_on: either(STRINGS, UNIQUE, byName(DEPENDENCY)),
  deploy: either(DEPLOY, NULL),
  devices: list(either(STRING, map({ 'source target permissions': STRING }, 'source'))),
  env_file: either(
    STRING,
    list(either(STRING, map({ path: STRING, format: oneOf('raw'), required: BOOLEAN }, 'path'))),
  ),
  extends: ANY,
  extra_hosts: HOSTS,
  healthcheck: map({
    disable: BOOLEAN,
    'interval timeout start_period start_interval': STRING,
    retries: NUMBER,
    test: STRING_OR_STRINGS,
  }),
  logging: map({ driver: STRING, options: byName(either(NUMBER, NULL)) }),
  networks: either(STRINGS, UNIQUE, byName(either(NETWORK_OF_SERVICE, NULL))),
  pid: either(STRING, NULL),
  ports: list(
    either(NUMBER, map({ 'name mode host_ip protocol app_protocol': STRING, 'target published': NUMBER }, 'target')),
  ),
  ulimits: LIMITS,
  volumes: list(either(STRING, MOUNT)),
});

const RESOURCE = { name: STRING, external: either(BOOLEAN, map({ name: STRING })), labels: PAIRS };
const DRIVER = { driver: STRING, driver_opts: byName(NUMBER) };
const FILE = { ...RESOURCE, 'file environment template_driver': STRING };
const NETWORK = map({ ...RESOURCE, ...DRIVER, ipam: ANY, 'internal enable_ipv4 enable_ipv6 attachable': BOOLEAN });

export const PROJECT = map({
  'version name': STRING,
  include: list(either(STRING, map({ 'path env_file': STRING_OR_STRINGS, project_directory: STRING }))),
  services: byName(SERVICE),
  models: ANY,
  networks: byName(either(NETWORK, NULL)),
  volumes: byName(either(map({ ...RESOURCE, ...DRIVER }), NULL)),
  secrets: byName(map({ ...FILE, ...DRIVER })),
  configs: byName(map({ ...FILE, content: STRING })),
});
