import { asError } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Node } from '../../../common/network/connection.ts';
import { throwIfError } from '../../../common/network/errors.ts';
import { metadataRequest, metadataResponse } from '../../../common/protocol/messages/03-metadata.ts';
import {
  describeClusterRequest,
  describeClusterResponse,
} from '../../../common/protocol/messages/60-describe-cluster.ts';
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from '../../../common/protocol/messages/64-unregister-broker.ts';
import {
  unregisterControllerRequest,
  unregisterControllerResponse,
} from '../../../common/protocol/messages/94-unregister-controller.ts';
import type { KafkaClient } from '../../client.ts';
import type { CallOptions } from '../../types.ts';

export interface ClusterDescription {
  readonly clusterId: string;
  /** null when the controller is not known. */
  readonly controller: Node | null;
  readonly nodes: readonly (Node & { readonly isFenced: boolean })[];
  readonly authorizedOperations: number | undefined;
}

interface DescribeClusterOptions extends CallOptions {
  readonly includeAuthorizedOperations?: boolean;
  readonly includeFencedBrokers?: boolean;
}

const AUTHORIZED_OPERATIONS_OMITTED = -0x80000000;
const FIRST_VERSION_WITH_ENDPOINT_TYPE = 1;
const BROKERS = 1;
const CONTROLLERS = 2;

/**
 * The nodes of the cluster: brokers, or controllers when the client is connected to those. Uses DescribeCluster. If the
 * broker does not support it and fenced brokers are not requested, uses Metadata.
 */
export async function describeCluster(
  client: KafkaClient,
  options: DescribeClusterOptions = {},
): Promise<ClusterDescription> {
  try {
    return await describeByDescribeCluster(client, options);
  } catch (error) {
    const isUnsupported = error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION';
    if (!isUnsupported || client.config.usesControllers || options.includeFencedBrokers === true) throw error;
    return describeByMetadata(client, options);
  }
}

async function describeByDescribeCluster(
  client: KafkaClient,
  options: DescribeClusterOptions,
): Promise<ClusterDescription> {
  const response = await client.request({
    name: 'listNodes',
    node: 'any',
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: describeClusterRequest,
    response: describeClusterResponse,
    body: (_timeoutMs, version) => ({
      includeClusterAuthorizedOperations: options.includeAuthorizedOperations ?? false,
      // Version 0 has no endpoint type and lists only brokers.
      ...(version >= FIRST_VERSION_WITH_ENDPOINT_TYPE
        ? { endpointType: client.config.usesControllers ? CONTROLLERS : BROKERS }
        : {}),
      ...(options.includeFencedBrokers === true ? { includeFencedBrokers: true } : {}),
    }),
  });
  throwIfError(response.errorCode, response.errorMessage);
  const nodes = response.brokers.map(({ brokerId, host, port, rack, isFenced }) => ({
    id: brokerId,
    host,
    port,
    rack,
    isFenced,
  }));
  return clusterDescription(response.clusterId, response.controllerId, nodes, response.clusterAuthorizedOperations);
}

async function describeByMetadata(client: KafkaClient, options: DescribeClusterOptions): Promise<ClusterDescription> {
  const response = await client.request({
    name: 'listNodes',
    node: 'any',
    timeoutMs: options.timeoutMs,
    request: metadataRequest,
    response: metadataResponse,
    body: () =>
      options.includeAuthorizedOperations === true
        ? { topics: [], includeClusterAuthorizedOperations: true }
        : { topics: [] },
  });
  const nodes = response.brokers.map(({ nodeId, host, port, rack }) => ({
    id: nodeId,
    host,
    port,
    rack,
    isFenced: false,
  }));
  const { clusterId, controllerId, clusterAuthorizedOperations } = response;
  return clusterDescription(clusterId ?? '', controllerId, nodes, clusterAuthorizedOperations);
}

function clusterDescription(
  clusterId: string,
  controllerId: number,
  nodes: ClusterDescription['nodes'],
  operations: number,
): ClusterDescription {
  return {
    clusterId,
    controller: nodes.find((node) => node.id === controllerId) ?? null,
    nodes,
    authorizedOperations: operations === AUTHORIZED_OPERATIONS_OMITTED ? undefined : operations,
  };
}

const UNREGISTRATION = {
  node: 'any',
  servedByControllers: true,
  check: (response: { errorCode: number; errorMessage: string | null }) =>
    throwIfError(response.errorCode, response.errorMessage),
} as const;

/** Removes the registration of a broker that will not return. */
export async function unregisterBroker(
  client: KafkaClient,
  brokerId: number,
  options: CallOptions = {},
): Promise<void> {
  await client.request({
    ...UNREGISTRATION,
    name: 'unregisterBroker',
    timeoutMs: options.timeoutMs,
    request: unregisterBrokerRequest,
    response: unregisterBrokerResponse,
    body: () => ({ brokerId }),
  });
}

/** Removes the registration of a controller that will not return (new in Kafka 4.4). */
export async function unregisterController(client: KafkaClient, controllerId: number): Promise<void> {
  await client.request({
    ...UNREGISTRATION,
    name: 'unregisterController',
    request: unregisterControllerRequest,
    response: unregisterControllerResponse,
    body: () => ({ controllerId }),
  });
}

export interface NodeApiVersions {
  readonly node: Node;
  /** API key -> versions, in the order of the response. */
  readonly versions: ReadonlyMap<number, { readonly minVersion: number; readonly maxVersion: number }> | Error;
}

/** The API versions of every node, or the error when it cannot be reached; sorted by node id. */
export async function describeApiVersions(client: KafkaClient, options: CallOptions = {}): Promise<NodeApiVersions[]> {
  const { nodes } = await describeCluster(client, options);
  if (!client.metadata.isReady) client.metadata.updateNodes(null, -1, nodes);
  client.adoptBootstrapConnections();
  const sorted = nodes.toSorted((a, b) => a.id - b.id);
  return Promise.all(
    sorted.map(async (node) => {
      try {
        const { versions } = await client.network.connect(node);
        return { node, versions: versions.apiVersions };
      } catch (error) {
        return { node, versions: asError(error) };
      }
    }),
  );
}
