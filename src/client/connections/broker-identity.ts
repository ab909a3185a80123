/** Finds out whether the address of a broker leads to that broker. Metadata does not say who has sent it. */
import { safeLine } from '../../common/base/text/escape.ts';
import type { Connection, Node } from '../../common/network/connection.ts';
import { FIRST_VERSION_WITH_NODE_ID, softwareFields } from '../../common/network/negotiation.ts';
import { hostPortText, type Tunnel, tunnelText, tunnelTo } from '../../common/network/tunnels.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../common/protocol/messages/18-api-versions.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../common/protocol/messages/32-describe-configs.ts';
import type { ClusterMetadata } from '../metadata.ts';

const BROKER_RESOURCE = 4;

export const WRONG_BROKER_HINT =
  'Each broker needs its own address: forward one port to each pod, not to their service, and check the order in --connect-to';

/** Describes the tunnel or address of a broker, for use in messages. */
export function routeText(advertised: Node, tunnels: readonly Tunnel[]): string {
  const local = tunnelTo(tunnels, advertised);
  return safeLine(
    local ? `the tunnel ${tunnelText({ advertised, local })}` : `the address ${hostPortText(advertised)}`,
  );
}

export function wrongBrokerText(broker: Node, tunnels: readonly Tunnel[]): string {
  return `${routeText(broker, tunnels)} does not lead to broker ${broker.id}, but to another broker`;
}

/**
 * True when the peer says that it is not this broker. Kafka 4.4 compares the ids in ApiVersions (KIP-1242), with SASL only after
 * authentication. An older broker rejects the request for another one's configs, if the user may describe the cluster's configs.
 */
export async function isOtherBroker(
  connection: Connection,
  nodeId: number,
  { clusterId, brokers }: Pick<ClusterMetadata, 'clusterId' | 'brokers'>,
  timeoutMs: number,
): Promise<boolean> {
  const { versions } = connection;
  if (clusterId && versions.requestVersion >= FIRST_VERSION_WITH_NODE_ID) {
    const body = { ...softwareFields(connection), clusterId, nodeId };
    const { errorCode } = await connection.send(apiVersionsRequest, apiVersionsResponse, body, { timeoutMs });
    return errorCode === ErrorCode.REBOOTSTRAP_REQUIRED;
  }
  const maxVersion = versions.apiVersions.get(describeConfigsRequest.apiKey)?.maxVersion ?? -1;
  if (maxVersion < describeConfigsRequest.versions.min) return false;
  const describe = async (ids: number[]): Promise<number[]> => {
    const resources = ids.map((id) => ({
      resourceType: BROKER_RESOURCE,
      resourceName: String(id),
      configurationKeys: ['broker.id'],
    }));
    const { results } = await connection.send(
      describeConfigsRequest,
      describeConfigsResponse,
      { resources },
      { timeoutMs },
    );
    return results.map(({ errorCode }) => errorCode);
  };
  if (!(await describe([nodeId])).includes(ErrorCode.INVALID_REQUEST)) return false;
  // Some services reject the request for every broker.
  return (await describe([...brokers.keys()])).includes(ErrorCode.NONE);
}
