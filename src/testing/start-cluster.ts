import { resolve } from 'node:path';
import { KafkaError } from '../base/kafka-error.ts';
import { ClusterError } from '../cluster/layout.ts';
import { type LaunchedCluster, type LaunchOptions, launchCluster } from '../cluster/running-cluster.ts';
import { clusterTarget } from '../control/cluster-target.ts';
import { Session } from '../control/session.ts';
import type { SecurityChoice } from '../security/setup/choice.ts';
import { createRules } from './acl-rules.ts';
import { type SeedOptions, seedOf, writeFirstState } from './first-state.ts';
import { reviewOptions } from './options.ts';
import { choiceOf, type SecurityOptions, wrongSecurity } from './security-options.ts';
import { type SuiteHelpers, suiteHelpers } from './suite-helpers.ts';
import { type TopicDefinition, topicDefinitions } from './topics.ts';

/** Options of {@link startCluster}. All of them have a default. */
export interface StartClusterOptions extends Omit<LaunchOptions, 'topics'>, SecurityOptions, SeedOptions {
  /** Topics, with their first records, to create before the cluster is ready; existing topics are not changed. */
  readonly topics?: readonly (TopicDefinition | string)[];
}

/** A cluster of node processes on this machine. */
export interface RunningCluster extends LaunchedCluster, SuiteHelpers {
  /** Closes the cluster at the end of a block: `await using cluster = await startCluster()`. */
  [Symbol.asyncDispose](): Promise<void>;
}

const OPTION_NAMES: readonly (keyof StartClusterOptions)[] = [
  'brokers',
  'controllers',
  'replicationFactor',
  'config',
  'topics',
  'seed',
  'port',
  'dataDir',
  'ephemeral',
  'allowControl',
  'users',
  'noUsers',
  'tls',
  'acls',
  'likeKafka',
];

/**
 * Starts a real cluster: one process for each node, a quorum of controllers, replicated partitions. Resolves when every
 * broker is unfenced. The nodes end when this process ends, even when it is killed.
 *
 * Throws ClusterError with a readable message: an invalid option, an impossible number of nodes, a port or folder in
 * use, a node that ended (with its last output), a topic that cannot be created.
 */
export async function startCluster(options: StartClusterOptions = {}): Promise<RunningCluster> {
  const wrong = reviewOptions('startCluster', options, OPTION_NAMES) ?? wrongNumber(options) ?? wrongSecurity(options);
  if (wrong !== undefined) throw new ClusterError(wrong);
  for (const name of ['likeKafka', 'allowControl'] as const) {
    if (typeof (options[name] ?? false) !== 'boolean')
      throw new ClusterError(`${name} must be true or false, received ${JSON.stringify(options[name])}`);
  }
  const seed = await seedOf(options).catch(asClusterError);
  if (process.env['OTTLA_USE']) {
    const { useRealKafka } = await import('./real-kafka.ts');
    return (await useRealKafka('cluster', options, seed).catch(asClusterError)) as RunningCluster;
  }
  const launch = { ...options, topics: topicDefinitions(options.topics) };
  const { running, cluster } = await launchAlone(launch, choiceOf(options));
  const closeNodes = running.close.bind(running);
  const session = new Session(clusterTarget(cluster, running));
  const helpers = suiteHelpers(session);
  const close = (): Promise<void> => {
    session.end();
    return closeNodes();
  };
  const whole = Object.assign(running, { ...helpers, close, [Symbol.asyncDispose]: close });
  try {
    await createRules(whole, options.acls);
    await writeFirstState(session, options.topics, seed).catch(seed ? asClusterError : undefined);
  } catch (error) {
    await close();
    throw error;
  }
  return whole;
}

function asClusterError(error: unknown): never {
  throw error instanceof KafkaError ? new ClusterError(error.message, { cause: error }) : error;
}

/** The latest start in each folder. */
const lastStarts = new Map<string, Promise<unknown>>();

/** Runs the starts in one folder one after another, so that the second start finds the cluster of the first. */
function launchAlone(options: LaunchOptions, security: Partial<SecurityChoice>): ReturnType<typeof launchCluster> {
  if (options.dataDir === undefined) return launchCluster(options, security);
  const folder = resolve(options.dataDir);
  const before = lastStarts.get(folder) ?? Promise.resolve();
  const start = before.catch(() => {}).then(() => launchCluster(options, security));
  lastStarts.set(folder, start);
  return start;
}

const MAX_PORT = 65_535;

/** An error text for the first number that is out of its range; undefined when there is none. */
function wrongNumber({ brokers = 3, controllers = 0, replicationFactor = 1, port = 0 }: StartClusterOptions) {
  const ranges = [
    ['brokers', brokers, 1, Number.POSITIVE_INFINITY],
    ['controllers', controllers, 0, Number.POSITIVE_INFINITY],
    ['replicationFactor', replicationFactor, 1, brokers],
    ['port', port, 0, MAX_PORT],
  ] as const;
  for (const [name, value, min, max] of ranges) {
    if (Number.isInteger(value) && value >= min && value <= max) continue;
    const range = max === Number.POSITIVE_INFINITY ? `${min} or more` : `from ${min} to ${max}`;
    return `${name} must be a whole number, ${range}; received ${JSON.stringify(value)}`;
  }
  return undefined;
}
