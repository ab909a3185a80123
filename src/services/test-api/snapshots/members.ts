/**
 * Expires the group members that joined after a snapshot, or marks them as stale (`yields`): a stale member is expired
 * when another one joins.
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { GroupView } from '../../../server/broker/operations.ts';
import type { TestCluster } from '../test-cluster.ts';
import type { ClusterStateView, SnapshotContext } from './context.ts';
import { type ClusterSnapshot, type GroupSnapshot, isJsonEqual, readCached, writeCached } from './snapshot.ts';

type Members = GroupView['members'];

/** A client gets a new member id when it joins again. So the oldest new member with its client id takes the place of a missing one. */
function newMembers({ members }: GroupView, saved: GroupSnapshot | undefined): Members {
  const isIn = (others: Members, memberId: string): boolean => others.some((other) => other.memberId === memberId);
  const missing = (saved?.members ?? []).flatMap(({ memberId, clientId, yields }) =>
    yields || isIn(members, memberId) ? [] : clientId,
  );
  return members.filter(({ memberId, clientId }) => {
    if (isIn(saved?.members ?? [], memberId)) return false;
    const index = missing.indexOf(clientId);
    if (index >= 0) missing.splice(index, 1);
    return index < 0;
  });
}

/** The members that are in the snapshot, and those that are known to be polled. */
export function longLivedMembers(group: GroupView, snapshot: ClusterSnapshot): Members {
  const added = newMembers(group, snapshot.groups.get(group.groupId));
  return group.members.filter(
    (member) => group.polledIds.includes(member.memberId) || (!member.yields && !added.includes(member)),
  );
}

function joinedSince({ brokers }: ClusterStateView, snapshot: ClusterSnapshot) {
  return brokers.flatMap(({ operations, view }) =>
    view.groups.flatMap((group) => {
      const members = newMembers(group, snapshot.groups.get(group.groupId));
      return members.length === 0 ? [] : { operations, group, members };
    }),
  );
}

function startingClients(target: TestCluster): readonly unknown[] {
  const clientIds = readCached(target, 'starting', '');
  return Array.isArray(clientIds) ? clientIds : [];
}

/**
 * Records the clients that are starting up when a snapshot is taken. They are stored separately, because they would
 * change its id.
 */
export function recordStartingClients({ view, session: { target } }: SnapshotContext): void {
  const clientIds = [...new Set(view.brokers.flatMap(({ view }) => view.startingClientIds))].sort();
  if (!isJsonEqual(clientIds, startingClients(target))) writeCached(target, 'starting', '', clientIds);
}

export async function expireNewMembers(context: SnapshotContext, snapshot: ClusterSnapshot): Promise<void> {
  const found = joinedSince(context.view, snapshot);
  // Some clients join again by themselves.
  await markNewMembersStale(context, snapshot, true);
  for (const { operations, group, members } of found) {
    for (const { memberId } of members) {
      await operations.expireMember({ groupId: group.groupId, selector: { memberId } }).catch((error: unknown) => {
        // It has left by itself.
        if (!(error instanceof KafkaError) || error.errorName !== 'UNKNOWN_MEMBER_ID') throw error;
      });
    }
    const clients = [...new Set(members.map(({ clientId }) => safeLine(clientId)))].join(', ');
    const description = `${pluralize(members.length, 'member')} (${clients}) that nobody had closed`;
    context.warnings.push(
      `the group ${safeLine(group.groupId)} had ${description}, which ottla has expired; one that is still polled joins again`,
    );
  }
  if (found.length > 0) await context.refresh();
}

/** Tells the coordinators to expire the new members when another one joins. */
export async function markNewMembersStale(
  { view, session }: SnapshotContext,
  snapshot: ClusterSnapshot,
  areEvicted = false,
): Promise<void> {
  for (const { operations, group, members } of joinedSince(view, snapshot)) {
    const starting = startingClients(session.target);
    const logs = view.logs.filter(({ topic }) => group.topics.includes(topic));
    const { groupId, topics } = group;
    await operations.markMembersStale({
      groupId,
      memberIds: members.map(({ memberId }) => memberId),
      startingIds: members.flatMap(({ memberId, clientId }) => (starting.includes(clientId) ? memberId : [])),
      areEvicted,
      topics,
      logs,
    });
  }
}
