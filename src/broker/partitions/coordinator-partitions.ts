import { INTERNAL_TOPICS } from '../../base/internal-topics.ts';
import type { Uuid } from '../../base/uuid.ts';
import type { FromNode } from '../config/node-context.ts';

interface Kept {
  readonly topicId: Uuid;
  readonly count: number;
  /** The number of partitions that the topic had when it was last seen. */
  presentCount: number;
}

/**
 * The number of partitions over which each coordinator spreads its keys. It stays the same while the broker runs, because with
 * added partitions a key would lead to a partition that lacks its state. Kafka also fixes it at the start (GroupCoordinatorService,
 * TransactionStateManager and ShareCoordinatorService, each in `startup`).
 */
export class CoordinatorPartitions {
  readonly #options: FromNode<'image' | 'logger'>;
  readonly #kept = new Map<string, Kept>();

  constructor(options: FromNode<'image' | 'logger'>) {
    this.#options = options;
  }

  /** Must be called when the broker has caught up with the metadata, and after each change from then on. */
  update(): void {
    const { image, logger } = this.#options;
    for (const name of INTERNAL_TOPICS) {
      const topic = image.topic(name);
      if (topic === undefined) continue;
      const presentCount = topic.partitions.length;
      const kept = this.#kept.get(name);
      if (kept?.topicId !== topic.id) this.#kept.set(name, { topicId: topic.id, count: presentCount, presentCount });
      else if (kept.presentCount !== presentCount) {
        kept.presentCount = presentCount;
        logger.warn(
          `${name} has ${presentCount} partitions now. This broker keeps using the first ${kept.count}; after a restart it uses all, and no longer finds most of the state that is stored there`,
        );
      }
    }
  }

  /** Returns undefined while there is no such topic. */
  countOf(name: string): number | undefined {
    const topic = this.#options.image.topic(name);
    const kept = this.#kept.get(name);
    return kept !== undefined && kept.topicId === topic?.id ? kept.count : topic?.partitions.length;
  }
}
