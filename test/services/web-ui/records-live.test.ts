/** Goal: new records are looked for only while somebody watches, once for all tabs, and a slow tab gets the count of what it missed. */
import { expect, test } from 'vitest';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { parseListQuery } from '../../../src/services/web-ui/records/list-query.ts';
import { ManualClock } from '../../support/clock.ts';
import { liveRecordsOf, MemoryLog, settle, Tab } from './memory-logs.ts';

async function startLive({ isRemote = false, readMs = 0, more = [] as MemoryLog[] } = {}) {
  const clock = new ManualClock();
  const log = new MemoryLog();
  const other = new MemoryLog(1);
  for (const each of [log, other, ...more]) each.onRead = () => clock.advance(readMs);
  const cluster = { isGone: false };
  const logs = () => {
    if (cluster.isGone) throw new KafkaError('REQUEST_TIMED_OUT', 'no answer');
    return [log, other, ...more];
  };
  const live = liveRecordsOf(clock, logs, isRemote);
  const query = await parseListQuery('', 0);
  const open = async (): Promise<Tab> => {
    const tab = new Tab();
    await live.open(query, tab);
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

test('a poll that is overtaken by a change of the query sends no old records', async () => {
  const { clock, log, open, look } = await startLive();
  log.write('old');
  const first = await open();
  clock.advance(2000);
  first.end();
  const second = await open();
  await look();
  expect(second.records).toEqual([]);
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

test('new records of several partitions are merged by time, and each partition stays in offset order', async () => {
  const { log, other, open, look } = await startLive();
  const tab = await open();
  await look();
  // The clocks of producers differ, so a partition is not always in the order of time.
  log.write('4', 4);
  log.write('1', 1);
  other.write('3', 3);
  other.write('2', 2);
  await look();
  expect(tab.records.flatMap(({ records }) => records.map(({ value }) => value))).toEqual(['1', '4', '2', '3']);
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

test.each([true, false])('a burst over many slow partitions is sent whole; remote: %s', async (isRemote) => {
  const more = Array.from({ length: 20 }, (_, i) => new MemoryLog(i + 2));
  const { clock, open, look } = await startLive({ isRemote, readMs: 10, more });
  const tab = await open();
  await look();
  for (const log of more) log.write('a', 1, 50);
  await look();
  // The reader rests between its slices.
  for (let i = 0; i < 100 && tab.records.length === 0; i++) {
    clock.advance(1);
    await settle();
  }
  const [event] = tab.records;
  expect([event?.records.length, event?.skipped]).toEqual([1000, 0]);
});

test('of a burst that no browser holds, only the newest records are sent, with their position', async () => {
  const { log, open, look } = await startLive();
  const tab = await open();
  log.write('a', 1, 2001);
  await look();
  expect(tab.records).toMatchObject([{ skipped: 1941, sampleOffsets: { 'orders-0': 1941 } }]);
});

test('a truncation is reported with the next records', async () => {
  const { log, other, open, look } = await startLive();
  log.write('a', 1, 3);
  const tab = await open();
  log.endOffset = 1;
  await look();
  other.write('b');
  await look();
  expect(tab.records).toMatchObject([{ truncatedOffsets: { 'orders-0': 1 } }]);
});
