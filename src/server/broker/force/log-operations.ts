/** The operations that compact a topic and apply its retention on this broker. */
import { INTERNAL_TOPICS, SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { countRecords, firstRetainedOffset } from '../../log/cleaning/record-limits.ts';
import type { LogManager } from '../../log/log-manager.ts';
import { isReassigning } from '../../metadata/partition-registration.ts';
import type { NodeContext } from '../config/node-context.ts';
import type { CoordinatorPartitions } from '../partitions/coordinator-partitions.ts';
import type { Partition } from '../partitions/partition.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';

/** A topic as one broker knows it. */
export interface TopicView {
  readonly nodeId: number;
  /** The last metadata offset that the broker has applied. */
  readonly metadataOffset: number;
  /** The ids of the unfenced brokers. */
  readonly activeIds: readonly number[];
  /** Empty when there is no such topic. */
  readonly partitions: readonly PartitionView[];
  /**
   * For an internal topic, the partition count that coordinator keys are hashed over. Earlier releases omit it and use
   * all partitions.
   */
  readonly usedPartitionCount?: number | undefined;
}

export interface PartitionView {
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly isReassigning: boolean;
  /** Undefined unless this broker leads the partition and can serve consumers. */
  readonly highWatermark?: number | undefined;
}

/** The records that a call has removed from a partition. */
export interface CleanedPartition {
  readonly partition: number;
  readonly removedRecords: number;
  /** The first offset of the log afterwards. */
  readonly logStartOffset: number;
}

interface CleanupInput {
  readonly topic: string;
  /** The cleanup runs as if this much time had elapsed. */
  readonly afterMs: number;
}

interface TargetOffsets {
  readonly topic: string;
  /**
   * An offset for each partition. A replica in the ISR returns OFFSET_NOT_AVAILABLE while its high watermark is lower.
   */
  readonly offsets: readonly number[];
}

interface CompactionInput extends CleanupInput, TargetOffsets {
  /** True to keep the tombstones and markers that other replicas have not confirmed, instead of returning OFFSET_NOT_AVAILABLE. */
  readonly keepsUnconfirmed?: boolean;
}

/** A new log start offset for a partition. */
export interface LogStartOffsetUpdate {
  readonly topicId: string;
  readonly partition: number;
  readonly offset: number;
}

export interface LogOperations {
  viewTopic(topic: string): TopicView;
  /** Compacts all replicas on this broker. Returns the partitions that it leads. */
  compact(input: CompactionInput): CleanedPartition[];
  /** Applies the retention to the partitions that this broker leads, and returns them. */
  applyRetention(input: CleanupInput): CleanedPartition[];
  /** Advances the log start offset of all replicas on this broker to that of their leaders. */
  followLogStart(input: TargetOffsets): void;
  /**
   * Deletes the records before the given offsets in all replicas on this broker, whatever the cleanup.policy, and
   * checkpoints the log start offsets. A replica in the ISR returns OFFSET_NOT_AVAILABLE while its high watermark is
   * lower.
   */
  startLogsAt(starts: readonly LogStartOffsetUpdate[]): void;
  /** Deletes the committed records of all replicas on this broker, except internal ones and the schemas. It needs no leaders. */
  emptyReplicas(): void;
}

export function logOperations(
  context: NodeContext,
  replicaManager: ReplicaManager,
  logManager: LogManager,
  coordinatorPartitions: CoordinatorPartitions,
): LogOperations {
  const { nodeId, image, loader, clock } = context;
  const replicasOf = (topic: string): Partition[] =>
    (image.topic(topic)?.partitions ?? []).flatMap((_, index) => replicaManager.get(topic, index) ?? []);
  const laggingReplicaError = (replica: Partition): KafkaError =>
    new KafkaError('OFFSET_NOT_AVAILABLE', `broker ${nodeId} does not have all committed records of ${replica}`);
  const caughtUpReplicas = ({ topic, offsets }: TargetOffsets): Partition[] => {
    const replicas = replicasOf(topic);
    const lagging = replicas.find(
      (it) => it.isr.includes(nodeId) && it.log.highWatermark < (offsets[it.partition] ?? 0),
    );
    if (lagging === undefined) return replicas;
    throw laggingReplicaError(lagging);
  };
  return {
    viewTopic: (topic) => ({
      nodeId,
      metadataOffset: loader.lastAppliedOffset,
      usedPartitionCount: coordinatorPartitions.countOf(topic),
      activeIds: [...image.brokers.values()].flatMap(({ id, fenced }) => (fenced ? [] : id)),
      partitions: (image.topic(topic)?.partitions ?? []).map((registration, index) => {
        const { leader, replicas, isr } = registration;
        const highWatermark = servedHighWatermark(replicaManager.get(topic, index));
        return { leader, replicas, isr, isReassigning: isReassigning(registration), highWatermark };
      }),
    }),
    compact(input) {
      for (const partition of replicasOf(input.topic)) checkCompaction(partition, logManager);
      const replicas = caughtUpReplicas(input);
      // Tombstones and markers stay for a replica outside the ISR, so there is nothing to wait for then.
      const [unconfirmed] = replicas.filter(
        ({ log, partition, registration }) =>
          registration.isr.length === registration.replicas.length &&
          !logManager.cleaner.otherReplicas.confirm(log, input.offsets[partition] ?? 0),
      );
      if (unconfirmed !== undefined && input.keepsUnconfirmed !== true)
        throw new KafkaError(
          'OFFSET_NOT_AVAILABLE',
          `not all replicas of ${unconfirmed} have confirmed its records to broker ${nodeId}`,
        );
      return replicas.flatMap(({ log, partition, isLeader }) => {
        const recordsBefore = countRecords(log.cleanable());
        logManager.cleaner.cleanAsIfElapsed(log, input.afterMs);
        const removedRecords = recordsBefore - countRecords(log.cleanable());
        return isLeader ? { partition, removedRecords, logStartOffset: log.logStartOffset } : [];
      });
    },
    applyRetention({ topic, afterMs }) {
      const leaders = replicasOf(topic).filter(({ isLeader }) => isLeader);
      leaders.forEach(checkRetention);
      return leaders.map((replica) => {
        const { log, partition } = replica;
        const offset = Math.min(firstRetainedOffset(log.cleanable(), clock.nowMs() + afterMs), log.highWatermark);
        const removedRecords = countRecords(log.cleanable(), offset);
        advanceLogStartOffset(replica, offset);
        return { partition, removedRecords, logStartOffset: log.logStartOffset };
      });
    },
    followLogStart(input) {
      for (const replica of caughtUpReplicas(input))
        advanceLogStartOffset(replica, input.offsets[replica.partition] ?? 0);
      logManager.checkpoint();
    },
    emptyReplicas() {
      for (const { name } of image.topics()) {
        if (INTERNAL_TOPICS.has(name) || name === SCHEMAS_TOPIC) continue;
        for (const replica of replicasOf(name)) advanceLogStartOffset(replica, replica.log.highWatermark);
      }
      logManager.checkpoint();
    },
    startLogsAt(starts) {
      let lagging: Partition | undefined;
      for (const { topicId, partition, offset } of starts) {
        const replica = replicaManager.get(image.topicById(topicId)?.name ?? '', partition);
        if (replica === undefined) continue;
        advanceLogStartOffset(replica, offset);
        if (replica.log.logStartOffset < offset && replica.isr.includes(nodeId)) lagging = replica;
      }
      if (lagging !== undefined) throw laggingReplicaError(lagging);
      // Kafka checkpoints log start offsets once a minute, so a crash would bring the records back.
      logManager.checkpoint();
    },
  };
}

// A new leader learns from its followers which records are committed. With too few of them, that may never happen.
export function servedHighWatermark(partition: Partition | undefined): number | undefined {
  if (partition?.leadership === undefined) return undefined;
  const { epochStartOffset, isr, minInsyncReplicas } = partition.leadership;
  const { highWatermark } = partition.log;
  return highWatermark >= epochStartOffset || isr.length < minInsyncReplicas ? highWatermark : undefined;
}

function checkPolicy({ topic, log }: Partition, policy: 'compact' | 'delete', problem: string): void {
  const { cleanupPolicy } = log.config;
  if (cleanupPolicy.includes(policy)) return;
  const found = cleanupPolicy.join() || 'empty';
  throw new KafkaError('INVALID_CONFIG', `the topic ${topic} ${problem}: its cleanup.policy is ${found}`);
}

function checkCompaction(partition: Partition, { futureLogs }: LogManager): void {
  checkPolicy(partition, 'compact', 'is not compacted');
  if (futureLogs.get(partition.log) === undefined) return;
  throw new KafkaError('REASSIGNMENT_IN_PROGRESS', `${partition} is moving to another log directory`);
}

function checkRetention(partition: Partition): void {
  checkPolicy(partition, 'delete', 'has no retention');
  const { retentionMs, retentionBytes } = partition.log.config;
  if (retentionMs >= 0 || retentionBytes >= 0) return;
  const cause = 'its retention.ms and retention.bytes are -1';
  throw new KafkaError('INVALID_CONFIG', `the topic ${partition.topic} has unlimited retention: ${cause}`);
}

/** Moves the log start as DeleteRecords does, and deletes the segments before it. */
function advanceLogStartOffset(partition: Partition, offset: number): void {
  const { log } = partition;
  if (log.deleteRecordsBefore(Math.min(offset, log.highWatermark))) partition.onOffsetsChanged();
}
