import { kRaftVersionRecord, votersRecord } from '../../../common/protocol/control-records.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { CONTROL_RECORD_TYPES, controlRecordType } from '../../../common/records/control-record.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import { VoterSet } from './voter-set.ts';

interface Entry<T> {
  readonly offset: number;
  readonly value: T;
}

/** The values of one setting along the log; `offset` is the offset of the record that set the value. */
class LogHistory<T> {
  #entries: Entry<T>[] = [];

  get last(): Entry<T> | undefined {
    return this.#entries.at(-1);
  }

  add(offset: number, value: T): void {
    this.#entries = this.#entries.filter((entry) => entry.offset < offset);
    this.#entries.push({ offset, value });
  }

  atOrBefore(offset: number): T | undefined {
    return this.#entries.findLast((entry) => entry.offset <= offset)?.value;
  }

  truncateFrom(endOffset: number): void {
    this.#entries = this.#entries.filter((entry) => entry.offset < endOffset);
  }

  /** Drops values that were already replaced at `startOffset`. */
  dropBefore(startOffset: number): void {
    const keep = this.#entries.findLastIndex((entry) => entry.offset <= startOffset);
    if (keep > 0) this.#entries = this.#entries.slice(keep);
  }

  clear(): void {
    this.#entries = [];
  }
}

/**
 * The voters and kraft.version that the log sets. A record takes effect when it is appended, not when it is committed. A
 * truncation of the log reverts it (KIP-853).
 */
export class KRaftControlState {
  readonly #staticVoters: VoterSet;
  readonly #voters = new LogHistory<VoterSet>();
  readonly #kraftVersions = new LogHistory<number>();
  readonly #cursor = new RecordCursor();

  constructor(staticVoters: VoterSet) {
    this.#staticVoters = staticVoters;
  }

  get voters(): VoterSet {
    return this.#voters.last?.value ?? this.#staticVoters;
  }

  /** The offset of the record that set the voters: -1 for the bootstrap checkpoint, undefined without a record. */
  get votersOffset(): number | undefined {
    return this.#voters.last?.offset;
  }

  get kraftVersion(): number {
    return this.#kraftVersions.last?.value ?? 0;
  }

  /** True when voters can be added and removed (kraft.version 1 and newer). */
  get isReconfigurable(): boolean {
    return this.kraftVersion >= 1;
  }

  votersAt(offset: number): VoterSet | undefined {
    return this.#voters.atOrBefore(offset);
  }

  kraftVersionAt(offset: number): number {
    return this.#kraftVersions.atOrBefore(offset) ?? 0;
  }

  /** Applies the control batches in `records`. `atOffset` replaces their offsets; snapshots need this. */
  applyControlRecords(records: Buffer, atOffset?: number): void {
    for (let at = 0; at + batch.BATCH_HEADER_SIZE <= records.length; at += batch.batchSizeBytes(records, at)) {
      if (at + batch.batchSizeBytes(records, at) > records.length) return;
      if (batch.isControl(records, at)) this.#applyControlBatch(records, at, atOffset);
    }
  }

  #applyControlBatch(records: Buffer, at: number, atOffset: number | undefined): void {
    const cursor = this.#cursor;
    cursor.open(records, at);
    while (cursor.next()) {
      const type = controlRecordType(cursor);
      const value = cursor.value();
      if (value === null) continue;
      const offset = atOffset ?? cursor.offset;
      if (type === CONTROL_RECORD_TYPES.kraftVersion) {
        this.#kraftVersions.add(offset, kRaftVersionRecord.decode(new Reader(value), 0).kRaftVersion);
      } else if (type === CONTROL_RECORD_TYPES.kraftVoters) {
        this.#voters.add(offset, VoterSet.fromRecord(votersRecord.decode(new Reader(value), 0)));
      }
    }
  }

  truncateFrom(endOffset: number): void {
    this.#voters.truncateFrom(endOffset);
    this.#kraftVersions.truncateFrom(endOffset);
  }

  dropBefore(startOffset: number): void {
    this.#voters.dropBefore(startOffset);
    this.#kraftVersions.dropBefore(startOffset);
  }

  clear(): void {
    this.#voters.clear();
    this.#kraftVersions.clear();
  }
}
