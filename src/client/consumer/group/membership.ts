import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Generation } from './offsets.ts';

/** Maximum time that Kafka's consumer takes to close. */
export const CLOSE_TIMEOUT_MS = 30_000;

/** Events of a membership, for the consumer that uses it. */
export interface MembershipListener {
  /** The member now owns exactly `partitions`; `added` are the new ones. Resolves when reading can start. */
  onAssigned(partitions: readonly TopicPartition[], added: readonly TopicPartition[]): Promise<void>;
  /** The partitions are about to be revoked. This is the last chance to commit their offsets. */
  onRevoking(partitions: readonly TopicPartition[]): Promise<void>;
  /** The group took partitions away. Others may already read them, so their offsets cannot be committed. */
  onLost(partitions: readonly TopicPartition[]): void;
  /** True while fetched records of a topic are undelivered. If it is deleted, no other member can read them, so a revocation waits. */
  hasBufferedRecords?(topic: string): boolean;
  /** The membership ended permanently. */
  onFailure(error: unknown): void;
}

/** Membership in a consumer group. Both protocols maintain it in the background. */
export interface Membership {
  readonly generation: Generation;
  start(): void;
  /**
   * Leaves the group; a static member only stops. Resolves when the coordinator has responded, when no coordinator is
   * known, or when the client is closed.
   */
  leave(): Promise<void>;
}

/** Settings for both protocols. Times are in ms. */
export interface MembershipSettings {
  readonly groupInstanceId: string | null;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly metadataMaxAgeMs: number;
  readonly clientRack: string | null;
  /** The class names in partition.assignment.strategy, for the classic protocol. */
  readonly assignmentStrategies: readonly string[];
  /** group.remote.assignor, for the consumer protocol; null = the broker chooses. */
  readonly remoteAssignor: string | null;
}

/** Partitions of `a` that are not in `b`. */
export function subtractPartitions(a: readonly TopicPartition[], b: readonly TopicPartition[]): TopicPartition[] {
  return a.filter((one) => !b.some((other) => other.topic === one.topic && other.partition === one.partition));
}
