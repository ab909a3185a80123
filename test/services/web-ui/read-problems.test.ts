/** Goal: a record list reports all that it cannot read, and no problem hides another. */
import { expect, test } from 'vitest';
import { TimeSlicer } from '../../../src/common/base/async/time-slicer.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import type { Direction } from '../../../src/services/web-ui/api.ts';
import { describeRecord, findRecord } from '../../../src/services/web-ui/records/detail.ts';
import { parseListQuery } from '../../../src/services/web-ui/records/list-query.ts';
import { endOffsetsOf, rangesToScan } from '../../../src/services/web-ui/records/ranges.ts';
import { readPage } from '../../../src/services/web-ui/records/scan.ts';
import { SearchCursors, search } from '../../../src/services/web-ui/records/search.ts';
import { ManualClock } from '../../support/clock.ts';
import { decoder, liveRecordsOf, MemoryLog, settle, Tab } from './memory-logs.ts';

const clock = new ManualClock();
const query = await parseListQuery('', 0);
const OPTIONS = { clock, query, decoder, limit: 100, budgetMs: 1, timeSlicer: new TimeSlicer(clock) };

/** One batch for each character: `.` is intact, the broker rejects `x`, and `?` cannot be decoded. */
function logOf(batches: string, partition = 0): MemoryLog {
  const log = new MemoryLog(partition);
  for (const kind of batches) {
    const builder = new BatchBuilder();
    builder.append(1, null, null);
    log.append(kind === '?' ? builder.finish().fill(0xff, 61) : builder.finish());
  }
  const read = log.read.bind(log);
  log.read = (offset) => {
    if (batches[offset] === 'x') throw new KafkaError('CORRUPT_MESSAGE', 'damaged');
    return read(offset, 1);
  };
  return log;
}

test.each<[string, Direction, number, string, string | undefined]>([
  ['xx..x', 'older', 9, '3,2', '0-1,4-4'],
  ['xx..x', 'newer', 9, '2,3', '0-1,4-4'],
  ['xxx', 'older', 9, '', '0-2'],
  ['?.?x', 'newer', 9, '1', '0-0,2-3'],
  ['..x..', 'older', 1, '4', undefined],
  ['..x..', 'newer', 1, '0', undefined],
  ['..x..', 'older', 2, '4,3', '2-2'],
])(
  'in "%s", a page of %s records up to %i has [%s], and reports %s',
  async (batches, direction, limit, ...expected) => {
    const { records, damaged } = await readPage(await rangesToScan(query, [logOf(batches)]), {
      ...OPTIONS,
      direction,
      limit,
    });
    const ranges = damaged?.map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`);
    expect([records.map(({ offset }) => offset).join(), ranges?.join()]).toEqual(expected);
  },
);

test('each progress event of a search names damage, a failed read and offline partitions', async () => {
  const [failing, tab] = [logOf('.', 1), new Tab()];
  failing.onRead = () => {
    throw new Error('timeout');
  };
  const ranges = await rangesToScan(query, [logOf('.x'), failing]);
  const position = { text: '', nowMs: 0, offsets: endOffsetsOf(ranges) };
  await search(
    ranges,
    position,
    { ...OPTIONS, direction: 'older' },
    tab,
    new SearchCursors(seededRandom(1)),
    'Offline.',
  );
  const data = { error: 'Skipped unreadable records: offset 1 of orders-0. Offline. Cannot read orders-1: timeout' };
  expect(tab.events.filter(({ name }) => name === 'progress')).toMatchObject([{ data }, { data }]);
});

test('a stream names an offline partition until it returns, and has the offset to page it from', async () => {
  const [online, offline, first, tab] = [[logOf('x'), logOf('..', 1)], [] as MemoryLog[], new Tab(), new Tab()];
  const live = liveRecordsOf(clock, () => online, false, offline);
  const nextStatus = async () => {
    clock.advance(2000);
    await settle();
    return tab.events.findLast(({ name }) => name === 'status')?.data;
  };
  offline.push(logOf('.', 2));
  await live.open(query, first);
  // An end offset that is unknown must not look like a truncation.
  expect(first.events[0]?.data).not.toHaveProperty('endOffsets.orders-2');
  offline.pop();
  offline.push(...online.splice(1));
  await live.open(query, tab);
  const offlineError = 'Partitions without a leader are not listed: orders-1.';
  expect(tab.events[0]?.data).toMatchObject({ offlineError, damaged: [{}], startOffsets: { 'orders-1': 2 } });
  expect(await nextStatus()).toMatchObject({ offlineError });
  online.push(...offline.splice(0));
  expect(await nextStatus()).toMatchObject({ offlineError: undefined });
  for (const stream of [first, tab]) stream.end();
});

test('a record opens between batches that cannot be decoded', async () => {
  const log = logOf('.?.?.');
  const found = (await findRecord(log, 2)) ?? expect.unreachable();
  expect(await describeRecord(log, found, decoder)).toMatchObject({ previousOffset: 0, nextOffset: 4 });
});
