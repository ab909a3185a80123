import type { Clock } from '../../../src/common/base/clock.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { lastOffset } from '../../../src/common/records/record-batch.ts';
import type { EventStream } from '../../../src/http/route.ts';
import type { LiveRecordsEvent } from '../../../src/services/web-ui/api.ts';
import { LiveRecords } from '../../../src/services/web-ui/records/live.ts';
import type { ReadableLog } from '../../../src/services/web-ui/records/logs.ts';
import { LazyDecoder } from '../../../src/services/web-ui/records/schema-decoding.ts';
import { SearchCursors } from '../../../src/services/web-ui/records/search.ts';

export class Tab implements EventStream {
  readonly events: { readonly name: string; readonly data: unknown }[] = [];
  isClosed = false;
  isSlow = false;
  #onClose: (() => void)[] = [];

  send(name: string, data: unknown): boolean {
    if (!this.isSlow) this.events.push({ name, data });
    return !this.isSlow;
  }

  onClose(run: () => void): void {
    this.#onClose.push(run);
  }

  end(): void {
    this.isClosed = true;
    for (const run of this.#onClose) run();
  }

  get records(): LiveRecordsEvent[] {
    return this.events.filter(({ name }) => name === 'records').map(({ data }) => data as LiveRecordsEvent);
  }
}

export class MemoryLog implements ReadableLog {
  readonly topic = 'orders';
  readonly partition: number;
  startOffset = 0;
  endOffset = 0;
  maxTimestampMs: number | undefined;
  readonly #batches: Buffer[] = [];
  reads = 0;
  onRead = (): void => {};

  constructor(partition = 0) {
    this.partition = partition;
  }

  write(value: string, timestampMs = 1, count = 1): void {
    const builder = new BatchBuilder();
    for (let i = 0; i < count; i++) builder.append(timestampMs, null, Buffer.from(value));
    this.append(builder.finish());
  }

  append(batch: Buffer): void {
    batch.writeBigInt64BE(BigInt(this.endOffset));
    this.#batches.push(batch);
    this.endOffset = lastOffset(batch, 0) + 1;
  }

  read(offset: number, maxBytes: number): Buffer {
    this.reads++;
    this.onRead();
    if (offset < this.startOffset) throw new Error('offset out of range');
    let sizeBytes = 0;
    const fits = ({ length }: Buffer, i: number): boolean => {
      sizeBytes += length;
      return i === 0 || sizeBytes <= maxBytes;
    };
    return Buffer.concat(this.#batches.filter((batch) => lastOffset(batch, 0) >= offset).filter(fits));
  }

  offsetForTimestamp(_timeMs: number): number | undefined {
    return 0;
  }
}

export const decoder = new LazyDecoder(() => Promise.reject(new Error('no registry')));

/** Lets all promises that are ready continue. */
export const settle = () => new Promise((resolve) => setImmediate(resolve));

export function liveRecordsOf(
  clock: Clock,
  logs: () => readonly ReadableLog[],
  isRemote = false,
  offlineLogs: readonly ReadableLog[] = [],
): LiveRecords {
  return new LiveRecords({
    clock,
    decoder,
    logs: {
      isRemote,
      refresh: async (isWanted = () => true) => logs().filter(isWanted),
      unreadableTopics: [],
      offlineLogs,
      partitionCounts: new Map(),
    },
    totals: async () => ({ recordCount: 0, recordsPerSecond: 0, topicCount: 0 }),
    cursors: new SearchCursors(seededRandom(1)),
  });
}
