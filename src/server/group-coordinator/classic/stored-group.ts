import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import { newGroupMetadataRecord } from '../group-records.ts';
import type { ClassicGroup } from './classic-group.ts';

/** The first record of a new group, which has no members yet. */
export function newEmptyGroupRecord(group: ClassicGroup): CoordinatorRecord {
  return newGroupMetadataRecord(group.groupId, {
    protocol: null,
    leader: null,
    currentStateTimestamp: group.currentStateTimestampMs ?? -1,
  });
}

/**
 * The record of a group in its current state.
 * @param assignments replaces the members' current assignments
 * @param expiredIds the members whose sessions end as soon as a coordinator has loaded the record. Members that
 *   have no generation yet are left out then.
 */
export function newClassicGroupRecord(
  group: ClassicGroup,
  assignments?: ReadonlyMap<string, Uint8Array>,
  expiredIds?: ReadonlySet<string>,
): CoordinatorRecord {
  const protocolName = group.protocolName ?? '';
  const members = [...group.members.values()].filter(({ isNew }) => expiredIds === undefined || !isNew);
  return newGroupMetadataRecord(group.groupId, {
    protocolType: group.protocolType ?? '',
    generation: group.generationId,
    protocol: group.protocolName,
    leader: group.leaderId,
    currentStateTimestamp: group.currentStateTimestampMs ?? -1,
    members: members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: expiredIds?.has(member.memberId) ? 1 : member.sessionTimeoutMs,
      subscription: member.metadata(protocolName),
      assignment: assignments === undefined ? member.assignment : (assignments.get(member.memberId) ?? EMPTY_BUFFER),
    })),
  });
}
