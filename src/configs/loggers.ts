/** The loggers of a node, whose levels are configs (KIP-412). */

import { getOrInsert } from '../base/get-or-insert.ts';
import type { Logger } from '../base/logger.ts';
import { safeLine } from '../base/text/escape.ts';

/** From most to least verbose. ottla logs nothing at TRACE or FATAL. */
export const LOG_LEVELS: readonly string[] = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'];
export const ROOT_LOGGER = 'root';

/** The logger name of each component, as in Apache Kafka. */
const NAME_BY_PART = {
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

export type LoggingPart = keyof typeof NAME_BY_PART;

/** Kafka has a logger for each class. The well-known ones are aliases for their component's logger. */
const CLASSES_BY_PART: Readonly<Partial<Record<LoggingPart, readonly string[]>>> = {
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

function classesOf(part: LoggingPart, ...names: string[]): string[] {
  return names.map((name) => `${NAME_BY_PART[part]}.${name}`);
}

const PART_NAME_BY_CLASS: ReadonlyMap<string, string> = new Map(
  Object.entries(CLASSES_BY_PART).flatMap(([part, names]) =>
    names.map((name) => [name, NAME_BY_PART[part as LoggingPart]]),
  ),
);

/** The packages that Kafka's own log4j2.yaml does not name, so that they are no loggers there. */
const OWN_PACKAGES: readonly string[] = (['logs', 'raft', 'groups', 'shareState', 'transactions'] as const).map(
  (part) => NAME_BY_PART[part],
);

const LOGGER_NAMES: readonly string[] = [
  ROOT_LOGGER,
  'kafka',
  'org.apache.kafka',
  ...Object.values(NAME_BY_PART),
  ...PART_NAME_BY_CLASS.keys(),
];

/** Filters a component's messages by level, and escapes them to prevent log injection. */
class PartLogger implements Logger {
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
  readonly #loggers = new Map<string, PartLogger>();

  /** @param hasPackages the leniency `package-loggers` */
  constructor(output: Logger, rootLevel: string = output.debug === undefined ? 'INFO' : 'DEBUG', hasPackages = true) {
    this.names = hasPackages ? LOGGER_NAMES : LOGGER_NAMES.filter((name) => !OWN_PACKAGES.includes(name));
    this.#output = output;
    this.#levels = new Map([[ROOT_LOGGER, rootLevel]]);
  }

  of(part: LoggingPart): Logger {
    const name = NAME_BY_PART[part];
    return getOrInsert(this.#loggers, name, () => new PartLogger(this.#output, this.levelOf(name)));
  }

  showInfoOf(parts: readonly LoggingPart[]): void {
    for (const part of parts) this.setLevel(NAME_BY_PART[part], 'INFO');
  }

  /** The levels that are set, by the name of the logger. */
  get levels(): ReadonlyMap<string, string> {
    return this.#levels;
  }

  levelOf(anyName: string): string {
    const name = PART_NAME_BY_CLASS.get(anyName) ?? anyName;
    return (
      this.#levels.get(name) ?? this.levelOf(name.includes('.') ? name.slice(0, name.lastIndexOf('.')) : ROOT_LOGGER)
    );
  }

  /** Sets a level until the node stops. Null removes a logger's own level; the root must keep one. */
  setLevel(anyName: string, level: string | null): void {
    const name = PART_NAME_BY_CLASS.get(anyName) ?? anyName;
    if (level === null) this.#levels.delete(name);
    else this.#levels.set(name, level);
    for (const [other, logger] of this.#loggers) logger.setLevel(this.levelOf(other));
  }
}
