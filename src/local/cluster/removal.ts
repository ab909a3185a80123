import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { alterPartitionReassignments, listPartitionReassignments } from '../../client/admin/topics/partitions.ts';
import type { KafkaClient } from '../../client/index.ts';
import { sleep } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import type { Cluster } from './cluster.ts';
import { ClusterError } from './layout.ts';

const POLL_MS = 100;

interface Reassignment {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
}

/** Throws ClusterError when a broker cannot be removed from the cluster. */
export function checkRemovable(cluster: Cluster, id: number): void {
  const { roles } = cluster.node(id);
  if (roles.includes('controller')) {
    throw new ClusterError(
      `node ${id} is a controller and cannot be removed; only brokers without the controller role can`,
    );
  }
  const remainingBrokers = cluster.nodes.filter((node) => node.port !== undefined && node.id !== id).length;
  const { replicationFactor } = cluster.spec;
  if (remainingBrokers < Math.max(1, replicationFactor)) {
    throw new ClusterError(
      `new topics have ${replicationFactor} replicas, and only ${pluralize(remainingBrokers, 'broker')} would be left; see start --rf`,
    );
  }
}

/** Moves all replicas from a broker to the others, and waits until the others have the records. */
export async function moveReplicasAway(
  client: KafkaClient,
  cluster: Cluster,
  id: number,
  isCancelled: () => boolean,
): Promise<void> {
  const reassignments = await planReassignments(client, id);
  if (reassignments.length === 0) return;
  const results = await alterPartitionReassignments(client, reassignments, { allowReplicationFactorChange: true });
  for (const [partition, result] of results) {
    if (result instanceof KafkaError) throw new ClusterError(`${partition} cannot be moved: ${result.message}`);
  }
  while ((await listPartitionReassignments(client, reassignments)).length > 0) {
    if (isCancelled())
      throw new ClusterError(`interrupted; node ${id} is not removed, and its partitions continue to move`);
    await sleep(cluster.clock, POLL_MS);
  }
}

// Each replica goes to the broker with the fewest replicas, among those that have no replica of this partition.
async function planReassignments(client: KafkaClient, id: number): Promise<Reassignment[]> {
  const counts = new Map<number, number>();
  for (const node of (await describeCluster(client)).nodes) if (node.id !== id) counts.set(node.id, 0);
  const names = (await listTopics(client, { listInternal: true })).map(({ name }) => name);
  const partitions: Reassignment[] = [];
  for (const [topic, description] of await describeTopics(client, names)) {
    if (description instanceof KafkaError) continue;
    for (const { partition, replicas } of description.partitions) {
      const ids = replicas.map((replica) => replica.id);
      partitions.push({ topic, partition, replicas: ids });
      for (const replica of ids) if (counts.has(replica)) counts.set(replica, (counts.get(replica) ?? 0) + 1);
    }
  }
  return partitions
    .filter(({ replicas }) => replicas.includes(id))
    .map(({ topic, partition, replicas }) => {
      const candidates = [...counts].filter(([other]) => !replicas.includes(other)).sort(([, a], [, b]) => a - b);
      const next = candidates[0]?.[0];
      if (next !== undefined) counts.set(next, (counts.get(next) ?? 0) + 1);
      return { topic, partition, replicas: replicas.flatMap((replica) => (replica === id ? (next ?? []) : replica)) };
    });
}
