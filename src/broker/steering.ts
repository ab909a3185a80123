/**
 * The orders with which `src/control` acts on one broker. An order has at most one argument. The argument and the result are plain
 * JSON, because the caller may be another process.
 */
import type { NodeContext } from './config/node-context.ts';
import type { Faults } from './faults/faults.ts';
import { faultOrders } from './faults/orders.ts';
import type { FaultOrders } from './faults/types.ts';
import { type CoordinatorOrders, coordinatorOrders } from './force/coordinator-orders.ts';
import { type LogOrders, logOrders } from './force/log-orders.ts';
import type { ClientProblemKind } from './listeners/client-problems.ts';
import type { NodeParts } from './node-parts.ts';

export type { CleanedPartition, PartitionView, TopicView } from './force/log-orders.ts';

export interface BrokerSteering extends CoordinatorOrders, LogOrders, FaultOrders {
  /** Forgets what earlier tests have left in this broker's memory. */
  forget(): void;
  /** The problems of clients since {@link forget}, the newest last. */
  clientProblems(): { readonly kind: ClientProblemKind; readonly sentence: string }[];
}

export function brokerSteering(context: NodeContext, parts: NodeParts, faults: Faults): BrokerSteering {
  const { clock } = context;
  const { listeners } = parts;
  let forgottenMs = 0;
  return {
    ...coordinatorOrders(clock, parts.groups.coordinator, parts.transactions, parts.shareDelivery),
    ...logOrders(context, parts.replicaManager, parts.logManager),
    ...faultOrders(context, faults),
    forget() {
      faults.clear();
      forgottenMs = clock.nowMs();
    },
    clientProblems: () =>
      listeners.problems
        .all()
        .flatMap(({ kind, sentence, lastMs }) => (lastMs > forgottenMs ? { kind, sentence } : [])),
  };
}
