/**
 * Metadata, key 3. v0: an empty topic list means all topics; replicas that are down are left out and
 * reported as REPLICA_NOT_AVAILABLE. v1: null means all topics. v4: allowAutoTopicCreation. v8: authorized operations
 * of topics. v8-10: authorized operations of the cluster. v10: topic ids in the response. v12: topic ids in the
 * request.
 *
 * The response waits until missing topics are created (the leniency `new-topic`). Kafka responds UNKNOWN_TOPIC_OR_PARTITION
 * at once; clients then wait longer than the creation takes, or give up.
 *
 * In KRaft every broker forwards requests to the controller, so controllerId is any live broker.
 */

import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  type MetadataRequest,
  type MetadataResponseInput,
  metadataRequest,
  metadataResponse,
} from '../../../common/protocol/messages/03-metadata.ts';
import type { TopicImage } from '../../metadata/metadata-image.ts';
import type { PartitionRegistration } from '../../metadata/partition-registration.ts';
import { defineHandler } from '../requests/handler.ts';
import { AUTHORIZED_OPERATIONS_OMITTED, checkedByHandler, partitionBy } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import { isValidTopicName } from './topic-names.ts';

type TopicResponse = NonNullable<MetadataResponseInput['topics']>[number];
type PartitionResponse = NonNullable<TopicResponse['partitions']>[number];

/** The number of partitions that a response lists in about one millisecond. */
const PARTITIONS_PER_MS = 500;
const FIRST_VERSION_WITH_NULL_FOR_ALL_TOPICS = 1;
const FIRST_VERSION_WITH_OFFLINE_REPLICAS = 1;
const FIRST_VERSION_WITH_TOPIC_IDS = 12;
const FIRST_VERSION_WITH_LISTENER_NOT_FOUND = 6;

const NO_TOPICS: ReadonlySet<string> = new Set();

export const metadata = defineHandler({
  request: metadataRequest,
  response: metadataResponse,
  versions: { min: 0, max: 13 },
  listeners: ['broker'],
  permissions: [
    checkedByHandler('DESCRIBE', 'TOPIC'),
    checkedByHandler('CREATE', 'TOPIC'),
    checkedByHandler('CREATE', 'CLUSTER'),
    checkedByHandler('DESCRIBE', 'CLUSTER'),
  ],
  estimatedProcessingMs({ image }, request, { apiVersion }) {
    const requested = requestedTopics(request, apiVersion);
    if (requested === null) return image.partitionCount / PARTITIONS_PER_MS;
    let count = requested.length;
    for (const { name, topicId } of requested) {
      count += (image.topic(name ?? '') ?? image.topicById(topicId))?.partitions.length ?? 0;
    }
    return count / PARTITIONS_PER_MS;
  },
  handle(services, request, context, reply) {
    validate(request, context.apiVersion);
    const call = new MetadataCall(services, request, context);
    const isWithinQuota = () => context.quotaMeter?.tryRecordMutation(services.config.number('num.partitions')) ?? true;
    const toCreate = call.topicsToCreate().filter(isWithinQuota);
    const respond = (): void => {
      const response = call.response();
      services.diagnostics.onMetadata(context, request, response, toCreate);
      reply(response);
    };
    // A leniency is an optional deviation in which ottla is more tolerant than Kafka.
    const { autoTopics, leniencies } = services;
    if (toCreate.length === 0) respond();
    else if (leniencies.has('new-topic')) autoTopics.create(toCreate, context.channel, respond);
    else {
      respond();
      autoTopics.createMissing(toCreate);
    }
  },
  errorResponse: (error, request, context) => ({
    errorCode: error.code,
    clusterId: null,
    topics: (request.topics ?? []).map(({ name, topicId }) => ({
      errorCode: error.code,
      name: name ?? (context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS ? null : ''),
      topicId,
    })),
  }),
});

/** The topics that the request names; null for all topics. */
function requestedTopics({ topics }: MetadataRequest, apiVersion: number): MetadataRequest['topics'] {
  return topics?.length === 0 && apiVersion < FIRST_VERSION_WITH_NULL_FOR_ALL_TOPICS ? null : topics;
}

function validate(request: MetadataRequest, apiVersion: number): void {
  if (apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS) return;
  for (const { name, topicId } of request.topics ?? []) {
    if (name === null) {
      throw new KafkaError('INVALID_REQUEST', `Topic name can not be null for version ${apiVersion}`);
    }
    if (topicId !== ZERO_UUID) {
      throw new KafkaError('INVALID_REQUEST', `Topic IDs are not supported in requests for version ${apiVersion}`);
    }
  }
}

class MetadataCall {
  readonly #services: BrokerServices;
  readonly #request: MetadataRequest;
  readonly #context: RequestContext;
  /** The missing topics that the client wants to create and may not. */
  #unauthorizedForCreate: ReadonlySet<string> = NO_TOPICS;

  constructor(services: BrokerServices, request: MetadataRequest, context: RequestContext) {
    this.#services = services;
    this.#request = request;
    this.#context = context;
  }

  /** The topics that do not exist and that the request wants to create and may create. */
  topicsToCreate(): string[] {
    const { config, image } = this.#services;
    const { topics, allowAutoTopicCreation } = this.#request;
    if (topics === null || !allowAutoTopicCreation || !config.boolean('auto.create.topics.enable')) return [];
    const names = new Set(topics.flatMap(({ name, topicId }) => (topicId === ZERO_UUID ? (name ?? '') : [])));
    const { access } = this.#context;
    const missing = [...names].filter(
      (name) => image.topic(name) === undefined && access.has('DESCRIBE', 'TOPIC', name),
    );
    const [allowed, denied] = partitionBy(missing, (name) => access.authorizeCreate(name));
    if (denied.length > 0) this.#unauthorizedForCreate = new Set(denied);
    return allowed.filter(isValidTopicName);
  }

  response(): MetadataResponseInput {
    const { cluster, clusterId } = this.#services;
    const brokers = cluster.aliveBrokers(this.#context);
    return {
      brokers,
      clusterId,
      controllerId: cluster.controllerId(brokers),
      topics: this.#topics(),
      clusterAuthorizedOperations: this.#request.includeClusterAuthorizedOperations
        ? this.#context.access.clusterAuthorizedOperations()
        : AUTHORIZED_OPERATIONS_OMITTED,
    };
  }

  #topics(): TopicResponse[] {
    const { image } = this.#services;
    const requested = requestedTopics(this.#request, this.#context.apiVersion);
    if (requested === null) {
      const visible = [...image.topics()].filter(({ name }) => this.#context.access.has('DESCRIBE', 'TOPIC', name));
      return visible.map((topic) => this.#describeTopic(topic));
    }
    const ids = new Set(requested.map(({ topicId }) => topicId).filter((id) => id !== ZERO_UUID));
    if (ids.size > 0) return this.#byIds(ids);
    return this.#byNames(new Set(requested.map(({ name }) => name ?? '')));
  }

  #byIds(ids: ReadonlySet<string>): TopicResponse[] {
    return [...ids].map((topicId) => {
      const topic = this.#services.image.topicById(topicId);
      if (topic !== undefined && this.#context.access.authorize('DESCRIBE', 'TOPIC', topic.name))
        return this.#describeTopic(topic);
      const errorCode = topic === undefined ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      return { errorCode, name: null, topicId };
    });
  }

  #byNames(names: ReadonlySet<string>): TopicResponse[] {
    const described: TopicResponse[] = [];
    const missing: TopicResponse[] = [];
    const denied: TopicResponse[] = [];
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    for (const name of names) {
      const topic = this.#services.image.topic(name);
      if (!this.#context.access.authorize('DESCRIBE', 'TOPIC', name)) denied.push({ errorCode, name });
      else if (this.#unauthorizedForCreate.has(name))
        missing.push({ errorCode, name, isInternal: INTERNAL_TOPICS.has(name) });
      else if (topic === undefined || topic.partitions.length === 0) missing.push(this.#missingTopic(name));
      else described.push(this.#describeTopic(topic));
    }
    return described.concat(missing, denied);
  }

  #missingTopic(name: string): TopicResponse {
    // Clients keep retrying an unknown topic, but fail fast on an invalid one.
    const isUnstorable = this.#request.allowAutoTopicCreation && this.#services.autoTopics.isUnstorable(name);
    return {
      errorCode:
        isValidTopicName(name) && !isUnstorable
          ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
          : ErrorCode.INVALID_TOPIC_EXCEPTION,
      name,
      isInternal: INTERNAL_TOPICS.has(name),
      topicAuthorizedOperations: this.#authorizedOperationsOn(name),
    };
  }

  #authorizedOperationsOn(topic: string): number {
    const isRequested = this.#request.includeTopicAuthorizedOperations;
    return isRequested ? this.#context.access.authorizedOperations('TOPIC', topic) : AUTHORIZED_OPERATIONS_OMITTED;
  }

  #describeTopic(topic: TopicImage): TopicResponse {
    return {
      name: topic.name,
      topicId: topic.id,
      isInternal: INTERNAL_TOPICS.has(topic.name),
      partitions: topic.partitions.map((partition, index) => this.#partition(index, partition)),
      topicAuthorizedOperations: this.#authorizedOperationsOn(topic.name),
    };
  }

  #partition(index: number, partition: PartitionRegistration): PartitionResponse {
    const { cluster } = this.#services;
    const context = this.#context;
    const showsAliveOnly = context.apiVersion < FIRST_VERSION_WITH_OFFLINE_REPLICAS;
    const replicaNodes = showsAliveOnly ? cluster.filterAlive(partition.replicas, context) : partition.replicas;
    const isrNodes = showsAliveOnly ? cluster.filterAlive(partition.isr, context) : partition.isr;
    const leader = cluster.hasListener(partition.leader, context);
    const isIncomplete = replicaNodes.length < partition.replicas.length || isrNodes.length < partition.isr.length;
    const errorCode = leader
      ? isIncomplete
        ? ErrorCode.REPLICA_NOT_AVAILABLE
        : 0
      : this.#services.image.brokers.has(partition.leader) &&
          context.apiVersion >= FIRST_VERSION_WITH_LISTENER_NOT_FOUND
        ? ErrorCode.LISTENER_NOT_FOUND
        : ErrorCode.LEADER_NOT_AVAILABLE;
    return {
      errorCode,
      partitionIndex: index,
      leaderId: leader ? partition.leader : -1,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes,
      isrNodes,
      offlineReplicas: cluster.offlineReplicas(partition, context),
    };
  }
}
