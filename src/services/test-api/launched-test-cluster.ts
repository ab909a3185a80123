import { KafkaClient } from '../../client/index.ts';
import type { NodeConnectOptions } from '../../common/network/node-network.ts';
import { clientProperties } from '../../common/security/setup/client-settings.ts';
import type { Cluster } from '../../local/cluster/cluster.ts';
import type { ClusterNode, NodeControl } from '../../local/cluster/node-control.ts';
import { clientSecurityOf } from '../../local/cluster/security/access.ts';
import { readTestApiPermission } from '../../local/cluster/test-api-permission.ts';
import { remoteBroker } from './remote.ts';
import type { TestCluster } from './test-cluster.ts';

/** The TestCluster for the process that owns the cluster's nodes. It authenticates as the first user. */
export function launchedTestCluster(cluster: Cluster, nodes: NodeControl): TestCluster {
  const running = (): ClusterNode[] =>
    nodes.nodes.filter(({ port, state }) => port !== undefined && state === 'running');
  const properties = (): [string, string][] => [
    [
      'bootstrap.servers',
      running()
        .map(({ host, port }) => `${host}:${port}`)
        .join() || cluster.bootstrapServers,
    ],
    ...Object.entries(clientProperties(clientSecurityOf(cluster), 'PLAIN')),
  ];
  let connectOptions: Promise<NodeConnectOptions> | undefined;
  const findConnectOptions = async (): Promise<NodeConnectOptions> => {
    const { httpConnectOptionsOf } = await import('../../http/client.ts');
    const client = await KafkaClient.create('admin', new Map(properties()));
    return httpConnectOptionsOf(client).finally(() => client.close());
  };
  return {
    kind: 'cluster',
    nodes,
    networkPartitions: cluster.networkPartitions,
    idleSinceMs: cluster.idleSinceMs,
    connectionInfo: () => ({ bootstrapServers: cluster.bootstrapServers, access: clientSecurityOf(cluster) }),
    clientProperties: properties,
    directory: () => cluster.layout.directory,
    brokers() {
      const { key } = readTestApiPermission(cluster.layout) ?? {};
      return running().map(({ id, host, port = 0 }) => {
        const resolveEndpoint = async () => {
          connectOptions ??= findConnectOptions();
          return { address: { host, port }, route: await connectOptions, clock: cluster.clock };
        };
        return remoteBroker(id, resolveEndpoint, key);
      });
    },
  };
}
