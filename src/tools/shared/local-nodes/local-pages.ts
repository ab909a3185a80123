import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { type HttpTarget, routeOf } from '../../../http/client.ts';
import type { ToolIo } from '../tool.ts';
import { EXEC_CLUSTER_VARIABLE, runningNodes } from './running-nodes.ts';

/**
 * The pages of the cluster's brokers that ottla runs on this machine, with the TLS and the login of the client.
 * @param isOttla true when the caller knows that all brokers are ottla's
 */
export async function localBrokers(client: KafkaClient, io: ToolIo, isOttla = false): Promise<HttpTarget[]> {
  const { clusterId, nodes } = await describeCluster(client);
  const url = io.env['OTTLA_URL'];
  const isOfUrl = nodes.some(({ host, port }) => url?.replace(/\/$/, '').endsWith(`//${host}:${port}`));
  // The nodes of `ottla exec` and of the library leave no notes, so that the tools of other terminals do not take them.
  const running =
    isOttla || isOfUrl || io.env[EXEC_CLUSTER_VARIABLE] === clusterId
      ? nodes.map(({ id, host, port }) => ({ nodeId: id, bootstrapServers: `${host}:${port}` }))
      : runningNodes(io.env).filter((node) => node.clusterId === clusterId && node.roles.includes('broker'));
  if (running.length === 0) return [];
  const route = await routeOf(client);
  return running.flatMap(({ nodeId, bootstrapServers }) => {
    // Credentials go only to the listener that the client uses.
    const isPlain = client.config.securityProtocol === 'PLAINTEXT';
    const address = isPlain ? parseHostPort(bootstrapServers) : nodes.find(({ id }) => id === nodeId);
    return address === undefined
      ? []
      : [{ address, route, clock: io.clock, javaOptions: client.environment.javaOptions }];
  });
}
