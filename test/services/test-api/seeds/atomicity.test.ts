/** Goal: a seed is written whole or not at all, from any file that `ottla produce` reads, and a reseed fails before it clears. */
import { randomBytes } from 'node:crypto';
import { appendFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { command as produceTool } from '../../../../src/cli/ottla/produce/command.ts';
import { command as seedTool } from '../../../../src/cli/ottla/seed/command.ts';
import { AlterConfigOpType } from '../../../../src/client/admin/configs.ts';
import { Producer } from '../../../../src/client/producer/producer.ts';
import { type Broker, type Seed, startBroker } from '../../../../src/index.ts';
import { alterConfigsAndWait } from '../../../../src/services/test-api/changes.ts';
import { NO_RETENTION_CHECK } from '../../../support/batches.ts';
import { joinAlone } from '../../../support/joined-group.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { runCaptured } from '../../../support/tool-io.ts';
import { committed, seedFile, valuesOf, withAdmin } from './harness.ts';

let broker: Broker;
let dataDir: string;
let empty: string;
sharedSetup(async () => {
  dataDir = createTempDir();
  const config = { 'offsets.topic.num.partitions': 1, ...NO_RETENTION_CHECK };
  broker = await startBroker({ dataDir, config, schemaRegistry: true, allowControl: true });
  empty = await broker.remember();
  return async () => {
    await broker.close();
    removeTempDir(dataDir);
  };
});
afterEach(() => broker.restore(empty));

const server = (): string[] => ['--bootstrap-server', broker.bootstrapServers];
const seedByCommand = (path: string) => runCaptured(seedTool, [path, ...server()]);
const get = async (path: string): Promise<unknown> => (await fetch(broker.url + path)).json();
const copies = (): string[] => readdirSync(dataDir).filter((name) => name.startsWith('ottla-seed-'));
const withFile = (content: string | Buffer, more = ''): string =>
  seedFile(`topics: [{ name: t, recordsFile: r.json, ${more} }]`, { 'r.json': content });

/** Makes a change once, after the check of a seed and before its first record. */
function betweenPasses(topic: string, change: () => Promise<unknown>) {
  const { connectTopic } = Producer.prototype;
  const hook = vi.fn(change);
  const spy = vi.spyOn(Producer.prototype, 'connectTopic').mockImplementation(async function (this: Producer, name) {
    if (name === topic && hook.mock.calls.length === 0) await hook();
    return connectTopic.call(this, name);
  });
  onTestFinished(() => spy.mockRestore());
  return hook;
}

describe('recordsFile', () => {
  const records = [{ key: 'k', value: { price: 1.5 }, headers: { h: 'ä' } }, { value: 'tea' }];
  const lines = records.map((record) => JSON.stringify(record));

  test.each([
    ['an array', JSON.stringify(records)],
    ['a pretty array', JSON.stringify(records, null, 2)],
    ['the output of jq', records.map((record) => JSON.stringify(record, null, 2)).join('\n')],
    ['objects in one line', lines.join('')],
    ['lines that end with CR', lines.join('\r')],
    ['UTF-16', Buffer.from(`\uFEFF${JSON.stringify(records, null, 2).replaceAll('\n', '\r\n')}`, 'utf16le')],
  ])('reads %s as ottla produce does', async (_, stdin) => {
    await broker.createTopic('produced');
    await runCaptured(produceTool, ['--topic', 'produced', '--input', 'json', ...server()], { stdin });
    expect(await seedByCommand(withFile(stdin))).toMatchObject({ code: 0, stderr: '' });
    for (const topic of ['produced', 't'])
      expect(await broker.records(topic)).toMatchObject([
        { key: 'k', value: '{"price":1.5}', headers: { h: 'ä' } },
        { key: null, value: 'tea' },
      ]);
  });

  test.each([
    ['{"item":"tea"}', '', /r.json:2: it has no "value"; put the content of a record under "value".* \(topic t\)/],
    ['{\n"value": tea}', '', /r.json:3: it is not valid JSON: .*found tea.* \(topic t\)/],
    ['{"value":"cut', '', /r.json:2: it is not valid JSON: .*no closing quote/],
    ['[{"value":1}', '', /r.json:2: it begins an array that has no end \(topic t\)/],
    ['{"value":"\xe4"}', '', /r.json:2: it is not UTF-8/],
    ['{"value":1,"partition":2}', 'partitions: 2', /r.json:2: t has the partitions 0 to 1, received partition 2/],
    ['{"value":1}', 'configs: { cleanup.policy: compact }', /r.json:2: t is compacted, so each record needs a key/],
    [`{"value":"${'x'.repeat(99)}"}`, 'configs: { max.message.bytes: 99 }', /r.json:2: .* is 99 \(topic t\)/],
  ])('names the line of %j, and leaves nothing', async (line, more, message) => {
    const path = withFile(Buffer.from(`{"key":"k","value":0}\n${line}`, 'latin1'), more);
    await expect(broker.seed(path)).rejects.toThrow(message);
    expect([await broker.topics(), copies()]).toEqual([[], []]);
  });

  test('is written as it was checked, although it changes between the passes, and so is a reseed', async () => {
    const path = withFile('{"value":"checked"}\n');
    const file = join(dirname(path), 'r.json');
    const hook = betweenPasses('t', async () => appendFileSync(file, '{"value":"late"}\nbroken'));
    expect(await broker.seed(path)).toMatchObject({ records: 1 });
    expect(hook).toHaveBeenCalled();
    rmSync(file);
    await broker.clear({ reseed: true });
    expect(await valuesOf(broker, 't')).toEqual(['checked']);
  });

  test('has only one copy in the directory, and none when its seed is forgotten', async () => {
    const path = withFile('{"value":"first"}');
    await broker.seed(path);
    const { length } = copies();
    await broker.clear();
    writeFileSync(join(dirname(path), 'r.json'), '{"value":"second"}');
    await seedByCommand(path);
    expect([await valuesOf(broker, 't'), copies().length]).toEqual([['second'], length]);
    await broker.restore(empty);
    expect(copies()).toEqual([]);
  });

  test('comes by HTTP in pieces, which must follow each other', async () => {
    const put = async (address: string, body: string) =>
      (await fetch(`${broker.url}/ottla/v1/seed/uploads/${address}`, { method: 'PUT', body })).status;
    const body = JSON.stringify({ source: { text: 'topics: [{ name: t, recordsFile: r }]', uploads: { r: 'one' } } });
    const post = async () => (await fetch(`${broker.url}/ottla/v1/seed`, { method: 'POST', body })).status;
    expect([await put('one', '{"value"'), await put('one?position=9', ':'), await put('a.b', '')]).toEqual([
      200, 400, 400,
    ]);
    expect([await put('one?position=8', ':"tea"}'), await post(), await post()]).toEqual([200, 200, 400]);
    expect(await valuesOf(broker, 't')).toEqual(['tea']);
  });
});

describe('a warning', () => {
  const future = 'configs: { message.timestamp.after.max.ms: 9223372036854775807 }';

  test.each([
    [1767225600, 'seconds'],
    [20261217, 'a date in digits'],
    [202601020600, 'a date in digits'],
    [1767225600000000, 'microseconds'],
  ])('says once that the time %d looks like %s', async (timestamp, unit) => {
    const { code, stderr } = await seedByCommand(withFile(`{"value":1,"timestamp":${timestamp}}\n`.repeat(2), future));
    expect([code, stderr.split('\n').length]).toEqual([0, 2]);
    expect(stderr).toContain(`r.json:1: the timestamp ${timestamp} looks like ${unit}`);
    expect(await broker.records('t')).toMatchObject([{ timestamp }, { timestamp }]);
  });

  test('is a warning of the process for the library, and none is about usual times', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const records = [0, 1000, 1767225600000, '1970-01-21T10:53:45Z', 1767225600].map((timestamp) => ({ timestamp }));
    const { warnings } = await broker.seed({ topics: [{ name: 't', records }] });
    expect(warnings).toEqual([expect.stringMatching(/^topics\[0\].records\[4\]: .* looks like seconds/)]);
    expect(warn.mock.calls.map(([text]) => text)).toEqual(warnings);
  });

  test.each([
    ['{"value":1,"note":2}', 'r.json:1: the field "note" is unknown and is ignored'],
    [
      '{"value":1,"valueSchema":{"id":1,"original":"AAAAAAEC"}}',
      'r.json:1: the record had a schema, and is written as plain',
    ],
  ])('names the part of %s that is lost', async (line, warning) => {
    expect(await seedByCommand(withFile(line))).toMatchObject({ code: 0, stderr: expect.stringContaining(warning) });
  });

  test('names a min.insync.replicas above the replicas', async () => {
    const { code, stderr } = await seedByCommand(withFile('{"value":1}', 'configs: { min.insync.replicas: 2 }'));
    expect([code, await valuesOf(broker, 't')]).toEqual([0, ['1']]);
    expect(stderr).toMatch(/kafka.yaml:1: .*t has min.insync.replicas 2, but its replicationFactor is 1/);
  });
});

describe('a seed that fails', () => {
  const SEED = {
    schemas: [
      { subject: 'kept', schema: '"long"', compatibility: 'NONE' },
      { subject: 'new', schema: '"int"' },
    ],
    topics: [
      { name: 'kept', records: ['one'] },
      { name: 'new', records: ['two'] },
    ],
    groups: [
      { id: 'kept', offsets: { kept: 1 } },
      { id: 'new', offsets: { kept: 1 } },
    ],
  } as const satisfies Seed;
  const picture = async () => ({
    topics: await broker.topics(),
    values: await valuesOf(broker, 'kept'),
    registry: await Promise.all(['/subjects', '/subjects/kept/versions', '/config/kept'].map(get)),
    offsets: [await committed(broker, 'kept'), await committed(broker, 'new')],
    copies: copies(),
  });
  const prepare = async () => {
    const schemas = [{ subject: 'kept', schema: '"string"', compatibility: 'FULL' }];
    await broker.seed({ schemas, topics: ['kept'], groups: [{ id: 'kept', offsets: { kept: 0 } }] });
    return picture();
  };

  test.each<[string, NonNullable<Seed['topics']>, RegExp]>([
    ['names that collide', ['a.b', 'a_b'], /topics\[3\]: a_b collides with the topic a.b/],
    [
      'a record above segment.bytes',
      [{ name: 'big', configs: { 'segment.bytes': 1048576, 'max.message.bytes': 3e6 }, records: ['x'.repeat(2e6)] }],
      /topics\[2\].records\[0\]: .* segment.bytes of its topic is 1048576 \(topic big\)/,
    ],
    [
      'a record that compression makes too large',
      [
        {
          name: 'big',
          configs: { 'compression.type': 'gzip', 'max.message.bytes': 1075 },
          records: [{ value: randomBytes(1000) }],
        },
      ],
      /topics\[2\].records\[0\]: .* with gzip, and max.message.bytes of its topic is 1075/,
    ],
  ])('writes nothing for %s', async (_, more, message) => {
    const before = await prepare();
    await expect(broker.seed({ ...SEED, topics: [...SEED.topics, ...more] })).rejects.toThrow(message);
    expect(await picture()).toEqual(before);
  });

  const lowerLimit = () =>
    withAdmin(broker, (client) =>
      alterConfigsAndWait(
        client,
        new Map([['new', [{ name: 'max.message.bytes', op: AlterConfigOpType.SET, value: '1' }]]]),
      ),
    );
  const joinGroup = async () => {
    const connection = await connectTo(broker.bootstrapServers);
    onTestFinished(() => connection.close());
    await joinAlone(connection, { groupId: 'new', protocolType: 'connect' });
  };

  test.each([
    ['a record', lowerLimit, /topics\[1\].records\[0\]: .* \(topic new\)$/],
    ['an offset', joinGroup, /^groups\[1\]: /],
  ])('is taken back when the broker rejects %s, and the next attempt writes it once', async (_, change, message) => {
    const before = await prepare();
    betweenPasses('new', change);
    await expect(broker.seed(SEED)).rejects.toThrow(message);
    expect(await picture()).toEqual(before);
    await broker.seed({ ...SEED, groups: [] });
    expect([await valuesOf(broker, 'kept'), await valuesOf(broker, 'new')]).toEqual([['one'], ['two']]);
  });

  test('names the records that stay behind older ones, and does not write them twice', async () => {
    await prepare();
    await broker.produce('kept', ['old']);
    betweenPasses('new', joinGroup);
    await expect(broker.seed(SEED)).rejects.toThrow(
      /rolled back, except for: 1 record in partition 0 of kept from offset 1$/,
    );
    await broker.expireMember('new');
    await broker.seed(SEED);
    expect([await valuesOf(broker, 'kept'), await valuesOf(broker, 'new')]).toEqual([['old', 'one'], ['two']]);
  });
});

describe('a reseed that cannot succeed clears nothing', () => {
  const expectRejection = async (message: RegExp): Promise<void> => {
    const before = await broker.records('t');
    await expect(broker.clear({ reseed: true, schemas: true })).rejects.toThrow(message);
    expect([before.length, await broker.records('t')]).toEqual([1, before]);
  };

  test('when a later seed has fewer partitions', async () => {
    await broker.seed({ topics: [{ name: 't', partitions: 3, records: [{ value: 'a', partition: 2 }] }] });
    await broker.deleteTopic('t');
    await broker.seed({ topics: [{ name: 't', partitions: 1, records: ['b'] }] });
    await expectRejection(/nothing was cleared: .*received partition 2. This is seed 1 of 2/);
  });

  test('when a later seed has an incompatible schema', async () => {
    await broker.seed({ schemas: [{ subject: 's', schema: 'string' }] });
    await broker.clear({ schemas: true });
    await broker.seed({ schemas: [{ subject: 's', schema: 'int' }], topics: [{ name: 't', records: ['b'] }] });
    await expectRejection(/nothing was cleared: .*rejects the schema of s.* This is seed 2 of 2/);
  });

  test('when the copy of a file is lost', async () => {
    await broker.seed(withFile('{"value":1}'));
    for (const name of copies()) if (name.endsWith('.records')) rmSync(join(dataDir, name));
    await expectRejection(/nothing was cleared: .* is missing or damaged/);
  });
});

test('a later seed does not store the content of the earlier ones again, and a reseed writes them all', async () => {
  const values = Array.from({ length: 12 }, (_, i) => `${i} ${'x'.repeat(20_000)}`);
  for (const value of values) await broker.seed({ topics: [{ name: 't', records: [value] }] });
  expect(statSync(join(dataDir, 'ottla-seeds.json')).size).toBeLessThan(20_000);
  await broker.clear({ reseed: true });
  expect(await valuesOf(broker, 't')).toEqual(values);
});
