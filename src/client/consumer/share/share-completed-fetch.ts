import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import { checkBatch } from '../assigned-partition.ts';

/** The outcomes of a delivery, with their numbers on the wire. GAP says that there is no record at an offset. */
export const AcknowledgeType = { GAP: 0, ACCEPT: 1, RELEASE: 2, REJECT: 3, RENEW: 4 } as const;
export type AcknowledgeType = keyof typeof AcknowledgeType;

export interface AssignedSharePartition extends TopicPartition {
  readonly topicId: Uuid;
}

interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** A range of offsets with the same acknowledge type. */
export interface AcknowledgedRange extends AcquiredRange {
  lastOffset: number;
  readonly type: AcknowledgeType;
}

/**
 * The records of one partition that a response has locked for this member. The response has whole batches, so it may contain
 * records of other members, and the locked offsets may include markers and records that compaction has removed.
 */
export class ShareCompletedFetch {
  readonly partition: AssignedSharePartition;
  /** The current record, after {@link next} has returned true. */
  readonly cursor = new RecordCursor();
  /** The acknowledgements that were not sent yet, in the order of their offsets. */
  readonly acknowledgements: AcknowledgedRange[] = [];
  /** The number of times that the group has delivered the current record, including this time. */
  deliveryCount = 0;
  readonly #records: Buffer;
  readonly #ranges: readonly AcquiredRange[];
  readonly #checkCrcs: boolean;
  #rangeIndex = 0;
  /** Offsets below this one were delivered or skipped. */
  #nextOffset = 0;
  #at = 0;
  #isInBatch = false;

  constructor(
    partition: AssignedSharePartition,
    records: Buffer,
    ranges: readonly AcquiredRange[],
    checkCrcs: boolean,
  ) {
    this.partition = partition;
    this.#records = records;
    this.#ranges = ranges.toSorted((a, b) => a.firstOffset - b.firstOffset);
    this.#checkCrcs = checkCrcs;
  }

  /** True when all records were delivered. */
  get isDone(): boolean {
    return this.#nextOffset > (this.#ranges.at(-1)?.lastOffset ?? -1);
  }

  /** Moves to the next locked record; false after the last one. Throws CORRUPT_MESSAGE or INVALID_RECORD. */
  next(): boolean {
    while (!this.isDone) {
      const offset = this.#nextInLog() ? this.cursor.offset : Number.POSITIVE_INFINITY;
      const range = this.#skipTo(offset);
      this.#nextOffset = offset + 1;
      if (range === undefined || offset < range.firstOffset) continue;
      this.deliveryCount = range.deliveryCount;
      return true;
    }
    return false;
  }

  /** Skips the remaining records without an acknowledgement, so that the broker delivers them again. */
  abandon(): void {
    this.#nextOffset = Number.POSITIVE_INFINITY;
  }

  /** Acknowledges the current record. */
  acknowledge(type: AcknowledgeType): void {
    this.#add(this.cursor.offset, this.cursor.offset, type);
  }

  /** Some of these records, to be delivered again. */
  subset(ranges: readonly AcquiredRange[]): ShareCompletedFetch {
    return new ShareCompletedFetch(this.partition, this.#records, ranges, false);
  }

  #add(firstOffset: number, lastOffset: number, type: AcknowledgeType): void {
    const { deliveryCount } = this;
    const last = this.acknowledgements.at(-1);
    const canMerge = last?.type === type && last.deliveryCount === deliveryCount;
    if (canMerge && last.lastOffset + 1 === firstOffset) last.lastOffset = lastOffset;
    else this.acknowledgements.push({ firstOffset, lastOffset, deliveryCount, type });
  }

  /** Acknowledges the locked offsets before `offset` as gaps. Returns the first range that does not end before it. */
  #skipTo(offset: number): AcquiredRange | undefined {
    for (; ; this.#rangeIndex++) {
      const range = this.#ranges[this.#rangeIndex];
      if (range === undefined) return undefined;
      const firstOffset = Math.max(range.firstOffset, this.#nextOffset);
      const lastOffset = Math.min(range.lastOffset, offset - 1);
      if (firstOffset <= lastOffset) this.#add(firstOffset, lastOffset, 'GAP');
      if (range.lastOffset >= offset) return range;
    }
  }

  #nextInLog(): boolean {
    const records = this.#records;
    while (!this.#isInBatch || !this.cursor.next()) {
      const at = this.#at;
      if (at + batch.BATCH_HEADER_SIZE > records.length) return false;
      const end = at + batch.batchSizeBytes(records, at);
      if (end > records.length) return false;
      checkBatch(partitionName(this.partition.topic, this.partition.partition), records, at, this.#checkCrcs);
      this.cursor.open(records, at);
      this.#at = end;
      this.#isInBatch = !batch.isControl(records, at);
    }
    return true;
  }
}
