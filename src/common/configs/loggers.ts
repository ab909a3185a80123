/** The loggers of a node, whose levels are configs (KIP-412). */

import { getOrInsert } from '../base/get-or-insert.ts';
import type { Logger } from '../base/logger.ts';
import { safeLine } from '../base/text/escape.ts';

/** From most to least verbose. ottla logs nothing at TRACE or FATAL. */
export const LOG_LEVELS: readonly string[] = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'];
export const ROOT_LOGGER = 'root';

/** The logger name of each component, as in Apache Kafka. */
const LOGGER_BY_COMPONENT = {
  node: 'kafka.server.BrokerServer',
  listeners: 'kafka.network.SocketServer',
  requests: 'kafka.request.logger',
  authorizer: 'kafka.authorizer.logger',
  replicas: 'kafka.server.ReplicaManager',
  topics: 'state.change.logger',
  logs: 'org.apache.kafka.storage.internals.log',
  raft: 'org.apache.kafka.raft',
  controller: 'org.apache.kafka.controller',
  groups: 'org.apache.kafka.coordinator.group',
  shareState: 'org.apache.kafka.coordinator.share',
  transactions: 'kafka.coordinator.transaction',
} as const;

export type LogComponent = keyof typeof LOGGER_BY_COMPONENT;

/** Kafka has a logger for each class. The well-known ones are aliases for their component's logger. */
const CLASSES_BY_COMPONENT: Readonly<Partial<Record<LogComponent, readonly string[]>>> = {
  node: [
    'kafka.server.ControllerServer',
    'kafka.server.KafkaRaftServer',
    'org.apache.kafka.server.BrokerLifecycleManager',
  ],
  listeners: ['kafka.network.Processor', 'kafka.network.ConnectionQuotas', 'org.apache.kafka.common.network.Selector'],
  requests: ['kafka.server.KafkaApis', 'kafka.server.ControllerApis', 'kafka.network.RequestChannel$'],
  replicas: ['kafka.cluster.Partition', 'kafka.server.ReplicaFetcherManager', 'kafka.server.ReplicaFetcherThread'],
  logs: [
    'kafka.log.LogCleaner',
    ...classesOf(
      'logs',
      'LogCleaner',
      'LogCleaner$CleanerThread',
      'Cleaner',
      'LogManager',
      'LogLoader',
      'UnifiedLog',
      'LocalLog',
    ),
  ],
  raft: classesOf('raft', 'KafkaRaftClient', 'QuorumState', 'LeaderState'),
  controller: classesOf('controller', 'QuorumController', 'ReplicationControlManager', 'ClusterControlManager'),
  groups: classesOf(
    'groups',
    'GroupCoordinatorService',
    'GroupCoordinatorShard',
    'GroupMetadataManager',
    'OffsetMetadataManager',
  ),
  shareState: classesOf('shareState', 'ShareCoordinatorService', 'ShareCoordinatorShard'),
  transactions: classesOf(
    'transactions',
    'TransactionCoordinator',
    'TransactionStateManager',
    'TransactionMarkerChannelManager',
  ),
};

function classesOf(component: LogComponent, ...names: string[]): string[] {
  return names.map((name) => `${LOGGER_BY_COMPONENT[component]}.${name}`);
}

const LOGGER_BY_CLASS: ReadonlyMap<string, string> = new Map(
  Object.entries(CLASSES_BY_COMPONENT).flatMap(([component, names]) =>
    names.map((name) => [name, LOGGER_BY_COMPONENT[component as LogComponent]]),
  ),
);

/** The packages that Kafka's own log4j2.yaml does not name, so that they are no loggers there. */
const NON_KAFKA_LOGGERS: readonly string[] = (['logs', 'raft', 'groups', 'shareState', 'transactions'] as const).map(
  (component) => LOGGER_BY_COMPONENT[component],
);

const LOGGER_NAMES: readonly string[] = [
  ROOT_LOGGER,
  'kafka',
  'org.apache.kafka',
  ...Object.values(LOGGER_BY_COMPONENT),
  ...LOGGER_BY_CLASS.keys(),
];

/** Filters a component's messages by level, and escapes them to prevent log injection. */
class ComponentLogger implements Logger {
  debug: Logger['debug'];
  readonly #output: Logger;
  #levels: readonly string[] = [];

  constructor(output: Logger, level: string) {
    this.#output = output;
    this.setLevel(level);
  }

  setLevel(level: string): void {
    const output = this.#output;
    this.#levels = LOG_LEVELS.slice(LOG_LEVELS.indexOf(level));
    this.debug = this.#levels.includes('DEBUG')
      ? (message) => (output.debug ?? output.info).call(output, safeLine(message))
      : undefined;
  }

  info(message: string): void {
    if (this.#levels.includes('INFO')) this.#output.info(safeLine(message));
  }

  warn(message: string): void {
    if (this.#levels.includes('WARN')) this.#output.warn(safeLine(message));
  }

  error(message: string, ...cause: [cause?: unknown]): void {
    if (this.#levels.includes('ERROR')) this.#output.error(safeLine(message), ...cause);
  }
}

/** All loggers of a node. A logger without a level of its own has that of its parent: `a.b` of `a`, and `a` of the root. */
export class Loggers {
  /** The names that requests may use. */
  readonly names: readonly string[];
  readonly #output: Logger;
  readonly #levels: Map<string, string>;
  readonly #loggers = new Map<string, ComponentLogger>();

  /**
   * @param allowsPackageLoggers true to accept packages as loggers that Apache Kafka rejects (the leniency `package-loggers`)
   */
  constructor(
    output: Logger,
    rootLevel: string = output.debug === undefined ? 'INFO' : 'DEBUG',
    allowsPackageLoggers = true,
  ) {
    this.names = allowsPackageLoggers ? LOGGER_NAMES : LOGGER_NAMES.filter((name) => !NON_KAFKA_LOGGERS.includes(name));
    this.#output = output;
    this.#levels = new Map([[ROOT_LOGGER, rootLevel]]);
  }

  of(component: LogComponent): Logger {
    const name = LOGGER_BY_COMPONENT[component];
    return getOrInsert(this.#loggers, name, () => new ComponentLogger(this.#output, this.levelOf(name)));
  }

  enableInfo(components: readonly LogComponent[]): void {
    for (const component of components) this.setLevel(LOGGER_BY_COMPONENT[component], 'INFO');
  }

  /** The levels that are set, by the name of the logger. */
  get levels(): ReadonlyMap<string, string> {
    return this.#levels;
  }

  levelOf(nameOrAlias: string): string {
    const name = LOGGER_BY_CLASS.get(nameOrAlias) ?? nameOrAlias;
    return (
      this.#levels.get(name) ?? this.levelOf(name.includes('.') ? name.slice(0, name.lastIndexOf('.')) : ROOT_LOGGER)
    );
  }

  /** Sets a level until the node stops. Null removes a logger's own level; the root must keep one. */
  setLevel(nameOrAlias: string, level: string | null): void {
    const name = LOGGER_BY_CLASS.get(nameOrAlias) ?? nameOrAlias;
    if (level === null) this.#levels.delete(name);
    else this.#levels.set(name, level);
    for (const [other, logger] of this.#loggers) logger.setLevel(this.levelOf(other));
  }
}
