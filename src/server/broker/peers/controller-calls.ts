import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { NodeChannel } from '../../../common/network/node-network.ts';
import type { PeerResult } from '../../../common/network/peer-connection.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../common/protocol/messages/19-create-topics.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../common/protocol/messages/44-incremental-alter-configs.ts';
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from '../../../common/protocol/messages/45-alter-partition-reassignments.ts';
import { alterPartitionRequest, alterPartitionResponse } from '../../../common/protocol/messages/56-alter-partition.ts';
import {
  brokerRegistrationRequest,
  brokerRegistrationResponse,
} from '../../../common/protocol/messages/62-broker-registration.ts';
import {
  brokerHeartbeatRequest,
  brokerHeartbeatResponse,
} from '../../../common/protocol/messages/63-broker-heartbeat.ts';
import {
  allocateProducerIdsRequest,
  allocateProducerIdsResponse,
} from '../../../common/protocol/messages/67-allocate-producer-ids.ts';
import {
  controllerRegistrationRequest,
  controllerRegistrationResponse,
} from '../../../common/protocol/messages/70-controller-registration.ts';
import {
  assignReplicasToDirsRequest,
  assignReplicasToDirsResponse,
} from '../../../common/protocol/messages/73-assign-replicas-to-dirs.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../common/protocol/schema.ts';
import type { ControllerApi } from '../../metadata/controller/controller-api.ts';

/** A request to the active controller: it is called directly in this process, or sent to another node. */
export interface ControllerCall<Q, P> {
  local(controller: ControllerApi, request: Q, reply: Callback<P>): void;
  remote(channel: NodeChannel, request: Q, timeoutMs: number, reply: Callback<P>): void;
}

const ALTER_PARTITION_VERSION = 3;

/** Converts a network result to the reply of a controller in this process. */
function controllerReply<P>(reply: Callback<P>, errorCodeOf: (response: P) => number) {
  return ({ response, error }: PeerResult<P>): void => {
    if (error !== undefined) {
      reply(error);
      return;
    }
    const code = errorCodeOf(response);
    reply(code === ErrorCode.NONE ? response : new KafkaError(errorNameOf(code)));
  };
}

/** Defines a call whose response has one error code for the whole request. */
export function controllerCall<Q extends Fields, P extends Fields>(
  request: MessageSchema<Q>,
  response: MessageSchema<P>,
  local: (controller: ControllerApi, request: DecodedFields<Q>, reply: Callback<InputFields<P>>) => void,
  errorCodeOf: (response: InputFields<P>) => number = topLevelErrorCode,
): ControllerCall<DecodedFields<Q>, InputFields<P>> {
  return {
    local,
    remote: (channel, body, timeoutMs, reply) =>
      channel.send(request, response, body as InputFields<Q>, timeoutMs, (result) =>
        controllerReply(reply, errorCodeOf)(result as PeerResult<InputFields<P>>),
      ),
  };
}

function topLevelErrorCode(response: object): number {
  return 'errorCode' in response && typeof response.errorCode === 'number' ? response.errorCode : ErrorCode.NONE;
}

// Some responses have no error code for the whole request: an inactive controller returns NOT_CONTROLLER for each element.
function errorCodeOfAll(results: readonly { readonly errorCode?: number | undefined }[] = []): number {
  const isNotController =
    results.length > 0 && results.every(({ errorCode }) => errorCode === ErrorCode.NOT_CONTROLLER);
  return isNotController ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE;
}

export const registerBroker = controllerCall(
  brokerRegistrationRequest,
  brokerRegistrationResponse,
  (controller, ...call) => controller.registerBroker(...call),
);
export const heartbeat = controllerCall(brokerHeartbeatRequest, brokerHeartbeatResponse, (controller, ...call) =>
  controller.heartbeat(...call),
);
export const registerController = controllerCall(
  controllerRegistrationRequest,
  controllerRegistrationResponse,
  (controller, ...call) => controller.registerController(...call),
);
export const alterPartition = controllerCall(
  alterPartitionRequest,
  alterPartitionResponse,
  (controller, request, reply) => controller.alterPartition(request, ALTER_PARTITION_VERSION, reply),
);
export const allocateProducerIds = controllerCall(
  allocateProducerIdsRequest,
  allocateProducerIdsResponse,
  (controller, ...call) => controller.allocateProducerIds(...call),
);
export const assignReplicasToDirs = controllerCall(
  assignReplicasToDirsRequest,
  assignReplicasToDirsResponse,
  (controller, ...call) => controller.assignReplicasToDirs(...call),
);
export const createTopics = controllerCall(
  createTopicsRequest,
  createTopicsResponse,
  (controller, request, reply) => controller.createTopics(request, { isForwarded: false }, reply),
  ({ topics }) => errorCodeOfAll(topics),
);
export const alterPartitionReassignments = controllerCall(
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
  (controller, ...call) => controller.alterPartitionReassignments(...call),
);
export const incrementalAlterConfigs = controllerCall(
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
  (controller, request, reply) =>
    controller.incrementalAlterConfigs(request, { isForwarded: false }, (responses) =>
      reply(responses instanceof KafkaError ? responses : { responses }),
    ),
  ({ responses }) => errorCodeOfAll(responses),
);
