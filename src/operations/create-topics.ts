/** Creates topics. */

import { KafkaError } from '../base/kafka-error.ts';
import { pollUntil } from '../base/waiting/deadline.ts';
import { AlterConfigOpType } from '../client/admin/configs.ts';
import { describeTopics } from '../client/admin/topics/describe-topics.ts';
import { findUnservedTopic } from '../client/admin/topics/known-topics.ts';
import { type CreatedTopic, createTopics, type NewTopic } from '../client/admin/topics/topic-changes.ts';
import { ifAnswered, succeeded } from '../client/results.ts';
import type { TopicFacts } from '../inspect/topics.ts';
import { topicsAt, usesZooKeeper, withConfigsApplied } from './facts.ts';
import {
  type Ending,
  endingWithPermission,
  LeftAlone,
  type Plan,
  type PlanItem,
  type Report,
  refusedByCheck,
  reportOf,
  type Site,
} from './outcome.ts';
import { carryOut, refusalsOf, type Step } from './step.ts';

export interface CreationReport extends Report {
  /** Set when this operation created the topic. A number is -1 when the broker does not return it. */
  readonly created?: CreatedTopic | undefined;
  /** True when the name still belongs to a deleted topic. */
  readonly isBeingDeleted?: boolean;
}

export interface CreationOptions {
  /** True when a topic that exists counts as done. */
  readonly ifNotExists?: boolean | undefined;
  /** True when the caller has validated the topics, or wants each one that can be created. */
  readonly isEachAlone?: boolean;
}

const EXISTS = 'TOPIC_ALREADY_EXISTS';

/** Another client may have created a topic of this name, so its layout and its configs must match the request. */
function hasShape(
  { partitions }: TopicFacts,
  { numPartitions = -1, replicationFactor = -1, replicaAssignments }: NewTopic,
): boolean {
  const isWanted = (wanted: number, found: number | undefined): boolean => wanted === -1 || wanted === found;
  return (
    isWanted(replicaAssignments?.size ?? numPartitions, partitions.length) &&
    isWanted(replicationFactor, partitions[0]?.replicas.length)
  );
}

/** @param created gets the topics that the step creates */
function creation(
  { client }: Site,
  topics: readonly NewTopic[],
  before: ReadonlyMap<string, TopicFacts>,
  created: Map<string, CreatedTopic>,
): Step {
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  const opsOf = ({ configs = new Map() }: NewTopic) =>
    Array.from(configs, ([name, value]) => ({ name, value, op: AlterConfigOpType.SET }));
  return {
    keys: [...byName.keys()],
    async send(options) {
      const results = await createTopics(client, topics, options);
      for (const [name, topic] of succeeded(results)) created.set(name, topic);
      return results;
    },
    async findChanged(names, question) {
      const fitting = [...(await topicsAt(client, names, question)).values()].filter((topic) => {
        const wanted = byName.get(topic.name);
        return wanted !== undefined && topic.id !== before.get(topic.name)?.id && hasShape(topic, wanted);
      });
      const changes = new Map(topics.map((topic) => [topic.name, opsOf(topic)]));
      const configured = fitting.flatMap(({ name }) => (changes.get(name)?.length ? name : []));
      const applied = new Set(await withConfigsApplied(client, changes, configured, question));
      const found = fitting.filter(({ name }) => applied.has(name) || !changes.get(name)?.length);
      for (const { name, id: topicId, partitions } of found)
        created.set(name, {
          topicId,
          numPartitions: partitions.length,
          replicationFactor: partitions[0]?.replicas.length ?? -1,
        });
      return found.map(({ name }) => name);
    },
    findDelay: (names, question) =>
      findUnservedTopic(
        client,
        new Map(names.map((name) => [name, { topicId: created.get(name)?.topicId }])),
        question,
      ),
  };
}

/** The time in which a topic that another client has just created shows in the metadata. */
const APPEARANCE_MS = 3000;
const PAUSE_MS = 50;

/**
 * The topics among some rejected ones that do not exist. With ZooKeeper, a deleted topic stays marked for deletion while a replica is
 * offline, and its name gets TOPIC_ALREADY_EXISTS (ZkAdminManager).
 */
async function absentAmong({ client }: Site, names: readonly string[]): Promise<readonly string[]> {
  if (names.length === 0 || !usesZooKeeper(client)) return [];
  let absent = names;
  const haveAppeared = async (): Promise<boolean> => {
    const described = await ifAnswered(describeTopics(client, absent));
    absent = absent.filter((name) => {
      const result = described?.get(name);
      return result instanceof KafkaError && result.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
    });
    return absent.length === 0;
  };
  await pollUntil(client.polling(APPEARANCE_MS, PAUSE_MS), haveAppeared);
  return absent;
}

/**
 * Plans topic creation. An existing topic is rejected but does not stop the others, so that a script can be rerun. Any
 * other validation error stops all.
 */
export async function planCreation(
  site: Site,
  topics: readonly NewTopic[],
  { ifNotExists = false, isEachAlone = false }: CreationOptions = {},
): Promise<Plan<NewTopic & PlanItem, CreationReport>> {
  const names = topics.map(({ name }) => name);
  const before = site.look?.topics ?? (await topicsAt(site.client, names));
  // A single topic needs no validateOnly request.
  const isValidated = !isEachAlone && names.filter((name) => !before.has(name)).length > 1;
  const refusals = isValidated
    ? await refusalsOf(site, names, createTopics(site.client, topics, { validateOnly: true }))
    : new Map<string, KafkaError>();
  // A broker checks the permission before it looks for the topic.
  const tellsExistence = (name: string, { errorName }: KafkaError): boolean =>
    errorName === EXISTS || (errorName === 'TOPIC_AUTHORIZATION_FAILED' && before.has(name));
  const items = topics.map((topic) => {
    const refusal = refusals.get(topic.name);
    return { ...topic, refusal: refusal && tellsExistence(topic.name, refusal) ? undefined : refusal };
  });
  const apply = async (): Promise<CreationReport[]> => {
    const created = new Map<string, CreatedTopic>();
    const endings = refusedByCheck(items) ?? (await carryOut(site, creation(site, topics, before, created)));
    const unseen = [...endings].flatMap(([name, it]) =>
      it.outcome === 'refused' && it.cause.errorName === EXISTS && !before.has(name) ? name : [],
    );
    const absent = await absentAmong(site, unseen);
    return Array.from(endings, ([name, found]) => {
      if (absent.includes(name)) return { ...reportOf(site, 'topic', name, 'created', found), isBeingDeleted: true };
      const hasExisted =
        found.outcome !== 'done' &&
        !(found.cause instanceof LeftAlone) &&
        tellsExistence(name, found.cause) &&
        (found.outcome === 'refused' || before.has(name));
      const ending: Ending = !hasExisted ? found : ifNotExists ? { outcome: 'done' } : { ...found, outcome: 'refused' };
      const isLeftAlone = ending.outcome !== 'done' && ending.cause instanceof LeftAlone;
      const named = isLeftAlone ? ending : endingWithPermission(ending, `Create on topic ${name}`);
      return { ...reportOf(site, 'topic', name, 'created', named), created: created.get(name) };
    });
  };
  return { items, apply };
}

export function isExisting(failure: KafkaError | undefined): boolean {
  return failure instanceof KafkaError && failure.errorName === EXISTS;
}
