/**
 * Admin operations for the test API. Each returns once the change has propagated to every broker, and throws otherwise.
 */

import {
  addPartitions,
  type ConfigChanges,
  type PartitionCounts,
  setConfigs,
} from '../../admin/operations/alter-steps.ts';
import { fetchTopics } from '../../admin/operations/cluster-checks.ts';
import { planCheckedGroupDeletion } from '../../admin/operations/delete-groups.ts';
import { planCheckedTopicDeletion } from '../../admin/operations/delete-topics.ts';
import {
  type ChangeFailure,
  type ItemResult,
  resourceReport,
  throwUnlessDone,
} from '../../admin/operations/outcome.ts';
import type { KafkaClient } from '../../client/index.ts';
import { causesOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { TestApiSession } from './session.ts';

/**
 * Runs a call that changes one topic, and adds an `outcome` to its error: whether the change was applied. By default it
 * is 'refused' (rejected), or 'unknown' once the session has ended.
 */
export function withOutcome<T>(session: TestApiSession, action: (client: KafkaClient) => Promise<T>): Promise<T> {
  return session.withClient(action).catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error;
    const [outcome] = causesOf(error).flatMap((cause) =>
      cause instanceof KafkaError && 'outcome' in cause ? cause.outcome : [],
    );
    throw Object.assign(error, { outcome: outcome ?? (session.isEnded ? 'unknown' : 'refused') });
  });
}

/** The ids of topics, by name. */
export type TopicIds = ReadonlyMap<string, string>;

/** The ids of the named topics that exist. Also refreshes the client's metadata for them. */
export async function topicIdsOf(client: KafkaClient, names: readonly string[]): Promise<TopicIds> {
  return new Map(Array.from(await fetchTopics(client, names), ([name, { id }]) => [name, id]));
}

/** Ignores topics that do not exist. */
export async function deleteTopicsAndWait(client: KafkaClient, names: readonly string[]): Promise<void> {
  await deleteTopicsById(client, await topicIdsOf(client, names));
}

/** Deletes by id, because a topic can be recreated under the same name at any time, for example by auto-creation. */
export async function deleteTopicsById(client: KafkaClient, topics: TopicIds): Promise<void> {
  const items = Array.from(topics, ([name, id]) => ({ name, id }));
  throwUnlessDone(await planCheckedTopicDeletion({ client }, items, true).apply());
}

function throwUnlessChanged(
  client: KafkaClient,
  results: ReadonlyMap<string, ItemResult>,
  isAccepted?: (failure: ChangeFailure) => boolean,
): void {
  throwUnlessDone(
    Array.from(results, ([name, result]) => resourceReport({ client }, 'topic', name, 'changed', result)),
    isAccepted,
  );
}

/** Ignores topics that no longer exist. */
export async function alterConfigsAndWait(client: KafkaClient, changes: ConfigChanges): Promise<void> {
  const isGone = ({ errorName }: ChangeFailure): boolean => errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
  throwUnlessChanged(client, await setConfigs({ client }, changes), isGone);
}

export async function addPartitionsAndWait(client: KafkaClient, counts: PartitionCounts): Promise<void> {
  throwUnlessChanged(client, await addPartitions({ client }, counts));
}

/** Skips groups that have gained members in the meantime. */
export async function deleteEmptyGroups(client: KafkaClient, ids: readonly string[]): Promise<void> {
  const items = ids.map((name) => ({ name }));
  throwUnlessDone(
    await planCheckedGroupDeletion({ client }, items, true).apply(),
    ({ errorName }) => errorName === 'NON_EMPTY_GROUP',
  );
}
