/**
 * Goal: the ranges of a share partition always agree with a plain model that has one entry for each record, through random
 * fetches, acknowledgements, timeouts, failed writes and new leaders. In the end every record is done.
 */
import assert from 'node:assert/strict';
import { test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { AcknowledgeType } from '../../../../src/server/share/partition/acknowledgement.ts';
import {
  type InclusiveOffsetRange,
  isTerminal,
  RECORD_STATES,
  sizeOf,
} from '../../../../src/server/share/partition/window.ts';
import type { StateBatch } from '../../../../src/server/share/persister.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { LOCK_MS, logOf, ShareBench } from './harness.ts';

const { accept, release, renew } = AcknowledgeType;
const LIMIT = 4;
const offsetsOf = (range: InclusiveOffsetRange) =>
  Array.from({ length: sizeOf(range) }, (_, i) => range.firstOffset + i);

interface ModelRecord {
  isDone: boolean;
  deliveryCount: number;
  lock?: { memberId: string; endMs: number } | undefined;
  /** The type of the acknowledgement that is being written. */
  pending?: number | undefined;
}

class Model {
  readonly #below: (bound: number) => number;
  readonly #bench: ShareBench;
  readonly #stored = new Map<number, StateBatch>();
  #storedStart = 0;
  #records: ModelRecord[];

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#below = (bound) => random.int(bound);
    const sizes = Array.from({ length: 20 }, () => 1 + this.#below(8));
    this.#bench = new ShareBench(logOf(...sizes), { deliveryCountLimit: LIMIT, maxRecordLocks: 30 });
    this.#records = Array.from({ length: sizes.reduce((a, b) => a + b) }, () => ({ isDone: false, deliveryCount: 0 }));
  }

  step(): void {
    const memberId = `m${this.#below(2)}`;
    const dice = this.#below(50);
    if (dice < 10) this.#fetch(memberId);
    else if (dice < 37) this.#acknowledge(memberId);
    else if (dice < 44) this.#endWrites(dice < 42);
    else if (dice < 48) this.#bench.clock.advance(this.#below(LOCK_MS));
    else if (dice < 49) this.#leave(memberId);
    else this.#changeLeader();
  }

  #fetch(memberId: string): InclusiveOffsetRange[] {
    const demand = { maxRecords: 1 + this.#below(12), batchSize: this.#below(8), isRecordLimit: this.#below(2) === 0 };
    const acquired = this.#bench.acquire(memberId, demand);
    assert(!demand.isRecordLimit || acquired.flatMap(offsetsOf).length <= demand.maxRecords);
    for (const range of acquired) {
      for (const record of this.#records.slice(range.firstOffset, range.lastOffset + 1)) {
        assert(!record.isDone && record.lock === undefined, 'only free records are delivered');
        assert.equal(range.deliveryCount, ++record.deliveryCount);
        record.lock = { memberId, endMs: this.#bench.clock.nowMs() + LOCK_MS };
      }
    }
    return acquired;
  }

  #acknowledge(memberId: string): void {
    const { share, clock } = this.#bench;
    const first = share.window.startOffset + this.#below(share.window.size + 1);
    const records = this.#records.slice(first, first + 1 + this.#below(4));
    if (records.length === 0) return;
    const types = records.map(() => this.#below(5));
    const isValid = records.every(
      ({ lock, pending }) => lock?.memberId === memberId && lock.endMs > clock.nowMs() && pending === undefined,
    );
    const { outcome = 'NONE' } = this.#bench.acknowledge(memberId, first, first + records.length - 1, ...types);
    assert.equal(outcome === 'NONE', isValid);
    for (const [i, record] of isValid ? records.entries() : []) {
      if (types[i] === renew) record.lock = { memberId, endMs: clock.nowMs() + LOCK_MS };
      else record.pending = types[i];
    }
  }

  #leave(memberId: string): void {
    this.#bench.share.releaseAll(memberId);
    for (const { lock } of this.#records) if (lock?.memberId === memberId) lock.endMs = 0;
  }

  #endWrites(succeeds: boolean): void {
    const { writes, clock, share } = this.#bench;
    for (const [{ startOffset, stateBatches }] of succeeds ? writes : []) {
      this.#storedStart = startOffset;
      for (const batch of stateBatches) {
        for (const offset of offsetsOf(batch))
          this.#stored.set(offset, { ...batch, firstOffset: offset, lastOffset: offset });
      }
    }
    while (writes.length > 0) this.#bench.endWrites(succeeds ? undefined : 'COORDINATOR_NOT_AVAILABLE');
    for (const [offset, record] of this.#records.entries()) {
      const isExpired = record.lock !== undefined && record.lock.endMs <= clock.nowMs();
      const type = (succeeds ? record.pending : undefined) ?? (isExpired ? release : undefined);
      record.pending = undefined;
      if (type === undefined) continue;
      record.lock = undefined;
      record.isDone = type !== release || record.deliveryCount >= LIMIT;
      if (succeeds) assert.equal(this.#isStoredAsDone(offset), record.isDone);
    }
    const { startOffset, deliveryCompleteCount } = share.window;
    assert(
      this.#records.slice(0, startOffset).every((record) => record.isDone),
      'the start skips no record',
    );
    assert.equal(startOffset + deliveryCompleteCount, this.#records.filter((record) => record.isDone).length);
  }

  #isStoredAsDone(offset: number): boolean {
    return (
      offset < this.#storedStart ||
      isTerminal(RECORD_STATES[this.#stored.get(offset)?.deliveryState ?? 0] ?? 'available')
    );
  }

  #changeLeader(): void {
    const bench = this.#bench;
    bench.share.close();
    bench.endWrites('FENCED_LEADER_EPOCH');
    bench.share = bench.load(
      this.#storedStart,
      [...this.#stored.values()].sort((a, b) => a.firstOffset - b.firstOffset),
    );
    this.#records = this.#records.map((_, offset) => ({
      isDone: this.#isStoredAsDone(offset),
      deliveryCount: this.#stored.get(offset)?.deliveryCount ?? 0,
    }));
  }

  /** Lets one good member finish the work. */
  drain(): void {
    this.#bench.clock.advance(LOCK_MS);
    this.#endWrites(true);
    for (let ranges = this.#fetch('z'); ranges.length > 0; ranges = this.#fetch('z')) {
      for (const { firstOffset, lastOffset } of ranges) {
        this.#bench.acknowledge('z', firstOffset, lastOffset, accept);
        for (const record of this.#records.slice(firstOffset, lastOffset + 1)) record.pending = accept;
      }
      this.#endWrites(true);
    }
    assert.equal(this.#bench.share.window.startOffset, this.#records.length);
  }
}

test('200 random histories agree with the model', () => {
  for (const seed of seedsOf(1, 200)) {
    try {
      const model = new Model(seed);
      for (let i = 0; i < 300; i++) model.step();
      model.drain();
    } catch (cause) {
      throw new Error(`seed ${seed} failed`, { cause });
    }
  }
});
