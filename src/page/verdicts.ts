import { ifAnswered } from '../client/results.ts';
import { accountsOf, remoteBroker } from '../control/remote.ts';
import type { AccountSource } from '../inspect/accounts.ts';
import type { GroupFacts } from '../inspect/groups.ts';
import { GroupObserver } from '../inspect/verdict/observer.ts';
import type { Verdict } from '../inspect/verdict/types.ts';
import type { PageContext } from './context.ts';

const QUESTION_MS = 1000;

const observers = new WeakMap<PageContext, GroupObserver>();

/** The accounts of this broker and of the others in its cluster; none when the page shows another Kafka. */
export function accountSource({ broker, own, httpOf }: PageContext): AccountSource {
  return async (question) => {
    if (broker === undefined || own === undefined) return [];
    const others = [...broker.metadata.brokers.values()].flatMap(({ id, fenced }) => {
      const other = id === broker.node.nodeId || fenced ? undefined : httpOf(id);
      return other === undefined ? [] : remoteBroker(id, async () => other);
    });
    return [own.operations.account(question), ...(await accountsOf(others)(question))];
  };
}

/** All screens share one observer, so that they give the same verdict on another Kafka, too. */
export function observerOf(context: PageContext): GroupObserver {
  const observer = observers.get(context) ?? new GroupObserver(accountSource(context), context.terminal);
  observers.set(context, observer);
  return observer;
}

/** The verdicts for a live screen, which must not wait long for a broker that does not answer. */
export async function verdictsOf(context: PageContext, groups: readonly GroupFacts[]): Promise<Map<string, Verdict>> {
  const verdicts = observerOf(context).verdicts(await context.admin(), groups, { timeoutMs: QUESTION_MS });
  return (await ifAnswered(verdicts)) ?? new Map();
}
