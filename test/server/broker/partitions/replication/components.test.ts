/** Goal: each part of replication, tested alone, works as its counterpart in Kafka. */
import { describe, expect, test } from 'vitest';
import { KafkaError } from '../../../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../../../src/common/base/logger.ts';
import {
  FetchSession,
  type FetchTarget,
  type SessionFetchPosition,
} from '../../../../../src/common/network/fetch-session.ts';
import type { AlterPartitionRequest } from '../../../../../src/common/protocol/messages/56-alter-partition.ts';
import type { AssignReplicasToDirsRequest } from '../../../../../src/common/protocol/messages/73-assign-replicas-to-dirs.ts';
import {
  type AlterPartitionOutcome,
  AlterPartitionSender,
} from '../../../../../src/server/broker/partitions/replication/alter-partition-sender.ts';
import { DirectoryAssignments } from '../../../../../src/server/broker/partitions/replication/directory-assignments.ts';
import {
  replicaSelector,
  selectByRack,
} from '../../../../../src/server/broker/partitions/replication/replica-selector.ts';
import { ReplicaState } from '../../../../../src/server/broker/partitions/replication/replica-state.ts';
import {
  ReplicationQuota,
  throttledPartitions,
} from '../../../../../src/server/broker/partitions/replication/replication-quota.ts';
import { SimulatedClock } from '../../../../e2e/simulation/simulated-clock.ts';
import { uuid } from '../../../metadata/harness.ts';

describe('the fetcher’s side of a fetch session', () => {
  const a: FetchTarget = { topic: 'a', topicId: uuid(1), partition: 0 };
  const b: FetchTarget = { topic: 'b', topicId: uuid(2), partition: 7 };
  const at = (fetchOffset: number): SessionFetchPosition => ({
    fetchOffset,
    logStartOffset: 0,
    currentLeaderEpoch: 3,
    lastFetchedEpoch: 2,
  });
  const nextFor = (session: FetchSession<FetchTarget>, targets: Map<FetchTarget, SessionFetchPosition>) =>
    session.nextFor(targets, 100);
  const offsets = (request: ReturnType<FetchSession<FetchTarget>['next']>) =>
    request?.topics.map(({ topicId, partitions }) => [topicId, partitions?.map(({ fetchOffset }) => fetchOffset)]);

  test('names all partitions at first, then only those that changed, were added or were removed', () => {
    const session = new FetchSession<FetchTarget>();
    const first = nextFor(session, new Map([[a, at(5)]]));
    expect(first).toMatchObject({ sessionId: 0, sessionEpoch: 0, forgottenTopicsData: [] });
    expect(first?.topics).toEqual([
      { topic: 'a', topicId: uuid(1), partitions: [{ partition: 0, ...at(5), partitionMaxBytes: 100 }] },
    ]);
    session.handleResponse(77);
    expect(nextFor(session, new Map([[a, at(5)]]))).toMatchObject({ sessionId: 77, sessionEpoch: 1, topics: [] });
    session.handleResponse(77);
    const third = nextFor(
      session,
      new Map([
        [a, at(6)],
        [b, at(0)],
      ]),
    );
    expect([third?.sessionEpoch, offsets(third)]).toEqual([
      2,
      [
        [uuid(1), [6]],
        [uuid(2), [0]],
      ],
    ]);
    session.handleResponse(77);
    const fourth = nextFor(session, new Map([[b, at(0)]]));
    expect(fourth).toMatchObject({
      topics: [],
      forgottenTopicsData: [{ topic: 'a', topicId: uuid(1), partitions: [0] }],
    });
  });

  // Found by the simulation (seed 3542): the leader forgot the partition, and the replica got no more records.
  test('a partition that was removed and added again is not sent as forgotten', () => {
    const session = new FetchSession<FetchTarget>();
    nextFor(session, new Map([[a, at(5)]]));
    session.handleResponse(77);
    const again = nextFor(session, new Map([[{ ...a }, at(0)]]));
    expect([offsets(again), again?.forgottenTopicsData]).toEqual([[[uuid(1), [0]]], []]);
  });

  test('after an error a new session starts, and the old one is closed unless the leader does not know it', () => {
    const session = new FetchSession<FetchTarget>();
    nextFor(session, new Map([[a, at(5)]]));
    session.handleResponse(77);
    nextFor(session, new Map([[a, at(6)]]));
    session.handleError(false);
    const again = nextFor(session, new Map([[a, at(6)]]));
    expect([again?.sessionId, again?.sessionEpoch, offsets(again)]).toEqual([77, 0, [[uuid(1), [6]]]]);
    session.handleError(true);
    expect(nextFor(session, new Map([[a, at(6)]]))).toMatchObject({ sessionId: 0, sessionEpoch: 0 });
  });

  test('every request names all partitions when the leader has no room for a session', () => {
    const session = new FetchSession<FetchTarget>();
    for (let i = 0; i < 3; i++) {
      expect(offsets(nextFor(session, new Map([[a, at(5)]])))).toEqual([[uuid(1), [5]]]);
      session.handleResponse(0);
    }
  });

  test('there is no request when there is nothing to fetch and nothing to forget', () => {
    expect(nextFor(new FetchSession(), new Map())).toBeUndefined();
  });
});

describe('the state that a leader keeps of a follower', () => {
  test('a follower has caught up when it has all that the leader had at its previous fetch', () => {
    const follower = new ReplicaState(2);
    follower.update(0, 0, 100, 10, 1);
    follower.update(10, 0, 200, 30, 1);
    expect(follower.lastCaughtUpTimeMs).toBe(100);
    follower.update(20, 0, 300, 40, 1);
    expect(follower.lastCaughtUpTimeMs).toBe(100);
    follower.update(40, 0, 400, 40, 1);
    expect(follower.lastCaughtUpTimeMs).toBe(400);
    expect(follower.isCaughtUp(40, 99_999, 10)).toBe(true);
    expect([follower.isCaughtUp(41, 410, 10), follower.isCaughtUp(41, 411, 10)]).toEqual([true, false]);
  });
});

describe('the preferred replica for the rack of a consumer', () => {
  const leader = { id: 1, rack: 'a', logEndOffset: 10, msSinceCaughtUp: 0 };
  const replica = (id: number, rack: string, logEndOffset: number, msSinceCaughtUp = 0) => ({
    id,
    rack,
    logEndOffset,
    msSinceCaughtUp,
  });

  test('is the leader when it is in the rack, no replica is, or the consumer has no rack', () => {
    expect(selectByRack('a', leader, [replica(2, 'a', 10)])).toBe(1);
    expect(selectByRack('c', leader, [replica(2, 'b', 10)])).toBe(1);
    expect(selectByRack('', leader, [replica(2, '', 10)])).toBe(1);
  });

  test('is otherwise the replica in the rack with the highest end offset, then the one that caught up last', () => {
    expect(selectByRack('b', leader, [replica(2, 'b', 8), replica(3, 'b', 9), replica(4, 'b', 7)])).toBe(3);
    expect(selectByRack('b', leader, [replica(2, 'b', 9, 50), replica(3, 'b', 9, 40)])).toBe(3);
  });

  test('is selected only with RackAwareReplicaSelector', () => {
    expect(replicaSelector(null)).toBeUndefined();
    expect(replicaSelector('org.apache.kafka.common.replica.LeaderSelector')).toBeUndefined();
    expect(replicaSelector('org.apache.kafka.common.replica.RackAwareReplicaSelector')).toBe(selectByRack);
  });
});

describe('the throttle of a reassignment', () => {
  test('is read from a list of partition:broker pairs', () => {
    expect(throttledPartitions('', 1)).toBeUndefined();
    expect(throttledPartitions('*', 1)).toBe('*');
    expect(throttledPartitions('0:1,1:2, 2:1', 1)).toEqual(new Set([0, 2]));
  });

  test('is exceeded only while the bytes of the last windows are above the rate', () => {
    const clock = new SimulatedClock();
    const quota = new ReplicationQuota({
      clock,
      rateBytesPerSecond: () => 100,
      throttledPartitions: (topic) => (topic === 't' ? new Set([1]) : undefined),
      windowSizeMs: 1000,
      windowCount: 11,
    });
    expect([quota.isThrottled('t', 1), quota.isThrottled('t', 2), quota.isThrottled('u', 1)]).toEqual([
      true,
      false,
      false,
    ]);
    expect(quota.isExceeded).toBe(false);
    quota.record(100);
    expect(quota.isExceeded).toBe(false);
    quota.record(150);
    expect(quota.isExceeded).toBe(true);
    clock.runFor(2600);
    expect(quota.isExceeded).toBe(false);
    clock.runFor(20_000);
    quota.record(101);
    expect(quota.isExceeded).toBe(true);
  });
});

describe('requests to the controller', () => {
  const update = { leaderEpoch: 1, partitionEpoch: 4, leaderRecoveryState: 0, isr: [{ brokerId: 1, brokerEpoch: 9 }] };

  function alterPartitions(logger = silentLogger) {
    const clock = new SimulatedClock();
    const requests: AlterPartitionRequest[] = [];
    const answers: ((codes: Record<number, number>) => void)[] = [];
    const rejections: ((error: KafkaError) => void)[] = [];
    const sender = new AlterPartitionSender({
      nodeId: 1,
      clock,
      logger,
      brokerEpoch: () => 9,
      channel: {
        alterPartition: (request, done) => {
          requests.push(request);
          rejections.push(done);
          answers.push((codes) =>
            done({
              topics: request.topics.map(({ topicId, partitions }) => ({
                topicId,
                partitions: partitions
                  .filter(({ partitionIndex }) => codes[partitionIndex] !== undefined)
                  .map(({ partitionIndex }) => ({
                    partitionIndex,
                    errorCode: codes[partitionIndex] ?? 0,
                    isr: [1],
                    leaderEpoch: 1,
                    partitionEpoch: 5,
                  })),
              })),
            }),
          );
        },
      },
    });
    const outcomes: Record<number, AlterPartitionOutcome> = {};
    const submit = (partition: number): void =>
      sender.submit(uuid(1), partition, update, (outcome) => {
        outcomes[partition] = outcome;
      });
    return { clock, requests, answers, rejections, outcomes, submit };
  }

  test('the ISR changes of very many partitions go in requests that a controller accepts', () => {
    const { clock, requests, answers, outcomes, submit } = alterPartitions();
    const codes = new Array<number>(30_000).fill(0);
    for (const partition of codes.keys()) submit(partition);
    clock.runFor(0);
    for (const answer of answers) answer(codes);
    expect(Object.keys(outcomes).length).toBe(codes.length);
    for (const { topics } of requests) expect(topics[0]?.partitions.length).toBeLessThan(10_000);
  });

  test('ISR changes of the same moment share one request, and only one request is sent at a time', () => {
    const { clock, requests, answers, outcomes, submit } = alterPartitions();
    submit(0);
    submit(1);
    clock.runFor(0);
    submit(2);
    clock.runFor(100);
    expect(requests.map(({ topics }) => topics[0]?.partitions.map(({ partitionIndex }) => partitionIndex))).toEqual([
      [0, 1],
    ]);
    expect(requests[0]).toMatchObject({ brokerId: 1, brokerEpoch: 9 });
    answers[0]?.({ 0: 0, 1: 95 });
    expect(outcomes).toEqual({
      0: { isr: [1], leaderEpoch: 1, partitionEpoch: 5 },
      1: { error: 'INVALID_UPDATE_VERSION' },
    });
    expect(requests[1]?.topics[0]?.partitions.map(({ partitionIndex }) => partitionIndex)).toEqual([2]);
  });

  test('a second change of a partition is not attempted while the first is pending', () => {
    const { clock, outcomes, submit } = alterPartitions();
    submit(0);
    submit(0);
    clock.runFor(0);
    expect(outcomes).toEqual({ 0: { error: 'OPERATION_NOT_ATTEMPTED' } });
  });

  test('a change is sent again later when the controller rejects the request or leaves the partition out', () => {
    const { clock, requests, answers, rejections, outcomes, submit } = alterPartitions();
    submit(0);
    submit(1);
    clock.runFor(0);
    rejections[0]?.(new KafkaError('STALE_BROKER_EPOCH'));
    clock.runFor(49);
    expect(requests).toHaveLength(1);
    clock.runFor(1);
    expect(requests).toHaveLength(2);
    answers[1]?.({ 0: 0 });
    clock.runFor(50);
    expect(requests[2]?.topics[0]?.partitions.map(({ partitionIndex }) => partitionIndex)).toEqual([1]);
    expect(Object.keys(outcomes)).toEqual(['0']);
  });

  test('a rejection that repeats is logged once, and again after a success', () => {
    const warnings: string[] = [];
    const { clock, answers, rejections, submit } = alterPartitions({
      ...silentLogger,
      warn: (line) => warnings.push(line),
    });
    submit(0);
    for (let i = 0; i < 3; i++) {
      clock.runFor(50);
      rejections[i]?.(new KafkaError('STALE_BROKER_EPOCH'));
    }
    expect([rejections.length, warnings.length]).toEqual([3, 1]);
    clock.runFor(50);
    answers[3]?.({ 0: 0 });
    submit(0);
    clock.runFor(0);
    rejections[4]?.(new KafkaError('STALE_BROKER_EPOCH'));
    expect(warnings).toHaveLength(2);
  });

  test('the newest log directory of each replica is sent in one request, again until the controller accepts it', () => {
    const clock = new SimulatedClock();
    const requests: AssignReplicasToDirsRequest[] = [];
    let errorCode = 3;
    const assignments = new DirectoryAssignments({
      nodeId: 1,
      clock,
      logger: silentLogger,
      brokerEpoch: () => 9,
      channel: {
        assignReplicasToDirs: (request, done) => {
          requests.push(request);
          clock.schedule(1, () =>
            done({
              directories: request.directories.map(({ id, topics }) => ({
                id,
                topics: topics.map(({ topicId, partitions }) => ({
                  topicId,
                  partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
                })),
              })),
            }),
          );
        },
      },
    });
    assignments.assign(uuid(1), 0, uuid(50));
    assignments.assign(uuid(1), 0, uuid(51));
    assignments.assign(uuid(1), 1, uuid(50));
    clock.runFor(10);
    const topics = (partitionIndex: number) => [{ topicId: uuid(1), partitions: [{ partitionIndex }] }];
    const wanted = {
      brokerId: 1,
      brokerEpoch: 9,
      directories: [
        { id: uuid(51), topics: topics(0) },
        { id: uuid(50), topics: topics(1) },
      ],
    };
    expect(requests).toEqual([wanted]);
    errorCode = 0;
    clock.runFor(1000);
    expect(requests).toEqual([wanted, wanted]);
    clock.runFor(5000);
    expect(requests).toHaveLength(2);
  });
});
