import { tunable } from '../../common/base/simulation-hooks.ts';

/** The timeouts and limits of the quorum and its log, with Kafka's names. */
export interface RaftConfig {
  /** controller.quorum.election.timeout.ms */
  readonly electionTimeoutMs: number;
  /** controller.quorum.fetch.timeout.ms */
  readonly fetchTimeoutMs: number;
  /** controller.quorum.election.backoff.max.ms */
  readonly electionBackoffMaxMs: number;
  /** controller.quorum.request.timeout.ms */
  readonly requestTimeoutMs: number;
  /** controller.quorum.retry.backoff.ms */
  readonly retryBackoffMs: number;
  /** controller.quorum.fetch.max.bytes */
  readonly fetchMaxBytes: number;
  /** controller.quorum.fetch.snapshot.max.bytes */
  readonly fetchSnapshotMaxBytes: number;
  /** controller.quorum.auto.join.enable */
  readonly autoJoin: boolean;
  /** The longest time that the leader may delay the response to a fetch. The value is a constant in Kafka. */
  readonly fetchMaxWaitMs: number;
  /** metadata.log.segment.bytes */
  readonly segmentBytes: number;
  /** metadata.log.segment.ms */
  readonly segmentMs: number;
  /** metadata.max.retention.bytes; -1 for no limit */
  readonly retentionMaxBytes: number;
  /** metadata.max.retention.ms; -1 for no limit */
  readonly retentionMs: number;
  /** The interval for deleting old snapshots and segments. The value is a constant in Kafka. */
  readonly cleaningIntervalMs: number;
}

/** Reads a RaftConfig from the configs of a node. */
export function raftConfigFrom(config: { number(name: string): number; boolean(name: string): boolean }): RaftConfig {
  return {
    electionTimeoutMs: config.number('controller.quorum.election.timeout.ms'),
    fetchTimeoutMs: config.number('controller.quorum.fetch.timeout.ms'),
    electionBackoffMaxMs: config.number('controller.quorum.election.backoff.max.ms'),
    requestTimeoutMs: config.number('controller.quorum.request.timeout.ms'),
    retryBackoffMs: config.number('controller.quorum.retry.backoff.ms'),
    fetchMaxBytes: config.number('controller.quorum.fetch.max.bytes'),
    fetchSnapshotMaxBytes: config.number('controller.quorum.fetch.snapshot.max.bytes'),
    autoJoin: config.boolean('controller.quorum.auto.join.enable'),
    segmentBytes: config.number('metadata.log.segment.bytes'),
    segmentMs: config.number('metadata.log.segment.ms'),
    retentionMaxBytes: config.number('metadata.max.retention.bytes'),
    retentionMs: config.number('metadata.max.retention.ms'),
    fetchMaxWaitMs: 500,
    cleaningIntervalMs: tunable('metadataCleaningIntervalMs', 60_000),
  };
}
