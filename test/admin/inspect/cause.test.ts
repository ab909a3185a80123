/** Goal: each state of a cluster that stops some work is named, and a state that does not concern the work is not. */
import { expect, test } from 'vitest';
import type { ClusterProbe } from '../../../src/admin/inspect/problems/probe.ts';
import { findBlockingCause } from '../../../src/admin/inspect/problems/reasons.ts';
import { OperationWait, type WaitSubject } from '../../../src/client/waits.ts';
import { unresponsivePeerError } from '../../../src/common/network/connection.ts';
import { disconnectError, namedError } from '../../../src/common/network/errors.ts';
import type { ErrorName } from '../../../src/common/protocol/error-codes.ts';

interface Scenario {
  readonly frozen?: readonly number[];
  readonly fenced?: readonly number[];
  /** The fenced brokers that answer. */
  readonly running?: readonly number[];
  readonly leader?: number;
  readonly isr?: readonly number[];
  readonly topic?: string;
  readonly fullDiskOf?: number;
  readonly hasNoController?: boolean;
  readonly roles?: string;
  readonly offsetsFactor?: number;
}

const IDS = [1, 2, 3];
const nodeOf = (id: number) => ({ id, host: 'kafka', port: 9000 + id, rack: null });

/** Three nodes with both roles, and one partition that needs two replicas in sync. */
function surveyOf(scenario: Scenario): ClusterProbe {
  const { frozen = [], fenced = [], leader = 1, isr = IDS, topic = 'orders', roles = 'broker,controller' } = scenario;
  const configs = new Map([
    ['process.roles', roles],
    ['controller.quorum.voters', '1@a:1,2@b:1,3@c:1'],
    ['offsets.topic.replication.factor', String(scenario.offsetsFactor ?? 3)],
  ]);
  const answering = IDS.filter((id) => !frozen.includes(id) && !fenced.includes(id));
  const voters = IDS.map((replicaId) => ({
    replicaId,
    replicaDirectoryId: '',
    logEndOffset: 1,
    lastFetchTimestamp: 1,
    lastCaughtUpTimestamp: 1,
  }));
  const diskOf = (node: number) => {
    return {
      node,
      path: '/data',
      isOffline: false,
      totalBytes: 1e11,
      usableBytes: node === scenario.fullDiskOf ? 0 : 1e10,
    };
  };
  return {
    unresponsive: new Map(frozen.map((id) => [nodeOf(id), undefined])),
    responsive: new Map(answering.map((id) => [id, configs])),
    logDirs: answering.map(diskOf),
    fenced: new Map(scenario.running?.map((id) => [id, [diskOf(id)]])),
    minInsyncReplicas: new Map([[topic, 2]]),
    topics: new Map([[topic, { name: topic, id: '', partitions: [{ leader, replicas: IDS, isr }] }]]),
    ...(answering.length > 0 && {
      nodes: new Map(IDS.map((id) => [id, { id, address: `kafka:${9000 + id}`, isFenced: fenced.includes(id) }])),
    }),
    ...(scenario.hasNoController
      ? { isDescribeQuorumPending: true }
      : {
          quorum: {
            leaderId: answering[0] ?? -1,
            leaderEpoch: 1,
            highWatermark: 1,
            voters,
            observers: [],
            nodes: new Map(),
          },
        }),
  };
}

const READ = { topic: 'orders', partition: 0 };
const WRITE = { ...READ, isWrite: true };
const GROUP = { coordinatorKey: { kind: 'group', id: 'g' } } as const;
const ONE_OF_THREE = 'the cluster has no active controller: only 1 of 3 controllers answers, and 2 are needed';

test.each<[WaitSubject, ErrorName | undefined, Scenario, string | undefined]>([
  [WRITE, undefined, {}, undefined],
  [WRITE, 'KAFKA_STORAGE_ERROR', { fullDiskOf: 1 }, 'the disk of broker 1 is full (/data)'],
  [WRITE, 'KAFKA_STORAGE_ERROR', { fullDiskOf: 2 }, undefined],
  [READ, undefined, { fullDiskOf: 1 }, undefined],
  [
    WRITE,
    'NOT_ENOUGH_REPLICAS',
    { isr: [1], fenced: [2, 3] },
    'orders-0 has 1 of 3 replicas in sync (brokers 2 and 3 do not answer), but min.insync.replicas is 2',
  ],
  [READ, undefined, { isr: [1], fenced: [2, 3] }, undefined],
  [WRITE, undefined, { frozen: [2] }, 'a write to orders-0 needs its 3 replicas in sync, but broker 2 does not answer'],
  [READ, undefined, { frozen: [2] }, undefined],
  [READ, undefined, { frozen: [1] }, 'broker 1, which leads orders-0, does not answer'],
  [READ, 'LEADER_NOT_AVAILABLE', { leader: -1, fenced: [1] }, 'orders-0 has no leader (broker 1 does not answer)'],
  [READ, undefined, { leader: -1, fenced: [1], running: [1] }, 'orders-0 has no leader (broker 1 runs but is fenced)'],
  [
    READ,
    undefined,
    { leader: -1, fenced: [1, 2], running: [2], fullDiskOf: 2 },
    'orders-0 has no leader (broker 1 does not answer, and the disk of broker 2 is full)',
  ],
  [
    WRITE,
    undefined,
    { fullDiskOf: 2 },
    'a write to orders-0 needs its 3 replicas in sync, but the disk of broker 2 is full',
  ],
  [READ, 'NOT_LEADER_OR_FOLLOWER', { fullDiskOf: 1 }, 'the disk of broker 1 is full (/data)'],
  [{ node: 3 }, undefined, { fenced: [3], running: [3], fullDiskOf: 3 }, 'the disk of broker 3 is full'],
  [{ brokers: [2, 3] }, undefined, { frozen: [2, 3], isr: [1] }, `brokers 2 and 3 do not answer, and ${ONE_OF_THREE}`],
  [{ topic: 'ordres' }, 'UNKNOWN_TOPIC_OR_PARTITION', {}, 'no topic is named "ordres"'],
  [{ ...READ, partition: 7 }, 'LEADER_NOT_AVAILABLE', {}, 'orders has no partition 7'],
  [{ node: 3 }, undefined, { fenced: [3] }, 'broker 3 does not answer'],
  [{}, undefined, { frozen: IDS }, 'no broker answers at kafka:9001, kafka:9002 and kafka:9003'],
  [{}, undefined, { frozen: [2], fenced: [3], hasNoController: true }, ONE_OF_THREE],
  // The controller has not noticed yet that it is alone.
  [{}, undefined, { frozen: [2, 3] }, ONE_OF_THREE],
  [READ, undefined, { frozen: [1, 2] }, `broker 1, which leads orders-0, does not answer, and ${ONE_OF_THREE}`],
  [
    {},
    undefined,
    { hasNoController: true, roles: 'broker' },
    'the cluster has no active controller: 2 of its 3 controllers must run and reach each other',
  ],
  [{ ...GROUP, node: 2 }, undefined, { frozen: [2] }, 'broker 2, which coordinates the group g, does not answer'],
  [
    GROUP,
    'COORDINATOR_NOT_AVAILABLE',
    { topic: '__consumer_offsets', leader: -1 },
    'the group g has no coordinator that can work: __consumer_offsets-0 has no leader',
  ],
  [
    GROUP,
    'COORDINATOR_NOT_AVAILABLE',
    { fenced: [3], offsetsFactor: 4 },
    'the group g has no coordinator that can work: __consumer_offsets cannot be created, because offsets.topic.replication.factor is 4 and the cluster has 3 brokers',
  ],
])('the wait for %j after %s in %j has the cause %j', (subject, errorName, scenario, text) => {
  const wait = new OperationWait(subject, 0).recordError(errorName && namedError(errorName));
  expect(findBlockingCause(wait, surveyOf(scenario), undefined)?.text).toBe(text);
});

test('the silence of a last short attempt does not hide the answer before it', () => {
  const wait = new OperationWait(READ, 0)
    .recordError(namedError('OFFSET_NOT_AVAILABLE', 'Not yet.'))
    .recordError(unresponsivePeerError(nodeOf(1)));
  expect(wait.statusText).toBe('the broker answers OFFSET_NOT_AVAILABLE for orders-0: Not yet');
});

test('a broker that keeps one request is not called silent', () => {
  const wait = new OperationWait(WRITE, 0).recordError(unresponsivePeerError(nodeOf(1)));
  expect(findBlockingCause(wait, surveyOf({}), undefined)?.text).toContain(
    'broker 1 answers other requests, but not this one',
  );
  expect(findBlockingCause(wait, surveyOf({}), undefined)?.text).not.toContain('ottla fault');
  expect(findBlockingCause(wait, { ...surveyOf({}), mayHaveFaults: true }, undefined)?.text).toContain(
    'ottla fault list',
  );
});

test('a leader that refuses connections is told from a frozen one, which no connection event reports', () => {
  const refused = disconnectError('cannot be reached', Object.assign(new Error(), { code: 'ECONNREFUSED' }));
  const kinds = [refused, undefined].map((error) => {
    const probe = { ...surveyOf({ frozen: [1] }), unresponsive: new Map([[nodeOf(1), error]]) };
    return findBlockingCause(new OperationWait(WRITE, 0), probe, undefined)?.kind;
  });
  expect(kinds).toEqual(['dead leader', undefined]);
});
