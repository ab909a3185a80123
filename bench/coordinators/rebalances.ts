/** Measures a rebalance in each protocol: members join an empty group, get three partitions each, and leave. */

import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../src/common/protocol/consumer-protocol.ts';
import { joinGroupRequest, joinGroupResponse } from '../../src/common/protocol/messages/11-join-group.ts';
import { leaveGroupRequest, leaveGroupResponse } from '../../src/common/protocol/messages/13-leave-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../src/common/protocol/messages/14-sync-group.ts';
import { encodeValue } from '../../src/server/coordinator-common/record-codec.ts';
import type { KafkaConnection } from '../../test/support/raw-client.ts';
import type { Row } from '../support.ts';
import {
  createTopic,
  onWarmBrokers,
  range,
  succeeded,
  timed,
  waitForGroupCoordinator,
  withConnections,
} from './harness.ts';
import { ConsumerMember, type Member, NO_DELAYS, ShareMember, StreamsMember, settle } from './members.ts';

const PARTITIONS_PER_MEMBER = 3;
const TOPIC = 'wide';

type Rebalance = (connections: readonly KafkaConnection[], groupId: string, pauseMs: number) => Promise<void>;

const classic: Rebalance = async (connections, groupId) => {
  const protocols = [{ name: 'range', metadata: encodeValue(consumerProtocolSubscription, { topics: [TOPIC] }) }];
  const request = {
    groupId,
    sessionTimeoutMs: 45_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: 'consumer',
    protocols,
  };
  const join = (connection: KafkaConnection, memberId: string) =>
    connection.send(joinGroupRequest, joinGroupResponse, 9, { ...request, memberId });
  const getId = async (connection: KafkaConnection) => ({
    connection,
    memberId: (await join(connection, '')).memberId,
  });
  const joinAndSync = async ({ connection, memberId }: { connection: KafkaConnection; memberId: string }) => {
    const { members, generationId } = succeeded(await join(connection, memberId));
    const assignments = members.map((member, i) => ({
      memberId: member.memberId,
      assignment: assignmentOf(i, members.length),
    }));
    succeeded(
      await connection.send(syncGroupRequest, syncGroupResponse, 4, { groupId, memberId, generationId, assignments }),
    );
  };
  // An empty group waits for nobody. A group with a leader waits for all members that have got an id.
  const members = await Promise.all(connections.slice(0, 1).map(getId));
  await Promise.all(members.map(joinAndSync));
  members.push(...(await Promise.all(connections.slice(1).map(getId))));
  await Promise.all(members.map(joinAndSync));
  await Promise.all(
    members.map(({ connection, memberId }) =>
      connection.send(leaveGroupRequest, leaveGroupResponse, 5, { groupId, members: [{ memberId }] }),
    ),
  );
};

function assignmentOf(memberIndex: number, memberCount: number): Buffer {
  const partitions = range(PARTITIONS_PER_MEMBER).map((i) => i * memberCount + memberIndex);
  return encodeValue(consumerProtocolAssignment, { assignedPartitions: [{ topic: TOPIC, partitions }] });
}

function byHeartbeats(Kind: new (connection: KafkaConnection, groupId: string, topic: string) => Member): Rebalance {
  return async (connections, groupId, pauseMs) => {
    const members = connections.map((connection) => new Kind(connection, groupId, TOPIC));
    await settle(members, members.length * PARTITIONS_PER_MEMBER, pauseMs);
    await Promise.all(members.map((member) => member.leave()));
  };
}

const PROTOCOLS = {
  classic,
  consumer: byHeartbeats(ConsumerMember),
  share: byHeartbeats(ShareMember),
  streams: byHeartbeats(StreamsMember),
};

export function rebalances(runs: number): Promise<Row[]> {
  // The operating system counts processor time in steps of 10 ms, so a round has several rebalances.
  return measure(runs, { members: 100, repeats: 15, label: '', overrides: NO_DELAYS, pauseMs: 0 });
}

export function largeRebalances(runs: number): Promise<Row[]> {
  // An assignment for each of so many joins would take longer than a session, so the default interval of a second stays.
  const overrides = ['group.streams.initial.rebalance.delay.ms=0', 'group.share.max.size=1000'];
  return measure(runs, { members: 1000, repeats: 1, label: ' of 1000 members', overrides, pauseMs: 1000 });
}

interface Setting {
  readonly members: number;
  readonly repeats: number;
  readonly label: string;
  readonly overrides: string[];
  /** The pause between two rounds of heartbeats. */
  readonly pauseMs: number;
}

async function measure(runs: number, setting: Setting): Promise<Row[]> {
  const { members, repeats, label, overrides, pauseMs } = setting;
  const both = await onWarmBrokers(runs, overrides, async (broker, admin, round) => {
    if (round === 0) await createTopic(admin, TOPIC, members * PARTITIONS_PER_MEMBER);
    return withConnections(broker, members, async (connections) => {
      const times = new Map<string, { wallMs: number; cpuMs: number }>();
      for (const [protocol, rebalance] of Object.entries(PROTOCOLS)) {
        await waitForGroupCoordinator(admin, protocol);
        const repeat = async (): Promise<void> => {
          for (const _ of range(repeats)) await rebalance(connections, protocol, pauseMs);
        };
        times.set(protocol, await timed(broker, repeat));
      }
      return times;
    });
  });
  return Object.keys(PROTOCOLS).flatMap((protocol) => {
    const name = `rebalance of a ${protocol} group${label}`;
    const medians = (time: 'wallMs' | 'cpuMs') => both((m) => (m.get(protocol)?.[time] ?? Number.NaN) / repeats);
    return [
      { name, unit: 'ms', ...medians('wallMs') },
      { name: `broker CPU for the ${name}`, unit: 'ms', ...medians('cpuMs') },
    ];
  });
}
