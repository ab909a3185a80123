/** ListGroups and DeleteGroups for the groups of one partition. */

import type { KafkaError } from '../../common/base/kafka-error.ts';
import { ErrorCode, errorCodeOf } from '../../common/protocol/error-codes.ts';
import type { ListGroupsResponseInput } from '../../common/protocol/messages/16-list-groups.ts';
import type { CoordinatorRecord } from '../coordinator-common/types.ts';
import { offsetTombstones, validateDeleteGroup } from './offsets/deletion.ts';
import type { ShardContext } from './shard-context.ts';

type ListedGroup = NonNullable<ListGroupsResponseInput['groups']>[number];

/** The states and types to list, in lower case. An empty set allows all. */
export interface GroupFilter {
  readonly states: ReadonlySet<string>;
  readonly types: ReadonlySet<string>;
}

export function listGroups(ctx: ShardContext, filter: GroupFilter): ListedGroup[] {
  const groups: ListedGroup[] = [];
  for (const group of ctx.groups.values()) {
    if (filter.states.size > 0 && !filter.states.has(filterNameOf(group.state))) continue;
    if (filter.types.size > 0 && !filter.types.has(group.type)) continue;
    const { groupId, protocolType, state, type } = group;
    groups.push({ groupId, protocolType: protocolType ?? '', groupState: state, groupType: type });
  }
  return groups;
}

// Only this state has another name in a filter (StreamsGroupState.toLowerCaseString).
function filterNameOf(state: string): string {
  return state === 'NotReady' ? 'not_ready' : state.toLowerCase();
}

/** Generates the tombstones for groups, with an error code for each. A group with members is not deleted. */
export function deleteGroups(
  ctx: ShardContext,
  groupIds: readonly string[],
  shareStateErrors: ReadonlyMap<string, KafkaError>,
): { records: CoordinatorRecord[]; results: { groupId: string; errorCode: number }[] } {
  const records: CoordinatorRecord[] = [];
  const results = groupIds.map((groupId) => {
    const group = ctx.groups.get(groupId);
    if (group === undefined) return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND };
    if (shareStateErrors.has(groupId)) return { groupId, errorCode: errorCodeOf(shareStateErrors.get(groupId)) };
    try {
      validateDeleteGroup(group);
    } catch (error) {
      return { groupId, errorCode: errorCodeOf(error) };
    }
    for (const record of offsetTombstones(ctx, groupId)) records.push(record);
    records.push(...group.tombstones());
    ctx.disconnectedMembers?.onGroupDeleted(groupId);
    return { groupId, errorCode: ErrorCode.NONE };
  });
  return { records, results };
}

/** The results after a failed write. The client can repeat the deletion. */
export function failedDeletions(groupIds: readonly string[], error: KafkaError) {
  return groupIds.map((groupId) => ({ groupId, errorCode: errorCodeOf(error) }));
}
