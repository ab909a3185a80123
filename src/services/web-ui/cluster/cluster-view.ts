import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { describeMetadataQuorum } from '../../../client/admin/cluster/quorum.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { AuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { MetadataReader } from '../../../server/metadata/metadata-image.ts';
import type { ClusterOverview, NodeSummary } from '../api.ts';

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

/** Counts replicas and selects the partitions to show, in one pass. */
class PartitionSummary {
  readonly #counts = new Map<number, { led: number; followed: number; outOfSync: number }>();
  #candidates: Candidate[] = [];
  partitionCount = 0;
  underReplicated = 0;
  offline = 0;

  add(partition: PartitionRow): void {
    const { leader, replicas, isr, topic } = partition;
    this.partitionCount++;
    const isOffline = leader < 0;
    const isUnderReplicated = isr.length < replicas.length;
    if (isOffline) this.offline++;
    else if (isUnderReplicated) this.underReplicated++;
    const rank = (isOffline ? 0 : isUnderReplicated ? 2 : 4) + (INTERNAL_TOPICS.has(topic) ? 1 : 0);
    this.#candidates.push({ rank, order: this.partitionCount, row: partition });
    if (this.#candidates.length >= 2 * MAX_PARTITIONS) this.#candidates = topCandidates(this.#candidates);
    for (const id of replicas) {
      const count = this.#counts.get(id) ?? { led: 0, followed: 0, outOfSync: 0 };
      this.#counts.set(id, count);
      if (id === leader) count.led++;
      else count.followed++;
      if (!isr.includes(id)) count.outOfSync++;
    }
  }

  view(position: MetadataPosition, topicCount: number, nodes: readonly NodeInfo[]): ClusterOverview {
    const { partitionCount, underReplicated, offline } = this;
    const rows = topCandidates(this.#candidates)
      .sort((a, b) => a.rank - b.rank || a.order - b.order)
      .map((candidate) => candidate.row);
    return {
      ...position,
      topicCount,
      partitionCount,
      underReplicated,
      offline,
      nodes: nodes
        .map((node) => {
          const count = this.#counts.get(node.id);
          return {
            ...node,
            isActiveController: node.id === position.activeController,
            partitionsLed: count?.led ?? 0,
            partitionsFollowed: count?.followed ?? 0,
            partitionsOutOfSync: count?.outOfSync ?? 0,
            process: null,
            // The URL of the node's web UI; `withProcesses` sets it.
            page: null,
          };
        })
        .sort((a, b) => a.id - b.id),
      partitions: rows,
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
    partitions.forEach(({ leader, replicas, isr }, partition) => {
      summary.add({ topic: name, partition, leader, replicas, isr });
    });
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
  return summary.view(position, image.topicCount, [...nodes.values()]);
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
  for (const topic of (await describeTopics(client, names)).values()) {
    if (topic instanceof KafkaError) continue;
    for (const { partition, leader, replicas, isr } of topic.partitions) {
      const ids = { replicas: replicas.map(({ id }) => id), isr: isr.map(({ id }) => id) };
      summary.add({ topic: topic.name, partition, leader: leader?.id ?? -1, ...ids });
    }
  }
  const voters = new Set(quorum?.voters.map(({ replicaId }) => replicaId));
  const nodes = cluster.nodes.map(({ id, host, port, rack, isFenced }): NodeInfo => {
    const state = isFenced ? 'fenced' : 'running';
    return { id, address: `${host}:${port}`, rack: rack ?? null, isBroker: true, isController: voters.has(id), state };
  });
  for (const id of voters) {
    if (nodes.some((node) => node.id === id)) continue;
    nodes.push({ id, address: '', rack: null, isBroker: false, isController: true, state: 'unknown' });
  }
  const activeController = quorum?.leaderId ?? cluster.controller?.id ?? -1;
  const position = { offset: null, timeMs: null, activeController, controllerEpoch: quorum?.leaderEpoch ?? null };
  return summary.view(position, topics.length, nodes);
}

async function withFencedBrokers(client: KafkaClient) {
  try {
    return await describeCluster(client, { includeFencedBrokers: true });
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'UNSUPPORTED_VERSION') throw error;
    return describeCluster(client);
  }
}
