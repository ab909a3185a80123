/**
 * The ledger has what the clients know for certain, and what is uncertain because a response is missing. It is outside the
 * broker, and is compared with the broker's data after each start.
 */

/** A value that was acknowledged, and perhaps replaced later by a request without a response. */
export class Register<T> {
  sure: T;
  /** Values that were sent later. The broker may have any of them. */
  unsure: T[] = [];

  constructor(sure: T) {
    this.sure = sure;
  }

  sent(value: T): void {
    this.unsure.push(value);
  }

  acknowledged(value: T): void {
    this.sure = value;
    this.unsure = [];
  }

  /** Accepts the value that the broker has; returns false when it is not possible. */
  settle(found: T): boolean {
    const isPossible = found === this.sure || this.unsure.includes(found);
    if (isPossible) this.acknowledged(found);
    return isPossible;
  }

  toString(): string {
    return [this.sure, ...this.unsure.map((value) => `maybe ${value}`)].join(', ');
  }
}

/** A record of a client. Its `id` is in a header, and is unique. */
export interface SentRecord {
  readonly id: number;
  readonly key: string;
  readonly isTombstone: boolean;
  readonly timestampMs: number;
  /** The size of its batch for the first record of the batch, 0 for the others. */
  readonly batchBytes: number;
}

/** A record that was read from the broker. */
export interface FoundRecord {
  readonly offset: number;
  readonly id: number;
  readonly key: string;
  readonly value: string | null;
}

export interface FoundPartition {
  readonly records: readonly FoundRecord[];
  readonly logStartOffset: number;
  readonly highWatermark: number;
}

/** The data that the broker may drop: the shortest retention that the topic ever had, and whether it was ever compacted. */
export interface Leave {
  mayCompact: boolean;
  retentionBytes: number;
  retentionMs: number;
}

export function sentValue(id: number): string {
  return `${id} ${'x'.repeat((id * 7919) % 600)}`;
}

interface Newest {
  readonly offset: number;
  readonly isTombstone: boolean;
}

/** The records of one partition. */
export class PartitionLedger {
  readonly name: string;
  readonly leave: Leave;
  /** Records that are certainly in the log, by offset. */
  #sure = new Map<number, SentRecord>();
  /** Records that may be in the log, by id, each with its whole batch. */
  #unsure = new Map<number, readonly SentRecord[]>();
  /** The newest record of each key. */
  readonly #newest = new Map<string, Newest>();
  #endOffset = 0;
  /** Records before this offset may be gone, because a client asked to delete them. */
  #deletedTo = 0;
  #logStartOffset = 0;

  constructor(name: string, leave: Leave) {
    this.name = name;
    this.leave = leave;
  }

  get endOffset(): number {
    return this.#endOffset;
  }

  sent(batch: readonly SentRecord[]): void {
    for (const record of batch) this.#unsure.set(record.id, batch);
  }

  /** Returns a problem when another record is known at the offset of the response. */
  acknowledged(batch: readonly SentRecord[], baseOffset: number): string | undefined {
    for (const [i, record] of batch.entries()) {
      const known = this.#sure.get(baseOffset + i);
      if (known !== undefined && known.id !== record.id) {
        return `${this.name}: record ${record.id} was acknowledged at ${baseOffset + i}, where record ${known.id} is`;
      }
      this.#place(baseOffset + i, record);
    }
    return undefined;
  }

  deleteAsked(offset: number): void {
    this.#deletedTo = Math.max(this.#deletedTo, offset);
  }

  #place(offset: number, record: SentRecord): void {
    this.#unsure.delete(record.id);
    this.#sure.set(offset, record);
    this.#endOffset = Math.max(this.#endOffset, offset + 1);
    if ((this.#newest.get(record.key)?.offset ?? -1) < offset) {
      this.#newest.set(record.key, { offset, isTombstone: record.isTombstone });
    }
  }

  /** The offset of a batch's first record, or undefined when it is not known to be in the log. */
  offsetOf(batch: readonly SentRecord[]): number | undefined {
    const [first] = batch;
    for (const [offset, record] of this.#sure) if (record.id === first?.id) return offset;
    return undefined;
  }

  /**
   * Compares the records in a partition with the ledger; returns all problems. The ledger then has exactly the records
   * that were found.
   */
  check(found: FoundPartition, nowMs: number): string[] {
    const problems = [...this.#checkFound(found), ...this.#checkNewest(found), ...this.#checkMissing(found, nowMs)];
    const offsets = new Set(found.records.map(({ offset }) => offset));
    this.#sure = new Map([...this.#sure].filter(([offset]) => offsets.has(offset)));
    this.#logStartOffset = Math.max(this.#logStartOffset, found.logStartOffset);
    return problems.map((problem) => `${this.name}: ${problem}`);
  }

  /**
   * Forgets records that are not in the log, because they cannot arrive any more. The batches in `exceptions` stay,
   * because they are sent again.
   */
  forgetUnsure(exceptions: ReadonlySet<readonly SentRecord[]>): void {
    for (const [id, batch] of this.#unsure) if (!exceptions.has(batch)) this.#unsure.delete(id);
  }

  *#checkFound({ records, highWatermark }: FoundPartition): Iterable<string> {
    if (highWatermark < this.#endOffset) yield `it ended at ${this.#endOffset}, now it ends at ${highWatermark}`;
    const ids = new Set<number>();
    let last = -1;
    for (const { offset, id, key, value } of records) {
      if (ids.has(id)) yield `record ${id} is there twice, the second time at ${offset}`;
      ids.add(id);
      if (offset <= last) yield `offset ${offset} follows ${last}`;
      last = offset;
      const sure = this.#sure.get(offset);
      const sent = sure?.id === id ? sure : this.#unsure.get(id)?.find((record) => record.id === id);
      // Deleted records may come back: Kafka saves the log start offset only from time to time.
      if (sent === undefined && sure === undefined && offset < Math.max(this.#logStartOffset, this.#deletedTo))
        continue;
      if (sent === undefined)
        yield `at ${offset} is record ${id}, ${sure ? `not ${sure.id}` : 'which must not be there'}`;
      else if (sent.key !== key || value !== (sent.isTombstone ? null : sentValue(id))) {
        yield `record ${id} at ${offset} is not as it was sent`;
      } else this.#place(offset, sent);
    }
  }

  *#checkNewest({ records, logStartOffset }: FoundPartition): Iterable<string> {
    const found = new Map(records.map(({ key, offset }) => [key, offset]));
    for (const [key, { offset, isTombstone }] of this.#newest) {
      const at = found.get(key);
      if (at === offset || offset < logStartOffset) continue;
      if (at !== undefined) yield `the newest record of ${key} was at ${offset}, now it is an older one at ${at}`;
      else if (!isTombstone) yield `the newest record of ${key}, at ${offset}, is lost`;
    }
  }

  *#checkMissing({ records, logStartOffset }: FoundPartition, nowMs: number): Iterable<string> {
    const { mayCompact, retentionBytes, retentionMs } = this.leave;
    const offsets = new Set(records.map(({ offset }) => offset));
    let keptBytes = 0;
    for (const [offset, { batchBytes }] of this.#sure) if (offset >= logStartOffset) keptBytes += batchBytes;
    const missing: number[] = [];
    for (const [offset, { timestampMs }] of this.#sure) {
      if (offsets.has(offset) || offset < this.#deletedTo) continue;
      const isExpired = keptBytes >= retentionBytes || timestampMs < nowMs - retentionMs;
      if (offset < logStartOffset ? !isExpired : !mayCompact) missing.push(offset);
    }
    if (missing.length === 0) return;
    const bounds = `from ${missing[0]} to ${missing.at(-1)}`;
    yield `${missing.length} acknowledged records ${bounds} are lost; the log starts at ${logStartOffset}`;
  }
}
