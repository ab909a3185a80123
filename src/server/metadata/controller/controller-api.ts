import type { Callback } from '../../../common/base/callback.ts';
import type { CreateTopicsResponseInput } from '../../../common/protocol/messages/19-create-topics.ts';
import type { DeleteTopicsResponseInput } from '../../../common/protocol/messages/20-delete-topics.ts';
import type { CreateAclsRequest, CreateAclsResponseInput } from '../../../common/protocol/messages/30-create-acls.ts';
import type { DeleteAclsRequest, DeleteAclsResponseInput } from '../../../common/protocol/messages/31-delete-acls.ts';
import type { AlterConfigsRequest } from '../../../common/protocol/messages/33-alter-configs.ts';
import type { CreatePartitionsResponseInput } from '../../../common/protocol/messages/37-create-partitions.ts';
import type {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponseInput,
} from '../../../common/protocol/messages/38-create-delegation-token.ts';
import type { RenewDelegationTokenRequest } from '../../../common/protocol/messages/39-renew-delegation-token.ts';
import type { ExpireDelegationTokenRequest } from '../../../common/protocol/messages/40-expire-delegation-token.ts';
import type {
  ElectLeadersRequest,
  ElectLeadersResponseInput,
} from '../../../common/protocol/messages/43-elect-leaders.ts';
import type { IncrementalAlterConfigsRequest } from '../../../common/protocol/messages/44-incremental-alter-configs.ts';
import type {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponseInput,
} from '../../../common/protocol/messages/45-alter-partition-reassignments.ts';
import type {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponseInput,
} from '../../../common/protocol/messages/46-list-partition-reassignments.ts';
import type { AlterClientQuotasResponseInput } from '../../../common/protocol/messages/49-alter-client-quotas.ts';
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponseInput,
} from '../../../common/protocol/messages/51-alter-user-scram-credentials.ts';
import type {
  AlterPartitionRequest,
  AlterPartitionResponseInput,
} from '../../../common/protocol/messages/56-alter-partition.ts';
import type {
  UpdateFeaturesRequest,
  UpdateFeaturesResponseInput,
} from '../../../common/protocol/messages/57-update-features.ts';
import type {
  BrokerRegistrationRequest,
  BrokerRegistrationResponseInput,
} from '../../../common/protocol/messages/62-broker-registration.ts';
import type {
  BrokerHeartbeatRequest,
  BrokerHeartbeatResponseInput,
} from '../../../common/protocol/messages/63-broker-heartbeat.ts';
import type {
  AllocateProducerIdsRequest,
  AllocateProducerIdsResponseInput,
} from '../../../common/protocol/messages/67-allocate-producer-ids.ts';
import type { ControllerRegistrationRequest } from '../../../common/protocol/messages/70-controller-registration.ts';
import type {
  AssignReplicasToDirsRequest,
  AssignReplicasToDirsResponseInput,
} from '../../../common/protocol/messages/73-assign-replicas-to-dirs.ts';
import type { KafkaPrincipal } from '../../../common/security/principal.ts';
import {
  processBrokerHeartbeat,
  processBrokerRegistration,
  processControllerRegistration,
  processUnregisterBroker,
  processUnregisterController,
} from './brokers.ts';
import { type AlterResult, processIncrementalAlterConfigs, processLegacyAlterConfigs } from './config-changes.ts';
import { Controller } from './controller.ts';
import { processUpdateFeatures } from './feature-updates.ts';
import { processAlterPartition, processAssignReplicasToDirs } from './partitions/alter-partition.ts';
import { processElectLeaders } from './partitions/elections.ts';
import { listPartitionReassignments, processAlterPartitionReassignments } from './partitions/reassignments.ts';
import { processAllocateProducerIds } from './producer-ids.ts';
import { processCreateAcls, processDeleteAcls } from './security/acls.ts';
import { processCreateToken, type TokenExpiry, TokenRenewals } from './security/delegation-tokens.ts';
import {
  processAlterClientQuotas,
  processAlterUserScramCredentials,
  type QuotaAlterations,
} from './security/quotas-and-credentials.ts';
import { type PartitionCreations, processCreatePartitions } from './topics/new-partitions.ts';
import { processCreateTopics, processDeleteTopics, type TopicCreations, type TopicDeletions } from './topics/topics.ts';

/** The way in which a request reached the controller. */
export interface RequestOrigin {
  /** True when a broker has checked the request and forwarded it. */
  readonly isForwarded: boolean;
}
/** A response without fields. It only reports success. */
export type EmptyResponse = Record<string, never>;

/**
 * The controller, with one method for each request type. `reply` is called when the written records are committed; on a
 * node that is not the active controller it gets NOT_CONTROLLER. Responses contain the errors of individual topics,
 * partitions and resources, with Kafka's messages. A KafkaError as result means that the whole request failed.
 */
export class ControllerApi extends Controller {
  readonly #tokenRenewals = new TokenRenewals();

  createTopics(request: TopicCreations, origin: RequestOrigin, reply: Callback<CreateTopicsResponseInput>): void {
    const { isForwarded } = origin;
    this.runWriteOperation(
      'CreateTopics',
      (state) => processCreateTopics(state, request, isForwarded),
      reply,
      request.timeoutMs,
    );
  }

  deleteTopics(request: TopicDeletions, apiVersion: number, reply: Callback<DeleteTopicsResponseInput>): void {
    this.runWriteOperation(
      'DeleteTopics',
      (state) => processDeleteTopics(state, request, apiVersion),
      reply,
      request.timeoutMs,
    );
  }

  createPartitions(request: PartitionCreations, reply: Callback<CreatePartitionsResponseInput>): void {
    this.runWriteOperation(
      'CreatePartitions',
      (state) => processCreatePartitions(state, request),
      reply,
      request.timeoutMs,
    );
  }

  incrementalAlterConfigs(
    request: IncrementalAlterConfigsRequest,
    origin: RequestOrigin,
    reply: Callback<readonly AlterResult[]>,
  ): void {
    const { isForwarded } = origin;
    this.runWriteOperation(
      'IncrementalAlterConfigs',
      (state) => processIncrementalAlterConfigs(state, request, isForwarded),
      reply,
    );
  }

  legacyAlterConfigs(
    request: AlterConfigsRequest,
    origin: RequestOrigin,
    reply: Callback<readonly AlterResult[]>,
  ): void {
    const { isForwarded } = origin;
    this.runWriteOperation('AlterConfigs', (state) => processLegacyAlterConfigs(state, request, isForwarded), reply);
  }

  electLeaders(request: ElectLeadersRequest, reply: Callback<ElectLeadersResponseInput>): void {
    this.runWriteOperation('ElectLeaders', (state) => processElectLeaders(state, request), reply, request.timeoutMs);
  }

  alterPartitionReassignments(
    request: AlterPartitionReassignmentsRequest,
    reply: Callback<AlterPartitionReassignmentsResponseInput>,
  ): void {
    const operation = (state: Parameters<typeof processAlterPartitionReassignments>[0]) =>
      processAlterPartitionReassignments(state, request);
    this.runWriteOperation('AlterPartitionReassignments', operation, reply, request.timeoutMs);
  }

  listPartitionReassignments(
    request: ListPartitionReassignmentsRequest,
    reply: Callback<ListPartitionReassignmentsResponseInput>,
  ): void {
    this.runWriteOperation(
      'ListPartitionReassignments',
      ({ image }) => ({ records: [], response: listPartitionReassignments(image, request) }),
      reply,
      request.timeoutMs,
    );
  }

  updateFeatures(
    request: UpdateFeaturesRequest,
    apiVersion: number,
    reply: Callback<UpdateFeaturesResponseInput>,
  ): void {
    this.runWriteOperation(
      'UpdateFeatures',
      (state) => processUpdateFeatures(state, request, apiVersion),
      reply,
      request.timeoutMs,
    );
  }

  registerBroker(request: BrokerRegistrationRequest, reply: Callback<BrokerRegistrationResponseInput>): void {
    this.runWriteOperation('BrokerRegistration', (state) => processBrokerRegistration(state, request), reply);
  }

  heartbeat(request: BrokerHeartbeatRequest, reply: Callback<BrokerHeartbeatResponseInput>): void {
    this.runWriteOperation('BrokerHeartbeat', (state) => processBrokerHeartbeat(state, request), reply);
  }

  registerController(request: ControllerRegistrationRequest, reply: Callback<EmptyResponse>): void {
    this.runWriteOperation('ControllerRegistration', (state) => processControllerRegistration(state, request), reply);
  }

  unregisterBroker(brokerId: number, reply: Callback<EmptyResponse>): void {
    this.runWriteOperation('UnregisterBroker', (state) => processUnregisterBroker(state, brokerId), reply);
  }

  unregisterController(controllerId: number, reply: Callback<EmptyResponse>): void {
    this.runWriteOperation('UnregisterController', (state) => processUnregisterController(state, controllerId), reply);
  }

  alterPartition(
    request: AlterPartitionRequest,
    apiVersion: number,
    reply: Callback<AlterPartitionResponseInput>,
  ): void {
    this.runWriteOperation('AlterPartition', (state) => processAlterPartition(state, request, apiVersion), reply);
  }

  assignReplicasToDirs(request: AssignReplicasToDirsRequest, reply: Callback<AssignReplicasToDirsResponseInput>): void {
    this.runWriteOperation('AssignReplicasToDirs', (state) => processAssignReplicasToDirs(state, request), reply);
  }

  allocateProducerIds(request: AllocateProducerIdsRequest, reply: Callback<AllocateProducerIdsResponseInput>): void {
    this.runWriteOperation('AllocateProducerIds', (state) => processAllocateProducerIds(state, request), reply);
  }

  alterClientQuotas(request: QuotaAlterations, reply: Callback<AlterClientQuotasResponseInput>): void {
    this.runWriteOperation('AlterClientQuotas', (state) => processAlterClientQuotas(state, request), reply);
  }

  alterUserScramCredentials(
    request: AlterUserScramCredentialsRequest,
    reply: Callback<AlterUserScramCredentialsResponseInput>,
  ): void {
    this.runWriteOperation(
      'AlterUserScramCredentials',
      (state) => processAlterUserScramCredentials(state, request),
      reply,
    );
  }

  createToken(
    request: CreateDelegationTokenRequest,
    requester: KafkaPrincipal,
    reply: Callback<CreateDelegationTokenResponseInput>,
  ): void {
    this.runWriteOperation('CreateDelegationToken', (state) => processCreateToken(state, request, requester), reply);
  }

  renewToken(request: RenewDelegationTokenRequest, renewer: KafkaPrincipal, reply: Callback<TokenExpiry>): void {
    this.runWriteOperation(
      'RenewDelegationToken',
      (state) => this.#tokenRenewals.renew(state, request, renewer),
      reply,
    );
  }

  expireToken(request: ExpireDelegationTokenRequest, renewer: KafkaPrincipal, reply: Callback<TokenExpiry>): void {
    this.runWriteOperation(
      'ExpireDelegationToken',
      (state) => this.#tokenRenewals.expire(state, request, renewer),
      reply,
    );
  }

  createAcls(request: CreateAclsRequest, reply: Callback<CreateAclsResponseInput>): void {
    this.runWriteOperation('CreateAcls', (state) => processCreateAcls(state, request), reply);
  }

  deleteAcls(request: DeleteAclsRequest, reply: Callback<DeleteAclsResponseInput>): void {
    this.runWriteOperation('DeleteAcls', (state) => processDeleteAcls(state, request), reply);
  }
}
