/** Lets the applications finish their work before `restore` removes the records. */

import { counted } from '../../base/text/counts.ts';
import { safeLine } from '../../base/text/escape.ts';
import { pollUntil } from '../../base/waiting/deadline.ts';
import type { GroupView, LogRange } from '../../broker/operations.ts';
import { partitionName } from '../../client/types.ts';
import { readGroupStatus } from '../groups/status.ts';
import { accountsOf } from '../remote.ts';
import { steadyMembers } from './members.ts';
import { digestOf, readMemo, type State, writeMemo } from './state.ts';
import { RESTORE_TIMEOUT_MS } from './types.ts';
import type { ClusterView, Visit } from './visit.ts';

const POLL_MS = 5;
const SLOW_POLL_MS = 25;
/** The time without a new record or commit after which the wait ends, unless an application is processing a record. */
const QUIET_MS = 1000;
/**
 * The same limit while an application is processing a record, when the caller gave no timeout. Jest times out a hook
 * after 5 s.
 */
export const DEFAULT_HOLDING_MS = 3500;
/** Members learn of a rebalance with their next heartbeat, by default after up to 5 s. */
const REBALANCE_MS = 6000;
/** An application may commit before its producer has sent the results. Kafka's producer waits 5 ms by default. */
const LINGER_MS = 25;
/** After this many timed-out waits, a group is no longer waited for, even when it has committed in between. */
const MAX_STALLS = 2;
const DEFAULT_TIMER = { fromMs: 4000, toMs: 5200 };
const REMEMBERED_STALLS = 100;
const REBALANCING: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
]);

/** A long-lived group with fetched but uncommitted records. `members` and `commits` are digests, to detect changes. */
interface Holder {
  readonly groupId: string;
  readonly members: string;
  readonly commits: string;
}

/**
 * A group for which an earlier restore timed out. It may be paused or never commit, and must not slow down every test.
 */
interface Stall extends Holder {
  readonly waitedMs: number;
  readonly count: number;
}

/** A sample of the applications' in-flight work. */
export interface Work {
  /** The records that each busy group has not committed. */
  readonly lags: ReadonlyMap<string, number>;
  readonly isRebalancing: boolean;
  readonly hasTransactions: boolean;
  /** True when something has just happened whose effects may not be visible yet. */
  readonly isStirred: boolean;
  /** Changes with each new record and each commit. */
  readonly progress: string;
  /** The busy groups that may be working on a record. */
  findHolders(): Promise<readonly Holder[]>;
}

/**
 * Waits until no group is busy. Ends early when there is no progress and no application is processing a record.
 * @param read receives true on every call but the first
 * @returns the lags of the groups that are still busy
 */
export async function awaitRest(
  visit: Visit,
  read: (isAgain: boolean) => Promise<Work>,
  timeoutMs: number | undefined,
): Promise<Work['lags']> {
  const { clock, target } = visit.session;
  const isBusy = ({ lags, isRebalancing, hasTransactions }: Work): boolean =>
    lags.size > 0 || isRebalancing || hasTransactions;
  let work = await read(false);
  if (!isBusy(work) && !work.isStirred) return work.lags;
  const holdingMs = timeoutMs ?? DEFAULT_HOLDING_MS;
  const stalls = (readMemo(target, 'stalls', '') ?? []) as readonly Stall[];
  const stallOf = ({ groupId, members }: Holder): Stall | undefined =>
    stalls.find((stall) => stall.groupId === groupId && stall.members === members);
  const mayFinish = (holder: Holder): boolean => {
    const { waitedMs = 0, commits, count = 0 } = stallOf(holder) ?? {};
    return waitedMs < holdingMs || (commits !== holder.commits && count < MAX_STALLS);
  };
  let movedMs = clock.monotonicMs();
  /** Undefined until there has been no progress for a while. */
  let holders: readonly Holder[] | undefined;
  const polling = (await visit.client()).polling(timeoutMs ?? RESTORE_TIMEOUT_MS, () =>
    holders ? SLOW_POLL_MS : POLL_MS,
  );
  await pollUntil(polling, async (_, pauses) => {
    const before = work;
    // Only a read that began after a quiet period proves that there was no progress in it.
    const readMs = pauses > 0 ? clock.monotonicMs() : movedMs;
    if (pauses > 0) work = await read(true);
    if (work.progress !== before.progress || work.isRebalancing !== before.isRebalancing) {
      const finished = holders?.filter(({ groupId }) => !work.lags.has(groupId)) ?? [];
      noteTimers(visit, finished, clock.monotonicMs() - movedMs);
      [movedMs, holders] = [clock.monotonicMs(), undefined];
    }
    const stillMs = readMs - movedMs;
    if (stillMs < (isBusy(work) ? (work.isRebalancing ? REBALANCE_MS : QUIET_MS) : LINGER_MS)) return false;
    holders ??= work.lags.size === 0 ? [] : (await work.findHolders()).filter(mayFinish);
    return holders.length === 0 || stillMs >= holdingMs;
  });
  // A group that made progress for most of the time is just slow, not stalled.
  const hasStood = clock.monotonicMs() - movedMs >= holdingMs / 2;
  const stalled = ((hasStood && holders) || []).map((it) => ({
    ...it,
    waitedMs: holdingMs,
    count: (stallOf(it)?.count ?? 0) + 1,
  }));
  if (stalled.length > 0) writeMemo(target, 'stalls', '', [...stalled, ...stalls].slice(0, REMEMBERED_STALLS));
  return work.lags;
}

/** A commit after about 5 s is probably the default auto-commit interval, which delays every test needlessly. */
function noteTimers({ notes }: Visit, finished: readonly Holder[], waitedMs: number): void {
  if (waitedMs < DEFAULT_TIMER.fromMs || waitedMs > DEFAULT_TIMER.toMs) return;
  for (const { groupId } of finished)
    notes.push(
      `ottla has waited about 5 s for a commit of the group ${safeLine(groupId)}; if it commits by a timer, auto.commit.interval.ms=100 makes the tests faster`,
    );
}

export function noteBusyGroups(visit: Visit, lags: Work['lags']): void {
  for (const [groupId, lag] of lags) {
    const risk =
      'Its results may show up in the next test; let it commit sooner if it commits rarely, or else give restore a longer timeout';
    visit.notes.push(
      `the group ${safeLine(groupId)} was still busy: it had not committed ${counted(lag, 'record')}. ${risk}`,
    );
  }
}

/** The uncommitted offset ranges of the topics that a group consumes. */
function uncommitted({ topics, offsets }: GroupView, logs: readonly LogRange[]): LogRange[] {
  const commits = new Map(offsets.map(({ topic, partition, offset }) => [partitionName(topic, partition), offset]));
  return logs.flatMap((log) => {
    const start = Math.max(log.start, commits.get(partitionName(log.topic, log.partition)) ?? 0);
    return topics.includes(log.topic) && start < log.end ? { ...log, start } : [];
  });
}

/**
 * Samples activity from the brokers' views. An apparent lag is recounted exactly, because control and aborted records
 * do not count.
 */
export async function readWork(visit: Visit, state: State, isAgain: boolean, isStirred = false): Promise<Work> {
  const view = isAgain ? await visit.look() : visit.view;
  const { groups: all, logs, transactionalIds } = view;
  const groups = all.filter(({ members }) => members.length > 0);
  const lags = new Map<string, number>();
  let hasAsked = false;
  for (const group of groups) {
    const behind = uncommitted(group, logs).reduce((sum, { start, end }) => sum + end - start, 0);
    if (behind === 0) continue;
    hasAsked = true;
    const status = await readGroupStatus(await visit.client(), group.groupId, { lag: 0 });
    const { lag = behind } = status;
    // Partitions without a member and a commit are not in the lag.
    if (lag > 0 || REBALANCING.has(status.state)) lags.set(group.groupId, lag || behind);
  }
  // A group that has caught up since the view has written records that the view lacks.
  const progress = progressOf(hasAsked ? await visit.look() : view);
  // A stale consumer never completes its rebalance.
  const isForgotten = ({ members, trustedIds }: GroupView): boolean =>
    trustedIds.length === 0 && members.every(({ yields }) => yields);
  const busy = groups.filter(({ groupId }) => lags.has(groupId));
  return {
    lags,
    isRebalancing: groups.some((group) => REBALANCING.has(group.state) && !isForgotten(group)),
    hasTransactions: groups.length > 0 && transactionalIds.length > 0,
    isStirred: isStirred || progress !== progressOf(view),
    progress: progress + JSON.stringify([...lags]),
    findHolders: () => findHolders(view, state, busy),
  };
}

/** A paused member has not fetched its records, and a stale member may not be polled. Neither is processing. */
async function findHolders(view: ClusterView, state: State, groups: readonly GroupView[]): Promise<Holder[]> {
  const topics = [...new Set(groups.flatMap((group) => group.topics))];
  const accounts = await accountsOf(view.brokers)({ groupIds: [], topics, growingTopics: [] });
  const readings = accounts.flatMap((account) => account.readings).filter(({ closedMs }) => closedMs === null);
  return groups.flatMap((group) => {
    const members = steadyMembers(group, state);
    const own = readings.filter((reading) => members.some(({ clientId }) => clientId === reading.clientId));
    const isFetched = ({ topic, partition, start }: LogRange): boolean =>
      own.some((reading) => reading.topic === topic && reading.partition === partition && reading.sentOffset > start);
    // Brokers keep no fetch history for share groups.
    if (members.length === 0 || (group.type !== 'share' && !uncommitted(group, view.logs).some(isFetched))) return [];
    const digest = (value: unknown): string => digestOf(JSON.stringify(value));
    const memberIds = members.map(({ memberId }) => memberId).sort();
    return { groupId: group.groupId, members: digest(memberIds), commits: digest(group.offsets) };
  });
}

function progressOf({ logs, groups }: ClusterView): string {
  return JSON.stringify([logs, groups.map(({ offsets }) => offsets)]);
}
