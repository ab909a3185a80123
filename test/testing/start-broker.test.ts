/** Goal: startBroker does what the authors of a test suite expect. */
import { existsSync } from 'node:fs';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import { type Broker, type StartBrokerOptions, startBroker } from '../../src/index.ts';
import { optionsAcceptedBy } from '../../src/node/options/table.ts';
import { readOptions } from '../../src/testing/options.ts';
import { createKafka, DEFAULT_FETCH_WAIT } from '../support/kafkajs.ts';
import { createTempDir, removeTempDir } from '../support/processes.ts';
import { connectTo } from '../support/raw-client.ts';
import { LONG_TIMEOUT, NEVER_MS } from '../support/wait.ts';

const started: Broker[] = [];
const start = async (options: StartBrokerOptions = {}): Promise<Broker> => {
  const broker = await startBroker(options);
  started.push(broker);
  return broker;
};
afterEach(async () => {
  vi.useRealTimers();
  for (const broker of started.splice(0)) await broker.close();
});

const kafkaOf = (broker: Broker) => createKafka(broker.bootstrapServers);

/** Starts a kafkajs consumer and collects the values that it reads. */
async function consume(broker: Broker, topic: string, groupId = 'readers') {
  const consumer = kafkaOf(broker).consumer({ groupId, ...DEFAULT_FETCH_WAIT });
  const values: (string | undefined)[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void values.push(message.value?.toString()) });
  return { consumer, values };
}

const valuesOf = (records: readonly { readonly value: string | null }[]) => records.map(({ value }) => value);

describe('options', () => {
  const mistakes: [object, string][] = [
    [{ topics: 'orders' }, 'topics must be a list of names or of { name, partitions, … }, received "orders"'],
    [{ topics: [{ partitions: 3 }] }, 'topics[0] needs the field name'],
    [{ topics: [{ name: 'a', partitions: 1.5 }] }, 'topics[0].partitions must be a whole number, 1 or more'],
    [{ logger: true }, 'logger must be an object with the functions info, warn and error, received true'],
    [{ dataDir: 7 }, 'dataDir must be a string, received 7'],
    [
      { schemaRegistry: 8099 },
      'schemaRegistry must be true or false, received 8099; the registry is served on the broker port',
    ],
    [{ topics: [{ name: 'a', records: [{ text: 'x' }] }] }, 'a record takes no option "text"; it takes key, value'],
  ];
  test.each(mistakes)('%j is rejected, and the error names the mistake', async (options, message) => {
    await expect(start(options)).rejects.toThrow(message);
  });

  test('null counts as no value for every option, and so does the false of `isDebug && onFatal`', async () => {
    const nulls = Object.fromEntries(optionsAcceptedBy('startBroker').map(([name]) => [name, null]));
    expect(await (await start(nulls)).topics()).toEqual([]);
    const options: object = { onFatal: false };
    expect(await (await start(options)).topics()).toEqual([]);
  });

  test('startCluster takes any value as `ephemeral`, such as a variable of the environment', async () => {
    expect(await readOptions('startCluster', { ephemeral: 'true' })).toEqual({ ephemeral: true });
    expect(await readOptions('startCluster', { ephemeral: '', likeKafka: null })).toEqual({ ephemeral: false });
  });

  test('half a surrogate pair in the name of a header is written as U+FFFD, as in a value', async () => {
    const broker = await start({ topics: [{ name: 'a', records: [{ headers: { 'x\ud83d': 'y\ud83d' } }] }] });
    expect(await broker.records('a')).toMatchObject([{ headers: { 'x\ufffd': 'y\ufffd' } }]);
  });

  test('unknown options and properties are ignored, each with a warning that names the nearest one', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const config = { 'num.partition': 3, 'zookeeper.connect': 'x:1' };
    const options: object = { prot: 1, config, topics: [{ name: 'a', numPartitions: 3 }] };
    expect(await (await start(options)).records('a')).toEqual([]);
    expect(warn.mock.calls.map(([text]) => text)).toEqual([
      'ignored: startBroker takes no option "prot"; did you mean port?',
      `ignored: Kafka's brokers have no property "num.partition"; did you mean num.partitions?`,
      `ignored: Kafka's brokers have no property "zookeeper.connect"`,
      'ignored: a topic takes no option "numPartitions"; did you mean partitions?',
    ]);
  });

  test('-1 asks for the default of a topic, and close works without its object', async () => {
    const { close, records, dataDir } = await start({ topics: [{ name: 'a', partitions: -1, replicationFactor: -1 }] });
    expect(await records('a')).toEqual([]);
    await close();
    expect(existsSync(dataDir)).toBe(false);
  });

  test('data that was in log.dirs before the start is deleted only on request', async () => {
    const dataDir = createTempDir();
    onTestFinished(() => removeTempDir(dataDir));
    const first = await start({ dataDir, topics: ['a'] });
    await first.produce('a', ['kept']);
    await first.close();
    const config = { 'log.dirs': dataDir };
    await (await start({ config })).close();
    const last = await start({ config, ephemeral: true });
    expect(await last.records('a')).toHaveLength(1);
    await last.close();
    expect(existsSync(dataDir)).toBe(false);
    await (await start({ config })).close();
    expect(existsSync(dataDir)).toBe(false);
  });

  test('configs of a topic may be numbers', async () => {
    const broker = await start({ topics: [{ name: 'a', configs: { 'retention.ms': 1000 } }] });
    expect(await broker.records('a')).toEqual([]);
  });
});

describe('records', () => {
  test('records in the options exist after the start; objects are written as JSON', async () => {
    const records = ['plain', { key: 'k', value: { id: 1 }, headers: { h: 'x' }, partition: 1, timestamp: 1000 }];
    const broker = await start({ topics: [{ name: 'orders', partitions: 2, records }] });
    const [plain, whole] = await broker.records('orders').then((all) => all.sort((a, b) => b.timestamp - a.timestamp));
    expect(plain).toMatchObject({ key: null, value: 'plain', headers: {} });
    expect(whole).toMatchObject({ partition: 1, timestamp: 1000, key: 'k', headers: { h: 'x' } });
    expect(whole?.json()).toEqual({ id: 1 });
    expect(whole?.keyBytes).toEqual(Buffer.from('k'));
  });

  test('records from several partitions are returned in the order in which they were written', async () => {
    const broker = await start({ topics: [{ name: 'wide', partitions: 3 }] });
    const letters = [...'abcdefghijkl'];
    for (const letter of letters) await broker.produce('wide', [letter]);
    expect(valuesOf(await broker.records('wide'))).toEqual(letters);
  });

  test('bytes are returned unchanged', async () => {
    const broker = await start({ topics: ['bytes'] });
    const bytes = new Uint8Array([0, 255, 128]);
    await broker.produce('bytes', [{ value: bytes }]);
    expect([...((await broker.records('bytes'))[0]?.valueBytes ?? [])]).toEqual([...bytes]);
  });

  test('waitForRecords sees later records, also in a topic created later, and a timeout says what is missing', async () => {
    const broker = await start();
    const waiting = broker.waitForRecords('later', 2, LONG_TIMEOUT);
    await broker.produce('later', ['a']);
    await broker.produce('later', ['b']);
    expect(valuesOf(await waiting)).toEqual(['a', 'b']);
    // On a busy machine the broker may not answer within 50 ms, and the error then says only that.
    const failsWith = (topic: string, count: number, message: string) =>
      expect
        .poll(() => broker.waitForRecords(topic, count, { timeoutMs: 50 }).then(() => 'no error', String))
        .toContain(message);
    await failsWith('later', 3, 'later has 2 records, the last ones "a", "b", after 50 ms, expected 3');
    await broker.produce('single', ['a']);
    await failsWith('single', 2, 'single has 1 record, the last one "a", after 50 ms, expected 2');
    await failsWith('other', 1, 'there is no topic other');
    await expect(broker.records('other')).rejects.toThrow('there is no topic other');
  });
});

describe('consumers', () => {
  test('a wait rejects a timeoutMs that is no number, and takes digits from a variable', async () => {
    const broker = await start({ topics: ['orders'] });
    const waits = (timeoutMs: unknown) => [
      () => broker.waitForRecords('orders', 1, { timeoutMs: timeoutMs as number }),
      () => broker.waitForGroup('readers', { timeoutMs: timeoutMs as number }),
    ];
    for (const wait of ['1s', Number.NaN].flatMap(waits))
      await expect(wait()).rejects.toThrow('timeoutMs must be a number');
    for (const wait of waits('20')) await expect(wait()).rejects.toThrow('after 20 ms');
  });

  test('waitForGroup waits for members and for committed offsets', async () => {
    const broker = await start({ topics: [{ name: 'orders', records: ['a', 'b'] }] });
    // On a busy machine, so short a wait may end before the broker has answered.
    const failureWith = (members: number) =>
      expect.poll(() => broker.waitForGroup('readers', { members, timeoutMs: 20 }).catch(String));
    await failureWith(1).toContain('the group readers has 0 members (Dead), expected 1 member, after 20 ms');
    const { consumer, values } = await consume(broker, 'orders');
    await broker.waitForGroup('readers', { members: 1, lag: 0, ...LONG_TIMEOUT });
    expect(values).toEqual(['a', 'b']);
    await failureWith(2).toContain('the group readers has 1 member (Stable), expected 2 members, after 20 ms');
    await consumer.disconnect();
    await broker.waitForGroup('readers', { members: 0, ...LONG_TIMEOUT });
  });

  test('clear removes all records, also from compacted topics, while consumers keep running', async () => {
    const broker = await start({
      topics: [
        { name: 'orders', records: ['old'] },
        { name: 'state', configs: { 'cleanup.policy': 'compact' }, records: [{ key: 'k', value: 'old' }] },
      ],
    });
    const { consumer, values } = await consume(broker, 'orders');
    await broker.waitForGroup('readers', { lag: 0, ...LONG_TIMEOUT });
    await broker.clear();
    expect([await broker.records('orders'), await broker.records('state')]).toEqual([[], []]);
    await broker.produce('orders', ['new']);
    await broker.waitForGroup('readers', { lag: 0, ...LONG_TIMEOUT });
    expect(values).toEqual(['old', 'new']);
    expect(valuesOf(await broker.records('orders'))).toEqual(['new']);
    await consumer.disconnect();
  });

  // A consumer finishes its fetch before it stops.
  test('a fetch of an idle topic is answered before its own time is over', async () => {
    const connection = await connectTo((await start({ topics: ['idle'] })).bootstrapServers);
    const topics = [{ topic: 'idle', partitions: [{ partition: 0, partitionMaxBytes: 1000 }] }];
    const response = await connection.send(fetchRequest, fetchResponse, 11, {
      maxWaitMs: NEVER_MS,
      minBytes: 1,
      topics,
    });
    connection.close();
    expect(response.responses[0]?.partitions).toMatchObject([{ errorCode: 0, highWatermark: 0 }]);
  });

  // kafka-go's Conn reports an empty response as a timeout, whatever its deadline.
  test.each([2, 5, 10])('a fetch of version %d waits as long as the client asks', async (version) => {
    const broker = await start({ topics: ['idle'] });
    const [old, recent] = [await connectTo(broker.bootstrapServers), await connectTo(broker.bootstrapServers)];
    const topics = [{ topic: 'idle', partitions: [{ partition: 0, partitionMaxBytes: 1000 }] }];
    const request = { maxWaitMs: NEVER_MS, minBytes: 1, topics };
    const waiting = old.send(fetchRequest, fetchResponse, version, request);
    for (let i = 0; i < 2; i++) await recent.send(fetchRequest, fetchResponse, 11, request);
    await broker.produce('idle', ['late']);
    const response = await waiting;
    for (const connection of [old, recent]) connection.close();
    expect(response.responses[0]?.partitions).toMatchObject([{ errorCode: 0, highWatermark: 1 }]);
  });
});

describe('faults', () => {
  test('fail makes the given number of requests fail, but not those of the test itself', async () => {
    const broker = await start({ topics: ['orders'] });
    const producer = kafkaOf(broker).producer({ retry: { retries: 0 } });
    await producer.connect();
    const send = (value: string) => producer.send({ topic: 'orders', messages: [{ value }] });
    broker.fail('Produce', 'MESSAGE_TOO_LARGE', { times: 2 });
    await expect(send('a')).rejects.toThrow('larger than the max message size');
    await broker.produce('orders', ['of the test itself']);
    await expect(send('b')).rejects.toThrow('larger than the max message size');
    await send('c');
    expect(valuesOf(await broker.records('orders'))).toEqual(['of the test itself', 'c']);
    broker.fail('Produce', 'MESSAGE_TOO_LARGE', { times: Number.POSITIVE_INFINITY });
    await broker.clear();
    await send('d');
    await producer.disconnect();
  });

  test('fail also works for APIs that the controller handles', async () => {
    const broker = await start();
    const admin = kafkaOf(broker).admin({ retry: { retries: 0 } });
    await admin.connect();
    broker.fail('CreateTopics', 'POLICY_VIOLATION');
    const create = () => admin.createTopics({ topics: [{ topic: 'a' }] });
    await expect(create()).rejects.toThrow();
    expect(await create()).toBe(true);
    await admin.disconnect();
  });

  test('an unknown API or error name is rejected with a suggestion', async () => {
    const broker = await start();
    expect(() => broker.fail('Produse', 'NONE')).toThrow('Kafka has no API "Produse"; did you mean Produce?');
    expect(() => broker.fail('Fetch', 'NOT_LEADER')).toThrow('did you mean NOT_LEADER_OR_FOLLOWER?');
  });
});

describe('wrong arguments of calls are rejected', () => {
  const wrongCalls: [string, (broker: Broker) => unknown, string][] = [
    [
      'a date as text',
      (b) => b.produce('a', [{ timestamp: '2024-05-01' as never }]),
      'timestamp must be a whole number',
    ],
    ['clear of one topic', (b) => Reflect.apply(b.clear, b, ['a']), 'clear affects all topics and takes only'],
    ['timeout', (b) => b.waitForRecords('a', 1, { timeout: 1 } as never), 'did you mean timeoutMs?'],
    [
      'a number as options',
      (b) => b.waitForRecords('a', 1, 5 as never),
      'takes its options as { timeoutMs, limit }, received 5',
    ],
    ['member', (b) => b.waitForGroup('g', { member: 1 } as never), 'did you mean members?'],
    ['time', async (b) => b.fail('Produce', 'NOT_LEADER_OR_FOLLOWER', { time: 1 } as never), 'did you mean times?'],
  ];
  test.each(wrongCalls)('%s', async (_, call, message) => {
    const broker = await start({ topics: ['a'] });
    await expect(call(broker)).rejects.toThrow(message);
  });
});

test('a call that is running when the broker is closed fails at once and says so', async () => {
  const broker = await startBroker({ topics: ['a'] });
  const patient = { timeoutMs: NEVER_MS };
  const calls = [
    broker.waitForRecords('a', 1, patient),
    broker.waitForGroup('g', patient),
    broker.waitForRecords('none', 1, patient),
  ];
  const results = Promise.allSettled(calls);
  await broker.waitForGroup('none', { members: 0, ...LONG_TIMEOUT });
  await broker.close();
  for (const result of await results) expect(String(Reflect.get(result, 'reason'))).toContain('the broker is closed');
  await expect(broker.records('a')).rejects.toThrow('the broker is closed');
});

test('the topic decides how large a record may be', async () => {
  const topics = [{ name: 'large', configs: { 'max.message.bytes': 5_000_000 } }, 'small'];
  const broker = await start({ topics });
  const text = 'x'.repeat(3_000_000);
  await broker.produce('large', [text]);
  expect(valuesOf(await broker.records('large'))).toEqual([text]);
  await expect(broker.produce('small', [text])).rejects.toThrow(/max message size|larger than/);
});

test('fake timers in the test do not affect the broker', async () => {
  vi.useFakeTimers({ toFake: ['Date', 'performance', 'setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask'] });
  vi.setSystemTime(new Date('2020-01-01'));
  const broker = await start({ topics: ['orders'] });
  await broker.produce('orders', ['a']);
  const [record] = await broker.waitForRecords('orders', 1, LONG_TIMEOUT);
  expect(new Date(record?.timestamp ?? 0).getUTCFullYear()).toBeGreaterThan(2020);
});

test('await using closes the broker at the end of its block', async () => {
  const broker = await start();
  await broker[Symbol.asyncDispose]();
  await expect(broker.records('orders')).rejects.toThrow('the broker is closed');
});
