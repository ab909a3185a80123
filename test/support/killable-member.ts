/** Group members on raw connections, which send no heartbeats and can end without leaving. */
import { offsetCommitRequest, offsetCommitResponse } from '../../src/common/protocol/messages/08-offset-commit.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../src/common/protocol/messages/10-find-coordinator.ts';
import { joinGroupRequest, joinGroupResponse } from '../../src/common/protocol/messages/11-join-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../src/common/protocol/messages/14-sync-group.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import { connectTo, type KafkaConnection } from './raw-client.ts';
import { NEVER_MS, until } from './wait.ts';

export type GroupProtocol = 'classic' | 'consumer' | 'share';

export interface KillableMember {
  readonly connection: KafkaConnection;
  readonly memberId: string;
  /** Closes its connection, and resolves when the broker has closed it too. */
  kill(): Promise<void>;
}

let memberCount = 0;

/** Version 3 of JoinGroup needs no member id first, and version 5 has the instance id. */
export function sendJoinGroup(connection: KafkaConnection, groupId: string, memberId = '', instanceId?: string) {
  const protocols = [{ name: 'range', metadata: Buffer.alloc(10) }];
  const timeouts = { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: NEVER_MS };
  const body = { groupId, memberId, protocolType: 'consumer', protocols, ...timeouts };
  const withInstance = instanceId === undefined ? body : { ...body, groupInstanceId: instanceId };
  return connection.send(joinGroupRequest, joinGroupResponse, instanceId === undefined ? 3 : 5, withInstance);
}

/** Joins a group, and commits offset 1 of partition 0 unless it is a share group. A classic group must be empty. */
export async function joinAs(
  protocol: GroupProtocol,
  bootstrap: string,
  groupId: string,
  topic: string,
  instanceId?: string,
): Promise<KillableMember> {
  const connection = Object.assign(await connectTo(bootstrap), { clientId: `app-${++memberCount}` });
  const fields = { groupId, memberId: `member-${memberCount}`, subscribedTopicNames: [topic] };
  const send = async () => {
    if (protocol === 'share')
      return connection.send(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, 1, fields);
    if (protocol === 'consumer') {
      const body = { ...fields, instanceId: instanceId ?? null, rebalanceTimeoutMs: NEVER_MS, topicPartitions: [] };
      return connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, body);
    }
    const { errorCode, memberId, generationId } = await sendJoinGroup(connection, groupId, '', instanceId);
    if (errorCode === 0)
      await connection.send(syncGroupRequest, syncGroupResponse, 2, { groupId, memberId, generationId });
    return { errorCode, memberId, memberEpoch: generationId };
  };
  let joined = { errorCode: -1, memberId: '' as string | null, memberEpoch: 0 };
  await until(`a member joins ${groupId}`, async () => {
    await connection.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key: groupId });
    joined = await send();
    return joined.errorCode === 0;
  });
  const memberId = joined.memberId ?? '';
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
  const commit = { groupId, memberId, generationIdOrMemberEpoch: joined.memberEpoch, topics };
  if (protocol !== 'share') await connection.send(offsetCommitRequest, offsetCommitResponse, 9, commit);
  const kill = async (): Promise<void> => {
    connection.socket.end();
    await connection.closed;
  };
  return { connection, memberId, kill };
}
