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
  decideBrokerHeartbeat,
  decideBrokerRegistration,
  decideControllerRegistration,
  decideUnregisterBroker,
  decideUnregisterController,
} from './brokers.ts';
import { type AlterResult, decideIncrementalAlterConfigs, decideLegacyAlterConfigs } from './config-changes.ts';
import { Controller } from './controller.ts';
import { decideUpdateFeatures } from './feature-updates.ts';
import { decideAlterPartition, decideAssignReplicasToDirs } from './partitions/alter-partition.ts';
import { decideElectLeaders } from './partitions/elections.ts';
import { decideAlterPartitionReassignments, listPartitionReassignments } from './partitions/reassignments.ts';
import { decideAllocateProducerIds } from './producer-ids.ts';
import { decideCreateAcls, decideDeleteAcls } from './security/acls.ts';
import { decideCreateToken, type TokenExpiry, TokenRenewals } from './security/delegation-tokens.ts';
import {
  decideAlterClientQuotas,
  decideAlterUserScramCredentials,
  type QuotaAlterations,
} from './security/quotas-and-credentials.ts';
import { decideCreatePartitions, type PartitionCreations } from './topics/new-partitions.ts';
import { decideCreateTopics, decideDeleteTopics, type TopicCreations, type TopicDeletions } from './topics/topics.ts';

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
    this.handle('CreateTopics', (state) => decideCreateTopics(state, request, isForwarded), reply, request.timeoutMs);
  }

  deleteTopics(request: TopicDeletions, apiVersion: number, reply: Callback<DeleteTopicsResponseInput>): void {
    this.handle('DeleteTopics', (state) => decideDeleteTopics(state, request, apiVersion), reply, request.timeoutMs);
  }

  createPartitions(request: PartitionCreations, reply: Callback<CreatePartitionsResponseInput>): void {
    this.handle('CreatePartitions', (state) => decideCreatePartitions(state, request), reply, request.timeoutMs);
  }

  incrementalAlterConfigs(
    request: IncrementalAlterConfigsRequest,
    origin: RequestOrigin,
    reply: Callback<readonly AlterResult[]>,
  ): void {
    const { isForwarded } = origin;
    this.handle(
      'IncrementalAlterConfigs',
      (state) => decideIncrementalAlterConfigs(state, request, isForwarded),
      reply,
    );
  }

  legacyAlterConfigs(
    request: AlterConfigsRequest,
    origin: RequestOrigin,
    reply: Callback<readonly AlterResult[]>,
  ): void {
    const { isForwarded } = origin;
    this.handle('AlterConfigs', (state) => decideLegacyAlterConfigs(state, request, isForwarded), reply);
  }

  electLeaders(request: ElectLeadersRequest, reply: Callback<ElectLeadersResponseInput>): void {
    this.handle('ElectLeaders', (state) => decideElectLeaders(state, request), reply, request.timeoutMs);
  }

  alterPartitionReassignments(
    request: AlterPartitionReassignmentsRequest,
    reply: Callback<AlterPartitionReassignmentsResponseInput>,
  ): void {
    const decide = (state: Parameters<typeof decideAlterPartitionReassignments>[0]) =>
      decideAlterPartitionReassignments(state, request);
    this.handle('AlterPartitionReassignments', decide, reply, request.timeoutMs);
  }

  listPartitionReassignments(
    request: ListPartitionReassignmentsRequest,
    reply: Callback<ListPartitionReassignmentsResponseInput>,
  ): void {
    this.handle(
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
    this.handle(
      'UpdateFeatures',
      (state) => decideUpdateFeatures(state, request, apiVersion),
      reply,
      request.timeoutMs,
    );
  }

  registerBroker(request: BrokerRegistrationRequest, reply: Callback<BrokerRegistrationResponseInput>): void {
    this.handle('BrokerRegistration', (state) => decideBrokerRegistration(state, request), reply);
  }

  heartbeat(request: BrokerHeartbeatRequest, reply: Callback<BrokerHeartbeatResponseInput>): void {
    this.handle('BrokerHeartbeat', (state) => decideBrokerHeartbeat(state, request), reply);
  }

  registerController(request: ControllerRegistrationRequest, reply: Callback<EmptyResponse>): void {
    this.handle('ControllerRegistration', (state) => decideControllerRegistration(state, request), reply);
  }

  unregisterBroker(brokerId: number, reply: Callback<EmptyResponse>): void {
    this.handle('UnregisterBroker', (state) => decideUnregisterBroker(state, brokerId), reply);
  }

  unregisterController(controllerId: number, reply: Callback<EmptyResponse>): void {
    this.handle('UnregisterController', (state) => decideUnregisterController(state, controllerId), reply);
  }

  alterPartition(
    request: AlterPartitionRequest,
    apiVersion: number,
    reply: Callback<AlterPartitionResponseInput>,
  ): void {
    this.handle('AlterPartition', (state) => decideAlterPartition(state, request, apiVersion), reply);
  }

  assignReplicasToDirs(request: AssignReplicasToDirsRequest, reply: Callback<AssignReplicasToDirsResponseInput>): void {
    this.handle('AssignReplicasToDirs', (state) => decideAssignReplicasToDirs(state, request), reply);
  }

  allocateProducerIds(request: AllocateProducerIdsRequest, reply: Callback<AllocateProducerIdsResponseInput>): void {
    this.handle('AllocateProducerIds', (state) => decideAllocateProducerIds(state, request), reply);
  }

  alterClientQuotas(request: QuotaAlterations, reply: Callback<AlterClientQuotasResponseInput>): void {
    this.handle('AlterClientQuotas', (state) => decideAlterClientQuotas(state, request), reply);
  }

  alterUserScramCredentials(
    request: AlterUserScramCredentialsRequest,
    reply: Callback<AlterUserScramCredentialsResponseInput>,
  ): void {
    this.handle('AlterUserScramCredentials', (state) => decideAlterUserScramCredentials(state, request), reply);
  }

  createToken(
    request: CreateDelegationTokenRequest,
    requester: KafkaPrincipal,
    reply: Callback<CreateDelegationTokenResponseInput>,
  ): void {
    this.handle('CreateDelegationToken', (state) => decideCreateToken(state, request, requester), reply);
  }

  renewToken(request: RenewDelegationTokenRequest, renewer: KafkaPrincipal, reply: Callback<TokenExpiry>): void {
    this.handle('RenewDelegationToken', (state) => this.#tokenRenewals.renew(state, request, renewer), reply);
  }

  expireToken(request: ExpireDelegationTokenRequest, renewer: KafkaPrincipal, reply: Callback<TokenExpiry>): void {
    this.handle('ExpireDelegationToken', (state) => this.#tokenRenewals.expire(state, request, renewer), reply);
  }

  createAcls(request: CreateAclsRequest, reply: Callback<CreateAclsResponseInput>): void {
    this.handle('CreateAcls', (state) => decideCreateAcls(state, request), reply);
  }

  deleteAcls(request: DeleteAclsRequest, reply: Callback<DeleteAclsResponseInput>): void {
    this.handle('DeleteAcls', (state) => decideDeleteAcls(state, request), reply);
  }
}
