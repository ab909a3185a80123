import type { Clock } from '../../common/base/clock.ts';
import type { KafkaError } from '../../common/base/kafka-error.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { Random } from '../../common/base/random.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { AppendRecords } from '../coordinator-common/types.ts';
import type { Persister } from '../share/persister.ts';
import type { DisconnectedMembersOptions } from './disconnected-members.ts';
import type { GroupCoordinatorConfig } from './group-config.ts';
import type { MemberConnection } from './group-history.ts';

/** Data about a request besides its body. The broker's RequestContext has these fields. */
export interface GroupRequestContext {
  readonly apiVersion: number;
  /** The client id; empty when the client sent none. */
  readonly clientId: string;
  /** The client's address in the form that group descriptions show: `/127.0.0.1`. */
  readonly clientHost: string;
  readonly connection?: MemberConnection;
  /** `onClose` calls `run` once when that connection closes, unless the returned function was called before. */
  readonly channel?: { isConnected(): boolean; onClose(run: () => void): () => void };
  readonly access: GroupAccess;
}

/** The permissions of a client. Only `authorize` logs a denial. */
export interface GroupAccess {
  authorize(operation: 'READ' | 'DESCRIBE', resourceType: 'TOPIC' | 'GROUP', name: string): boolean;
  has(operation: 'DESCRIBE', resourceType: 'TOPIC', name: string): boolean;
}

/** The part of the cluster metadata that the coordinator reads. It always shows the newest metadata of this broker. */
export interface GroupMetadataView {
  topicId(name: string): Uuid | undefined;
  topicName(id: Uuid): string | undefined;
  /** The number of partitions; 0 when the topic does not exist. */
  partitionCount(name: string): number;
  /** The names of all topics, for subscriptions by pattern. */
  topicNames(): Iterable<string>;
  /** The racks of the partition's replicas, in replica order. Brokers without a rack are left out. */
  partitionRacks(name: string, partition: number): readonly string[];
  /** The configs that are set for the group (resource type GROUP). */
  groupConfigs(groupId: string): ReadonlyMap<string, string>;
  /** The offset of the newest metadata record on this broker. */
  readonly version: number;
  /** The value of `version` when the last topic was created; 0 when it is not known. */
  readonly lastVersionWithNewTopics: number;
  /** A counter that grows with every change of a topic or partition. */
  readonly topicChangeCount: number;
}

/** Looks up the high watermarks of partitions, on any broker. Omits a partition whose leader does not respond. */
export type EndOffsetsFetcher = (
  topic: string,
  partitions: readonly number[],
  done: (offsets: ReadonlyMap<number, number | KafkaError>) => void,
) => void;

export interface GroupCoordinatorOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly config: GroupCoordinatorConfig;
  readonly metadata: GroupMetadataView;
  readonly append: AppendRecords;
  /** The number of partitions of `__consumer_offsets` over which the groups are spread. */
  readonly partitionCount: () => number;
  readonly persister: Persister;
  readonly endOffsets: EndOffsetsFetcher;
  /** Without it, a disconnected member keeps its session, as in Kafka. */
  readonly disconnectedMembers?: DisconnectedMembersOptions | undefined;
}
