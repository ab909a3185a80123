/**
 * Goal: clients cannot tell a forced action on ottla from its real cause on Apache Kafka 4.4. Kafka has short timeouts, and ottla
 * has long ones and gets the call. mixed-replication.test.ts compares `moveLeader`, which needs two brokers.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import type { FetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import type { ListOffsetsResponse } from '../../../../src/common/protocol/messages/02-list-offsets.ts';
import type { ListGroupsResponse } from '../../../../src/common/protocol/messages/16-list-groups.ts';
import { BatchBuilder, type BatchOptions } from '../../../../src/common/records/batch-builder.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { AcknowledgeType } from '../../../../src/server/share/partition/acknowledgement.ts';
import { WITH_KAFKA_LIBRARIES } from '../../../support/java.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  repository,
} from '../../../support/processes.ts';
import { RawProducer, readCommitted, stableOffset } from '../../../support/raw-transactions.ts';
import { ShareQueue } from '../../../support/share-queue.ts';
import { type RawRequest, sendRawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { StreamThread, topologyOf } from '../../../support/streams.ts';
import { until } from '../../../support/wait.ts';

const HOUR_MS = 3_600_000;
/** Short for a test, and long enough that no client is late by accident on a busy machine. */
const SHORT_MS = 10_000;
const LONG_MS = 600_000;
const [TOPIC, GROUP] = [2, 32];
const CONFIG = {
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'share.coordinator.state.topic.num.partitions': 1,
  'group.share.min.record.lock.duration.ms': 1000,
  'group.share.max.record.lock.duration.ms': LONG_MS,
  ...Object.fromEntries(
    ['consumer', 'share', 'streams'].flatMap((type) => [
      [`group.${type}.heartbeat.interval.ms`, 200],
      [`group.${type}.min.heartbeat.interval.ms`, 200],
      [`group.${type}.session.timeout.ms`, LONG_MS],
      [`group.${type}.min.session.timeout.ms`, SHORT_MS],
      [`group.${type}.max.session.timeout.ms`, LONG_MS],
    ]),
  ),
};
const EAGER_KAFKA = {
  'log.initial.task.delay.ms': 0,
  'log.retention.check.interval.ms': 200,
  'log.cleaner.backoff.ms': 200,
  'log.cleaner.dedupe.buffer.size': 2 << 20,
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': 200,
};

type Configs = Readonly<Record<string, string | number>>;
const entriesOf = (configs: Configs) => Object.entries(configs).map(([name, value]) => ({ name, value: `${value}` }));

function configure(at: string, resourceType: number, resourceName: string, configs: Configs): Promise<void> {
  return sendUntilSuccess(at, [44, 1, { resources: [{ resourceType, resourceName, configs: entriesOf(configs) }] }]);
}

async function createTopic(at: string, name: string, configs: Configs = {}): Promise<void> {
  const topics = [{ name, numPartitions: 1, replicationFactor: 1, configs: entriesOf(configs) }];
  await sendUntilSuccess(at, [19, 7, { topics, timeoutMs: 30_000 }]);
  await readCommitted(at, name);
}

/** Writes one batch. `a=1` is a record, and `a=` a tombstone. */
function write(at: string, name: string, text: string, timestamp: number, producer?: RawProducer): Promise<void> {
  const builder = new BatchBuilder();
  for (const [key = '', value] of text.split(' ').map((pair) => pair.split('=')))
    builder.append(timestamp, Buffer.from(key), value ? Buffer.from(value) : null);
  const options: BatchOptions = producer ? { ...producer.identity, baseSequence: 0, isTransactional: true } : {};
  const topicData = [{ name, partitionData: [{ index: 0, records: builder.finish(options) }] }];
  const { transactionalId = null } = producer ?? {};
  return sendUntilSuccess(at, [0, 12, { transactionalId, acks: -1, timeoutMs: 30_000, topicData }]);
}

async function fetchAt(at: string, topic: string, fetchOffset: number) {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
  return ((await sendRawRequest(at, [1, 12, { topics }])) as FetchResponse).responses[0]?.partitions[0];
}

async function logStartOf(at: string, name: string): Promise<number> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -2 }] }];
  const response = (await sendRawRequest(at, [2, 7, { replicaId: -1, topics }])) as ListOffsetsResponse;
  return response.topics[0]?.partitions[0]?.offset ?? -1;
}

/** All records as `OFFSET:KEY=VALUE`, without markers and without those that only roll a segment. */
async function contentOf(at: string, topic: string): Promise<string> {
  const found: string[] = [];
  // A read of Kafka ends with its segment.
  for (let offset = await logStartOf(at, topic), before = -1; offset > before;) {
    before = offset;
    forEachRecord((await fetchAt(at, topic, offset))?.records ?? Buffer.alloc(0), (cursor) => {
      if (cursor.offset < offset) return;
      offset = cursor.offset + 1;
      if (/^[a-z]$/.test(String(cursor.key()))) found.push(`${cursor.offset}:${cursor.key()}=${cursor.value() ?? ''}`);
    });
  }
  return found.join(' ');
}

describe.skipIf(isMissing('javac', apacheKafka))('a forced action equals its real cause', { timeout: 300_000 }, () => {
  let broker: Broker;
  let kafka: BackgroundProcess;
  let [ours, theirs] = ['', ''];
  const programs: BackgroundProcess[] = [];
  const directory = createTempDir();

  beforeAll(async () => {
    broker = await startBroker({ likeKafka: true, config: { ...CONFIG, 'log.initial.task.delay.ms': HOUR_MS } });
    const port = await freePort();
    [ours, theirs] = [broker.bootstrapServers, `localhost:${port}`];
    const properties = Object.entries({ ...CONFIG, ...EAGER_KAFKA }).map(([name, value]) => `${name}=${value}`);
    kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...properties]);
    await sendUntilSuccess(theirs, [60, 0, {}]);
  }, 300_000);

  afterAll(async () => {
    await Promise.all([broker?.close(), ...[kafka, ...programs].map((process) => process?.stop('SIGKILL'))]);
    removeTempDir(directory);
  }, 60_000);

  test('compact: the same records remain, with a tombstone and later without it', async () => {
    const startMs = Date.now();
    for (const [name, passedMs] of [
      ['kept', 0],
      ['purged', 24 * HOUR_MS],
    ] as const) {
      for (const at of [ours, theirs]) {
        await createTopic(at, name, { 'cleanup.policy': 'compact' });
        await write(at, name, 'a=1 b=1 c=1 d=1 a=2', startMs);
        const producer = await RawProducer.start(at, name);
        await write(at, name, 'c=aborted', startMs, producer);
        await producer.end(false);
        await write(at, name, 'b= d=2', startMs);
      }
      await broker.compact(name, { afterMs: passedMs });
      const eager = { 'segment.ms': 1, 'min.cleanable.dirty.ratio': 0, 'delete.retention.ms': 24 * HOUR_MS - passedMs };
      await configure(theirs, TOPIC, name, eager);
      const isLeft = passedMs === 0 ? /a=1|aborted/ : /a=1|aborted|b=/;
      await until('Kafka has compacted', async () => {
        await write(theirs, name, 'roll=1', Date.now());
        await new Promise((resolve) => setTimeout(resolve, 200));
        return !isLeft.test(await contentOf(theirs, name));
      });
      expect(await contentOf(ours, name)).toBe(await contentOf(theirs, name));
    }
    expect(await contentOf(ours, 'kept')).toBe('2:c=1 4:a=2 7:b= 8:d=2');
    expect(await contentOf(ours, 'purged')).toBe('2:c=1 4:a=2 8:d=2');
  });

  test.each([
    ['aged', { 'retention.ms': 5 * HOUR_MS }, { 'retention.ms': 168 * HOUR_MS }, '2:c=3 3:d=9 4:e=1'],
    ['gone', { 'retention.ms': 1 }, { 'retention.ms': 163 * HOUR_MS + 1 }, ''],
    ['large', { 'retention.bytes': 200 }, { 'retention.bytes': 200 }, '2:c=3 3:d=9 4:e=1'],
  ])('applyRetention: the same records of %s remain', async (name, short, long, expected) => {
    const startMs = Date.now();
    // Kafka starts a segment with each younger record, and ottla has one segment.
    await createTopic(theirs, name, { 'retention.ms': -1, 'segment.ms': 1 });
    await createTopic(ours, name, { 'retention.ms': -1, ...long });
    for (const at of [ours, theirs]) {
      for (const record of ['a=9', 'b=8', 'c=3', 'd=9', 'e=1'])
        await write(at, name, record, startMs - Number(record.at(-1)) * HOUR_MS);
    }
    await broker.applyRetention(name, { after: '163h' });
    await configure(theirs, TOPIC, name, short);
    await until('Kafka has deleted records', async () => (await logStartOf(theirs, name)) > 0);
    const seenAt = async (at: string) => ({
      logStartOffset: await logStartOf(at, name),
      content: await contentOf(at, name),
      atZero: errorNameOf((await fetchAt(at, name, 0))?.errorCode ?? 0),
    });
    expect(await seenAt(ours)).toEqual(await seenAt(theirs));
    expect(await seenAt(ours)).toMatchObject({ content: expected, atZero: 'OFFSET_OUT_OF_RANGE' });
  });

  interface Causes {
    readonly timeoutMs: number;
    /** Returns the line for the program. */
    rebalance(): Promise<string>;
    expire(program: BackgroundProcess): Promise<void>;
  }
  const DYING = ['dying-classic', 'dying-static', 'dying-consumer', 'dying-share', 'dying-streams'];

  /** Runs the Java clients, and members of share and streams groups. Returns what they see. */
  async function victimsOf(at: string, { timeoutMs, rebalance, expire }: Causes): Promise<string[]> {
    for (const type of ['consumer', 'share', 'streams'])
      await configure(at, GROUP, `dying-${type}`, { [`${type}.session.timeout.ms`]: timeoutMs });
    // A broker that knows these topics also knows the configs.
    for (const name of ['one', 'none', 'pay']) await createTopic(at, name);
    await stableOffset(at, 'any', 'one');
    const queue = await new ShareQueue(at, 'jobs').create({ 'share.record.lock.duration.ms': String(timeoutMs) });
    await queue.produce([3]);
    const joining: RawRequest = [
      76,
      1,
      { groupId: 'jobs', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['jobs'] },
    ];
    await until('the worker has its topic', async () =>
      JSON.stringify(await sendRawRequest(at, joining)).includes(queue.topicId),
    );
    const source = join(repository, 'test/e2e/interop/kafka/force/Victims.java');
    const program = new BackgroundProcess('java', [...WITH_KAFKA_LIBRARIES, source, at, String(timeoutMs)]);
    programs.push(program);
    await program.untilPrinted(/at rebalance/, 120_000);
    program.child.stdin.write(`${await rebalance()}\n`);
    await program.untilPrinted(/at timeouts/);
    const heartbeats = (memberEpoch: number): RawRequest[] => [
      [76, 1, { groupId: 'dying-share', memberId: 'a', memberEpoch, subscribedTopicNames: ['none'] }],
      [88, 0, new StreamThread('dying-streams', 'a', topologyOf({ sourceTopics: ['none'] })).request({ memberEpoch })],
    ];
    for (const request of heartbeats(0)) await sendUntilSuccess(at, request);
    const worker = await queue.member('a');
    const firstDelivery = await worker.acquire();
    await expire(program);
    // A lock is not stored, but its end is.
    await until('the lock has ended', async () =>
      JSON.stringify(await queue.sendStateRequest(84)).includes('deliveryCount'),
    );
    const { responses } = await worker.acknowledge({}, [0, 2, AcknowledgeType.accept]);
    const jobs = `jobs: ${firstDelivery}, ${errorNameOf(responses[0]?.partitions[0]?.errorCode ?? 0)}, ${await worker.acquire()}`;
    queue.close();
    const { transactionState, producerEpoch } = await new RawProducer(at, 'pay').untilMarkersWritten();
    const { values, lastStableOffset } = await readCommitted(at, 'pay');
    const seen = [
      `pay: ${transactionState} in epoch ${producerEpoch}, ${values.length} of ${lastStableOffset} offsets`,
    ];
    for (const request of heartbeats(1))
      seen.push(
        `API ${request[0]}: ${errorNameOf(((await sendRawRequest(at, request)) as { errorCode: number }).errorCode)}`,
      );
    program.child.stdin.write('\n');
    await program.untilPrinted(/at end/);
    return [...program.stdout.trim().split('\n'), ...seen, jobs];
  }

  test('rebalance, expireMember, expireLocks and expireTransaction: the same callbacks, errors and states', async () => {
    const forced = victimsOf(ours, {
      timeoutMs: LONG_MS,
      async rebalance() {
        for (const group of ['moving-classic', 'moving-consumer']) await broker.rebalance(group);
        return '';
      },
      async expire() {
        for (const group of DYING) await broker.expireMember(group);
        await broker.expireLocks('jobs');
        await broker.expireTransaction('pay');
      },
    });
    const real = victimsOf(theirs, {
      timeoutMs: SHORT_MS,
      rebalance: async () => 'others come',
      async expire({ child }) {
        child.kill('SIGSTOP');
        await until('Kafka has removed the members', async () => {
          const { groups } = (await sendRawRequest(theirs, [16, 5, { statesFilter: ['Empty'] }])) as ListGroupsResponse;
          await new Promise((resolve) => setTimeout(resolve, 200));
          return DYING.every((id) => groups.some(({ groupId }) => groupId === id));
        });
        const transaction = new RawProducer(theirs, 'pay');
        await until(
          'Kafka has aborted',
          async () => (await transaction.untilMarkersWritten()).transactionState !== 'Ongoing',
        );
        child.kill('SIGCONT');
      },
    });
    const [ourLines, theirLines] = await Promise.all([forced, real]);
    expect(ourLines).toEqual(theirLines);
    expect(ourLines).toEqual(
      expect.arrayContaining([
        'moving-consumer: revoked [one-0]',
        'dying-static: lost [one-0]',
        'pay: InvalidTxnStateException',
        'jobs: 0-2#1, INVALID_RECORD_STATE, 0-2#2',
      ]),
    );
  });
});
