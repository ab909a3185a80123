/** Creates topics. */

import { AlterConfigOpType } from '../../client/admin/configs.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { findUnservedTopic } from '../../client/admin/topics/known-topics.ts';
import { type CreatedTopic, createTopics, type NewTopic } from '../../client/admin/topics/topic-changes.ts';
import { ignoreKafkaError, successfulResults } from '../../client/results.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { TopicInfo } from '../inspect/topics.ts';
import { fetchTopics, topicsWithConfigsApplied, usesZooKeeper } from './cluster-checks.ts';
import {
  type AdminContext,
  type ChangePlan,
  type ItemReport,
  type ItemResult,
  type PlanItem,
  rejectAllIfInvalid,
  resourceReport,
  resultWithPermissionHint,
  SkippedItemError,
} from './outcome.ts';
import { type ChangeStep, executeStep, validationErrorsOf } from './step.ts';

export interface CreationReport extends ItemReport {
  /** Set when this operation created the topic. A number is -1 when the broker does not return it. */
  readonly created?: CreatedTopic | undefined;
  /** True when the name still belongs to a deleted topic. */
  readonly isBeingDeleted?: boolean;
}

export interface CreationOptions {
  /** True when a topic that exists counts as done. */
  readonly ifNotExists?: boolean | undefined;
  /** True when the caller has validated the topics, or wants each one that can be created. */
  readonly skipValidation?: boolean;
}

const EXISTS = 'TOPIC_ALREADY_EXISTS';

/** Another client may have created a topic of this name, so its layout and its configs must match the request. */
function matchesLayout(
  { partitions }: TopicInfo,
  { numPartitions = -1, replicationFactor = -1, replicaAssignments }: NewTopic,
): boolean {
  const matches = (requested: number, found: number | undefined): boolean => requested === -1 || requested === found;
  return (
    matches(replicaAssignments?.size ?? numPartitions, partitions.length) &&
    matches(replicationFactor, partitions[0]?.replicas.length)
  );
}

/** @param created an output parameter that receives the created topics */
function creationStep(
  { client }: AdminContext,
  topics: readonly NewTopic[],
  before: ReadonlyMap<string, TopicInfo>,
  created: Map<string, CreatedTopic>,
): ChangeStep {
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  const opsOf = ({ configs = new Map() }: NewTopic) =>
    Array.from(configs, ([name, value]) => ({ name, value, op: AlterConfigOpType.SET }));
  return {
    keys: [...byName.keys()],
    async send(options) {
      const results = await createTopics(client, topics, options);
      for (const [name, topic] of successfulResults(results)) created.set(name, topic);
      return results;
    },
    async findApplied(names, requestOptions) {
      const matching = [...(await fetchTopics(client, names, requestOptions)).values()].filter((topic) => {
        const requested = byName.get(topic.name);
        return requested !== undefined && topic.id !== before.get(topic.name)?.id && matchesLayout(topic, requested);
      });
      const changes = new Map(topics.map((topic) => [topic.name, opsOf(topic)]));
      const configured = matching.flatMap(({ name }) => (changes.get(name)?.length ? name : []));
      const applied = new Set(await topicsWithConfigsApplied(client, changes, configured, requestOptions));
      const found = matching.filter(({ name }) => applied.has(name) || !changes.get(name)?.length);
      for (const { name, id: topicId, partitions } of found)
        created.set(name, {
          topicId,
          numPartitions: partitions.length,
          replicationFactor: partitions[0]?.replicas.length ?? -1,
        });
      return found.map(({ name }) => name);
    },
    checkPropagation: (names, requestOptions) =>
      findUnservedTopic(
        client,
        new Map(names.map((name) => [name, { topicId: created.get(name)?.topicId }])),
        requestOptions,
      ),
  };
}

/** The time in which a topic that another client has just created shows in the metadata. */
const PROPAGATION_TIMEOUT_MS = 3000;
const POLL_INTERVAL_MS = 50;

/**
 * The topics among some rejected ones that do not exist. With ZooKeeper, a deleted topic stays marked for deletion while a replica is
 * offline, and its name gets TOPIC_ALREADY_EXISTS (ZkAdminManager).
 */
async function findAbsentTopics({ client }: AdminContext, names: readonly string[]): Promise<readonly string[]> {
  if (names.length === 0 || !usesZooKeeper(client)) return [];
  let absent = names;
  const haveAppeared = async (): Promise<boolean> => {
    const described = await ignoreKafkaError(describeTopics(client, absent));
    absent = absent.filter((name) => {
      const result = described?.get(name);
      return result instanceof KafkaError && result.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
    });
    return absent.length === 0;
  };
  await pollUntil(client.pollOptions(PROPAGATION_TIMEOUT_MS, POLL_INTERVAL_MS), haveAppeared);
  return absent;
}

/**
 * Plans topic creation. An existing topic is rejected but does not stop the others, so that a script can be rerun. Any
 * other validation error stops all.
 */
export async function planTopicCreation(
  context: AdminContext,
  topics: readonly NewTopic[],
  { ifNotExists = false, skipValidation = false }: CreationOptions = {},
): Promise<ChangePlan<NewTopic & PlanItem, CreationReport>> {
  const names = topics.map(({ name }) => name);
  const before = context.initialMetadata?.topics ?? (await fetchTopics(context.client, names));
  // A single topic needs no validateOnly request.
  const shouldValidate = !skipValidation && names.filter((name) => !before.has(name)).length > 1;
  const errors = shouldValidate
    ? await validationErrorsOf(context, names, createTopics(context.client, topics, { validateOnly: true }))
    : new Map<string, KafkaError>();
  // A broker checks the permission before it looks for the topic.
  const meansTopicExists = (name: string, { errorName }: KafkaError): boolean =>
    errorName === EXISTS || (errorName === 'TOPIC_AUTHORIZATION_FAILED' && before.has(name));
  const items = topics.map((topic) => {
    const error = errors.get(topic.name);
    return { ...topic, validationError: error && meansTopicExists(topic.name, error) ? undefined : error };
  });
  const apply = async (): Promise<CreationReport[]> => {
    const created = new Map<string, CreatedTopic>();
    const results =
      rejectAllIfInvalid(items) ?? (await executeStep(context, creationStep(context, topics, before, created)));
    const unlisted = [...results].flatMap(([name, it]) =>
      it.outcome === 'refused' && it.cause.errorName === EXISTS && !before.has(name) ? name : [],
    );
    const absent = await findAbsentTopics(context, unlisted);
    return Array.from(results, ([name, rawResult]) => {
      if (absent.includes(name))
        return { ...resourceReport(context, 'topic', name, 'created', rawResult), isBeingDeleted: true };
      const hasExisted =
        rawResult.outcome !== 'done' &&
        !(rawResult.cause instanceof SkippedItemError) &&
        meansTopicExists(name, rawResult.cause) &&
        (rawResult.outcome === 'refused' || before.has(name));
      const result: ItemResult = !hasExisted
        ? rawResult
        : ifNotExists
          ? { outcome: 'done' }
          : { ...rawResult, outcome: 'refused' };
      const isSkipped = result.outcome !== 'done' && result.cause instanceof SkippedItemError;
      const annotated = isSkipped ? result : resultWithPermissionHint(result, `Create on topic ${name}`);
      return { ...resourceReport(context, 'topic', name, 'created', annotated), created: created.get(name) };
    });
  };
  return { items, apply };
}

export function isTopicExistsError(failure: KafkaError | undefined): boolean {
  return failure instanceof KafkaError && failure.errorName === EXISTS;
}
