/** Finds the open transactions that hold records or offsets of groups. */

import { type ConfigResource, ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import { findUnstableOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { listOffsetsAt, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import { getAuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { CallOptions, KafkaClient } from '../../../client/index.ts';
import { ignoreKafkaError, successfulResults } from '../../../client/results.ts';
import { OFFSETS_TOPIC } from '../../../common/base/internal-topics.ts';
import { coordinatorPartition } from '../../../common/base/java/hash.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { callInBatches } from '../batches.ts';
import { readTopics } from '../topics.ts';
import {
  type OpenTransaction,
  openTransactions,
  transactionalProducers,
  withTransactionalIds,
} from '../transactions.ts';
import type { GroupEvidence, PartitionEvidence } from './types.ts';

/** Limits per observation: partitions checked for open transactions, and groups checked for pending offsets. */
const MAX_CHECKED_PARTITIONS = 50;
const MAX_CHECKED_GROUPS = 50;

/** The oldest open transaction of each partition, by `topic-partition`. */
async function readBlockingTransactions(
  client: KafkaClient,
  ends: readonly (TopicPartition & { readonly endOffset: number })[],
  options: CallOptions,
): Promise<Map<string, OpenTransaction>> {
  if (ends.length === 0) return new Map();
  const unique = new Map(ends.map((entry) => [nameOfPartition(entry), entry]));
  // The high watermarks were read before the last stable offsets. Otherwise records that arrive in between would look
  // like an open transaction.
  const stable = await callInBatches(client, [...unique.values()], (batch) =>
    listOffsetsAt(client, batch, OffsetSpec.LATEST, { ...options, readCommitted: true }).then(successfulResults),
  );
  const blocked = stable.flatMap(([name, { offset }]) => {
    const entry = unique.get(name);
    return entry !== undefined && offset < entry.endOffset ? entry : [];
  });
  const open = await readOpenTransactions(client, blocked.slice(0, MAX_CHECKED_PARTITIONS), options);
  return new Map(open.reverse().map((transaction) => [nameOfPartition(transaction), transaction]));
}

/**
 * The open transactions that may hold offsets of a group, by group id; the first one began first. No API names the
 * transaction of a pending offset, so these are all open transactions in the group's partition of `__consumer_offsets`.
 */
async function readPendingOffsets(
  client: KafkaClient,
  groups: readonly { readonly groupId: string; readonly partitions: readonly TopicPartition[] }[],
  options: CallOptions,
): Promise<Map<string, OpenTransaction[]>> {
  const requested = new Map(
    groups.slice(0, MAX_CHECKED_GROUPS).map(({ groupId, partitions }) => [groupId, partitions]),
  );
  const results = await findUnstableOffsets(client, requested, options);
  const groupIds = [...requested.keys()].filter((groupId) => results.get(groupId) === true);
  if (groupIds.length === 0 || !(await getAuthorizedOperations(client, options)).onTopic('READ', OFFSETS_TOPIC))
    return new Map();
  const count = (await readTopics(client, [OFFSETS_TOPIC], options)).get(OFFSETS_TOPIC)?.partitions.length;
  if (count === undefined) return new Map();
  const found = await openInPartitionsOf(client, groupIds, count, options);
  const missing = groupIds.filter((groupId) => found.get(groupId)?.length === 0);
  // A running broker ignores partitions that were added to the topic. No API reports how many it uses, but its config usually does.
  const leader = client.metadata.leader(OFFSETS_TOPIC, 0);
  if (missing.length === 0 || leader === undefined) return found;
  const broker = { type: ConfigResourceType.BROKER, name: String(leader.id) };
  const configuredCount = Number(await readConfig(client, broker, 'offsets.topic.num.partitions', options));
  if (!(configuredCount > 0 && configuredCount < count)) return found;
  return new Map([...found, ...(await openInPartitionsOf(client, missing, configuredCount, options))]);
}

async function openInPartitionsOf(
  client: KafkaClient,
  groupIds: readonly string[],
  partitionCount: number,
  options: CallOptions,
): Promise<Map<string, OpenTransaction[]>> {
  const coordinatorPartitions = groupIds.map((groupId) => ({
    groupId,
    topic: OFFSETS_TOPIC,
    partition: coordinatorPartition(groupId, partitionCount),
  }));
  const open = await readOpenTransactions(client, coordinatorPartitions, options);
  return new Map(
    coordinatorPartitions.map(({ groupId, partition }) => [
      groupId,
      open.filter((transaction) => transaction.partition === partition),
    ]),
  );
}

async function readConfig(client: KafkaClient, resource: ConfigResource, name: string, options: CallOptions) {
  return (await ignoreKafkaError(describeConfigs(client, [resource], { ...options, names: [name] })))?.[0]?.entries[0]
    ?.value;
}

async function readOpenTransactions(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  options: CallOptions,
): Promise<OpenTransaction[]> {
  if (partitions.length === 0) return [];
  const allowed = await getAuthorizedOperations(client, options);
  const readable = partitions.filter(({ topic }) => allowed.onTopic('READ', topic));
  return withTransactionalIds(
    client,
    openTransactions(await transactionalProducers(client, readable, options)),
    options,
  );
}

/** Adds the open transactions that hold records or offsets of the groups. */
export async function withTransactions(
  client: KafkaClient,
  groups: readonly GroupEvidence[],
  options: { timeoutMs: number },
): Promise<GroupEvidence[]> {
  const hasRecords = ({ log, next, lag }: PartitionEvidence): boolean =>
    log !== null && (lag ?? log.endOffset - (next ?? log.startOffset)) > 0;
  const behind = groups.filter(({ partitions, isDescribed }) => isDescribed && partitions.some(hasRecords));
  const ends = behind.flatMap(({ partitions }) =>
    partitions
      .filter(hasRecords)
      .map(({ topic, partition, log }) => ({ topic, partition, endOffset: log?.endOffset ?? 0 })),
  );
  const [blockers, pending] = await Promise.all([
    readBlockingTransactions(client, ends, options),
    readPendingOffsets(
      client,
      behind.filter(({ groupType }) => groupType !== 'share'),
      options,
    ),
  ]);
  if (blockers.size + pending.size === 0) return [...groups];
  return Promise.all(
    groups.map(async (group) => {
      const { groupId, groupType } = group;
      const isBlocked = group.partitions.some((partition) => blockers.has(nameOfPartition(partition)));
      const isolationLevel = () =>
        readConfig(client, { type: ConfigResourceType.GROUP, name: groupId }, 'share.isolation.level', options);
      const waits = isBlocked && (groupType !== 'share' || (await isolationLevel()) === 'read_committed');
      const partitions = group.partitions.map((partition) =>
        withBlocker(partition, waits ? blockers.get(nameOfPartition(partition)) : undefined),
      );
      return { ...group, partitions, pendingOffsets: pending.get(groupId) ?? [] };
    }),
  );
}

/** A member without a known position cannot get past an open transaction either, wherever it has begun. */
function withBlocker(partition: PartitionEvidence, transaction: OpenTransaction | undefined): PartitionEvidence {
  const { next, memberId, log } = partition;
  if (transaction === undefined || log === null) return partition;
  if (next !== null || memberId === null) return { ...partition, transaction };
  return { ...partition, transaction, next: transaction.startOffset, lag: log.endOffset - transaction.startOffset };
}
