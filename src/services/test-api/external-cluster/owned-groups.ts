/**
 * Cleans up a test run's groups and transactions on an external cluster (OTTLA_USE). They have no id that proves who
 * created them, and ACLs hide topics that the user may not describe, so one that seems to use only the run's topics may
 * use others too.
 */

import { transactionalIds } from '../../../admin/inspect/transactions.ts';
import { deleteConsumerGroupOffsets, listConsumerGroupOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { describeAcls } from '../../../client/admin/security/acls.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { describeTransactions, fenceProducers } from '../../../client/admin/transactions.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { ignoreKafkaError, successfulResults } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { deleteEmptyGroups } from '../changes.ts';
import type { ExternalCluster, TestCluster } from '../test-cluster.ts';
import { listOwnedTopics } from './ownership.ts';
import { appendToJournal, RunJournal } from './run-journal.ts';

const ANY = 1;

/** True only for a cluster without an authorizer, where no topic is hidden. */
async function hasNoAuthorizer(client: KafkaClient): Promise<boolean> {
  const filter = { resourceType: ANY, patternType: ANY, operation: ANY, permissionType: ANY };
  return describeAcls(client, { ...filter, resourceName: 'kafka-cluster', principal: null, host: null }).then(
    () => false,
    (error: unknown) => error instanceof KafkaError && error.errorName === 'SECURITY_DISABLED',
  );
}

/**
 * The partitions in which each group has committed offsets, as visible to this user. Groups whose request fails are
 * left out.
 */
async function committedPartitionsOf(
  client: KafkaClient,
  ids: readonly string[],
): Promise<Map<string, TopicPartition[]>> {
  const results = successfulResults(await listConsumerGroupOffsets(client, new Map(ids.map((id) => [id, undefined]))));
  return new Map(
    Array.from(results, ([id, offsets]) => [id, [...offsets.values()].filter(({ committed }) => committed !== null)]),
  );
}

/** Throws KafkaError INVALID_REQUEST for a seed's group that has offsets in a topic that the run does not own. */
export async function checkOwnedGroups(
  client: KafkaClient,
  target: TestCluster,
  ids: readonly string[],
): Promise<void> {
  const owned = ids.length === 0 ? undefined : await listOwnedTopics(client, target);
  if (owned === undefined) return;
  const groups = await committedPartitionsOf(client, ids);
  const existing = new Set((await listTopics(client)).map(({ name }) => name));
  for (const [id, partitions] of groups) {
    const unowned = partitions.find(({ topic }) => !owned.has(topic) && existing.has(topic));
    if (unowned === undefined) continue;
    const where = `the group ${id} exists in the Kafka of OTTLA_USE (${target.external?.address})`;
    throw new KafkaError(
      'INVALID_REQUEST',
      `${where}, and reads ${unowned.topic}, so it is left alone; use another id`,
    );
  }
}

/** Records in the run journal the groups that the next commits will create. */
export async function recordNewGroups(
  client: KafkaClient,
  { external }: TestCluster,
  ids: readonly string[],
): Promise<void> {
  if (external === undefined || ids.length === 0) return;
  const { groups, errors } = await listGroups(client);
  const isNew = (id: string): boolean => errors.length === 0 && groups.every(({ groupId }) => groupId !== id);
  appendToJournal(external.directory, 'group', ids.filter(isNew));
}

/**
 * Deletes the offsets for the run's topics from all empty groups. Kafka itself removes a group that has no offsets
 * left. A group that the run created is deleted immediately, if it provably has no other offsets.
 */
export async function clearOwnedGroups(
  client: KafkaClient,
  target: TestCluster,
  external: ExternalCluster,
): Promise<void> {
  const { groups } = await listGroups(client, { states: ['Empty'] });
  const ids = groups.flatMap(({ groupId, groupType }) => (groupType.toLowerCase() === 'share' ? [] : groupId));
  const commits = await committedPartitionsOf(client, ids);
  let owned = await listOwnedTopics(client, target);
  const isOwned = ({ topic }: TopicPartition): boolean => owned?.has(topic) === true;
  for (const [id, partitions] of commits) {
    if (!partitions.some(isOwned)) continue;
    owned = await listOwnedTopics(client, target);
    // Fails if the group has gained members or the user lacks permission. Its offsets then stay below the log start
    // offset.
    if (partitions.some(isOwned))
      await ignoreKafkaError(deleteConsumerGroupOffsets(client, id, partitions.filter(isOwned)));
  }
  const createdIds = new RunJournal(external.directory).valuesOf('group').filter((id) => commits.has(id));
  if (createdIds.length === 0 || !(await hasNoAuthorizer(client))) return;
  const empty = [...(await committedPartitionsOf(client, [...new Set(createdIds)]))].flatMap(([id, { length }]) =>
    length > 0 ? [] : id,
  );
  await ignoreKafkaError(deleteEmptyGroups(client, empty));
}

/**
 * Aborts open transactions that provably wrote only to the run's topics. Warns about other transactions open in those
 * topics.
 */
export async function abortOwnedTransactions(
  client: KafkaClient,
  target: TestCluster,
  external: ExternalCluster,
): Promise<void> {
  const ids = await transactionalIds(client, { states: ['Ongoing'] });
  if (ids.length === 0) return;
  const seesAllTopics = await hasNoAuthorizer(client);
  const described = successfulResults(await describeTransactions(client, ids));
  const owned = await listOwnedTopics(client, target);
  const aborted = [...described].flatMap(([id, { topicPartitions }]) => {
    const topics = topicPartitions.map(({ topic }) => topic);
    const blockedTopic = topics.find((topic) => owned?.has(topic));
    if (blockedTopic === undefined) return [];
    // Transactional offset commits are invisible until the transaction ends, so `__consumer_offsets` counts as not
    // owned.
    if (seesAllTopics && topics.every((topic) => owned?.has(topic))) return id;
    const reason = 'It may have records or offsets of others, so it stays open until its timeout';
    external.warn(
      `the transaction ${safeLine(id)} is open in ${blockedTopic}, and blocks its read_committed consumers. ${reason}`,
    );
    return [];
  });
  for (const result of aborted.length === 0 ? [] : (await fenceProducers(client, aborted)).values())
    if (result instanceof KafkaError) throw result;
}
