/** Goal: the cleaners keep tombstones and transaction markers until every replica has them, and remove them afterwards. */
import { dirname } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { fetchRequest } from '../../../../../src/common/protocol/messages/01-fetch.ts';
import { BatchBuilder, type BatchOptions } from '../../../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../../../src/common/records/control-record.ts';
import { BATCH_HEADER_SIZE, batchSizeBytes, MAGIC_AT } from '../../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../../src/common/records/record-cursor.ts';
import { operationBit } from '../../../../../src/common/security/acls/authorizer.ts';
import { logOperations } from '../../../../../src/server/broker/force/log-operations.ts';
import type { ReplicaHealth } from '../../../../../src/server/broker/partitions/replication/replica-reader.ts';
import { offsetFileName } from '../../../../../src/server/log/segments/log-files.ts';
import { compact } from '../../../../../src/services/test-api/force/cleanup.ts';
import { batchesOf } from '../../../../e2e/simulation/checks/committed-partition.ts';
import { keyAt } from '../../../../e2e/simulation/clients/simulated-record.ts';
import { markerOutcome } from '../../../../e2e/simulation/transactions/read-committed.ts';
import { CONTROLLER, ReplicaCluster, roundTrip } from './replica-cluster.ts';

/** Several rounds of the cleaner, and more than `delete.retention.ms`. */
const CLEANING_MS = 800;
const HELD = ['tombstone', 'aborted marker', 'committed marker', 'replaced', 'filler'];
const CLEAN = ['replaced', 'filler'];
const NOT_YET_COMPACTED = { cleanupPolicy: ['compact'], minCompactionLagMs: 3_600_000 } as const;

class CompactedCluster extends ReplicaCluster {
  /** Begins with a key and two open transactions on all replicas. */
  static async of(replicas: number[], properties = {}): Promise<CompactedCluster> {
    const cluster = new CompactedCluster({ properties: { 'log.cleaner.backoff.ms': '100', ...properties } });
    onTestFinished(() => cluster.close());
    cluster.logConfig = { cleanupPolicy: ['compact'], deleteRetentionMs: 100, minCleanableDirtyRatio: 0 };
    await cluster.withTopic([replicas]);
    await cluster.write('deleted', 'v');
    await cluster.write('aborted', 'v', { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    await cluster.write('replaced', 'v', { producerId: 2, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    await cluster.run(CLEANING_MS);
    return cluster;
  }

  async #append(batch: Buffer): Promise<void> {
    (await this.untilLed()).partition().append([batch], 1, { origin: 'coordinator' });
  }

  write(key: string, value: string | null, options: BatchOptions = {}): Promise<void> {
    const builder = new BatchBuilder();
    builder.append(this.clock.nowMs(), Buffer.from(key), value === null ? null : Buffer.from(value));
    return this.#append(builder.finish(options));
  }

  /** Makes the first three records obsolete, and gives these brokers enough passes to remove all their traces. */
  async deleteAndCompactOn(...ids: number[]): Promise<void> {
    await this.write('deleted', null);
    for (const producerId of [1, 2]) {
      const marker = { producerId, producerEpoch: 1, coordinatorEpoch: 0, isCommit: producerId === 2 };
      await this.#append(buildEndTransactionMarker(this.clock.nowMs(), marker));
    }
    await this.write('replaced', 'w');
    for (let pass = 0; pass < 3; pass++) await this.compactOn(...ids);
  }

  async compactOn(...ids: number[]): Promise<void> {
    await this.write('filler', 'v');
    const logs = ids.map((id) => this.get(id).partition().log);
    const { logEndOffset } = (await this.untilLed()).partition().log;
    await this.until('it is committed', () => logs.every((log) => log.highWatermark === logEndOffset));
    for (const log of logs) log.roll();
    await this.run(CLEANING_MS);
  }

  /** Runs the test API's `compact` with enough elapsed time for tombstones. */
  async forceCompaction(): Promise<void> {
    const brokers = this.alive.map(({ services, loader, replicaManager, logManager }) => ({
      operations: logOperations({ ...services, loader } as never, replicaManager, logManager, {
        countOf() {},
      } as never),
    }));
    const session = {
      clock: this.clock,
      target: { brokers: () => brokers },
      using: async (_: unknown, run: () => unknown) => run(),
    };
    let isDone = false;
    const compaction = compact(session as never, 't', CLEANING_MS).finally(() => {
      isDone = true;
    });
    await Promise.all([compaction, this.until('the compaction ends', () => isDone, 60_000)]);
  }

  /** Lets a broker ask the others for the first record. True when all have confirmed it. */
  async confirmOn(id: number, rounds = 3): Promise<boolean> {
    const { otherReplicas } = this.get(id).logManager.cleaner;
    const { log } = this.get(id).partition();
    for (let round = 0; round < rounds; round++) if (!otherReplicas.confirm(log, 1)) await this.run(CLEANING_MS);
    return otherReplicas.replicatedOffset(log) >= 1;
  }

  reassign(replicas: number[]): void {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas }] }];
    this.controller.response('alterPartitionReassignments', {
      timeoutMs: 10_000,
      allowReplicationFactorChange: true,
      topics,
    });
  }

  async untilCopied(id: number): Promise<void> {
    await this.until('it has records', () => (this.get(id).replicaManager.get('t', 0)?.log.logEndOffset ?? 0) >= 3);
  }

  recordsOn(id: number): string[] {
    const { log } = this.get(id).partition();
    const records: string[] = [];
    for (const [, bytes] of batchesOf(log, 0, log.logEndOffset)) {
      const outcome = markerOutcome(bytes);
      if (outcome !== undefined) records.push(`${outcome} marker`);
      else forEachRecord(bytes, (cursor) => records.push(cursor.valueLength < 0 ? 'tombstone' : keyAt(cursor)));
    }
    return records;
  }

  async expectNoRewrites(): Promise<void> {
    const swapCounts = () => this.alive.map(({ id }) => this.disk(id).swapCounts.get(`/simulated-${id}/t-0`) ?? 0);
    const before = swapCounts();
    expect(Math.max(...before)).toBeGreaterThan(0);
    await this.run(3 * CLEANING_MS);
    expect(swapCounts()).toEqual(before);
  }

  /** No record is written meanwhile. */
  async expectCleanOn(...ids: number[]): Promise<void> {
    await this.untilInSync(ids.length);
    await this.run(3 * CLEANING_MS);
    for (const id of ids) expect(this.recordsOn(id), `broker ${id}`).toEqual(CLEAN);
    await this.expectNoRewrites();
  }
}

const ONE_BATCH_PER_FETCH = { 'replica.fetch.max.bytes': '1' };

test.each([[[1]], [[1, 2, 3]]])('with the replicas %j present, tombstones and markers expire', async (ids) => {
  const cluster = await CompactedCluster.of(ids);
  await cluster.deleteAndCompactOn(...ids);
  for (const id of ids) expect(cluster.recordsOn(id)).toEqual(CLEAN);
});

test('they stay for an absent follower, across restarts and a leader change, and go when it is back', async () => {
  const cluster = await CompactedCluster.of([1, 2, 3]);
  cluster.kill(3);
  await cluster.deleteAndCompactOn(1, 2);
  for (const id of [1, 2]) {
    await cluster.compactOn(1, 2);
    cluster.kill(id);
    await cluster.untilInSync(1);
    cluster.start(id);
    await cluster.untilInSync(2);
    await cluster.run(CLEANING_MS);
    expect(cluster.recordsOn(id)).toEqual(HELD);
  }
  await cluster.expectNoRewrites();
  cluster.start(3);
  await cluster.expectCleanOn(1, 2, 3);
});

test.each([[[1]], [[1, 2]]])('they go when a reassignment to %j removes the absent replica', async (ids) => {
  const cluster = await CompactedCluster.of([...ids, 3]);
  cluster.kill(3);
  await cluster.deleteAndCompactOn(...ids);
  expect(cluster.recordsOn(1)).toEqual(HELD);
  cluster.reassign(ids);
  await cluster.expectCleanOn(...ids);
});

test('they stay for a lagging replica that stale metadata has in the ISR', async () => {
  const cluster = await CompactedCluster.of([1, 2, 3]);
  cluster.network.isolate(2, [CONTROLLER]);
  cluster.separate(1, 3);
  await cluster.deleteAndCompactOn(1, 2);
  expect(cluster.get(2).partition().isr).toContain(3);
  expect(cluster.recordsOn(2)).toEqual(HELD);
  await cluster.expectNoRewrites();
  cluster.heal();
  await cluster.expectCleanOn(1, 2, 3);
});

test('they go only when the other replicas have synced them', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.deleteAndCompactOn(1);
  expect(cluster.recordsOn(1)).toEqual(CLEAN);
  expect(cluster.get(2).partition().log.recoveryPoint).toBeGreaterThanOrEqual(6);
});

test('they stay for a new replica that stops halfway', async () => {
  const cluster = await CompactedCluster.of([1], ONE_BATCH_PER_FETCH);
  cluster.start(2);
  for (let i = 0; i < 5; i++) await cluster.write('deleted', 'v');
  await cluster.run(CLEANING_MS);
  cluster.reassign([1, 2]);
  await cluster.untilCopied(2);
  cluster.separate(1, 2);
  await cluster.deleteAndCompactOn(1);
  expect(cluster.recordsOn(1)).toEqual(HELD);
  cluster.heal();
  await cluster.expectCleanOn(1, 2);
});

test.each([false, true])('a new replica does not mix the logs of two leaders (restart: %s)', async (restarts) => {
  const cluster = await CompactedCluster.of([1, 2], ONE_BATCH_PER_FETCH);
  cluster.start(3);
  await cluster.deleteAndCompactOn(2);
  cluster.reassign([1, 2, 3]);
  await cluster.untilCopied(3);
  expect(cluster.recordsOn(3)).toEqual(['deleted', 'aborted', 'replaced']);
  cluster.kill(1);
  if (restarts) {
    cluster.kill(3);
    cluster.start(3);
  }
  await cluster.until('it is in sync', () => cluster.registration().isr.includes(3));
  await cluster.expectCleanOn(2, 3);
});

test.each(['a kill', 'a stop'])('a replica that has lost its tombstones after %s starts over', async (end) => {
  const cluster = await CompactedCluster.of([1, 2, 3]);
  const { log } = cluster.get(3).partition();
  log.roll();
  await cluster.deleteAndCompactOn(1, 2);
  expect([cluster.recordsOn(1), cluster.recordsOn(3)[0]]).toEqual([CLEAN, 'deleted']);
  if (end === 'a stop') cluster.get(3).logManager.close(1);
  else cluster.get(3).logManager.checkpoint();
  cluster.kill(3);
  await cluster.untilInSync(2);
  const disk = cluster.disk(3);
  for (const name of disk.list(log.directory))
    if (Number.parseInt(name, 10) >= 3) disk.remove(`${log.directory}/${name}`);
  cluster.start(3);
  await cluster.expectCleanOn(1, 2, 3);
});

test.each([1, 3])('broker %i, which is in the ISR, starts over when its tombstones are damaged', async (id) => {
  const cluster = await CompactedCluster.of([1, 2, 3]);
  const { log } = cluster.get(id).partition();
  const { position } = log.positionOf(log.logEndOffset);
  await cluster.deleteAndCompactOn(...[1, 2, 3].filter((other) => other !== id));
  const file = cluster.disk(id).open(`${log.directory}/${offsetFileName(0, '.log')}`, 'write');
  file.write([Buffer.alloc(MAGIC_AT + 1)], position);
  log.cleanable().segments[0]?.findBatch(log.logEndOffset);
  expect(log.corruptions).toMatchObject([{ kind: 'damaged', firstOffset: 3 }]);
  await cluster.until('the damage is gone', () => log.corruptions.length === 0);
  await cluster.expectCleanOn(1, 2, 3);
});

test('a rebuilt replica does not mix the logs of two leaders across a restart', async () => {
  const cluster = await CompactedCluster.of([1, 2, 3], ONE_BATCH_PER_FETCH);
  await cluster.deleteAndCompactOn(2);
  const { log } = cluster.get(3).partition();
  log.truncateFullyAndStartAt(0);
  cluster.get(3).logManager.checkpoint();
  cluster.kill(3);
  await cluster.untilInSync(2);
  cluster.start(3);
  await cluster.untilCopied(3);
  expect(cluster.recordsOn(3)).toEqual(['deleted', 'aborted', 'replaced']);
  cluster.kill(1);
  cluster.kill(3);
  cluster.start(3);
  await cluster.until('it is in sync', () => cluster.registration().isr.includes(3));
  expect(cluster.recordsOn(3)).toEqual(CLEAN);
  await cluster.run(CLEANING_MS);
  expect(cluster.disk(3).list(log.directory)).not.toContain('ottla-incomplete');
});

test('a new replica keeps its records until the next leader responds', async () => {
  const cluster = await CompactedCluster.of([1, 2], ONE_BATCH_PER_FETCH);
  cluster.start(3);
  await cluster.deleteAndCompactOn(2);
  cluster.reassign([1, 2, 3]);
  await cluster.untilCopied(3);
  cluster.separate(2, 3);
  cluster.kill(1);
  await cluster.until('it follows broker 2', () => cluster.get(3).partition().registration.leader === 2);
  await cluster.run(CLEANING_MS);
  expect(cluster.recordsOn(3)).toEqual(['deleted', 'aborted', 'replaced']);
  cluster.heal();
  await cluster.expectCleanOn(2, 3);
});

test('an idle cluster asks for no confirmations', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.deleteAndCompactOn(1, 2);
  await cluster.expectCleanOn(1, 2);
  const follower = cluster.get(2);
  expect(follower.received.splice(0)).not.toEqual([]);
  await cluster.run(CLEANING_MS);
  expect(follower.received).toEqual([]);
});

test('a confirmation comes only after a sync, and transfers no records', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  expect([await cluster.confirmOn(1, 1), await cluster.confirmOn(1, 1)]).toEqual([false, true]);
  expect(cluster.get(2).consumedBytes).toBe(0);
});

test.each([
  [false, CLEAN],
  [true, HELD],
])('a forced compaction with separated followers (%s) leaves %j', async (isSeparated, records) => {
  const cluster = await CompactedCluster.of([1, 2, 3], { 'log.cleaner.backoff.ms': '600000' });
  await cluster.deleteAndCompactOn();
  if (isSeparated) cluster.separate(2, 3);
  await cluster.forceCompaction();
  expect(cluster.recordsOn(2).includes('tombstone')).toBe(isSeparated);
  // A marker outlasts its records by two passes.
  await cluster.forceCompaction();
  expect(cluster.recordsOn(2)).toEqual(records);
});

test.each([
  ['CLUSTER_ACTION', true],
  ['DESCRIBE', false],
] as const)('a broker with only %s gets a confirmation: %s', async (operation, isConfirmed) => {
  const cluster = await CompactedCluster.of([1, 2]);
  cluster.get(2).permissions = { authorizedOperations: () => operationBit(operation), allowsAny: () => false };
  expect(await cluster.confirmOn(1)).toBe(isConfirmed);
});

test('a replica outside the ISR confirms nothing', async () => {
  const cluster = await CompactedCluster.of([1, 2, 3]);
  cluster.separate(1, 3);
  await cluster.compactOn(1);
  expect(await cluster.confirmOn(2)).toBe(false);
});

test('a replica in another leader epoch confirms nothing', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  cluster
    .get(2)
    .partition()
    .becomeFollower({ ...cluster.registration(), leaderEpoch: 9 });
  expect(await cluster.confirmOn(1)).toBe(false);
});

test('a tombstone at the replicated offset stays, also when that offset falls during a pass', async () => {
  const cluster = await CompactedCluster.of([1]);
  const nextOffsets: number[] = [];
  cluster.get(1).logManager.cleaner.otherReplicas = {
    replicatedOffset: () => nextOffsets.pop() ?? 3,
    confirm: () => false,
  };
  await cluster.deleteAndCompactOn(1);
  nextOffsets.push(100);
  await cluster.compactOn(1);
  expect([nextOffsets, cluster.recordsOn(1)]).toEqual([[], HELD]);
});

test.each([
  ['compact', {}, 0],
  ['delete', {}, 3],
  ['compact', { isr: [2, 3] }, 3],
  ['compact', { elr: [3] }, 3],
  ['compact', { lastKnownElr: [3] }, 3],
])('a rebuilt replica with the policy %s, a new leader and %j keeps %d records', async (policy, change, count) => {
  const cluster = await CompactedCluster.of([1, 2, 3], ONE_BATCH_PER_FETCH);
  cluster.get(3).partition().log.truncateFullyAndStartAt(0);
  cluster.kill(3);
  await cluster.deleteAndCompactOn();
  await cluster.untilInSync(2);
  if (policy === 'delete') cluster.logConfig = {};
  cluster.start(3);
  await cluster.untilCopied(3);
  const replica = cluster.get(3).partition();
  replica.becomeFollower({ ...replica.registration, leader: 2, ...change });
  replica.startOver();
  expect(cluster.recordsOn(3)).toHaveLength(count);
});

function damage(cluster: CompactedCluster, id: number, offset: number): void {
  const { log } = cluster.get(id).partition();
  const segment = log.cleanable().segments.findLast(({ baseOffset }) => baseOffset <= offset);
  const position = segment?.findBatch(offset)?.position ?? 0;
  cluster
    .disk(id)
    .open(segment?.path ?? '', 'write')
    .write([Buffer.alloc(MAGIC_AT + 1)], position);
  // The log notices damage only when it reads it.
  for (const scanner = segment?.scan(0, 'headers'); scanner?.next(););
}

test('a damaged replica is not emptied while its leader adds it to the ISR', async () => {
  const cluster = await CompactedCluster.of([1, 2], ONE_BATCH_PER_FETCH);
  await cluster.deleteAndCompactOn(1);
  cluster.separate(1, 2);
  await cluster.write('filler', 'v');
  await cluster.until('it knows that it is out of sync', () => !cluster.get(2).partition().isr.includes(2));
  cluster.heal();
  await cluster.until('it is back in the ISR', () => cluster.registration().isr.includes(2));
  cluster.network.isolate(2, [CONTROLLER]);
  const replica = cluster.get(2).partition();
  const { logEndOffset } = replica.log;
  expect(replica.isr).toEqual([1]);
  damage(cluster, 2, 3);
  await cluster.run(20);
  await cluster.write('filler', 'v');
  const stopMs = cluster.clock.monotonicMs() + 500;
  await cluster.until(
    'it is emptied or waits',
    () => replica.log.logEndOffset === 0 || cluster.clock.monotonicMs() > stopMs,
  );
  cluster.kill(1);
  cluster.heal();
  await cluster.until('it has lost its leader', () => replica.registration.leader !== 1);
  await cluster.run(CLEANING_MS);
  cluster.start(1);
  await cluster.untilInSync(2);
  expect(cluster.get(1).partition().log.logEndOffset).toBeGreaterThanOrEqual(logEndOffset);
  expect(cluster.recordsOn(1)).toEqual(expect.arrayContaining(CLEAN));
});

test.each([
  [{}, 1],
  [{ elr: [2] }, 3],
])('a follower outside the ISR with a gap and %j has the log end offset %i', async (change, logEndOffset) => {
  const cluster = new ReplicaCluster();
  onTestFinished(() => cluster.close());
  await cluster.withTopic([[1, 2]]);
  const { log } = cluster.get(2).partition();
  for (const value of ['a', 'b', 'c']) {
    log.roll();
    const produced = cluster.produce(await cluster.untilLed(), [value]);
    await cluster.until('it is acknowledged', () => produced.outcome === 'NONE');
  }
  cluster.kill(2);
  cluster.kill(1);
  cluster.disk(2).remove(`${log.directory}/${offsetFileName(1, '.log')}`);
  await cluster.until('it has no leader', () => cluster.registration().leader < 0);
  cluster.start(2);
  await cluster.until('it is loaded', () => cluster.get(2).replicaManager.get('t', 0) !== undefined);
  const replica = cluster.get(2).partition();
  expect(replica.log.corruptions).toMatchObject([{ kind: 'missing', firstOffset: 1 }]);
  replica.becomeFollower({ ...replica.registration, leader: 1, leaderEpoch: 99, isr: [1], elr: [], ...change });
  expect(replica.log.logEndOffset).toBe(logEndOffset);
  // It may have fetched in this epoch, so the leader may be adding it to the ISR.
  replica.becomeFollower({ ...replica.registration, elr: [] });
  expect(replica.log.logEndOffset).toBe(logEndOffset);
});

test('a damaged replica keeps its records until it knows that it has left the ISR', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.deleteAndCompactOn(1);
  cluster.network.isolate(2, [CONTROLLER]);
  damage(cluster, 2, 3);
  await cluster.run(CLEANING_MS);
  expect(cluster.get(2).partition().log.corruptions).toHaveLength(1);
  cluster.heal();
  await cluster.until('the damage is gone', () => cluster.get(2).partition().log.corruptions.length === 0);
});

test('a replica is rebuilt twice from the same leader', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  const { log } = cluster.get(2).partition();
  for (let round = 0; round < 2; round++) {
    const { logEndOffset } = log;
    await cluster.deleteAndCompactOn(1);
    damage(cluster, 2, logEndOffset);
    await cluster.until('the damage is gone', () => log.corruptions.length === 0);
    await cluster.expectCleanOn(1, 2);
  }
});

test('a replica stays in the ISR when another one has the same bytes as its damaged range', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  const { partitionEpoch } = cluster.registration();
  damage(cluster, 2, 1);
  expect(cluster.get(2).partition().log.corruptions).toHaveLength(1);
  await cluster.run(CLEANING_MS);
  expect(cluster.recordsOn(2)).toEqual(['deleted', 'aborted', 'replaced']);
  expect(cluster.registration().partitionEpoch).toBe(partitionEpoch);
});

test('two damaged replicas that are compacted differently repair each other', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.write('precious', 'v');
  await cluster.deleteAndCompactOn(1);
  damage(cluster, 1, 3);
  damage(cluster, 2, 8);
  const logs = [1, 2].map((id) => cluster.get(id).partition().log);
  await cluster.until('both are repaired', () => logs.every((log) => log.corruptions.length === 0), 100_000);
  await cluster.untilInSync(2);
  for (const id of [1, 2]) expect(cluster.recordsOn(id)).toContain('precious');
});

test('a replica that has lost its end keeps the only good copy of a record', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.write('precious', 'v');
  await cluster.compactOn(1, 2);
  await cluster.write('tail', 'v');
  await cluster.run(CLEANING_MS);
  const { directory, segmentBaseOffsets } = cluster.get(2).partition().log;
  cluster.get(2).logManager.checkpoint();
  cluster.kill(2);
  await cluster.untilInSync(1);
  cluster
    .disk(2)
    .open(`${directory}/${offsetFileName(segmentBaseOffsets.at(-1) ?? 0, '.log')}`, 'write')
    .truncate(0);
  damage(cluster, 1, 3);
  cluster.start(2);
  const { log } = cluster.get(1).partition();
  await cluster.until('the leader is repaired', () => log.corruptions.length === 0, 100_000);
  await cluster.untilInSync(2);
  for (const id of [1, 2]) expect(cluster.recordsOn(id)).toEqual(expect.arrayContaining(['precious', 'tail']));
});

test('a leader that has lost its last segment after a clean stop leaves the partition to its follower', async () => {
  const cluster = new ReplicaCluster();
  onTestFinished(() => cluster.close());
  await cluster.withTopic([[1, 2]]);
  const { log } = cluster.get(1).partition();
  for (const value of ['a', 'b']) {
    log.roll();
    const produced = cluster.produce(await cluster.untilLed(), [value]);
    await cluster.until('it is acknowledged', () => produced.outcome === 'NONE');
  }
  cluster.kill(2);
  await cluster.untilInSync(1);
  cluster.get(1).logManager.close(1);
  cluster.kill(1);
  for (const suffix of ['.log', '.index', '.timeindex'])
    cluster.disk(1).remove(`${log.directory}/${offsetFileName(1, suffix)}`);
  cluster.start(1, 2);
  expect((await cluster.untilLed()).id).toBe(2);
});

test.each([2, 1])('a repair brings no deleted key back after compaction on broker %i was turned off', async (id) => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.deleteAndCompactOn(id);
  // Only the metadata tell a replica that was never compacted itself.
  cluster.wasCompacted = id === 1;
  cluster.get(2).partition().log.roll();
  const { log } = cluster.get(2).partition();
  for (const { logManager } of cluster.alive)
    for (const each of logManager.logs()) each.updateConfig({ ...each.config, cleanupPolicy: ['delete'] });
  cluster.logConfig = {};
  const { partitionEpoch } = cluster.registration();
  damage(cluster, 2, 0);
  await cluster.until('the damage is gone', () => log.corruptions.length === 0);
  await cluster.until('it was rebuilt', () => cluster.registration().partitionEpoch > partitionEpoch);
  await cluster.untilInSync(2);
  expect(cluster.recordsOn(2)).toEqual(cluster.recordsOn(1));
});

test('a compacted replica with damage above its high watermark misses no tombstone', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.deleteAndCompactOn(1);
  const { directory } = cluster.get(2).partition().log;
  cluster.kill(2);
  await cluster.untilInSync(1);
  for (const name of ['replication', 'recovery-point'])
    cluster.disk(2).remove(`${dirname(directory)}/${name}-offset-checkpoint`);
  const path = `${directory}/${offsetFileName(0, '.log')}`;
  cluster.disk(2).flipBit(path, batchSizeBytes(cluster.disk(2).readFile(path), 0) + BATCH_HEADER_SIZE, 0);
  cluster.start(2);
  await cluster.untilInSync(2);
  expect(cluster.recordsOn(2)).toEqual(CLEAN);
});

test.each([{}, NOT_YET_COMPACTED])(
  'stray bytes between two segments are removed while idle, with %j',
  async (config) => {
    const cluster = new CompactedCluster();
    onTestFinished(() => cluster.close());
    cluster.logConfig = config;
    await cluster.withTopic([[1, 2]]);
    await cluster.write('a', 'v');
    await cluster.run(CLEANING_MS);
    const { log } = cluster.get(2).partition();
    log.roll();
    cluster.get(2).logManager.close(1);
    cluster.kill(2);
    await cluster.untilInSync(1);
    const path = `${log.directory}/${offsetFileName(0, '.log')}`;
    const bytes = cluster.disk(2).readFile(path);
    cluster.disk(2).writeFileAtomically(path, Buffer.concat([bytes, Buffer.alloc(50, 1)]));
    cluster.start(2);
    await cluster.untilInSync(2);
    await cluster.until('they are gone', () => cluster.disk(2).fileSizeBytes(path) === bytes.length);
    expect(cluster.story.join()).not.toContain('the replica is incomplete');
  },
);

/** Kills a broker, and empties the segment of its log that has `offset`. */
function killAndLoseSegment(cluster: CompactedCluster, id: number, offset: number): void {
  const { logManager } = cluster.get(id);
  const { directory, segmentBaseOffsets } = cluster.get(id).partition().log;
  logManager.checkpoint();
  cluster.kill(id);
  const baseOffset = segmentBaseOffsets.findLast((each) => each <= offset) ?? 0;
  cluster
    .disk(id)
    .open(`${directory}/${offsetFileName(baseOffset, '.log')}`, 'write')
    .truncate(0);
}

test('a replica keeps the only copy of a segment that its leader has lost', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  for (const key of ['precious', 'tail']) {
    await cluster.compactOn(1, 2);
    await cluster.write(key, 'v');
  }
  await cluster.run(CLEANING_MS);
  killAndLoseSegment(cluster, 2, Infinity);
  await cluster.untilInSync(1);
  killAndLoseSegment(cluster, 1, 4);
  cluster.start(1);
  expect((await cluster.untilLed()).partition().log.corruptions).toMatchObject([{ kind: 'missing' }]);
  cluster.start(2);
  await cluster.untilInSync(2);
  expect(cluster.recordsOn(2)).toContain('precious');
  await cluster.until('the leader is repaired', () => cluster.get(1).partition().log.corruptions.length === 0, 100_000);
  await cluster.untilInSync(2);
  for (const id of [1, 2]) expect(cluster.recordsOn(id)).toEqual(expect.arrayContaining(['precious', 'tail']));
});

/** Returns a function that lets the repair begin. */
function damageWithoutRepair(cluster: CompactedCluster, id: number, offset: number): () => void {
  const { repair } = cluster.get(id).replicaManager.replication;
  const maybeRepair = vi.spyOn(repair, 'maybeRepair').mockReturnValue();
  damage(cluster, id, offset);
  return () => {
    maybeRepair.mockRestore();
    repair.maybeRepair(cluster.get(id).partition());
  };
}

test('a damaged replica takes no records from a damaged leader while a third one is whole', async () => {
  const cluster = await CompactedCluster.of([1, 2, 3]);
  await cluster.deleteAndCompactOn(1);
  await cluster.write('tail', 'v');
  await cluster.run(CLEANING_MS);
  const repairLeader = damageWithoutRepair(cluster, 1, 10);
  damage(cluster, 2, 3);
  await cluster.run(CLEANING_MS);
  repairLeader();
  const logs = [1, 2].map((id) => cluster.get(id).partition().log);
  await cluster.until('both are repaired', () => logs.every((log) => log.corruptions.length === 0), 100_000);
  await cluster.untilInSync(3);
  const records = cluster.recordsOn(2);
  expect(records.includes('deleted')).toBe(records.includes('tombstone'));
});

test('a replica that has lost a tombstone waits for the repair of its leader by a third one', async () => {
  const cluster = await CompactedCluster.of([1, 2, 3]);
  cluster.get(2).logManager.cleaner.remove(cluster.get(2).partition().log);
  cluster.get(2).partition().log.roll();
  await cluster.deleteAndCompactOn(1, 3);
  await cluster.write('tail', 'v');
  await cluster.run(CLEANING_MS);
  expect(cluster.recordsOn(1)).toEqual([...CLEAN, 'tail']);
  killAndLoseSegment(cluster, 2, Infinity);
  await cluster.untilInSync(2);
  const repairLeader = damageWithoutRepair(cluster, 1, 0);
  cluster.start(2);
  await cluster.run(5000);
  repairLeader();
  await cluster.untilInSync(3);
  expect(cluster.recordsOn(2)).not.toContain('deleted');
});

test('a compacted replica with a gap follows its leader when its full disk has space again', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  for (let round = 0; round < 2; round++) await cluster.compactOn(1, 2);
  killAndLoseSegment(cluster, 2, 0);
  await cluster.untilInSync(1);
  cluster.start(2);
  cluster.disk(2).failure = 'ENOSPC';
  cluster.disk(2).faultyPath = '/simulated-2/t-0';
  await cluster.until('it is loaded', () => cluster.get(2).replicaManager.get('t', 0) !== undefined);
  expect(cluster.get(2).partition().log.corruptions).toMatchObject([{ kind: 'missing' }]);
  await cluster.run(CLEANING_MS);
  cluster.disk(2).failure = undefined;
  await cluster.untilInSync(2);
});

test.each([
  [
    [1, 2],
    [1, 2],
  ],
  [[1, 2, 3], [3]],
])('of the replicas %j, two have lost their last segment after a clean stop: one of %j leads', async (ids, leaders) => {
  const cluster = new CompactedCluster();
  onTestFinished(() => cluster.close());
  cluster.logConfig = NOT_YET_COMPACTED;
  await cluster.withTopic([ids]);
  for (const value of ['a', 'b']) {
    for (const id of ids) cluster.get(id).partition().log.roll();
    await cluster.write(value, 'v');
    await cluster.run(CLEANING_MS);
  }
  for (const id of ids.toReversed()) {
    await cluster.untilInSync(id);
    cluster.get(id).logManager.close(1);
    cluster.kill(id);
  }
  for (const id of [1, 2])
    cluster
      .disk(id)
      .open(`/simulated-${id}/t-0/${offsetFileName(1, '.log')}`, 'write')
      .truncate(0);
  cluster.start(...ids);
  expect(leaders).toContain((await cluster.untilLed()).id);
});

test('a replica keeps the only good copy of a record whose bytes have changed on its leader', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.compactOn(1, 2);
  await cluster.write('tail', 'v');
  await cluster.run(CLEANING_MS);
  killAndLoseSegment(cluster, 2, Infinity);
  await cluster.untilInSync(1);
  cluster.disk(1).flipBit(`/simulated-1/t-0/${offsetFileName(0, '.log')}`, BATCH_HEADER_SIZE + 8, 0);
  cluster.start(2);
  await cluster.untilInSync(2);
  expect(cluster.recordsOn(2)).toContain('deleted');
});

test('a replica keeps the only good copy of a record above the high watermark of a restarted leader', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.compactOn(1, 2);
  await cluster.write('tail', 'v');
  await cluster.run(CLEANING_MS);
  killAndLoseSegment(cluster, 2, Infinity);
  await cluster.untilInSync(1);
  cluster.get(1).logManager.checkpoint();
  cluster.kill(1);
  cluster.disk(1).remove('/simulated-1/replication-offset-checkpoint');
  cluster.disk(1).flipBit(`/simulated-1/t-0/${offsetFileName(0, '.log')}`, BATCH_HEADER_SIZE + 8, 0);
  cluster.minInsyncReplicas = 2;
  cluster.start(1);
  expect((await cluster.untilLed()).partition().log.highWatermark).toBe(0);
  cluster.start(2);
  await cluster.run(5000);
  expect(cluster.recordsOn(2)).toContain('deleted');
});

test('a replica with a gap still starts over when compaction is turned off before its cleaner has run', async () => {
  const cluster = new CompactedCluster();
  onTestFinished(() => cluster.close());
  cluster.logConfig = NOT_YET_COMPACTED;
  await cluster.withTopic([[1, 2]]);
  for (let round = 0; round < 2; round++) await cluster.compactOn(2);
  killAndLoseSegment(cluster, 2, 0);
  await cluster.untilInSync(1);
  cluster.start(2);
  await cluster.until('it is loaded', () => cluster.get(2).replicaManager.get('t', 0) !== undefined);
  const replica = cluster.get(2).partition();
  replica.log.updateConfig({ ...replica.log.config, cleanupPolicy: ['delete'] });
  expect(replica.prepareFetch()).toBe(false);
});

test('a damaged replica waits while the health of its source is unknown', async () => {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.deleteAndCompactOn(1);
  vi.spyOn(cluster.get(1).partition(), 'offsetForTimestamp').mockImplementation(() => {
    throw new Error('no offset');
  });
  damage(cluster, 2, 3);
  await cluster.run(CLEANING_MS);
  expect(cluster.get(2).partition().log.corruptions).toHaveLength(1);
});

/** A cluster whose broker 2 has just started without its newest segment. */
async function withLostEnd(): Promise<CompactedCluster> {
  const cluster = await CompactedCluster.of([1, 2]);
  await cluster.compactOn(1, 2);
  await cluster.write('tail', 'v');
  await cluster.run(CLEANING_MS);
  killAndLoseSegment(cluster, 2, Infinity);
  await cluster.untilInSync(1);
  cluster.start(2);
  return cluster;
}

test('an incomplete replica does not take a rejected read for damage of its leader', async () => {
  const cluster = await withLostEnd();
  const operations = operationBit('CLUSTER_ACTION') | operationBit('DESCRIBE');
  cluster.get(1).permissions = { authorizedOperations: () => operations, allowsAny: () => false };
  await cluster.run(3 * CLEANING_MS);
  expect(cluster.get(2).partition().prepareFetch()).toBe(false);
});

test('an incomplete replica keeps its records when the leader that it has checked is gone', async () => {
  const cluster = await withLostEnd();
  const answers: ((health: ReplicaHealth) => void)[] = [];
  const { repair } = cluster.get(2).replicaManager.replication;
  vi.spyOn(repair, 'checkLeader').mockImplementation((_, done) => void answers.push(done));
  await cluster.until('it checks its leader', () => answers.length > 0);
  cluster.kill(1);
  await cluster.until('it has no leader', () => cluster.get(2).partition().registration.leader < 0);
  answers[0]?.('whole');
  expect(cluster.recordsOn(2)).toContain('deleted');
});

test.each([
  ['CLUSTER_ACTION', -2, true],
  ['CLUSTER_ACTION', -1, false],
  ['DESCRIBE', -2, false],
] as const)('a repair with %s and replica id %i reads uncommitted records: %s', async (operation, replicaId, reads) => {
  const cluster = await CompactedCluster.of([1, 2]);
  cluster.kill(2);
  await cluster.write('uncommitted', 'v');
  const leader = cluster.get(1);
  const operations = operationBit(operation) | operationBit('READ');
  leader.permissions = { authorizedOperations: () => operations, allowsAny: () => false };
  const partitions = [{ partition: 0, fetchOffset: 3, partitionMaxBytes: 1000 }];
  const request = { replicaState: { replicaId }, topics: [{ topicId: leader.partition().topicId, partitions }] };
  const results: boolean[] = [];
  leader.fetch(
    roundTrip(fetchRequest, 18, request),
    ({ responses }) => results.push((responses?.[0]?.partitions?.[0]?.records?.length ?? 0) > 0),
    'broker-2-repair',
  );
  await cluster.until('it responds', () => results.length > 0);
  expect(results).toEqual([reads]);
});
