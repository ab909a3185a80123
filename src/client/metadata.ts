import type { Uuid } from '../common/base/uuid.ts';
import { ZERO_UUID } from '../common/base/uuid.ts';
import type { Node } from '../common/network/connection.ts';
import { ErrorCode, errorNameOf } from '../common/protocol/error-codes.ts';
import type { MetadataResponse } from '../common/protocol/messages/03-metadata.ts';
import type { ClientConfig } from './client-config.ts';
import type { ClientEnvironment, LogEvent } from './environment.ts';

export const FIRST_VERSION_WITH_NULL_TOPICS = 1;
export const FIRST_VERSION_WITH_AUTO_TOPIC_CREATION = 4;

/** The body of a Metadata request. Older versions have no field for the creation of topics. */
export function metadataBody(
  topics: readonly { readonly name: string | null }[] | null,
  version: number,
  allowAutoTopicCreation = false,
) {
  return version >= FIRST_VERSION_WITH_AUTO_TOPIC_CREATION ? { topics, allowAutoTopicCreation } : { topics };
}

export interface PartitionMetadata {
  readonly partition: number;
  readonly errorCode: number;
  /** -1 when there is no leader. */
  readonly leaderId: number;
  /** -1 when not known. */
  readonly leaderEpoch: number;
  readonly replicaNodes: readonly number[];
  readonly isrNodes: readonly number[];
  readonly offlineReplicas: readonly number[];
}

export interface TopicMetadata {
  readonly name: string;
  readonly topicId: Uuid;
  readonly isInternal: boolean;
  readonly errorCode: number;
  /** Ordered by partition number. */
  readonly partitions: readonly PartitionMetadata[];
}

/** The client's current information about the cluster. */
export class ClusterMetadata {
  clusterId: string | null = null;
  /** -1 when not known. */
  controllerId = -1;
  brokers: ReadonlyMap<number, Node> = new Map();
  /** True when the client's owner keeps the topics up to date. Calls then try the known leaders first. */
  isRefreshedExternally = false;
  readonly topics = new Map<string, TopicMetadata>();
  readonly #namesById = new Map<Uuid, string>();

  get isReady(): boolean {
    return this.brokers.size > 0;
  }

  /** Stores a Metadata response. Topics that are not in the response stay unchanged. */
  update(response: MetadataResponse): void {
    this.updateNodes(
      response.clusterId,
      response.controllerId,
      response.brokers.map((broker) => ({
        id: broker.nodeId,
        host: broker.host,
        port: broker.port,
        rack: broker.rack,
      })),
    );
    for (const topic of response.topics) {
      if (topic.name === null) continue;
      const partitions = topic.partitions
        .map(({ partitionIndex, ...rest }) => ({ partition: partitionIndex, ...rest }))
        .sort((a, b) => a.partition - b.partition);
      const cached = this.topics.get(topic.name);
      const { name, topicId, isInternal, errorCode } = topic;
      const isSameTopic = cached?.topicId === topicId;
      const merged = isSameTopic ? partitions.map((p) => newerOf(p, cached.partitions[p.partition])) : partitions;
      this.topics.set(topic.name, { name, topicId, isInternal, errorCode, partitions: merged });
      if (topicId !== ZERO_UUID) this.#namesById.set(topicId, name);
    }
  }

  updateNodes(clusterId: string | null, controllerId: number, nodes: readonly Node[]): void {
    this.clusterId = clusterId;
    this.controllerId = controllerId;
    this.brokers = new Map(nodes.map((node) => [node.id, node]));
  }

  /** Stores a leader that came with a Produce or Fetch error (KIP-951). */
  updateLeader(
    topic: string,
    partition: number,
    leaderId: number,
    leaderEpoch: number,
    endpoint: Node | undefined,
  ): void {
    const known = this.topics.get(topic);
    const before = known?.partitions[partition];
    if (known === undefined || before === undefined || leaderId < 0 || leaderEpoch <= before.leaderEpoch) return;
    if (endpoint !== undefined && !this.brokers.has(leaderId)) {
      this.brokers = new Map([...this.brokers, [leaderId, endpoint]]);
    }
    const partitions = known.partitions.with(partition, { ...before, leaderId, leaderEpoch, errorCode: 0 });
    this.topics.set(topic, { ...known, partitions });
  }

  topicName(topicId: Uuid): string | undefined {
    return this.#namesById.get(topicId);
  }

  partition(topic: string, partition: number): PartitionMetadata | undefined {
    return this.topics.get(topic)?.partitions[partition];
  }

  /** The broker that leads a partition; undefined when there is none or it is not known. */
  leader(topic: string, partition: number): Node | undefined {
    const leaderId = this.partition(topic, partition)?.leaderId ?? -1;
    return this.brokers.get(leaderId);
  }
}

// The response of a broker that lags must not bring back an older leader (KIP-320).
function newerOf(received: PartitionMetadata, known: PartitionMetadata | undefined): PartitionMetadata {
  const isOlder = known !== undefined && received.leaderEpoch >= 0 && received.leaderEpoch < known.leaderEpoch;
  return isOlder ? known : received;
}

/** The subject of a warning about the errors of topics in a Metadata response. */
export function topicErrorsEvent(topics: readonly { readonly errorCode: number }[]): LogEvent {
  const isUnknown = topics.some(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  return isUnknown ? 'unknown-topics' : 'topic-errors';
}

/** Logs the errors of topics, as Kafka's producers and consumers do. The calls of its Admin client return them. */
export function warnAboutTopics(
  { config, environment }: { config: ClientConfig; environment: ClientEnvironment },
  response: MetadataResponse,
  correlationId: number,
): void {
  if (config.kind === 'admin') return;
  const errors = response.topics
    .filter((topic) => topic.errorCode !== 0)
    .map((topic) => `${topic.name ?? topic.topicId}=${errorNameOf(topic.errorCode)}`);
  if (errors.length === 0) return;
  const text = `The metadata response from the cluster reported a recoverable issue with correlation id ${correlationId} : {${errors.join(', ')}}`;
  const { logger } = environment;
  logger.warn(config.logPrefix + text, topicErrorsEvent(response.topics));
  const denied = response.topics.filter(({ errorCode }) => errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  if (denied.length === 0) return;
  const names = denied.map(({ name }) => name).join(', ');
  logger.error(`${config.logPrefix}Topic authorization failed for topics [${names}]`, undefined, 'topics-denied');
}
