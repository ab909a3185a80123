/**
 * DescribeCluster, key 60: the nodes of the cluster. v1: endpointType, which must match the listener
 * (KIP-919). v2: fenced brokers, if the request wants them (KIP-1073).
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  type DescribeClusterRequest,
  describeClusterRequest,
  describeClusterResponse,
} from '../../../common/protocol/messages/60-describe-cluster.ts';
import { defineHandler } from '../requests/handler.ts';
import { AUTHORIZED_OPERATIONS_OMITTED, checkedByHandler } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

const FIRST_VERSION_WITH_ENDPOINT_TYPE = 1;
const BROKERS = 1;
const CONTROLLERS = 2;

export const describeCluster = defineHandler({
  request: describeClusterRequest,
  response: describeClusterResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker', 'controller'],
  permissions: [checkedByHandler('DESCRIBE', 'CLUSTER'), checkedByHandler('ALTER', 'CLUSTER')],
  handle(services, request, context, reply) {
    const { cluster, clusterId } = services;
    const endpointType = context.listener.type === 'broker' ? BROKERS : CONTROLLERS;
    // Kafka asks for ALTER here, so that only administrators learn the addresses of controllers (KIP-919).
    if (endpointType === CONTROLLERS) context.access.require('ALTER', 'CLUSTER');
    checkEndpointType(request, context, endpointType);
    const brokers =
      endpointType === BROKERS ? brokerNodes(services, request, context) : controllerNodes(services, context);
    reply({
      endpointType,
      clusterId,
      controllerId:
        endpointType === BROKERS
          ? cluster.controllerId(cluster.aliveBrokers(context))
          : activeController(services, brokers),
      brokers,
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? context.access.clusterAuthorizedOperations()
        : AUTHORIZED_OPERATIONS_OMITTED,
    });
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
});

function checkEndpointType(request: DescribeClusterRequest, context: RequestContext, expected: number): void {
  const requestedType = request.endpointType;
  if (requestedType === expected) return;
  const predatesEndpointType = context.apiVersion < FIRST_VERSION_WITH_ENDPOINT_TYPE;
  if (requestedType !== BROKERS && requestedType !== CONTROLLERS) {
    const name = predatesEndpointType ? 'INVALID_REQUEST' : 'UNSUPPORTED_ENDPOINT_TYPE';
    throw new KafkaError(name, `Unsupported endpoint type ${requestedType}`);
  }
  const nameOf = (type: number): string => (type === BROKERS ? 'BROKER' : 'CONTROLLER');
  throw new KafkaError(
    predatesEndpointType ? 'INVALID_REQUEST' : 'MISMATCHED_ENDPOINT_TYPE',
    `The request was sent to an endpoint of type ${nameOf(expected)}, but we wanted an endpoint of type ${nameOf(requestedType)}`,
  );
}

function brokerNodes(services: BrokerServices, request: DescribeClusterRequest, context: RequestContext) {
  const brokers = [...services.image.brokers.values()].sort((a, b) => a.id - b.id);
  return brokers.flatMap((broker) => {
    if (broker.fenced && !request.includeFencedBrokers) return [];
    const node = services.cluster.node(broker, context);
    if (node === undefined) return [];
    return [{ brokerId: node.nodeId, host: node.host, port: node.port, rack: node.rack, isFenced: broker.fenced }];
  });
}

function controllerNodes(services: BrokerServices, context: RequestContext) {
  return [...services.image.controllers.values()].flatMap(({ id, listeners }) => {
    const endpoint = listeners.find(({ name }) => name === context.listener.name);
    return endpoint === undefined ? [] : [{ brokerId: id, host: endpoint.host, port: endpoint.port }];
  });
}

function activeController(services: BrokerServices, nodes: readonly { readonly brokerId: number }[]): number {
  const { leaderId } = services.kraft.raft.leaderAndEpoch;
  return nodes.some(({ brokerId }) => brokerId === leaderId) ? (leaderId ?? -1) : -1;
}
