import { getOrInsert } from '../../../../../src/common/base/get-or-insert.ts';
import { describePartitions, type TopicPartition } from './topics.ts';

export const NO_OFFSET = -1;

/**
 * `failed` is an error response after which the record may still be replicated. `lost` is no response: the request may even
 * arrive later.
 */
export type WriteOutcome = 'acknowledged' | 'rejected' | 'failed' | 'lost';

interface Write {
  readonly offset: number;
  readonly mayExpire: boolean;
  readonly sentAt: number;
  endedAt: number;
  outcome: WriteOutcome;
}

/**
 * All commits and deletions of a group's offsets. A fetch must return a write that was not rejected, and that no acknowledged
 * write had replaced before the fetch was sent.
 */
export class OffsetHistory {
  readonly #writes = new Map<TopicPartition, Write[]>();
  #time = 0;

  /** A logical time that never repeats. It also serves as a unique offset to commit. */
  tick(): number {
    return ++this.#time;
  }

  #writesOf(partition: TopicPartition): Write[] {
    return getOrInsert(this.#writes, partition, (): Write[] => [
      { offset: NO_OFFSET, mayExpire: false, sentAt: 0, endedAt: 0, outcome: 'acknowledged' },
    ]);
  }

  /** Notes a write before it is sent. Returns the function that notes its outcome. */
  write(partition: TopicPartition, offset: number, mayExpire = false): (outcome: WriteOutcome) => void {
    const write: Write = { offset, mayExpire, sentAt: this.tick(), endedAt: Infinity, outcome: 'lost' };
    this.#writesOf(partition).push(write);
    return (outcome) => {
      write.outcome = outcome;
      if (outcome !== 'lost') write.endedAt = this.tick();
    };
  }

  /** Checks the result of a fetch that was sent at `sentAt`. Throws an Error at a violation. */
  check(partition: TopicPartition, offset: number, sentAt: number): void {
    const writes = this.#writesOf(partition);
    const newest = writes.findLast(({ outcome, endedAt }) => outcome === 'acknowledged' && endedAt < sentAt);
    const possible = writes.filter(
      ({ outcome, endedAt }) => outcome !== 'rejected' && endedAt >= (newest?.sentAt ?? 0),
    );
    if (possible.some((write) => write.offset === offset || (write.mayExpire && offset === NO_OFFSET))) return;
    const expected = possible.map((write) => write.offset).join(' or ');
    throw new Error(`the committed offset of ${describePartitions([partition])} is ${offset}, but must be ${expected}`);
  }
}
