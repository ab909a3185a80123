/** Goal: a directory gets the seed of its start once, whatever happens to it, and a reseed brings the state back. */
import { existsSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { AlterConfigOpType } from '../../../../src/client/admin/configs.ts';
import { deleteRecords } from '../../../../src/client/admin/topics/offsets.ts';
import { createPartitions } from '../../../../src/client/admin/topics/topic-changes.ts';
import { type Broker, KafkaError, type StartBrokerOptions, startBroker } from '../../../../src/index.ts';
import { alterConfigsAndWait, deleteTopicsAndWait } from '../../../../src/services/test-api/changes.ts';
import { findTopics } from '../../../../src/services/test-api/seeds/apply/topics.ts';
import { joinAlone } from '../../../support/joined-group.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';
import { committed, directoryWith, seedFile, valuesOf, withAdmin } from './harness.ts';

const config = { 'offsets.topic.num.partitions': 1 };
const SEED = `
topics:
  - { name: orders, records: [a, b, { value: c, timestamp: -1h }] }
  - { name: users, partitions: 2, configs: { cleanup.policy: compact }, records: [{ key: k, value: v }] }
groups:
  - { id: billing, offsets: { orders: 2 } }
`;

async function started(options: StartBrokerOptions): Promise<Broker> {
  const broker = await startBroker({ config, ...options });
  onTestFinished(() => broker.close());
  return broker;
}

test('a restart does not seed twice, also when the topic was emptied; the directory can be removed', async () => {
  const options = { seed: seedFile(SEED), dataDir: join(directoryWith(), 'data') };
  const first = await started(options);
  await withAdmin(first, (client) => deleteRecords(client, [{ topic: 'orders', partition: 0, beforeOffset: -1 }]));
  await first.close();
  const second = await started({ ...options, ephemeral: true });
  expect([await valuesOf(second, 'orders'), await valuesOf(second, 'users')]).toEqual([[], ['v']]);
  await second.close();
  expect(existsSync(options.dataDir)).toBe(false);
});

test('a changed seed adds its new topics, names the changed ones, and is what a reseed writes', async () => {
  const options = { seed: seedFile(SEED), dataDir: directoryWith() };
  await (await started(options)).close();
  writeFileSync(
    options.seed,
    SEED.replace('[a, b,', '[x, b,').replace('topics:', 'topics:\n  - { name: new, records: [n] }'),
  );
  const said = warnings();
  const broker = await started(options);
  expect(said[0]).toContain('has changed, and the data of orders stays as it is');
  expect([await valuesOf(broker, 'orders'), await valuesOf(broker, 'new')]).toEqual([['a', 'b', 'c'], ['n']]);
  await broker.clear({ reseed: true });
  expect(await valuesOf(broker, 'orders')).toEqual(['x', 'b', 'c']);
});

test('an edited seed doubles no record, and is rejected where it would mix old and new ones', async () => {
  const broker = await started({});
  const path = seedFile(SEED);
  await broker.seed(path);
  writeFileSync(path, SEED.replace('topics:', 'topics:\n  - { name: new, records: [n] }'));
  expect(await broker.seed(path)).toMatchObject({ records: 1 });
  writeFileSync(path, SEED.replace('[a, b,', '[x, b,'));
  await expect(broker.seed(path)).rejects.toThrow('the seed has changed for the topic orders, which has records');
  expect(await valuesOf(broker, 'orders')).toEqual(['a', 'b', 'c']);
  await broker.clear();
  await broker.seed(path);
  expect(await valuesOf(broker, 'orders')).toEqual(['x', 'b', 'c']);
});

test('a start goes on where a killed one has stopped', async () => {
  const dataDir = directoryWith();
  await (await started({ dataDir, seed: { topics: [{ name: 'orders', records: ['a'] }] } })).close();
  // This is the directory after a kill that came after the first record.
  const path = join(dataDir, 'ottla-seeds.json');
  const unfinished = { topics: ['orders', 'users'], groups: ['billing'], ends: {} };
  writeFileSync(path, JSON.stringify({ seeds: [{ origin: 'start', source: { text: SEED }, unfinished }], shapes: [] }));
  const broker = await started({ dataDir, seed: seedFile(SEED) });
  expect([await valuesOf(broker, 'orders'), await valuesOf(broker, 'users')]).toEqual([['a', 'b', 'c'], ['v']]);
  expect(await committed(broker, 'billing')).toEqual({ 'orders-0': 2 });
  expect(readFileSync(path, 'utf8')).not.toContain('unfinished');
});

function warnings(): string[] {
  const all: string[] = [];
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void all.push(String(text)));
  onTestFinished(() => warn.mockRestore());
  return all;
}

test('a start does not finish a reseed over records that came later; it says so until a reseed', async () => {
  const options = { seed: seedFile(SEED), dataDir: directoryWith() };
  const first = await started(options);
  await first.produce('orders', ['later']);
  // This is the note of a reseed that was broken off before these records.
  const note = join(options.dataDir, 'ottla-state-pending.json');
  writeFileSync(note, JSON.stringify({ work: { kind: 'reseed', schemas: false }, pid: process.pid }));
  utimesSync(note, Date.now() / 1000 - 60, Date.now() / 1000 - 60);
  await expect(first.seed(options.seed)).rejects.toThrow('the last reseed was interrupted');
  await first.close();
  const said = warnings();
  const broker = await started({ dataDir: options.dataDir });
  expect(said).toEqual([
    expect.stringMatching(/seeded data may be missing.* has received other records since.* --reseed/),
  ]);
  expect(await valuesOf(broker, 'orders')).toEqual(['a', 'b', 'c', 'later']);
  await broker.clear({ reseed: true });
  expect(existsSync(note)).toBe(false);
});

/** A directory as release 0.3.0 has left it, with a schema that it took for Avro. */
async function directoryOf030(source: { text: string; path: string; files: Record<string, string> }): Promise<string> {
  const dataDir = directoryWith();
  const schemas = [{ subject: 'id', type: 'AVRO', schema: '{"type":"string","format":"uuid"}' }] as const;
  await (await started({ dataDir, seed: { schemas, topics: [{ name: 'orders', records: ['a'] }] } })).close();
  const seeds = [{ origin: 'start', source, written: { topics: ['orders'], groups: [] } }];
  writeFileSync(join(dataDir, 'ottla-seeds.json'), JSON.stringify({ seeds, shapes: [] }));
  return dataDir;
}

test('the unchanged seed of a directory of 0.3.0 writes nothing, and its schemas keep their type', async () => {
  const text = `schemas: [{ subject: id, schema: { type: string, format: uuid } }]
topics: [{ name: orders, recordsFile: r.jsonl }]`;
  const path = seedFile(text, { 'r.jsonl': '{"value":"a"}\r\n' });
  const dataDir = await directoryOf030({ text, path, files: { 'r.jsonl': '{"value":"a"}\n' } });
  const said = warnings();
  const broker = await started({ dataDir, seed: path });
  expect(await broker.records('orders')).toMatchObject([{ offset: 0, value: 'a' }]);
  expect(await broker.seed(path)).toMatchObject({ records: 0 });
  await broker.clear({ reseed: true });
  expect(await broker.records('orders')).toMatchObject([{ offset: 1, value: 'a' }]);
  expect(said).toEqual([]);
});

test('a directory of 0.3.0 starts with its seed, although that would be rejected today', async () => {
  const text = '{"topics": [{"name": "orders", "records": [True]}]}';
  const path = join(directoryWith({ 'seed.json': text }), 'seed.json');
  const dataDir = await directoryOf030({ text, path, files: {} });
  const said = warnings();
  await (await started({ dataDir, seed: path })).close();
  expect(said).toEqual([expect.stringMatching(/^an earlier release has written this seed.*not valid JSON/)]);
  writeFileSync(path, `${text}\n`);
  await expect(startBroker({ dataDir, seed: path })).rejects.toThrow('not valid JSON');
});

test('a wrong seed stops the start, and the fixed one is written whole', async () => {
  const options = { seed: seedFile(SEED.replace('orders: 2', 'orders: 4')), dataDir: directoryWith() };
  const error = await startBroker(options).catch((failure: unknown) => failure);
  expect(error).toBeInstanceOf(KafkaError);
  expect(error).toMatchObject({ errorName: 'INVALID_CONFIG', message: expect.stringContaining('kafka.yaml:6:') });
  writeFileSync(options.seed, SEED);
  expect(await valuesOf(await started(options), 'orders')).toEqual(['a', 'b', 'c']);
});

test('a reseed brings back records, configs, partitions, topics and offsets', async () => {
  const broker = await started({
    seed: seedFile(SEED),
    topics: ['empty', { name: 'first', records: [{ value: { a: 1 } }] }],
  });
  await broker.seed({ topics: [{ name: 'later', records: ['l'] }] });
  const names = ['orders', 'users', 'empty', 'first', 'later'];
  const shapes = () => withAdmin(broker, (client) => findTopics(client, names));
  const before = await shapes();
  await broker.produce('orders', ['more']);
  await withAdmin(broker, async (client) => {
    await deleteTopicsAndWait(client, ['later', 'empty']);
    await createPartitions(client, new Map([['first', { totalCount: 3 }]]));
    await alterConfigsAndWait(
      client,
      new Map([
        ['orders', [{ name: 'max.message.bytes', op: AlterConfigOpType.SET, value: '1' }]],
        ['users', [{ name: 'cleanup.policy', op: AlterConfigOpType.DELETE, value: null }]],
      ]),
    );
  });
  const reseededMs = Date.now();
  await broker.clear({ reseed: true });
  expect(await shapes()).toEqual(before);
  const values = await Promise.all(names.map((name) => valuesOf(broker, name)));
  expect(values).toEqual([['a', 'b', 'c'], ['v'], [], ['{"a":1}'], ['l']]);
  const last = (await broker.records('orders')).at(-1);
  expect(last?.timestamp).toBeGreaterThanOrEqual(reseededMs - 3_600_000);
  expect(await committed(broker, 'billing')).toEqual({ 'orders-0': last?.offset });
});

test('a reseed with schemas: true registers the schemas again', async () => {
  const schemas = [{ subject: 'typed-value', schema: '"long"' }];
  const broker = await started({ seed: { schemas, topics: [{ name: 'typed', schema: true, records: ['7'] }] } });
  await broker.clear({ reseed: true, schemas: true });
  expect(await valuesOf(broker, 'typed')).toEqual(['7']);
});

test('a connected consumer gets the records of each reseed', async () => {
  const broker = await started({ seed: { topics: [{ name: 'orders', records: ['a', 'b'] }] } });
  const kafka = createKafka(broker.clientOptions().kafkajs);
  const consumer = kafka.consumer({ groupId: 'live' });
  onTestFinished(() => consumer.disconnect());
  const seen: string[] = [];
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) });
  await until('the seed is read', () => seen.length >= 2, 60_000);
  await broker.clear({ reseed: true });
  await until('the reseed is read', () => seen.length >= 4, 60_000);
  expect(seen).toEqual(['a', 'b', 'a', 'b']);
});

test('a seeded group with members stops a reseed before it clears', async () => {
  const broker = await started({ seed: seedFile(SEED) });
  const connection = await connectTo(broker.bootstrapServers);
  onTestFinished(() => connection.close());
  await joinAlone(connection, { groupId: 'billing', protocolType: 'connect' });
  await expect(broker.clear({ reseed: true })).rejects.toThrow('the group billing has members');
  expect((await broker.records('orders')).map(({ offset }) => offset)).toEqual([0, 1, 2]);
});

test('a reseed works in an ottla that OTTLA_USE names, also with a config above 2^53', async () => {
  const host = await started({});
  vi.stubEnv('OTTLA_USE', host.bootstrapServers);
  const topics = [{ name: 'orders', configs: { 'retention.ms': '9007199254740993' }, records: ['a'] }];
  const guest = await startBroker({ seed: { topics } }).finally(() => vi.unstubAllEnvs());
  await guest.clear({ reseed: true });
  expect(await valuesOf(host, 'orders')).toEqual(['a']);
  await guest.close();
  await expect(host.records('orders')).rejects.toThrow('there is no topic orders');
});

test('without a seed, a reseed is an error and clears nothing', async () => {
  const broker = await started({ topics: ['orders'] });
  await broker.produce('orders', ['a']);
  await expect(broker.clear({ reseed: true })).rejects.toThrow('there is no seed to write again');
  expect(await valuesOf(broker, 'orders')).toEqual(['a']);
});
