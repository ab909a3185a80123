/**
 * Expires the group members that joined after a snapshot, or marks them as stale (`yields`): a stale member is expired
 * when another one joins.
 */

import { KafkaError } from '../../base/kafka-error.ts';
import { counted } from '../../base/text/counts.ts';
import { safeLine } from '../../base/text/escape.ts';
import type { GroupView } from '../../broker/operations.ts';
import type { Target } from '../target.ts';
import { isSame, type RememberedGroup, readMemo, type State, writeMemo } from './state.ts';
import type { ClusterView, Visit } from './visit.ts';

type Members = GroupView['members'];

/** A client gets a new member id when it joins again. So the oldest new member with its client id takes the place of a missing one. */
function newMembers({ members }: GroupView, then: RememberedGroup | undefined): Members {
  const isIn = (others: Members, memberId: string): boolean => others.some((other) => other.memberId === memberId);
  const missing = (then?.members ?? []).flatMap(({ memberId, clientId, yields }) =>
    yields || isIn(members, memberId) ? [] : clientId,
  );
  return members.filter(({ memberId, clientId }) => {
    if (isIn(then?.members ?? [], memberId)) return false;
    const place = missing.indexOf(clientId);
    if (place >= 0) missing.splice(place, 1);
    return place < 0;
  });
}

/** The members that are in the snapshot, and those that are known to be polled. */
export function steadyMembers(group: GroupView, state: State): Members {
  const added = newMembers(group, state.groups.get(group.groupId));
  return group.members.filter(
    (member) => group.trustedIds.includes(member.memberId) || (!member.yields && !added.includes(member)),
  );
}

function joinedSince({ brokers }: ClusterView, state: State) {
  return brokers.flatMap(({ operations, view }) =>
    view.groups.flatMap((group) => {
      const members = newMembers(group, state.groups.get(group.groupId));
      return members.length === 0 ? [] : { operations, group, members };
    }),
  );
}

function startingClients(target: Target): readonly unknown[] {
  const clientIds = readMemo(target, 'starting', '');
  return Array.isArray(clientIds) ? clientIds : [];
}

/**
 * Records the clients that are starting up when a snapshot is taken. They are stored separately, because they would
 * change its id.
 */
export function noteStartingClients({ view, session: { target } }: Visit): void {
  const clientIds = [...new Set(view.brokers.flatMap(({ view }) => view.startingClientIds))].sort();
  if (!isSame(clientIds, startingClients(target))) writeMemo(target, 'starting', '', clientIds);
}

export async function expireNewMembers(visit: Visit, state: State): Promise<void> {
  const found = joinedSince(visit.view, state);
  // Some clients join again by themselves.
  await letNewMembersYield(visit, state, true);
  for (const { operations, group, members } of found) {
    for (const { memberId } of members) {
      await operations.expireMember({ groupId: group.groupId, choice: { memberId } }).catch((error: unknown) => {
        // It has left by itself.
        if (!(error instanceof KafkaError) || error.errorName !== 'UNKNOWN_MEMBER_ID') throw error;
      });
    }
    const clients = [...new Set(members.map(({ clientId }) => safeLine(clientId)))].join(', ');
    const left = `${counted(members.length, 'member')} (${clients}) that nobody had closed`;
    visit.notes.push(
      `the group ${safeLine(group.groupId)} had ${left}, which ottla has expired; one that is still polled joins again`,
    );
  }
  if (found.length > 0) await visit.look();
}

/** Tells the coordinators to expire the new members when another one joins. */
export async function letNewMembersYield({ view, session }: Visit, state: State, areExpelled = false): Promise<void> {
  for (const { operations, group, members } of joinedSince(view, state)) {
    const starting = startingClients(session.target);
    const logs = view.logs.filter(({ topic }) => group.topics.includes(topic));
    const { groupId, topics } = group;
    await operations.letMembersYield({
      groupId,
      memberIds: members.map(({ memberId }) => memberId),
      startingIds: members.flatMap(({ memberId, clientId }) => (starting.includes(clientId) ? memberId : [])),
      areExpelled,
      topics,
      logs,
    });
  }
}
