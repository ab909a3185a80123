import { OFFSETS_TOPIC } from '../base/internal-topics.ts';
import { coordinatorPartition } from '../base/java/hash.ts';
import { partitionsByTopic } from '../client/admin/by-topic.ts';
import { groupCall } from '../client/admin/groups/group-call.ts';
import { comparePartitions, type KafkaClient, partitionName, type TopicPartition } from '../client/index.ts';
import { ifAnswered } from '../client/results.ts';
import type { GroupFacts } from '../inspect/groups.ts';
import { type OpenTransaction, openTransactions, transactionalProducers, withOwners } from '../inspect/transactions.ts';
import { errorOf } from '../network/errors.ts';
import { ErrorCode } from '../protocol/error-codes.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../protocol/messages/09-offset-fetch.ts';
import { QUESTION_MS } from './collect-cluster.ts';
import type { ClusterFacts, ExaminedGroup } from './facts.ts';

/** The diagnosis looks at the open transactions of this many partitions, and at the pending offsets of this many groups. */
const MAX_HELD_PARTITIONS = 50;
const MAX_HELD_GROUPS = 50;
/** This version of OffsetFetch asks for one group and has `requireStable`. */
const FIRST_VERSION_WITH_REQUIRE_STABLE = 7;
const OPTIONS = { timeoutMs: QUESTION_MS };

/** The open transactions that hold back readers of the groups' partitions: the first one of each partition. */
export async function collectTransactions(
  client: KafkaClient,
  groups: readonly ExaminedGroup[],
): Promise<OpenTransaction[]> {
  const held = new Map(groups.flatMap((group) => group.held).map((at) => [partitionName(at.topic, at.partition), at]));
  const open = await readOpen(client, [...held.values()].slice(0, MAX_HELD_PARTITIONS));
  return open.filter(
    (transaction) => transaction === open.find((other) => comparePartitions(transaction, other) === 0),
  );
}

/**
 * The open transactions that may hold offsets of a group, by group id; the first one began first. No API names the
 * transaction of a pending offset, so these are all open transactions in the group's partition of `__consumer_offsets`.
 */
export async function collectPendingOffsets(
  client: KafkaClient,
  groups: readonly GroupFacts[],
  { topics, silent }: ClusterFacts,
): Promise<Map<string, OpenTransaction[]>> {
  const partitions = topics.get(OFFSETS_TOPIC)?.partitions ?? [];
  const placed = groups.flatMap((group) => {
    if (partitions.length === 0 || group.groupType === 'share' || group.partitions.length === 0) return [];
    const partition = coordinatorPartition(group.groupId, partitions.length);
    const leader = partitions[partition]?.leader ?? -1;
    return leader < 0 || silent.has(leader) ? [] : [{ group, topic: OFFSETS_TOPIC, partition }];
  });
  const open = await readOpen(client, placed);
  const suspects = placed
    .map((place) => ({
      group: place.group,
      transactions: open.filter((other) => comparePartitions(place, other) === 0),
    }))
    .filter(({ transactions }) => transactions.length > 0);
  const pending = new Map<string, OpenTransaction[]>();
  await Promise.all(
    suspects.slice(0, MAX_HELD_GROUPS).map(async ({ group, transactions }) => {
      const answer = await ifAnswered(askForStableOffsets(client, group));
      if (answer?.isUnstable === true) pending.set(group.groupId, transactions);
    }),
  );
  return pending;
}

/** Asks as a starting consumer does. `listConsumerGroupOffsets` would ask again until the transaction ends. */
function askForStableOffsets(client: KafkaClient, { groupId, partitions }: GroupFacts) {
  const topics = partitionsByTopic(partitions).map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
  return groupCall(
    client,
    'listConsumerGroupOffsets',
    'OFFSET_FETCH',
    groupId,
    OPTIONS,
    async (connection, timeoutMs) => {
      const body = { groupId, topics, requireStable: true };
      const bounds = { timeoutMs, maxVersion: FIRST_VERSION_WITH_REQUIRE_STABLE };
      const response = await connection.send(offsetFetchRequest, offsetFetchResponse, body, bounds);
      const codes = response.topics.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorCode));
      return errorOf(response.errorCode) ?? { isUnstable: codes.includes(ErrorCode.UNSTABLE_OFFSET_COMMIT) };
    },
  );
}

async function readOpen(client: KafkaClient, partitions: readonly TopicPartition[]): Promise<OpenTransaction[]> {
  return withOwners(client, openTransactions(await transactionalProducers(client, partitions, OPTIONS)), OPTIONS);
}
