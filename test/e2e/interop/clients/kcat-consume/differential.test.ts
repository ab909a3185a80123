/**
 * Goal: `ottla consume` prints the same bytes as kcat, for generated topics, places, counts, partitions and formats. The differences on
 * purpose are listed in docs/reference/differences.md. OTTLA_KCAT_SEED chooses other cases.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseFormat } from '../../../../../src/cli/ottla/consume/format.ts';
import { fetchLogRanges, type PartitionOffsetRange } from '../../../../../src/cli/records/offset-ranges.ts';
import { type Random, seededRandom } from '../../../../../src/common/base/random.ts';
import { type Broker, startBroker } from '../../../../../src/index.ts';
import { ottla } from '../../../../support/ottla.ts';
import { isMissing } from '../../../../support/processes.ts';
import { seedOf } from '../../../../support/seeds.ts';
import { TestIo } from '../../../../support/tool-io.ts';
import { fillTopic, formatOf, KINDS, PARTITIONS, pick } from './cases.ts';

const SEED = seedOf(1, 'OTTLA_KCAT_SEED');
const CASES_A_TOPIC = 20;
const FORMATS = 120;
/** Stands before each record, so that the output can be split and sorted by partition. */
const MARK = '<<record>>';
const QUICK = ['fetch.wait.max.ms=1', 'fetch.error.backoff.ms=1'].flatMap((setting) => ['-X', setting]);

let broker: Broker;

/** Both programs' output is Latin-1 here, which keeps each byte. */
async function kcat(topic: string, args: readonly string[]): Promise<string> {
  const all = ['-C', '-b', broker.bootstrapServers, '-t', topic, '-e', '-q', ...QUICK, ...args];
  return (await promisify(execFile)('kcat', all, { encoding: 'latin1', timeout: 60_000 })).stdout;
}

async function ottlaConsume(topic: string, args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
  const io = new TestIo();
  const { code, stderr } = await ottla(['consume', topic, '-b', broker.bootstrapServers, '-e', ...args], { io });
  expect(code, stderr).toBe(0);
  return { stdout: Buffer.concat(io.stdout.chunks).toString('latin1'), stderr };
}

/** A format without the differences on purpose: no escape gives NUL, and no braces are taken for a modifier of rpk. */
function commonFormat(random: Random): string {
  for (;;) {
    const format = formatOf(random);
    if (/%[a-zA-Z]\{%/.test(format)) continue;
    const parsed = parseFormat(format);
    if (parsed !== 'json' && parsed.segments.every(({ text }) => !text.includes(0))) return format;
  }
}

const recordsOf = (output: string): string[] => output.split(MARK).slice(1);

interface Place {
  readonly ottla: readonly string[];
  readonly kcat: readonly string[];
  readonly offset?: number;
}

function placeOf(random: Random, ends: readonly number[], times: readonly number[]): Place {
  const time = (): number => Math.min(pick(random, times) + random.int(3) - 1, Date.now());
  const both = (word: string): Place => ({ ottla: ['-o', word], kcat: ['-o', word] });
  const at = (offset: number): Place => ({ ...both(String(offset)), offset });
  const [since = 0, until = 0] = [time(), time()].sort((a, b) => a - b);
  return pick(random, [
    { ottla: [], kcat: [] },
    both(pick(random, ['beginning', 'end'])),
    at(random.int(Math.max(...ends) + 5)),
    at(Math.max(0, pick(random, ends) + random.int(3) - 1)),
    both(String(-1 - random.int(30))),
    { ottla: ['--since', `${since}`], kcat: ['-o', `s@${since}`] },
    { ottla: ['--until', `${until}`], kcat: ['-o', `e@${until}`] },
    { ottla: ['--since', `${since}`, '--until', `${until}`], kcat: ['-o', `s@${since}`, '-o', `e@${until}`] },
  ]);
}

interface Filled {
  readonly topic: string;
  readonly logs: readonly PartitionOffsetRange[];
  /** The logs up to the first open transaction. */
  readonly committed: readonly PartitionOffsetRange[];
  readonly times: readonly number[];
}

/** Runs one generated command line, and returns the number of records that were compared. */
async function compare(random: Random, { topic, logs, committed, times }: Filled): Promise<number> {
  const place = placeOf(
    random,
    logs.flatMap(({ from, to }) => [from, to]),
    times,
  );
  const { offset = -1 } = place;
  const chosen = pick(random, [logs, [pick(random, logs)], logs.filter(({ partition }) => partition !== 1)]);
  const count = pick(random, [Number.POSITIVE_INFINITY, 1 + random.int(8)]);
  const isUncommitted = random.int(3) === 0;
  const format = `${MARK}%p${commonFormat(random)}`;
  const args = [
    ...place.ottla,
    ...(chosen === logs ? [] : ['-p', chosen.map(({ partition }) => partition).join(',')]),
    ...(Number.isFinite(count) ? ['-n', `${count}`] : []),
    ...(isUncommitted ? ['--uncommitted'] : []),
    ...['-f', format],
  ];
  const { stdout, stderr } = await ottlaConsume(topic, args);
  const printed = recordsOf(stdout);
  const context = `${topic} ${JSON.stringify(args)}`;
  let available = 0;
  for (const { partition, to } of chosen) {
    // kcat never ends when it starts inside an open transaction.
    const isHeldBack = !isUncommitted && offset > (committed[partition]?.to ?? 0) && offset <= to;
    const kcatArgs = [
      ...[...place.kcat, '-p', `${partition}`, '-f', format],
      ...(Number.isFinite(count) ? ['-c', `${count}`] : []),
      ...['-X', `isolation.level=${isUncommitted ? 'read_uncommitted' : 'read_committed'}`],
      // ottla begins at the nearer end of the log.
      ...['-X', `auto.offset.reset=${offset > to ? 'latest' : 'earliest'}`],
    ];
    const expected = isHeldBack ? [] : recordsOf(await kcat(topic, kcatArgs));
    const found = printed.filter((record) => record.startsWith(`${partition}`));
    // The count is for all partitions together, so each gives only its first records.
    expect(found, context).toEqual(expected.slice(0, found.length));
    available += expected.length;
  }
  expect(printed.length, context).toBe(Math.min(count, available));
  expect(stdout.startsWith(MARK) || stdout === '', context).toBe(true);
  expect(stderr.includes('past the end'), context).toBe(chosen.some(({ to }) => offset > to));
  expect(stderr.includes('was deleted'), context).toBe(offset >= 0 && chosen.some(({ from }) => offset < from));
  return printed.length;
}

describe.skipIf(isMissing('kcat'))('ottla consume and kcat', () => {
  beforeAll(async () => {
    broker = await startBroker();
  });
  afterAll(() => broker.close());

  test.each(KINDS.map((kind, index) => ({ ...kind, index })))(
    'print the same records; compacted: $isCompacted, transactional: $isTransactional, deleted start: $hasDeletedStart',
    async (kind) => {
      const [topic, random] = [`topic-${kind.index}`, seededRandom(SEED * 100 + kind.index)];
      const producer = await fillTopic(broker, topic, kind, random);
      const partitions = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic, partition }));
      const logs = await fetchLogRanges(producer.client, partitions, false);
      const committed = await fetchLogRanges(producer.client, partitions, true);
      const stamps = await kcat(topic, ['-f', '%T\n', '-X', 'isolation.level=read_uncommitted']);
      const times = [...stamps.split('\n').slice(0, -1).map(Number), Date.now()];
      let compared = 0;
      for (let i = 0; i < CASES_A_TOPIC; i++) compared += await compare(random, { topic, logs, committed, times });
      expect(compared).toBeGreaterThan(0);
      for (const { partition } of logs) {
        const [count, args] = [1 + random.int(6), ['-p', `${partition}`, '-f', `${MARK}%o %s`]];
        const newest = recordsOf((await ottlaConsume(topic, [...args, '--tail', `${count}`])).stdout);
        expect(newest).toEqual(recordsOf(await kcat(topic, args)).slice(-count));
      }
      await producer.close(0);
    },
    120_000,
  );

  test('print the same with generated formats', async () => {
    const random = seededRandom(SEED);
    const records = [{ key: 'k', value: 'v', headers: { a: 'b', none: null } }, { value: null }];
    await broker.createTopic({ name: 'formats', records });
    for (let i = 0; i < FORMATS; i++) {
      const args = ['-f', commonFormat(random)];
      expect((await ottlaConsume('formats', args)).stdout, args[1]).toBe(await kcat('formats', args));
    }
  }, 120_000);

  test('print the same without a format', async () => {
    await broker.createTopic({ name: 'plain', records: ['a', '', 'two\nlines', { value: Buffer.of(0xff, 0, 13) }] });
    expect((await ottlaConsume('plain', [])).stdout).toBe(await kcat('plain', []));
  });
});
