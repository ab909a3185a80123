/** Creates the groups that a test suite leaves behind. */
import { encodeSubscription } from '../../src/client/consumer/group/classic-protocol.ts';
import { consumerProtocolAssignment } from '../../src/common/protocol/consumer-protocol.ts';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../src/common/protocol/messages/08-offset-commit.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../src/common/protocol/messages/10-find-coordinator.ts';
import { joinGroupRequest, joinGroupResponse } from '../../src/common/protocol/messages/11-join-group.ts';
import { leaveGroupRequest, leaveGroupResponse } from '../../src/common/protocol/messages/13-leave-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../src/common/protocol/messages/14-sync-group.ts';
import { createTopicsRequest, createTopicsResponse } from '../../src/common/protocol/messages/19-create-topics.ts';
import { Writer } from '../../src/common/protocol/writer.ts';
import { connectTo, produceBatch } from './raw-client.ts';
import { until } from './wait.ts';

const CONCURRENT_CONSUMERS = 32;
const TOPICS_PER_REQUEST = 50;
const TIMEOUT_MS = 120_000;

async function consumeAndLeave(bootstrap: string, groupId: string, topic: string, partitions: number[]): Promise<void> {
  const connection = Object.assign(await connectTo(bootstrap), { clientId: 'app' });
  const protocols = [{ name: 'range', metadata: encodeSubscription([topic], [], 0, null) }];
  const timeouts = { sessionTimeoutMs: TIMEOUT_MS, rebalanceTimeoutMs: TIMEOUT_MS };
  const { memberId, generationId } = await until(`a member joins ${groupId}`, async () => {
    const join = { groupId, memberId: '', protocolType: 'consumer', protocols, ...timeouts };
    const response = await connection.send(joinGroupRequest, joinGroupResponse, 3, join);
    return response.errorCode === 0 && response;
  });
  const writer = new Writer();
  writer.int16(0);
  consumerProtocolAssignment.encode(writer, 0, { assignedPartitions: [{ topic, partitions }] });
  const assignments = [{ memberId, assignment: writer.toBuffer() }];
  await connection.send(syncGroupRequest, syncGroupResponse, 2, { groupId, memberId, generationId, assignments });
  const fetches = partitions.map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1000 }));
  await connection.send(fetchRequest, fetchResponse, 11, { topics: [{ topic, partitions: fetches }] });
  const commits = partitions.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: partitionIndex === 0 ? 1 : 0,
  }));
  const commit = {
    groupId,
    memberId,
    generationIdOrMemberEpoch: generationId,
    topics: [{ name: topic, partitions: commits }],
  };
  await connection.send(offsetCommitRequest, offsetCommitResponse, 5, commit);
  await connection.send(leaveGroupRequest, leaveGroupResponse, 2, { groupId, memberId });
  connection.close();
}

/**
 * Creates the topics on a single broker, with two records in partition 0, and the group `group-N` for the Nth name. Its member
 * joins, fetches, commits the first record and leaves. All members have one client id.
 */
export async function leaveGroups(
  bootstrap: string,
  topicNames: readonly string[],
  numPartitions: number,
): Promise<void> {
  const producer = await connectTo(bootstrap);
  // This creates __consumer_offsets.
  await producer.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key: 'group-0' });
  const missing = [...new Set(topicNames)].map((name) => ({ name, numPartitions, replicationFactor: 1 }));
  while (missing.length > 0) {
    const topics = missing.splice(0, TOPICS_PER_REQUEST);
    await producer.send(createTopicsRequest, createTopicsResponse, 4, { topics, timeoutMs: TIMEOUT_MS });
    for (const { name } of topics)
      await until(`${name} has records`, () => produceBatch(producer, name, 0, ['a', 'b']).catch(() => undefined));
  }
  producer.close();
  const partitions = [...Array(numPartitions).keys()];
  const queue = topicNames.entries();
  const work = async (): Promise<void> => {
    for (const [index, topic] of queue) await consumeAndLeave(bootstrap, `group-${index}`, topic, partitions);
  };
  await Promise.all(Array.from({ length: CONCURRENT_CONSUMERS }, work));
}
