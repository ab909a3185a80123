/** Goal: searches, pages and tails return every intact record of a damaged partition, and name exactly the other offsets. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nextReadableOffset } from '../../../src/admin/inspect/damage-probe.ts';
import { damagedText, joinDamaged } from '../../../src/admin/inspect/damaged-offsets.ts';
import { command as consume } from '../../../src/cli/ottla/consume/command.ts';
import { command as tail } from '../../../src/cli/ottla/tail/command.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import type { RecordPage, RecordsEvent, SearchProgress } from '../../../src/services/web-ui/api.ts';
import { EventReader } from '../../services/web-ui/event-reader.ts';
import { pageServers } from '../../services/web-ui/web-ui-server.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { type Runnable, runCaptured } from '../../support/tool-io.ts';

const DAMAGED = [
  { topic: 'orders', partition: 0, firstOffset: 100, lastOffset: 299 },
  { topic: 'orders', partition: 0, firstOffset: 900, lastOffset: 999 },
];
const isDamaged = (offset: number) => DAMAGED.some((it) => it.firstOffset <= offset && offset <= it.lastOffset);
const INTACT = Array.from({ length: 1100 }, (_, offset) => offset).filter((offset) => !isDamaged(offset));
const NEEDLES = INTACT.filter((offset) => offset % 33 === 0);
const serveExternalUi = pageServers();
let broker: Broker;

sharedSetup(async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-test-'));
  const writer = await startBroker({ dataDir, topics: [{ name: 'orders' }, { name: 'other' }] });
  const timestamp = Date.now();
  await writer.produce('other', [{ value: 'old', timestamp: timestamp - 10_000 }]);
  // Descending timestamps make a merge look back across the damage.
  for (let from = 0; from < 1100; from += 100) {
    const recordAt = (offset: number) => ({
      value: offset % 33 === 0 ? 'needle' : 'hay',
      timestamp: timestamp - offset,
    });
    await writer.produce(
      'orders',
      Array.from({ length: 100 }, (_, i) => recordAt(from + i)),
    );
  }
  await writer.close();
  const path = join(dataDir, 'orders-0', '00000000000000000000.log');
  const bytes = readFileSync(path);
  for (const at of batch.batchesIn(bytes)) if (isDamaged(batch.baseOffset(bytes, at))) bytes.write('XXXX', at + 64);
  writeFileSync(path, bytes);
  broker = await startBroker({ dataDir, page: true });
  return async () => {
    await broker.close();
    rmSync(dataDir, { recursive: true });
  };
});

describe.each([
  ["the broker's own web UI", async () => broker.url],
  ['ottla ui', () => serveExternalUi(broker.bootstrapServers)],
])('%s', (_, serve) => {
  test.each(['older', 'newer'])('pages of %s records continue behind damage', async (direction) => {
    const url = `${await serve()}/_/records/page`;
    const offsets = direction === 'older' ? { 'orders-0': 1100, 'other-0': 1 } : {};
    const pages: RecordPage[] = [];
    for (let isLast = false; !isLast;) {
      const body = JSON.stringify({ query: 'not old', nowMs: 0, offsets, direction });
      const page = (await (await fetch(url, { method: 'POST', body })).json()) as RecordPage;
      expect(page.scanned).toBeGreaterThan(0);
      expect(page.error).toEqual(page.damaged && `Skipped unreadable records: ${damagedText(page.damaged)}.`);
      pages.push(page);
      Object.assign(offsets, page.offsets);
      isLast = page.scanned === page.total;
    }
    const found = pages.flatMap(({ records }) => records.map(({ offset }) => offset));
    expect(direction === 'older' ? found.reverse() : found).toEqual(INTACT);
    expect(joinDamaged(pages.flatMap(({ damaged = [] }) => damaged))).toEqual(DAMAGED);
  });

  test('a search finds all intact matches, and its last event has the damaged offsets', async () => {
    const events = await EventReader.open(`${await serve()}/_/records/search?q=needle`);
    const found: number[] = [];
    let event: Partial<RecordsEvent & SearchProgress> = {};
    while (event.isFinished !== true) {
      event = await events.next('records', 'progress');
      found.push(...(event.records ?? []).map(({ offset }) => offset));
    }
    expect(found.reverse()).toEqual(NEEDLES);
    expect(event).toMatchObject({
      scanned: 1101,
      damaged: DAMAGED,
      error: 'Skipped unreadable records: offsets 100 to 299 of orders-0, offsets 900 to 999 of orders-0.',
    });
  });

  test('the records beside damage link to each other', async () => {
    const url = `${await serve()}/_/records/orders/0`;
    expect(await (await fetch(`${url}/99`)).json()).toMatchObject({ previousOffset: 98, nextOffset: 300 });
    expect(await (await fetch(`${url}/300`)).json()).toMatchObject({ previousOffset: 99, nextOffset: 301 });
  });

  test('an export with skipDamaged has the intact records', async () => {
    const text = await (await fetch(`${await serve()}/_/records/export?q=needle&skipDamaged`)).text();
    expect(
      text
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line).offset),
    ).toEqual(NEEDLES);
  });

  test('an export of another topic is complete', async () => {
    expect(await (await fetch(`${await serve()}/_/records/export?topic=other`)).json()).toMatchObject({ value: 'old' });
  });

  test('an export does not end like a complete one', async () => {
    await expect(fetch(`${await serve()}/_/records/export`).then((response) => response.text())).rejects.toThrow();
  });
});

async function run(command: Runnable, line: string) {
  const result = await runCaptured(command, [...line.split(' '), '--format', '%o ', '-b', broker.bootstrapServers]);
  return { ...result, offsets: result.stdout.split(' ').slice(0, -1).map(Number) };
}

test.each([
  ['consume', consume, 'orders --grep needle -e', NEEDLES],
  ['tail', tail, 'orders -n 750', INTACT.slice(-750)],
  ['tail -n all', tail, 'orders -n all', INTACT],
])('ottla %s prints the intact records, names the others, and fails', async (_, command, line, offsets) => {
  expect(await run(command, line)).toMatchObject({
    code: 1,
    offsets,
    stderr: expect.stringMatching(
      /^.*offsets 100 to 299 of orders-0\n.*offsets 900 to 999 of orders-0\n.*lacks 300 damaged offsets\n$/,
    ),
  });
});

test('a tail that does not reach the damage succeeds', async () => {
  expect(await run(tail, 'orders other -n 2')).toMatchObject({ code: 0, offsets: [1098, 1099], stderr: '' });
});

test('a tail fails only from the count on that reaches the damage', async () => {
  expect(await run(tail, 'orders -n 100')).toMatchObject({ code: 0, offsets: INTACT.slice(-100), stderr: '' });
  expect(await run(tail, 'orders -n 101')).toMatchObject({ code: 1, offsets: INTACT.slice(-101) });
});

test('a read without a filter stops at the damage', async () => {
  expect(await run(consume, 'orders -e')).toMatchObject({
    code: 1,
    offsets: INTACT.slice(0, 100),
    stderr: expect.stringContaining('-n all'),
  });
});

test.each([5, 6, 7, 1000, 9_999_999, 10_000_000])('few probes find that damage ends at offset %i', async (end) => {
  let probes = 0;
  const read = (offset: number) => {
    probes++;
    if (offset < end) throw new KafkaError('CORRUPT_MESSAGE', 'damaged');
  };
  expect(await nextReadableOffset(5, 10_000_000, read)).toBe(end);
  expect(probes).toBeLessThan(200);
});

test('an unavailable partition is not taken for a damaged one', async () => {
  const error = new KafkaError('LEADER_NOT_AVAILABLE', 'no leader');
  await expect(nextReadableOffset(0, 9, () => Promise.reject(error))).rejects.toBe(error);
});

test('damaged ranges are joined within their partition, and ten are named', () => {
  const ranges = Array.from({ length: 12 }, (_, partition) => ({
    topic: 't',
    partition,
    firstOffset: 1,
    lastOffset: 9,
  }));
  expect(joinDamaged([...ranges, { topic: 't', partition: 0, firstOffset: 2, lastOffset: 3 }])).toEqual(ranges);
  expect(damagedText(ranges)).toMatch(/, offsets 1 to 9 of t-9 and 2 more$/);
});
