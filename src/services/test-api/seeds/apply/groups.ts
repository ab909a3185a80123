/** Validates and commits the group offsets of a seed (a test fixture). */

import { setOffsets } from '../../../../admin/operations/reset-group.ts';
import { listGroups } from '../../../../client/admin/groups/list-groups.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { pluralize } from '../../../../common/base/text/counts.ts';
import { partitionName, type TopicPartition } from '../../../../common/base/topic-partition.ts';
import { unknownNameHint } from '../parse/field.ts';
import { checkPartition, type ParsedGroup } from '../parse/parse.ts';
import { seedError } from '../parse/source-location.ts';
import type { ResolvedTopic } from './topics.ts';

/** The range that a seed's relative offsets refer to: its own records, or the existing ones when it writes none. */
export interface SeedOffsetRange {
  readonly first: number;
  readonly end: number;
}

export interface GroupCommit {
  readonly group: ParsedGroup;
  readonly offsets: readonly (TopicPartition & { readonly offset: number })[];
}

/**
 * Returns the ids of all groups. Throws KafkaError NON_EMPTY_GROUP: Kafka accepts commits from non-members only while a
 * group is empty.
 */
export async function checkNoMembers(client: KafkaClient, groups: readonly ParsedGroup[]): Promise<Set<string>> {
  if (groups.length === 0) return new Set();
  const listings = new Map((await listGroups(client)).groups.map((group) => [group.groupId, group]));
  for (const { id, location } of groups) {
    const { groupState = 'Empty', groupType = '' } = listings.get(id) ?? {};
    if (groupType.toLowerCase() === 'share')
      throw seedError(location, `: ${id} is a share group, not a consumer group`);
    if (groupState === 'Empty' || groupState === 'Dead') continue;
    const problem = `: the group ${id} has members, and Kafka lets only them commit; close its consumers first`;
    throw seedError(location, problem, 'NON_EMPTY_GROUP');
  }
  return new Set(listings.keys());
}

/**
 * Resolves a group's relative offsets to absolute ones. Throws for an unknown topic or partition, and for an offset
 * past the end.
 */
export function resolveOffsets(
  group: ParsedGroup,
  topics: ReadonlyMap<string, ResolvedTopic>,
  ranges: ReadonlyMap<string, SeedOffsetRange>,
): GroupCommit {
  const offsets = group.offsets.flatMap((seedOffset) => {
    const { location, topic, offset } = seedOffset;
    const known = topics.get(topic);
    if (known === undefined)
      throw seedError(location, `: there is no topic ${topic}${unknownNameHint(topic, [...topics.keys()])}`);
    checkPartition(topic, seedOffset, known.partitions);
    const partitions =
      seedOffset.partition === undefined ? [...Array(known.partitions).keys()] : [seedOffset.partition];
    return partitions.map((partition) => {
      const { first = 0, end = 0 } = ranges.get(partitionName(topic, partition)) ?? {};
      const absolute = offset === 'latest' ? end : first + (offset === 'earliest' ? 0 : offset);
      if (absolute <= end) return { topic, partition, offset: absolute };
      const countText = pluralize(end - first, 'record');
      throw seedError(
        location,
        `: the partition ${partition} of ${topic} has ${countText}, received the offset ${offset}`,
      );
    });
  });
  return { group, offsets };
}

export async function commitOffsets(client: KafkaClient, { group, offsets }: GroupCommit): Promise<void> {
  const { failure } = await setOffsets({ client }, group.id, 'classic', offsets);
  if (failure === undefined) return;
  const problem =
    failure.outcome === 'refused'
      ? `the offsets of ${group.id} cannot be set: ${failure.cause.message}`
      : failure.message;
  throw seedError(group.location, `: ${problem}`, failure.errorName);
}
