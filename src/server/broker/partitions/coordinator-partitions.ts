import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { PickNodeContext } from '../config/node-context.ts';

interface PinnedCount {
  readonly topicId: Uuid;
  readonly count: number;
  /** The number of partitions that the topic had when it was last seen. */
  currentCount: number;
}

/**
 * The number of partitions over which each coordinator spreads its keys. It stays the same while the broker runs, because with
 * added partitions a key would lead to a partition that lacks its state. Kafka also fixes it at the start (GroupCoordinatorService,
 * TransactionStateManager and ShareCoordinatorService, each in `startup`).
 */
export class CoordinatorPartitions {
  readonly #options: PickNodeContext<'image' | 'logger'>;
  readonly #pinned = new Map<string, PinnedCount>();

  constructor(options: PickNodeContext<'image' | 'logger'>) {
    this.#options = options;
  }

  /** Must be called when the broker has caught up with the metadata, and after each change from then on. */
  update(): void {
    const { image, logger } = this.#options;
    for (const name of INTERNAL_TOPICS) {
      const topic = image.topic(name);
      if (topic === undefined) continue;
      const currentCount = topic.partitions.length;
      const pinned = this.#pinned.get(name);
      if (pinned?.topicId !== topic.id)
        this.#pinned.set(name, { topicId: topic.id, count: currentCount, currentCount });
      else if (pinned.currentCount !== currentCount) {
        pinned.currentCount = currentCount;
        logger.warn(
          `${name} has ${currentCount} partitions now. This broker keeps using the first ${pinned.count}; after a restart it uses all, and no longer finds most of the state that is stored there`,
        );
      }
    }
  }

  /** Returns undefined while there is no such topic. */
  countOf(name: string): number | undefined {
    const topic = this.#options.image.topic(name);
    const pinned = this.#pinned.get(name);
    return pinned !== undefined && pinned.topicId === topic?.id ? pinned.count : topic?.partitions.length;
  }
}
