/** Goal: `--tail` and the pages of the web UI list records in one order, which a plain model defines. */
import { expect, test } from 'vitest';
import { type NewestOptions, newestRecords } from '../../../src/cli/ottla/consume/newest.ts';
import { TimeSlicer } from '../../../src/common/base/async/time-slicer.ts';
import { type Random, seededRandom } from '../../../src/common/base/random.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { parseListQuery } from '../../../src/services/web-ui/records/list-query.ts';
import { endOffsetsOf, rangesFrom, rangesToScan } from '../../../src/services/web-ui/records/ranges.ts';
import { readPage } from '../../../src/services/web-ui/records/scan.ts';
import { decoder, MemoryLog } from '../../services/web-ui/memory-logs.ts';
import { ManualClock } from '../../support/clock.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { seedsOf } from '../../support/seeds.ts';

/** The timestamps of each partition, by offset. NaN is an offset without a record. */
type Topic = readonly (readonly number[])[];

const HOUR_MS = 3_600_000;
const clock = new ManualClock();
clock.advance(1000 * HOUR_MS);
const NOW_MS = clock.nowMs();
const isRare = (offset: number) => offset % 37 === 5;
const nameOf = ({ partition, offset }: { partition: number; offset: number }) => `${partition}:${offset}`;

/** Newest first. */
function model(topic: Topic, onlyRare = false): string[] {
  const partitions = topic.map((times, partition) =>
    times
      .map((time, offset) => {
        const before = times.slice(Math.max(0, offset - 1000), offset);
        const isNewer = (other: number) => other > time && other <= NOW_MS + 30_000;
        const newer = before.filter(isNewer);
        const distance = before.length - before.findLastIndex(isNewer);
        const isLate = Math.max(...newer) - time >= 300_000 || distance <= 2 * newer.length;
        return { partition, offset, time: isLate ? Math.max(...newer) : time, depth: times.length - offset };
      })
      .filter(({ offset, time }) => !Number.isNaN(time) && (!onlyRare || isRare(offset))),
  );
  return partitions.flat().map(() => {
    const [newest = expect.unreachable()] = partitions
      .flatMap((records) => records.slice(-1))
      .sort((a, b) => b.time - a.time || a.depth - b.depth || b.partition - a.partition);
    partitions[newest.partition]?.pop();
    return nameOf(newest);
  });
}

async function tail(topic: Topic, count: number, onlyRare = false, overrides: Partial<NewestOptions> = {}) {
  const cost = { requests: 0, records: 0 };
  let copies = 0;
  const ranges = topic.map(({ length }, partition) => ({
    topic: 't',
    topicId: undefined,
    partition,
    from: 0,
    to: length,
  }));
  const newest = await newestRecords(ranges, {
    count,
    nowMs: NOW_MS,
    matches: onlyRare ? ({ offset }) => isRare(offset) : undefined,
    async read(step, visit) {
      cost.requests++;
      const common = { topic: 't', timestampType: 'CreateTime', key: null, headers: [] } as const;
      for (const { partition, from, to } of step)
        for (let offset = from; offset < to; offset++, cost.records++) {
          const time = topic[partition]?.[offset];
          if (Number.isNaN(time)) continue;
          visit({
            ...common,
            partition,
            offset,
            timestampMs: time === -1 ? undefined : time,
            get value() {
              copies++;
              return null;
            },
          });
        }
      return true;
    },
    async offsetsForTimes(queries) {
      cost.requests++;
      return queries.map(({ partition, timestamp }) => firstAt(topic[partition] ?? [], timestamp) ?? -1);
    },
    ...overrides,
  });
  return { names: newest?.records.map(nameOf).reverse(), cost, copies, olderOffsets: newest?.olderOffsets };
}

function firstAt(times: readonly number[], timeMs: number): number | undefined {
  const offset = times.findIndex((time) => time >= timeMs);
  return offset < 0 ? undefined : offset;
}

function logOf(times: readonly number[], partition: number): MemoryLog {
  const log = new MemoryLog(partition);
  while (log.endOffset < times.length) {
    const [from, builder] = [log.endOffset, new BatchBuilder()];
    const count = [...times.slice(from, from + 50), Number.NaN].findIndex(Number.isNaN);
    for (const [i, time] of times.slice(from, from + count).entries())
      builder.append(time, null, Buffer.from(isRare(from + i) ? 'rare' : ''));
    if (count === 0) log.endOffset++;
    else log.append(builder.finish());
  }
  log.offsetForTimestamp = (timeMs) => firstAt(times, timeMs);
  if (partition % 2 === 0) log.maxTimestampMs = Math.max(...times.filter(Number.isFinite));
  return log;
}

async function pages(topic: Topic, pageSize: () => number, search = '', direction: 'older' | 'newer' = 'older') {
  const query = await parseListQuery(search, NOW_MS);
  const ranges = await rangesToScan(query, topic.map(logOf));
  const offsets = direction === 'older' ? { ...endOffsetsOf(ranges) } : {};
  const options = { clock, query, direction, decoder, budgetMs: 1, timeSlicer: new TimeSlicer(clock) };
  for (const names: string[] = []; ;) {
    const page = await readPage(rangesFrom(ranges, offsets, direction), { ...options, limit: pageSize() });
    names.push(...page.records.map(nameOf));
    Object.assign(offsets, page.offsets);
    if (page.scanned === page.total) return names;
  }
}

const CLOCKS = {
  right: (timeMs: number) => timeMs,
  coarse: (timeMs: number) => timeMs - (timeMs % 60_000),
  behind: (timeMs: number) => timeMs - 20_000,
  ahead: (timeMs: number) => timeMs + 20_000,
  future: (timeMs: number) => timeMs + 3 * HOUR_MS,
  replayed: (timeMs: number) => timeMs - 72 * HOUR_MS,
  none: () => -1,
  gap: () => Number.NaN,
};

/** Producers with these clocks take turns. Also returns the records in the order of their arrival. */
function generate(random: Random, clocks: readonly ((timeMs: number) => number)[], maxRun: number) {
  const topic = Array.from({ length: 2 + random.int(5) }, (): number[] => []);
  const arrived: { name: string; isOnTime: boolean }[] = [];
  for (let timeMs = NOW_MS - 2 * HOUR_MS, runs = 1 + random.int(120); runs > 0 && arrived.length < 2000; runs--) {
    const partition = Math.floor(random.float() ** 2 * topic.length);
    const stamp = clocks[random.int(2 * clocks.length)] ?? CLOCKS.right;
    for (let count = 1 + random.int(random.int(20) === 0 ? maxRun : 4); count > 0; count--, timeMs += 1000) {
      const offset = (topic[partition]?.push(stamp(timeMs)) ?? 0) - 1;
      arrived.push({ name: nameOf({ partition, offset }), isOnTime: stamp === CLOCKS.right });
    }
  }
  return { topic, arrived };
}

const SEEDS = seedsOf(1, IS_FULL_RUN ? 300 : 12, 'OTTLA_ORDER_SEED');

test.each(SEEDS)('every count and page size gives the order of the model, seed %i', async (seed) => {
  const random = seededRandom(seed);
  const { topic } = generate(random, Object.values(CLOCKS), 1500);
  for (const onlyRare of [false, true]) {
    const expected = model(topic, onlyRare);
    for (const count of [0, 1, 2, 3 + random.int(20), random.int(500), 10_000])
      expect((await tail(topic, count, onlyRare)).names).toEqual(expected.slice(0, count));
    if (!onlyRare) expect(await pages(topic, () => 1 + random.int(300))).toEqual(expected);
  }
});

test.each(SEEDS)('late records leave the others in the order of their arrival, seed %i', async (seed) => {
  const random = seededRandom(seed);
  const { topic, arrived } = generate(random, [CLOCKS.replayed, CLOCKS.none], 150);
  const onTime = new Set(arrived.filter(({ isOnTime }) => isOnTime).map(({ name }) => name));
  const { names = [] } = await tail(topic, arrived.length);
  expect(names.filter((name) => onTime.has(name)).reverse()).toEqual([...onTime]);
  expect(await pages(topic, () => 1 + random.int(5), 'rare')).toEqual(model(topic, true));
});

test.each(SEEDS)('newer pages reverse the order, also with late and single future records, seed %i', async (seed) => {
  const random = seededRandom(seed);
  const sometimesFuture = (timeMs: number) => (random.int(5) === 0 ? CLOCKS.future(timeMs) : timeMs);
  const { topic } = generate(random, [CLOCKS.replayed, sometimesFuture], 150);
  expect(await pages(topic, () => 1 + random.int(100), '', 'newer')).toEqual(model(topic).reverse());
});

const ago = (hours: number, count = 1) => Array.from({ length: count }, (_, i) => NOW_MS - hours * HOUR_MS + i);

test.each([
  ['a replayed record', [...ago(2, 50), ...ago(0), ...ago(72)], '0:51 0:50 1:49'],
  ['1,000 replayed records', [...ago(0), ...ago(72, 1000)], '0:1000 0:999 0:998'],
  ['1,001 replayed records', [...ago(0), ...ago(72, 1001)], '1:49 1:48 1:47'],
  ['a record without a timestamp', [...ago(0), -1], '0:1 0:0 1:49'],
  ['an earlier record from the future', [...ago(-0.01), ...ago(2, 2)], '1:49 1:48 1:47'],
  ['a last record from the future', [...ago(2, 50), ...ago(-1)], '0:50 1:49 1:48'],
  ['a clock that is seconds ahead', [...ago(-0.005), ...ago(72)], '0:1 0:0 1:49'],
])('with %s beside hour-old ones, the newest three are as documented', async (_, times, expected) => {
  const topic = [times, ago(1, 50)];
  expect((await tail(topic, 3)).names?.join(' ')).toBe(expected);
  expect((await pages(topic, () => 500)).slice(0, 3).join(' ')).toBe(expected);
});

test.each([
  ['one record 6 s ahead', [NOW_MS + 6000, ...ago(0.001, 20)], '1:49 1:48 1:47'],
  ['one record whose clock was 4 minutes ahead', [NOW_MS, ...ago(4 / 60, 3)], '1:49 1:48 1:47'],
  ['three records that are 6 minutes late', [NOW_MS, ...ago(0.1, 3)], '0:3 0:2 0:1'],
  ['two records from a clock that is behind', [NOW_MS, ...ago(0.01, 2)], '0:2 0:1 0:0'],
  ['fifty of those in a busy partition', [...ago(0, 25), ...ago(0.01, 50)], '0:74 0:73 0:72'],
])('with %s, the majority decides which clock is right', async (_, times, expected) => {
  const topic = [times, ago(0.0005, 50)];
  expect((await tail(topic, 3)).names?.join(' ')).toBe(expected);
  expect((await pages(topic, () => 500)).slice(0, 3).join(' ')).toBe(expected);
});

test('a record from the future does not hide the oldest records of its partition', async () => {
  const topic = [[...ago(-1), ...ago(2, 2)], ago(1, 2)];
  expect((await pages(topic, () => 50, '', 'newer')).join(' ')).toBe('0:0 0:1 0:2 1:0 1:1');
});

test('--tail reads no earlier records of partitions whose timestamps ascend', async () => {
  expect((await tail([ago(1, 5000), ago(1, 5000)], 10)).cost).toEqual({ requests: 2, records: 12 });
  expect((await tail([ago(1, 5000).reverse()], 10)).cost).toEqual({ requests: 1, records: 11 });
});

test('--tail does not copy the records that it reads only for their timestamps', async () => {
  const topic = Array.from({ length: 50 }, () => [...ago(-1), ...ago(1, 200)]);
  expect((await tail(topic, 100)).copies).toBeLessThan(1000);
});

const same = (count: number, timeMs = NOW_MS): number[] => Array(count).fill(timeMs);

test('a record that is newer by 1 ms counts, also when the time lookup fails', async () => {
  for (const overrides of [{}, { offsetsForTimes: async () => [] }])
    expect((await tail([[...same(10, NOW_MS + 1), ...same(20)], same(20)], 2, false, overrides)).names).toEqual([
      '0:29',
      '0:28',
    ]);
});

test('a stopped --tail has no result', async () => {
  expect((await tail([ago(1, 50)], 2, false, { read: async () => false })).names).toBeUndefined();
});

test('--tail crosses a long offset gap in few requests', async () => {
  const { names, cost } = await tail([[NOW_MS, ...same(2000, Number.NaN)]], 1);
  expect([names, cost.requests]).toEqual([['0:0'], 6]);
});

test('--tail knows from which offsets on damage affects its result', async () => {
  const { olderOffsets = [] } = await tail([ago(1, 50), ago(2, 50)], 2);
  expect(Object.fromEntries(olderOffsets)).toEqual({ 't-0': 47, 't-1': 49 });
});

test('a future record before equal timestamps keeps its place at the boundary of a step', async () => {
  const topic = [[...ago(-1), ...same(16)], same(20)];
  expect(await pages(topic, () => 500)).toEqual(model(topic));
});

test('newer pages of a search place a replay by the record before it, which is on an earlier page', async () => {
  const topic = [[...ago(1), ...ago(72, 100)], ago(2, 100)];
  expect(await pages(topic, () => 1, 'rare', 'newer')).toEqual(model(topic, true).reverse());
});
