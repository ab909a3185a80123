/**
 * Sends requests that would be valid, but for one epoch that is one too low. All of them must be fenced. Faults alone seldom delay
 * a request for just so long that only one of its epochs is outdated.
 */
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from '../../../../src/common/protocol/messages/08-offset-commit.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../../src/common/protocol/messages/12-heartbeat.ts';
import {
  alterPartitionRequest,
  alterPartitionResponse,
} from '../../../../src/common/protocol/messages/56-alter-partition.ts';
import {
  brokerHeartbeatRequest,
  brokerHeartbeatResponse,
} from '../../../../src/common/protocol/messages/63-broker-heartbeat.ts';
import { ClassicGroup } from '../../../../src/server/group-coordinator/classic/classic-group.ts';
import type { MetadataImage } from '../../../../src/server/metadata/metadata-image.ts';
import { pick } from '../plan.ts';
import { CONTROLLER_PORT, type SimulatedCluster, type SimulatedNode } from '../simulated-cluster.ts';
import { SimulatedClient } from './simulated-client.ts';

const MAX_INTERVAL_MS = 2000;

export function startZombie(cluster: SimulatedCluster, topic: string): void {
  const client = new SimulatedClient(cluster, 'zombie');
  const controllerClient = new SimulatedClient(cluster, 'zombie-broker', CONTROLLER_PORT);
  client.run(async () => {
    for (;;) {
      await client.sleep(cluster.random.int(MAX_INTERVAL_MS));
      for (const node of cluster.nodes) {
        const { raft, loader } = node.server?.internals ?? {};
        if (!node.isReady || loader === undefined) continue;
        const accepted =
          (raft?.isLeader ? await askController(controllerClient, node.id, loader.image, topic) : undefined) ??
          (await askCoordinator(client, node, loader.image.topic(topic)?.id, topic));
        if (accepted !== undefined) throw new Error(`${node.host} has accepted ${accepted}`);
      }
    }
  });
}

/** Describes the request if it was accepted. */
async function askController(
  client: SimulatedClient,
  nodeId: number,
  image: MetadataImage,
  topic: string,
): Promise<string | undefined> {
  const { id: topicId, partitions: [partition] = [] } = image.topic(topic) ?? {};
  if (topicId === undefined || partition === undefined || partition.leader < 0) return undefined;
  const stale = client.pick(['leader', 'partition', 'sender', 'member', 'heartbeat'] as const);
  const epochOf = (kind: typeof stale, current = 0): number => current - Number(kind === stale);
  const { leader: brokerId, isr } = partition;
  const brokerEpoch = image.brokers.get(brokerId)?.epoch;
  if (stale === 'heartbeat') {
    const body = { brokerId, brokerEpoch: epochOf('heartbeat', brokerEpoch) };
    const response = await client.request(nodeId, brokerHeartbeatRequest, brokerHeartbeatResponse, body);
    return response?.errorCode === 0 ? 'a BrokerHeartbeat with an old epoch' : undefined;
  }
  const change = {
    partitionIndex: 0,
    leaderEpoch: epochOf('leader', partition.leaderEpoch),
    partitionEpoch: epochOf('partition', partition.partitionEpoch),
    newIsrWithEpochs: isr.map((id) => ({ brokerId: id, brokerEpoch: epochOf('member', image.brokers.get(id)?.epoch) })),
  };
  const body = { brokerId, brokerEpoch: epochOf('sender', brokerEpoch), topics: [{ topicId, partitions: [change] }] };
  const response = await client.request(nodeId, alterPartitionRequest, alterPartitionResponse, body);
  return response?.topics[0]?.partitions[0]?.errorCode === 0
    ? `an AlterPartition with an old ${stale} epoch`
    : undefined;
}

/** Only classic groups: a consumer group accepts older epochs for the partitions that a member still has (KIP-1251). */
async function askCoordinator(
  client: SimulatedClient,
  { id, server }: SimulatedNode,
  topicId: string | undefined,
  name: string,
): Promise<string | undefined> {
  const { random } = client.cluster;
  const [shard] = server?.internals.groups.runtime.activeStates ?? [];
  const group = pick(random, [...(shard?.groups.values() ?? [])]);
  if (!(group instanceof ClassicGroup) || group.state !== 'Stable' || topicId === undefined) return undefined;
  const { groupId } = group;
  const { memberId = '', groupInstanceId = null } = pick(random, [...group.members.values()]) ?? {};
  const [member, generationId] = [{ groupId, memberId, groupInstanceId }, group.generationId - 1];
  const topics = [{ name, topicId, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }];
  const commit = { ...member, generationIdOrMemberEpoch: generationId, topics };
  const result = client.oneIn(2)
    ? await client.request(id, heartbeatRequest, heartbeatResponse, { ...member, generationId })
    : (await client.request(id, offsetCommitRequest, offsetCommitResponse, commit))?.topics[0]?.partitions[0];
  return result?.errorCode === 0 ? `the old generation ${generationId} of ${groupId}` : undefined;
}
