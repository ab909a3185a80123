/** The topics that a compose file creates, and the configs that it sets for them. */

import { KafkaError } from '../../../base/kafka-error.ts';
import { AlterConfigOpType, ConfigResourceType, incrementalAlterConfigs } from '../../../client/admin/configs.ts';
import { createTopics } from '../../../client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { clientOfAll } from '../../../cluster/cluster-client.ts';
import type { WantedConfigs, WantedTopic } from '../../../cluster/compose/planning/topics.ts';
import { waitForTopics } from '../../../cluster/readiness.ts';
import { addressHere, type ProjectCluster } from './project.ts';

export interface TopicResults {
  readonly created: string[];
  readonly problems: string[];
}

/** Creates the topics that do not exist yet, then sets the configs. */
export async function createMissingTopics(
  topics: readonly WantedTopic[],
  configs: readonly WantedConfigs[],
  clusters: readonly ProjectCluster[],
): Promise<TopicResults> {
  const results: TopicResults = { created: [], problems: [] };
  const running = clusters.filter(({ cluster }) => cluster.runningIds().length > 0);
  const serverOf = ({ bootstrapServer }: WantedTopic | WantedConfigs): Cluster | undefined =>
    (addressHere(bootstrapServer, running) ?? running[0])?.cluster;
  if (running.length === 0) {
    results.problems.push(...topics.map(({ name }) => `topic ${name} was not created: no broker runs`));
    return results;
  }
  for (const server of new Set([...topics, ...configs].map(serverOf))) {
    if (server === undefined) continue;
    const client = await clientOfAll(server);
    const isHere = (wanted: WantedTopic | WantedConfigs): boolean => serverOf(wanted) === server;
    try {
      await waitForTopics(server, client, await create(client, topics.filter(isHere), results));
      await setConfigs(client, configs.filter(isHere), results);
    } finally {
      client.close();
    }
  }
  return results;
}

/** Returns the names of the new topics. */
async function create(client: KafkaClient, topics: readonly WantedTopic[], results: TopicResults): Promise<string[]> {
  const all = topics.map(({ name, partitions, replicationFactor, configs }) => ({
    name,
    numPartitions: partitions,
    replicationFactor,
    configs: new Map(Object.entries(configs)),
  }));
  if (all.length === 0) return [];
  const created: string[] = [];
  const unique = [...new Map(all.map((topic) => [topic.name, topic])).values()];
  for (const [name, result] of await createTopics(client, unique)) {
    if (!(result instanceof KafkaError)) created.push(name);
    else if (result.errorName !== 'TOPIC_ALREADY_EXISTS')
      results.problems.push(`topic ${name} could not be created: ${result.message}`);
  }
  results.created.push(...created);
  return created;
}

async function setConfigs(client: KafkaClient, wanted: readonly WantedConfigs[], results: TopicResults): Promise<void> {
  // One request for each command, because a request may name a topic only once.
  for (const { topic, configs } of wanted) {
    const resource = { type: ConfigResourceType.TOPIC, name: topic };
    const ops = Object.entries(configs).map(([name, value]) => ({ name, value, op: AlterConfigOpType.SET }));
    const [error] = await incrementalAlterConfigs(client, [{ resource, ops }]);
    if (error !== undefined) results.problems.push(`the configs of topic ${topic} could not be set: ${error.message}`);
  }
}
