/**
 * The single definition of all startup options. The CLI flags, the library's validation and the arguments of a
 * cluster's nodes are generated from this table.
 */
import type { Logger } from '../../common/base/logger.ts';
import { internalTopicProperties } from '../../common/configs/internal-replication.ts';
import { LENIENCIES } from '../../common/configs/leniencies.ts';
import type { FixedProperty } from '../../common/configs/node-configs.ts';
import type { TopicSpec } from '../../common/configs/topic-spec.ts';
import type { User } from '../../common/security/setup/security-options.ts';
import type { FaultRule } from '../../services/test-api/faults/types.ts';
import type { SeedSource } from '../../services/test-api/seeds/source.ts';
import type { NodeOptions } from '../start-node.ts';

/** The options that mean the same for `startBroker` and `startCluster`. */
export interface CommonOptions {
  /** True to allow HTTP calls that destroy data or disturb clients, although the data is not ephemeral. */
  readonly allowControl?: boolean;
  /**
   * True to also accept clients in containers; the member `containers` of the result has their address. The default is false, or
   * what the cluster in `dataDir` had.
   */
  readonly containers?: boolean;
  /**
   * True to behave like Apache Kafka where ottla is more lenient, so that a program that passes here also passes there: the first
   * request for a new topic fails, a new group waits 3 s, and more. `config` wins over it. The default is false, or what the
   * cluster in `dataDir` had.
   */
  readonly likeKafka?: boolean;
}

/** `cluster` is `ottla cluster start`, and `compose` is `ottla compose up`. */
export type StartCommand = 'serve' | 'cluster' | 'exec' | 'compose';
export type StartFunction = 'startBroker' | 'startCluster';
export type StartEntryPoint = StartCommand | StartFunction;

/** The types of values, after a command line or the library has read them. */
interface ValueTypes {
  switch: boolean;
  text: string;
  texts: readonly string[];
  port: number;
  ports: readonly number[];
  count: number;
  countFromZero: number;
  properties: Readonly<Record<string, string>>;
  topics: readonly TopicSpec[];
  seed: SeedSource;
  faults: readonly FaultRule[];
  users: readonly User[];
  acls: boolean;
  voters: NonNullable<NodeOptions['initialControllers']>;
  logger: Logger;
  callback: (error: unknown) => void;
}
export type ValueType = keyof ValueTypes;

type HelpByCommand = Readonly<Partial<Record<StartCommand, string>>>;

interface OptionDetails {
  /** The text in `--help`. An option without one is hidden. */
  readonly help?: string | HelpByCommand;
  /** The commands that take the flag with `--no-` in front, each with its help. That flag gives the value false. */
  readonly negatedHelp?: HelpByCommand;
  /** The value of a flag that is given without one. */
  readonly preset?: string;
  /** A switch that this option turns on. */
  readonly implies?: string;
  /** The broker configs for which the option is a shorthand. It overrules the remembered variables for them. */
  readonly sets?: readonly string[];
  /** The same for the flag with `--no-` in front. */
  readonly negationSets?: readonly string[];
  /** True when a cluster persists the option, and passes it to each node's `ottla serve`. */
  readonly isForwardedToNodes?: true;
  /** With OTTLA_USE, an option that a test relies on is rejected. One that does not change its result is ignored with a warning. */
  readonly onExternalCluster?: 'rejected' | 'ignored';
  /** True when errors must not echo an invalid value, because it may hold a password or a key. */
  readonly mayBeSecret?: true;
  /** Appended to the library's error for an invalid value. */
  readonly hint?: string;
}

export interface StartOption<Type extends ValueType = ValueType> extends OptionDetails {
  readonly type: Type;
  /** The flag in commander's notation. It is empty for an option that only the library has. */
  readonly flag: string;
  readonly acceptedBy: readonly StartEntryPoint[];
}

function option<Type extends ValueType>(
  type: Type,
  flag: string,
  acceptedBy: readonly StartEntryPoint[],
  details: OptionDetails = {},
): StartOption<Type> {
  return { type, flag, acceptedBy, ...details };
}

const LIBRARY = ['startBroker', 'startCluster'] as const;
const ALL_BUT_COMPOSE = ['serve', 'cluster', 'exec', ...LIBRARY] as const;
const ALL = [...ALL_BUT_COMPOSE, 'compose'] as const;

/** An option has the same name here and in the library. The rows are in the order of `--help`. */
const TABLE = {
  brokers: option('count', '--brokers <n>', ['cluster', 'exec', 'startCluster'], {
    help: { cluster: 'Number of brokers (default: 3)', exec: 'Number of brokers (default: 1)' },
    onExternalCluster: 'ignored',
  }),
  controllers: option('countFromZero', '--controllers <n>', ['cluster', 'startCluster'], {
    help: 'Number of dedicated controllers (default: 0, the brokers are controllers too)',
    onExternalCluster: 'ignored',
  }),
  replicationFactor: option('count', '--rf <n>', ['cluster', 'startCluster'], {
    help: 'Default replication factor (default: 3, or the number of brokers)',
    sets: ['default.replication.factor', ...Object.keys(internalTopicProperties(1))],
    onExternalCluster: 'ignored',
  }),
  port: option('port', '--port <port>', ['serve', 'cluster', ...LIBRARY], {
    help: {
      serve: 'Port to listen on; 0 picks a free one (default: 9092)',
      cluster: 'Port of the first broker; 0 picks free ones (default: 9092)',
    },
    onExternalCluster: 'rejected',
  }),
  host: option('text', '--host <host>', ['serve', 'startBroker'], {
    help: 'Address to listen on; 0.0.0.0 for all (default: 127.0.0.1)',
    onExternalCluster: 'ignored',
  }),
  // `ottla cluster` and `ottla compose` have a --data-dir of their own, for all their subcommands.
  dataDir: option('text', '--data-dir <dir>', ['serve', ...LIBRARY], { onExternalCluster: 'rejected' }),
  ephemeral: option('switch', '--ephemeral', ['serve', ...LIBRARY], {
    help: 'Use a temporary data directory, deleted on exit',
  }),
  configFile: option('text', '--config <file>', ['serve'], { help: 'Read broker configs from a server.properties' }),
  config: option('properties', '--override <broker-config>', ALL_BUT_COMPOSE, {
    help: 'Set a broker config as KEY=VALUE; repeatable',
    onExternalCluster: 'rejected',
  }),
  topics: option('topics', '--topic <name>', ['serve', 'exec', ...LIBRARY], {
    help: 'Create a topic at startup, as NAME[:PARTITIONS[:RF[:KEY=VALUE,...]]]; repeatable',
  }),
  seed: option('seed', '--seed <file>', ALL_BUT_COMPOSE, {
    help: 'Load topics, schemas, records and offsets once from a YAML or JSON file',
  }),
  faults: option('faults', '--fault <json>', ['serve', 'cluster', 'exec'], {
    help: 'Inject a fault, such as {"api":"Produce","delayMs":2000}; repeatable',
    onExternalCluster: 'rejected',
  }),
  allowControl: option('switch', '--allow-control', ['serve', 'cluster', 'compose', ...LIBRARY], {
    help: 'Let tests clear data, inject faults and force actions on persistent data',
    negatedHelp: { cluster: 'Turn off --allow-control' },
  }),
  likeKafka: option('switch', '--like-kafka', ALL, {
    help: 'Behave like Apache Kafka where ottla is more lenient',
    negatedHelp: { serve: 'Turn off --like-kafka', cluster: 'Turn off --like-kafka', compose: 'Turn off --like-kafka' },
    sets: Object.values(LENIENCIES).flatMap(({ properties = [] }) => properties),
    isForwardedToNodes: true,
  }),

  users: option('users', '--user <name[:password]>', ALL_BUT_COMPOSE, {
    help: 'Require SASL authentication and add this user; repeatable. Asks for a missing password (default: OTTLA_USERS=name:password,...)',
    sets: ['sasl.mechanism.inter.broker.protocol', 'sasl.mechanism.controller.protocol'],
    onExternalCluster: 'rejected',
    mayBeSecret: true,
  }),
  noUsers: option('switch', '--no-users', ['serve', 'cluster', 'compose', ...LIBRARY], {
    help: {
      serve: 'Turn off authentication for data that had users',
      cluster: 'Turn off authentication for data that had users',
      compose: 'Start although the file has less authentication than the data had',
    },
    mayBeSecret: true,
  }),
  tls: option('switch', '--tls', ALL_BUT_COMPOSE, {
    help: 'Require TLS, with a generated certificate that is kept with the data',
    negatedHelp: { serve: 'Turn off TLS', cluster: 'Turn off TLS' },
    sets: ['ssl.keystore.type', 'ssl.keystore.location', 'ssl.truststore.type', 'ssl.truststore.location'],
    onExternalCluster: 'rejected',
    mayBeSecret: true,
  }),
  acls: option('acls', '--acls', ALL_BUT_COMPOSE, {
    help: 'Enforce ACLs; the first user is a super user',
    negatedHelp: {
      serve: 'Turn off ACLs',
      cluster: 'Turn off ACLs',
      compose: 'Start although the data had ACLs, and the file has no authorizer',
    },
    sets: ['authorizer.class.name'],
    negationSets: ['authorizer.class.name'],
    onExternalCluster: 'rejected',
    mayBeSecret: true,
  }),

  containers: option('switch', '--containers', ALL, {
    help: 'Accept clients in containers, at host.docker.internal',
    negatedHelp: { cluster: 'Turn off --containers', compose: 'Turn off --containers' },
    onExternalCluster: 'rejected',
  }),
  containersPort: option('port', '--containers-port <port>', ['serve', 'cluster', 'exec'], {
    help: 'Port for containers; 0 picks a free one (default: a fixed broker port + 20000, else 0)',
    implies: 'containers',
  }),
  page: option('switch', '--page', ['serve', 'cluster', 'startBroker'], {
    help: {
      serve: 'Open the web UI to other machines',
      cluster: 'Serve the web UI again after --no-page',
    },
    negatedHelp: {
      serve: 'Turn off the web UI, schema registry and metrics',
      cluster: 'Turn off the web UI, schema registry and metrics',
    },
    onExternalCluster: 'ignored',
  }),
  allowedHosts: option('texts', '--allowed-host <name>', ['serve'], {
    help: 'Allow this host name for the web UI; repeatable',
  }),
  registryPorts: option('ports', '--schema-registry [port]', ['serve'], {
    help: 'Also serve the schema registry on this port; repeatable',
    preset: '8081',
  }),
  schemaRegistry: option('switch', '', ['startBroker'], {
    onExternalCluster: 'rejected',
    hint: 'the registry is served on the broker port',
  }),

  clusterId: option('text', '--cluster-id <id>', ['serve', 'startBroker'], {
    help: 'Cluster ID of a new data directory (default: random)',
    onExternalCluster: 'rejected',
  }),
  directoryId: option('text', '--directory-id <id>', ['serve'], {
    help: 'Directory ID of a new data directory, which identifies a quorum voter (default: random)',
  }),
  initialControllers: option('voters', '--initial-controllers <voters>', ['serve'], {
    help: 'Voters of a new cluster, as ID@HOST:PORT:DIRECTORY_ID,... (default: only this node)',
  }),

  verbose: option('switch', '--verbose', ['serve'], {
    help: 'Log clients, topics, rebalances and error responses on stderr',
  }),
  exitWithParent: option('switch', '--exit-with-parent', ['serve'], {
    help: 'Stop when the parent process exits',
  }),
  untilStdinEnds: option('switch', '--until-stdin-ends', ['serve', 'exec'], {
    help: {
      serve: 'Stop when stdin ends',
      exec: 'Run no command: print the variables as JSON, and stop when stdin ends',
    },
  }),
  logger: option('logger', '', ['startBroker']),
  keepAlive: option('switch', '', ['startBroker'], { onExternalCluster: 'ignored' }),
  onFatal: option('callback', '', ['startBroker']),

  /**
   * The bind address of the registry's own ports. The container image sets it, because `--host` would replace the
   * listeners.
   */
  registryHost: option('text', '--schema-registry-host <host>', ['serve']),
  // Only the launcher of a cluster gives the remaining options, to its nodes.
  /** Registry ports with the security of the broker's PLAINTEXT listener. */
  openRegistryPorts: option('ports', '--open-schema-registry <port>', ['serve']),
  /** The directory of the cluster that this node belongs to. */
  clusterDir: option('text', '--cluster-dir <dir>', ['serve']),
  /** The file that lists the nodes from which this one is partitioned; see `watchNetworkPartitionFile`. */
  faultsFile: option('text', '--faults <file>', ['serve']),
  /** The current addresses of the controllers; they override those in the metadata log. */
  controllersAt: option('voters', '--controllers-at <id@host:port:directory-id,...>', ['serve']),
  /** The node never calls fsync, because the launcher removes its data. */
  unsynced: option('switch', '--unsynced', ['serve']),
  /** Messages begin with the time instead of "ottla: ", because they are written to a log file. */
  logTimes: option('switch', '--log-times', ['serve']),
};

export type StartOptionName = keyof typeof TABLE;

/** The parsed startup options. */
export type StartOptions = { readonly [Name in StartOptionName]?: ValueTypes[(typeof TABLE)[Name]['type']] };

/** The options as given on a command line. Four are still unparsed strings. */
export interface StartFlags extends Omit<StartOptions, 'topics' | 'faults' | 'users' | 'seed'> {
  readonly topics?: readonly string[];
  readonly faults?: readonly string[];
  readonly users?: readonly string[];
  readonly seed?: string;
}

export const START_OPTIONS = Object.entries(TABLE) as [StartOptionName, StartOption][];

export function optionsAcceptedBy(entryPoint: StartEntryPoint): [StartOptionName, StartOption][] {
  return START_OPTIONS.filter(([, { acceptedBy }]) => acceptedBy.includes(entryPoint));
}

/** The flag without its value, such as `--port`. */
export function flagOf({ flag }: StartOption): string {
  return flag.replace(/ .*/, '');
}

/** The broker configs that the given shorthands decide, without their values. */
export function shorthandProperties(options: Readonly<Partial<Record<StartOptionName, unknown>>>): FixedProperty[] {
  return START_OPTIONS.flatMap(([key, option]) => {
    if (options[key] === undefined) return [];
    const [names = [], prefix] = options[key] === false ? [option.negationSets, '--no-'] : [option.sets, '--'];
    return names.map((name) => ({ name, origin: flagOf(option).replace('--', prefix) }));
  });
}

/**
 * The options that are set, but rejected or ignored on an external cluster. False, 0 and an empty list count as unset.
 */
export function unsupportedOnExternalCluster(
  options: StartOptions,
  handling: 'rejected' | 'ignored',
): [StartOptionName, StartOption][] {
  const isSet = (value: unknown): boolean =>
    Boolean(typeof value === 'object' ? Object.keys(value ?? {}).length : value);
  return START_OPTIONS.filter(
    ([name, { onExternalCluster }]) => onExternalCluster === handling && isSet(options[name]),
  );
}
