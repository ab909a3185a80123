/** What a broker holds. One build writes each part; another checks that it is whole and can be written on. */
import { expect } from 'vitest';
import { createKafka } from '../../../support/kafkajs.ts';
import { until } from '../../../support/wait.ts';
import type { Machine } from '../harness.ts';

/** The option with which committed offsets never expire. */
export const KEEP_OFFSETS = `--override offsets.retention.minutes=${2 ** 31 - 1}`;
const KEYS_AND_HEADERS = '--reader-property parse.key=true --reader-property parse.headers=true';

/** Writes a record with a key and a header to `orders`, and returns its value. The value is long enough to be compressed. */
async function writeOrder(machine: Machine, key: string, codec = 'none'): Promise<string> {
  const value = key.repeat(50);
  const line = `kafka-console-producer $AT --topic orders --compression-codec ${codec} ${KEYS_AND_HEADERS}`;
  await machine.run(line, { input: `codec:${codec}\t${key}\t${value}\n` });
  return value;
}

export interface ReadRecord {
  readonly topic: string;
  readonly offset: number;
  readonly key: string | null;
  readonly value: string;
}

/** Reads records with all their fields: by default from the start, without a group that stays. */
export async function read(machine: Machine, topic: string, count: number, options = ''): Promise<ReadRecord[]> {
  const from = options.includes('--group') ? '--from-beginning' : '--partition 0 --offset earliest';
  const text = await machine.run(
    `kafka-console-consumer $AT --topic ${topic} ${from} --max-messages ${count} --output json ${options}`,
  );
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

interface Orders {
  readonly records: readonly ReadRecord[];
  readonly described: object;
}

async function describeOrders(machine: Machine): Promise<object> {
  const [{ topicId, configs, partitions }] = await machine.json<
    [{ topicId: string; configs: object; partitions: [{ replicas: number[] }] }]
  >('kafka-topics $AT --describe --topic orders --output json');
  return { topicId, configs, replicas: partitions[0].replicas };
}

/** Fills `orders`, and commits the offset after its first record for the group `billing`. */
export async function writeOrders(machine: Machine, codecs: readonly string[] = ['none', 'gzip']): Promise<Orders> {
  await machine.run('kafka-topics $AT --create --topic orders --partitions 1 --config retention.ms=-1');
  const values: string[] = [];
  for (const codec of codecs) values.push(await writeOrder(machine, `of-${codec}`, codec));
  const records = await read(machine, 'orders', codecs.length);
  expect(records).toMatchObject(
    codecs.map((codec, i) => ({ key: `of-${codec}`, value: values[i], headers: [{ key: 'codec', value: codec }] })),
  );
  await read(machine, 'orders', 1, '--group billing');
  const described = await describeOrders(machine);
  return { records, described };
}

export async function checkOrders(machine: Machine, { records, described }: Orders): Promise<void> {
  expect(await describeOrders(machine)).toMatchObject({ ...described, configs: { 'retention.ms': '-1' } });
  const added = { offset: records.length, value: await writeOrder(machine, 'new') };
  expect(await read(machine, 'orders', records.length + 1)).toMatchObject([...records, added]);
  expect(await read(machine, 'orders', 1, '--group billing')).toMatchObject([{ offset: 1 }]);
}

/** Writes a topic that has been compacted, and a config of the broker. */
export async function writeCompactedTopic(machine: Machine): Promise<void> {
  await machine.run('kafka-configs $AT --alter --broker 1 --add-config log.cleaner.backoff.ms=50');
  const configs = '--config cleanup.policy=compact --config segment.ms=1 --config min.cleanable.dirty.ratio=0';
  await machine.run(`kafka-topics $AT --create --topic state ${configs}`);
  for (const input of ['h:1\tk\told\nh:1\tk\tnew\n', 'h:1\tend\tlast\n'])
    await machine.run(`kafka-console-producer $AT --topic state ${KEYS_AND_HEADERS}`, { input });
  await until('state is compacted', async () => (await read(machine, 'state', 1))[0]?.value === 'new', 90_000);
}

export async function checkCompactedTopic(machine: Machine): Promise<void> {
  await machine.run(`kafka-console-producer $AT --topic state ${KEYS_AND_HEADERS}`, { input: 'h:1\tmore\tadded\n' });
  expect((await read(machine, 'state', 3)).map(({ offset, value }) => `${offset} ${value}`)).toEqual([
    '1 new',
    '2 last',
    '3 added',
  ]);
  expect(await machine.run('kafka-configs $AT --describe --broker 1')).toContain('log.cleaner.backoff.ms=50 ');
}

/** Writes a topic whose start was deleted. */
export async function writeCutTopic(machine: Machine): Promise<void> {
  await machine.run('kafka-console-producer $AT --topic cut', { input: 'gone\nkept\n' });
  machine.write('cut.json', JSON.stringify({ version: 1, partitions: [{ topic: 'cut', partition: 0, offset: 1 }] }));
  await machine.run('kafka-delete-records $AT --offset-json-file cut.json');
}

export async function checkCutTopic(machine: Machine): Promise<void> {
  expect(await read(machine, 'cut', 1)).toMatchObject([{ offset: 1, value: 'kept' }]);
}

async function transact(machine: Machine, value: string, end?: 'commit' | 'abort'): Promise<void> {
  const kafka = createKafka(machine.expand('$BROKER'), { retry: { initialRetryTime: 20, retries: 12 } });
  const producer = kafka.producer({ transactionalId: 'pay', transactionTimeout: 600_000 });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'paid', messages: [{ value }] });
  if (end !== undefined) await transaction[end]();
  await producer.disconnect();
}

/** Writes a committed, an aborted and an open transaction. */
export async function writeTransactions(machine: Machine): Promise<void> {
  await machine.run('kafka-topics $AT --create --topic paid');
  await transact(machine, 'aborted', 'abort');
  await transact(machine, 'committed', 'commit');
  await transact(machine, 'open');
}

export async function checkTransactions(machine: Machine): Promise<void> {
  expect(await machine.run('kafka-transactions $AT describe --transactional-id pay')).toContain('Ongoing');
  await transact(machine, 'new', 'commit');
  const values = async (count: number, level: string) =>
    (await read(machine, 'paid', count, `--isolation-level ${level}`)).map(({ value }) => value);
  expect(await values(2, 'read_committed')).toEqual(['committed', 'new']);
  expect(await values(4, 'read_uncommitted')).toEqual(['aborted', 'committed', 'open', 'new']);
}

async function work(machine: Machine, job: string): Promise<void> {
  await machine.run('kafka-console-producer $AT --topic jobs', { input: `${job}\n` });
  expect(await machine.run('kafka-console-share-consumer $AT --topic jobs --group workers --max-messages 1')).toBe(
    `${job}\n`,
  );
}

/** Lets a share group finish a record. */
export async function writeShareGroup(machine: Machine): Promise<void> {
  await machine.run('kafka-configs $AT --alter --group workers --add-config share.auto.offset.reset=earliest');
  await work(machine, 'first');
}

export async function checkShareGroup(machine: Machine): Promise<void> {
  await work(machine, 'second');
}

function register(machine: Machine, ...names: string[]): Promise<{ id: number }> {
  const fields = names.map((name) => ({ name, type: 'int', default: 0 }));
  const body = { schema: JSON.stringify({ type: 'record', name: 'Item', fields }) };
  return machine.http<{ id: number }>('POST /subjects/items-value/versions', { body });
}

/** Registers a schema, and writes a record with it. */
export async function writeSchema(machine: Machine): Promise<object> {
  await register(machine, 'n');
  await machine.http('PUT /config/items-value', { body: { compatibility: 'FULL' } });
  await machine.run('ottla produce $AT items --schema --create', { input: '{"n":7}\n' });
  const stored = await machine.http<object>('GET /subjects/items-value/versions/1');
  return stored;
}

export async function checkSchema(machine: Machine, stored: object): Promise<void> {
  expect(await machine.http('GET /subjects/items-value/versions/1')).toMatchObject(stored);
  expect(await machine.http('GET /config/items-value')).toMatchObject({ compatibilityLevel: 'FULL' });
  expect(await machine.run('ottla consume $AT items --exit')).toContain('{"n":7}');
  expect(await register(machine, 'n', 'm')).toMatchObject({ id: 2 });
}
