import {
  type Arrival,
  ArrivalEstimator,
  LOOKBACK_OFFSETS,
  lookbackTimestamp,
} from '../../../admin/inspect/record-order.ts';
import type { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { attempt } from '../../../common/base/errors.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import { offsetAt, type ScanRange } from './ranges.ts';
import { MAX_BATCH_BYTES, readRange } from './read-range.ts';

type Timestamps = (readonly [offset: number, timestampMs: number])[];

/** Reads the timestamps before the steps of a scan. A backward scan reads each of them once. */
export class Lookback {
  readonly #nowMs: number;
  readonly #timeSlicer: TimeSlicer;
  /** Those of the unscanned records from {@link #from} to {@link #end}. */
  #timestamps: Timestamps = [];
  #from = Number.POSITIVE_INFINITY;
  #end = 0;

  constructor(nowMs: number, timeSlicer: TimeSlicer) {
    this.#nowMs = nowMs;
    this.#timeSlicer = timeSlicer;
  }

  /** Corrects the arrival times of the records that follow the unscanned range. */
  async raise(records: readonly Arrival[], { log, from, end }: ScanRange): Promise<void> {
    this.#from = end > this.#end ? end : Math.min(this.#from, end);
    this.#end = end;
    this.#timestamps = this.#timestamps.filter(([offset]) => offset >= this.#from && offset < end);
    const limit = Math.max(from, end - LOOKBACK_OFFSETS);
    const start = limit < this.#from ? Math.max(limit, await offsetAt(log, lookbackTimestamp(records))) : limit;
    if (start < this.#from) {
      this.#timestamps.unshift(...(await this.#read({ log, from: start, end: this.#from })));
      this.#from = start;
    }
    const estimator = new ArrivalEstimator(this.#nowMs);
    for (const [offset, timestampMs] of this.#timestamps) estimator.add(offset, timestampMs);
    for (const record of records) estimator.estimate(record);
  }

  /** Leaves out damaged records, which the scan reports when it reaches them. */
  async #read(range: ScanRange): Promise<Timestamps> {
    const timestamps: Timestamps = [];
    const cursor = new RecordCursor();
    for await (const bytes of readRange(range)) {
      for (const start of batch.batchesIn(bytes)) {
        if (batch.isControl(bytes, start) || batch.baseOffset(bytes, start) >= range.end) continue;
        attempt(() => {
          cursor.open(bytes, start, MAX_BATCH_BYTES);
          while (cursor.next() && cursor.offset < range.end)
            if (cursor.offset >= range.from) timestamps.push([cursor.offset, cursor.timestamp]);
        });
        if (this.#timeSlicer.shouldYield) await this.#timeSlicer.yieldToEventLoop();
      }
      if (this.#timeSlicer.isStopped) break;
    }
    return timestamps;
  }
}
