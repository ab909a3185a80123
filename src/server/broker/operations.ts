/**
 * The operations with which the test API acts on one broker. An operation has at most one argument. The argument and
 * the result are plain JSON, because the caller may be another process, even of another release. To rename an operation
 * or a field, map it to its released name in the test API's `wire-names.ts`.
 */

import type { NodeContext } from './config/node-context.ts';
import { type BrokerDiagnostics, collectDiagnostics, type DiagnosticsRequest } from './diagnostics/consumption-view.ts';
import type { FaultInjector } from './faults/fault-injector.ts';
import { faultOperations } from './faults/operations.ts';
import type { FaultOperations, SavedRule } from './faults/types.ts';
import { type CoordinatorOperations, coordinatorOperations } from './force/coordinator-operations.ts';
import { type LogOperations, logOperations } from './force/log-operations.ts';
import {
  type GroupMemberIds,
  StaleMembers,
  type StaleMembersInput,
  type SuspectMembers,
} from './force/stale-members.ts';
import { type DeadMembersInput, type MembersObstacle, removeDeadMembers } from './groups/dead-members.ts';
import type { ClientProblemKind } from './listeners/client-problems.ts';
import type { NodeComponents } from './node-components.ts';
import { type StateView, viewState } from './state-view.ts';

export type * from './diagnostics/consumption-view.ts';
export type { CleanedPartition, LogStartOffsetUpdate, PartitionView, TopicView } from './force/log-operations.ts';
export type { SuspectMembers } from './force/stale-members.ts';
export type { DeadMembersInput, MembersObstacle } from './groups/dead-members.ts';
export type * from './state-view.ts';

import { runStepsAsync } from '../../common/base/async/steps.ts';

interface BrokerHealth {
  /** A data dir whose disk is full. */
  readonly fullDataDir: string | null;
  /** True when the cluster has no other broker, not even a stopped one. */
  readonly isOnlyBroker: boolean;
  readonly isStopping: boolean;
}

export interface BrokerOperations extends CoordinatorOperations, LogOperations, FaultOperations {
  /** Resets the in-memory state that earlier tests left in this broker, and replaces its fault rules with `rules`. */
  resetTestState(rules?: readonly SavedRule[]): void;
  viewState(): StateView;
  health(): BrokerHealth;
  /** Returns this broker's diagnostics for the given groups and for the consumers of the given topics. */
  diagnostics(query: DiagnosticsRequest): Promise<BrokerDiagnostics>;
  /**
   * Marks members as stale: they are evicted as soon as another member joins their group. Must be sent to the
   * coordinator.
   */
  markMembersStale(input: StaleMembersInput): void;
  /**
   * Returns those of the given members that may be leaked consumers. A heartbeat from one within `probeWindowMs`
   * makes it rejoin, which shows whether its application still polls.
   */
  findSuspectMembers(input: GroupMemberIds & { readonly probeWindowMs: number }): SuspectMembers | undefined;
  /** Marks members as actively polled, so that they are no longer suspected of being leaked. */
  markMembersPolled(input: GroupMemberIds): void;
  /** Empties a group whose members are all dead. Resolves with null then. Must be sent to the coordinator. */
  removeDeadMembers(input: DeadMembersInput): Promise<MembersObstacle | null>;
  /** The client problems since {@link resetTestState}, newest last; `sentence` is the message. */
  clientProblems(): { readonly kind: ClientProblemKind; readonly sentence: string }[];
}

export function brokerOperations(
  context: NodeContext,
  components: NodeComponents,
  faults: FaultInjector,
  isStopping: () => boolean,
): BrokerOperations {
  const { clock } = context;
  const coordinatorOps = coordinatorOperations(
    clock,
    components.groups.coordinator,
    components.transactions,
    components.shareDelivery,
  );
  const staleMembers = new StaleMembers(clock, components.groups, coordinatorOps);
  return {
    ...coordinatorOps,
    ...logOperations(context, components.replicaManager, components.logManager, components.coordinatorPartitions),
    ...faultOperations(context, faults),
    viewState: () => viewState(context, components, faults, staleMembers),
    health: () => ({
      fullDataDir: context.reserves.lowSpaceDirectory ?? null,
      isOnlyBroker: context.image.brokers.size === 1,
      isStopping: isStopping(),
    }),
    diagnostics: (query) =>
      runStepsAsync(collectDiagnostics(context, components, faults.allowsControl(), query), context.clock),
    markMembersStale: (input) => staleMembers.track(input),
    findSuspectMembers: (input) => staleMembers.findSuspects(input),
    markMembersPolled: (input) => staleMembers.markPolled(input),
    removeDeadMembers: (input) => removeDeadMembers(clock, components.groups.coordinator, input),
    resetTestState(rules = []) {
      staleMembers.restoredAtMs = clock.nowMs();
      faults.clear();
      for (const rule of rules) faults.registry.write(rule);
      components.diagnostics.clear();
      components.replicaManager.replication.dataLoss.clear();
    },
    clientProblems: () =>
      components.diagnostics.problems.all().map(({ kind, message }) => ({ kind, sentence: message })),
  };
}
