/** Goal: a member of a classic group commits before it gives up partitions, and joins again when the group has removed it. */

import { afterEach, describe, expect, test } from 'vitest';
import { GroupConsumer } from '../../../../src/client/consumer/group/group-consumer.ts';
import { consumerProtocolAssignment } from '../../../../src/common/protocol/consumer-protocol.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../src/common/protocol/messages/02-list-offsets.ts';
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from '../../../../src/common/protocol/messages/08-offset-commit.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../../../../src/common/protocol/messages/09-offset-fetch.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../../src/common/protocol/messages/10-find-coordinator.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../../src/common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../../src/common/protocol/messages/12-heartbeat.ts';
import { leaveGroupRequest, leaveGroupResponse } from '../../../../src/common/protocol/messages/13-leave-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../../src/common/protocol/messages/14-sync-group.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import { Writer } from '../../../../src/common/protocol/writer.ts';
import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import { NEVER_MS, untilTrue } from '../../../support/wait.ts';
import { FakeCluster, quickSettings } from '../../fake-cluster.ts';

/** Long timeouts, so that the client does not end a request before the test does. */
const PATIENT = { 'request.timeout.ms': `${NEVER_MS}`, 'default.api.timeout.ms': `${NEVER_MS}` };
const TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAg';
const opened: { close(): unknown }[] = [];

afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

function assignment(partitions: number[]): Buffer {
  const writer = new Writer();
  writer.int16(3);
  consumerProtocolAssignment.encode(writer, 3, { assignedPartitions: [{ topic: 't', partitions }] });
  return writer.toBuffer();
}

/** A fake coordinator with one member. Tests can change its answers while it runs. */
class FakeGroup {
  cluster!: FakeCluster;
  /** The events of the group and of the consumer, in order. */
  readonly events: string[] = [];
  assigned = [0, 1];
  generationId = 0;
  heartbeatError = 0;
  heartbeatCount = 0;
  committed: Record<number, number> = {};
  onCommit: (() => void) | undefined;
  readonly values = ['a', 'b', 'c'];

  static async start(): Promise<FakeGroup> {
    const group = new FakeGroup();
    group.cluster = await FakeCluster.start(1);
    opened.push(group.cluster);
    group.cluster.topics.push({ name: 't', topicId: TOPIC_ID, leaders: [1, 1] });
    group.#script();
    return group;
  }

  #script(): void {
    const broker = this.cluster.broker(1);
    broker.on(findCoordinatorRequest, findCoordinatorResponse, (body) => ({
      coordinators: body.coordinatorKeys.map((key) => ({ key, nodeId: 1, host: '127.0.0.1', port: broker.port })),
    }));
    broker.on(joinGroupRequest, joinGroupResponse, (body) => {
      if (body.memberId === '')
        return { errorCode: ErrorCode.MEMBER_ID_REQUIRED, memberId: 'test-1', protocolName: '' };
      this.events.push(`join ${body.protocols.map(({ name }) => name).join()}`);
      this.generationId++;
      this.heartbeatError = 0;
      const protocolName = 'range';
      return { generationId: this.generationId, protocolName, leader: 'another', memberId: body.memberId };
    });
    broker.on(syncGroupRequest, syncGroupResponse, () => ({ assignment: assignment(this.assigned) }));
    broker.on(heartbeatRequest, heartbeatResponse, () => {
      this.heartbeatCount++;
      return { errorCode: this.heartbeatError };
    });
    broker.on(leaveGroupRequest, leaveGroupResponse, (body) => {
      this.events.push(`leave ${body.members.map(({ memberId }) => memberId).join()}`);
      return { members: body.members.map(({ memberId, groupInstanceId }) => ({ memberId, groupInstanceId })) };
    });
    this.#scriptOffsets();
    this.#scriptRecords();
  }

  #scriptOffsets(): void {
    const broker = this.cluster.broker(1);
    broker.on(offsetFetchRequest, offsetFetchResponse, (body) => ({
      groups: body.groups.map(({ groupId, topics }) => ({
        groupId,
        topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => ({
            partitionIndex,
            committedOffset: this.committed[partitionIndex] ?? -1,
            metadata: '',
          })),
        })),
      })),
    }));
    broker.on(offsetCommitRequest, offsetCommitResponse, (body) => ({
      topics: body.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, committedOffset }) => {
          this.events.push(`commit ${partitionIndex}@${committedOffset} in ${body.generationIdOrMemberEpoch}`);
          this.committed[partitionIndex] = committedOffset;
          this.onCommit?.();
          return { partitionIndex };
        }),
      })),
    }));
  }

  #scriptRecords(): void {
    const broker = this.cluster.broker(1);
    broker.on(listOffsetsRequest, listOffsetsResponse, (body) => ({
      topics: body.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, offset: 0 })),
      })),
    }));
    broker.on(fetchRequest, fetchResponse, async (body) => {
      const responses = body.topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partition, fetchOffset }) => ({
          partitionIndex: partition,
          highWatermark: this.values.length,
          records: this.#records(partition, fetchOffset),
        })),
      }));
      await new Promise((resolve) => setTimeout(resolve, 5));
      return { responses };
    });
  }

  // Only partition 0 has records.
  #records(partition: number, fetchOffset: number): Buffer {
    if (partition !== 0 || fetchOffset >= this.values.length) return Buffer.alloc(0);
    const builder = new BatchBuilder();
    for (const value of this.values.slice(fetchOffset)) builder.append(1, null, Buffer.from(value));
    return builder.finish({ baseOffset: fetchOffset });
  }

  async consumer(more: Record<string, string> = {}): Promise<GroupConsumer> {
    const properties = quickSettings(this.cluster.bootstrap, {
      'group.id': 'g',
      'auto.offset.reset': 'earliest',
      'heartbeat.interval.ms': '5',
      'auto.commit.interval.ms': '60000',
      ...more,
    });
    const listener = {
      partitionsAssigned: (added: readonly { partition: number }[]) =>
        this.events.push(`assigned ${added.map(({ partition }) => partition).join()}`),
      partitionsRevoked: (revoked: readonly { partition: number }[]) =>
        this.events.push(`revoked ${revoked.map(({ partition }) => partition).join()}`),
    };
    const consumer = await GroupConsumer.create(properties, { topics: ['t'] }, { listener });
    opened.push(consumer);
    return consumer;
  }
}

async function read(consumer: GroupConsumer, count: number): Promise<string[]> {
  const values: string[] = [];
  while (values.length < count) {
    await consumer.poll(1000, (cursor) => values.push(cursor.value()?.toString() ?? ''), count - values.length);
  }
  return values;
}

test('a KIP-848 member does not wait for its heartbeat interval after it has lost its connection', async () => {
  const group = await FakeGroup.start();
  const broker = group.cluster.broker(1);
  const epochs: number[] = [];
  broker.on(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, ({ memberEpoch }) => {
    epochs.push(memberEpoch);
    const topicPartitions = [{ topicId: TOPIC_ID, partitions: [0] }];
    return {
      memberEpoch: 1,
      heartbeatIntervalMs: 3_600_000,
      assignment: memberEpoch === 0 ? { topicPartitions } : null,
    };
  });
  await read(await group.consumer({ 'group.protocol': 'consumer' }), 1);
  expect(epochs).toEqual([0, 1]);
  broker.dropConnections();
  await untilTrue(() => epochs.length > 2);
  expect(epochs).toEqual([0, 1, 1]);
});

describe('a member of a classic group', () => {
  test('reads from the committed offset, commits its new position and leaves', async () => {
    const group = await FakeGroup.start();
    group.committed = { 0: 1, 1: 0 };
    const consumer = await group.consumer();
    expect(await read(consumer, 1)).toEqual(['b']);
    await consumer.close();
    expect(group.committed).toEqual({ 0: 2, 1: 0 });
    expect(group.events).toEqual([
      'join range,cooperative-sticky',
      'assigned 0,1',
      'commit 0@2 in 1',
      'commit 1@0 in 1',
      'revoked 0,1',
      'leave test-1',
    ]);
  });

  test('is not assigned while it commits for a revocation', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer();
    await read(consumer, 2);
    const states = [consumer.isAssigned];
    group.onCommit = () => states.push(consumer.isAssigned);
    group.heartbeatError = ErrorCode.REBALANCE_IN_PROGRESS;
    await untilTrue(() => group.generationId === 2 && consumer.isAssigned);
    expect(states.slice(0, 2)).toEqual([true, false]);
  });

  test('commits before it joins again, and continues with its new partitions', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer();
    expect(await read(consumer, 2)).toEqual(['a', 'b']);
    group.assigned = [0];
    group.heartbeatError = ErrorCode.REBALANCE_IN_PROGRESS;
    await untilTrue(() => group.generationId === 2 && consumer.owned.length === 1);
    expect(group.events.slice(2)).toEqual([
      'commit 0@2 in 1',
      'commit 1@0 in 1',
      'revoked 0,1',
      'join range,cooperative-sticky',
      'assigned 0',
    ]);
    expect(await read(consumer, 1)).toEqual(['c']);
  });

  test.each([
    ['where it was', () => {}, 'c'],
    ['at the commit of another member', (group: FakeGroup) => Object.assign(group.committed, { 0: 1 }), 'b'],
    [
      'at the start of a recreated topic',
      (group: FakeGroup) =>
        group.cluster.topics.fill({ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAw', leaders: [1, 1] }),
      'a',
    ],
  ])('without commits, continues after a lost session %s', async (_, meanwhile, next) => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer({ 'enable.auto.commit': 'false' });
    expect(await read(consumer, 2)).toEqual(['a', 'b']);
    meanwhile(group);
    group.heartbeatError = ErrorCode.UNKNOWN_MEMBER_ID;
    await untilTrue(() => group.generationId === 2 && consumer.isAssigned);
    expect(await read(consumer, 1)).toEqual([next]);
  });

  test('with automatic commits, reads uncommitted records again after a lost session', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer();
    await read(consumer, 2);
    group.heartbeatError = ErrorCode.UNKNOWN_MEMBER_ID;
    await untilTrue(() => group.generationId === 2 && consumer.isAssigned);
    expect(await read(consumer, 1)).toEqual(['a']);
  });

  test('uses the position of a lost session only for the next assignment', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer({ 'enable.auto.commit': 'false' });
    const values = await read(consumer, 1);
    for (const error of [ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.REBALANCE_IN_PROGRESS]) {
      const { generationId } = group;
      group.heartbeatError = error;
      await untilTrue(() => group.generationId > generationId && consumer.isAssigned);
      values.push(...(await read(consumer, 1)));
    }
    expect(values).toEqual(['a', 'b', 'a']);
  });

  test('does not wait for its heartbeat interval after it has lost its connection', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer({ 'heartbeat.interval.ms': '3600000', 'session.timeout.ms': '7200000' });
    await read(consumer, 1);
    group.cluster.broker(1).dropConnections();
    await untilTrue(() => group.heartbeatCount > 0);
    expect(group.generationId).toBe(1);
  });

  test('keeps its partitions and positions when the coordinator moves', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer({ 'enable.auto.commit': 'false' });
    expect(await read(consumer, 2)).toEqual(['a', 'b']);
    const laterCount = group.heartbeatCount + 2;
    group.heartbeatError = ErrorCode.NOT_COORDINATOR;
    await untilTrue(() => group.heartbeatCount > laterCount);
    expect(group.events).toEqual(['join range,cooperative-sticky', 'assigned 0,1']);
    expect(await read(consumer, 1)).toEqual(['c']);
  });

  test('commits in the background, but only new positions', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer({ 'auto.commit.interval.ms': '5' });
    await read(consumer, 3);
    await untilTrue(() => group.committed[0] === 3 && group.committed[1] === 0);
    const before = [...group.events];
    const laterCount = group.heartbeatCount + 10;
    await untilTrue(() => group.heartbeatCount > laterCount);
    expect(group.events).toEqual(before);
  });

  test('does not commit after the group has removed it', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer();
    await read(consumer, 2);
    group.heartbeatError = ErrorCode.UNKNOWN_MEMBER_ID;
    await untilTrue(() => group.generationId === 2 && consumer.owned.length === 2);
    expect(group.events.slice(2)).toEqual(['revoked 0,1', 'join range,cooperative-sticky', 'assigned 0,1']);
    expect(group.committed).toEqual({});
  });

  test('sends only explicit commits when auto commit is off', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer({ 'enable.auto.commit': 'false' });
    await read(consumer, 3);
    await consumer.commit([{ topic: 't', partition: 0, offset: 3 }]);
    await consumer.close();
    expect(group.events.filter((event) => event.startsWith('commit'))).toEqual(['commit 0@3 in 1']);
  });

  test('stays in the group when it closes and is static', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer({ 'group.instance.id': 'i' });
    await read(consumer, 1);
    await consumer.close();
    expect(group.events.filter((event) => event.startsWith('leave'))).toEqual([]);
  });

  test('closes after the given timeout and counts the uncommitted records when its commit is not answered', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer(PATIENT);
    await read(consumer, 1);
    group.cluster.broker(1).on(offsetCommitRequest, offsetCommitResponse, () => 'silence');
    await consumer.close(20);
    expect(consumer.uncommittedCount).toBe(1);
  });

  test('counts the uncommitted records, too, when a background commit is not answered', async () => {
    const group = await FakeGroup.start();
    let isAsked = false;
    group.cluster.broker(1).on(offsetCommitRequest, offsetCommitResponse, () => {
      isAsked = true;
      return 'silence';
    });
    const consumer = await group.consumer({ ...PATIENT, 'auto.commit.interval.ms': '200' });
    await read(consumer, 1);
    await untilTrue(() => isAsked);
    await consumer.close(20);
    expect(consumer.uncommittedCount).toBe(1);
  });

  test('can get a shorter timeout while it closes', async () => {
    const group = await FakeGroup.start();
    const consumer = await group.consumer(PATIENT);
    await read(consumer, 1);
    group.cluster.broker(1).on(offsetCommitRequest, offsetCommitResponse, () => 'silence');
    const closed = consumer.close();
    await Promise.all([consumer.close(0), closed]);
    expect(consumer.uncommittedCount).toBe(1);
  });

  test('closes at once when it has never found a coordinator', async () => {
    const group = await FakeGroup.start();
    group.cluster.broker(1).on(findCoordinatorRequest, findCoordinatorResponse, () => 'silence');
    const consumer = await group.consumer(PATIENT);
    await untilTrue(() => group.cluster.broker(1).bodies(findCoordinatorRequest).length > 0);
    await consumer.close(NEVER_MS);
    expect(consumer.uncommittedCount).toBe(0);
  });

  test('fails in poll when an error cannot be solved by a retry', async () => {
    const group = await FakeGroup.start();
    group.cluster.broker(1).on(joinGroupRequest, joinGroupResponse, () => ({
      errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED,
      protocolName: '',
    }));
    const consumer = await group.consumer();
    await expect(consumer.poll(5000, () => {})).rejects.toMatchObject({ errorName: 'GROUP_AUTHORIZATION_FAILED' });
  });
});
