/** Goal: groups switch between the classic and the consumer protocol while their members keep working (KIP-848). */

import { describe, expect, test } from 'vitest';
import { consumerProtocolAssignment } from '../../../../src/common/protocol/consumer-protocol.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { Reader } from '../../../../src/common/protocol/reader.ts';
import { Writer } from '../../../../src/common/protocol/writer.ts';
import { MIGRATION_POLICIES } from '../../../../src/server/group-coordinator/group-config.ts';
import { defaultMembershipConfig, GroupHarness } from '../harness.ts';
import { joinRequest, joinWithId, stableGroup, stateOf, subscription } from '../members.ts';
import { Consumer, describeGroup, ORDERS_ID, recordTypes, settle } from './consumers.ts';

function policy(name: string) {
  const found = MIGRATION_POLICIES.get(name);
  if (found === undefined) throw new Error(`no policy ${name}`);
  return { consumerMigrationPolicy: found };
}

function assignment(partitions: number[], userData: Buffer | null = null): Buffer {
  const writer = new Writer();
  writer.int16(1);
  const assignedPartitions = partitions.length === 0 ? [] : [{ topic: 'orders', partitions }];
  consumerProtocolAssignment.encode(writer, 1, { assignedPartitions, userData });
  return writer.toBuffer();
}

function partitionsIn(bytes: Buffer): number[] {
  const reader = new Reader(bytes);
  reader.int16();
  return consumerProtocolAssignment.decode(reader, 1).assignedPartitions.flatMap(({ partitions }) => partitions);
}

/** Creates a stable classic group of one member with the assignment `given`. */
function classicGroup(harness: GroupHarness, given: Buffer, groupInstanceId: string | null = null) {
  const joined =
    groupInstanceId === null
      ? joinWithId(harness, { sessionTimeoutMs: 10_000 }).joined
      : harness.join(9, joinRequest({ groupInstanceId }));
  harness.clock.advance(6_000);
  const { memberId, generationId } = joined.now();
  const assignments = [{ memberId, assignment: given }];
  const request = { groupId: 'group', memberId, generationId, protocolType: 'consumer', protocolName: 'range' };
  expect(harness.sync(5, { ...request, assignments }).now().errorCode).toBe(0);
  return { memberId, generationId };
}

/** A member with the classic protocol that follows the coordinator, as a cooperative consumer does. */
class ClassicConsumer {
  readonly harness: GroupHarness;
  memberId: string;
  generationId = -1;
  owned: number[] = [];
  readonly groupInstanceId: string | null;

  constructor(harness: GroupHarness, memberId = '', groupInstanceId: string | null = null) {
    this.harness = harness;
    this.memberId = memberId;
    this.groupInstanceId = groupInstanceId;
  }

  join(version = 9) {
    const { memberId, groupInstanceId } = this;
    const ownedPartitions = this.owned.length === 0 ? [] : [{ topic: 'orders', partitions: this.owned }];
    const protocols = [{ name: 'cooperative-sticky', metadata: subscription(['orders'], ownedPartitions) }];
    const response = this.harness.join(version, joinRequest({ memberId, groupInstanceId, protocols })).now();
    this.memberId = response.memberId;
    if (response.errorCode === ErrorCode.NONE) this.generationId = response.generationId;
    return response;
  }

  sync() {
    const { memberId, generationId, groupInstanceId } = this;
    const request = { groupId: 'group', memberId, generationId, groupInstanceId };
    const response = this.harness
      .sync(5, { ...request, protocolType: 'consumer', protocolName: 'cooperative-sticky' })
      .now();
    if (response.errorCode === ErrorCode.NONE) this.owned = partitionsIn(Buffer.from(response.assignment));
    return response;
  }

  heartbeat(): number {
    const { memberId, generationId, groupInstanceId } = this;
    return this.harness.heartbeat(4, { groupId: 'group', memberId, generationId, groupInstanceId }).now().errorCode;
  }

  leave(): number {
    const { memberId, groupInstanceId } = this;
    const members = [{ memberId, groupInstanceId }];
    return this.harness.leave(5, { groupId: 'group', members }).now().members[0]?.errorCode ?? -1;
  }

  /** Rejoins as long as the coordinator asks for it. */
  follow(): void {
    for (let i = 0; i < 5 && (this.generationId === -1 || this.heartbeat() !== ErrorCode.NONE); i++) {
      expect(this.join().errorCode).toBe(0);
      this.sync();
    }
  }
}

describe('upgrade', () => {
  test('a classic group becomes a consumer group; its members keep their partitions until they give them up', () => {
    const harness = new GroupHarness().load();
    const { memberId, generationId } = classicGroup(harness, assignment([0, 1, 2, 3]));
    const consumer = new Consumer(harness, 'a');
    expect(consumer.beat()).toBe(0);
    // The tombstone of the classic group, the records of the converted group, then those of the new member.
    expect(recordTypes(harness, -1)).toEqual([2, 5, 3, 7, 6, 8, 5, 3, 7, 7, 6, 8]);
    expect(consumer.partitions).toEqual([]);
    expect(describeGroup(harness)).toMatchObject({ groupState: 'Reconciling', groupEpoch: generationId + 1 });
    expect(
      describeGroup(harness)
        ?.members.map(({ memberType }) => memberType)
        .sort(),
    ).toEqual([0, 1]);
    const old = new ClassicConsumer(harness, memberId);
    Object.assign(old, { generationId, owned: [0, 1, 2, 3] });
    expect(old.heartbeat()).toBe(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  test('members of both protocols share the partitions', () => {
    const harness = new GroupHarness().load();
    const old = new ClassicConsumer(harness);
    const consumer = new Consumer(harness, 'a');
    consumer.beat();
    harness.clock.advance(1_000);
    expect(old.join().errorCode).toBe(ErrorCode.MEMBER_ID_REQUIRED);
    expect(old.join()).toMatchObject({ errorCode: 0, leader: '', protocolName: 'cooperative-sticky', members: [] });
    old.sync();
    expect(old.owned).toEqual([]);
    settle(harness, consumer);
    old.follow();
    expect(consumer.partitions).toHaveLength(2);
    expect(old.owned).toHaveLength(2);
    expect(describeGroup(harness)?.groupState).toBe('Stable');
    const restarted = new GroupHarness().load(harness.log);
    expect(describeGroup(restarted)).toEqual(describeGroup(harness));
  });

  test('a member that waits for the classic group is told to join again', () => {
    const harness = new GroupHarness().load();
    classicGroup(harness, assignment([0, 1, 2, 3]));
    const { joined } = joinWithId(harness);
    expect(joined.response).toBeUndefined();
    expect(new Consumer(harness, 'a').beat()).toBe(0);
    expect(joined.now().errorCode).toBe(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  test.each([
    { given: [0, 1, 2, 3], bumps: 0 },
    { given: [0, 1], bumps: 1 },
  ])('a static member that takes over $given gets all partitions, after $bumps epoch bumps', ({ given, bumps }) => {
    const harness = new GroupHarness().load();
    const { generationId } = classicGroup(harness, assignment(given), 'one');
    const consumer = new Consumer(harness, 'a', { instanceId: 'one' });
    settle(harness, consumer);
    expect(consumer.partitions).toHaveLength(4);
    expect(consumer.epoch).toBe(generationId + bumps);
  });

  test('a static member that takes over during a rebalance bumps the epoch, although all partitions are assigned', () => {
    const harness = new GroupHarness().load();
    const { generationId } = classicGroup(harness, assignment([0, 1, 2, 3]), 'one');
    joinWithId(harness);
    const consumer = new Consumer(harness, 'a', { instanceId: 'one' });
    consumer.beat();
    expect(describeGroup(harness)?.groupEpoch).toBe(generationId + 1);
  });

  test.each([{ instanceId: 'one' }, { regex: 'ord.*' }])(
    'a member that joins with %o before the first generation gets an epoch',
    (options) => {
      const harness = new GroupHarness().load();
      harness.join(9, joinRequest({ groupInstanceId: 'one' }));
      const consumer = new Consumer(harness, 'a', options);
      expect(consumer.beat()).toBe(0);
      expect(consumer.epoch).toBe(1);
    },
  );

  test.each(['disabled', 'downgrade'])(
    'policy %s rejects the upgrade with GROUP_ID_NOT_FOUND, as Kafka does',
    (name) => {
      const harness = new GroupHarness(policy(name)).load();
      classicGroup(harness, assignment([0, 1, 2, 3]));
      expect(new Consumer(harness, 'a').beat()).toBe(ErrorCode.GROUP_ID_NOT_FOUND);
      expect(stateOf(harness)).toBe('Stable');
    },
  );

  test('user data in assignments, another protocol type and too many members prevent the upgrade', () => {
    const withData = new GroupHarness().load();
    classicGroup(withData, assignment([0], Buffer.from('mine')));
    expect(new Consumer(withData, 'a').beat()).toBe(ErrorCode.GROUP_ID_NOT_FOUND);
    const connect = new GroupHarness().load();
    stableGroup(connect, 1, { protocolType: 'connect' });
    expect(new Consumer(connect, 'a').beat()).toBe(ErrorCode.GROUP_ID_NOT_FOUND);
    const small = new GroupHarness({ consumer: { ...defaultMembershipConfig, maxSize: 1 } }).load();
    stableGroup(small, 2);
    expect(new Consumer(small, 'a').beat()).toBe(ErrorCode.GROUP_ID_NOT_FOUND);
  });

  test('members of the classic group keep their own session timeouts', () => {
    const harness = new GroupHarness().load();
    const { memberId } = classicGroup(harness, assignment([0, 1, 2, 3]));
    const consumer = new Consumer(harness, 'a');
    consumer.beat();
    harness.clock.advance(9_999);
    expect(describeGroup(harness)?.members.map((member) => member.memberId)).toContain(memberId);
    harness.clock.advance(1);
    expect(describeGroup(harness)?.members.map((member) => member.memberId)).toEqual(['a']);
  });

  test('an empty classic group is upgraded with every policy', () => {
    const harness = new GroupHarness(policy('disabled')).load();
    const { memberId } = classicGroup(harness, assignment([]));
    harness.leave(5, { groupId: 'group', members: [{ memberId }] });
    expect(new Consumer(harness, 'a').beat()).toBe(0);
    expect(recordTypes(harness, -1)).toEqual([2, 5, 3, 7, 6, 8]);
  });
});

describe('downgrade', () => {
  test('when the last member with the consumer protocol leaves, the others rebalance as a classic group', () => {
    const harness = new GroupHarness().load();
    const consumer = new Consumer(harness, 'a');
    const old = new ClassicConsumer(harness);
    consumer.beat();
    old.join();
    old.join();
    old.sync();
    settle(harness, consumer);
    old.follow();
    settle(harness, consumer);
    expect(consumer.leave()).toBe(0);
    expect(recordTypes(harness, -1)).toEqual([8, 8, 7, 7, 6, 5, 5, 4, 3, 2]);
    expect(stateOf(harness)).toBe('PreparingRebalance');
    expect(harness.list(5, {}).now().groups).toMatchObject([{ groupId: 'group', groupType: 'classic' }]);
    expect(harness.describe(6, { groups: ['group'] }).now().groups[0]?.members).toHaveLength(1);
    // A coordinator that takes over before the rebalance is complete must start it again.
    const restarted = new GroupHarness().load(harness.log);
    restarted.clock.advance(1);
    expect(stateOf(restarted)).toBe('PreparingRebalance');
    const members = restarted.describe(6, { groups: ['group'] }).now().groups[0]?.members ?? [];
    expect(members.map((member) => member.memberId)).toEqual([old.memberId]);
    expect(partitionsIn(Buffer.from(members[0]?.memberAssignment ?? [])).sort()).toEqual(old.owned.sort());
  });

  test.each(['disabled', 'upgrade'])('policy %s keeps the consumer group', (name) => {
    const harness = new GroupHarness(policy('bidirectional')).load();
    const consumer = new Consumer(harness, 'a');
    const old = new ClassicConsumer(harness);
    consumer.beat();
    old.join();
    old.join();
    const other = new GroupHarness(policy(name)).load(harness.log);
    const leaving = Object.assign(new Consumer(other, 'a'), { epoch: consumer.epoch });
    expect(leaving.leave()).toBe(0);
    expect(describeGroup(other)?.members.map((member) => member.memberId)).toEqual([old.memberId]);
  });

  test('without a downgrade, the classic members that remain get the partitions of the member that left', () => {
    const harness = new GroupHarness(policy('upgrade')).load();
    const consumer = new Consumer(harness, 'a');
    const old = new ClassicConsumer(harness);
    consumer.beat();
    old.join();
    old.join();
    settle(harness, consumer);
    old.follow();
    expect(old.owned).toHaveLength(2);
    consumer.leave();
    harness.clock.advance(1_000);
    old.follow();
    expect(old.owned).toHaveLength(4);
    expect(old.heartbeat()).toBe(ErrorCode.NONE);
  });

  test('a static member that comes back with the classic protocol downgrades the group', () => {
    const harness = new GroupHarness().load();
    const consumer = new Consumer(harness, 'a', { instanceId: 'one' });
    settle(harness, consumer);
    expect(consumer.partitions).toHaveLength(4);
    const old = new ClassicConsumer(harness, '', 'one');
    expect(old.join()).toMatchObject({ errorCode: 0 });
    expect(stateOf(harness)).toBe('Stable');
    const [member] = harness.describe(6, { groups: ['group'] }).now().groups[0]?.members ?? [];
    expect(member?.groupInstanceId).toBe('one');
    expect(partitionsIn(Buffer.from(member?.memberAssignment ?? []))).toEqual([0, 1, 2, 3]);
    expect(consumer.beat()).toBe(ErrorCode.GROUP_ID_NOT_FOUND);
  });

  test.each([
    { hasItsPartitions: false, errorCode: ErrorCode.REBALANCE_IN_PROGRESS },
    { hasItsPartitions: true, errorCode: ErrorCode.NONE },
  ])('that downgrade makes another member rejoin only if it still waits for partitions: %o', (expected) => {
    const harness = new GroupHarness().load();
    const consumer = new Consumer(harness, 'a', { instanceId: 'one' });
    settle(harness, consumer);
    const other = new ClassicConsumer(harness, '', 'two');
    other.follow();
    if (expected.hasItsPartitions) settle(harness, consumer);
    other.follow();
    expect(other.owned).toHaveLength(expected.hasItsPartitions ? 2 : 0);
    expect(new ClassicConsumer(harness, '', 'one').join()).toMatchObject({ errorCode: 0 });
    expect(other.heartbeat()).toBe(expected.errorCode);
  });

  test('that downgrade needs no rebalance when only the replaced member has an old epoch', () => {
    const harness = new GroupHarness().load();
    const consumer = new Consumer(harness, 'a', { instanceId: 'one' });
    const [other, third] = [new ClassicConsumer(harness, '', 'two'), new ClassicConsumer(harness, '', 'three')];
    for (const _ of [1, 2]) {
      settle(harness, consumer);
      other.follow();
    }
    third.join();
    third.leave();
    harness.clock.advance(2_000);
    other.follow();
    expect(other.owned).toHaveLength(2);
    expect(new ClassicConsumer(harness, '', 'one').join()).toMatchObject({ errorCode: 0 });
    expect(other.heartbeat()).toBe(ErrorCode.NONE);
  });
});

describe('a member of the classic protocol in a consumer group', () => {
  function mixed() {
    const harness = new GroupHarness().load();
    const consumer = new Consumer(harness, 'a');
    const old = new ClassicConsumer(harness);
    consumer.beat();
    old.join();
    old.join();
    old.sync();
    settle(harness, consumer);
    old.follow();
    return { harness, consumer, old };
  }

  test('cannot join when migration is disabled', () => {
    const harness = new GroupHarness(policy('disabled')).load();
    new Consumer(harness, 'a').beat();
    expect(new ClassicConsumer(harness).join().errorCode).toBe(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  });

  test('must support an assignor that all members support, and have protocol type consumer', () => {
    const { harness } = mixed();
    const protocols = [{ name: 'own', metadata: subscription(['orders']) }];
    expect(harness.join(9, joinRequest({ protocols })).now().errorCode).toBe(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    const request = joinRequest({ protocolType: 'connect' });
    expect(harness.join(9, request).now().errorCode).toBe(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  });

  test('is rejected with a wrong generation, protocol or member id', () => {
    const { harness, old, consumer } = mixed();
    const { memberId, generationId } = old;
    const beat = (change: object) =>
      harness.heartbeat(4, { groupId: 'group', memberId, generationId, ...change }).now().errorCode;
    expect(beat({})).toBe(0);
    expect(beat({ generationId: generationId + 1 })).toBe(ErrorCode.ILLEGAL_GENERATION);
    expect(beat({ memberId: 'nobody' })).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(beat({ memberId: consumer.memberId })).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
    const sync = (protocolName: string) =>
      harness.sync(5, { groupId: 'group', memberId, generationId, protocolType: 'consumer', protocolName }).now();
    expect(sync('range').errorCode).toBe(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    expect(sync('cooperative-sticky').errorCode).toBe(0);
  });

  test('is removed when its session ends and when it does not rejoin in time', () => {
    const silent = mixed();
    silent.harness.clock.advance(9_999);
    silent.consumer.beat();
    expect(describeGroup(silent.harness)?.members).toHaveLength(2);
    silent.harness.clock.advance(1);
    expect(describeGroup(silent.harness)?.members).toHaveLength(1);
    const lazy = mixed();
    const third = new Consumer(lazy.harness, 'c');
    lazy.harness.clock.advance(1_000);
    third.beat();
    for (let i = 0; i < 9; i++) {
      expect(lazy.old.heartbeat()).toBe(ErrorCode.REBALANCE_IN_PROGRESS);
      lazy.harness.clock.advance(7_000);
      lazy.consumer.beat();
      third.beat();
    }
    expect(lazy.old.heartbeat()).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  test('commits and fetches offsets with its generation', () => {
    const { harness, old } = mixed();
    const commit = (generationId: number) =>
      harness
        .commitOffsets(8, {
          groupId: 'group',
          memberId: old.memberId,
          generationIdOrMemberEpoch: generationId,
          topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 3, committedMetadata: '' }] }],
        })
        .now().topics[0]?.partitions[0]?.errorCode;
    expect(commit(old.generationId)).toBe(0);
    expect(commit(old.generationId + 1)).toBe(ErrorCode.ILLEGAL_GENERATION);
  });

  test('leaves with LeaveGroup', () => {
    const { harness, old, consumer } = mixed();
    expect(old.leave()).toBe(0);
    expect(old.leave()).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
    settle(harness, consumer);
    expect(consumer.partitions).toHaveLength(4);
    expect(consumer.owned[0]?.topicId).toBe(ORDERS_ID);
  });
});
