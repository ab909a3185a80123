/**
 * Goal: however a user pages and whatever arrives meanwhile, the browser's window holds exactly the matching records
 * between its positions, and a walk to either end passes each record once. The oracle is the list of written records.
 */
import { expect, test } from 'vitest';
import { TimeSlicer } from '../../../src/common/base/async/time-slicer.ts';
import { type Random, seededRandom } from '../../../src/common/base/random.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import type { Direction, PartitionOffsets, RecordSummary, RecordsHistory } from '../../../src/services/web-ui/api.ts';
import { RecordWindow } from '../../../src/services/web-ui/app/screens/records/record-window.ts';
import { type ListQuery, parseListQuery } from '../../../src/services/web-ui/records/list-query.ts';
import { rangesFrom, rangesToScan } from '../../../src/services/web-ui/records/ranges.ts';
import { readPage } from '../../../src/services/web-ui/records/scan.ts';
import { ManualClock } from '../../support/clock.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { seedsOf } from '../../support/seeds.ts';
import { decoder, liveRecordsOf, MemoryLog, settle, Tab } from './memory-logs.ts';

type Written = Pick<RecordSummary, 'partition' | 'offset' | 'timestampMs' | 'key'>;

const BASE_MS = 1_700_000_000_000;
const MIDDLE_MS = BASE_MS + 100;
const CAPACITY = 300;
const LARGE_VALUE = Buffer.alloc(1_500_000, 'x');
const FILTERS: readonly (readonly [string, (record: Written) => boolean])[] = [
  ['', () => true],
  ['key:rare', ({ key }) => key === 'rare'],
  ['not partition:1', ({ partition }) => partition !== 1],
  ['offset > 20 offset <= 900', ({ offset }) => offset > 20 && offset <= 900],
  [`after:${MIDDLE_MS}`, ({ timestampMs }) => timestampMs >= MIDDLE_MS],
];
const STARTS: readonly (readonly [string, (log: GeneratedLog) => number])[] = [
  ['newest', ({ endOffset }) => endOffset],
  ['oldest', () => 0],
  ['70', () => 70],
  [`@${MIDDLE_MS}`, (log) => log.offsetForTimestamp(MIDDLE_MS) ?? log.endOffset],
];

class GeneratedLog extends MemoryLog {
  written: Written[] = [];

  writeBatch(random: Random): void {
    // Compaction leaves gaps between and within batches.
    if (random.int(10) === 0) this.endOffset += 10 ** random.int(10);
    const isLarge = random.int(60) === 0;
    const count = isLarge ? 4 : 1 + random.int(random.int(12) === 0 ? 900 : 20);
    const builder = new BatchBuilder();
    for (let i = 0, delta = random.int(2); i < count; i++, delta += random.int(5) === 0 ? 3 : 1) {
      const timestampMs = BASE_MS + (random.int(20) === 0 ? random.int(300) : this.written.length >> 3);
      const key = random.int(100) === 0 ? 'rare' : 'usual';
      builder.appendAt(delta, timestampMs, Buffer.from(key), isLarge ? LARGE_VALUE : null);
      this.written.push({ partition: this.partition, offset: this.endOffset + delta, timestampMs, key });
      if (this.partition % 2 === 0) this.maxTimestampMs = Math.max(this.maxTimestampMs ?? 0, timestampMs);
    }
    const producer = { producerId: 7, producerEpoch: 0 };
    const isTransactional = random.int(4) === 0;
    this.append(
      builder.finish({ ...producer, isTransactional, codec: !isLarge && random.int(3) === 0 ? 'gzip' : 'none' }),
    );
    if (isTransactional)
      this.append(
        buildEndTransactionMarker(BASE_MS, { ...producer, isCommit: random.int(2) === 0, coordinatorEpoch: 0 }),
      );
  }

  deletePrefix(count: number): void {
    this.written.splice(0, count);
    this.startOffset = this.written[0]?.offset ?? this.endOffset;
  }

  override offsetForTimestamp(timeMs: number): number | undefined {
    return this.written.find(({ timestampMs }) => timestampMs >= timeMs)?.offset;
  }
}

/** Reads a page whose time budget is over at once. */
async function pageOf(
  logs: readonly MemoryLog[],
  query: ListQuery,
  offsets: PartitionOffsets,
  direction: Direction,
  limit: number,
) {
  const clock = new ManualClock();
  const options = { clock, query, direction, decoder, limit, budgetMs: -1, timeSlicer: new TimeSlicer(clock) };
  return readPage(rangesFrom(await rangesToScan(query, logs), offsets, direction), options);
}

/** Keeps the order within each partition. */
const textOf = (records: readonly Written[]): string =>
  records
    .toSorted((a, b) => a.partition - b.partition)
    .map(({ partition, offset }) => `${partition}/${offset}`)
    .join(' ');

test.each(seedsOf(1, IS_FULL_RUN ? 200 : 10, 'OTTLA_PAGING_SEED'))(
  'pages in both directions give every record in order, seed %i',
  async (seed) => {
    const random = seededRandom(seed);
    const [filter, matches] = FILTERS[seed % FILTERS.length] ?? expect.unreachable();
    const [start, startOffsetOf] = STARTS[seed % STARTS.length] ?? expect.unreachable();
    const logs = Array.from({ length: 1 + random.int(5) }, (_, i) => new GeneratedLog(i));
    const anyLog = () => logs[random.int(logs.length)] ?? expect.unreachable();
    for (let i = 0; i < 30; i++) anyLog().writeBatch(random);
    anyLog().deletePrefix(random.int(100));
    const expected = () => logs.flatMap(({ written }) => written.filter(matches));
    const isBelow = (record: Written, offsets: PartitionOffsets) =>
      record.offset < (offsets[`orders-${record.partition}`] ?? 0);
    const exists = ({ partition, offset }: Written) => offset >= (logs[partition]?.startOffset ?? 0);

    const clock = new ManualClock();
    const query = await parseListQuery(`start:${start} ${filter}`, 0);
    const tab = new Tab();
    await liveRecordsOf(clock, () => logs).open(query, tab);
    const history = tab.events[0]?.data as RecordsHistory;
    const startOffsets = Object.fromEntries(logs.map((log) => [`orders-${log.partition}`, startOffsetOf(log)]));
    expect(expected().filter((it) => isBelow(it, history.startOffsets) !== isBelow(it, startOffsets))).toEqual([]);
    const view = new RecordWindow(history, CAPACITY);

    const check = (): void => {
      const { older, newer } = view.positions;
      expect(view.records.length).toBeLessThanOrEqual(CAPACITY);
      expect(textOf(view.records.filter(exists))).toBe(
        textOf(expected().filter((it) => !isBelow(it, older) && isBelow(it, newer))),
      );
    };
    const turn = async (direction: Direction): Promise<readonly Written[]> => {
      const page = await pageOf(logs, query, view.positions[direction], direction, 1 + random.int(CAPACITY));
      if (page.error === undefined && page.total > 0) expect(page.scanned).toBeGreaterThan(0);
      view.addPage(direction, page);
      check();
      return page.records;
    };
    const poll = async (): Promise<void> => {
      clock.advance(2000);
      await settle();
      for (const event of tab.records) {
        view.truncate(event.truncatedOffsets);
        if (!view.addLive(event, random.int(4) > 0) && event.sampleOffsets)
          view.moveToEnd(event.records, event.sampleOffsets);
      }
      tab.events.length = 0;
      check();
    };

    for (let i = 0; i < 40; i++) {
      const log = anyLog();
      if (random.int(2) === 0) log.writeBatch(random);
      if (random.int(20) === 0) log.deletePrefix(random.int(30));
      if (random.int(20) === 0) logs.push(new GeneratedLog(logs.length));
      if (random.int(20) === 0) view.moveToEnd();
      if (random.int(10) === 0) log.onRead = () => expect.unreachable('no leader');
      tab.isSlow = random.int(5) === 0;
      await (random.int(2) === 0 ? poll() : turn(random.int(2) === 0 ? 'older' : 'newer'));
      log.onRead = () => {};
    }
    tab.isSlow = false;
    await poll();
    while (view.hasMore.older) await turn('older');
    const forward: Written[] = view.records.filter(exists);
    while (view.hasMore.newer) forward.push(...(await turn('newer')));
    expect(textOf(forward)).toBe(textOf(expected()));
    const backward: Written[] = view.records.filter(exists).reverse();
    while (view.hasMore.older) backward.push(...(await turn('older')));
    expect(textOf(backward.reverse())).toBe(textOf(expected()));
  },
);

test.each(['older', 'newer'] as const)('a page of %s records takes the same reads at any depth', async (direction) => {
  const log = new MemoryLog();
  for (let i = 0; i < 200; i++) log.write('x'.repeat(100), i, 100);
  const query = await parseListQuery('', 0);
  for (const offset of [1000, 10_000, 19_000]) {
    log.reads = 0;
    const { records } = await pageOf([log], query, { 'orders-0': offset }, direction, 500);
    expect([records.length, log.reads]).toEqual([500, 4]);
  }
});

test('a topic that is created again replaces its old records', async () => {
  const [clock, tab] = [new ManualClock(), new Tab()];
  let log = new MemoryLog();
  log.write('old', 1, 3);
  await liveRecordsOf(clock, () => [log]).open(await parseListQuery('', 0), tab);
  const view = new RecordWindow(tab.events[0]?.data as RecordsHistory);
  log = new MemoryLog();
  log.write('new');
  clock.advance(2000);
  await settle();
  for (const event of tab.records)
    expect([view.truncate(event.truncatedOffsets), view.addLive(event, true)]).toEqual([true, true]);
  expect(view.records).toMatchObject([{ offset: 0, value: 'new' }]);
});

test('records that arrived while the stream was disconnected are left to pages', async () => {
  const [log, tab] = [new MemoryLog(), new Tab()];
  log.write('a', 1, 3);
  await liveRecordsOf(new ManualClock(), () => [log]).open(await parseListQuery('', 0), tab);
  const view = new RecordWindow(tab.events[0]?.data as RecordsHistory);
  expect([view.reconnect({ 'orders-0': 3 }), view.hasMore.newer]).toEqual([0, false]);
  expect([view.reconnect({ 'orders-0': 5 }), view.hasMore.newer]).toEqual([2, true]);
});

test('"start:" takes the words of Kafka and kcat, and its error points at the value', async () => {
  for (const [word, kind] of Object.entries({
    earliest: 'oldest',
    beginning: 'oldest',
    latest: 'newest',
    end: 'newest',
  }))
    expect(await parseListQuery(`start:${word}`, 0)).toMatchObject({ isEmpty: true, start: { kind } });
  await expect(parseListQuery('a and start:1banana', 0)).rejects.toMatchObject({ at: 12 });
});
