/**
 * Goal: records that a disk has damaged are restored from another in-sync replica, on leaders and on followers. Until then
 * a read of them fails. When no other replica has them, the log continues without them.
 */
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { KafkaError } from '../../../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../../../src/common/base/logger.ts';
import { buildEndTransactionMarker } from '../../../../../src/common/records/control-record.ts';
import * as recordBatch from '../../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../../src/common/records/record-cursor.ts';
import { CoordinatorHost } from '../../../../../src/server/broker/partitions/coordinator-host.ts';
import { batchOf } from '../../../../support/batches.ts';
import { ReplicaCluster } from './replica-cluster.ts';

const clusters: ReplicaCluster[] = [];
afterEach(() => {
  for (const cluster of clusters.splice(0)) cluster.close();
});

const VALUES = [...'abcdefg'];

/** A cluster whose replicas have the given batches on disk, by default one batch for each of the VALUES. */
async function clusterWithRecords(
  replicas: number[],
  batches: readonly string[][] = VALUES.map((value) => [value]),
): Promise<ReplicaCluster> {
  const cluster = new ReplicaCluster();
  clusters.push(cluster);
  // Two batches per segment: the damage lies in an old segment, which a start does not check.
  cluster.logConfig = { segmentBytes: 200 };
  await cluster.withTopic([replicas]);
  const leader = await cluster.untilLed();
  for (const values of batches) {
    const produced = cluster.produce(leader, values);
    await cluster.until('it is acknowledged', () => produced.outcome === 'NONE');
  }
  await cluster.run(1000);
  for (const { logManager } of cluster.alive) {
    for (const log of logManager.logs()) log.flush();
    logManager.checkpoint();
  }
  return cluster;
}

/** Overwrites a part of the batch at offset 2, the first of its segment. */
function damage(cluster: ReplicaCluster, id: number, bytesFromStart: number, bytes: Buffer): void {
  const file = cluster.disk(id).open(`/simulated-${id}/t-0/00000000000000000002.log`, 'write');
  file.write([bytes], bytesFromStart);
  file.close();
}

async function untilBack(cluster: ReplicaCluster, id: number): Promise<void> {
  await cluster.until('it is a replica again', () => cluster.get(id).replicaManager.get('t', 0) !== undefined);
  await cluster.run(1000);
  await cluster.untilInSync(2);
}

const A_RECORD = recordBatch.BATCH_HEADER_SIZE + 8;
const DAMAGE = [
  { what: 'a record', bytesFromStart: A_RECORD, bytes: Buffer.from([0xff]) },
  { what: 'the length of a batch', bytesFromStart: 8, bytes: Buffer.from([0x7f, 0, 0, 0]) },
  { what: 'a whole batch and more', bytesFromStart: 0, bytes: Buffer.alloc(100) },
];

test.each(DAMAGE)('a leader restores $what from a follower', async ({ bytesFromStart, bytes }) => {
  const cluster = await clusterWithRecords([1, 2]);
  cluster.kill(1);
  damage(cluster, 1, bytesFromStart, bytes);
  cluster.start(1);
  await untilBack(cluster, 1);
  cluster.kill(2);
  await cluster.until('broker 1 leads', () => cluster.leader()?.id === 1);
  const leader = cluster.get(1);
  expect(() => leader.values()).toThrow(/damaged|CORRUPT/i);
  cluster.start(2);
  await cluster.until('the damage is repaired', () => leader.partition().log.corruptions.length === 0, 120_000);
  expect(leader.values()).toEqual(VALUES);
  cluster.kill(1);
  cluster.start(1);
  await untilBack(cluster, 1);
  expect(cluster.get(1).values()).toEqual(VALUES);
});

test.each(DAMAGE)('a follower restores $what from its leader and stays in sync', async ({ bytesFromStart, bytes }) => {
  const cluster = await clusterWithRecords([1, 2]);
  cluster.kill(2);
  damage(cluster, 2, bytesFromStart, bytes);
  cluster.start(2);
  await untilBack(cluster, 2);
  const follower = cluster.get(2);
  expect(() => follower.values()).toThrow(/damaged|CORRUPT/i);
  await cluster.until('the damage is repaired', () => follower.partition().log.corruptions.length === 0);
  expect(follower.values()).toEqual(VALUES);
  expect(cluster.registration().isr).toEqual([1, 2]);
});

test.each([1, 2])('broker %i restores a missing middle segment, and forgets the damage', async (id) => {
  const cluster = await clusterWithRecords([1, 2]);
  cluster.kill(id);
  for (const suffix of ['log', 'index', 'timeindex', 'snapshot'])
    cluster.disk(id).remove(`/simulated-${id}/t-0/00000000000000000002.${suffix}`);
  cluster.start(id);
  await untilBack(cluster, id);
  await cluster.until('the damage is repaired', () => cluster.get(id).logManager.corruptionRegistry.all.length === 0);
  expect(cluster.get(id).values()).toEqual(VALUES);
});

// Found by the simulation: the fetch started at the first offset of the batch, which no replica has any more.
test('a damaged batch is restored even when its first records were deleted', async () => {
  const cluster = await clusterWithRecords([1, 2], [['a'], ['b'], ['c', 'd'], ['e'], ['f'], ['g']]);
  cluster.get(1).partition().deleteRecords(3);
  await cluster.until('it is deleted', () => cluster.get(2).partition().log.logStartOffset === 3);
  for (const { logManager } of cluster.alive) logManager.checkpoint();
  cluster.kill(2);
  damage(cluster, 2, A_RECORD, Buffer.from([0xff]));
  cluster.start(2);
  await untilBack(cluster, 2);
  const { log } = cluster.get(2).partition();
  await cluster.until('the damage is repaired', () => log.corruptions.length === 0);
  expect(log.read(3, 1000, 7, true).sizeBytes).toBeGreaterThan(0);
});

// Found by the simulation: a leader that was down when the records were deleted asked for them without end.
test('damaged records are deleted when the other replica has deleted them', async () => {
  const cluster = await clusterWithRecords([1, 2]);
  cluster.kill(1);
  damage(cluster, 1, A_RECORD, Buffer.from([0xff]));
  await cluster.until('broker 2 leads', () => cluster.leader()?.id === 2);
  cluster.start(1);
  await untilBack(cluster, 1);
  const follower = cluster.get(1).partition();
  // A follower learns about the deletion a little later; this one becomes the leader before that.
  cluster.get(2).partition().log.advanceLogStartOffset(5);
  cluster.get(2).logManager.checkpoint();
  cluster.kill(2);
  await cluster.until('broker 1 leads', () => cluster.leader()?.id === 1);
  expect(follower.log.logStartOffset).toBe(0);
  expect(() => cluster.get(1).values()).toThrow(/damaged|CORRUPT/i);
  cluster.start(2);
  await cluster.until('it follows', () => follower.log.logStartOffset === 5, 120_000);
  expect(cluster.get(1).values()).toEqual(VALUES.slice(5));
});

test('a single replica serves its undamaged records and rejects the damaged ones', async () => {
  const cluster = await clusterWithRecords([1]);
  cluster.kill(1);
  damage(cluster, 1, A_RECORD, Buffer.from([0xff]));
  cluster.start(1);
  const leader = await cluster.untilLed();
  await cluster.run(120_000);
  const { log } = leader.partition();
  const read = (offset: number) => log.read(offset, 1000, log.logEndOffset, true);
  expect(read(0).nextOffset).toBe(2);
  expect(() => read(2)).toThrow(/offset/);
  expect([read(3).nextOffset, log.logEndOffset]).toEqual([4, 7]);
});

test.each([
  { what: 'waits for the repair of its records', isOtherBack: true, expected: 'abcdefg' },
  { what: 'skips damaged records in the end when no replica restores them', isOtherBack: false, expected: 'abdefg' },
])('a coordinator $what', async ({ isOtherBack, expected }) => {
  const cluster = await clusterWithRecords([1, 2]);
  cluster.kill(1);
  damage(cluster, 1, A_RECORD, Buffer.from([0xff]));
  cluster.start(1);
  await untilBack(cluster, 1);
  cluster.kill(2);
  await cluster.until('broker 1 leads', () => cluster.leader()?.id === 1);
  const leader = cluster.get(1);
  const values: unknown[] = [];
  const loader = {
    isActive: true,
    replayBatches: (batches: Buffer) => forEachRecord(batches, (cursor) => values.push(cursor.value())),
    skipCorruptRange: vi.fn(),
    finish: vi.fn(),
    fail: vi.fn(),
  };
  const host = new CoordinatorHost({
    clock: leader.clock,
    logger: silentLogger,
    replicaManager: leader.replicaManager,
    corruptionRegistry: leader.logManager.corruptionRegistry,
    coordinatorPartitions: { countOf: () => 1 },
  });
  host.add('t', { onElection: () => loader, onResignation: vi.fn(), shutdown: vi.fn(), onTransactionMarker: vi.fn() });
  host.leadershipChanged(leader.partition(), true);
  if (isOtherBack) cluster.start(2);
  await cluster.until('it has loaded', () => loader.finish.mock.calls.length > 0, 130_000);
  expect(values.join('').replace(/[<>]/g, '')).toBe(expected);
});

// Found by the simulation. librdkafka's idempotent producer treats OUT_OF_ORDER_SEQUENCE_NUMBER as fatal.
describe("a leader that cannot read a producer's last batch", () => {
  /** Broker 1 leads alone. Offset 2, the second batch of producer 7, is damaged. Producer 8 has written after it. */
  async function damagedLeader(replicas: number[]) {
    const cluster = await clusterWithRecords(replicas, [['a']]);
    const write = (producerId: number, baseSequence: number, producerEpoch = 0) => {
      const batch = batchOf(['<<b>>'], { producerId, producerEpoch, baseSequence }, cluster.clock.nowMs());
      try {
        return cluster.get(1).partition().append([batch], 1, {}).baseOffset;
      } catch (error) {
        return (error as KafkaError).errorName;
      }
    };
    expect([write(7, 0), write(7, 1), write(8, 0, 1), write(8, 1, 1)]).toEqual([1, 2, 3, 4]);
    await cluster.run(1000);
    for (const id of replicas.toReversed()) {
      cluster.get(id).partition().log.flush();
      cluster.get(id).logManager.checkpoint();
      cluster.kill(id);
      if (id !== 1) await cluster.until('it has left the ISR', () => cluster.registration().isr.length === 1);
    }
    damage(cluster, 1, A_RECORD, Buffer.from([0xff]));
    cluster.disk(1).remove('/simulated-1/t-0/00000000000000000004.snapshot');
    cluster.start(1);
    const { log } = (await cluster.untilLed()).partition();
    expect(log.corruptions).toMatchObject([{ firstOffset: 2, nextOffset: 3 }]);
    return { cluster, log, write };
  }

  test('lets the producer retry its next batch until the repair', async () => {
    const { cluster, log, write } = await damagedLeader([1, 2]);
    expect([write(7, 2), write(7, 3)]).toEqual(['NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER']);
    cluster.start(2);
    await cluster.until('the damage is repaired', () => log.corruptions.length === 0, 120_000);
    expect([write(7, 3), write(7, 2)]).toEqual(['OUT_OF_ORDER_SEQUENCE_NUMBER', 5]);
  });

  test('keeps the errors that the damage does not explain', async () => {
    const { write } = await damagedLeader([1, 2]);
    expect([write(8, 3, 1), write(7, 2, -1)]).toEqual(['OUT_OF_ORDER_SEQUENCE_NUMBER', 'INVALID_PRODUCER_EPOCH']);
  });

  test('keeps the error of a producer that has written before and after the damage', async () => {
    const { log, write } = await damagedLeader([1, 2]);
    // The sequence 1 is in the damaged batch, and a resent copy follows it.
    expect([write(7, 1), log.corruptions.length]).toEqual([5, 1]);
    expect(write(7, 3)).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  });

  // A marker with a new epoch clears the producer's batches, so nothing shows where its last one is.
  test('lets a producer without a known batch retry', async () => {
    const { cluster, log, write } = await damagedLeader([1, 2]);
    const marker = { isCommit: true, producerId: 7, producerEpoch: 1, coordinatorEpoch: 0 };
    const { leaderEpoch } = cluster.get(1).partition();
    log.appendAsLeader(buildEndTransactionMarker(cluster.clock.nowMs(), marker), leaderEpoch, {
      origin: 'coordinator',
    });
    expect(write(7, 1, 1)).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test('does not let it wait when there is no other replica', async () => {
    const { write } = await damagedLeader([1]);
    expect(write(7, 2)).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  });

  test('does not let it wait for records that were deleted', async () => {
    const { log, write } = await damagedLeader([1, 2]);
    log.advanceLogStartOffset(3);
    expect(write(7, 2)).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  });
});
