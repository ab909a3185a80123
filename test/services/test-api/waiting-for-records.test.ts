/** Goal: a wait for records returns what `records` would return at that moment, whatever happens to the topic meanwhile. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { command as waitTool } from '../../../src/cli/ottla/wait/command.ts';
import { type Broker, type StoredRecord, startBroker } from '../../../src/index.ts';
import { TopicRecordCounter } from '../../../src/services/test-api/records/counter.ts';
import { TopicReader } from '../../../src/services/test-api/records/topic-reader.ts';
import { createTempDir, freePort, removeTempDir } from '../../support/processes.ts';
import { RawProducer } from '../../support/raw-transactions.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { type RawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { runCaptured } from '../../support/tool-io.ts';
import { LONG_TIMEOUT } from '../../support/wait.ts';

let broker: Broker;
sharedSetup(async () => {
  broker = await startBroker();
  return () => broker.close();
});
afterEach(() => void vi.restoreAllMocks());

const valuesOf = (records: readonly StoredRecord[]): string => records.map(({ value }) => value).join(' ');
const send = (request: RawRequest) => sendUntilSuccess(broker.bootstrapServers, request);

/** Makes a change when the next wait has read the topic and found too little. The wait stands still meanwhile. */
function afterFirstLook(change: () => Promise<unknown>): void {
  vi.spyOn(TopicRecordCounter.prototype, 'waitForMore').mockImplementationOnce(async () => void (await change()));
}

async function createAgain(name: string, records: string[]): Promise<void> {
  await broker.deleteTopic(name);
  await broker.createTopic({ name, records });
}

async function append(name: string, change: Promise<unknown>): Promise<void> {
  await change;
  for (const value of ['x', 'y', 'z']) await broker.produce(name, [{ key: value, value }]);
}

const deleteFirst = (name: string) =>
  send([21, 2, { topics: [{ name, partitions: [{ partitionIndex: 0, offset: 1 }] }], timeoutMs: 30_000 }]);

const CHANGES: Record<string, readonly [expected: string, change: (name: string) => Promise<unknown>]> = {
  grown: [
    'a b x',
    async (name) => {
      await send([37, 3, { topics: [{ name, count: 3, assignments: null }], timeoutMs: 30_000 }]);
      await broker.produce(name, [{ value: 'x', partition: 2 }]);
    },
  ],
  'created-again': ['x y z', (name) => createAgain(name, ['x', 'y', 'z'])],
  cleared: ['x y z', (name) => append(name, broker.clear())],
  trimmed: ['b x y z', (name) => append(name, deleteFirst(name))],
  expired: ['x y z', (name) => append(name, broker.applyRetention(name, { after: '8d' }))],
  compacted: ['b x y z', (name) => append(name, broker.compact(name))],
  committed: [
    'a b kept',
    async (name) => {
      const producer = await RawProducer.start(broker.bootstrapServers, name);
      for (const value of ['aborted', 'kept']) {
        await producer.untilWritten(name, value);
        await producer.end(value === 'kept');
      }
    },
  ],
};

function createWithTwoRecords(name: string): Promise<unknown> {
  const configs = { 'cleanup.policy': name.startsWith('compacted') ? 'compact' : 'delete' };
  return broker.createTopic({ name, configs, records: ['a', 'b'].map((value) => ({ key: 'k', value })) });
}

test.each(Object.entries(CHANGES))(
  'a wait returns the current records of a topic that is %s meanwhile',
  async (name, [expected, change]) => {
    await createWithTwoRecords(name);
    afterFirstLook(() => change(name));
    expect(valuesOf(await broker.waitForRecords(name, 3, LONG_TIMEOUT))).toBe(expected);
    expect(valuesOf(await broker.records(name))).toBe(expected);
  },
);

test('records that compaction has removed do not count', async () => {
  await createWithTwoRecords('compacted-few');
  let waiting: Promise<unknown> | undefined;
  await new Promise<void>((changed) => {
    afterFirstLook(async () => {
      await broker.compact('compacted-few');
      await broker.produce('compacted-few', [{ key: 'x', value: 'x' }]);
      changed();
    });
    waiting = broker.waitForRecords('compacted-few', 3, LONG_TIMEOUT).then(valuesOf);
  });
  await broker.produce('compacted-few', [{ key: 'y', value: 'y' }]);
  expect(await waiting).toBe('b x y');
});

test('a wait does not create a deleted topic again', async () => {
  await createWithTwoRecords('deleted');
  const looks = vi.spyOn(TopicRecordCounter.prototype, 'waitForMore');
  const waiting = broker.waitForRecords('deleted', 3, LONG_TIMEOUT);
  await expect.poll(() => looks.mock.calls.length).toBeGreaterThan(0);
  await broker.deleteTopic('deleted');
  looks.mockClear();
  await expect.poll(() => looks.mock.calls.length).toBeGreaterThan(3);
  expect(await broker.topics()).not.toContain('deleted');
  await broker.createTopic({ name: 'deleted', records: ['x', 'y', 'z'] });
  expect(valuesOf(await waiting)).toBe('x y z');
});

test('a read ends when its topic is deleted or replaced under it', async () => {
  const beforeFirstFetch = (change: () => Promise<unknown>) =>
    vi.spyOn(TopicReader.prototype, 'tryFetch').mockImplementationOnce(async () => void (await change()));
  await createWithTwoRecords('under');
  beforeFirstFetch(() => createAgain('under', ['x']));
  expect(valuesOf(await broker.records('under'))).toBe('x');
  beforeFirstFetch(() => broker.deleteTopic('under'));
  await expect(broker.records('under')).rejects.toThrow('there is no topic under');
});

test('`ottla wait` reads a log again that has lost its end and has grown past the old one', async () => {
  const [directory, port] = [createTempDir(), await freePort()];
  let own = await startBroker({ port, dataDir: join(directory, 'first'), topics: ['t'] });
  onTestFinished(() => own.close().finally(() => removeTempDir(directory)));
  await own.produce('t', ['kept']);
  const dataDir = join(directory, 'earlier');
  cpSync(own.dataDir, dataDir, { recursive: true, filter: (path) => !path.endsWith('.lock') });
  // These take three offsets, and give no record.
  const producer = await RawProducer.start(own.bootstrapServers, 'lost');
  for (const value of ['a', 'b']) await producer.untilWritten('t', value);
  await producer.end(false);
  afterFirstLook(async () => {
    await own.close();
    own = await startBroker({ port, dataDir });
    await own.produce('t', ['w', 'x', 'y', 'z']);
  });
  const args = ['--bootstrap-server', own.bootstrapServers, '--topic', 't', '--count', '5', '--timeout', '60s'];
  expect(await runCaptured(waitTool, args)).toEqual({ code: 0, stdout: 't has 5 records\n', stderr: '' });
});
