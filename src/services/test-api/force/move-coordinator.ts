/** Moves a coordinator by moving the leader of the internal topic partition that its key hashes to. */

import { describeTransactions } from '../../../client/admin/transactions.ts';
import { coordinatorPartition } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { TestApiSession } from '../session.ts';
import type { TopicTopology } from './brokers.ts';
import { moveLeader } from './move-leader.ts';
import { runOnGroupCoordinator, runOnTransactionCoordinator } from './timeouts.ts';
import type { CoordinatorMove } from './types.ts';

export function moveGroupCoordinator(
  session: TestApiSession,
  groupId: string,
  node?: number,
): Promise<CoordinatorMove> {
  return move(session, groupId, node, () =>
    runOnGroupCoordinator(session, groupId, (coordinator, topology) =>
      coordinator.groupType(groupId).then(() => topology),
    ),
  );
}

export function moveTransactionCoordinator(
  session: TestApiSession,
  id: string,
  node?: number,
): Promise<CoordinatorMove> {
  return move(session, id, node, () =>
    runOnTransactionCoordinator(session, id, async (_coordinator, topology) => {
      const described = (await session.withClient((client) => describeTransactions(client, [id]))).get(id);
      if (!(described instanceof KafkaError)) return topology;
      if (described.errorName !== 'TRANSACTIONAL_ID_NOT_FOUND') throw described;
      throw new KafkaError(described.errorName, `there is no transactional id ${safeLine(id)}`);
    }),
  );
}

/** @param waitUntilLoaded waits until the present coordinator has loaded the key, and throws when it does not know the key */
async function move(
  session: TestApiSession,
  key: string,
  node: number | undefined,
  waitUntilLoaded: () => Promise<TopicTopology>,
): Promise<CoordinatorMove> {
  const { topic, partitions, usedPartitionCount } = await waitUntilLoaded();
  const partition = coordinatorPartition(key, usedPartitionCount);
  const { leader, previousLeader } = await moveLeader(session, { topic, partition }, node).catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error;
    const isOnlyReplica =
      error.errorName === 'ELIGIBLE_LEADERS_NOT_AVAILABLE' && partitions[partition]?.replicas.length === 1;
    const hint = isOnlyReplica ? '; a fault with the error NOT_COORDINATOR makes clients search for it again' : '';
    throw new KafkaError(error.errorName, `the coordinator of ${safeLine(key)} cannot move: ${error.message}${hint}`);
  });
  await waitUntilLoaded();
  return { coordinator: leader, previousCoordinator: previousLeader };
}
