/** Goal: `ottla consume --where` and the page's search select the same records, and a model that knows neither agrees with both. */
import { expect, test } from 'vitest';
import { command as tool } from '../../../../src/cli/ottla/consume/command.ts';
import { Producer } from '../../../../src/client/producer/producer.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { seedOf } from '../../../support/seeds.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';

const random = seededRandom(seedOf(48));
const pick = <T>(choices: readonly T[]): T => choices[random.int(choices.length)] as T;

const START_MS = Date.now() - 3_600_000;
const LARGE = 2n ** 60n;
const NAMES = ['anna', 'ann lee', 'bert', 'and'];
const AVRO = { type: 'record', name: 'Order', fields: [{ name: 'total', type: 'int' }] };

/** The facts of a record, from which its bytes are made. Records of the topic `typed` have a schema, and only a total. */
interface Facts {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timeMs: number;
  readonly key: string | null;
  readonly trace: string | undefined;
  readonly order: { total: number | null; id?: bigint; name?: string; prices?: number[] } | null;
}

const records: Facts[] = [];
let bench: ToolFixture;

function bytesOf({ topic, order }: Facts): Buffer | null {
  if (order === null) return null;
  if (topic === 'typed') return Buffer.of(0, 0, 0, 0, 1, 2 * (order.total ?? 0));
  const items = JSON.stringify(order.prices?.map((price) => ({ price })));
  return Buffer.from(`{"id":${order.id}, "user":{"name":"${order.name}"},"items":${items},"total":${order.total}}`);
}

sharedSetup(async () => {
  records.length = 0;
  const topics = ['plain', 'typed'];
  bench = await ToolFixture.start(
    topics.map((name) => ({ name, partitions: 2 })),
    true,
  );
  const body = JSON.stringify({ schema: JSON.stringify(AVRO) });
  await fetch(`${bench.broker.url}/subjects/typed-value/versions`, { method: 'POST', body });
  const producer = await Producer.create(new Map([['bootstrap.servers', bench.broker.bootstrapServers]]));
  for (const topic of topics) await producer.connectTopic(topic);
  for (let i = 0; i < 80; i++) {
    // With any seed, these match the search that is combined with other options.
    const isMatch = [5, 20, 41, 62].includes(i);
    const [topic, partition, total] = [i % 4 === 0 ? 'typed' : 'plain', random.int(2), isMatch ? 15 : random.int(20)];
    const prices = Array.from({ length: random.int(3) }, () => random.int(20));
    const plain = { total: i % 9 === 1 ? null : total, id: LARGE + BigInt(random.int(3)), name: pick(NAMES), prices };
    const facts: Facts = {
      topic,
      partition,
      offset: records.filter((other) => other.topic === topic && other.partition === partition).length,
      timeMs: START_MS + 1000 * i,
      key: pick([null, 'k1', 'k12', 'x1']),
      trace: isMatch ? 'abc' : pick([undefined, 'abc', 'abd', 'a c']),
      order: i % 7 === 3 ? null : topic === 'typed' ? { total } : plain,
    };
    records.push(facts);
    const headers = facts.trace === undefined ? [] : [{ key: 'trace', value: Buffer.from(facts.trace) }];
    const key = facts.key === null ? null : Buffer.from(facts.key);
    producer.send(topic, { partition, timestampMs: facts.timeMs, key, value: bytesOf(facts), headers });
  }
  await producer.close();
  return () => bench.close();
});

type Case = readonly [text: string, holds: (facts: Facts) => boolean];
type Numeric = number | bigint;

const OPERATORS: readonly (readonly [string, (a: Numeric, b: Numeric) => boolean])[] = [
  ['=', (a, b) => a === b],
  ['==', (a, b) => a === b],
  ['!=', (a, b) => a !== b],
  ['<', (a, b) => a < b],
  ['<=', (a, b) => a <= b],
  ['>', (a, b) => a > b],
  ['>=', (a, b) => a >= b],
];

function comparison(field: string, limit: Numeric, valuesOf: (facts: Facts) => (Numeric | null | undefined)[]): Case {
  const [sign, holds] = pick(OPERATORS);
  const blank = field === 'partition' ? ' ' : pick(['', ' ']);
  const passes = (value: Numeric | null | undefined) =>
    value === null ? sign === '!=' : value !== undefined && holds(value, limit);
  return [`${field}${blank}${sign}${pick([blank, ' '])}${limit}`, (facts) => valuesOf(facts).some(passes)];
}

const sizeOf = (facts: Facts): number =>
  (facts.key?.length ?? 0) + (bytesOf(facts)?.length ?? 0) + (facts.trace === undefined ? 0 : 10);

function term(): Case {
  const [name, number, timeMs] = [pick(NAMES), random.int(20), START_MS + 1000 * random.int(80)];
  const quote = pick(['"', "'"]);
  return pick<Case>([
    comparison('value.total', number, ({ order }) => [order?.total]),
    comparison('value.id', LARGE + 1n, ({ order }) => [order?.id]),
    comparison('value.items[0].price', number, ({ order }) => [order?.prices?.[0]]),
    comparison('value.items[-1].price', number, ({ order }) => [order?.prices?.at(-1)]),
    comparison('value.items[*].price', number, ({ order }) => order?.prices ?? []),
    comparison('offset', number, ({ offset }) => [offset]),
    comparison('partition', number % 2, ({ partition }) => [partition]),
    comparison('size', sizeOf(pick(records)), (facts) => [sizeOf(facts)]),
    [`value.user.name = ${quote}${name}${quote}`, ({ order }) => order?.name === name],
    ['value.user.name:an*', ({ order }) => order?.name?.startsWith('an') === true],
    [`"${name.toUpperCase()}"`, ({ order }) => order?.name?.includes(name) === true],
    ['/^k1\\d$/', ({ key }) => key === 'k12'],
    ['topic:ty*', ({ topic }) => topic === 'typed'],
    [`partition:${number % 2}`, ({ partition }) => partition === number % 2],
    [`offset:${number}`, ({ offset }) => offset === number],
    [`after:${timeMs}`, (facts) => facts.timeMs >= timeMs],
    [`before:${timeMs}`, (facts) => facts.timeMs < timeMs],
    ['key:k1*', ({ key }) => key?.startsWith('k1') === true],
    ['key = null', ({ key }) => key === null],
    ['value = null', ({ order }) => order === null],
    ['header:trace', ({ trace }) => trace !== undefined],
    ['header:trace=abc', ({ trace }) => trace === 'abc'],
    [`header:trace=${quote}a c${quote}`, ({ trace }) => trace === 'a c'],
    ['header:trace != ab*', ({ trace }) => trace === 'a c'],
  ]);
}

function condition(depth: number): Case {
  if (depth === 0) return term();
  const part = () => condition(random.int(depth));
  const [[a, isA], [b, isB], [c, isC]] = [part(), part(), part()];
  return pick<Case>([
    [`(${a} ${pick(['and', 'AND', ''])} ${b})`, (facts) => isA(facts) && isB(facts)],
    [`( ${a} or ${b} )`, (facts) => isA(facts) || isB(facts)],
    [`(${a} or not ${b} and ${c})`, (facts) => isA(facts) || (!isB(facts) && isC(facts))],
    [`not ${a}`, (facts) => !isA(facts)],
  ]);
}

type Place = Pick<Facts, 'topic' | 'partition' | 'offset'>;
const placeOf = ({ topic, partition, offset }: Place): string => `${topic} ${partition} ${offset}`;
const linesOf = (text: string): string[] => text.split('\n').slice(0, -1);
const placesIn = (json: string): string[] =>
  linesOf(json)
    .map((line) => placeOf(JSON.parse(line)))
    .sort();
const consume = (...argv: string[]) => bench.run(tool, ['plain', 'typed', '-e', '-X', 'fetch.max.wait.ms=10', ...argv]);

test('generated searches find exactly the matching records', async () => {
  let selective = 0;
  for (let i = 0; i < 120; i++) {
    const [text, holds] = condition(i % 3);
    const expected = records.filter(holds).map(placeOf).sort();
    const page = await fetch(`${bench.broker.url}/_/records/export?q=${encodeURIComponent(text)}`);
    expect(placesIn(await page.text()), `the page: ${text}`).toEqual(expected);
    const { stdout, stderr, code } = await consume('--where', text, '--output', 'json');
    expect([code, placesIn(stdout)], `consume: ${text}`).toEqual([0, expected]);
    expect(stderr, text).not.toContain('as text');
    if (expected.length > 0 && expected.length < records.length) selective++;
  }
  expect(selective).toBeGreaterThan(90);
});

test('goes together with itself, --tail, --max, --grep and --group', async () => {
  const found = records.filter(({ trace, order }) => trace === 'abc' && (order?.total ?? 0) > 10);
  const places = async (...argv: string[]) => linesOf((await consume('-f', '%t %p %o\\n', ...argv)).stdout);
  const search = ['--where', 'header:trace=abc and value.total > 10'];
  const all = found.map(placeOf).sort();
  expect(all.length).toBeGreaterThan(3);
  expect((await places('--where', 'header:trace=abc', '--where', 'value.total > 10 or nothing')).sort()).toEqual(all);
  expect(await places(...search, '--tail', '3')).toEqual(found.slice(-3).map(placeOf));
  expect((await places(...search, '--max', '2')).filter((place) => all.includes(place))).toHaveLength(2);
  const withKey = found.filter(({ key }) => key?.startsWith('k1'));
  expect((await places(...search, '--grep', 'k1')).sort()).toEqual(withKey.map(placeOf).sort());
  expect((await places(...search, '--group', 'g')).sort()).toEqual(all);
  expect(await places('--group', 'g')).toEqual([]);
});

test('a search that cannot find anything says why', async () => {
  expect(await consume('--where', 'value.total => 1')).toEqual({
    code: 1,
    stdout: '',
    stderr: `ottla consume: --where, character 13: "=>" is no operator; there are =, !=, <, <=, > and >=\n  value.total => 1\n${' '.repeat(14)}^\n`,
  });
  expect((await consume('--where', ' ')).code).toBe(1);
  const remarks = {
    'total > 10': '"total" (character 1) is searched as text',
    'value.totl > 10': 'no record that was searched has value.totl (character 1)',
    'topic:orders': 'leaves out all partitions',
    'partition:2': 'leaves out all partitions',
  };
  for (const [search, remark] of Object.entries(remarks))
    expect(await consume('--where', search)).toEqual({ code: 0, stdout: '', stderr: expect.stringContaining(remark) });
});
