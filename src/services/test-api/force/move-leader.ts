/**
 * Moves a leader as a Kafka operator does: a reassignment makes the node the preferred replica, and a preferred leader
 * election follows. So auto leader rebalancing does not move it back.
 */

import { alterPartitionReassignments, ElectionType, electLeaders } from '../../../client/admin/topics/partitions.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { unwrapResults } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { PartitionView } from '../../../server/broker/operations.ts';
import type { TestApiSession } from '../session.ts';
import { leaderOf, requireTopology, retryTransient } from './brokers.ts';
import type { LeaderMove } from './types.ts';

export async function moveLeader(
  session: TestApiSession,
  topicPartition: TopicPartition,
  node: number | undefined,
): Promise<LeaderMove> {
  const name = nameOfPartition(topicPartition);
  const read = async (): Promise<PartitionView> =>
    leaderOf(await requireTopology(session, topicPartition.topic), topicPartition.partition);
  const before = await retryTransient(session, read);
  const leader = chooseLeader(name, before, node);
  const replicas = rotateToFront(leader, before.replicas);
  await session.withClient((client) => elect(client, topicPartition, replicas, before.replicas));
  await retryTransient(session, async () => {
    if ((await read()).leader === leader) return;
    throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `node ${leader} was elected, but does not lead ${name}`);
  });
  return { leader, previousLeader: before.leader, replicas };
}

/** Rotates the replicas, so that repeated moves visit all of them. */
function rotateToFront(id: number, replicas: readonly number[]): number[] {
  const index = replicas.indexOf(id);
  return [...replicas.slice(index), ...replicas.slice(0, index)];
}

function chooseLeader(name: string, partition: PartitionView, node: number | undefined): number {
  const { leader, replicas, isr, isReassigning } = partition;
  if (isReassigning) throw new KafkaError('REASSIGNMENT_IN_PROGRESS', `${name} is being reassigned`);
  if (node !== undefined && !replicas.includes(node)) {
    const problem = `node ${node} has no replica of ${name}; its replicas are on ${replicas.join(', ')}`;
    throw new KafkaError('INVALID_REPLICA_ASSIGNMENT', problem);
  }
  const chosen = node ?? rotateToFront(leader, replicas).find((id) => id !== leader && isr.includes(id));
  if (chosen !== undefined && isr.includes(chosen)) return chosen;
  const subject =
    node === undefined ? `no other replica of ${name} is` : `the replica of ${name} on node ${node} is not`;
  const problem =
    replicas.length === 1
      ? `${name} has only one replica, on node ${leader}`
      : `${subject} in sync; the ISR is ${isr.join(', ')}`;
  throw new KafkaError('ELIGIBLE_LEADERS_NOT_AVAILABLE', problem);
}

async function elect(
  client: KafkaClient,
  topicPartition: TopicPartition,
  replicas: readonly number[],
  previousReplicas: readonly number[],
): Promise<void> {
  unwrapResults(await alterPartitionReassignments(client, [{ ...topicPartition, replicas }]));
  const [error] = (await electLeaders(client, ElectionType.PREFERRED, [topicPartition])).values();
  if (error === undefined || error.errorName === 'ELECTION_NOT_NEEDED') return;
  // The node has left the ISR in the meantime.
  await alterPartitionReassignments(client, [{ ...topicPartition, replicas: previousReplicas }]);
  throw error;
}
