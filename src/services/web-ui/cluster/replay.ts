import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { leaderChangeMessage } from '../../../common/protocol/control-records.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { CONTROL_RECORD_TYPES, controlRecordType } from '../../../common/records/control-record.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { MetadataImage } from '../../../server/metadata/metadata-image.ts';
import { MetadataLoader } from '../../../server/metadata/metadata-loader.ts';
import { decodeMetadataRecord, type MetadataRecord } from '../../../server/metadata/metadata-record.ts';
import type { BatchFile, MetadataFiles, SnapshotFile } from './metadata-files.ts';

/** The controller that became active with an epoch. */
export interface ControllerElection {
  readonly leaderId: number;
  readonly epoch: number;
}

export interface ReplayedBatch {
  readonly lastOffset: number;
  readonly timeMs: number;
}

/** Notified of each record before it is applied. */
export interface ReplayListener {
  onRecord(record: MetadataRecord, before: MetadataImage): void;
  onElection(election: ControllerElection): void;
  /** Called after the last record of a batch was applied. */
  onBatchEnd(batch: ReplayedBatch): void;
}

const RECORDS_PER_YIELD_CHECK = 200;

/**
 * Replays the metadata log into a private image, yielding to the event loop regularly. It can only move forward. Calls
 * must not overlap.
 */
export class MetadataReplay {
  readonly #files: MetadataFiles;
  readonly #clock: Clock;
  readonly #loader = new MetadataLoader();
  readonly #cursor = new RecordCursor();
  #file: BatchFile | undefined;
  /** The offset of the next record. */
  nextOffset = 0;
  /** The time of the last record; undefined before the first. */
  timeMs: number | undefined;
  epoch = 0;

  constructor(files: MetadataFiles, clock: Clock) {
    this.#files = files;
    this.#clock = clock;
  }

  get image(): MetadataImage {
    return this.#loader.image;
  }

  /** Loads a snapshot. This must be the first call. */
  async load(snapshot: SnapshotFile): Promise<void> {
    const file = this.#files.open(snapshot.path);
    const timeSlicer = new TimeSlicer(this.#clock);
    for (let bytes = file.next(); bytes !== undefined; bytes = file.next()) {
      this.timeMs = batch.maxTimestamp(bytes, 0);
      if (!batch.isControl(bytes, 0)) await this.#apply(bytes, timeSlicer);
    }
    this.nextOffset = snapshot.endOffset;
    this.epoch = snapshot.epoch;
  }

  /** Applies all committed batches that end before `endOffset`. */
  async advance(endOffset: number, listener?: ReplayListener): Promise<void> {
    const timeSlicer = new TimeSlicer(this.#clock);
    while (this.nextOffset < endOffset) {
      if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
      const bytes = this.#nextBatch();
      if (bytes === undefined) break;
      const lastOffset = batch.lastOffset(bytes, 0);
      if (lastOffset < this.nextOffset) continue;
      if (lastOffset >= endOffset) {
        // The batch is read again with the next call.
        this.#file = undefined;
        break;
      }
      this.timeMs = batch.maxTimestamp(bytes, 0);
      this.epoch = batch.partitionLeaderEpoch(bytes, 0);
      if (batch.isControl(bytes, 0)) this.#readElection(bytes, listener);
      else await this.#apply(bytes, timeSlicer, listener);
      this.nextOffset = lastOffset + 1;
      listener?.onBatchEnd({ lastOffset, timeMs: this.timeMs });
    }
    this.#file?.discardReadAhead();
  }

  #nextBatch(): Buffer | undefined {
    const found = this.#file?.next();
    if (found !== undefined) return found;
    const path = this.#files.logFileOf(this.nextOffset);
    if (path === undefined || path === this.#file?.path) return undefined;
    this.#file = this.#files.open(path);
    return this.#file.next();
  }

  async #apply(bytes: Buffer, timeSlicer: TimeSlicer, listener?: ReplayListener): Promise<void> {
    const cursor = this.#cursor;
    cursor.open(bytes, 0);
    const baseOffset = batch.baseOffset(bytes, 0);
    const epoch = batch.partitionLeaderEpoch(bytes, 0);
    for (let count = 1; cursor.next(); count++) {
      const value = cursor.value();
      if (value === null) continue;
      listener?.onRecord(decodeMetadataRecord(value), this.image);
      this.#loader.handleCommit([{ baseOffset, epoch, values: [value] }]);
      if (count % RECORDS_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
    }
  }

  #readElection(bytes: Buffer, listener: ReplayListener | undefined): void {
    const cursor = this.#cursor;
    cursor.open(bytes, 0);
    while (cursor.next()) {
      const value = cursor.value();
      if (value === null || controlRecordType(cursor) !== CONTROL_RECORD_TYPES.leaderChange) continue;
      const { leaderId } = leaderChangeMessage.decode(new Reader(value), value.readInt16BE(0));
      listener?.onElection({ leaderId, epoch: this.epoch });
    }
  }
}
