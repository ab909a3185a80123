import * as v from 'valibot';
import { isTopicExistsError } from '../../admin/operations/create-topics.ts';
import { throwUnlessDone } from '../../admin/operations/outcome.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { waitUntilTopicsKnown } from '../../client/admin/topics/known-topics.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../client/index.ts';
import { unwrapResults } from '../../client/results.ts';
import { SCHEMAS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { isSameTopicConfig } from '../../common/configs/topic-configs.ts';
import { normalizeConfigs } from '../../common/configs/topic-spec.ts';
import { defineCall, type InputOf } from './call.ts';
import { withOutcome } from './changes.ts';
import { claimTopics, createOwnedTopics, deleteOwnedTopics, listOwnedTopics } from './external-cluster/ownership.ts';
import { booleanField, integerField, mapField, nameField, WARNINGS } from './fields.ts';
import type { TestCluster } from './test-cluster.ts';
import { expandTopicShorthand } from './topic-shorthand.ts';

const MAX_REPLICAS = 0x7fff;
/** JSON cannot represent a larger integer exactly. */
const isExact = (value: number): boolean => Math.abs(value) <= Number.MAX_SAFE_INTEGER;

const configValue = v.pipe(
  v.union([v.string(), v.number(), v.boolean()], 'a string, a number, true or false'),
  v.check((value) => typeof value !== 'number' || isExact(value), 'in quotes when it is above 2^53'),
);

export const TOPIC_FIELDS = {
  name: nameField('The name of the topic.'),
  partitions: v.optional(integerField("The number of partitions; -1 or none for the broker's default.", -1)),
  replicationFactor: v.optional(
    integerField("The number of replicas; -1 or none for the broker's default.", -1, MAX_REPLICAS),
  ),
  configs: v.optional(mapField("Topic configs by Kafka's names.", configValue)),
};

type Topic = InputOf<typeof TOPIC_FIELDS> & { readonly configs: Readonly<Record<string, string>> };

/**
 * Creates a topic, and waits until every broker knows it. Returns false when it already exists as described. Throws
 * KafkaError TOPIC_ALREADY_EXISTS when it exists with other settings.
 */
async function createTopic(client: KafkaClient, target: TestCluster, topic: Topic): Promise<boolean> {
  const { partitions: numPartitions, replicationFactor } = topic;
  const configs = new Map(Object.entries(topic.configs));
  await claimTopics(client, target, [topic.name]);
  const newTopic = { name: topic.name, numPartitions, replicationFactor, configs };
  const reports = await createOwnedTopics(client, target, [newTopic]);
  throwUnlessDone(reports, isTopicExistsError);
  if (reports[0]?.outcome === 'done') return true;
  await waitUntilTopicsKnown(client, [topic.name]);
  // Another client may have created it first.
  await claimTopics(client, target, [topic.name]);
  const [difference] = await differences(client, topic, configs);
  if (difference === undefined) return false;
  throw new KafkaError('TOPIC_ALREADY_EXISTS', `the topic ${topic.name} exists with ${difference}`);
}

async function differences(client: KafkaClient, topic: Topic, configs: ReadonlyMap<string, string>): Promise<string[]> {
  const { partitions = [] } = unwrapResults(await describeTopics(client, [topic.name])).get(topic.name) ?? {};
  const [described] = await describeConfigs(client, [{ type: ConfigResourceType.TOPIC, name: topic.name }]);
  if (described?.error) throw described.error;
  const currentValue = (config: string) => described?.entries.find((entry) => entry.name === config)?.value;
  const compared = [
    ['partitions', partitions.length, topic.partitions ?? -1],
    ['replicationFactor', partitions[0]?.replicas.length, topic.replicationFactor ?? -1],
    ...Array.from(configs, ([config, value]) => [config, currentValue(config), value] as const),
  ] as const;
  return compared.flatMap(([setting, actual, expected]) =>
    expected === -1 || isSameTopicConfig(setting, String(expected), actual?.toString())
      ? []
      : `${setting} ${actual ?? 'not set'}, asked for ${expected}`,
  );
}

/** The topics that belong to the tests. On an external cluster (OTTLA_USE), only those that this run owns. */
async function listTestTopics(client: KafkaClient, target: TestCluster): Promise<string[]> {
  const owned = await listOwnedTopics(client, target);
  const names = (await listTopics(client)).map((topic) => topic.name);
  return names.filter((topic) => owned?.has(topic) ?? topic !== SCHEMAS_TOPIC).sort();
}

/** Returns false when the topic does not exist. Throws KafkaError INVALID_REQUEST for one that does not belong to the tests. */
async function deleteTopic(client: KafkaClient, target: TestCluster, topic: string): Promise<boolean> {
  if ((await listTestTopics(client, target)).includes(topic))
    return deleteOwnedTopics(client, target, [topic]).then(() => true);
  if ((await listTopics(client, { listInternal: true })).every((found) => found.name !== topic)) return false;
  throw new KafkaError('INVALID_REQUEST', `no test has created the topic ${topic}, so it is left alone`);
}

const DONE = v.pipe(v.literal('done'), v.description('In an error, this is refused or unknown.'));

export const TOPIC_CALLS = {
  createTopic: defineCall({
    summary:
      'Creates a topic, and responds when every broker knows it. An existing topic with the same settings is not an error.',
    method: 'POST',
    path: '/topics',
    isDisruptive: false,
    fields: {
      ...TOPIC_FIELDS,
      name: nameField('The name, or name:partitions:replication-factor:key=value,... with any part left out.'),
    },
    output: v.object({ created: booleanField('False when the topic existed.'), outcome: DONE, warnings: WARNINGS }),
    async run(session, input) {
      const warnings: string[] = [];
      const topic = expandTopicShorthand(input);
      const created = await withOutcome(session, (client) => {
        const configs = normalizeConfigs(topic.configs ?? {}, (warning) => warnings.push(warning));
        return createTopic(client, session.target, { ...topic, configs });
      });
      return { created, outcome: 'done' as const, ...(warnings.length > 0 && { warnings }) };
    },
  }),

  topics: defineCall({
    summary: "Returns the names of the topics, without Kafka's internal topics and the schemas topic.",
    method: 'GET',
    path: '/topics',
    isDisruptive: false,
    fields: {},
    output: v.object({ topics: v.array(v.string()) }),
    run: (session) => session.withClient(async (client) => ({ topics: await listTestTopics(client, session.target) })),
  }),

  deleteTopic: defineCall({
    summary: 'Deletes a topic, and responds when no broker knows it. A topic that does not exist is not an error.',
    method: 'DELETE',
    path: '/topics/:topic',
    isDisruptive: true,
    fields: { topic: TOPIC_FIELDS.name },
    output: v.object({ deleted: booleanField('False when the topic did not exist.'), outcome: DONE }),
    run: (session, { topic }) =>
      withOutcome(session, async (client) => ({
        deleted: await deleteTopic(client, session.target, topic),
        outcome: 'done' as const,
      })),
  }),
};
