/** Removes the members that a test has left in groups, and lets the others finish their work. */

import { KafkaError } from '../../base/kafka-error.ts';
import { counted } from '../../base/text/counts.ts';
import { safeLine } from '../../base/text/escape.ts';
import { pollUntil } from '../../base/waiting/deadline.ts';
import type { GroupView } from '../../broker/operations.ts';
import { partitionName } from '../../client/types.ts';
import { readGroupStatus } from '../groups.ts';
import type { Target } from '../target.ts';
import { isSame, type RememberedGroup, readMemo, type State, writeMemo } from './state.ts';
import type { ClusterView, Visit } from './visit.ts';

const POLL_MS = 5;
const DEFAULT_TIMEOUT_MS = 10_000;
/** The time without a new record or commit after which a group counts as stuck, or as one that commits rarely. */
const QUIET_MS = 1000;
/** Members learn of a rebalance with their next heartbeat, by default after up to 5 s. */
const REBALANCE_MS = 6000;
/** An application may commit before its producer has sent the results. Kafka's producer waits 5 ms by default. */
const LINGER_MS = 25;
const REBALANCING: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
]);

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

/** Notes the clients that are starting when a state is remembered. They are not a part of it, because they would change its id. */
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

/** The work of applications at one moment. */
export interface Work {
  /** The records that each busy group has not committed. */
  readonly lags: ReadonlyMap<string, number>;
  readonly isRebalancing: boolean;
  readonly hasTransactions: boolean;
  /** True when something has just happened whose effects may not be visible yet. */
  readonly isStirred: boolean;
  /** Changes with each new record and each commit. */
  readonly progress: string;
}

/**
 * Waits until no group is busy. The wait ends early when nothing moves, and notes the groups that are still busy.
 * @param read gets true when it is called again
 */
export async function awaitRest(
  visit: Visit,
  read: (isAgain: boolean) => Promise<Work>,
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Promise<void> {
  const { clock } = visit.session;
  const isBusy = ({ lags, isRebalancing, hasTransactions }: Work): boolean =>
    lags.size > 0 || isRebalancing || hasTransactions;
  let work = await read(false);
  if (!isBusy(work) && !work.isStirred) return;
  let movedMs = clock.monotonicMs();
  await pollUntil((await visit.client()).polling(timeoutMs, POLL_MS), async (_, pauses) => {
    const before = work;
    if (pauses > 0) work = await read(true);
    if (work.progress !== before.progress || work.isRebalancing !== before.isRebalancing) movedMs = clock.monotonicMs();
    const quietMs = isBusy(work) ? (work.isRebalancing ? REBALANCE_MS : QUIET_MS) : LINGER_MS;
    return clock.monotonicMs() - movedMs >= quietMs;
  });
  for (const [groupId, lag] of work.lags) {
    const risk =
      'Its results may show up in the next test; let it commit sooner if it commits rarely, or else wait for its lag 0';
    visit.notes.push(
      `the group ${safeLine(groupId)} was still busy: it had not committed ${counted(lag, 'record')}. ${risk}`,
    );
  }
}

/** Reads the work from the views. A group that seems to be behind is asked, because markers and aborted records are no work. */
export async function readWork(visit: Visit, isAgain: boolean, isStirred = false): Promise<Work> {
  const view = isAgain ? await visit.look() : visit.view;
  const { groups: all, logs, transactionalIds } = view;
  const groups = all.filter(({ members }) => members.length > 0);
  const lags = new Map<string, number>();
  let hasAsked = false;
  for (const { groupId, topics, offsets } of groups) {
    const commits = new Map(offsets.map(({ topic, partition, offset }) => [partitionName(topic, partition), offset]));
    const behind = logs
      .filter(({ topic }) => topics.includes(topic))
      .reduce(
        (sum, { topic, partition, start, end }) =>
          sum + Math.max(0, end - Math.max(start, commits.get(partitionName(topic, partition)) ?? 0)),
        0,
      );
    if (behind === 0) continue;
    hasAsked = true;
    const { lag = behind, state } = await readGroupStatus(await visit.client(), groupId, { lag: 0 });
    // Partitions without a member and a commit are not in the lag.
    if (lag > 0 || REBALANCING.has(state)) lags.set(groupId, lag || behind);
  }
  // A group that has caught up since the view has written records that the view lacks.
  const progress = progressOf(hasAsked ? await visit.look() : view);
  return {
    lags,
    isRebalancing: groups.some(({ state }) => REBALANCING.has(state)),
    hasTransactions: groups.length > 0 && transactionalIds.length > 0,
    isStirred: isStirred || progress !== progressOf(view),
    progress: progress + JSON.stringify([...lags]),
  };
}

function progressOf({ logs, groups }: ClusterView): string {
  return JSON.stringify([logs, groups.map(({ offsets }) => offsets)]);
}
