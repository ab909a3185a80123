/** The keys and types that the Compose Specification allows. Keys that begin with `x-` are allowed in every closed map. */

/** The types that a value may have; it must have one of them. */
export interface Shape {
  readonly text?: true;
  /** The only texts that are allowed. */
  readonly choices?: readonly string[];
  readonly number?: true;
  readonly boolean?: true;
  readonly null?: true;
  readonly items?: Shape;
  readonly hasUniqueItems?: true;
  /** A closed map with these keys. */
  readonly keys?: ReadonlyMap<string, Shape>;
  readonly required?: readonly string[];
  /** A map with keys that the user chooses. */
  readonly values?: Shape;
  /** True when the content is not checked. */
  readonly isOpen?: true;
}

const either = (...shapes: Shape[]): Shape => Object.assign({}, ...shapes);
const list = (items: Shape): Shape => ({ items });
const byName = (values: Shape): Shape => ({ values });
const oneOf = (choices: string): Shape => ({ text: true, choices: choices.split(' ') });

/** Each name of `groups` is a list of keys that have the same shape. */
function map(groups: Readonly<Record<string, Shape>>, ...required: string[]): Shape {
  const keys = Object.entries(groups).flatMap(([names, shape]) => names.split(' ').map((key) => [key, shape] as const));
  return { keys: new Map(keys), required };
}

const TEXT: Shape = { text: true };
const NULL: Shape = { null: true };
const ANY: Shape = { isOpen: true };
const NUMBER: Shape = { text: true, number: true };
const SWITCH: Shape = { text: true, boolean: true };
const TEXTS = list(TEXT);
const UNIQUE: Shape = { hasUniqueItems: true };
const TEXT_OR_TEXTS = either(TEXT, TEXTS);
const PAIRS = either(TEXTS, byName(either(NUMBER, SWITCH, NULL)));
const COMMAND = either(TEXT_OR_TEXTS, NULL);
const HOSTS = either(TEXTS, byName(TEXT_OR_TEXTS));
const FILES = list(either(TEXT, map({ 'source target uid gid': TEXT, mode: NUMBER })));
const LIMITS = byName(either(NUMBER, map({ 'soft hard': NUMBER }, 'soft', 'hard')));
const HOOK = { command: COMMAND, 'user working_dir': TEXT, privileged: SWITCH, environment: PAIRS };
const UPDATE = map({ 'parallelism max_failure_ratio': NUMBER, 'delay failure_action monitor order': TEXT });

const BUILD = map({
  'context dockerfile dockerfile_inline network target isolation': TEXT,
  'entitlements cache_from cache_to tags platforms': TEXTS,
  'args ssh labels additional_contexts': PAIRS,
  'no_cache pull privileged': SWITCH,
  'provenance sbom': ANY,
  no_cache_filter: TEXT_OR_TEXTS,
  shm_size: NUMBER,
  extra_hosts: HOSTS,
  secrets: FILES,
  ulimits: LIMITS,
});

const DEPLOY = map({
  'mode endpoint_mode': TEXT,
  replicas: NUMBER,
  labels: PAIRS,
  'rollback_config update_config': UPDATE,
  resources: map({
    limits: map({ 'cpus pids': NUMBER, memory: TEXT }),
    reservations: map({ cpus: NUMBER, memory: TEXT, 'generic_resources devices': list(ANY) }),
  }),
  restart_policy: map({ 'condition delay window': TEXT, max_attempts: NUMBER }),
  placement: map({ constraints: TEXTS, preferences: list(ANY), max_replicas_per_node: NUMBER }),
});

const DEPENDENCY = map(
  { 'restart required': SWITCH, condition: oneOf('service_started service_healthy service_completed_successfully') },
  'condition',
);

const NETWORK_OF_SERVICE = map({
  'aliases link_local_ips': TEXTS,
  'interface_name ipv4_address ipv6_address mac_address': TEXT,
  driver_opts: byName(NUMBER),
  'priority gw_priority': NUMBER,
});

const MOUNT = map(
  {
    type: oneOf('bind volume tmpfs cluster npipe image'),
    'source target consistency': TEXT,
    read_only: SWITCH,
    bind: map({ 'propagation recursive selinux': TEXT, create_host_path: SWITCH }),
    volume: map({ labels: PAIRS, nocopy: SWITCH, subpath: TEXT }),
    tmpfs: map({ 'size mode': NUMBER }),
    image: map({ subpath: TEXT }),
  },
  'type',
  'target',
);

export const SERVICE = map({
  'cgroup_parent container_name cpuset domainname hostname image ipc isolation mac_address network_mode': TEXT,
  'platform pull_policy pull_refresh_after restart runtime stop_grace_period stop_signal user uts': TEXT,
  'userns_mode working_dir': TEXT,
  'attach init oom_kill_disable privileged read_only stdin_open tty use_api_socket': SWITCH,
  'cpu_count cpu_percent cpu_shares cpu_quota cpu_period cpu_rt_period cpu_rt_runtime cpus mem_limit': NUMBER,
  'mem_reservation mem_swappiness memswap_limit oom_score_adj pids_limit scale shm_size': NUMBER,
  'cap_add cap_drop dns_opt links profiles': TEXTS,
  'device_cgroup_rules external_links security_opt volumes_from': either(TEXTS, UNIQUE),
  'dns dns_search label_file tmpfs': TEXT_OR_TEXTS,
  'annotations environment labels sysctls': PAIRS,
  'command entrypoint': COMMAND,
  'configs secrets': FILES,
  'expose group_add': list(NUMBER),
  'blkio_config credential_spec develop gpus models provider storage_opt': ANY,
  'post_start pre_stop': list(map(HOOK, 'command')),
  pre_start: list(map({ ...HOOK, image: TEXT, per_replica: SWITCH })),
  build: either(TEXT, BUILD),
  cgroup: oneOf('host private'),
  depends_on: either(TEXTS, UNIQUE, byName(DEPENDENCY)),
  deploy: either(DEPLOY, NULL),
  devices: list(either(TEXT, map({ 'source target permissions': TEXT }, 'source'))),
  env_file: either(TEXT, list(either(TEXT, map({ path: TEXT, format: oneOf('raw'), required: SWITCH }, 'path')))),
  extends: ANY,
  extra_hosts: HOSTS,
  healthcheck: map({
    disable: SWITCH,
    'interval timeout start_period start_interval': TEXT,
    retries: NUMBER,
    test: TEXT_OR_TEXTS,
  }),
  logging: map({ driver: TEXT, options: byName(either(NUMBER, NULL)) }),
  networks: either(TEXTS, UNIQUE, byName(either(NETWORK_OF_SERVICE, NULL))),
  pid: either(TEXT, NULL),
  ports: list(
    either(NUMBER, map({ 'name mode host_ip protocol app_protocol': TEXT, 'target published': NUMBER }, 'target')),
  ),
  ulimits: LIMITS,
  volumes: list(either(TEXT, MOUNT)),
});

const RESOURCE = { name: TEXT, external: either(SWITCH, map({ name: TEXT })), labels: PAIRS };
const DRIVER = { driver: TEXT, driver_opts: byName(NUMBER) };
const FILE = { ...RESOURCE, 'file environment template_driver': TEXT };
const NETWORK = map({ ...RESOURCE, ...DRIVER, ipam: ANY, 'internal enable_ipv4 enable_ipv6 attachable': SWITCH });

export const PROJECT = map({
  'version name': TEXT,
  include: list(either(TEXT, map({ 'path env_file': TEXT_OR_TEXTS, project_directory: TEXT }))),
  services: byName(SERVICE),
  models: ANY,
  networks: byName(either(NETWORK, NULL)),
  volumes: byName(either(map({ ...RESOURCE, ...DRIVER }), NULL)),
  secrets: byName(map({ ...FILE, ...DRIVER })),
  configs: byName(map({ ...FILE, content: TEXT })),
});
