import { ClusterGuard } from '../../client/connections/cluster-guard.ts';
import { KafkaClient } from '../../client/index.ts';
import type { Cluster } from './cluster.ts';
import { launcherAddress, type NodeSpec } from './layout.ts';
import { launcherProperties, launcherServers } from './security/access.ts';

const PROBE_TIMEOUT_MS = 2000;
/** Fault injection ignores this client id. */
export const LAUNCHER_CLIENT = ['client.id', 'ottla-cluster'] as const;

/** A dead node stays in the metadata, and another process may have taken its port. */
function guardOf(cluster: Cluster): ClusterGuard {
  const isDeadAt = (port: number): boolean => {
    const node = cluster.nodes.find((each) => launcherAddress(each).endsWith(`:${port}`));
    return node !== undefined && cluster.process(node.id).state() === 'stopped';
  };
  const { clusterId } = cluster.spec;
  return new ClusterGuard({ clusterId, otherProcessAt: ({ port }) => (isDeadAt(port) ? {} : undefined) });
}

/** A client of one node with a short timeout. It uses the controller listener when the node has no broker listener. */
export function nodeAdminClient(cluster: Cluster, node: NodeSpec, timeoutMs = PROBE_TIMEOUT_MS): Promise<KafkaClient> {
  const timeout = String(timeoutMs);
  const isBroker = node.port !== undefined;
  return KafkaClient.create(
    'admin',
    new Map([
      [isBroker ? 'bootstrap.servers' : 'bootstrap.controllers', launcherAddress(node)],
      ...launcherProperties(cluster),
      LAUNCHER_CLIENT,
      ['request.timeout.ms', timeout],
      ['default.api.timeout.ms', timeout],
      ['reconnect.backoff.ms', '20'],
      ['retry.backoff.ms', '20'],
    ]),
    { guard: guardOf(cluster) },
  );
}

/** A client of all brokers, with Kafka's usual timeouts. */
export function clusterAdminClient(cluster: Cluster): Promise<KafkaClient> {
  const address = ['bootstrap.servers', launcherServers(cluster.spec)] as const;
  return KafkaClient.create('admin', new Map([address, ...launcherProperties(cluster), LAUNCHER_CLIENT]), {
    guard: guardOf(cluster),
  });
}
