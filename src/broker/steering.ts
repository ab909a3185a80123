/**
 * The orders with which `src/control` acts on one broker. An order has at most one argument. The argument and the result are plain
 * JSON, because the caller may be another process.
 */
import type { NodeContext } from './config/node-context.ts';
import type { ClientProblemKind } from './listeners/client-problems.ts';
import type { NodeParts } from './node-parts.ts';

export interface BrokerSteering {
  /** Forgets what earlier tests have left in this broker's memory. */
  forget(): void;
  /** The problems of clients since {@link forget}, the newest last. */
  clientProblems(): { readonly kind: ClientProblemKind; readonly sentence: string }[];
}

export function brokerSteering({ clock }: NodeContext, { listeners }: NodeParts): BrokerSteering {
  let forgottenMs = 0;
  return {
    forget() {
      forgottenMs = clock.nowMs();
    },
    clientProblems: () =>
      listeners.problems
        .all()
        .flatMap(({ kind, sentence, lastMs }) => (lastMs > forgottenMs ? { kind, sentence } : [])),
  };
}
