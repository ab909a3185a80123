/** Goal: each place that takes a duration, a size or a time accepts the same texts, with the same meaning and the same warnings. */
import { Command } from 'commander';
import { afterEach, expect, test, vi } from 'vitest';
import { parseQuery } from '../../../src/admin/inspect/search/query.ts';
import { resolveStartOptions } from '../../../src/cli/instances/start-values.ts';
import { command as consume } from '../../../src/cli/ottla/consume/command.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { normalizeConfigs } from '../../../src/common/configs/topic-spec.ts';
import { parseSeed } from '../../../src/services/test-api/seeds/parse/parse.ts';
import { loadTool, ottlaCommandParsers } from '../../support/commands.ts';
import { seedOf } from '../../support/seeds.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { runTool, TestIo } from '../../support/tool-io.ts';

const NOW_MS = Date.UTC(2026, 11, 18, 12);
const random = seededRandom(seedOf(47));
const pick = <T>(items: readonly T[]): T => items[random.int(items.length)] as T;

/** The value is undefined for a text that is rejected. */
interface Reading {
  readonly value: number | undefined;
  readonly isWarned: boolean;
}
type Case = Reading & { readonly text: string };
type Place = readonly [name: string, read: (text: string) => Promise<Reading>];

const REJECTED = { value: undefined, isWarned: false };
const rejected = (...texts: string[]): Case[] => texts.map((text) => ({ text, ...REJECTED }));
const DURATION_UNITS = Object.entries({
  ...{ ms: 1, MS: 1, s: 1000, S: 1000, sec: 1000, m: 60_000, M: 60_000, Min: 60_000, minutes: 60_000 },
  ...{ h: 3_600_000, H: 3_600_000, Hours: 3_600_000, d: 86_400_000, DAYS: 86_400_000, w: 604_800_000 },
});

function durationCase(): Case {
  const count = 1 + random.int(90);
  if (random.int(6) === 0) return { text: `PT${count}M`, value: count * 60_000, isWarned: false };
  const terms = [pick(DURATION_UNITS), pick(DURATION_UNITS)].slice(random.int(2));
  return {
    text: terms.map(([unit]) => `${count}${pick(['', ' '])}${unit}`).join(pick(['', ' '])),
    value: terms.reduce((sum, [, ms]) => sum + count * ms, 0),
    isWarned: terms.some(([unit]) => unit === 'M'),
  };
}

function timeCase(): Case {
  const { text, value = 0, isWarned } = durationCase();
  const timeMs = NOW_MS - 1000 * random.int(100_000_000);
  const iso = new Date(timeMs).toISOString();
  const fixed = [`@${timeMs / 1000}`, `${timeMs}`, `@${timeMs}`, iso, `@${iso}`, new Date(timeMs).toUTCString()];
  if (random.int(3) === 0) return { text: pick(fixed), value: timeMs, isWarned: false };
  const forms = [text, `-${text}`, `@-${text}`, `now-${text}`, `${text} ago`];
  return { text: pick(forms), value: NOW_MS - value, isWarned };
}

const MONTHS = rejected('6mo', '6 months', '1y', 'P6M');
const DURATIONS = [...Array.from({ length: 40 }, durationCase), ...MONTHS, ...rejected('5x', '1h30', '-5m')];
const TIMES = [...Array.from({ length: 60 }, timeCase), ...MONTHS, ...rejected('5x', '2026-02-30')];

afterEach(() => void vi.restoreAllMocks());

/** Gives an option to its command. The unknown option behind it ends the command before it does anything. */
async function readOption(name: string, verbs: readonly string[], option: string, text: string): Promise<Reading> {
  const io = new TestIo();
  const clock = Object.assign(Object.create(io.clock), { nowMs: () => NOW_MS });
  const stored = vi.spyOn(Command.prototype, 'setOptionValueWithSource').mockClear();
  const argv = [...verbs, `${option}=${text}`, '--stop-here'];
  const { stderr } = await runTool(await toolOf(name), argv, Object.assign(io, { clock }));
  if (MONTHS.some((months) => months.text === text)) expect(stderr).toContain('no fixed length');
  if (stderr.includes(`: invalid value `)) return { value: undefined, isWarned: stderr.includes('WARNING') };
  const value = stored.mock.calls.findLast(([, , source]) => source === 'cli')?.[1] as number | { timeMs: number };
  return { value: typeof value === 'object' ? value.timeMs : value, isWarned: stderr.includes('WARNING') };
}

const toolOf = async (name: string) => (await loadTool(name))?.tool ?? expect.unreachable(name);

/** The options whose help names one of these values. Those of compose are Docker's, and have no effect. */
async function optionsWith(value: RegExp): Promise<Place[]> {
  const commands = (await ottlaCommandParsers()).filter(({ path }) => !path.startsWith('ottla compose'));
  return commands.flatMap(({ path, options }) => {
    const [, name = '', ...subcommands] = path.split(' ');
    return options
      .filter(({ flags, hidden }) => !hidden && value.test(/[<[].*/.exec(flags)?.[0] ?? ''))
      .map(
        ({ long = '' }): Place => [
          [name, ...subcommands, long].join(' '),
          (text) => readOption(name, subcommands, long, text),
        ],
      );
  });
}

const parseTopic = (topic: object) =>
  parseSeed(
    { text: JSON.stringify({ topics: [{ name: 't', ...topic }] }) },
    { text: () => '', records: () => expect.unreachable() },
  );

function placesOfConfig(name: string): Place[] {
  const inSeed = async (text: string): Promise<Reading> => {
    const { topics, warnings } = await parseTopic({ configs: { [name]: text } });
    return { value: Number(topics[0]?.configs[name]), isWarned: warnings.length > 0 };
  };
  const atStart = async (text: string): Promise<Reading> => {
    const io = new TestIo();
    const { topics } = await resolveStartOptions({ topics: [`t:::${name}=${text}`] }, io);
    return { value: Number(topics?.[0]?.configs[name]), isWarned: io.stderr.text !== '' };
  };
  const inLibrary = async (text: string): Promise<Reading> => {
    const warn = vi.fn();
    return { value: Number(normalizeConfigs({ [name]: text }, warn)[name]), isWarned: warn.mock.calls.length > 0 };
  };
  return Object.entries({ inSeed, atStart, inLibrary }).map(([at, read]) => [
    at,
    (text) => read(text).catch(() => REJECTED),
  ]);
}

async function expectAgreement(places: readonly Place[], cases: readonly Case[]): Promise<void> {
  for (const [place, read] of places)
    for (const wanted of cases)
      expect({ place, text: wanted.text, ...(await read(wanted.text)) }).toEqual({ place, ...wanted });
}

test('durations mean the same wherever they are accepted', async () => {
  const options = await optionsWith(/duration|seconds|\bms\b/);
  expect(options.map(([name]) => name)).toEqual(expect.arrayContaining(['ready --wait', 'fault add --delay']));
  await expectAgreement([...options, ...placesOfConfig('retention.ms')], DURATIONS);
});

test('sizes mean the same wherever they are accepted', async () => {
  const units = { B: 1, kb: 1e3, MB: 1e6, KiB: 2 ** 10, mib: 2 ** 20, Gi: 2 ** 30, G: 1e9, m: 1e6, Gb: 1e9 };
  const cases = Object.entries(units).map(([unit, bytes]) => {
    const count = 1 + random.int(900);
    return { text: `${count}${pick(['', ' '])}${unit}`, value: count * bytes, isWarned: /^(?:G|m|Gb)$/.test(unit) };
  });
  const places = [...(await optionsWith(/size|bytes/)), ...placesOfConfig('retention.bytes')];
  await expectAgreement(places, [...cases, ...rejected('1iB', '5x')]);
});

test('times mean the same wherever they are accepted', async () => {
  const options = await optionsWith(/time|position/);
  expect(options.map(([name]) => name)).toEqual(expect.arrayContaining(['consume --until', 'groups reset --to']));
  const inSeed = async (timestamp: string): Promise<Reading> => {
    const record = (await parseTopic({ records: [{ value: 'v', timestamp }] })).topics[0]?.records[0];
    return { value: record?.timestampMs ?? NOW_MS + (record?.relativeMs ?? 0), isWarned: !!record?.timeWarning };
  };
  const inSearch = async (text: string): Promise<Reading> => {
    const { afterMs, notes } = await parseQuery(`after:"${text}"`, NOW_MS);
    return { value: afterMs, isWarned: notes.length > 1 };
  };
  const others = [inSeed, inSearch].map((read): Place => [read.name, (text) => read(text).catch(() => REJECTED)]);
  // A reset warns in its answer, which the tests of that command check.
  const [resets, rest] = [true, false].map((is) => options.filter(([name]) => name.startsWith('groups') === is));
  await expectAgreement([...(rest ?? []), ...others], TIMES);
  for (const [, read] of resets ?? [])
    for (const { text, value } of TIMES) expect([text, (await read(text)).value]).toEqual([text, value]);
});

test('answers repeat what was understood, and the library warns', async () => {
  const bench = await ToolFixture.start([{ name: 'a', configs: { 'segment.bytes': '1GiB' }, records: ['one'] }]);
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  try {
    const { stdout, stderr } = await bench.run(consume, ['a', '-e', '--since', '6M']);
    expect(stdout).toBe('one\n');
    expect(stderr).toMatch(
      /^WARNING: 6M means 6 minutes.*\n.*since [-\d]+ [:\d]+ (?:UTC|[-+:\d]+) \(6 minutes ago\)\n$/,
    );
    await bench.broker.createTopic('b:1:1:retention.ms=6M');
    await bench.broker.createTopic({ name: 'b', configs: { 'retention.ms': 360_000 } });
    await bench.broker.applyRetention('b', { after: '7M' });
    expect(warned.mock.calls.map(([text]) => String(text).split(':')[0])).toEqual([
      'retention.ms=6M means 6 minutes',
      '7M means 7 minutes',
    ]);
  } finally {
    warned.mockRestore();
    await bench.close();
  }
});
