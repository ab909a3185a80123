import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { describeFeatures } from '../../client/admin/cluster/features.ts';
import { waitUntilTopicsKnown } from '../../client/admin/topics/known-topics.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import type { Cluster } from './cluster.ts';
import { nodeAdminClient } from './cluster-client.ts';
import { reachableBrokers, unavailableNodes } from './faults/unavailable-nodes.ts';
import { ClusterError, launcherAddress, type NodeSpec } from './layout.ts';
import { nodeExitError } from './processes/exit-error.ts';
import type { Launch } from './processes/launch.ts';
import { livenessOf } from './processes/liveness.ts';

const START_TIMEOUT_MS = 60_000;
const POLL_MS = 15;
/** Checking that a node is still running reads several files. */
const EXIT_CHECK_INTERVAL_MS = 50;
const EVENT_POLL_MS = 1;

/**
 * Waits until all nodes respond and all brokers are unfenced. Throws ClusterError when a node has exited (with its
 * reason), when `isCancelled` returns true, or after a minute.
 * @param launches the nodes that were just started, by id; they are not probed before their ready event, which would
 *   only slow them down
 */
export async function waitUntilReady(
  cluster: Cluster,
  ids: readonly number[],
  launches: ReadonlyMap<number, Launch>,
  isCancelled: () => boolean,
): Promise<void> {
  const { clock } = cluster;
  let starting = [...launches].flatMap(([id, { identity }]) => (ids.includes(id) || identity === undefined ? id : []));
  const isSingleNode = cluster.nodes.length === 1 && starting.length === 1;
  let missing = ids;
  let nextCheckMs = 0;
  let nextProbeMs = 0;
  const polling = { clock, timeoutMs: START_TIMEOUT_MS, pauseMs: isSingleNode ? EVENT_POLL_MS : POLL_MS / 3 };
  const areReady = await pollUntil(polling, () => {
    const nowMs = clock.monotonicMs();
    starting = starting.filter((id) => launches.get(id)?.announcement === undefined);
    for (const id of starting) throwIfFailed(cluster, id, launches.get(id));
    const isDone = starting.length === 0 && (isSingleNode || missing.length === 0);
    if (isCancelled()) throw new ClusterError('interrupted');
    if (isDone || nowMs >= nextCheckMs) {
      for (const id of ids) if (!starting.includes(id)) throwIfExited(cluster, id);
      nextCheckMs = nowMs + EXIT_CHECK_INTERVAL_MS;
    }
    if (isDone) return true;
    // A probe may take seconds. It is not awaited, so that the loop still detects a node that exits.
    if (starting.length === 0 && nowMs >= nextProbeMs) {
      nextProbeMs = Number.POSITIVE_INFINITY;
      void unreadyNodes(cluster, ids).then((found) => {
        missing = found;
        if (found.length > 0) nextProbeMs = clock.monotonicMs() + POLL_MS;
      });
    }
    return false;
  });
  if (!areReady) throw notReady(cluster, starting.length > 0 ? starting : missing);
}

/** Tells whether a node is running. Throws ClusterError when it is paused or hung, because a start would leave it so. */
export async function isNodeResponsive(cluster: Cluster, id: number): Promise<boolean> {
  const process = cluster.process(id);
  const state = process.state();
  if (state === 'stopped') return false;
  if (state === 'paused') throw new ClusterError(`node ${id} is paused; resume it, or restart it`);
  const address = launcherAddress(cluster.node(id));
  const liveness = await livenessOf(address, () => process.state() !== 'stopped', cluster.clock);
  if (liveness !== 'hung') return liveness === 'responsive';
  throw new ClusterError(
    `node ${id} (process ${process.identity()?.pid}) does not respond on ${address}; kill it, and start it again`,
  );
}

function notReady(cluster: Cluster, ids: readonly number[]): ClusterError {
  const output = ids.map((id) => `last output of node ${id}:\n${cluster.process(id).lastLines()}`).join('\n');
  return new ClusterError(`not ready after ${START_TIMEOUT_MS} ms: node ${ids.join(', ')}\n${output}`);
}

/** Waits until every broker that can be reached knows the topics, and their leaders serve them. Throws ClusterError. */
export async function waitForTopics(cluster: Cluster, client: KafkaClient, names: readonly string[]): Promise<void> {
  try {
    await waitUntilTopicsKnown(client, names, { brokerIds: reachableBrokers(cluster).map(({ id }) => id) });
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw new ClusterError(`the topics are not ready: ${error.message}`, { cause: error });
  }
}

/**
 * Waits until every broker that can be reached has applied all changes that the controller has confirmed, such as ACLs and
 * configs. Throws ClusterError when a broker needs more than a minute.
 */
export async function waitForMetadata(cluster: Cluster): Promise<void> {
  const { clock } = cluster;
  const unavailable = unavailableNodes(cluster);
  const runningIds = cluster.runningIds().filter((id) => !unavailable.has(id));
  if (runningIds.length < 2) return;
  // The active controller is among these nodes, and has applied a change when it confirms it.
  const newest = Math.max(...(await Promise.all(runningIds.map((id) => metadataOffset(cluster, cluster.node(id))))));
  for (const node of reachableBrokers(cluster)) {
    const hasNewest = await pollUntil({ clock, timeoutMs: START_TIMEOUT_MS, pauseMs: POLL_MS }, async () => {
      if ((await metadataOffset(cluster, node)) >= newest) return true;
      throwIfExited(cluster, node.id);
      return false;
    });
    if (!hasNewest)
      throw new ClusterError(`node ${node.id} does not have the newest metadata after ${START_TIMEOUT_MS} ms`);
  }
}

/**
 * The offset of the last metadata record that a node has applied (its finalized features epoch); -1 when it does not
 * respond.
 */
async function metadataOffset(cluster: Cluster, node: NodeSpec): Promise<number> {
  const client = await nodeAdminClient(cluster, node);
  const features = await ignoreKafkaError(describeFeatures(client)).finally(() => client.close());
  return features?.finalizedFeaturesEpoch ?? -1;
}

function exitedError(cluster: Cluster, id: number, cause: Message, code?: string): ClusterError {
  return nodeExitError(id, cause, cluster.layout.logPath(id), code);
}

function throwIfFailed(cluster: Cluster, id: number, launch: Launch | undefined): void {
  if (launch?.exitDescription === undefined) return;
  const { message = `it ${launch.crashReport()}`, hint, code } = launch.failure ?? {};
  throw exitedError(cluster, id, hint === undefined ? message : hintText`${message}. ${hint}`, code);
}

function throwIfExited(cluster: Cluster, id: number): void {
  const process = cluster.process(id);
  if (process.state() === 'stopped') throw exitedError(cluster, id, process.exitReason());
}

/** Returns the nodes among `ids` that are not ready. A broker is ready when it sees all brokers among `ids` unfenced. */
export async function unreadyNodes(cluster: Cluster, ids: readonly number[]): Promise<number[]> {
  const nodes = ids.map((id) => cluster.node(id));
  const brokerIds = nodes.filter((node) => node.port !== undefined).map((node) => node.id);
  const results = await Promise.all(nodes.map((node) => isReady(cluster, node, brokerIds)));
  return ids.filter((_, i) => results[i] === false);
}

// The cluster id is compared, because a node of another cluster may be listening on the port.
async function isReady(cluster: Cluster, node: NodeSpec, brokerIds: readonly number[]): Promise<boolean> {
  const client = await nodeAdminClient(cluster, node);
  try {
    const { clusterId, nodes } = await describeCluster(client);
    if (clusterId !== cluster.spec.clusterId) return false;
    const unfenced = new Set(nodes.map(({ id }) => id));
    return node.port === undefined || brokerIds.every((id) => unfenced.has(id));
  } catch {
    return false;
  } finally {
    client.close();
  }
}
