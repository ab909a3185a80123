import { KafkaClient } from '../client/index.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { readPermission } from '../cluster/control-permission.ts';
import type { ClusterNode, NodeControl } from '../cluster/node-control.ts';
import { userAccess } from '../cluster/security/access.ts';
import type { NodeRoute } from '../network/node-network.ts';
import { clientProperties } from '../security/setup/client-settings.ts';
import { remoteBroker } from './remote.ts';
import type { Target } from './target.ts';

/** The TestCluster for the process that owns the cluster's nodes. It authenticates as the first user. */
export function clusterTarget(cluster: Cluster, nodes: NodeControl): Target {
  const running = (): ClusterNode[] =>
    nodes.nodes.filter(({ port, state }) => port !== undefined && state === 'running');
  const properties = (): [string, string][] => [
    [
      'bootstrap.servers',
      running()
        .map(({ host, port }) => `${host}:${port}`)
        .join() || cluster.bootstrapServers,
    ],
    ...Object.entries(clientProperties(userAccess(cluster), 'PLAIN')),
  ];
  let route: Promise<NodeRoute> | undefined;
  const findRoute = async (): Promise<NodeRoute> => {
    const { routeOf } = await import('../http/client.ts');
    const client = await KafkaClient.create('admin', new Map(properties()));
    return routeOf(client).finally(() => client.close());
  };
  return {
    kind: 'cluster',
    nodes,
    cuts: cluster.cuts,
    idleSinceMs: cluster.idleSinceMs,
    forClients: () => ({ bootstrapServers: cluster.bootstrapServers, access: userAccess(cluster) }),
    clientProperties: properties,
    folder: () => cluster.layout.directory,
    brokers() {
      const { key } = readPermission(cluster.layout) ?? {};
      return running().map(({ id, host, port = 0 }) => {
        const reach = async () => {
          route ??= findRoute();
          return { address: { host, port }, route: await route, clock: cluster.clock };
        };
        return remoteBroker(id, reach, key);
      });
    },
  };
}
