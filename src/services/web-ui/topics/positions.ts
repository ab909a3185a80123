import { memberName } from '../../../admin/doctor/member-name.ts';
import { describeGroups, type GroupInfo, withOffsets } from '../../../admin/inspect/groups.ts';
import { successfulResults } from '../../../client/results.ts';
import type { WebUiContext } from '../context.ts';
import { groupObserverOf, liveConsumptionOptions } from '../group-status.ts';
import type { TopicPositions } from './api.ts';
import { readTopicStates, type TopicState } from './topic-state.ts';

const MAX_GROUPS = 6;
/** An unresponsive coordinator must not block the screen. */
const OPTIONS = { timeoutMs: 2000 };

/** The partitions of a topic, with the committed offsets of at most {@link MAX_GROUPS} groups. */
export async function readPositions(
  context: WebUiContext,
  topic: string,
  groupIds: readonly string[],
): Promise<TopicPositions> {
  const client = await context.admin();
  const described = successfulResults(await describeGroups(client, groupIds.slice(0, MAX_GROUPS), OPTIONS));
  const found = await withOffsets(client, [...described.values()], OPTIONS);
  const states = await readTopicStates(context, [topic]);
  const groups = await groupObserverOf(context).withConsumption(client, found, liveConsumptionOptions(states));
  return positionsOf(
    topic,
    states,
    groups.sort((a, b) => (a.groupId < b.groupId ? -1 : 1)),
  );
}

/** @param groups with their lag already computed */
export function positionsOf(
  topic: string,
  states: readonly TopicState[],
  groups: readonly GroupInfo[],
): TopicPositions {
  const partitions = states.find(({ name }) => name === topic)?.partitions ?? [];
  // A group's data may have the leader's log end offset, which is newer than a follower's.
  const ends = new Map<number, number>();
  for (const entry of groups.flatMap((group) => group.partitions))
    if (entry.topic === topic && entry.log !== undefined) ends.set(entry.partition, entry.log.endOffset);
  return {
    partitions: partitions.map(({ partition, leader, hasOffsets, startOffset, endOffset }) => ({
      partition,
      hasLeader: leader >= 0 && hasOffsets,
      startOffset,
      endOffset: ends.get(partition) ?? endOffset,
    })),
    groups: groups.map(({ groupId, state: groupState, members, partitions: all }) => {
      const byPartition = new Map(
        all.flatMap((entry) => (entry.topic === topic ? [[entry.partition, entry] as const] : [])),
      );
      const positions = partitions.map(({ partition }) => {
        const entry = byPartition.get(partition);
        const isLagEstimate = entry?.isLagEstimate;
        return { offset: entry?.committed ?? null, lag: entry?.lag ?? null, isLagEstimate, members: [] as string[] };
      });
      for (const member of members) {
        const name = memberName(member, members);
        for (const assigned of member.assignment)
          if (assigned.topic === topic) positions[assigned.partition]?.members.push(name);
      }
      return { groupId, isRebalancing: /Rebalance|Assigning|Reconciling/.test(groupState), positions };
    }),
  };
}
