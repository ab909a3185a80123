/**
 * FindCoordinator, key 10: finds the broker that coordinates a group, a transactional id or a share partition. The
 * first request creates the coordinator's topic and, unlike Kafka, waits for it if the leniency `new-coordinator` is
 * on. The error is COORDINATOR_NOT_AVAILABLE while the key's partition has no leader.
 *
 * v1: key types (0 group, 1 transaction, 2 share). v4: several keys. v6: share coordinators (KIP-932); older versions
 * get INVALID_REQUEST.
 */

import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC } from '../../../common/base/internal-topics.ts';
import { coordinatorPartition } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { isUuid } from '../../../common/base/uuid.ts';
import { ErrorCode, errorInfo, errorNameOf } from '../../../common/protocol/error-codes.ts';
import {
  type FindCoordinatorRequest,
  type FindCoordinatorResponseInput,
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../common/protocol/messages/10-find-coordinator.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

const FIRST_BATCHED_VERSION = 4;
const FIRST_VERSION_WITH_SHARE_GROUPS = 6;
const LOG_OPEN_TIMEOUT_MS = 5000;

const TOPIC_BY_KEY_TYPE = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC];

interface Coordinator {
  readonly errorCode: number;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

export const findCoordinator = defineHandler({
  request: findCoordinatorRequest,
  response: findCoordinatorResponse,
  versions: { min: 0, max: 6 },
  listeners: ['broker'],
  permissions: [
    checkedByHandler('DESCRIBE', 'GROUP'),
    checkedByHandler('DESCRIBE', 'TRANSACTIONAL_ID'),
    checkedByHandler('CLUSTER_ACTION', 'CLUSTER'),
  ],
  handle(services, request, context, reply) {
    const respond = (): void => reply(responseTo(services, request, context));
    const topic = TOPIC_BY_KEY_TYPE[request.keyType];
    const keys = context.apiVersion >= FIRST_BATCHED_VERSION ? request.coordinatorKeys : [request.key];
    // A client without any permission must not create the coordinator's topic.
    if (topic === undefined || keys.every((key) => keyErrorOf(topic, key, context) !== undefined)) {
      respond();
      return;
    }
    // Until the log is open, this broker would respond to the client's next request with NOT_COORDINATOR.
    const respondAfterLogs = (): void =>
      services.replicaManager.awaitLogs(topic, LOG_OPEN_TIMEOUT_MS, context.channel, respond);
    if (services.image.topic(topic) !== undefined) respondAfterLogs();
    else if (services.leniencies.has('new-coordinator'))
      services.autoTopics.create([topic], context.channel, respondAfterLogs);
    else {
      respond();
      services.autoTopics.createMissing([topic]);
    }
  },
  errorResponse(error, request, context) {
    const failed = { ...noCoordinator(error.code), errorMessage: errorInfo(error.code).message };
    if (context.apiVersion < FIRST_BATCHED_VERSION) return failed;
    return { coordinators: request.coordinatorKeys.map((key) => ({ key, ...failed })) };
  },
});

function responseTo(
  services: BrokerServices,
  request: FindCoordinatorRequest,
  context: RequestContext,
): FindCoordinatorResponseInput {
  if (context.apiVersion >= FIRST_BATCHED_VERSION) {
    const { coordinatorKeys } = request;
    return { coordinators: coordinatorKeys.map((key) => ({ key, ...coordinatorOf(services, request, key, context) })) };
  }
  const coordinator = coordinatorOf(services, request, request.key, context);
  // Kafka sets the message even when there is no error.
  const { message } = errorInfo(errorNameOf(coordinator.errorCode));
  return { errorMessage: message ?? 'NONE', ...coordinator };
}

function coordinatorOf(
  services: BrokerServices,
  request: FindCoordinatorRequest,
  key: string,
  context: RequestContext,
): Coordinator {
  const topic = TOPIC_BY_KEY_TYPE[request.keyType];
  if (topic === undefined) {
    throw new KafkaError('INVALID_REQUEST', `Unknown coordinator type received: ${request.keyType}`);
  }
  const keyError = keyErrorOf(topic, key, context);
  if (keyError !== undefined) return noCoordinator(keyError);
  const partition = coordinatorPartition(key, services.kraft.coordinatorPartitions.countOf(topic) ?? 1);
  const leader = services.image.topic(topic)?.partitions[partition]?.leader ?? -1;
  const node = leader === -1 ? undefined : services.cluster.aliveBroker(leader, context);
  if (node === undefined) return noCoordinator(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const isOneKey = request.coordinatorKeys.length <= 1;
  if (leader === services.nodeId && isOneKey) services.diagnostics.onCoordinatorFound(context, node);
  return { errorCode: ErrorCode.NONE, nodeId: node.nodeId, host: node.host, port: node.port };
}

function keyErrorOf(topic: string, key: string, { access, apiVersion }: RequestContext): number | undefined {
  if (topic === OFFSETS_TOPIC) {
    return access.authorize('DESCRIBE', 'GROUP', key) ? undefined : ErrorCode.GROUP_AUTHORIZATION_FAILED;
  }
  if (topic === TRANSACTIONS_TOPIC) {
    return access.authorize('DESCRIBE', 'TRANSACTIONAL_ID', key)
      ? undefined
      : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  }
  if (apiVersion < FIRST_VERSION_WITH_SHARE_GROUPS) return ErrorCode.INVALID_REQUEST;
  access.require('CLUSTER_ACTION', 'CLUSTER');
  return isShareKey(key) ? undefined : ErrorCode.INVALID_REQUEST;
}

// The key of a share coordinator is `group:topicId:partition`. The name of the group may contain colons.
function isShareKey(key: string): boolean {
  const [, topicId = '', partition = ''] = /^.+:([^:]+):(-?\d+)$/.exec(key) ?? [];
  return isUuid(topicId) && Number.isSafeInteger(Number(partition));
}

function noCoordinator(errorCode: number): Coordinator {
  return { errorCode, nodeId: -1, host: '', port: -1 };
}
