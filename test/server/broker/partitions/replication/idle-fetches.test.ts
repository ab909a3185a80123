/**
 * Goal: fetch sessions and the check of the ISR pass over partitions that have not changed, and nobody learns anything later
 * for that.
 */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { FetchSession } from '../../../../../src/common/network/fetch-session.ts';
import { ErrorCode } from '../../../../../src/common/protocol/error-codes.ts';
import {
  type FetchRequestInput,
  type FetchResponseInput,
  fetchRequest,
} from '../../../../../src/common/protocol/messages/01-fetch.ts';
import { Partition } from '../../../../../src/server/broker/partitions/partition.ts';
import { Leadership } from '../../../../../src/server/broker/partitions/replication/leadership.ts';
import { type ClusterOptions, ReplicaCluster, roundTrip, type SimulatedBroker } from './replica-cluster.ts';

const HOUR_MS = 3_600_000;
const clusters: ReplicaCluster[] = [];
afterEach(() => {
  vi.restoreAllMocks();
  for (const cluster of clusters.splice(0)) cluster.close();
});

/** A cluster in which broker 1 leads all partitions, and all fetches rest. */
async function idleCluster(partitionCount: number, replicas: number[], options: ClusterOptions = {}) {
  const cluster = new ReplicaCluster(options);
  clusters.push(cluster);
  await cluster.withTopic(Array.from({ length: partitionCount }, () => replicas));
  await cluster.run(4000);
  return cluster;
}

/** A consumer with a session, which names a partition only when its position changes. */
class Consumer {
  readonly #broker: SimulatedBroker;
  readonly #topicId: string;
  #sessionId = 0;
  #epoch = 0;
  /** The partitions of the last response; undefined while the fetch waits. */
  answers: NonNullable<NonNullable<FetchResponseInput['responses']>[number]['partitions']> | undefined;

  constructor(broker: SimulatedBroker) {
    this.#broker = broker;
    this.#topicId = broker.partition().topicId;
  }

  fetch(offsets: Record<number, number>, more: FetchRequestInput = {}): void {
    const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
      partition: Number(partition),
      fetchOffset,
      currentLeaderEpoch: 0,
      partitionMaxBytes: 1 << 20,
    }));
    const session = { sessionId: this.#sessionId, sessionEpoch: this.#epoch++ };
    const body = {
      ...session,
      maxWaitMs: HOUR_MS,
      minBytes: 1,
      topics: [{ topicId: this.#topicId, partitions }],
      ...more,
    };
    this.answers = undefined;
    this.#broker.fetch(
      roundTrip(fetchRequest, fetchRequest.versions.max, body),
      ({ sessionId = 0, responses = [] }) => {
        this.#sessionId = sessionId;
        this.answers = responses.flatMap((topic) => topic.partitions ?? []);
      },
    );
  }
}

function restingConsumer(broker: SimulatedBroker, partitionCount: number): Consumer {
  const consumer = new Consumer(broker);
  consumer.fetch(Object.fromEntries(Array.from({ length: partitionCount }, (_, i) => [i, 0])), { maxWaitMs: 0 });
  expect(consumer.answers).toHaveLength(partitionCount);
  return consumer;
}

describe('followers', () => {
  test('idle partitions are not looked at, also while another partition is busy', async () => {
    const cluster = await idleCluster(50, [1, 2, 3]);
    const read = vi.spyOn(Partition.prototype, 'read');
    const shrink = vi.spyOn(Leadership.prototype, 'maybeShrinkIsr');
    const set = vi.spyOn(FetchSession.prototype, 'set');
    await cluster.run(10_000);
    expect([read, shrink, set].map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0]);
    for (let i = 0; i < 5; i++) {
      const produced = cluster.produce(cluster.get(1), ['a'], -1, 7);
      await cluster.until('it is acknowledged', () => produced.outcome === 'NONE', 100);
    }
    expect(new Set(read.mock.contexts.map(String))).toEqual(new Set(['t-7']));
    expect(new Set(set.mock.calls.map(([target]) => String(target)))).toEqual(new Set(['t-7']));
  });

  test('a follower that is cut off after a long rest leaves the ISR when its time is over, not before and not later', async () => {
    const cluster = await idleCluster(1, [1, 2]);
    await cluster.run(20_000);
    cluster.separate(1, 2);
    await cluster.run(1000);
    cluster.produce(cluster.get(1), ['a'], 1);
    // Its last fetch was 1,000 to 1,500 ms before the record. It may lag 3,000 ms, and the leader looks every 1,500.
    await cluster.run(1400);
    expect(cluster.get(1).partition().isr).toEqual([1, 2]);
    await cluster.run(2200);
    expect(cluster.get(1).partition().isr).toEqual([1]);
  });

  test('the time of a follower does not go on while it is silent', async () => {
    const cluster = await idleCluster(1, [1, 2]);
    cluster.separate(1, 2);
    await cluster.run(10_000);
    expect(cluster.get(1).partition().isr).toEqual([1, 2]);
    cluster.produce(cluster.get(1), ['a'], 1);
    await cluster.run(1600);
    expect(cluster.get(1).partition().isr).toEqual([1]);
  });

  test('a waiting follower hears of a new log start at once, and reports its own', async () => {
    const cluster = await idleCluster(1, [1, 2]);
    cluster.produce(cluster.get(1), ['a', 'b'], 1);
    await cluster.until(
      'the follower knows the high watermark',
      () => cluster.get(2).partition().log.highWatermark === 2,
    );
    await cluster.run(50);
    const leader = cluster.get(1).partition();
    leader.deleteRecords(2);
    await cluster.run(50);
    expect(leader.lowWatermark).toBe(2);
  });
});

describe('a consumer with a session', () => {
  test('gets a record when the high watermark has passed it, and nothing of the other partitions', async () => {
    const cluster = await idleCluster(20, [1, 2]);
    const consumer = restingConsumer(cluster.get(1), 20);
    const read = vi.spyOn(Partition.prototype, 'read');
    consumer.fetch({});
    cluster.produce(cluster.get(1), ['a'], 1, 3);
    await Promise.resolve();
    expect(consumer.answers).toBeUndefined();
    await cluster.run(50);
    expect(consumer.answers).toMatchObject([{ partitionIndex: 3, highWatermark: 1, records: [expect.anything()] }]);
    expect(new Set(read.mock.contexts.map(String))).toEqual(new Set(['t-3']));
  });

  test('gets partitions in the order of its session, and again until it has moved on', async () => {
    const cluster = await idleCluster(5, [1]);
    const consumer = restingConsumer(cluster.get(1), 5);
    const indexes = () => consumer.answers?.map(({ partitionIndex }) => partitionIndex);
    consumer.fetch({});
    for (const index of [4, 0, 2]) cluster.produce(cluster.get(1), ['a'], 1, index);
    await Promise.resolve();
    expect(indexes()).toEqual([0, 2, 4]);
    cluster.produce(cluster.get(1), ['a'], 1, 3);
    consumer.fetch({ 0: 1, 4: 1 });
    expect(indexes()).toEqual([3, 2]);
  });

  test('adds up the bytes of partitions that wake one after another', async () => {
    const cluster = await idleCluster(3, [1]);
    const consumer = restingConsumer(cluster.get(1), 3);
    consumer.fetch({}, { minBytes: 1500 });
    for (const index of [0, 1]) {
      expect(consumer.answers).toBeUndefined();
      cluster.produce(cluster.get(1), ['x'.repeat(1000)], 1, index);
      await cluster.run(10);
    }
    expect(consumer.answers).toHaveLength(2);
  });

  test('hears of a log start that retention has moved', async () => {
    const cluster = await idleCluster(1, [1]);
    const consumer = restingConsumer(cluster.get(1), 1);
    cluster.produce(cluster.get(1), ['a'], 1);
    consumer.fetch({ 0: 1 }, { maxWaitMs: 0 });
    cluster.get(1).partition().log.advanceLogStartOffset(1);
    consumer.fetch({}, { maxWaitMs: 0 });
    expect(consumer.answers).toMatchObject([{ logStartOffset: 1 }]);
  });

  test('stops waiting when the leader changes', async () => {
    const cluster = await idleCluster(1, [1, 2]);
    const consumer = restingConsumer(cluster.get(2), 1);
    consumer.fetch({});
    cluster.kill(1);
    await cluster.untilLed();
    await cluster.until('broker 2 leads', () => cluster.get(2).partition().isLeader);
    expect(consumer.answers).toMatchObject([{ errorCode: ErrorCode.FENCED_LEADER_EPOCH }]);
  });

  test('leaves nothing at the replica when its session ends', async () => {
    const cluster = await idleCluster(1, [1]);
    const consumer = restingConsumer(cluster.get(1), 1);
    const { idleConsumerFetches } = cluster.get(1).partition();
    expect(idleConsumerFetches.all).toHaveLength(1);
    consumer.fetch({}, { sessionEpoch: -1, maxWaitMs: 0 });
    expect(idleConsumerFetches.all).toEqual([]);
  });
});
