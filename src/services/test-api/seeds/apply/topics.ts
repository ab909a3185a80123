/** Finds, validates, creates and restores the topics of a seed (a test fixture). */

import { throwUnlessDone } from '../../../../admin/operations/outcome.ts';
import {
  AlterConfigOpType,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
} from '../../../../client/admin/configs.ts';
import { sendToController } from '../../../../client/admin/controller-call.ts';
import { describeTopics } from '../../../../client/admin/topics/describe-topics.ts';
import { waitUntilTopicsKnown } from '../../../../client/admin/topics/known-topics.ts';
import { listTopics } from '../../../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { unwrapResults } from '../../../../client/results.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { isSameTopicConfig } from '../../../../common/configs/topic-configs.ts';
import { errorOf } from '../../../../common/network/errors.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../../common/protocol/messages/19-create-topics.ts';
import { addPartitionsAndWait, alterConfigsAndWait } from '../../changes.ts';
import {
  checkOwnedTopics,
  claimTopics,
  createOwnedTopics,
  deleteOwnedTopics,
  withRunMarker,
} from '../../external-cluster/ownership.ts';
import type { TestCluster } from '../../test-cluster.ts';
import type { ParsedTopic } from '../parse/parse.ts';
import { seedError } from '../parse/source-location.ts';
import type { SeededTopicSpec } from '../store/seed-store.ts';

const MAX_ROUNDS = 5;

/** A topic as it is, or as it will be when it is created. */
export interface ResolvedTopic extends SeededTopicSpec {
  readonly exists: boolean;
  /** All configs, also the broker's defaults. */
  readonly effectiveConfigs: ReadonlyMap<string, string | null>;
}

/** The topics among the names that exist. */
export async function findTopics(client: KafkaClient, names: readonly string[]): Promise<Map<string, ResolvedTopic>> {
  const nameSet = new Set(names);
  const current = (await listTopics(client)).map(({ name }) => name).filter((name) => nameSet.has(name));
  if (current.length === 0) return new Map();
  const resources = current.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  await waitUntilTopicsKnown(client, current);
  const [descriptions, described] = await Promise.all([
    describeTopics(client, current).then(unwrapResults),
    describeConfigs(client, resources),
  ]);
  const topics = described.map(({ resource: { name }, error, entries }): ResolvedTopic => {
    if (error !== undefined) throw error;
    const { partitions = [] } = descriptions.get(name) ?? {};
    const overrides = entries.filter(({ source }) => source === ConfigSource.DYNAMIC_TOPIC_CONFIG);
    return {
      ...{ name, exists: true, partitions: partitions.length, replicationFactor: partitions[0]?.replicas.length ?? 1 },
      configs: Object.fromEntries(overrides.map((entry) => [entry.name, entry.value ?? ''])),
      effectiveConfigs: new Map(entries.map((entry) => [entry.name, entry.value])),
    };
  });
  return new Map(topics.map((topic) => [topic.name, topic]));
}

/**
 * Throws KafkaError TOPIC_ALREADY_EXISTS when an existing topic has other partitions, replicas or configs. Configs are
 * compared by value: a broker reports `0.50` as `0.5`.
 */
export function checkTopicMatches(topic: ParsedTopic, found: ResolvedTopic): void {
  const counts = (['partitions', 'replicationFactor'] as const).flatMap((name) =>
    (topic[name] ?? found[name]) === found[name] ? [] : `${name} ${found[name]}, and the seed has ${topic[name]}`,
  );
  const configs = Object.entries(topic.configs).flatMap(([name, value]) => {
    const current = found.effectiveConfigs.get(name);
    return isSameTopicConfig(name, value, current) ? [] : `${name} ${current}, and the seed has ${value}`;
  });
  const [difference] = [...counts, ...configs];
  if (difference !== undefined)
    throw seedError(topic.location, `: the topic ${topic.name} exists with ${difference}`, 'TOPIC_ALREADY_EXISTS');
}

type NewSeedTopic = Pick<ParsedTopic, 'name' | 'location' | 'partitions' | 'replicationFactor' | 'configs'>;

function creationError({ name, location }: NewSeedTopic, { message, errorName }: KafkaError): KafkaError {
  return seedError(location, `: ${name} cannot be created: ${message}`, errorName);
}

/**
 * Sends CreateTopics with `validateOnly`. Throws a rejection with its location in the seed.
 * @param requestName the name to use in the request, for a topic that already exists
 */
export async function validateCreation(
  client: KafkaClient,
  topics: readonly NewSeedTopic[],
  requestName = (name: string) => name,
): Promise<ResolvedTopic[]> {
  if (topics.length === 0) return [];
  const creatable = topics.map(({ name, partitions = -1, replicationFactor = -1, configs }) => ({
    ...{ name: requestName(name), numPartitions: partitions, replicationFactor, assignments: [] },
    configs: Object.entries(configs).map(([config, value]) => ({ name: config, value })),
  }));
  const response = await sendToController(client, {
    name: 'createTopics',
    request: createTopicsRequest,
    response: createTopicsResponse,
    body: (timeoutMs) => ({ topics: creatable, timeoutMs, validateOnly: true }),
    errorCodes: (result) => result.topics.map(({ errorCode }) => errorCode),
  });
  const results = new Map(response.topics.map((result) => [result.name, result]));
  return topics.map((topic) => {
    const { name, partitions, replicationFactor, configs } = topic;
    const result = results.get(requestName(name));
    const error = errorOf(result?.errorCode ?? 0, result?.errorMessage);
    if (error !== undefined) throw creationError(topic, error);
    const defaults = (result?.configs ?? []).map((config) => [config.name, config.value] as const);
    return {
      ...{ name, configs, exists: false, effectiveConfigs: new Map([...defaults, ...Object.entries(configs)]) },
      partitions: partitions ?? Math.max(1, result?.numPartitions ?? 1),
      replicationFactor: replicationFactor ?? result?.replicationFactor ?? -1,
    };
  });
}

/**
 * The resulting state of the topics that {@link restoreTopicSpecs} will change. Throws KafkaError for one that cannot
 * be created.
 */
export async function validateTopicSpecs(
  client: KafkaClient,
  specs: readonly SeededTopicSpec[],
  found: ReadonlyMap<string, ResolvedTopic>,
  parsed: readonly ParsedTopic[],
): Promise<ResolvedTopic[]> {
  const locations = new Map(parsed.map(({ name, location }) => [name, location]));
  const retainedReplication = new Map<string, number>();
  const changing = specs.flatMap(({ name, partitions, replicationFactor: replicas, configs }): NewSeedTopic[] => {
    const [topic, location] = [found.get(name), locations.get(name)];
    const isRetained =
      topic !== undefined && topic.partitions <= partitions && [-1, topic.replicationFactor].includes(replicas);
    const names = Object.keys({ ...configs, ...topic?.configs });
    const hasConfigs = names.every(
      (config) => config in configs && isSameTopicConfig(config, configs[config] ?? '', topic?.configs[config]),
    );
    if (location === undefined || (isRetained && topic.partitions === partitions && hasConfigs)) return [];
    // A topic that is not recreated does not need a live broker per replica.
    if (isRetained) retainedReplication.set(name, topic.replicationFactor);
    return [
      {
        name,
        location,
        partitions,
        configs,
        replicationFactor: isRetained ? 1 : replicas === -1 ? undefined : replicas,
      },
    ];
  });
  const requestNames = new Map(
    changing.map(({ name }, i) => [name, found.has(name) ? `${name.slice(0, 220)}-ottla-trial-${i}` : name]),
  );
  const validated = await validateCreation(client, changing, (name) => requestNames.get(name) ?? name);
  return validated.map((topic) => ({
    ...topic,
    replicationFactor: retainedReplication.get(topic.name) ?? topic.replicationFactor,
  }));
}

/**
 * Creates topics, and waits until every broker knows them.
 * @param created receives the names, even when another topic fails
 * @param parsed provides the source locations for errors
 */
export async function createSeedTopics(
  client: KafkaClient,
  target: TestCluster,
  specs: readonly SeededTopicSpec[],
  created: string[] = [],
  parsed: readonly ParsedTopic[] = [],
): Promise<void> {
  if (specs.length === 0) return;
  const reports = await createOwnedTopics(
    client,
    target,
    specs.map(({ name, partitions: numPartitions, replicationFactor, configs }) => ({
      ...{ name, numPartitions, replicationFactor },
      configs: new Map(Object.entries(configs)),
    })),
  );
  created.push(...reports.flatMap(({ name, outcome }) => (outcome === 'done' ? name : [])));
  for (const topic of parsed) {
    const { failure } = reports.find(({ name }) => name === topic.name) ?? {};
    if (failure?.outcome === 'refused') throw creationError(topic, failure.cause);
  }
  throwUnlessDone(reports);
}

/** Adds partitions, and waits until their leaders serve them. */
async function increasePartitions(
  client: KafkaClient,
  target: TestCluster,
  specs: readonly SeededTopicSpec[],
): Promise<void> {
  const counts = new Map(specs.map(({ name, partitions }) => [name, partitions]));
  await checkOwnedTopics(client, target, [...counts.keys()]);
  await addPartitionsAndWait(client, counts);
}

/**
 * Restores partition counts and replication factors. Kafka cannot remove partitions, so such a topic is recreated. A
 * connected client may auto-create it first; the next round then adds partitions. Returns the topics that were not
 * recreated.
 */
async function restoreCounts(
  client: KafkaClient,
  target: TestCluster,
  specs: readonly SeededTopicSpec[],
): Promise<Map<string, ResolvedTopic>> {
  const names = specs.map(({ name }) => name);
  for (let round = 1; ; round++) {
    await claimTopics(client, target, names);
    const found = await findTopics(client, names);
    const toRecreate = specs.flatMap(({ name, partitions, replicationFactor }) => {
      const topic = found.get(name);
      const hasOtherReplicas =
        round === 1 && replicationFactor !== -1 && replicationFactor !== topic?.replicationFactor;
      return topic !== undefined && (topic.partitions > partitions || hasOtherReplicas) ? name : [];
    });
    await deleteOwnedTopics(client, target, toRecreate);
    for (const name of toRecreate) found.delete(name);
    await increasePartitions(
      client,
      target,
      specs.filter(({ name, partitions }) => (found.get(name)?.partitions ?? partitions) < partitions),
    );
    try {
      await createSeedTopics(
        client,
        target,
        specs.filter(({ name }) => !found.has(name)),
      );
      return found;
    } catch (error) {
      const hasLostRace = error instanceof KafkaError && error.errorName === 'TOPIC_ALREADY_EXISTS';
      if (!hasLostRace || round === MAX_ROUNDS) throw error;
      await client.sleep(client.config.retryBackoffMs);
    }
  }
}

/** Restores the partitions, replication factors and configs of topics. */
export async function restoreTopicSpecs(
  client: KafkaClient,
  target: TestCluster,
  specs: readonly SeededTopicSpec[],
): Promise<void> {
  const found = await restoreCounts(client, target, specs);
  const changes = specs
    .filter(({ name }) => found.has(name))
    .map(({ name: topic, configs }) => {
      const current = found.get(topic)?.configs ?? {};
      const desired = withRunMarker(target, new Map(Object.entries(configs)));
      const removed = Object.keys(current).filter((name) => !desired.has(name));
      const changed = [...desired].filter(([name, value]) => !isSameTopicConfig(name, value, current[name]));
      const ops = [
        ...removed.map((name) => ({ name, op: AlterConfigOpType.DELETE, value: null })),
        ...changed.map(([name, value]) => ({ name, op: AlterConfigOpType.SET, value })),
      ];
      return { topic, ops };
    })
    .filter(({ ops }) => ops.length > 0);
  await checkOwnedTopics(
    client,
    target,
    changes.map(({ topic }) => topic),
  );
  await alterConfigsAndWait(client, new Map(changes.map(({ topic, ops }) => [topic, ops])));
}
