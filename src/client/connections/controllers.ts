import type { Connection } from '../../common/network/connection.ts';
import { throwIfError } from '../../common/network/errors.ts';
import { describeClusterRequest, describeClusterResponse } from '../../common/protocol/messages/60-describe-cluster.ts';
import type { KafkaClient } from '../client.ts';
import { CONTROLLER_ENDPOINT } from './cluster-guard.ts';

/** Reads the list of controllers from one of them (KIP-919). Clients of brokers use Metadata instead. */
export async function describeControllers(
  client: KafkaClient,
  connection: Connection,
  timeoutMs: number,
): Promise<void> {
  const response = await connection.send(
    describeClusterRequest,
    describeClusterResponse,
    { endpointType: CONTROLLER_ENDPOINT },
    { timeoutMs, minVersion: 1 },
  );
  throwIfError(response.errorCode, response.errorMessage);
  const nodes = response.brokers.map(({ brokerId, host, port, rack }) => ({ id: brokerId, host, port, rack }));
  client.metadata.updateNodes(response.clusterId, response.controllerId, nodes);
  client.adoptBootstrapConnections();
}
