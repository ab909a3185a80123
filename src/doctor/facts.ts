import type { ClientProblem, ReplicaLoss } from '../broker/broker-view.ts';
import type { FaultState } from '../broker/faults/types.ts';
import type { GroupMember } from '../client/admin/groups/describe-groups.ts';
import type { TopicPartition } from '../client/index.ts';
import type { GroupFacts, GroupPartitionFacts } from '../inspect/groups.ts';
import type { TopicFacts } from '../inspect/topics.ts';
import type { OpenTransaction } from '../inspect/transactions.ts';
import type { Terminal } from '../inspect/words.ts';
import type { PartitionDeliveries } from './types.ts';

/** Consumers commit every five seconds by default, so a shorter pause means nothing. */
export const MIN_PAUSE_MS = 5500;
/** The config that allows dead letters in a topic. */
export const DEAD_LETTERS_ENABLE = 'errors.deadletterqueue.group.enable';
/** The config that lets brokers create dead-letter topics. */
export const DEAD_LETTERS_AUTO_CREATE = 'errors.deadletterqueue.auto.create.topics.enable';

export interface NodeFacts {
  readonly id: number;
  readonly address: string;
  /** Registered, but considered dead. */
  readonly isFenced: boolean;
}

export interface LogDirFacts {
  readonly node: number;
  readonly path: string;
  readonly isOffline: boolean;
  /** -1 when the broker does not tell. */
  readonly totalBytes: number;
  readonly usableBytes: number;
}

interface VoterFacts {
  readonly id: number;
  /** The time since the voter last had all records, in ms; undefined when it never had them under the present leader. */
  readonly behindMs: number | undefined;
}

/** The quorum of controllers. */
export type QuorumFacts =
  | { readonly leader: number; readonly voters: readonly VoterFacts[] }
  /** Brokers answer, but none of them finds a controller that leads. */
  | { readonly leader: undefined };

/** The cluster, without its groups. A part that could not be asked for is undefined. */
export interface ClusterFacts {
  readonly nodes: ReadonlyMap<number, NodeFacts>;
  readonly topics: ReadonlyMap<string, TopicFacts>;
  /** `min.insync.replicas` of the topics that have few replicas in sync. */
  readonly minInsyncReplicas: ReadonlyMap<string, number>;
  /** True when the user may not describe the cluster. */
  readonly isHidden?: boolean;
  /** True when the user may not read that config of some topics. */
  readonly hasHiddenConfigs?: boolean;
  readonly logDirs: readonly LogDirFacts[] | undefined;
  /** The brokers that count as alive, but did not answer. */
  readonly silent: ReadonlySet<number>;
  readonly quorum: QuorumFacts | undefined;
}

/** The configs of a share group. */
export interface ShareFacts {
  readonly readsCommitted: boolean;
  readonly deadLetterTopic: string | undefined;
  /** False when that topic does not allow dead letters; undefined when its configs are not known. */
  readonly isDeadLetterTopicEnabled: boolean | undefined;
  /** False when brokers do not create a missing dead-letter topic; undefined when that is not known. */
  readonly createsDeadLetterTopic: boolean | undefined;
  /** True when the group begins with the oldest record. */
  readonly startsAtEarliest: boolean;
}

/** A group with the facts that only the doctor asks for. */
export interface ExaminedGroup extends GroupFacts {
  /** Only a share group has them. */
  readonly share?: ShareFacts;
  /** The partitions of the group in which a transaction is open. */
  readonly held: readonly TopicPartition[];
  /** The time of the newest record in the group's topics, in ms since 1970; undefined when it was not asked for. */
  readonly newestRecordMs?: number | undefined;
}

/** The progress of a group since an earlier look. */
export interface ProgressFacts {
  /** The time since the group was first seen with its present committed offsets. */
  readonly stalledMs: number;
  /** The time between the two looks, and what happened in it. */
  readonly elapsedMs: number;
  readonly committedRecords: number;
  readonly newRecords: number;
}

/** The facts that only a broker itself knows. */
export interface InsideFacts {
  readonly nodeId: number;
  /** All topics. A broker has them in its memory; the answer to a client would take it a while. */
  topics(): ReadonlyMap<string, TopicFacts>;
  nodes(): ReadonlyMap<number, NodeFacts>;
  /** The ids of the controllers that vote. */
  controllers(): readonly number[];
  /** The processes of the nodes, when ottla has started the cluster. */
  processes(): ProcessFacts | undefined;
  /** The time since a member last asked this broker for records; undefined when it never did. */
  sinceFetchMs(member: GroupMember): number | undefined;
  /** The ids of the connected clients that have committed offsets of a group without being its members. */
  committersOutside(groupId: string): readonly string[];
  /** The members of a group that were lost in the last minutes, by client id. */
  lostMembers(groupId: string): ReadonlyMap<string, LossFacts>;
  /** The problems of clients that the broker remembers and that may still last. */
  clientProblems(): readonly ClientProblem[];
  /** The replicas that the broker has found without records that they had. */
  lostReplicas(): readonly ReplicaLoss[];
  /** The rules that hurt requests on purpose. */
  faults(): readonly FaultState[];
  /** The records that a share group has in flight in the partitions that this broker leads. */
  deliveries(groupId: string): readonly PartitionDeliveries[];
}

/** The state of the node processes, which only the launcher of a cluster knows. */
export interface ProcessFacts {
  /** The nodes that cannot take part: their processes are stopped or frozen, or they are cut off. */
  readonly unavailable: ReadonlySet<number>;
  /** The command that brings nodes back; null when all of them take part. */
  recoveryCommand(ids: readonly number[]): string | null;
}

/** The number of times that a group has lost a client, and the last time. */
export interface LossFacts {
  readonly count: number;
  readonly lastMs: number;
}

/** All that the rules know. */
export interface Facts {
  readonly nowMs: number;
  readonly terminal: Terminal;
  readonly cluster: ClusterFacts;
  readonly groups: readonly ExaminedGroup[];
  readonly transactions: readonly OpenTransaction[];
  /** The open transactions that may hold offsets of a group, by group id. */
  readonly pendingOffsets: ReadonlyMap<string, readonly OpenTransaction[]>;
  /** The topic that was probably meant with a misspelled name. */
  readonly similarTopic: (name: string) => string | undefined;
  readonly progressOf: (group: GroupFacts) => ProgressFacts | undefined;
  /** Undefined when the doctor does not work inside a broker. */
  readonly inside: InsideFacts | undefined;
}

/** The records in the partitions of members that have not committed there. */
export function recordsWithoutCommit({ partitions }: GroupFacts): number {
  return partitions.reduce((sum, { committed, member, log }) => {
    return committed !== null || member === undefined || log === undefined
      ? sum
      : sum + log.endOffset - log.startOffset;
  }, 0);
}

/** The offset of the record that a group reads next in a partition; undefined when no record waits. */
export function nextOffsetOf(entry: GroupPartitionFacts): number | undefined {
  const { committed, log, member, lag = 0 } = entry;
  if (lag > 0) return Math.max(committed ?? 0, log?.startOffset ?? 0);
  // Without a commit, most applications begin with the oldest record.
  const isUnread = committed === null && member !== undefined && log !== undefined && log.endOffset > log.startOffset;
  return isUnread ? log.startOffset : undefined;
}

/** The partitions in which records wait for a group, each with the offset of the record that it reads next. */
export function nextRecords({
  partitions,
}: GroupFacts): { readonly topic: string; partition: number; offset: number }[] {
  return partitions.flatMap((entry) => {
    const offset = nextOffsetOf(entry);
    return offset === undefined ? [] : [{ topic: entry.topic, partition: entry.partition, offset }];
  });
}
