import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { baseOffset, lastOffset } from '../../../../src/common/records/record-batch.ts';
import { type AcquireRequest, lastNeededOffset } from '../../../../src/server/share/partition/acquisition.ts';
import type { DeadLetterRange } from '../../../../src/server/share/partition/dead-letters.ts';
import { type AbortedTransactionStart, LogBatches } from '../../../../src/server/share/partition/log-batches.ts';
import type { DeliverySettings } from '../../../../src/server/share/partition/settings.ts';
import { SharePartition, type SharePartitionHost } from '../../../../src/server/share/partition/share-partition.ts';
import { InFlightWindow } from '../../../../src/server/share/partition/window.ts';
import type { StateBatch } from '../../../../src/server/share/persister.ts';
import { batchOf } from '../../../support/batches.ts';
import { ManualClock } from '../../../support/clock.ts';

export const LOCK_MS = 1000;

/** Batches of the given sizes from offset 0 on. A negative size is a gap that compaction left. */
export function logOf(...sizes: number[]): Buffer[] {
  let next = 0;
  return sizes.flatMap((size) => {
    next += Math.abs(size);
    return size < 0 ? [] : [batchOf(Array(size).fill('x'), { baseOffset: next - size })];
  });
}

/** A share partition whose writes and dead letters wait until the test ends them. */
export class ShareBench {
  readonly clock = new ManualClock();
  readonly writes: Parameters<SharePartitionHost['write']>[] = [];
  readonly letters: { records: readonly DeadLetterRange[]; done: () => void }[] = [];
  readonly aborted: AbortedTransactionStart[] = [];
  settings: DeliverySettings;
  share: SharePartition;
  readonly #log: readonly Buffer[];

  constructor(log: readonly Buffer[], settings: Partial<DeliverySettings> = {}, stored: readonly StateBatch[] = []) {
    this.#log = log;
    this.settings = {
      lockDurationMs: LOCK_MS,
      deliveryCountLimit: 5,
      maxRecordLocks: 100,
      mayRenew: true,
      readsCommitted: false,
      autoOffsetReset: 'earliest',
      deadLetterTopic: undefined,
      copiesRecords: false,
      ...settings,
    };
    this.share = this.load(0, stored);
  }

  load(startOffset: number, stored: readonly StateBatch[]): SharePartition {
    const host: SharePartitionHost = {
      clock: this.clock,
      settings: () => this.settings,
      write: (...write) => this.writes.push(write),
      sendDeadLetters: (records, done) => this.letters.push({ records, done }),
      onDropped: () => {},
      onStateChanged: () => {},
    };
    return new SharePartition(host, new InFlightWindow(startOffset, stored));
  }

  /** Acquires from the smallest read that the broker may make. */
  acquire(memberId: string, wishes: Partial<AcquireRequest> = {}) {
    const demand = { memberId, maxRecords: 500, batchSize: 500, isRecordLimit: false, ...wishes };
    const { fetchOffset = Number.POSITIVE_INFINITY, window } = this.share;
    const needed = lastNeededOffset(window, this.settings, demand);
    const read = this.#log
      .filter((batch) => lastOffset(batch, 0) >= fetchOffset)
      .filter((batch, i) => i === 0 || baseOffset(batch, 0) <= needed);
    return read.length === 0 ? [] : this.share.acquire(demand, new LogBatches(Buffer.concat(read), this.aborted));
  }

  /** The acquired ranges as `first-last#deliveryCount`. */
  fetch(memberId: string, wishes?: Partial<AcquireRequest>): string {
    return this.acquire(memberId, wishes)
      .map((range) => `${range.firstOffset}-${range.lastOffset}#${range.deliveryCount}`)
      .join(' ');
  }

  /** Starts an acknowledgement. The result has an outcome when it is answered. */
  acknowledge(memberId: string, first: number, last: number, ...acknowledgeTypes: number[]): { outcome?: string } {
    const result: { outcome?: string } = {};
    this.share.acknowledge(memberId, [{ firstOffset: first, lastOffset: last, acknowledgeTypes }], (error) => {
      result.outcome = error?.errorName ?? 'NONE';
    });
    return result;
  }

  endWrites(errorName?: string): void {
    for (const [, done] of this.writes.splice(0)) done(errorName === undefined ? undefined : new KafkaError(errorName));
  }

  passTime(ms: number): void {
    this.clock.advance(ms);
    this.endWrites();
  }
}
