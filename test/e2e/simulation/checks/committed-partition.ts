import { dirname } from 'node:path';
import { attempt } from '../../../../src/common/base/errors.ts';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import * as batch from '../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import type { ReadResult } from '../../../../src/server/log/partition-log-types.ts';
import { keyAt, textAt } from '../clients/simulated-record.ts';
import type { Outcome, TransactionLedger } from '../transactions/ledger.ts';
import { markerOutcome, readCommitted } from '../transactions/read-committed.ts';

const READ_BYTES = 1024 * 1024;

/** A record of a transaction is open until its marker follows. Records outside transactions count as committed. */
type RecordKind = Outcome | 'open' | 'marker';

export interface CommittedRecord {
  kind: RecordKind;
  readonly key: string;
  readonly text: string;
  readonly timestamp: number;
  readonly isTombstone: boolean;
  markerOffset?: number;
}

/**
 * The committed records that a replica has: the delete horizon of each tombstone by its offset (undefined = not set yet),
 * and undefined for all other records.
 */
export type HeldRecords = Map<number, number | undefined>;

/** Records that were damaged on the disk of one replica. */
export interface DamagedRecords {
  readonly directory: string;
  readonly firstOffset: number;
  /** Exclusive. */
  readonly nextOffset: number;
  /** The oracle does not read the log before this simulated time: the broker, often its cleaner, must find the damage. */
  readonly secretUntilMs: number;
}

/** Damage stays with a log that moves to another data directory of its broker. */
export function isDamageOf(damage: DamagedRecords | undefined, log: PartitionLog): damage is DamagedRecords {
  const brokerOf = (directory: string): string => dirname(directory).replace(/-[a-z]+$/, '');
  return damage !== undefined && brokerOf(damage.directory) === brokerOf(log.directory);
}

/** The committed records of a partition. They must stay as they are. */
export class CommittedPartition {
  /** The committed batches by base offset, with the bytes that were written. */
  readonly #batches = new Map<number, Buffer>();
  readonly #records = new Map<number, CommittedRecord>();
  /** The offset of the newest record of each key, without those of open and aborted transactions. */
  readonly #newest = new Map<string, number>();
  /** The base offset of the last batch of each producer, by producer id. A new replica knows the producer from that batch. */
  readonly #lastBatches = new Map<number, number>();
  /** The records of open transactions, by producer id and offset. */
  readonly #open = new Map<number, Map<number, CommittedRecord>>();
  /** The offsets of the records that a marker ended, by the offset of the marker. */
  readonly #marked = new Map<number, readonly number[]>();
  readonly #transactions: TransactionLedger;
  readonly lastSequences = new Map<string, number>();
  readonly lastAcked = new Map<string, number>();
  readonly leaderOfEpoch = new Map<number, number>();
  readonly unseenAcks = new Map<number, string>();
  endOffset = 0;
  #skippedTo = 0;
  maxLeaderEpoch = -1;
  /** Records before this offset may be gone, because a deletion was requested. */
  deletableTo = 0;
  /** The highest log start of a replica. A power failure may bring back only some of the segments before it. */
  deletedTo = 0;
  /** True when the deletion of the topic was requested. */
  isDoomed = false;
  /** True when a short retention may delete committed records, and the state of their producers, at any time. */
  isShortLived = false;
  /** Damage that is not repaired yet. */
  damage: DamagedRecords | undefined;
  /** Damage that the log start has passed. It is back when a restart loses that start, as it may in Kafka. */
  #deletedDamage: DamagedRecords | undefined;
  /** True when the topic is or was compacted. Each replica may then have lost other old records. */
  isCompacted = false;

  constructor(transactions: TransactionLedger) {
    this.#transactions = transactions;
  }

  get hasOpenTransaction(): boolean {
    return this.#open.size > 0;
  }

  /** The epoch in which a producer began its open transaction; undefined when it has none. */
  openEpoch(producerId: number): number | undefined {
    const [firstOffset = -1] = this.#open.get(producerId)?.keys() ?? [];
    const first = this.#batches.get(firstOffset);
    return first && batch.producerEpoch(first, 0);
  }

  kindAt(offset: number): RecordKind | undefined {
    return this.#records.get(offset)?.kind;
  }

  /** Tells whether a reader of the whole log must get the record, whatever compaction does. */
  mustBeRead(offset: number, isReadCommitted: boolean): boolean {
    const kind = this.kindAt(offset);
    if (kind === 'marker' || (kind === 'aborted' && isReadCommitted)) return false;
    return this.missing(offset, offset + 1) !== undefined;
  }

  textAt(offset: number): string | undefined {
    return this.#records.get(offset)?.text;
  }

  /** The committed batches of a producer between two offsets. */
  batchesBy(producerId: number, from: number, to: number): Buffer[] {
    const isWithin = ([offset, bytes]: [number, Buffer]): boolean =>
      offset >= from && offset < to && batch.producerId(bytes, 0) === producerId;
    return [...this.#batches].filter(isWithin).map(([, bytes]) => bytes);
  }

  timestampAt(offset: number): number | undefined {
    return this.#records.get(offset)?.timestamp;
  }

  /** The end of the last whole batch before `offset`. */
  endBefore(offset: number): number {
    let end = Math.min(offset, this.endOffset);
    while (end > 0 && end < this.endOffset && !this.#batches.has(end)) end--;
    return end;
  }

  /** Notes that the records before `offset` were deleted before the oracle saw them. */
  skipTo(offset: number): void {
    this.#skippedTo = offset;
    this.endOffset = offset;
  }

  /** Adds the next committed batch; calls `visit` for each record. Returns what is wrong with the batch, if anything. */
  learn(offset: number, bytes: Buffer, visit: (offset: number, text: string) => void): string | undefined {
    if (offset !== this.endOffset) return `has a batch at ${offset} after ${this.endOffset}`;
    this.#batches.set(offset, bytes);
    const producerId = batch.producerId(bytes, 0);
    const outcome = markerOutcome(bytes);
    const last = this.#batches.get(this.#lastBatches.get(producerId) ?? -1);
    // A marker replaces the last batch of its producer only when it begins an epoch.
    const isSameEpoch = last !== undefined && batch.producerEpoch(last, 0) === batch.producerEpoch(bytes, 0);
    const mayExpire = batch.maxTimestamp(bytes, 0) < 0;
    if (producerId >= 0 && !mayExpire && !(outcome !== undefined && isSameEpoch))
      this.#lastBatches.set(producerId, offset);
    if (outcome !== undefined) this.#endTransaction(producerId, outcome, offset);
    const dataKind = batch.isTransactional(bytes, 0) ? 'open' : 'committed';
    const kind = outcome === undefined ? dataKind : 'marker';
    forEachRecord(bytes, (cursor) => {
      const text = textAt(cursor);
      const key = keyAt(cursor);
      const { timestamp } = cursor;
      const record: CommittedRecord = { kind, key, text, timestamp, isTombstone: cursor.valueLength < 0 };
      this.#records.set(cursor.offset, record);
      if (kind === 'committed') this.#newest.set(key, cursor.offset);
      if (kind === 'open') {
        this.#open.set(producerId, (this.#open.get(producerId) ?? new Map()).set(cursor.offset, record));
        this.#transactions.written(text);
      }
      visit(cursor.offset, text);
    });
    this.endOffset = batch.lastOffset(bytes, 0) + 1;
    const count = batch.recordCount(bytes, 0);
    return count === this.endOffset - offset ? undefined : `lacks records of ${describeBatch(bytes)} already`;
  }

  #endTransaction(producerId: number, outcome: Outcome, markerOffset: number): void {
    const records = this.#open.get(producerId);
    if (records === undefined) return;
    this.#open.delete(producerId);
    this.#marked.set(markerOffset, [...records.keys()]);
    for (const [offset, record] of records) {
      record.kind = outcome;
      record.markerOffset = markerOffset;
      if (outcome === 'committed') this.#newest.set(record.key, Math.max(offset, this.#newest.get(record.key) ?? 0));
      this.#transactions.marked(record.text, outcome, markerOffset);
    }
  }

  /**
   * Describes a batch that a read_committed consumer of this replica would get wrong; undefined when there is none.
   * @param mayShow tells whether a record may get another outcome than the one that its marker gave it
   */
  wrongOutcome(
    log: PartitionLog,
    isDamaged = false,
    mayShow?: (outcome: Outcome, record: CommittedRecord) => boolean,
  ): string | undefined {
    if (this.#marked.size === 0) return undefined;
    // Deleted records that come back may have lost their producer.
    const logStartOffset = Math.max(log.logStartOffset, Math.min(this.deletableTo, log.lastStableOffset));
    // A damaged log may refuse the read, and the consumer stops at the damage.
    const readableEnd = (): number => log.readCommittedEndOffset(logStartOffset);
    const lastStableOffset = Math.min(isDamaged ? (attempt(readableEnd) ?? 0) : readableEnd(), this.endOffset);
    const batches = batchesOf(log, logStartOffset, lastStableOffset, isDamaged ? lastStableOffset : logStartOffset);
    const records = Buffer.concat([...batches].map(([, bytes]) => bytes));
    for (const [bytes, outcome] of readCommitted(records, log.abortedTransactions(logStartOffset, lastStableOffset))) {
      const record = this.#records.get(batch.baseOffset(bytes, 0));
      if (record !== undefined && mayShow?.(outcome, record)) continue;
      const kind = record?.kind;
      if (kind !== outcome && kind !== 'open' && batch.recordCount(bytes, 0) > 0)
        return `shows ${describeBatch(bytes)} as ${outcome}, but it is ${kind}`;
    }
    return undefined;
  }

  /** Describes a record of a complete replica that lacks the tombstone of its key; undefined when there is none. */
  undeletedKey(log: PartitionLog): string | undefined {
    if (!this.isCompacted) return undefined;
    const held: HeldRecords = new Map();
    const problem = this.difference(log, log.logStartOffset, this.endOffset, held);
    for (const offset of problem === undefined ? held.keys() : []) {
      const record = this.#records.get(offset);
      if (record?.kind !== 'committed' || record.isTombstone) continue;
      const newest = this.#newest.get(record.key) ?? offset;
      if (!held.has(newest)) return `has ${record.text} at ${offset}, but not ${this.textAt(newest)} at ${newest}`;
    }
    return problem;
  }

  /**
   * Compares a log with the committed records between `from` and `to`. Returns the first difference in words, or
   * undefined. A log that was not compacted must have exactly the committed batches. A compacted log must have the newest
   * record of each key, and no record that was never committed. Adds the records that it finds to `held`.
   */
  difference(log: PartitionLog, from: number, to: number, held: HeldRecords): string | undefined {
    let next = from;
    const damage = this.#damageOf(log);
    for (const [offset, bytes] of batchesOf(log, from, to, damage?.nextOffset)) {
      const known = this.#batches.get(offset);
      if (known === undefined && offset < this.#skippedTo) continue;
      const isSame = known?.equals(bytes) === true;
      if (!isSame && !(this.isCompacted && isRemainder(bytes, known))) {
        return `has ${describeBatch(bytes)}, where ${describeBatch(known)} was committed`;
      }
      const horizonMs = batch.deleteHorizonMs(bytes, 0);
      let problem: string | undefined;
      forEachRecord(bytes, (cursor) => {
        if (cursor.offset < from || problem !== undefined) return;
        const record = this.#records.get(cursor.offset);
        if (cursor.offset < next) problem = `has ${cursor.offset} after ${next - 1}`;
        else if (record?.text !== textAt(cursor) || record.timestamp !== cursor.timestamp) {
          problem = `has ${textAt(cursor)} of ${cursor.timestamp} at ${cursor.offset}, where ${record?.text} of ${record?.timestamp} was committed`;
        } else problem = this.missing(next, cursor.offset, damage);
        held.set(cursor.offset, record?.isTombstone === true ? horizonMs : undefined);
        next = cursor.offset + 1;
      });
      if (problem !== undefined) return problem;
    }
    return this.missing(next, to, damage);
  }

  /** False when the log has damage, found or not, or may get deleted damage back. */
  isWhole(log: PartitionLog): boolean {
    return !this.isDoomed && (this.damage ?? this.#deletedDamage) === undefined && log.corruptions.length === 0;
  }

  /** Tells whether a log may end before `end`, because the missing records were damaged on its disk. */
  mayEndBefore(log: PartitionLog, end: number): boolean {
    const damage = this.#damageOf(log);
    return damage !== undefined && this.missing(log.logEndOffset, end, damage) === undefined;
  }

  /** Tells whether the log must not be read yet, because its broker has not found the damage. */
  isSecret(log: PartitionLog, nowMs: number): boolean {
    const damage = this.#damageOf(log);
    if (damage === undefined || nowMs >= damage.secretUntilMs) return false;
    if (log.corruptions.length === 0) return true;
    this.reveal();
    return false;
  }

  reveal(): void {
    if (this.damage !== undefined) this.damage = { ...this.damage, secretUntilMs: 0 };
  }

  #damageOf(log: PartitionLog): DamagedRecords | undefined {
    const deleted = this.#deletedDamage;
    if (this.damage === undefined && isDamageOf(deleted, log) && log.logStartOffset < deleted.nextOffset) {
      this.damage = deleted;
      this.#deletedDamage = undefined;
    }
    return isDamageOf(this.damage, log) ? this.damage : undefined;
  }

  /**
   * Tells whether a replica has repaired the damage on its disk. From then on, the log must be complete. Throws an Error
   * when it is not.
   */
  isRepaired(log: PartitionLog, held: HeldRecords): boolean {
    const damage = this.#damageOf(log);
    if (damage === undefined || log.corruptions.some(({ nextOffset }) => nextOffset > log.logStartOffset)) return false;
    const from = Math.max(damage.firstOffset, log.logStartOffset);
    const to = this.endBefore(damage.nextOffset);
    try {
      if (from < to) {
        if (log.logEndOffset < to) return false;
        for (const _ of batchesOf(log, from, to));
      }
    } catch (error) {
      if (error instanceof KafkaError && error.errorName === 'CORRUPT_MESSAGE') return false;
      throw error;
    }
    this.damage = undefined;
    if (from >= to) this.#deletedDamage = { ...damage, secretUntilMs: 0 };
    const problem = from < to ? this.difference(log, from, to, held) : undefined;
    if (problem !== undefined) throw new Error(`${log.topicPartition} in ${log.directory} was repaired and ${problem}`);
    return true;
  }

  /** Describes the first record between `from` and `to` that must not be missing; undefined when all of them may be missing. */
  missing(from: number, to: number, damage?: DamagedRecords): string | undefined {
    for (let offset = Math.max(from, this.deletedTo); offset < to; offset++) {
      const record = this.#records.get(offset);
      if (record === undefined) continue;
      if (damage !== undefined && offset >= damage.firstOffset && offset < damage.nextOffset) continue;
      if (!this.isCompacted || record.kind === 'open') return `lacks ${record.text} at ${offset}`;
      if (!record.isTombstone && this.#newest.get(record.key) === offset) {
        return `lacks ${record.text} at ${offset}, the newest record of its key`;
      }
    }
    return undefined;
  }

  /**
   * Describes a producer whose last batch is gone; undefined when there is none. Compaction must keep the header of that
   * batch, even without records.
   * @param mayHaveNewer true when the log has other records than the committed ones. What it drops then stays gone after a truncation.
   */
  forgottenProducer(log: PartitionLog, mayHaveNewer: boolean): string | undefined {
    if (this.#damageOf(log) !== undefined) return undefined;
    const batches = new Set<number>();
    for (const [offset] of batchesOf(log, log.logStartOffset, Math.min(log.logEndOffset, this.endOffset)))
      batches.add(offset);
    for (const [producerId, offset] of this.#lastBatches) {
      if (offset < log.logStartOffset || offset >= log.logEndOffset || batches.has(offset)) continue;
      if (!mayHaveNewer) return `lost the last batch of producer ${producerId} at ${offset}`;
      this.#lastBatches.delete(producerId);
    }
    return undefined;
  }

  /**
   * Describes a record that compaction removed too early; undefined when there is none. `before` and `after` are the
   * records before and after the compaction. It must leave all records from `activeOffset` on. It may remove a tombstone
   * only after its delete horizon.
   */
  tooEarly(before: HeldRecords, after: HeldRecords, activeOffset: number, nowMs: number): string | undefined {
    for (const [offset, horizonMs] of before) {
      const record = this.#records.get(offset);
      if (after.has(offset) || record === undefined) continue;
      if (offset >= activeOffset) return `lost ${record.text} at ${offset} from its active segment`;
      if (!record.isTombstone || this.#newest.get(record.key) !== offset) continue;
      if (horizonMs === undefined || horizonMs > nowMs) return `lost the tombstone ${record.text} too early`;
    }
    return this.deletionProblem(before, after);
  }

  /** Describes a tombstone or marker that compaction has removed, although a record that it deletes or ends is left. */
  deletionProblem(before: HeldRecords, after: HeldRecords): string | undefined {
    for (const offset of before.keys()) {
      const record = this.#records.get(offset);
      if (after.has(offset) || record === undefined) continue;
      if (this.#marked.get(offset)?.some((other) => after.has(other)))
        return `lost the marker at ${offset} before its records`;
      if (!record.isTombstone || record.kind !== 'committed') continue;
      for (const other of after.keys()) {
        const older = this.#records.get(other);
        if (other < offset && older?.key === record.key && older.kind === 'committed' && !older.isTombstone)
          return `brought ${older.text} back, because ${record.text} is gone`;
      }
    }
    return undefined;
  }
}

const KEPT_FIELDS = [
  batch.lastOffset,
  batch.partitionLeaderEpoch,
  batch.producerId,
  batch.producerEpoch,
  batch.baseSequence,
];

// Compaction may remove records from a batch, but not change these fields.
function isRemainder(bytes: Buffer, known: Buffer | undefined): boolean {
  return known !== undefined && KEPT_FIELDS.every((field) => field(bytes, 0) === field(known, 0));
}

/**
 * The batches of a log, beginning with the one that contains `from`. Throws CORRUPT_MESSAGE for batches that cannot be
 * read, except before `damageEnd`.
 */
export function* batchesOf(log: PartitionLog, from: number, to: number, damageEnd = from): Generator<[number, Buffer]> {
  for (let offset = from; offset < to;) {
    const read = readAt(log, offset, to, offset < damageEnd);
    if (read === undefined) {
      offset = damageEnd;
      continue;
    }
    if (read.sizeBytes === 0) return;
    const bytes = Buffer.concat(read.chunks);
    for (let at = 0; at < bytes.length; at += batch.batchSizeBytes(bytes, at)) {
      yield [batch.baseOffset(bytes, at), bytes.subarray(at, at + batch.batchSizeBytes(bytes, at))];
    }
    offset = read.nextOffset;
  }
}

function readAt(log: PartitionLog, offset: number, to: number, mayBeDamaged: boolean): ReadResult | undefined {
  try {
    return log.read(offset, READ_BYTES, to, true);
  } catch (error) {
    if (mayBeDamaged && error instanceof KafkaError && error.errorName === 'CORRUPT_MESSAGE') return undefined;
    throw error;
  }
}

export function describeBatch(bytes: Buffer | undefined): string {
  if (bytes === undefined) return 'nothing';
  const texts: string[] = [];
  forEachRecord(bytes, (cursor) => texts.push(textAt(cursor)));
  const epoch = batch.partitionLeaderEpoch(bytes, 0);
  return `[${texts.join(' ')}] of epoch ${epoch} at ${batch.baseOffset(bytes, 0)}-${batch.lastOffset(bytes, 0)}`;
}
