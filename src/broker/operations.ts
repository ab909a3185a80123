/**
 * The operations with which the test API acts on one broker. An operation has at most one argument. The argument and
 * the result are plain JSON, because the caller may be another process, so operation and field names are part of the
 * wire format.
 */

import { type AccountQuestion, type BrokerAccount, viewAccount } from './account/account-view.ts';
import type { NodeContext } from './config/node-context.ts';
import type { Faults } from './faults/faults.ts';
import { faultOperations } from './faults/operations.ts';
import type { FaultOperations, SavedRule } from './faults/types.ts';
import { type CoordinatorOperations, coordinatorOperations } from './force/coordinator-operations.ts';
import { type LogOperations, logOperations } from './force/log-operations.ts';
import { type Doubt, type SomeMembers, type Yielding, YieldingMembers } from './force/yielding-members.ts';
import type { ClientProblemKind } from './listeners/client-problems.ts';
import type { NodeParts } from './node-parts.ts';
import { type StateView, viewState } from './state-view.ts';

export type * from './account/account-view.ts';
export type { CleanedPartition, LogStart, PartitionView, TopicView } from './force/log-operations.ts';
export type { Doubt } from './force/yielding-members.ts';
export type * from './state-view.ts';

interface BrokerCondition {
  /** A data dir whose disk is full. */
  readonly fullFolder: string | null;
  /** True when the cluster has no other broker, not even a stopped one. */
  readonly isAlone: boolean;
  readonly isStopping: boolean;
}

export interface BrokerOperations extends CoordinatorOperations, LogOperations, FaultOperations {
  /** Resets the in-memory state that earlier tests left in this broker, and replaces its fault rules with `rules`. */
  forget(rules?: readonly SavedRule[]): void;
  viewState(): StateView;
  condition(): BrokerCondition;
  /** Returns this broker's diagnostics for the given groups and for the consumers of the given topics. */
  account(question: AccountQuestion): BrokerAccount;
  /**
   * Marks members as stale: they are evicted as soon as another member joins their group. Must be sent to the
   * coordinator.
   */
  letMembersYield(input: Yielding): void;
  /**
   * Returns those of the given members that may be leaked consumers. A heartbeat from one within `armMs` starts a poll
   * probe.
   */
  doubtMembers(input: SomeMembers & { readonly armMs: number }): Doubt | undefined;
  /** Marks members as actively polled, so that they are no longer suspected of being leaked. */
  trustMembers(input: SomeMembers): void;
  /** The problems of clients since {@link forget}, the newest last. */
  clientProblems(): { readonly kind: ClientProblemKind; readonly sentence: string }[];
}

export function brokerOperations(
  context: NodeContext,
  parts: NodeParts,
  faults: Faults,
  isStopping: () => boolean,
): BrokerOperations {
  const { clock } = context;
  const { listeners } = parts;
  const ofCoordinators = coordinatorOperations(
    clock,
    parts.groups.coordinator,
    parts.transactions,
    parts.shareDelivery,
  );
  const yielding = new YieldingMembers(clock, parts.groups.coordinator, ofCoordinators);
  return {
    ...ofCoordinators,
    ...logOperations(context, parts.replicaManager, parts.logManager, parts.coordinatorPartitions),
    ...faultOperations(context, faults),
    viewState: () => viewState(context, parts, faults, yielding),
    condition: () => ({
      fullFolder: context.reserves.shortDirectory ?? null,
      isAlone: context.image.brokers.size === 1,
      isStopping: isStopping(),
    }),
    account: (question) => viewAccount(context, parts, faults, question),
    letMembersYield: (input) => yielding.note(input),
    doubtMembers: (input) => yielding.doubt(input),
    trustMembers: (input) => yielding.trust(input),
    forget(rules = []) {
      yielding.returnedMs = clock.nowMs();
      faults.clear();
      for (const rule of rules) faults.book.write(rule);
      faults.hindered.clear();
      parts.groups.coordinator.events.accounts.forgetPast();
      parts.shareDelivery.ifBuilt?.runs.forgetDrops();
      listeners.closedReaders.all = [];
      parts.leniencyNotes.decideAll();
      listeners.problems.forget();
      parts.rejections.forget();
      parts.replicaManager.replication.dataLoss.clear();
      for (const { deliveries, log } of parts.replicaManager.partitions()) deliveries.floorOffset = log.logStartOffset;
    },
    clientProblems: () => listeners.problems.all().map(({ kind, sentence }) => ({ kind, sentence })),
  };
}
