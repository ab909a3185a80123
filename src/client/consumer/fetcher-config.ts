import { parseIsoDuration } from '../../common/base/text/durations.ts';
import type { TopicPartition } from '../../common/base/topic-partition.ts';
import type { ConfigDefinitions, ConfigValues } from '../config-parser.ts';
import { invalidValueError } from '../config-parser.ts';
import type { ClientEnvironment } from '../environment.ts';

export interface FetcherOptions {
  readonly environment?: Partial<ClientEnvironment>;
  /** True to reset an out-of-range position to the nearer end of the log, regardless of `auto.offset.reset`. */
  readonly resetsToNearest?: boolean;
  /** Called when an out-of-range position has been reset. */
  readonly onOffsetReset?: (reset: OffsetResetEvent) => void;
  /** With this, a topic that was created again is read from its beginning. Kafka's consumer keeps its offset. */
  readonly onTopicRecreated?: (partition: TopicPartition) => void;
  /** Nothing is fetched while this many fetched bytes wait for a poll. */
  readonly maxBufferedBytes?: number;
  /** Gives a time at which a partition without an offset starts, in place of `auto.offset.reset`. */
  readonly startTimeOf?: (partitionName: string) => number | undefined;
  /** True to stop waiting for a hung broker as soon as the cluster has fenced it. */
  readonly dropsFencedBrokers?: boolean;
  /** The only broker to take records from, whether it is the leader or a follower. */
  readonly replicaId?: number | undefined;
  /** Called when a broker begins to serve partitions, or to serve them in another role. */
  readonly onServed?: (brokerId: number, partitions: readonly ServedPartition[]) => void;
  /** Called before a poll advances a partition from this position. */
  readonly beforeDelivery?: (
    position: TopicPartition & { readonly offset: number; readonly leaderEpoch: number },
  ) => void;
}

export interface ServedPartition extends TopicPartition {
  readonly isLeader: boolean;
}

/** The reset of an out-of-range position. */
export interface OffsetResetEvent extends TopicPartition {
  readonly from: number;
  readonly to: number;
  /** True when a new leader lacks the records between the two offsets, which were read before. */
  readonly isTruncated?: boolean;
}

/** The settings of Kafka's consumer for fetching, with its defaults. */
export const fetcherDefinitions = {
  'allow.auto.create.topics': { type: 'boolean', default: 'true' },
  'auto.offset.reset': { type: 'string', default: 'latest' },
  'check.crcs': { type: 'boolean', default: 'true' },
  'client.rack': { type: 'string', default: '' },
  'fetch.max.bytes': { type: 'int', default: '52428800', min: 0 },
  'fetch.max.wait.ms': { type: 'int', default: '500', min: 0 },
  'fetch.min.bytes': { type: 'int', default: '1', min: 0 },
  'isolation.level': { type: 'string', default: 'read_uncommitted', oneOf: ['read_committed', 'read_uncommitted'] },
  'max.poll.records': { type: 'int', default: '500', min: 1, isIgnored: true },
  'max.partition.fetch.bytes': { type: 'int', default: '1048576', min: 0 },
} as const satisfies ConfigDefinitions;

/** The start position when there is no position, or when the log does not contain it. */
export type AutoOffsetResetStrategy = 'earliest' | 'latest' | 'none' | { readonly durationMs: number };

/** Settings of a fetcher. Times are in ms, sizes in bytes. */
export interface FetcherConfig {
  readonly allowAutoCreateTopics: boolean;
  readonly offsetReset: AutoOffsetResetStrategy;
  readonly checkCrcs: boolean;
  readonly rackId: string;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly isReadCommitted: boolean;
  readonly maxPartitionBytes: number;
}

/** Reads the settings. Throws ClientError with the text of Kafka's ConfigException. */
export function fetcherConfig(values: ConfigValues): FetcherConfig {
  return {
    allowAutoCreateTopics: values.boolean('allow.auto.create.topics'),
    offsetReset: parseOffsetReset(values.string('auto.offset.reset')),
    checkCrcs: values.boolean('check.crcs'),
    rackId: values.string('client.rack'),
    maxBytes: values.number('fetch.max.bytes'),
    maxWaitMs: values.number('fetch.max.wait.ms'),
    minBytes: values.number('fetch.min.bytes'),
    isReadCommitted: values.string('isolation.level') === 'read_committed',
    maxPartitionBytes: values.number('max.partition.fetch.bytes'),
  };
}

const BY_DURATION = 'by_duration:';

export function parseOffsetReset(text: string): AutoOffsetResetStrategy {
  const policy = text.toLowerCase();
  if (policy === 'earliest' || policy === 'latest' || policy === 'none') return policy;
  const durationMs = policy.startsWith(BY_DURATION) ? parseIsoDuration(text.slice(BY_DURATION.length)) : undefined;
  if (durationMs !== undefined && durationMs >= 0) return { durationMs };
  const reason = `Invalid value \`${text}\` for configuration auto.offset.reset. The value must be either 'earliest', 'latest', 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'.`;
  throw invalidValueError('auto.offset.reset', text, reason);
}

/** The fields of a Fetch request that come from the settings. */
export function fetchLimits({ maxWaitMs, minBytes, maxBytes, isReadCommitted, rackId }: FetcherConfig) {
  return { maxWaitMs, minBytes, maxBytes, isolationLevel: isReadCommitted ? 1 : 0, rackId };
}
