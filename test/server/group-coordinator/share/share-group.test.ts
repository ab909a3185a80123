/** Goal: members of a share group get only partitions with state, soon, and the state follows the group through failures. */
import { expect, test } from 'vitest';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { hasDiagnostics } from '../../../support/listener-modes.ts';
import { KEY } from '../../share/state/harness.ts';
import { defaultMembershipConfig, GroupHarness } from '../harness.ts';

const { groupId, topicId } = KEY;

class Member {
  epoch = 0;
  partitions: number[] = [];
  readonly #harness: GroupHarness;
  readonly #memberId: string;

  constructor(harness: GroupHarness, memberId = 'a') {
    this.#harness = harness;
    this.#memberId = memberId;
  }

  beat(memberEpoch = this.epoch) {
    const subscribedTopicNames = memberEpoch === 0 ? ['orders'] : null;
    const response = this.#harness
      .shareHeartbeat(1, { groupId, memberId: this.#memberId, memberEpoch, subscribedTopicNames })
      .now();
    if (response.errorCode === 0) this.epoch = response.memberEpoch;
    this.partitions = response.assignment?.topicPartitions.flatMap((topic) => topic.partitions) ?? this.partitions;
    return response;
  }

  /** Sends two heartbeats, the first of which may initialise state. Returns the partitions. */
  settle(): number[] {
    this.beat();
    this.beat();
    return this.partitions;
  }
}

function withMember(harness = new GroupHarness().load()) {
  const member = new Member(harness);
  member.settle();
  return { harness, member };
}

const describeGroup = (harness: GroupHarness) => harness.describeShare(1, { groupIds: [groupId] }).now().groups[0];
const deleteGroup = (harness: GroupHarness) => harness.deleteGroups(2, { groupsNames: [groupId] });
const alter = (harness: GroupHarness, startOffset: number) =>
  harness.alterShareOffsets(0, {
    groupId,
    topics: [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset }] }],
  });

function offsets(harness: GroupHarness) {
  const { groups } = harness.describeShareOffsets(1, { groups: [{ groupId, topics: null }] }).now();
  return groups[0]?.topics.flatMap(({ partitions }) => partitions) ?? [];
}

test('the first member is asked back early, less often while the state takes time, and then gets all partitions', () => {
  const harness = new GroupHarness().load();
  const member = new Member(harness);
  harness.shareState.commitsAtOnce = false;
  expect(member.beat().heartbeatIntervalMs).toBe(50);
  harness.clock.advance(400);
  expect([member.beat().heartbeatIntervalMs, member.partitions]).toEqual([400, []]);
  expect(harness.shareState.log).toHaveLength(4);
  harness.shareState.commit();
  expect([member.beat().heartbeatIntervalMs, member.partitions]).toEqual([5000, [0, 1, 2, 3]]);
  const { length } = harness.log;
  member.settle();
  expect(harness.log).toHaveLength(length);
});

test('a second member is asked back when the assignment interval ends, and gets half of the partitions', () => {
  const { harness, member } = withMember();
  const second = new Member(harness, 'b');
  harness.clock.advance(300);
  expect(second.beat().heartbeatIntervalMs).toBe(700);
  harness.clock.advance(700);
  expect([second.settle(), member.settle()].join(' ')).toBe('2,3 0,1');
});

test('a member that missed a response gets its assignment again', () => {
  const { member } = withMember();
  expect(member.beat(member.epoch - 1).assignment?.topicPartitions).toEqual([{ topicId, partitions: [0, 1, 2, 3] }]);
});

test("a loaded group goes on in its epoch, and its sessions end after the group's own timeout", () => {
  const { harness, member } = withMember();
  const before = describeGroup(harness);
  harness.groupConfigs.set(groupId, new Map([['share.session.timeout.ms', '50000']]));
  harness.load();
  member.settle();
  harness.load();
  harness.clock.advance(49_999);
  expect(describeGroup(harness)).toEqual(before);
  harness.clock.advance(1);
  expect(member.beat().errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  expect(harness.list(5, { typesFilter: ['Share'] }).now().groups).toEqual([
    { groupId, protocolType: 'share', groupState: 'Empty', groupType: 'share' },
  ]);
  const kinds = harness.coordinator.events.eventsOf(groupId).map(({ kind }) => kind);
  if (hasDiagnostics())
    expect(kinds.filter((kind) => kind !== 'other').join(' ')).toBe(
      'joined rebalance rebalance assigned expired empty',
    );
});

test('a full group rejects new members', () => {
  const { harness } = withMember(new GroupHarness({ share: { ...defaultMembershipConfig, maxSize: 1 } }).load());
  expect(new Member(harness, 'b').beat().errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED);
});

test('an added partition starts at offset 0, and a topic that is created again gets new state', () => {
  const { harness, member } = withMember();
  member.settle();
  harness.topics.set('orders', { id: topicId, partitions: 5 });
  expect(member.settle()).toHaveLength(5);
  expect(offsets(harness).map(({ startOffset }) => startOffset)).toEqual([-1, -1, -1, -1, 0]);
  harness.topics.delete('orders');
  harness.coordinator.onTopicsDeleted([{ id: topicId, name: 'orders' }]);
  expect(harness.log.at(-1)?.records[0]?.value).toEqual(Buffer.of(0, 0, 1, 1, 1, 0));
  harness.topics.set('orders', { id: `${'n'.repeat(21)}A`, partitions: 1 });
  expect(member.settle()).toEqual([0]);
  expect(offsets(harness)).toMatchObject([{ startOffset: -1 }]);
});

test('no state is created before the group has stored its intention', () => {
  const harness = new GroupHarness().load();
  harness.appendError = new KafkaError('NOT_ENOUGH_REPLICAS');
  expect(new Member(harness).beat().errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  harness.appendError = undefined;
  harness.commitsAtOnce = false;
  alter(harness, 3);
  expect(harness.shareState.log).toEqual([]);
});

test.each([
  ['fails', (harness: GroupHarness) => harness.shareState.load()],
  ['is not answered', (harness: GroupHarness) => harness.clock.advance(30_000)],
  ['loses its group coordinator', (harness: GroupHarness) => harness.load()],
])('an initialisation that %s is repeated, and the first one is fenced', (_what, interrupt) => {
  const harness = new GroupHarness().load();
  harness.shareState.commitsAtOnce = false;
  const { member } = withMember(harness);
  interrupt(harness);
  harness.shareState.commitsAtOnce = true;
  expect(member.settle()).toHaveLength(4);
  expect(harness.shareState.initialize(2, 0)).toBe('FENCED_STATE_EPOCH');
  expect(harness.shareState.read()).toMatchObject({ startOffset: -1 });
});

test('partitions of a new topic whose initialisation fails do not count as added partitions', () => {
  const harness = new GroupHarness().load();
  harness.shareState.initialize(3, 9);
  const { member } = withMember(harness);
  expect(member.settle()).toHaveLength(4);
  expect(offsets(harness).map(({ startOffset }) => startOffset)).toEqual([-1, -1, -1, -1]);
});

test('a member that joins while offsets are being set does not overwrite them', () => {
  const harness = new GroupHarness().load();
  harness.shareState.commitsAtOnce = false;
  alter(harness, 7);
  withMember(harness);
  harness.shareState.commit();
  expect(offsets(harness)[0]?.startOffset).toBe(7);
});

test('setting offsets fences the old state, and the lag leaves out completed records', () => {
  const { harness, member } = withMember();
  member.beat(-1);
  expect(alter(harness, 10).now().errorCode).toBe(0);
  expect(harness.shareState.write({ stateEpoch: 2 })).toBe('FENCED_STATE_EPOCH');
  harness.shareState.write({ stateEpoch: 4, startOffset: 12, deliveryCompleteCount: 3 });
  harness.endOffset = 20;
  expect(offsets(harness).map(({ lag }) => lag)).toEqual([5, -1, -1, -1]);
});

test('a group stays until its state is deleted, also across a change of its coordinator', () => {
  const { harness, member } = withMember();
  member.beat(-1);
  harness.shareState.coordinator.runtime.onElection(0);
  expect(deleteGroup(harness).now().results[0]?.errorCode).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  harness.shareState.load();
  expect(deleteGroup(harness.load()).now().results[0]?.errorCode).toBe(0);
  expect(harness.shareState.read()).toBe('INVALID_REQUEST');
  expect(describeGroup(harness.load())?.errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND);
});

test('a member that joins during a deletion keeps the group and gets new state', () => {
  const { harness, member } = withMember();
  member.beat(-1);
  harness.shareState.commitsAtOnce = false;
  const deletion = deleteGroup(harness);
  member.beat(0);
  harness.shareState.commit();
  expect(deletion.now().results[0]?.errorCode).toBe(ErrorCode.NON_EMPTY_GROUP);
  expect(member.settle()).toHaveLength(4);
  expect(harness.shareState.read()).toMatchObject({ startOffset: -1 });
});

test('a deletion of offsets wins over an initialisation that was still under way', () => {
  const harness = new GroupHarness().load();
  harness.shareState.commitsAtOnce = false;
  withMember(harness).member.beat(-1);
  harness.deleteShareOffsets(0, { groupId, topics: [{ topicName: 'orders' }] });
  harness.shareState.commit();
  expect(offsets(harness)).toEqual([]);
});
