import type { Clock, Timer } from '../../../common/base/clock.ts';
import type { Partition } from './partition.ts';

/** The number of partitions to remove per event loop iteration. Each iteration also writes the checkpoints. */
const MAX_PER_TICK = 1000;

/** The partitions of deleted topics that still have their logs. Removing very many at once would delay all clients. */
export class DeletedPartitions {
  readonly #clock: Clock;
  readonly #remove: (partition: Partition) => void;
  /** The key is `topic-partition`. */
  readonly #waiting = new Map<string, Partition>();
  #timer: Timer | undefined;

  constructor(clock: Clock, remove: (partition: Partition) => void) {
    this.#clock = clock;
    this.#remove = remove;
  }

  add(partition: Partition): void {
    this.#waiting.set(partition.log.topicPartition, partition);
  }

  /** Removes some partitions now, and the others in later event loop iterations. */
  removeBatch(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    let count = 0;
    for (const name of this.#waiting.keys()) {
      this.removeNow(name);
      if (++count === MAX_PER_TICK) break;
    }
    if (this.#waiting.size > 0) this.#timer = this.#clock.schedule(0, () => this.removeBatch());
  }

  /** Frees the name `topic-partition` for a new log. */
  removeNow(name: string): void {
    const partition = this.#waiting.get(name);
    if (partition === undefined) return;
    this.#waiting.delete(name);
    this.#remove(partition);
  }

  removeAll(): void {
    while (this.#waiting.size > 0) this.removeBatch();
  }
}
