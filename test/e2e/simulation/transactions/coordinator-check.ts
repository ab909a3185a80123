import type { PartitionOracle } from '../checks/oracle.ts';
import type { SimulatedNode } from '../simulated-cluster.ts';

/**
 * Checks that a coordinator is done with an epoch only when all its markers are replicated. Clients would notice a mistake
 * here only if the leader of a partition failed in that short time. Throws an Error at a violation.
 */
export function checkCoordinator({ server, host }: SimulatedNode, oracle: PartitionOracle): void {
  for (const [transactionalId, { state, producerId, producerEpoch }] of server?.internals.transactions.list() ?? []) {
    if (state === 'PrepareCommit' || state === 'PrepareAbort') continue;
    for (const committed of oracle.partitions) {
      // The oracle does not follow a damaged log at first.
      const openEpoch = committed.damage === undefined ? committed.openEpoch(producerId) : undefined;
      if (openEpoch === undefined || openEpoch >= producerEpoch) continue;
      throw new Error(
        `${transactionalId} is ${state} in epoch ${producerEpoch} on ${host}, but a marker for epoch ${openEpoch} is not replicated`,
      );
    }
  }
}
