import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { MetadataImage, TopicImage } from './metadata-image.ts';
import type { PartitionRegistration } from './partition-registration.ts';
import { samePartition } from './partition-registration.ts';

/** Parts of the image for which only the fact of a change is recorded, not the details. */
export type ChangedPart =
  'features' | 'clientQuotas' | 'scramCredentials' | 'acls' | 'delegationTokens' | 'producerIds';

/**
 * The changes that a set of records made to the image. The image already has the new state; this object has the names
 * of what changed and the state before.
 */
export class MetadataDelta {
  /** Ids of topics that were created. */
  readonly createdTopics = new Set<Uuid>();
  /** Deleted topics in their last state. A topic that was created and deleted by the same records is in neither set. */
  readonly deletedTopics = new Map<Uuid, TopicImage>();
  /**
   * Topic id -> partition number -> the partition before its first change, undefined for a new one. Partitions of
   * deleted topics are not included.
   */
  readonly partitions = new Map<Uuid, Map<number, PartitionRegistration | undefined>>();
  /** Each PartitionChangeRecord, in order. A snapshot has none. */
  readonly partitionChanges: {
    readonly topicId: Uuid;
    readonly partition: number;
    readonly before: PartitionRegistration;
    readonly after: PartitionRegistration;
  }[] = [];
  /** Resource type (2 topic, 4 broker, 16 client metrics, 32 group) -> names with changed configs; `` = all brokers. */
  readonly configs = new Map<number, Set<string>>();
  /** Brokers that registered, changed or were removed. */
  readonly brokers = new Set<number>();
  readonly controllers = new Set<number>();
  readonly parts = new Set<ChangedPart>();

  get isEmpty(): boolean {
    return (
      this.createdTopics.size +
        this.deletedTopics.size +
        this.partitions.size +
        this.configs.size +
        this.brokers.size +
        this.controllers.size +
        this.parts.size ===
      0
    );
  }

  topicCreated(topicId: Uuid): void {
    this.createdTopics.add(topicId);
  }

  topicDeleted(topic: TopicImage): void {
    this.partitions.delete(topic.id);
    if (!this.createdTopics.delete(topic.id)) this.deletedTopics.set(topic.id, topic);
  }

  partitionChanged(topicId: Uuid, partition: number, previous: PartitionRegistration | undefined): void {
    const partitions = getOrInsert(this.partitions, topicId, () => new Map());
    if (!partitions.has(partition)) partitions.set(partition, previous);
  }

  configChanged(resourceType: number, resourceName: string): void {
    const names = getOrInsert(this.configs, resourceType, () => new Set());
    names.add(resourceName);
  }

  brokerChanged(id: number): void {
    this.brokers.add(id);
  }

  controllerChanged(id: number): void {
    this.controllers.add(id);
  }

  partChanged(part: ChangedPart): void {
    this.parts.add(part);
  }
}

/** The differences between two images, for a node whose state was replaced by a snapshot. */
export function deltaBetween(before: MetadataImage, after: MetadataImage): MetadataDelta {
  const delta = new MetadataDelta();
  for (const topic of before.topics()) if (after.topicById(topic.id) === undefined) delta.topicDeleted(topic);
  for (const topic of after.topics()) {
    const previous = before.topicById(topic.id);
    if (previous === undefined) delta.topicCreated(topic.id);
    for (const [id, partition] of topic.partitions.entries()) {
      const old = previous?.partitions[id];
      if (old === undefined || !samePartition(old, partition)) delta.partitionChanged(topic.id, id, old);
    }
  }
  for (const image of [before, after]) {
    for (const id of image.brokers.keys()) {
      if (before.brokers.get(id) !== after.brokers.get(id)) delta.brokerChanged(id);
    }
    for (const id of image.controllers.keys()) {
      if (before.controllers.get(id) !== after.controllers.get(id)) delta.controllerChanged(id);
    }
    for (const [type, name] of image.configuredResources()) {
      if (!sameConfigs(before.configs(type, name), after.configs(type, name))) delta.configChanged(type, name);
    }
  }
  for (const part of [
    'features',
    'clientQuotas',
    'scramCredentials',
    'acls',
    'delegationTokens',
    'producerIds',
  ] as const) {
    delta.partChanged(part);
  }
  return delta;
}

function sameConfigs(a: ReadonlyMap<string, string>, b: ReadonlyMap<string, string>): boolean {
  if (a.size !== b.size) return false;
  for (const [name, value] of a) if (b.get(name) !== value) return false;
  return true;
}
