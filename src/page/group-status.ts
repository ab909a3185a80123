import { accountsOf, remoteBroker } from '../control/remote.ts';
import { type AccountOptions, topicsOfGroup } from '../inspect/account/account.ts';
import type { AccountSource } from '../inspect/accounts.ts';
import type { GroupFacts, GroupPartitionFacts } from '../inspect/groups.ts';
import { GroupObserver, type Observation } from '../inspect/status/observer.ts';
import type { PageContext } from './context.ts';
import { counterOf } from './record-counts.ts';
import { logsOf, readTopicStates, type TopicState } from './topics/topic-state.ts';

const QUESTION_MS = 1000;

const observers = new WeakMap<PageContext, GroupObserver>();

/** Fetches the diagnostics of this broker and of the others in its cluster; none for an external cluster. */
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

/** All screens share one observer, so that they agree on a group's status, also for an external cluster. */
export function observerOf(context: PageContext): GroupObserver {
  const observer =
    observers.get(context) ??
    new GroupObserver(accountSource(context), context.terminal, { counter: counterOf(context) });
  observers.set(context, observer);
  return observer;
}

/** The options for a live screen, which must not wait long for an unresponsive broker. */
export function liveOptions(states: readonly TopicState[]): AccountOptions {
  const topics = new Map(states.map(({ name, topicId: id, partitions }) => [name, { name, id, partitions }]));
  return { timeoutMs: QUESTION_MS, topics, logs: logsOf(states), isCounted: true };
}

/** All partitions of a group's topics, with their lag. */
export async function accountedPartitions(
  context: PageContext,
  group: GroupFacts,
): Promise<readonly GroupPartitionFacts[]> {
  const states = await readTopicStates(context, [...topicsOfGroup(group)]);
  const [accounted = group] = await observerOf(context).account(await context.admin(), [group], liveOptions(states));
  return accounted.partitions;
}

/**
 * The consumption and the status of groups.
 * @param states read after the groups, so that a newer log end offset rarely has to be fetched
 */
export async function observe(
  context: PageContext,
  groups: readonly GroupFacts[],
  states: readonly TopicState[],
): Promise<Observation<GroupFacts>> {
  return observerOf(context).observe(await context.admin(), groups, liveOptions(states));
}
