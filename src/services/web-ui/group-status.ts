import { type ConsumptionOptions, topicsOfGroup } from '../../admin/inspect/consumption/consumption.ts';
import type { DiagnosticsSource } from '../../admin/inspect/diagnostics.ts';
import type { GroupInfo, GroupPartitionInfo } from '../../admin/inspect/groups.ts';
import { GroupObserver, type Observation } from '../../admin/inspect/status/observer.ts';
import { diagnosticsSourceOf, remoteBroker } from '../test-api/remote.ts';
import type { WebUiContext } from './context.ts';
import { recordCounterOf } from './record-counts.ts';
import { logOffsetsOf, readTopicStates, type TopicState } from './topics/topic-state.ts';

const REQUEST_TIMEOUT_MS = 1000;

const observers = new WeakMap<WebUiContext, GroupObserver>();

/** Fetches the diagnostics of this broker and of the others in its cluster; none for an external cluster. */
export function diagnosticsSource({ broker, localBroker, httpTargetOf }: WebUiContext): DiagnosticsSource {
  return async (query) => {
    if (broker === undefined || localBroker === undefined) return [];
    const others = [...broker.metadata.brokers.values()].flatMap(({ id, fenced }) => {
      const other = id === broker.node.nodeId || fenced ? undefined : httpTargetOf(id);
      return other === undefined ? [] : remoteBroker(id, async () => other);
    });
    return (await Promise.all([localBroker.operations.diagnostics(query), diagnosticsSourceOf(others)(query)])).flat();
  };
}

/** All screens share one observer, so that they agree on a group's status, also for an external cluster. */
export function groupObserverOf(context: WebUiContext): GroupObserver {
  const observer =
    observers.get(context) ??
    new GroupObserver(diagnosticsSource(context), context.commandPrefix, { counter: recordCounterOf(context) });
  observers.set(context, observer);
  return observer;
}

/** The options for a live screen, which must not wait long for an unresponsive broker. */
export function liveConsumptionOptions(states: readonly TopicState[]): ConsumptionOptions {
  const topics = new Map(states.map(({ name, topicId: id, partitions }) => [name, { name, id, partitions }]));
  return { timeoutMs: REQUEST_TIMEOUT_MS, topics, logs: logOffsetsOf(states), isCounted: true };
}

/** All partitions of a group's topics, with their lag. */
export async function partitionsWithLag(
  context: WebUiContext,
  group: GroupInfo,
): Promise<readonly GroupPartitionInfo[]> {
  const states = await readTopicStates(context, [...topicsOfGroup(group)]);
  const [withLag = group] = await groupObserverOf(context).withConsumption(
    await context.admin(),
    [group],
    liveConsumptionOptions(states),
  );
  return withLag.partitions;
}

/**
 * The consumption and the status of groups.
 * @param states read after the groups, so that a newer log end offset rarely has to be fetched
 */
export async function observeGroups(
  context: WebUiContext,
  groups: readonly GroupInfo[],
  states: readonly TopicState[],
): Promise<Observation<GroupInfo>> {
  return groupObserverOf(context).observe(await context.admin(), groups, liveConsumptionOptions(states));
}
