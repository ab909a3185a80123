/** Goal: new records are looked for only while somebody watches, once for all tabs, and a slow tab gets the count of what it missed. */
import { expect, test } from 'vitest';
import { parseQuery } from '../../../src/admin/inspect/search/query.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import type { EventStream } from '../../../src/http/route.ts';
import type { RecordsEvent } from '../../../src/services/web-ui/api.ts';
import { LiveRecords } from '../../../src/services/web-ui/records/live.ts';
import type { ReadableLog } from '../../../src/services/web-ui/records/logs.ts';
import { LazyDecoder } from '../../../src/services/web-ui/records/schema-decoding.ts';
import { ManualClock } from '../../support/clock.ts';

class Tab implements EventStream {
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

  get records(): RecordsEvent[] {
    return this.events.filter(({ name }) => name === 'records').map(({ data }) => data as RecordsEvent);
  }
}

/** A log in memory; each record has a batch of its own. */
class MemoryLog implements ReadableLog {
  readonly topic = 'orders';
  readonly partition: number;
  readonly startOffset = 0;
  readonly maxTimestampMs = undefined;
  readonly batches: Buffer[] = [];
  reads = 0;
  onRead = (): void => {};

  constructor(partition = 0) {
    this.partition = partition;
  }

  get endOffset(): number {
    return this.batches.length;
  }

  write(value: string, timestampMs = 1): void {
    const builder = new BatchBuilder();
    builder.append(timestampMs, null, Buffer.from(value));
    const bytes = Buffer.from(builder.finish());
    bytes.writeBigInt64BE(BigInt(this.batches.length));
    this.batches.push(bytes);
  }

  read(offset: number): Buffer {
    this.reads++;
    this.onRead();
    return Buffer.concat(this.batches.slice(offset));
  }

  offsetForTimestamp(): number {
    return 0;
  }
}

/** Lets all promises that are ready continue. */
const settle = () => new Promise((resolve) => setImmediate(resolve));

async function startLive({ isRemote = false, readMs = 0, more = [] as MemoryLog[] } = {}) {
  const clock = new ManualClock();
  const log = new MemoryLog();
  const other = new MemoryLog(1);
  for (const each of [log, other, ...more]) each.onRead = () => clock.advance(readMs);
  const cluster = { isGone: false };
  const refresh = async () => {
    if (cluster.isGone) throw new KafkaError('REQUEST_TIMED_OUT', 'no answer');
    return [log, other, ...more];
  };
  const logs = { isRemote, refresh, unreadableTopics: [] };
  const decoder = new LazyDecoder(() => Promise.reject(new Error('no registry')));
  const totals = async () => ({ recordCount: 0, recordsPerSecond: 0, topicCount: 0 });
  const live = new LiveRecords({ clock, logs, decoder, totals, saveScan: () => null });
  const query = await parseQuery('', 0);
  const open = async (): Promise<Tab> => {
    const tab = new Tab();
    await live.open('', query, tab);
    return tab;
  };
  /** Waits for the longest time between two looks at the logs. */
  const look = async (): Promise<void> => {
    clock.advance(2000);
    await settle();
  };
  return { clock, log, other, cluster, open, look };
}

test('nothing runs before the first tab is opened and after the last one is closed', async () => {
  const { clock, log, open, look } = await startLive();
  expect(clock.timerCount).toBe(0);
  const tabs = [await open(), await open()];
  await look();
  tabs[0]?.end();
  log.write('a');
  await look();
  expect(tabs.map(({ records }) => records.length)).toEqual([0, 1]);
  tabs[1]?.end();
  await look();
  expect(clock.timerCount).toBe(0);
});

test('several tabs with the same search share one reader', async () => {
  const { log, open, look } = await startLive();
  const tabs = [await open(), await open(), await open()];
  await look();
  log.write('a');
  const { reads } = log;
  await look();
  expect(log.reads).toBe(reads + 1);
  for (const { records } of tabs) expect(records).toMatchObject([{ records: [{ value: 'a' }], skipped: 0 }]);
});

test('a tab that does not read gets no queue, but the number of records that it missed', async () => {
  const { log, open, look } = await startLive();
  const tab = await open();
  await look();
  tab.isSlow = true;
  for (const value of ['a', 'b', 'c']) {
    log.write(value);
    await look();
  }
  tab.isSlow = false;
  log.write('d');
  await look();
  expect(tab.records).toMatchObject([{ records: [{ value: 'd' }], skipped: 3 }]);
});

test('new records of several partitions come in the order of their time', async () => {
  const { log, other, open, look } = await startLive();
  const tab = await open();
  await look();
  // The clocks of producers differ, so a partition is not always in the order of time.
  log.write('4', 4);
  log.write('1', 1);
  other.write('3', 3);
  other.write('2', 2);
  await look();
  expect(tab.records.flatMap(({ records }) => records.map(({ value }) => value))).toEqual(['4', '3', '2', '1']);
});

test('a tab learns that the cluster does not answer, and that it is back', async () => {
  const { cluster, open, look } = await startLive();
  const tab = await open();
  cluster.isGone = true;
  await look();
  expect(tab.events.at(-1)?.name).toBe('lost');
  cluster.isGone = false;
  await look();
  expect(tab.events.at(-1)?.name).toBe('status');
});

test.each([
  { isRemote: true, shown: 6, skipped: 0 },
  { isRemote: false, shown: 4, skipped: 2 },
])('time to read is short in the broker, but not for another one: %j', async ({ isRemote, shown, skipped }) => {
  const more = [2, 3, 4, 5, 6, 7].map((partition) => new MemoryLog(partition));
  const { clock, open, look } = await startLive({ isRemote, readMs: 10, more });
  const tab = await open();
  await look();
  for (const log of more) log.write('a');
  await look();
  // The reader rests between its slices.
  for (let i = 0; i < 100 && tab.records.length === 0; i++) {
    clock.advance(1);
    await settle();
  }
  const [event] = tab.records;
  expect([event?.records.length, event?.skipped]).toEqual([shown, skipped]);
});
