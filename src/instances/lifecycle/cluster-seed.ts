/**
 * Writes the seed (the initial data of `--seed`) to a local cluster whose nodes have just been started, and resumes
 * interrupted seeding.
 */
import type { Cluster } from '../../local/cluster/cluster.ts';
import { ClusterNodes } from '../../local/cluster/node-control.ts';
import { launcherProperties, launcherServers } from '../../local/cluster/security/access.ts';
import { launchedTestCluster } from '../../services/test-api/launched-test-cluster.ts';
import {
  hasPendingMarker,
  interruptedMessage,
  readPendingMarker,
} from '../../services/test-api/seeds/store/pending.ts';
import type { LifecycleContext } from '../context.ts';
import { type StartSeed, writeStartSeed } from './start-seed.ts';

/** Throws KafkaError. */
export async function writeClusterSeed(cluster: Cluster, start: StartSeed, context: LifecycleContext): Promise<void> {
  if (start.seed === undefined && !hasPendingMarker(cluster.layout.directory)) return;
  const target = {
    ...launchedTestCluster(cluster, new ClusterNodes(cluster, false)),
    // The launcher has its own credentials, so a start needs no password of a user.
    clientProperties: () => [
      ['bootstrap.servers', launcherServers(cluster.spec)] as const,
      ...launcherProperties(cluster),
    ],
  };
  const pending = readPendingMarker(target);
  const allNodesRunning = target.nodes?.nodes.every(({ state }) => state === 'running');
  if (start.seed !== undefined || allNodesRunning) await writeStartSeed(target, start, context);
  else if (pending !== undefined) context.report(interruptedMessage(pending, 'not all nodes run'));
}
