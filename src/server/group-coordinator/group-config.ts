import type { StreamsTaskConfig } from './streams/task-settings.ts';

/** The broker default, and the bounds for a group-level override. */
export interface BoundedSetting {
  readonly value: number;
  readonly min: number;
  readonly max: number;
}

/** The configurations that consumer, share and streams groups all have: `group.TYPE.session.timeout.ms` and so on. */
export interface MembershipConfig {
  readonly sessionTimeoutMs: BoundedSetting;
  /** The interval that the coordinator returns to members. */
  readonly heartbeatIntervalMs: BoundedSetting;
  /** The shortest time between two target assignments of a group. */
  readonly assignmentIntervalMs: BoundedSetting;
  readonly maxSize: number;
}

/** Tells which protocol changes are allowed while a group has members. */
export interface MigrationPolicy {
  /** Allows the change from classic to consumer. */
  readonly canUpgrade: boolean;
  /** Allows the change from consumer to classic. */
  readonly canDowngrade: boolean;
}

/** Kafka's default policy. */
export const BIDIRECTIONAL: MigrationPolicy = { canUpgrade: true, canDowngrade: true };

/** Policies by the values of group.consumer.migration.policy. */
export const MIGRATION_POLICIES: ReadonlyMap<string, MigrationPolicy> = new Map([
  ['disabled', { canUpgrade: false, canDowngrade: false }],
  ['upgrade', { canUpgrade: true, canDowngrade: false }],
  ['downgrade', { canUpgrade: false, canDowngrade: true }],
  ['bidirectional', BIDIRECTIONAL],
]);

/** The broker configurations that the group coordinator reads. The names are Kafka's, without the dots. */
export interface GroupCoordinatorConfig {
  /** group.min.session.timeout.ms */
  readonly groupMinSessionTimeoutMs: number;
  /** group.max.session.timeout.ms */
  readonly groupMaxSessionTimeoutMs: number;
  /** group.initial.rebalance.delay.ms */
  readonly groupInitialRebalanceDelayMs: number;
  /** group.max.size: the largest number of members in a classic group. */
  readonly groupMaxSize: number;
  /** offset.metadata.max.bytes; Kafka compares it with the string's length in UTF-16 units, not in bytes. */
  readonly offsetMetadataMaxBytes: number;
  /** offsets.retention.minutes, in ms */
  readonly offsetsRetentionMs: number;
  /** offsets.retention.check.interval.ms */
  readonly offsetsRetentionCheckIntervalMs: number;
  /** offsets.commit.timeout.ms: the longest time that a write waits for its replicas. */
  readonly offsetsCommitTimeoutMs: number;
  /** message.max.bytes: the largest batch that `__consumer_offsets` accepts. */
  readonly messageMaxBytes: number;
  /** True to store a commit in several batches when it does not fit into one (the leniency `large-commit`). */
  readonly splitsLargeCommits: boolean;
  /** True to give members of share groups their partitions sooner than Kafka does (the leniency `share-assignment`). */
  readonly expeditesShareAssignments: boolean;
  /** True to assign small consumer groups at once (the leniency `consumer-assignment`). */
  readonly expeditesConsumerAssignments: boolean;
  /** True when consumer groups have the heartbeat interval of a test broker (the leniency `quick-groups`). */
  readonly hasQuickHeartbeats: boolean;
  /** True when patterns are resolved again as soon as there is a new topic. Kafka waits for 10 s after the last search. */
  readonly resolvesRegexesEagerly: boolean;
  /** group.share.initialize.retry.interval.ms: the time after which a pending state initialisation is retried. */
  readonly shareInitializeRetryIntervalMs: number;
  readonly consumer: MembershipConfig;
  readonly share: MembershipConfig;
  readonly streams: MembershipConfig;
  readonly streamsTasks: StreamsTaskConfig;
  /** group.consumer.assignors: names. Members that request no assignor get the first one. */
  readonly consumerAssignors: readonly string[];
  /** group.consumer.migration.policy */
  readonly consumerMigrationPolicy: MigrationPolicy;
  /** group.consumer.regex.refresh.interval.ms: the time after which patterns are resolved again even without new topics. */
  readonly consumerRegexRefreshIntervalMs: number;
}
