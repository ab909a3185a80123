import { resolve } from 'node:path';
import { systemClock } from '../common/base/clock.ts';
import { asClusterError } from '../local/cluster/layout.ts';
import { type LaunchedCluster, launchCluster } from '../local/cluster/running-cluster.ts';
import { clusterPlanOf } from '../node/options/cluster-plan.ts';
import type { CommonOptions, StartOptions } from '../node/options/table.ts';
import { launchedTestCluster } from '../services/test-api/launched-test-cluster.ts';
import { TestApiSession } from '../services/test-api/session.ts';
import { createAclRules } from './acl-rules.ts';
import { type SeedOptions, writeInitialData } from './initial-data.ts';
import { readOptions } from './options.ts';
import type { SecurityOptions } from './security-options.ts';
import { type SuiteHelpers, suiteHelpers } from './suite-helpers.ts';
import type { TopicDefinition } from './topics.ts';

/** Options of {@link startCluster}. All of them have a default. */
export interface StartClusterOptions extends CommonOptions, SecurityOptions, SeedOptions {
  /** The number of brokers; default 3. */
  readonly brokers?: number;
  /**
   * The number of extra nodes that are only controllers. By default there are none, and the first three brokers are
   * also controllers. With fewer than three brokers, only the first is a controller.
   */
  readonly controllers?: number;
  /** The replication factor of new and internal topics. The default is 3, but at most the number of brokers. */
  readonly replicationFactor?: number;
  /**
   * Properties of every node by Kafka's names, e.g. `{ 'min.insync.replicas': 2 }`. The default
   * `broker.session.timeout.ms` is shorter than Kafka's.
   */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /** The port of the first broker; the other brokers get the next ports. The default 0 takes any free ports. */
  readonly port?: number;
  /**
   * The cluster's directory. If it already has a cluster, the number of nodes must match, and the other options are
   * applied to that cluster. The default is a temporary directory that is removed when the cluster is closed.
   */
  readonly dataDir?: string;
  /**
   * True to delete the cluster's files when it is closed. Other files in the directory stay. The default is true
   * without a `dataDir`, and false with one.
   */
  readonly ephemeral?: boolean;
  /** Topics, with their first records, to create before the cluster is ready; existing topics are not changed. */
  readonly topics?: readonly (TopicDefinition | string)[];
}

/** A cluster of node processes on this machine. */
export interface RunningCluster extends LaunchedCluster, SuiteHelpers {
  /** Closes the cluster at the end of a block: `await using cluster = await startCluster()`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a real cluster: one process for each node, a quorum of controllers, replicated partitions. Resolves when every
 * broker is unfenced. The nodes end when this process ends, even when it is killed.
 *
 * Throws ClusterError with a readable message: an invalid option, an impossible number of nodes, a port or directory in
 * use, a node that ended (with its last output), a topic that cannot be created.
 */
export async function startCluster(options: StartClusterOptions = {}): Promise<RunningCluster> {
  const checked = await readOptions('startCluster', options).catch(asClusterError);
  const { seed } = checked;
  if (process.env['OTTLA_USE']) {
    const { useExternalCluster } = await import('./external-cluster.ts');
    return (await useExternalCluster('cluster', checked, options.topics ?? []).catch(asClusterError)) as RunningCluster;
  }
  const startedMs = systemClock.nowMs();
  const { running, cluster } = await launchExclusively(checked);
  const closeNodes = running.close.bind(running);
  const session = new TestApiSession(launchedTestCluster(cluster, running));
  const helpers = suiteHelpers(session);
  const close = (): Promise<void> => {
    session.end();
    return closeNodes();
  };
  const runningCluster = Object.assign(running, { ...helpers, close, [Symbol.asyncDispose]: close });
  try {
    await createAclRules(runningCluster, options.acls);
    await writeInitialData(session, options.topics ?? [], seed, startedMs).catch(seed ? asClusterError : undefined);
  } catch (error) {
    await close();
    throw error;
  }
  return runningCluster;
}

/** The latest start in each directory. */
const lastStarts = new Map<string, Promise<unknown>>();

/** Runs the starts in one directory one after another, so that the second start finds the cluster of the first. */
function launchExclusively(options: StartOptions): ReturnType<typeof launchCluster> {
  const plan = { ...clusterPlanOf(options), configOrigin: 'the option config' };
  if (options.dataDir === undefined) return launchCluster(plan, options);
  const directory = resolve(options.dataDir);
  const before = lastStarts.get(directory) ?? Promise.resolve();
  const start = before.catch(() => {}).then(() => launchCluster(plan, options));
  lastStarts.set(directory, start);
  return start;
}
