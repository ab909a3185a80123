import { type PartitionTotals, ReplicaCounter } from '../../../admin/inspect/replica-counter.ts';
import { type PartitionInfo, readTopics } from '../../../admin/inspect/topics.ts';
import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { describeMetadataQuorum } from '../../../client/admin/cluster/quorum.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { AuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { isInternalTopic } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { MetadataReader } from '../../../server/metadata/metadata-image.ts';
import type { ClusterOverview, NodeSummary, PartitionCounts } from '../api.ts';

const MAX_PARTITIONS = 200;

type PartitionRow = ClusterOverview['partitions'][number];
/** A node without the counts of its replicas and without its process. */
type NodeInfo = Pick<NodeSummary, 'id' | 'address' | 'rack' | 'isBroker' | 'isController' | 'state'>;
type MetadataPosition = Pick<ClusterOverview, 'offset' | 'timeMs' | 'activeController' | 'controllerEpoch'>;

interface Candidate {
  /** Lowest for partitions without a leader, then for those out of sync. Internal topics follow the ordinary ones. */
  readonly rank: number;
  readonly order: number;
  readonly row: PartitionRow;
}

/** Low partition numbers win, so that one large topic does not hide all others. */
function topCandidates(candidates: Candidate[]): Candidate[] {
  return candidates.sort((a, b) => a.rank - b.rank || a.row.partition - b.row.partition).slice(0, MAX_PARTITIONS);
}

function countsOf({ topics, partitions, underReplicated, withoutLeader }: PartitionTotals): PartitionCounts {
  return { topicCount: topics, partitionCount: partitions, underReplicated, offline: withoutLeader };
}

/** Counts replicas and selects the partitions to show. */
class PartitionSummary {
  readonly counter = new ReplicaCounter();
  #candidates: Candidate[] = [];

  addTopic(topic: string, partitions: readonly PartitionInfo[]): void {
    for (const [partition, { leader, replicas, isr }] of partitions.entries()) {
      const rank = (leader < 0 ? 0 : isr.length < replicas.length ? 2 : 4) + Number(isInternalTopic(topic));
      const row = { topic, partition, leader, replicas, isr };
      this.#candidates.push({ rank, order: this.counter.totals.partitions + partition, row });
      if (this.#candidates.length >= 2 * MAX_PARTITIONS) this.#candidates = topCandidates(this.#candidates);
    }
    this.counter.addTopic(topic, partitions);
  }

  view(position: MetadataPosition, nodes: readonly NodeInfo[]): ClusterOverview {
    return {
      ...position,
      ...countsOf(this.counter.totals),
      internal: countsOf(this.counter.totals.internal),
      nodes: nodes
        .map((node) => ({
          ...node,
          isActiveController: node.id === position.activeController,
          ...this.counter.ofNode(node.id),
          process: null,
          // The URL of the node's web UI; `withProcesses` sets it.
          page: null,
        }))
        .sort((a, b) => a.id - b.id),
      partitions: topCandidates(this.#candidates)
        .sort((a, b) => a.rank - b.rank || a.order - b.order)
        .map((candidate) => candidate.row),
    };
  }
}

/** Builds the view from a metadata image. */
export async function viewOfImage(
  image: MetadataReader,
  position: MetadataPosition,
  voters: readonly number[],
  timeSlicer: TimeSlicer,
): Promise<ClusterOverview> {
  const summary = new PartitionSummary();
  for (const { name, partitions } of image.topics()) {
    summary.addTopic(name, partitions);
    if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
  }
  const nodes = new Map<number, NodeInfo>();
  const controllers = new Set([...image.controllers.keys(), ...voters]);
  for (const { id, listeners, rack, fenced } of image.brokers.values()) {
    const [listener] = listeners;
    const address = listener === undefined ? '' : `${listener.host}:${listener.port}`;
    const isController = controllers.has(id);
    nodes.set(id, { id, address, rack, isBroker: true, isController, state: fenced ? 'fenced' : 'running' });
  }
  for (const id of controllers) {
    if (nodes.has(id)) continue;
    const listener = image.controllers.get(id)?.listeners[0];
    const address = listener === undefined ? '' : `${listener.host}:${listener.port}`;
    nodes.set(id, { id, address, rack: null, isBroker: false, isController: true, state: 'unknown' });
  }
  return summary.view(position, [...nodes.values()]);
}

/** Builds the view with admin requests, which work against any Kafka cluster. */
export async function viewFromAdminClient(
  client: KafkaClient,
  permissions: AuthorizedOperations,
): Promise<ClusterOverview> {
  const [cluster, quorum, topics] = await Promise.all([
    withFencedBrokers(client),
    // Kafka with ZooKeeper has no quorum.
    permissions.onCluster('DESCRIBE') ? describeMetadataQuorum(client).catch(() => undefined) : undefined,
    listTopics(client, { listInternal: true }),
  ]);
  const summary = new PartitionSummary();
  const names = topics.map(({ name }) => name);
  for (const [name, { partitions }] of await readTopics(client, names)) summary.addTopic(name, partitions);
  const voters = new Set(quorum?.voters.map(({ replicaId }) => replicaId));
  const nodes = cluster.nodes.map(({ id, host, port, rack, isFenced }): NodeInfo => {
    const state = isFenced ? 'fenced' : 'running';
    return { id, address: `${host}:${port}`, rack: rack ?? null, isBroker: true, isController: voters.has(id), state };
  });
  for (const id of new Set([...voters, ...summary.counter.byNode.keys()])) {
    if (nodes.some((node) => node.id === id)) continue;
    // Kafka before 4.0 omits fenced brokers, but their replicas name them.
    const isBroker = summary.counter.byNode.has(id);
    const state = isBroker ? 'fenced' : 'unknown';
    nodes.push({ id, address: '', rack: null, isBroker, isController: voters.has(id), state });
  }
  const activeController = quorum?.leaderId ?? cluster.controller?.id ?? -1;
  const position = { offset: null, timeMs: null, activeController, controllerEpoch: quorum?.leaderEpoch ?? null };
  return summary.view(position, nodes);
}

async function withFencedBrokers(client: KafkaClient) {
  try {
    return await describeCluster(client, { includeFencedBrokers: true });
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'UNSUPPORTED_VERSION') throw error;
    return describeCluster(client);
  }
}
