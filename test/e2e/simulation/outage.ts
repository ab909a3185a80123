/** Takes one node out of a healthy cluster, for as long as it takes the others to commit new records without it. */
import type { PartitionRegistration } from '../../../src/server/metadata/partition-registration.ts';
import type { PartitionOracle } from './checks/oracle.ts';
import { newestImage } from './faults.ts';
import { pick } from './plan.ts';
import type { SimulatedCluster, SimulatedNode } from './simulated-cluster.ts';
import type { Timeline } from './timeline.ts';

/** Enough for an election, a broker's session and the timeouts of clients, but not for Kafka's `replica.lag.time.max.ms`. */
const PROGRESS_LIMIT_MS = 20_000;
/** Records that were on their way when the outage began do not count. */
const IN_FLIGHT_MS = 1000;
const MIN_INSYNC_REPLICAS = 2;

export interface OutageContext {
  readonly cluster: SimulatedCluster;
  readonly oracle: PartitionOracle;
  readonly time: Timeline;
  readonly topic: string;
  unregister(node: SimulatedNode): void;
}

function leavesMajority({ nodes }: SimulatedCluster, victim: SimulatedNode): boolean {
  return nodes.every(({ server }) => {
    const voters = server?.internals.raft.status.voters ?? [];
    return voters.filter(({ id }) => id !== victim.id).length > voters.length / 2;
  });
}

/** The caller ends the fault. Returns false when the chosen node is one that the cluster needs. */
export async function runOutage(context: OutageContext): Promise<boolean> {
  const { cluster, oracle, time, topic } = context;
  const victim = pick(cluster.random, cluster.nodes);
  const known = newestImage(cluster)?.topic(topic);
  if (victim === undefined || known === undefined || !leavesMajority(cluster, victim)) return false;
  const causes = {
    'is killed': () => cluster.kill(victim),
    'is cut off': () => cluster.internet.isolate(victim.host, cluster.hosts),
    'is paused': () => victim.clock.pause(),
    'has a full disk': () => {
      cluster.fillDisk(victim);
      // A broker keeps its partitions while one of its log dirs has space.
      if (victim.server?.node.logDirs.length !== 1) victim.disk.faultyPath = '';
    },
    'is unregistered': () => context.unregister(victim),
  };
  const [cause, begin] = pick(cluster.random, Object.entries(causes)) ?? [];
  cluster.trace(`an outage begins: ${victim.host} ${cause}`);
  begin?.();
  await time.runFor(IN_FLIGHT_MS);
  const needsVictim = ({ replicas, removingReplicas }: PartitionRegistration): boolean =>
    replicas.filter((id) => id !== victim.id && !removingReplicas.includes(id)).length < MIN_INSYNC_REPLICAS;
  const targets = known.partitions.flatMap((partition, index) => {
    if (needsVictim(partition)) return [];
    const logs = cluster.nodes.flatMap(({ server }) => server?.internals.logManager.get(topic, index) ?? []);
    return { index, endOffset: Math.max(...logs.map(({ logEndOffset }) => logEndOffset)) };
  });
  // A reassignment may commit after the outage has begun.
  const hasShrunk = (index: number): boolean => {
    const partition = newestImage(cluster)?.topic(topic)?.partitions[index];
    return partition !== undefined && needsVictim(partition);
  };
  await time.until(
    () => targets.every(({ index, endOffset }) => oracle.endOffset(known.id, index) > endOffset || hasShrunk(index)),
    PROGRESS_LIMIT_MS,
    `while ${victim.host} ${cause}, the others commit no new records`,
  );
  // What the victim does when nobody needs it shows only after a while.
  await time.runFor(cluster.random.int(3000));
  return true;
}
