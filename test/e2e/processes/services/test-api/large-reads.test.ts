/** Goal: a read holds only a part of its topic, goes no faster than its reader, and never ends early without an error. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { command as waitTool } from '../../../../../src/cli/ottla/wait/command.ts';
import { RecordCursor } from '../../../../../src/common/records/record-cursor.ts';
import { type Broker, type StoredRecord, startBroker } from '../../../../../src/index.ts';
import { TopicRecordCounter } from '../../../../../src/services/test-api/records/counter.ts';
import { PartitionMerger } from '../../../../../src/services/test-api/records/merge.ts';
import { PartitionBuffer } from '../../../../../src/services/test-api/records/partition-buffer.ts';
import { ConsumedTestRecord } from '../../../../../src/services/test-api/records/records.ts';
import { TopicReader } from '../../../../../src/services/test-api/records/topic-reader.ts';
import { call } from '../../../../services/test-api/harness.ts';
import { type FillOptions, fillTopic } from '../../../../support/filled-topic.ts';
import { repository, run } from '../../../../support/processes.ts';
import { RawProducer } from '../../../../support/raw-transactions.ts';
import { sendUntilSuccess } from '../../../../support/side-by-side.ts';
import { runTool, TestIo } from '../../../../support/tool-io.ts';
import { LONG_TIMEOUT, NEVER_MS, until } from '../../../../support/wait.ts';

const MIB = 2 ** 20;
const NOW = Date.now();
let broker: Broker;

async function create(name: string, filling: FillOptions): Promise<void> {
  await broker.createTopic({ name, partitions: filling.partitions });
  await fillTopic(broker.bootstrapServers, name, filling);
}

/** 40 MB in 4000 records. */
const LARGE: FillOptions = {
  partitions: 1,
  batches: 400,
  recordsInBatch: 10,
  record: () => [Buffer.alloc(10_000, 'x'), NOW],
};

beforeAll(async () => {
  broker = await startBroker({ page: true });
  await create('large', LARGE);
});
afterAll(() => broker.close());
afterEach(() => void vi.restoreAllMocks());

const places = (records: readonly Pick<StoredRecord, 'partition' | 'offset'>[]): string[] =>
  records.map(({ partition, offset }) => `${partition}:${offset}`);

/** Counts the bytes that readers fetch from now on. */
function countFetched(): { bytes: number } {
  const fetched = { bytes: 0 };
  const { onFetched } = PartitionBuffer.prototype;
  vi.spyOn(PartitionBuffer.prototype, 'onFetched').mockImplementation(function (this: PartitionBuffer, piece) {
    fetched.bytes += piece.bytes.length;
    onFetched.call(this, piece);
  });
  return fetched;
}

const wait = (args: readonly string[], io = new TestIo()) =>
  runTool(waitTool, ['--bootstrap-server', broker.bootstrapServers, ...args], io);

async function open(topic: string): Promise<IncomingMessage> {
  const [response] = await once(get(`${broker.url}/ottla/v1/topics/${topic}/records`, { agent: false }), 'response');
  return response;
}

describe('the order', () => {
  /** Times that repeat and go back, in partitions that take turns. */
  const timeOf = (batch: number, i: number): number => NOW + ((batch * 7919 + i * 104_729) % 50) + 10 * i;

  test.each([
    { codec: 'none', partitions: 60, batches: 60, recordsInBatch: 30, valueBytes: 10_000 },
    { codec: 'lz4', partitions: 60, batches: 120, recordsInBatch: 30, valueBytes: 10_000 },
    { codec: 'gzip', partitions: 60, batches: 60, recordsInBatch: 2, valueBytes: 200_000 },
    { codec: 'none', partitions: 120, batches: 300, recordsInBatch: 3, valueBytes: 10 },
  ] as const)('is by time, with a few MiB in memory: %j', async ({ valueBytes, ...shape }) => {
    const topic = `ordered-${shape.codec}-${valueBytes}`;
    const written: { partition: number; offset: number; atMs: number; name: string }[] = [];
    await create(topic, {
      ...shape,
      record(batch, i) {
        const partition = batch % shape.partitions;
        const { offset = -1, atMs = 0 } = written.findLast((it) => it.partition === partition) ?? {};
        const name = `${batch}.${i};`;
        written.push({ partition, offset: offset + 1, atMs: Math.max(atMs, timeOf(batch, i)), name });
        return [Buffer.alloc(valueBytes, name), timeOf(batch, i)];
      },
    });
    written.sort((a, b) => a.atMs - b.atMs || a.partition - b.partition || a.offset - b.offset);
    const lanes = new Set<PartitionBuffer>();
    let mostBytes = 0;
    const { advance } = PartitionBuffer.prototype;
    vi.spyOn(PartitionBuffer.prototype, 'advance').mockImplementation(function (this: PartitionBuffer) {
      advance.call(this);
      mostBytes = Math.max(
        mostBytes,
        [...lanes.add(this)].reduce((sum, lane) => sum + lane.bufferedBytes, 0),
      );
    });
    const found: string[] = [];
    for await (const { partition, offset, value } of broker.eachRecord(topic))
      found.push(`${partition}:${offset} ${value?.length} ${value?.split(';', 1)};`);
    expect(found).toEqual(written.map((it) => `${it.partition}:${it.offset} ${valueBytes} ${it.name}`));
    expect(mostBytes).toBeLessThan(8 * MIB);
    expect(places(await broker.records(topic, { limit: 7 }))).toEqual(places(written.slice(0, 7)));

    // The message of a wait that fails has the starts of the last values.
    const looked = vi.spyOn(TopicRecordCounter.prototype, 'waitForMore');
    let timeoutMs = 25;
    const message = await until('a wait has had the time for a look', async () => {
      timeoutMs *= 2;
      const failure = await broker.waitForRecords(topic, 1e6, { timeoutMs }).catch((error: Error) => error);
      return looked.mock.calls.length > 0 && String(failure);
    });
    expect(message).toContain(`${topic} has ${written.length} records, the last ones`);
    expect(message.match(/(?<=")\d+\.\d+;/g)).toEqual(written.slice(-5).map(({ name }) => name));
    expect(message.length).toBeLessThan(3000);
  });

  test('has every record when one partition answers later than the others', async () => {
    await create('late', { partitions: 2, batches: 40, recordsInBatch: 2, record: () => [Buffer.alloc(10_000), NOW] });
    const { tryFetch } = TopicReader.prototype;
    vi.spyOn(TopicReader.prototype, 'tryFetch').mockImplementationOnce(function (
      this: TopicReader,
      [, ...others],
      ...rest
    ) {
      return tryFetch.call(this, others, ...rest);
    });
    const expected = Array.from({ length: 80 }, (_, i) => ({ partition: Math.floor(i / 40), offset: i % 40 }));
    const found: StoredRecord[] = [];
    for await (const record of broker.eachRecord('late')) found.push(record);
    expect(places(found)).toEqual(places(expected));
  });

  test('leaves out aborted, open and deleted records, also within a batch', async () => {
    await broker.createTopic({ name: 'mixed', records: ['gone', 'a', 'b'] });
    const topics = [{ name: 'mixed', partitions: [{ partitionIndex: 0, offset: 1 }] }];
    await sendUntilSuccess(broker.bootstrapServers, [21, 2, { topics, timeoutMs: 30_000 }]);
    const producer = await RawProducer.start(broker.bootstrapServers, 'mixed');
    for (const value of ['aborted', 'kept', 'open']) {
      await producer.untilWritten('mixed', value);
      if (value !== 'open') await producer.end(value === 'kept');
    }
    expect((await broker.waitForRecords('mixed', 3, LONG_TIMEOUT)).map(({ value }) => value)).toEqual([
      'a',
      'b',
      'kept',
    ]);
    expect((await wait(['--topic', 'mixed'])).stdout).toBe('mixed has 3 records\n');
  });
});

describe('the library', () => {
  test('reads only as far as its caller, and ends with the loop', async () => {
    const [fetched, closed] = [countFetched(), vi.spyOn(TopicReader.prototype, 'close')];
    for await (const { offset } of broker.eachRecord('large')) if (offset === 5) break;
    expect(closed).toHaveBeenCalled();
    expect(await broker.waitForRecords('large', 4000, { ...LONG_TIMEOUT, limit: 2 })).toHaveLength(2);
    expect(await broker.records('large', { limit: 0 })).toEqual([]);
    await broker.createTopic({ name: 'large', records: ['not written'] });
    expect(fetched.bytes).toBeLessThan(2 * MIB);
  });

  test('reads only a few large records ahead', async () => {
    await create('huge', { partitions: 1, batches: 20, recordsInBatch: 1, record: () => [Buffer.alloc(500_000), NOW] });
    const fetched = countFetched();
    for await (const _ of broker.eachRecord('huge')) break;
    expect(fetched.bytes).toBeLessThan(2 * MIB);
  });

  test.each([-1, 1.5, '2', null])('rejects the limit %j', async (limit) => {
    const options = { limit: limit as number };
    await expect(broker.records('large', options)).rejects.toThrow('limit must be a whole number, 0 or more');
    expect(() => broker.eachRecord('large', options)).toThrow('limit must be');
  });

  test('rejects a list that would end a process with a small heap, and goes through the same records, also by HTTP', async () => {
    const program = `
      import { get } from 'node:http';
      const { startBroker } = await import(${JSON.stringify(join(repository, 'dist/index.js'))});
      const broker = await startBroker({ page: true });
      for (let i = 0; i < 100; i++) await broker.produce('t', ['x'.repeat(500_000)]);
      await broker.records('t').catch((error) => console.log(error.errorName, error.message));
      let count = 0;
      for await (const _ of broker.eachRecord('t')) count++;
      console.log(count, (await broker.records('t', { limit: 10 })).length);
      const ask = (query) => new Promise((resolve) => get(broker.url + '/ottla/v1/topics/t/records' + query, resolve));
      let last;
      for await (last of await ask(''));
      console.log(String(last).slice(-1), (await ask('?maxBytes=49000000')).resume().statusCode);
      await broker.close();`;
    const line = ['--max-old-space-size=40', '--max-semi-space-size=16', '--input-type=module', '-e', program];
    const { stdout } = await run(process.execPath, line, { timeoutMs: 120_000 });
    expect(stdout).toMatch(
      /^MESSAGE_TOO_LARGE t is too large for one list: its first 68 records .*eachRecord\n100 10\n\} 422\n$/,
    );
  });
});

describe('HTTP', () => {
  test('gives the text of one JSON document, and other work a turn after each piece', async () => {
    await create('long', { ...LARGE, batches: 20 });
    let [turn, isCounting] = [0, true];
    const count = (): void => void (isCounting && setImmediate(count) && turn++);
    count();
    const recordsInTurn = new Map<number, number>();
    vi.spyOn(ConsumedTestRecord.prototype, 'mayHaveSchema', 'get').mockImplementation(
      () => recordsInTurn.set(turn, (recordsInTurn.get(turn) ?? 0) + 1) && false,
    );
    const response = await open('long');
    const text = (await response.toArray()).join('');
    isCounting = false;
    expect(response.headers['transfer-encoding']).toBe('chunked');
    expect(text).toBe(JSON.stringify(JSON.parse(text)));
    expect(places(JSON.parse(text).records)).toEqual(Array.from({ length: 200 }, (_, i) => `0:${i}`));
    expect(Math.max(...recordsInTurn.values())).toBeLessThan(10);
  });

  test('waits for a reader that stalls, and ends with one that leaves', async () => {
    const [fetched, closed] = [countFetched(), vi.spyOn(TopicReader.prototype, 'close')];
    const response = await open('large');
    // A read that did not wait would end during these.
    for (let i = 0; i < 3; i++) expect((await wait(['--topic', 'large'])).code).toBe(0);
    for (let turn = 0; turn < 3000; turn++) await new Promise(setImmediate);
    closed.mockClear();
    response.destroy();
    await until('the read has ended', () => closed.mock.calls.length > 0);
    expect(fetched.bytes).toBeLessThan(20 * MIB);
  });

  test('leaves an answer that fails unfinished, and names the cause', async () => {
    await create('going', LARGE);
    const response = await open('going');
    await broker.deleteTopic('going');
    const chunks: Buffer[] = [];
    await expect(
      once(
        response.on('data', (chunk) => chunks.push(chunk)),
        'end',
      ),
    ).rejects.toThrow('aborted');
    const [list = '', last = ''] = Buffer.concat(chunks).toString().split('\n');
    expect(() => JSON.parse(list)).toThrow();
    expect(JSON.parse(last)).toMatchObject({
      errorName: 'OFFSET_OUT_OF_RANGE',
      message: expect.stringContaining('removed while it was read'),
    });
  });

  test('rejects more than maxBytes before it sends a record, and reads no further', async () => {
    const fetched = countFetched();
    const { status, json } = await call(broker.url, `GET /topics/large/records?maxBytes=${MIB}`);
    expect([status, json.errorName]).toEqual([422, 'MESSAGE_TOO_LARGE']);
    expect(json.message).toMatch(/its first 104 records need more than the 1048576 bytes.*give a limit/);
    expect(fetched.bytes).toBeLessThan(2 * MIB);
    const limited = await call(broker.url, `GET /topics/large/records?maxBytes=${MIB}&limit=103`);
    expect(limited.json.records).toHaveLength(103);
  });
});

describe('ottla wait', () => {
  test('counts without opening a batch', async () => {
    const opened = vi.spyOn(RecordCursor.prototype, 'open');
    const steps = vi.spyOn(PartitionMerger.prototype, 'step');
    await create('packed', { ...LARGE, partitions: 3, batches: 6, codec: 'gzip' });
    opened.mockClear();
    expect((await wait(['--topic', 'packed'])).stdout).toBe('packed has 60 records\n');
    expect([opened.mock.calls.length, steps.mock.calls.length]).toEqual([0, 0]);
  });

  test('counts to the end after the wait, and says how far it came when the time ends before', async () => {
    const counts = vi.spyOn(TopicRecordCounter.prototype, 'catchUp');
    expect((await wait(['--topic', 'large', '--count', '2'])).stdout).toMatch(/^large has 4,?000 records\n$/);
    expect(counts.mock.calls).toEqual([[2], [Number.POSITIVE_INFINITY]]);

    const { fetch } = TopicReader.prototype;
    let [timeoutMs, hasCounted] = [25, false];
    vi.spyOn(TopicReader.prototype, 'fetch').mockImplementation(async function (this: TopicReader, ...args) {
      await fetch.apply(this, args);
      hasCounted = true;
      await this.client.sleep(NEVER_MS);
    });
    const stderr = await until('a wait has had the time for a fetch', async () => {
      timeoutMs *= 2;
      const ended = await wait(['--topic', 'large', '--count', '4000', '--timeout', `${timeoutMs}ms`]);
      return hasCounted && ended.stderr;
    });
    expect(stderr).toContain('the count of large had only reached 50 records');
  });

  test.each([0, 1, 20])('prints the answer of HTTP for %i batches, with indentation', async (batches) => {
    const topic = `printed-${batches}`;
    await create(topic, { ...LARGE, batches, recordsInBatch: 3 });
    const { json } = await call(broker.url, `GET /topics/${topic}/records`);
    const { stdout } = await wait(['--topic', topic, '--count', '0', '--output', 'json']);
    expect(stdout).toBe(`${JSON.stringify(json, null, 2)}\n`);
  });

  test('prints a topic that is larger than its heap', async () => {
    const line = ['wait', '--bootstrap-server', broker.bootstrapServers, '--topic', 'large', '--output', 'json'];
    const program = ['--max-old-space-size=32', join(repository, 'bin/ottla'), ...line, '--timeout', '1m'];
    const child = spawn(process.execPath, program, { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void child.kill());
    const closed = once(child, 'close');
    let end = '';
    for await (const chunk of child.stdout) end = (end + chunk).slice(-30_000);
    expect(await closed).toEqual([0, null]);
    expect(end).toMatch(/"offset": 3999,.*\n {2}\]\n\}\n$/s);
  });

  test('stops when its reader has gone', async () => {
    const [fetched, io] = [countFetched(), new TestIo()];
    io.stdout.closed = true;
    expect((await wait(['--topic', 'large', '--output', 'json'], io)).code).toBe(0);
    expect(fetched.bytes).toBeLessThan(2 * MIB);
  });

  test('leaves a document that fails unfinished', async () => {
    await create('leaving', { ...LARGE, batches: 30 });
    const io = new TestIo();
    vi.spyOn(io.stdout, 'drained').mockImplementationOnce(() => broker.deleteTopic('leaving'));
    const { code, stdout, stderr } = await wait(['--topic', 'leaving', '--output', 'json'], io);
    expect([code, stderr]).toEqual([1, expect.stringContaining('removed while it was read')]);
    expect(() => JSON.parse(stdout)).toThrow();
  });
});
