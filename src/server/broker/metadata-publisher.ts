import type { Lazy } from '../../common/base/lazy.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { LogManager } from '../log/log-manager.ts';
import type { MetadataDelta } from '../metadata/metadata-delta.ts';
import { type MetadataImage, RESOURCE_BROKER, RESOURCE_TOPIC } from '../metadata/metadata-image.ts';
import type { Groups } from './groups/groups.ts';
import type { CoordinatorPartitions } from './partitions/coordinator-partitions.ts';
import type { ReplicaManager } from './partitions/replica-manager.ts';
import type { ShareState } from './share/share-state.ts';

export interface BrokerMetadataPublisherOptions {
  readonly nodeId: number;
  readonly logger: Logger;
  readonly logManager: LogManager;
  readonly replicaManager: ReplicaManager;
  readonly coordinatorPartitions: CoordinatorPartitions;
  readonly groups: Groups;
  readonly shareState: Lazy<ShareState>;
}

/**
 * Applies committed metadata to the broker: first the log configs, then topics and leadership, then the components that
 * depend on them. Before {@link start} it applies only configs; the logs follow when all metadata is known.
 */
export class BrokerMetadataPublisher {
  readonly #options: BrokerMetadataPublisherOptions;
  #isStarted = false;

  constructor(options: BrokerMetadataPublisherOptions) {
    this.#options = options;
  }

  readonly publish = (image: MetadataImage, changes: MetadataDelta): void => {
    this.#publishConfigs(changes);
    if (this.#isStarted) {
      this.#logTopics(image, changes);
      this.#options.coordinatorPartitions.update();
      this.#options.replicaManager.applyChanges(changes);
      this.#options.groups.metadataChanged(changes);
      this.#options.shareState.ifInitialized?.metadataChanged(changes);
      if (changes.createdTopics.size > 0) this.#options.replicaManager.purgatory.checkAndComplete(image);
    }
  };

  #logTopics(image: MetadataImage, { createdTopics, deletedTopics }: MetadataDelta): void {
    const { logger } = this.#options;
    for (const id of createdTopics) {
      const topic = image.topicById(id);
      if (topic !== undefined) logger.info(`topic ${topic.name} is created, partitions: ${topic.partitions.length}`);
    }
    for (const { name } of deletedTopics.values()) logger.info(`topic ${name} is deleted`);
  }

  #publishConfigs(changes: MetadataDelta): void {
    const { nodeId, logManager } = this.#options;
    const brokers = changes.configs.get(RESOURCE_BROKER);
    const isForThisBroker = brokers !== undefined && (brokers.has('') || brokers.has(String(nodeId)));
    const topics = isForThisBroker ? logManager.topics() : (changes.configs.get(RESOURCE_TOPIC) ?? []);
    for (const topic of topics) logManager.updateConfig(topic);
  }

  /**
   * Called when all metadata is known. Renames stray logs that do not belong to this broker, and starts its partitions.
   */
  start(image: MetadataImage): void {
    const { nodeId, logger, logManager, replicaManager } = this.#options;
    for (const log of [...logManager.logs()]) {
      const topic = image.topic(log.topic);
      const isReplica = topic?.partitions[log.partition]?.replicas.includes(nodeId) === true;
      if (topic !== undefined && isReplica && log.belongsTo(topic.id) !== false) continue;
      const topicNameOfId = log.topicId === undefined ? undefined : image.topicById(log.topicId)?.name;
      if (topicNameOfId !== log.topic && topicNameOfId?.toLowerCase() === log.topic.toLowerCase()) {
        const cause = 'copying to a case-insensitive file system merges the directories of such topics';
        logger.error(`${log.directory} has the id of the topic ${topicNameOfId} and is left as it is; ${cause}`);
        continue;
      }
      const path = logManager.markStray(log);
      logger.warn(`${log.topicPartition} does not belong to this broker; its directory was renamed to ${path}`);
    }
    for (const topic of logManager.topics()) logManager.updateConfig(topic);
    this.#isStarted = true;
    this.#options.coordinatorPartitions.update();
    replicaManager.startAll();
  }
}
