import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import { METADATA_VERSION, MIN_METADATA_VERSION } from '../../common/configs/features.ts';
import { MetadataDelta } from './metadata-delta.ts';
import { type MetadataRecord, type MetadataRecordBody, metadataRecord } from './metadata-record.ts';
import {
  changedPartition,
  type PartitionRegistration,
  partitionFromRecord,
  partitionToRecord,
  withoutElr,
} from './partition-registration.ts';
import {
  type BrokerRegistration,
  brokerFromRecord,
  brokerToRecord,
  type ControllerRegistration,
  changedBroker,
  checkEpoch,
  controllerFromRecord,
  controllerToRecord,
} from './registrations.ts';
import { SecurityImage } from './security-image.ts';
import { unifyCollisionCharacters } from './topic-name.ts';

/** A topic and its partitions; the index is the partition's number. */
export interface TopicImage {
  readonly name: string;
  readonly id: Uuid;
  readonly partitions: readonly PartitionRegistration[];
}

/** A read-only view of the topics and nodes of an image. */
export type MetadataReader = Pick<
  MetadataImage,
  'topic' | 'topicById' | 'topics' | 'topicCount' | 'partitionCount' | 'partition' | 'brokers' | 'controllers'
>;

interface MutableTopic extends TopicImage {
  readonly partitions: PartitionRegistration[];
}

/** Resource types of configs, with the numbers of Kafka's protocol. */
export const RESOURCE_TOPIC = 2;
export const RESOURCE_BROKER = 4;
export const RESOURCE_BROKER_LOGGER = 8;
export const RESOURCE_CLIENT_METRICS = 16;
export const RESOURCE_GROUP = 32;

const NO_CONFIGS: ReadonlyMap<string, string> = new Map();

/**
 * The state of a cluster: the result of all metadata records. Only `apply` changes it. Partitions, brokers and
 * controllers are immutable objects, so callers can keep and compare them.
 */
export class MetadataImage {
  #topicsByName = new Map<string, MutableTopic>();
  #topicsById = new Map<Uuid, MutableTopic>();
  #partitionCount = 0;
  /** Topic id -> the number of its partitions that their preferred replica does not lead, if there are any. */
  #imbalancedCounts = new Map<Uuid, number>();
  /** The names of all topics by {@link similarNameKey}; made when it is first needed. */
  #similarNames: Map<string, readonly string[]> | undefined;
  #brokers = new Map<number, BrokerRegistration>();
  #controllers = new Map<number, ControllerRegistration>();
  /** Resource type -> resource name -> config name -> value. */
  #configs = new Map<number, Map<string, Map<string, string>>>();
  #features = new Map<string, number>();
  #nextProducerId = 0;
  #security = new SecurityImage();

  topic(name: string): TopicImage | undefined {
    return this.#topicsByName.get(name);
  }

  topicById(id: Uuid): TopicImage | undefined {
    return this.#topicsById.get(id);
  }

  /** All topics, in the order of their creation. */
  topics(): IterableIterator<TopicImage> {
    return this.#topicsById.values();
  }

  /** The topics with a partition that has no leader, or another leader than its preferred replica. */
  *imbalancedTopics(): IterableIterator<TopicImage> {
    for (const id of this.#imbalancedCounts.keys()) yield this.#topicOrThrow(id);
  }

  /** The names of the topics that differ from `name` at most in letter case, periods and underscores. */
  similarNames(name: string): readonly string[] {
    if (this.#similarNames === undefined) {
      this.#similarNames = new Map();
      for (const topicName of this.#topicsByName.keys()) this.#updateSimilarNames(topicName, true);
    }
    return this.#similarNames.get(similarNameKey(name)) ?? [];
  }

  #updateSimilarNames(name: string, exists: boolean): void {
    if (this.#similarNames === undefined) return;
    const others = this.similarNames(name).filter((other) => other !== name);
    const names = exists ? [...others, name] : others;
    if (names.length === 0) this.#similarNames.delete(similarNameKey(name));
    else this.#similarNames.set(similarNameKey(name), names);
  }

  get topicCount(): number {
    return this.#topicsById.size;
  }

  get partitionCount(): number {
    return this.#partitionCount;
  }

  partition(topicId: Uuid, partition: number): PartitionRegistration | undefined {
    return this.#topicsById.get(topicId)?.partitions[partition];
  }

  /** Brokers by id. */
  get brokers(): ReadonlyMap<number, BrokerRegistration> {
    return this.#brokers;
  }

  /** Controllers by id. */
  get controllers(): ReadonlyMap<number, ControllerRegistration> {
    return this.#controllers;
  }

  /** The configs that are set on one resource. The broker name `` stands for the default of all brokers. */
  configs(resourceType: number, resourceName: string): ReadonlyMap<string, string> {
    return this.#configs.get(resourceType)?.get(resourceName) ?? NO_CONFIGS;
  }

  /** Type and name of every resource that has a config. */
  *configuredResources(): IterableIterator<[type: number, name: string]> {
    for (const [type, resources] of this.#configs) for (const name of resources.keys()) yield [type, name];
  }

  /** Finalised feature levels, including metadata.version. A feature with level 0 is absent. */
  get features(): ReadonlyMap<string, number> {
    return this.#features;
  }

  /** The finalised level of a feature, 0 when it has none. */
  featureLevel(name: string): number {
    return this.#features.get(name) ?? 0;
  }

  /** The level of metadata.version; the lowest supported level while it is not set. */
  get metadataVersion(): number {
    return this.#features.get(METADATA_VERSION) ?? MIN_METADATA_VERSION;
  }

  /** The next producer id to allocate. */
  get nextProducerId(): number {
    return this.#nextProducerId;
  }

  /** Client quotas, SCRAM credentials, ACLs and delegation tokens. */
  get security(): SecurityImage {
    return this.#security;
  }

  /** True when no record was applied yet. */
  get isEmpty(): boolean {
    return this.#features.size === 0 && this.#brokers.size === 0 && this.#topicsById.size === 0;
  }

  /** An independent copy. */
  clone(): MetadataImage {
    const copy = new MetadataImage();
    copy.copyFrom(this);
    return copy;
  }

  /** Replaces this image's state with a copy of another's. */
  copyFrom(other: MetadataImage): void {
    this.#topicsById = new Map();
    this.#topicsByName = new Map();
    for (const topic of other.#topicsById.values()) {
      const copy = { ...topic, partitions: topic.partitions.slice() };
      this.#topicsById.set(topic.id, copy);
      this.#topicsByName.set(topic.name, copy);
    }
    this.#partitionCount = other.#partitionCount;
    this.#imbalancedCounts = new Map(other.#imbalancedCounts);
    this.#similarNames = undefined;
    this.#brokers = new Map(other.#brokers);
    this.#controllers = new Map(other.#controllers);
    this.#configs = new Map();
    for (const [type, resources] of other.#configs) {
      const copy = new Map<string, Map<string, string>>();
      for (const [name, configs] of resources) copy.set(name, new Map(configs));
      this.#configs.set(type, copy);
    }
    this.#features = new Map(other.#features);
    this.#nextProducerId = other.#nextProducerId;
    this.#security = other.#security.clone();
  }

  /**
   * Applies one record and adds what it changed to `delta`. Transaction records change nothing here: MetadataLoader
   * buffers the records of a transaction until it ends. Throws KafkaError UNKNOWN_SERVER_ERROR when the record
   * contradicts the state, which never happens with a correct log.
   */
  apply(record: MetadataRecord, delta: MetadataDelta = new MetadataDelta()): void {
    switch (record.type) {
      case 'TopicRecord':
        this.#applyTopic(record.body, delta);
        return;
      case 'PartitionRecord':
        this.#applyPartition(record.body, delta);
        return;
      case 'PartitionChangeRecord':
        this.#applyPartitionChange(record.body, delta);
        return;
      case 'RemoveTopicRecord':
        this.#applyRemoveTopic(record.body, delta);
        return;
      case 'ClearElrRecord':
        this.#applyClearElr(record.body, delta);
        return;
      case 'ConfigRecord':
        this.#applyConfig(record.body, delta);
        return;
      case 'FeatureLevelRecord':
        this.#applyFeatureLevel(record.body, delta);
        return;
      case 'ProducerIdsRecord':
        this.#nextProducerId = record.body.nextProducerId;
        delta.partChanged('producerIds');
        return;
      case 'RegisterBrokerRecord':
      case 'UnregisterBrokerRecord':
      case 'BrokerRegistrationChangeRecord':
      case 'FenceBrokerRecord':
      case 'UnfenceBrokerRecord':
        this.#applyBroker(record, delta);
        return;
      case 'RegisterControllerRecord':
        this.#controllers.set(record.body.controllerId, controllerFromRecord(record.body));
        delta.controllerChanged(record.body.controllerId);
        return;
      case 'UnregisterControllerRecord':
        this.#controllers.delete(record.body.controllerId);
        delta.controllerChanged(record.body.controllerId);
        return;
      case 'NoOpRecord':
      case 'ZkMigrationRecord':
      case 'BeginTransactionRecord':
      case 'EndTransactionRecord':
      case 'AbortTransactionRecord':
        return;
      default:
        delta.partChanged(this.#security.apply(record));
    }
  }

  #applyTopic(record: MetadataRecordBody<'TopicRecord'>, delta: MetadataDelta): void {
    if (this.#topicsByName.has(record.name)) throw inconsistent(`topic ${record.name} is created a second time`);
    const topic: MutableTopic = { name: record.name, id: record.topicId, partitions: [] };
    this.#topicsByName.set(topic.name, topic);
    this.#topicsById.set(topic.id, topic);
    this.#updateSimilarNames(topic.name, true);
    delta.topicCreated(topic.id);
  }

  #topicOrThrow(topicId: Uuid): MutableTopic {
    const topic = this.#topicsById.get(topicId);
    if (topic === undefined) throw inconsistent(`a record is about topic ${topicId}, which does not exist`);
    return topic;
  }

  #applyPartition(record: MetadataRecordBody<'PartitionRecord'>, delta: MetadataDelta): void {
    const topic = this.#topicOrThrow(record.topicId);
    const previous = topic.partitions[record.partitionId];
    if (record.partitionId < 0) throw inconsistent(`a partition of ${topic.name} has number ${record.partitionId}`);
    if (previous === undefined) this.#partitionCount++;
    this.#setPartition(topic, record.partitionId, partitionFromRecord(record));
    delta.partitionChanged(topic.id, record.partitionId, previous);
  }

  #applyPartitionChange(record: MetadataRecordBody<'PartitionChangeRecord'>, delta: MetadataDelta): void {
    const topic = this.#topicOrThrow(record.topicId);
    const previous = topic.partitions[record.partitionId];
    if (previous === undefined) throw inconsistent(`${topic.name} has no partition ${record.partitionId} to change`);
    const after = changedPartition(previous, record);
    this.#setPartition(topic, record.partitionId, after);
    delta.partitionChanged(topic.id, record.partitionId, previous);
    delta.partitionChanges.push({ topicId: topic.id, partition: record.partitionId, before: previous, after });
  }

  #setPartition(topic: MutableTopic, index: number, partition: PartitionRegistration): void {
    const change = Number(isImbalanced(partition)) - Number(isImbalanced(topic.partitions[index]));
    topic.partitions[index] = partition;
    if (change === 0) return;
    const count = (this.#imbalancedCounts.get(topic.id) ?? 0) + change;
    if (count === 0) this.#imbalancedCounts.delete(topic.id);
    else this.#imbalancedCounts.set(topic.id, count);
  }

  #applyRemoveTopic(record: MetadataRecordBody<'RemoveTopicRecord'>, delta: MetadataDelta): void {
    const topic = this.#topicOrThrow(record.topicId);
    this.#topicsById.delete(topic.id);
    this.#topicsByName.delete(topic.name);
    this.#updateSimilarNames(topic.name, false);
    this.#imbalancedCounts.delete(topic.id);
    this.#partitionCount -= topic.partitions.length;
    if (this.#configs.get(RESOURCE_TOPIC)?.delete(topic.name)) delta.configChanged(RESOURCE_TOPIC, topic.name);
    delta.topicDeleted(topic);
  }

  #applyClearElr(record: MetadataRecordBody<'ClearElrRecord'>, delta: MetadataDelta): void {
    const topics =
      record.topicName === '' ? [...this.#topicsById.values()] : [this.#topicsByName.get(record.topicName)];
    for (const topic of topics) {
      if (topic === undefined)
        throw inconsistent(`a record clears the ELR of topic ${record.topicName}, which does not exist`);
      for (const [id, partition] of topic.partitions.entries()) {
        const next = withoutElr(partition);
        if (next === partition) continue;
        topic.partitions[id] = next;
        delta.partitionChanged(topic.id, id, partition);
      }
    }
  }

  #applyConfig(record: MetadataRecordBody<'ConfigRecord'>, delta: MetadataDelta): void {
    const resources = getOrInsert(this.#configs, record.resourceType, () => new Map());
    const configs = getOrInsert(resources, record.resourceName, () => new Map());
    if (record.value === null) configs.delete(record.name);
    else configs.set(record.name, record.value);
    if (configs.size === 0) resources.delete(record.resourceName);
    delta.configChanged(record.resourceType, record.resourceName);
  }

  #applyFeatureLevel(record: MetadataRecordBody<'FeatureLevelRecord'>, delta: MetadataDelta): void {
    if (record.featureLevel === 0) this.#features.delete(record.name);
    else this.#features.set(record.name, record.featureLevel);
    delta.partChanged('features');
  }

  #applyBroker(record: Extract<MetadataRecord, { type: `${string}Broker${string}` }>, delta: MetadataDelta): void {
    if (record.type === 'RegisterBrokerRecord') {
      const broker = brokerFromRecord(record.body);
      this.#brokers.set(broker.id, broker);
      delta.brokerChanged(broker.id);
      return;
    }
    if (record.type === 'BrokerRegistrationChangeRecord') {
      const broker = changedBroker(this.#brokers.get(record.body.brokerId), record.body);
      this.#brokers.set(broker.id, broker);
      delta.brokerChanged(broker.id);
      return;
    }
    if (record.type === 'UnregisterBrokerRecord') {
      this.#brokers.delete(record.body.brokerId);
      delta.brokerChanged(record.body.brokerId);
      return;
    }
    const { id, epoch } = record.body;
    const broker = checkEpoch(this.#brokers.get(id), id, epoch);
    this.#brokers.set(id, { ...broker, fenced: record.type === 'FenceBrokerRecord' });
    delta.brokerChanged(id);
  }

  /** The records that produce this image, in the order of Kafka's snapshots. */
  toRecords(): MetadataRecord[] {
    const records: MetadataRecord[] = [];
    const metadataVersion = this.metadataVersion;
    for (const name of featureOrder(this.#features)) {
      records.push(metadataRecord('FeatureLevelRecord', { name, featureLevel: this.#features.get(name) ?? 0 }));
    }
    for (const broker of this.#brokers.values()) records.push(brokerToRecord(broker, metadataVersion));
    for (const controller of this.#controllers.values()) records.push(controllerToRecord(controller));
    for (const topic of this.#topicsById.values()) {
      records.push(metadataRecord('TopicRecord', { name: topic.name, topicId: topic.id }));
      for (const [id, partition] of topic.partitions.entries()) {
        records.push(partitionToRecord(topic.id, id, partition, metadataVersion));
      }
    }
    for (const [resourceType, resources] of this.#configs) {
      for (const [resourceName, configs] of resources) {
        for (const [name, value] of configs) {
          records.push(metadataRecord('ConfigRecord', { resourceType, resourceName, name, value }));
        }
      }
    }
    records.push(...this.#security.quotaRecords());
    if (this.#nextProducerId > 0) {
      const body = { brokerId: -1, brokerEpoch: -1, nextProducerId: this.#nextProducerId };
      records.push(metadataRecord('ProducerIdsRecord', body));
    }
    records.push(...this.#security.otherRecords());
    return records;
  }
}

function isImbalanced(partition: PartitionRegistration | undefined): boolean {
  return partition !== undefined && partition.leader !== partition.replicas[0];
}

function similarNameKey(name: string): string {
  return unifyCollisionCharacters(name).toLowerCase();
}

// metadata.version comes first because it decides which records may follow.
function featureOrder(features: ReadonlyMap<string, number>): string[] {
  const others = [...features.keys()].filter((name) => name !== METADATA_VERSION);
  return features.has(METADATA_VERSION) ? [METADATA_VERSION, ...others] : others;
}

function inconsistent(problem: string): KafkaError {
  return new KafkaError('UNKNOWN_SERVER_ERROR', `the metadata log is inconsistent: ${problem}`);
}
