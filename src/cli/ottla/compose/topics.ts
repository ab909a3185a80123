/** The topics that a compose file creates, and the configs that it sets for them. */

import { readInitialMetadata } from '../../../admin/inspect/unresponsive-brokers.ts';
import { setConfigs } from '../../../admin/operations/alter-steps.ts';
import { planTopicCreation } from '../../../admin/operations/create-topics.ts';
import { resourceReport } from '../../../admin/operations/outcome.ts';
import { AlterConfigOpType } from '../../../client/admin/configs.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { hintedMessageOf, type Message } from '../../../common/base/text/hint.ts';
import type { Cluster } from '../../../local/cluster/cluster.ts';
import { clusterAdminClient } from '../../../local/cluster/cluster-client.ts';
import { waitForTopics } from '../../../local/cluster/readiness.ts';
import type { InitPlan } from '../../../local/compose/planning/plan-init.ts';
import type { DeclaredConfigs, DeclaredTopic } from '../../../local/compose/planning/topics.ts';
import { type ProjectCluster, toHostAddress } from './project.ts';

const RETENTION_CONFIG = /^(?:retention\.(?:ms|bytes)|cleanup\.policy)$/;

export interface TopicResults {
  readonly created: string[];
  readonly problems: Message[];
}

const mayDelete = ({ configs }: DeclaredConfigs): boolean =>
  Object.keys(configs).some((name) => RETENTION_CONFIG.test(name));

async function topicNamesOf(cluster: Cluster | undefined): Promise<string[]> {
  if (cluster === undefined || cluster.runningIds().length === 0) return [];
  const client = await clusterAdminClient(cluster);
  return (await listTopics(client).finally(() => client.close())).map(({ name }) => name);
}

/** Each script sees the existing topics, and those that the services before it create. */
async function declaredFor({ topicSteps, warnings }: InitPlan, clusters: readonly ProjectCluster[]) {
  const topics: DeclaredTopic[] = [];
  const configs: DeclaredConfigs[] = [];
  const problems: Message[] = [];
  const existing = new Map<Cluster | undefined, string[]>();
  const clusterAt = (address: string) => (toHostAddress(address, clusters) ?? clusters[0])?.cluster;
  const topicsAt = async (address: string): Promise<string[]> => {
    const cluster = clusterAt(address);
    const names = existing.get(cluster) ?? (await topicNamesOf(cluster));
    existing.set(cluster, names);
    return [
      ...names,
      ...topics.flatMap(({ name, bootstrapServer }) => (clusterAt(bootstrapServer) === cluster ? name : [])),
    ];
  };
  for (const step of topicSteps) {
    const declared = await step(topicsAt);
    topics.push(...declared.topics);
    configs.push(...declared.configs);
    problems.push(
      ...declared.warnings.filter((warning) => warnings.every((printed) => printed.toString() !== warning.toString())),
    );
  }
  return { topics, configs, problems };
}

/** Creates the topics that do not exist yet, then sets the configs. */
export async function createMissingTopics(plan: InitPlan, clusters: readonly ProjectCluster[]): Promise<TopicResults> {
  const { topics, configs, problems } = await declaredFor(plan, clusters);
  const results: TopicResults = { created: [], problems };
  const running = clusters.filter(({ cluster }) => cluster.runningIds().length > 0);
  const clusterOf = (requested: DeclaredTopic | DeclaredConfigs): Cluster | undefined => {
    const named = toHostAddress(requested.bootstrapServer, clusters)?.cluster;
    if (named !== undefined) return running.some(({ cluster }) => cluster === named) ? named : undefined;
    // The first of several clusters is only a guess, which must not shorten the retention of an existing topic.
    return 'topic' in requested && mayDelete(requested) && clusters.length > 1 ? undefined : running[0]?.cluster;
  };
  if (running.length === 0) {
    results.problems.push(...topics.map(({ name }) => `topic ${name} was not created: no broker is running`));
    return results;
  }
  for (const requested of [...topics, ...configs].filter((each) => clusterOf(each) === undefined)) {
    const action = 'topic' in requested ? `${requested.topic} was not changed` : `${requested.name} was not created`;
    results.problems.push(`topic ${action}: ${requested.bootstrapServer} names no running broker of the project`);
  }
  for (const targetCluster of new Set([...topics, ...configs].map(clusterOf))) {
    if (targetCluster === undefined) continue;
    const client = await clusterAdminClient(targetCluster);
    const isForCluster = (requested: DeclaredTopic | DeclaredConfigs): boolean =>
      clusterOf(requested) === targetCluster;
    try {
      const created = await create(client, topics.filter(isForCluster), results);
      await waitForTopics(targetCluster, client, created);
      await configure(client, configs.filter(isForCluster), created, results);
    } finally {
      client.close();
    }
  }
  return results;
}

/** Returns the names of the new topics. */
async function create(client: KafkaClient, topics: readonly DeclaredTopic[], results: TopicResults): Promise<string[]> {
  const all = topics.map(({ name, partitions, replicationFactor, configs }) => ({
    name,
    numPartitions: partitions,
    replicationFactor,
    configs: new Map(Object.entries(configs)),
  }));
  if (all.length === 0) return [];
  const unique = [...new Map(all.map((topic) => [topic.name, topic])).values()];
  const plan = await planTopicCreation({ client, initialMetadata: await readInitialMetadata(client) }, unique, {
    ifNotExists: true,
    skipValidation: true,
  });
  const reports = await plan.apply();
  results.problems.push(...reports.flatMap(({ failure }) => (failure ? hintedMessageOf(failure) : [])));
  const created = reports.flatMap((report) => (report.created === undefined ? [] : report.name));
  results.created.push(...created);
  return created;
}

async function configure(
  client: KafkaClient,
  requested: readonly DeclaredConfigs[],
  created: readonly string[],
  results: TopicResults,
): Promise<void> {
  // One request for each command, because a request may name a topic only once.
  for (const declared of requested) {
    const { topic, configs, isGuess } = declared;
    if (isGuess && mayDelete(declared) && !created.includes(topic)) {
      results.problems.push(`topic ${topic} keeps its retention, because the script uses what ottla cannot provide`);
      continue;
    }
    const ops = Object.entries(configs).map(([name, value]) => ({ name, value, op: AlterConfigOpType.SET }));
    const context = { client, initialMetadata: await readInitialMetadata(client) };
    for (const result of (await setConfigs(context, new Map([[topic, ops]]))).values()) {
      const { failure } = resourceReport(context, 'topic', topic, 'changed', result);
      if (failure !== undefined) results.problems.push(hintedMessageOf(failure));
    }
  }
}
