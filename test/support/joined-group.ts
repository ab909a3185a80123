import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../src/common/protocol/messages/10-find-coordinator.ts';
import { joinGroupRequest, joinGroupResponse } from '../../src/common/protocol/messages/11-join-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../src/common/protocol/messages/14-sync-group.ts';
import type { KafkaConnection } from './raw-client.ts';
import { until } from './wait.ts';

export interface JoinOptions {
  readonly groupId: string;
  readonly protocolType: string;
  readonly protocol?: string;
  readonly groupInstanceId?: string;
}

/** Makes a stable classic group with one member, which stays for five minutes without a heartbeat. */
export async function joinAlone(connection: KafkaConnection, options: JoinOptions): Promise<void> {
  const { groupId, protocolType, protocol = 'default', groupInstanceId = 'worker-1' } = options;
  const timeouts = { sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 300_000 };
  const protocols = [{ name: protocol, metadata: Buffer.alloc(0) }];
  await until(`a member joins ${JSON.stringify(groupId)}`, async () => {
    // The first FindCoordinator request creates __consumer_offsets.
    await connection.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key: groupId });
    const member = { groupId, groupInstanceId, memberId: '', protocolType, protocols, ...timeouts };
    const { errorCode, generationId, memberId } = await connection.send(joinGroupRequest, joinGroupResponse, 5, member);
    if (errorCode !== 0) return false;
    const assignments = [{ memberId, assignment: Buffer.alloc(0) }];
    const sync = { groupId, groupInstanceId, generationId, memberId, assignments };
    return (await connection.send(syncGroupRequest, syncGroupResponse, 3, sync)).errorCode === 0;
  });
}
