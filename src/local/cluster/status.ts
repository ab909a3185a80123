import { diskProblem, toLogDirInfo } from '../../admin/inspect/problems/cluster-health.ts';
import {
  type PartitionTotals,
  ReplicaCounter,
  type ReplicaCounts,
  type WithInternal,
} from '../../admin/inspect/replica-counter.ts';
import { readTopics } from '../../admin/inspect/topics.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { describeLogDirsOnConnection } from '../../client/admin/cluster/log-dirs.ts';
import { describeMetadataQuorum, type QuorumInfo } from '../../client/admin/cluster/quorum.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../client/index.ts';
import type { Timer } from '../../common/base/clock.ts';
import { messageOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { isSecretProperty } from '../../common/base/text/secret-names.ts';
import type { Cluster } from './cluster.ts';
import { nodeAdminClient } from './cluster-client.ts';
import { countControllers } from './faults/unavailable-nodes.ts';
import type { NodeSpec } from './layout.ts';
import type { NodeState } from './processes/node-process.ts';

/** The wait for an active controller: a quorum takes this long to notice a lost leader and to elect another. */
const CONTROLLER_TIMEOUT_MS = 5000;
/** The extra time that the other brokers get to respond after the first successful response. */
const GRACE_MS = 1000;

/** The status `problem` when DescribeQuorum times out: brokers hold the request while they know no quorum leader. */
export const NO_RESPONSE = 'there was no response in time';

/** A node as `ottla cluster status` shows it. */
export interface NodeStatus extends Readonly<WithInternal<ReplicaCounts>> {
  readonly node: NodeSpec;
  readonly state: NodeState;
  readonly pid: number | undefined;
  /** Undefined when no broker responded, or the node is not a broker. */
  readonly isFenced: boolean | undefined;
  /** Set when the broker reports a full or failed log directory. */
  readonly diskTrouble?: 'full' | 'failed' | undefined;
  readonly isActiveController: boolean;
  /** The number of metadata records that the node lacks; undefined when the leader does not report it. */
  readonly metadataLag: number | undefined;
  /** The nodes from which a network partition separates this one. */
  readonly cutOffFrom: readonly number[];
}

export interface ClusterStatus extends Readonly<WithInternal<PartitionTotals>> {
  readonly clusterId: string;
  readonly nodes: readonly NodeStatus[];
  /** The leader of the quorum and its epoch; -1 when unknown. */
  readonly activeController: number;
  readonly controllerEpoch: number;
  /** Why some values are unknown; set when no broker that knows an active controller responded. */
  readonly problem: string | undefined;
  /** Running brokers that did not respond, or that know no active controller or only a former one. */
  readonly unaware: readonly number[];
}

/** One broker's view of the quorum and the unfenced brokers. */
interface BrokerView {
  readonly node: NodeSpec;
  readonly unfenced: ReadonlySet<number> | undefined;
  readonly quorum: QuorumInfo | undefined;
  readonly diskTrouble?: NodeStatus['diskTrouble'];
  /** The reason why one of them is missing. */
  readonly problem: string | undefined;
}

async function queryBroker(client: KafkaClient, node: NodeSpec): Promise<BrokerView> {
  let unfenced: ReadonlySet<number> | undefined;
  let disk: Pick<BrokerView, 'diskTrouble'> = {};
  try {
    // The client knows only this node so far.
    const dirs = await client.call({ name: 'describeLogDirs', node: 'any', attempt: describeLogDirsOnConnection });
    disk = { diskTrouble: diskProblem(dirs.map((dir) => toLogDirInfo(node.id, dir))) };
    unfenced = new Set((await describeCluster(client)).nodes.map(({ id }) => id));
    return { node, ...disk, unfenced, quorum: await describeMetadataQuorum(client), problem: undefined };
  } catch (error) {
    return { node, ...disk, unfenced, quorum: undefined, problem: problemOf(error) };
  }
}

/**
 * Queries all nodes in parallel. After the first response that names an active controller, the others get GRACE_MS
 * more.
 */
async function queryBrokers(cluster: Cluster, nodes: readonly NodeSpec[], timeoutMs: number): Promise<BrokerView[]> {
  const views = nodes.map(
    (node): BrokerView => ({ node, unfenced: undefined, quorum: undefined, problem: 'no answer' }),
  );
  const clients: KafkaClient[] = [];
  let grace: Timer | undefined;
  await new Promise<void>((resolve) => {
    let waiting = nodes.length;
    const collectView = async (node: NodeSpec, index: number): Promise<void> => {
      const client = await nodeAdminClient(cluster, node, timeoutMs);
      clients.push(client);
      const view = await queryBroker(client, node);
      views[index] = view;
      waiting--;
      if (waiting === 0) resolve();
      else if (view.quorum !== undefined) grace ??= cluster.clock.schedule(GRACE_MS, resolve);
    };
    nodes.forEach((node, index) => void collectView(node, index));
    if (waiting === 0) resolve();
  });
  grace?.cancel();
  for (const client of clients) client.close();
  // A copy, because late responses are still written into the original array.
  return [...views];
}

function problemOf(error: unknown): string {
  if (error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT') return NO_RESPONSE;
  return messageOf(error);
}

/**
 * Sorts the most recent view first. An isolated broker has a stale view: no active controller, or the previous one,
 * which may not know yet that it was replaced.
 */
function byFreshness(a: BrokerView, b: BrokerView): number {
  return (
    (b.quorum?.leaderEpoch ?? -1) - (a.quorum?.leaderEpoch ?? -1) ||
    (b.quorum?.highWatermark ?? -1) - (a.quorum?.highWatermark ?? -1) ||
    Number(b.unfenced !== undefined) - Number(a.unfenced !== undefined)
  );
}

async function fetchReplicaStats(
  cluster: Cluster,
  { node, unfenced }: BrokerView,
  timeoutMs: number,
): Promise<ReplicaCounter> {
  if (unfenced === undefined) return new ReplicaCounter();
  const client = await nodeAdminClient(cluster, node, timeoutMs);
  return countReplicas(client).finally(() => client.close());
}

interface ClusterView {
  readonly counter: ReplicaCounter;
  readonly views: readonly BrokerView[];
  readonly freshest: BrokerView | undefined;
  readonly problem: string | undefined;
  readonly unaware: readonly number[];
}

async function fetchClusterView(cluster: Cluster, alive: readonly NodeSpec[], timeoutMs: number): Promise<ClusterView> {
  const views = (await queryBrokers(cluster, alive, timeoutMs)).sort(byFreshness);
  const newestEpoch = views[0]?.quorum?.leaderEpoch ?? -1;
  const staleViews = views.filter(({ quorum }) => quorum === undefined || quorum.leaderEpoch < newestEpoch);
  const summary = { views, freshest: views[0], unaware: staleViews.map(({ node }) => node.id).sort((a, b) => a - b) };
  let problem = views.length === 0 ? 'no broker is running' : undefined;
  for (const view of views) {
    try {
      return {
        ...summary,
        freshest: view,
        counter: await fetchReplicaStats(cluster, view, timeoutMs),
        problem: view.problem,
      };
    } catch (error) {
      problem ??= problemOf(error);
    }
  }
  return { ...summary, counter: new ReplicaCounter(), problem };
}

/**
 * Describes the cluster from its processes and its brokers' responses. A node that is down causes no error. When no
 * broker knows an active controller, waits up to `timeoutMs` for an election.
 */
export async function clusterStatus(cluster: Cluster, timeoutMs = CONTROLLER_TIMEOUT_MS): Promise<ClusterStatus> {
  const alive = cluster.nodes.filter(
    (node) => node.port !== undefined && cluster.process(node.id).state() === 'running',
  );
  const { all: voters, present } = countControllers(
    cluster.nodes.map(({ id, roles }) => ({ roles, ...processStatus(cluster, id) })),
  );
  // Without a majority there is no election to wait for.
  const effectiveTimeoutMs = 2 * present > voters ? timeoutMs : Math.min(timeoutMs, GRACE_MS);
  const { views, freshest, counter, problem, unaware } = await fetchClusterView(cluster, alive, effectiveTimeoutMs);
  const { unfenced, quorum } = freshest ?? { unfenced: undefined, quorum: undefined };
  const logEndOffsets = new Map(
    [...(quorum?.voters ?? []), ...(quorum?.observers ?? [])].map((r) => [r.replicaId, r.logEndOffset]),
  );
  const leaderEnd = logEndOffsets.get(quorum?.leaderId ?? -1);
  const nodes = cluster.nodes.map((node): NodeStatus => {
    const end = logEndOffsets.get(node.id);
    return {
      node: withoutSecrets(node),
      ...processStatus(cluster, node.id),
      isFenced: node.port === undefined || unfenced === undefined ? undefined : !unfenced.has(node.id),
      diskTrouble: views.find((view) => view.node.id === node.id)?.diskTrouble,
      isActiveController: quorum?.leaderId === node.id,
      ...counter.ofNode(node.id),
      metadataLag: end === undefined || leaderEnd === undefined ? undefined : Math.max(0, leaderEnd - end),
      cutOffFrom: cluster.isolatedFrom(node.id),
    };
  });
  const controllerEpoch = quorum?.leaderEpoch ?? -1;
  const activeController = quorum?.leaderId ?? -1;
  const { totals } = counter;
  return { clusterId: cluster.spec.clusterId, nodes, activeController, controllerEpoch, ...totals, problem, unaware };
}

function processStatus(cluster: Cluster, id: number): Pick<NodeStatus, 'state' | 'pid'> {
  const process = cluster.process(id);
  return { state: process.state(), pid: process.identity()?.pid };
}

function withoutSecrets(node: NodeSpec): NodeSpec {
  if (node.overrides === undefined) return node;
  return {
    ...node,
    overrides: Object.fromEntries(Object.entries(node.overrides).filter(([name]) => !isSecretProperty(name))),
  };
}

/** Returns a status with the present state of the processes. Nodes that were added later are left out. */
export function withCurrentProcessStates(status: ClusterStatus, cluster: Cluster): ClusterStatus {
  // The cluster may have lost a node since then.
  const present = status.nodes.filter(({ node }) => cluster.nodes.some(({ id }) => id === node.id));
  const nodes = present.map((nodeStatus): NodeStatus => {
    const { id } = nodeStatus.node;
    return { ...nodeStatus, ...processStatus(cluster, id), cutOffFrom: cluster.isolatedFrom(id) };
  });
  return { ...status, nodes };
}

export async function countReplicas(client: KafkaClient): Promise<ReplicaCounter> {
  const counter = new ReplicaCounter();
  const names = (await listTopics(client, { listInternal: true })).map(({ name }) => name);
  for (const [name, { partitions }] of await readTopics(client, names)) counter.addTopic(name, partitions);
  return counter;
}
