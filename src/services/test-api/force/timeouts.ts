/** Runs operations on group and transaction coordinators, and forces transaction and record lock timeouts. */
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { comparePartitions } from '../../../common/base/topic-partition.ts';
import type { TestApiSession } from '../session.ts';
import type { AsyncOperations } from '../test-cluster.ts';
import { callBroker, runOnCoordinator, type TopicTopology } from './brokers.ts';
import type { ExpiredLocks, ExpiredTransaction } from './types.ts';

export function runOnGroupCoordinator<T>(
  session: TestApiSession,
  groupId: string,
  operation: (coordinator: AsyncOperations, topology: TopicTopology) => Promise<T>,
): Promise<T> {
  const notFound = new KafkaError('GROUP_ID_NOT_FOUND', `there is no group ${safeLine(groupId)}`);
  return runOnCoordinator(session, { topic: OFFSETS_TOPIC, key: groupId, notFound }, operation);
}

export function runOnTransactionCoordinator<T>(
  session: TestApiSession,
  transactionalId: string,
  operation: (coordinator: AsyncOperations, topology: TopicTopology) => Promise<T>,
): Promise<T> {
  const notFound = new KafkaError(
    'TRANSACTIONAL_ID_NOT_FOUND',
    `there is no transactional id ${safeLine(transactionalId)}`,
  );
  return runOnCoordinator(session, { topic: TRANSACTIONS_TOPIC, key: transactionalId, notFound }, operation);
}

export async function expireTransaction(session: TestApiSession, transactionalId: string): Promise<ExpiredTransaction> {
  const partitions = await runOnTransactionCoordinator(session, transactionalId, (broker) =>
    broker.expireTransaction(transactionalId),
  );
  return { partitions: sorted(partitions) };
}

/** Partition leaders hold the locks, so the operation goes to every broker. */
export async function expireLocks(session: TestApiSession, groupId: string): Promise<ExpiredLocks> {
  const { brokers } = await runOnGroupCoordinator(session, groupId, async (coordinator, topology) => {
    const type = await coordinator.groupType(groupId);
    if (type === 'share') return topology;
    throw new KafkaError('GROUP_ID_NOT_FOUND', `${safeLine(groupId)} is a ${type} group; only share groups have locks`);
  });
  const expireOn = (broker: AsyncOperations) => callBroker(session, () => broker.expireLocks(groupId));
  const partitions = (await Promise.all(Array.from(brokers.values(), expireOn))).flat();
  if (partitions.length === 0)
    throw new KafkaError('INVALID_RECORD_STATE', `no member of the share group ${safeLine(groupId)} holds a record`);
  return { records: partitions.reduce((sum, { records }) => sum + records, 0), partitions: sorted(partitions) };
}

function sorted<T extends { readonly topic: string; readonly partition: number }>(partitions: T[]): T[] {
  return partitions.sort(comparePartitions);
}
