import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Connection } from '../../../common/network/connection.ts';
import { errorOf } from '../../../common/network/errors.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../common/protocol/messages/08-offset-commit.ts';
import {
  type OffsetFetchResponse,
  offsetFetchRequest,
  offsetFetchResponse,
} from '../../../common/protocol/messages/09-offset-fetch.ts';
import { offsetDeleteRequest, offsetDeleteResponse } from '../../../common/protocol/messages/47-offset-delete.ts';
import type { Decoded } from '../../../common/protocol/schema.ts';
import type { KafkaClient } from '../../client.ts';
import { callCoordinators } from '../../lookups.ts';
import type { CallOptions, ChangeOptions, Result, Results } from '../../types.ts';
import { byTopic, partitionsByTopic } from '../by-topic.ts';
import { groupCall } from './group-call.ts';

export interface OffsetAndMetadata {
  readonly offset: number;
  /** -1 when not known. */
  readonly leaderEpoch: number;
  readonly metadata: string;
}

export interface CommittedOffset extends TopicPartition {
  readonly committed: OffsetAndMetadata | null;
}

type GroupOffsets = Map<string, CommittedOffset>;

// Version 10 uses topic ids instead of names. Kafka's Admin client uses names, too.
const LAST_VERSION_WITH_TOPIC_NAMES = 9;
const FIRST_VERSION_WITH_SEVERAL_GROUPS = 8;

/**
 * The committed offsets of groups. For each group they are a map of `topic-partition` to the offset, or to null when
 * nothing is committed. `partitions` undefined = all partitions with committed offsets.
 */
export function listConsumerGroupOffsets(
  client: KafkaClient,
  groups: ReadonlyMap<string, readonly TopicPartition[] | undefined>,
  options: CallOptions = {},
): Promise<Results<string, GroupOffsets>> {
  return callCoordinators(client, 'GROUP', [...groups.keys()], {
    name: 'listConsumerGroupOffsets',
    api: 'OFFSET_FETCH',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, ids, timeoutMs) => {
      const responses = await fetchOffsets(connection, ids, groups, { timeoutMs });
      return new Map(responses.map(({ groupId, errorCode, topics }) => [groupId, offsetsOf(errorCode, topics)]));
    },
  });
}

/** Sends one OffsetFetch for all groups, or before Kafka 3.0 (KIP-709) one for each, without waiting in between. */
async function fetchOffsets(
  connection: Connection,
  groupIds: readonly string[],
  partitions: ReadonlyMap<string, readonly TopicPartition[] | undefined>,
  { timeoutMs, requireStable = false }: { readonly timeoutMs: number; readonly requireStable?: boolean },
): Promise<{ groupId: string; errorCode: number; topics: readonly FetchedTopic[] }[]> {
  const groups = groupIds.map((groupId) => ({ groupId, topics: topicsToFetch(partitions.get(groupId)) }));
  const sendOptions = { timeoutMs, maxVersion: LAST_VERSION_WITH_TOPIC_NAMES };
  if (connection.versions.choose(offsetFetchRequest, sendOptions) >= FIRST_VERSION_WITH_SEVERAL_GROUPS)
    return (await connection.send(offsetFetchRequest, offsetFetchResponse, { groups, requireStable }, sendOptions))
      .groups;
  return Promise.all(
    groups.map(async (group) => {
      const body = { ...group, requireStable };
      const { errorCode, topics } = await connection.send(offsetFetchRequest, offsetFetchResponse, body, sendOptions);
      return { groupId: group.groupId, errorCode, topics };
    }),
  );
}

/**
 * Checks for each group whether an open transaction has a pending offset in one of its partitions. Uses
 * `requireStable`, like a starting consumer.
 */
export function findUnstableOffsets(
  client: KafkaClient,
  groups: ReadonlyMap<string, readonly TopicPartition[]>,
  options: CallOptions,
): Promise<Results<string, boolean>> {
  const isUnstable = ({ partitions }: FetchedTopic): boolean =>
    partitions.some(({ errorCode }) => errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT);
  return callCoordinators<boolean>(client, 'GROUP', [...groups.keys()], {
    name: 'listConsumerGroupOffsets',
    api: 'OFFSET_FETCH',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, ids, timeoutMs) => {
      const responses = await fetchOffsets(connection, ids, groups, { timeoutMs, requireStable: true });
      return new Map(responses.map((it) => [it.groupId, errorOf(it.errorCode) ?? it.topics.some(isUnstable)]));
    },
  });
}

function topicsToFetch(partitions: readonly TopicPartition[] | undefined) {
  if (partitions === undefined) return null;
  return partitionsByTopic(partitions).map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
}

type FetchedTopic = Pick<OffsetFetchResponse['topics'][number], 'name' | 'partitions'>;

// A partition with an error is left out, as in Kafka's Admin client, unless a retry may help.
function offsetsOf(errorCode: number, topics: readonly FetchedTopic[]): Result<GroupOffsets> {
  const groupError = errorOf(errorCode);
  if (groupError !== undefined) return groupError;
  const offsets: GroupOffsets = new Map();
  for (const { name, partitions } of topics) {
    for (const entry of partitions) {
      const error = errorOf(entry.errorCode);
      if (error?.errorName === 'UNSTABLE_OFFSET_COMMIT') return error;
      if (error !== undefined) continue;
      const { committedOffset: offset, committedLeaderEpoch: leaderEpoch } = entry;
      const committed = offset < 0 ? null : { offset, leaderEpoch, metadata: entry.metadata ?? '' };
      const partition = entry.partitionIndex;
      offsets.set(partitionName(name, partition), { topic: name, partition, committed });
    }
  }
  return offsets;
}

const RETRIABLE_ERRORS = new Set(['COORDINATOR_LOAD_IN_PROGRESS', 'COORDINATOR_NOT_AVAILABLE', 'NOT_COORDINATOR']);

/** Results by partition, or the error after which the whole group must be tried again. */
function partitionResults(topics: Decoded<typeof offsetDeleteResponse>['topics']): Result<Results<string, undefined>> {
  const results: Results<string, undefined> = new Map();
  for (const { name, partitions } of topics) {
    for (const { partitionIndex, errorCode } of partitions) {
      const error = errorOf(errorCode);
      if (error !== undefined && RETRIABLE_ERRORS.has(error.errorName)) return error;
      results.set(partitionName(name, partitionIndex), error);
    }
  }
  return results;
}

/** Sets committed offsets of a group; results by `topic-partition`. Throws when the group rejects the whole request. */
export function alterConsumerGroupOffsets(
  client: KafkaClient,
  groupId: string,
  offsets: readonly (TopicPartition & Partial<OffsetAndMetadata> & { readonly offset: number })[],
  options: ChangeOptions = {},
): Promise<Results<string, undefined>> {
  const topics = [...byTopic(offsets)].map(([name, topicOffsets]) => ({
    name,
    partitions: topicOffsets.map((entry) => ({
      partitionIndex: entry.partition,
      committedOffset: entry.offset,
      committedLeaderEpoch: entry.leaderEpoch ?? -1,
      committedMetadata: entry.metadata ?? '',
    })),
  }));
  return groupCall(
    client,
    'alterConsumerGroupOffsets',
    'OFFSET_COMMIT',
    groupId,
    options,
    async (connection, timeoutMs) => {
      const sendOptions = { timeoutMs, maxVersion: LAST_VERSION_WITH_TOPIC_NAMES };
      options.onSend?.(offsets.map(nameOfPartition));
      const response = await connection.send(
        offsetCommitRequest,
        offsetCommitResponse,
        { groupId, topics },
        sendOptions,
      );
      return partitionResults(response.topics);
    },
  );
}

/** Deletes committed offsets of a group; results by `topic-partition`. Throws when the group rejects the whole request. */
export function deleteConsumerGroupOffsets(
  client: KafkaClient,
  groupId: string,
  partitions: readonly TopicPartition[],
  options: CallOptions = {},
): Promise<Results<string, undefined>> {
  const topics = partitionsByTopic(partitions).map(([name, numbers]) => ({
    name,
    partitions: numbers.map((partitionIndex) => ({ partitionIndex })),
  }));
  return groupCall(
    client,
    'deleteConsumerGroupOffsets',
    'OFFSET_DELETE',
    groupId,
    options,
    async (connection, timeoutMs) => {
      const response = await connection.send(
        offsetDeleteRequest,
        offsetDeleteResponse,
        { groupId, topics },
        { timeoutMs },
      );
      return errorOf(response.errorCode) ?? partitionResults(response.topics);
    },
  );
}
