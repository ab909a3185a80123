/**
 * Cleans up a test run's groups and transactions on an external cluster (OTTLA_USE). They have no id that proves who
 * created them, and ACLs hide topics that the user may not describe, so one that seems to use only the run's topics may
 * use others too.
 */

import { KafkaError } from '../../base/kafka-error.ts';
import { safeLine } from '../../base/text/escape.ts';
import { deleteConsumerGroupOffsets, listConsumerGroupOffsets } from '../../client/admin/groups/group-offsets.ts';
import { listGroups } from '../../client/admin/groups/list-groups.ts';
import { describeAcls } from '../../client/admin/security/acls.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { describeTransactions, fenceProducers } from '../../client/admin/transactions.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ifAnswered, succeeded } from '../../client/results.ts';
import type { TopicPartition } from '../../client/types.ts';
import { transactionalIds } from '../../inspect/transactions.ts';
import { deleteEmptyGroups } from '../changes.ts';
import type { RealKafka, Target } from '../target.ts';
import { ownTopics } from './ownership.ts';
import { note, RunNotes } from './run-notes.ts';

const ANY = 1;

/** True only for a cluster without an authorizer, where no topic is hidden. */
async function seesEverything(client: KafkaClient): Promise<boolean> {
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
async function commitsOf(client: KafkaClient, ids: readonly string[]): Promise<Map<string, TopicPartition[]>> {
  const results = succeeded(await listConsumerGroupOffsets(client, new Map(ids.map((id) => [id, undefined]))));
  return new Map(
    Array.from(results, ([id, offsets]) => [id, [...offsets.values()].filter(({ committed }) => committed !== null)]),
  );
}

/** Throws KafkaError INVALID_REQUEST for a seed's group that has offsets in a topic that the run does not own. */
export async function checkOwnGroups(client: KafkaClient, target: Target, ids: readonly string[]): Promise<void> {
  const own = ids.length === 0 ? undefined : await ownTopics(client, target);
  if (own === undefined) return;
  const groups = await commitsOf(client, ids);
  const present = new Set((await listTopics(client)).map(({ name }) => name));
  for (const [id, partitions] of groups) {
    const foreign = partitions.find(({ topic }) => !own.has(topic) && present.has(topic));
    if (foreign === undefined) continue;
    const where = `the group ${id} exists in the Kafka of OTTLA_USE (${target.use?.address})`;
    throw new KafkaError(
      'INVALID_REQUEST',
      `${where}, and reads ${foreign.topic}, so it is left alone; use another id`,
    );
  }
}

/** Records in the run journal the groups that the next commits will create. */
export async function noteNewGroups(client: KafkaClient, { use }: Target, ids: readonly string[]): Promise<void> {
  if (use === undefined || ids.length === 0) return;
  const { groups, errors } = await listGroups(client);
  const isNew = (id: string): boolean => errors.length === 0 && groups.every(({ groupId }) => groupId !== id);
  note(use.folder, 'group', ids.filter(isNew));
}

/**
 * Removes the offsets in the run's topics from all groups without members. Kafka itself removes a group that has no offsets left. A
 * group that the run has made is deleted at once, if it is certain that it has no other offsets.
 */
export async function clearOwnGroups(client: KafkaClient, target: Target, use: RealKafka): Promise<void> {
  const { groups } = await listGroups(client, { states: ['Empty'] });
  const ids = groups.flatMap(({ groupId, groupType }) => (groupType.toLowerCase() === 'share' ? [] : groupId));
  const commits = await commitsOf(client, ids);
  let own = await ownTopics(client, target);
  const isOwn = ({ topic }: TopicPartition): boolean => own?.has(topic) === true;
  for (const [id, partitions] of commits) {
    if (!partitions.some(isOwn)) continue;
    own = await ownTopics(client, target);
    // Fails if the group has gained members or the user lacks permission. Its offsets then stay below the log start
    // offset.
    if (partitions.some(isOwn)) await ifAnswered(deleteConsumerGroupOffsets(client, id, partitions.filter(isOwn)));
  }
  const made = new RunNotes(use.folder).all('group').filter((id) => commits.has(id));
  if (made.length === 0 || !(await seesEverything(client))) return;
  const empty = [...(await commitsOf(client, [...new Set(made)]))].flatMap(([id, { length }]) =>
    length > 0 ? [] : id,
  );
  await ifAnswered(deleteEmptyGroups(client, empty));
}

/**
 * Aborts open transactions that provably wrote only to the run's topics. Warns about other transactions open in those
 * topics.
 */
export async function abortOwnTransactions(client: KafkaClient, target: Target, use: RealKafka): Promise<void> {
  const ids = await transactionalIds(client, { states: ['Ongoing'] });
  if (ids.length === 0) return;
  const isCertain = await seesEverything(client);
  const described = succeeded(await describeTransactions(client, ids));
  const own = await ownTopics(client, target);
  const aborted = [...described].flatMap(([id, { topicPartitions }]) => {
    const topics = topicPartitions.map(({ topic }) => topic);
    const held = topics.find((topic) => own?.has(topic));
    if (held === undefined) return [];
    // Transactional offset commits are invisible until the transaction ends, so `__consumer_offsets` counts as not
    // owned.
    if (isCertain && topics.every((topic) => own?.has(topic))) return id;
    const doubt = 'It may have records or offsets of others, so it stays open until its timeout';
    use.warn(`the transaction ${safeLine(id)} is open in ${held}, and blocks its read_committed consumers. ${doubt}`);
    return [];
  });
  for (const result of aborted.length === 0 ? [] : (await fenceProducers(client, aborted)).values())
    if (result instanceof KafkaError) throw result;
}
