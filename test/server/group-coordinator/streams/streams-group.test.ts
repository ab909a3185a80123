/** Goal: every task of a streams group runs in exactly one place, whatever members, topics and coordinators do. */

import { describe, expect, test } from 'vitest';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { ZERO_UUID } from '../../../../src/common/base/uuid.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { newTargetAssignmentRecord } from '../../../../src/server/group-coordinator/streams/streams-records.ts';
import { readTasks } from '../../../../src/server/group-coordinator/streams/tasks.ts';
import { StatusCode } from '../../../../src/server/group-coordinator/streams/topology.ts';
import { hasDiagnostics } from '../../../support/listener-modes.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { DESCRIPTION, OWNS_NOTHING, type StreamThread, taskNames, topologyOf } from '../../../support/streams.ts';
import { StreamsHarness, TOPOLOGY, thread } from './harness.ts';

const ALL = ['0_0', '0_1', '0_2', '0_3'];
const active = (member: StreamThread) => taskNames(member.owned.activeTasks);
const standby = (member: StreamThread) => taskNames(member.owned.standbyTasks);
const commit = (memberId: string, generationIdOrMemberEpoch: number, partitionIndex = 0) => ({
  groupId: 'g',
  memberId,
  generationIdOrMemberEpoch,
  groupInstanceId: null,
  retentionTimeMs: -1,
  topics: [
    {
      name: 'orders',
      topicId: ZERO_UUID,
      partitions: [{ partitionIndex, committedOffset: 5, committedLeaderEpoch: -1, committedMetadata: '' }],
    },
  ],
});

describe('tasks', () => {
  test('a task moves only after its owner has given it up, and the owner keeps it as a standby', () => {
    const h = new StreamsHarness({ standbyReplicas: 1 }).load();
    const [a, b] = [thread('a'), thread('b')];
    for (const member of [a, b, a, b]) h.beat(member);
    expect([active(a), standby(a), active(b)]).toEqual([['0_0', '0_1'], ['0_2', '0_3'], []]);
    expect(h.group?.groupState).toBe('Reconciling');
    for (const member of [a, b]) h.beat(member);
    expect([active(b), h.group?.groupState]).toEqual([['0_2', '0_3'], 'Stable']);
    const batchCount = h.log.length;
    h.settle(a, b);
    expect(h.log.length).toBe(batchCount);
    if (hasDiagnostics())
      expect(
        h.coordinator.events
          .eventsOf('g')
          .slice(0, 3)
          .map(({ text }) => text),
      ).toEqual(['joins', 'is in epoch 2', 'has 4 partitions']);
  });

  test.each(seedsOf(1, 5))('no task runs twice while members and compacted coordinators change (seed %i)', (seed) => {
    const random = seededRandom(seed);
    let h = new StreamsHarness({ standbyReplicas: 1 }).load();
    const members = [...'abcde'].map((id, i) => thread(id, { processId: `p${i % 3}` }));
    for (let step = 0; step < 400; step++) {
      const member = members[random.int(5)] ?? thread('a');
      const before = member.owned;
      expect(h.beat(member, member.memberEpoch > 0 && random.int(6) === 0 ? { memberEpoch: -1 } : {}).errorCode).toBe(
        0,
      );
      // The member is slow: the others ask while it still runs what it had.
      const others = members.filter((other) => other !== member && other.memberEpoch > 0);
      if (random.int(2) === 0) for (const other of others) h.beat(other);
      const lists = member.memberEpoch === 0 ? [] : [before, member.owned];
      const running = lists.flatMap(({ activeTasks }) => taskNames(activeTasks));
      const open = [...running, ...lists.flatMap(({ standbyTasks }) => taskNames(standbyTasks))];
      for (const other of others) {
        expect(active(other).filter((id) => running.includes(id))).toEqual([]);
        if (other.fields.processId !== member.fields.processId) continue;
        expect([...active(other), ...standby(other)].filter((id) => open.includes(id))).toEqual([]);
      }
      if (step % 50 === 0) h = afterCompaction(h);
    }
    h.settle(...members);
    expect([members.flatMap(active).sort(), members.flatMap(standby).sort(), h.group?.groupState]).toEqual([
      ALL,
      ALL,
      'Stable',
    ]);
  });

  function afterCompaction({ log }: StreamsHarness): StreamsHarness {
    const newest = new Map(log.flatMap((batch) => batch.records).map((record) => [record.key.toString('hex'), record]));
    const next = new StreamsHarness({ standbyReplicas: 1 });
    for (const batch of log) {
      const records = batch.records.filter((record) => newest.get(record.key.toString('hex')) === record);
      if (records.length > 0) next.log.push({ ...batch, records });
    }
    return next.load();
  }

  test('a member that missed a response gets its tasks again', () => {
    const h = new StreamsHarness().load();
    const [a, b] = [thread('a'), thread('b')];
    h.settle(a, b);
    h.beat(b, { memberEpoch: -1 });
    h.streamsHeartbeat(1, a.request());
    h.beat(a);
    expect(active(a)).toEqual(ALL);
    expect(h.beat(a, { memberEpoch: 2 }).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH);
  });

  // In these two steps the epoch of the member stays, so only its reported tasks show that it has missed something.
  test.each([false, true])(
    'a member that missed a revocation or a released task is told again (new coordinator: %s)',
    (moves) => {
      const h = new StreamsHarness().load();
      const [a, b] = [thread('a'), thread('b')];
      const loseResponse = (member: StreamThread) => {
        h.streamsHeartbeat(1, member.request());
        if (moves) h.load();
      };
      for (const member of [a, b]) h.beat(member);
      loseResponse(a);
      h.beat(a);
      expect(active(a)).toEqual(['0_0', '0_1']);
      h.beat(a);
      loseResponse(b);
      h.beat(b);
      expect([active(b), h.group?.groupState]).toEqual([['0_2', '0_3'], 'Stable']);
      expect([h.beat(a).activeTasks, h.beat(b).activeTasks]).toEqual([null, null]);
    },
  );

  test('without the leniency, a member is told a change within its epoch only once', () => {
    const h = new StreamsHarness({ resendsMissedTasks: false }).load();
    const [a, b] = [thread('a'), thread('b')];
    for (const member of [a, b]) h.beat(member);
    h.streamsHeartbeat(1, a.request());
    h.settle(a, b);
    expect([active(a), active(b), h.group?.groupState]).toEqual([ALL, [], 'Reconciling']);
  });

  test.each(seedsOf(1, 5))('every task runs in the end, whichever responses are lost (seed %i)', (seed) => {
    const random = seededRandom(seed);
    const h = new StreamsHarness({ standbyReplicas: seed % 2 }).load();
    const members = [...'abc'].map((id) => thread(id));
    for (let step = 1; step <= 600; step++) {
      const member = members[random.int(3)] ?? thread('a');
      if (random.int(2) === 0) h.streamsHeartbeat(1, member.request());
      else if (h.beat(member, member.memberEpoch > 0 && random.int(4) === 0 ? { memberEpoch: -1 } : {}).errorCode !== 0)
        member.memberEpoch = 0;
      if (step % 15 !== 0) continue;
      for (const fenced of members.filter((each) => h.beat(each).errorCode !== 0)) fenced.memberEpoch = 0;
      h.settle(...members);
      expect([members.flatMap(active).sort(), members.flatMap(standby).sort(), h.group?.groupState]).toEqual([
        ALL,
        seed % 2 === 0 ? [] : ALL,
        'Stable',
      ]);
    }
  });

  // Kafka's StreamsGroupHeartbeatRequestTest.testDynamicGroupConfig does this. The new assignment waits for its interval.
  test.each([
    { repeatsTasks: false, isFirstAlone: false },
    { repeatsTasks: false, isFirstAlone: true },
    { repeatsTasks: true, isFirstAlone: false },
    { repeatsTasks: true, isFirstAlone: true },
  ])('after a new standby replica, members that report no tasks next hear of standbys: %o', (given) => {
    const h = new StreamsHarness({ resendsMissedTasks: given.repeatsTasks }, 1000).load();
    const [a, b] = [thread('a'), thread('b')];
    const untilTasks = (member: StreamThread, fields = {}) => {
      for (let beat = 0; beat < 20 && h.beat(member, fields).activeTasks === null; beat++) h.clock.advance(100);
    };
    // A first member that is alone gets all tasks, and must give up two of them.
    if (!given.isFirstAlone) h.topics.delete('log');
    h.beat(a);
    h.topics.set('log', { id: `${'l'.repeat(21)}A`, partitions: 4 });
    h.beat(b);
    untilTasks(a);
    h.beat(b);
    expect([active(a).length, standby(a), standby(b)]).toEqual([2, [], []]);
    h.groupConfigs.set('g', new Map([['streams.num.standby.replicas', '1']]));
    for (const member of [a, b]) untilTasks(member, OWNS_NOTHING);
    expect([standby(a), standby(b)]).toEqual([active(b), active(a)]);
    expect([a, b].flatMap(standby).sort()).toEqual(ALL);
  });

  test('a warm-up task of a stored target is handed out, and becomes active without a pause', () => {
    const h = new StreamsHarness().load();
    const [a, b] = [thread('a'), thread('b')];
    for (const member of [a, b]) h.beat(member);
    const target = readTasks({ ...OWNS_NOTHING, warmupTasks: [{ subtopologyId: '0', partitions: [3] }] });
    h.coordinator.runtime.stateFor('g').write({ records: [newTargetAssignmentRecord('g', 'b', target)] });
    expect(taskNames(h.beat(b).warmupTasks)).toEqual(['0_3']);
    h.beat(a, { memberEpoch: -1 });
    h.beat(b);
    expect([active(b), b.owned.warmupTasks]).toEqual([ALL, []]);
  });

  test('tasks stop while a source topic is missing, also for a member with an endpoint', () => {
    const h = new StreamsHarness().load();
    const a = thread('a', { userEndpoint: { host: 'h', port: 1 } });
    expect(h.beat(a).partitionsByUserEndpoint).toMatchObject([
      { activePartitions: [{ topic: 'orders', partitions: [0, 1, 2, 3] }] },
    ]);
    h.topics.delete('orders');
    expect(h.beat(a)).toMatchObject({
      activeTasks: [],
      status: [{ statusDetail: 'Source topics orders are missing.' }],
    });
    expect(h.list(5, { statesFilter: ['not_ready'] }).now().groups).toMatchObject([{ groupState: 'NotReady' }]);
    h.topics.set('orders', { id: `${'n'.repeat(21)}A`, partitions: 4 });
    h.appendError = new KafkaError('NOT_ENOUGH_REPLICAS');
    expect(h.beat(a).errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    h.appendError = undefined;
    h.settle(a);
    expect(active(a)).toEqual(ALL);
  });

  test("assignments follow the group's delay, interval and number of standbys", () => {
    const h = new StreamsHarness({ initialRebalanceDelayMs: 3000 }).load();
    const [a, b] = [thread('a'), thread('b')];
    h.beat(a);
    h.clock.advance(2999);
    expect(h.beat(b)).toMatchObject({
      memberEpoch: 1,
      activeTasks: [],
      status: [{ statusCode: StatusCode.ASSIGNMENT_DELAYED }],
    });
    h.clock.advance(1);
    expect(h.group?.groupState).toBe('Reconciling');
    h.groupConfigs.set(
      'g',
      new Map(Object.entries({ 'streams.assignment.interval.ms': '500', 'streams.num.standby.replicas': '1' })),
    );
    h.settle(a, b);
    expect([active(a).length, standby(a)]).toEqual([2, []]);
    h.clock.advance(500);
    h.settle(a, b);
    expect(standby(a)).toEqual(active(b));
  });
});

describe('members', () => {
  test('a new coordinator removes members that keep their tasks too long or are silent', () => {
    const old = new StreamsHarness().load();
    const [a, b] = [thread('a', { rebalanceTimeoutMs: 1000 }), thread('b')];
    for (const member of [a, b, a]) old.beat(member);
    for (const h of [new StreamsHarness().load(old.log), old]) {
      h.clock.advance(1000);
      expect(h.group?.members).toMatchObject([{ memberId: 'b' }]);
      h.clock.advance(44_000);
      expect(h.group?.groupState).toBe('Empty');
    }
  });

  test('a static member comes back to a full group without a rebalance', () => {
    const h = new StreamsHarness().load();
    const fields = { instanceId: 'i', processId: 'p' };
    const [a, successor] = [thread('a', fields), thread('z', fields)];
    h.settle(a, ...[...'bcde'].map((id) => thread(id)));
    const { memberEpoch, owned } = a;
    expect(h.beat(thread('f')).errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED);
    expect(h.beat(successor).errorCode).toBe(ErrorCode.UNRELEASED_INSTANCE_ID);
    h.beat(a, { memberEpoch: -2 });
    expect(h.beat(successor)).toMatchObject({ memberEpoch, ...owned });
    expect(h.beat(a, { memberEpoch }).errorCode).toBe(ErrorCode.FENCED_INSTANCE_ID);
  });

  test('a request to shut down lasts until the group is empty', () => {
    const h = new StreamsHarness().load();
    const [a, b] = [thread('a'), thread('b')];
    h.settle(a, b);
    h.beat(a, { memberEpoch: -1, shutdownApplication: true });
    expect(h.beat(b).status).toMatchObject([{ statusCode: StatusCode.SHUTDOWN_APPLICATION }]);
    h.beat(b, { memberEpoch: -1 });
    expect(h.beat(a).status).toEqual([]);
  });

  test('no timer outlives the coordinator', () => {
    const h = new StreamsHarness({ initialRebalanceDelayMs: 3000 }).load();
    h.beat(thread('a'));
    h.coordinator.runtime.shutdown();
    expect(h.clock.timerCount).toBe(0);
  });
});

describe('offsets', () => {
  test('an older epoch commits only for tasks that the member had then; transactions have their own versions', () => {
    const h = new StreamsHarness({ standbyReplicas: 1 }).load();
    h.settle(thread('a'), thread('b'));
    const codes = [commit('a', 2), commit('a', 2, 3), commit('b', 2, 3), commit('b', 3, 3)].map(
      (request) => h.commitOffsets(9, request).now().topics[0]?.partitions[0]?.errorCode,
    );
    expect(codes).toEqual([0, ErrorCode.STALE_MEMBER_EPOCH, ErrorCode.STALE_MEMBER_EPOCH, 0]);
    const shard = h.coordinator.runtime.stateFor('g');
    const validate = (isTransactional: boolean) => () =>
      shard.groups.get('g')?.validateCommit(shard, { ...commit('a', 3), isTransactional }, 5);
    expect(validate(true)).not.toThrow();
    expect(validate(false)).toThrow('version 9');
  });

  test('offsets of a classic group stay while they are read; then they and the group expire without a trace', () => {
    const h = new StreamsHarness().load();
    h.commitOffsets(9, commit('', -1));
    h.beat(thread('a'));
    expect(h.fetchOffsets(7, { groupId: 'g', topics: null }).now().topics).toMatchObject([{ name: 'orders' }]);
    expect(h.deleteOffsets(0, commit('', -1)).now().topics[0]?.partitions[0]?.errorCode).toBe(
      ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
    );
    h.clock.advance(8 * 86_400_000);
    expect(h.group?.errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND);
    const newest = new Map(
      h.log.flatMap((batch) => batch.records).map(({ key, value }) => [key.toString('hex'), value]),
    );
    expect(new Set(newest.values())).toEqual(new Set([null]));
  });
});

describe('topologies', () => {
  const source = { sourceTopics: ['orders'] };
  test.each([
    ['non-negative', { ...TOPOLOGY, epoch: -1 }],
    ['listed twice', topologyOf(source, { ...source, subtopologyId: '0' })],
    ['longer than', topologyOf({ ...source, subtopologyId: 'x'.repeat(250) })],
    ['does not have', topologyOf({ ...source, copartitionGroups: [{ sourceTopics: [1] }] })],
    ['-1 partitions', topologyOf({ repartitionSourceTopics: [{ name: 'r', partitions: -1 }] })],
    ['more than 20000', topologyOf({ repartitionSourceTopics: [{ name: 'r', partitions: 2 ** 31 - 1 }] })],
    ['loops', topologyOf({ repartitionSourceTopics: [{ name: 'r' }], repartitionSinkTopics: ['r'] })],
  ])('a wrong topology writes nothing: %s', (text, topology) => {
    const h = new StreamsHarness().load();
    expect(h.beat(thread('a', { topology })).errorMessage).toContain(text);
    expect(h.log).toEqual([]);
  });

  test('a repartition topic has the size of its writer, or of the topic that it is joined with', () => {
    const h = new StreamsHarness().load();
    const copartitionGroups = [{ sourceTopics: [0], repartitionSourceTopics: [0] }];
    const topology = topologyOf(
      { sourceTopics: ['payments'], repartitionSourceTopics: [{ name: 'joined' }], copartitionGroups },
      { repartitionSourceTopics: [{ name: 'log' }], repartitionSinkTopics: ['joined'] },
      { ...source, repartitionSinkTopics: ['log'] },
    );
    const a = thread('a', { topology });
    expect(h.beat(a).status).toMatchObject([{ statusDetail: 'Internal topics are missing: joined' }]);
    h.topics.set('joined', { id: `${'j'.repeat(21)}A`, partitions: 2 });
    expect(h.beat(a).activeTasks?.map(({ partitions }) => partitions.length)).toEqual([2, 4, 4]);
    expect(h.beat(thread('b')).errorMessage).toBe('Topology updates are not supported yet.');
  });

  test('the description is asked for until it is there, and again by the next coordinator', () => {
    const h = new StreamsHarness({ storesTopologyDescriptions: true }).load();
    const a = thread('a');
    const isAskedAfter = (ms: number) => {
      h.clock.advance(ms);
      return h.beat(a).topologyDescriptionRequired;
    };
    expect([0, 0, 30_000, 30_000].map(isAskedAfter)).toEqual([true, false, true, false]);
    const update = { groupId: 'g', memberId: 'a', topologyDescription: DESCRIPTION };
    const huge = { subtopologies: Array(40).fill({ subtopologyId: 'x'.repeat(30_000) }) };
    expect(h.updateDescription(0, { ...update, topologyDescription: huge }).now().errorMessage).toContain('longer');
    h.updateDescription(0, update);
    expect(h.group?.topologyDescription).toMatchObject(DESCRIPTION);
    expect(isAskedAfter(40_000)).toBe(false);
    expect(
      new StreamsHarness({ storesTopologyDescriptions: true }).load(h.log).beat(a).topologyDescriptionRequired,
    ).toBe(true);
    expect(new StreamsHarness().load(h.log).updateDescription(0, update).now().errorCode).toBe(
      ErrorCode.UNSUPPORTED_VERSION,
    );
  });
});
