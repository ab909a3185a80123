/** Lets the applications finish their work before `restore` removes the records. */

import { pollUntil } from '../../../common/base/async/deadline.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import type { GroupView, PartitionLogRange } from '../../../server/broker/operations.ts';
import { readGroupStatus } from '../groups/status.ts';
import { diagnosticsSourceOf } from '../remote.ts';
import type { ClusterStateView, SnapshotContext } from './context.ts';
import { longLivedMembers } from './members.ts';
import { type ClusterSnapshot, digestOf, readCached, writeCached } from './snapshot.ts';
import { RESTORE_TIMEOUT_MS } from './types.ts';

const POLL_MS = 5;
const SLOW_POLL_MS = 25;
/** The time without a new record or commit after which the wait ends, unless an application is processing a record. */
const NO_PROGRESS_TIMEOUT_MS = 1000;
/**
 * The same limit while an application is processing a record, when the caller gave no timeout. Jest times out a hook
 * after 5 s.
 */
export const DEFAULT_PROCESSING_TIMEOUT_MS = 3500;
/** Members learn of a rebalance with their next heartbeat, by default after up to 5 s. */
const REBALANCE_WAIT_MS = 6000;
/** An application may commit before its producer has sent the results. Kafka's producer waits 5 ms by default. */
const LINGER_MS = 25;
/** After this many timed-out waits, a group is no longer waited for, even when it has committed in between. */
const MAX_STALLS = 2;
const AUTO_COMMIT_WINDOW = { fromMs: 4000, toMs: 5200 };
const MAX_SAVED_STALLS = 100;
const REBALANCING: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
]);

/** A long-lived group with fetched but uncommitted records. `members` and `commits` are digests, to detect changes. */
interface ProcessingGroup {
  readonly groupId: string;
  readonly members: string;
  readonly commits: string;
}

/**
 * A group for which an earlier restore timed out. It may be paused or never commit, and must not slow down every test.
 */
interface Stall extends ProcessingGroup {
  readonly waitedMs: number;
  readonly count: number;
}

/** A sample of the applications' in-flight work. */
export interface ClientActivity {
  /** The records that each busy group has not committed. */
  readonly lags: ReadonlyMap<string, number>;
  readonly isRebalancing: boolean;
  readonly hasTransactions: boolean;
  /** True when something has just happened whose effects may not be visible yet. */
  readonly isSettling: boolean;
  /** Changes with each new record and each commit. */
  readonly progress: string;
  /** The busy groups that may be working on a record. */
  findProcessingGroups(): Promise<readonly ProcessingGroup[]>;
}

/**
 * Waits until no group is busy. Ends early when there is no progress and no application is processing a record.
 * @param read receives true on every call but the first
 * @returns the lags of the groups that are still busy
 */
export async function awaitIdle(
  context: SnapshotContext,
  read: (shouldRefresh: boolean) => Promise<ClientActivity>,
  timeoutMs: number | undefined,
): Promise<ClientActivity['lags']> {
  const { clock, target } = context.session;
  const isBusy = ({ lags, isRebalancing, hasTransactions }: ClientActivity): boolean =>
    lags.size > 0 || isRebalancing || hasTransactions;
  let activity = await read(false);
  if (!isBusy(activity) && !activity.isSettling) return activity.lags;
  const processingTimeoutMs = timeoutMs ?? DEFAULT_PROCESSING_TIMEOUT_MS;
  const stalls = (readCached(target, 'stalls', '') ?? []) as readonly Stall[];
  const stallOf = ({ groupId, members }: ProcessingGroup): Stall | undefined =>
    stalls.find((stall) => stall.groupId === groupId && stall.members === members);
  const mayFinish = (group: ProcessingGroup): boolean => {
    const { waitedMs = 0, commits, count = 0 } = stallOf(group) ?? {};
    return waitedMs < processingTimeoutMs || (commits !== group.commits && count < MAX_STALLS);
  };
  let lastProgressMs = clock.monotonicMs();
  /** Undefined until there has been no progress for a while. */
  let processingGroups: readonly ProcessingGroup[] | undefined;
  const polling = (await context.client()).pollOptions(timeoutMs ?? RESTORE_TIMEOUT_MS, () =>
    processingGroups ? SLOW_POLL_MS : POLL_MS,
  );
  await pollUntil(polling, async (_, pollIndex) => {
    const before = activity;
    // Only a read that began after a quiet period proves that there was no progress in it.
    const readMs = pollIndex > 0 ? clock.monotonicMs() : lastProgressMs;
    if (pollIndex > 0) activity = await read(true);
    if (activity.progress !== before.progress || activity.isRebalancing !== before.isRebalancing) {
      const finished = processingGroups?.filter(({ groupId }) => !activity.lags.has(groupId)) ?? [];
      warnOfAutoCommit(context, finished, clock.monotonicMs() - lastProgressMs);
      [lastProgressMs, processingGroups] = [clock.monotonicMs(), undefined];
    }
    const idleMs = readMs - lastProgressMs;
    if (idleMs < (isBusy(activity) ? (activity.isRebalancing ? REBALANCE_WAIT_MS : NO_PROGRESS_TIMEOUT_MS) : LINGER_MS))
      return false;
    processingGroups ??= activity.lags.size === 0 ? [] : (await activity.findProcessingGroups()).filter(mayFinish);
    return processingGroups.length === 0 || idleMs >= processingTimeoutMs;
  });
  // A group that made progress for most of the time is just slow, not stalled.
  const isStalled = clock.monotonicMs() - lastProgressMs >= processingTimeoutMs / 2;
  const stalled = ((isStalled && processingGroups) || []).map((it) => ({
    ...it,
    waitedMs: processingTimeoutMs,
    count: (stallOf(it)?.count ?? 0) + 1,
  }));
  if (stalled.length > 0) writeCached(target, 'stalls', '', [...stalled, ...stalls].slice(0, MAX_SAVED_STALLS));
  return activity.lags;
}

/** A commit after about 5 s is probably the default auto-commit interval, which delays every test needlessly. */
function warnOfAutoCommit({ warnings }: SnapshotContext, finished: readonly ProcessingGroup[], waitedMs: number): void {
  if (waitedMs < AUTO_COMMIT_WINDOW.fromMs || waitedMs > AUTO_COMMIT_WINDOW.toMs) return;
  for (const { groupId } of finished)
    warnings.push(
      `ottla has waited about 5 s for a commit of the group ${safeLine(groupId)}; if it commits by a timer, auto.commit.interval.ms=100 makes the tests faster`,
    );
}

export function warnOfBusyGroups(context: SnapshotContext, lags: ClientActivity['lags']): void {
  for (const [groupId, lag] of lags) {
    const risk =
      'Its results may show up in the next test; let it commit sooner if it commits rarely, or else give restore a longer timeout';
    context.warnings.push(
      `the group ${safeLine(groupId)} was still busy: it had not committed ${pluralize(lag, 'record')}. ${risk}`,
    );
  }
}

/** The uncommitted offset ranges of the topics that a group consumes. */
function uncommittedRanges({ topics, offsets }: GroupView, logs: readonly PartitionLogRange[]): PartitionLogRange[] {
  const commits = new Map(offsets.map(({ topic, partition, offset }) => [partitionName(topic, partition), offset]));
  return logs.flatMap((log) => {
    const start = Math.max(log.start, commits.get(nameOfPartition(log)) ?? 0);
    return topics.includes(log.topic) && start < log.end ? { ...log, start } : [];
  });
}

/**
 * Samples activity from the brokers' views. An apparent lag is recounted exactly, because control and aborted records
 * do not count.
 */
export async function readActivity(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  shouldRefresh: boolean,
  isSettling = false,
): Promise<ClientActivity> {
  const view = shouldRefresh ? await context.refresh() : context.view;
  const { groups: all, logs, transactionalIds } = view;
  const groups = all.filter(({ members }) => members.length > 0);
  const lags = new Map<string, number>();
  let hasQueried = false;
  for (const group of groups) {
    const offsetLag = uncommittedRanges(group, logs).reduce((sum, { start, end }) => sum + end - start, 0);
    if (offsetLag === 0) continue;
    hasQueried = true;
    const status = await readGroupStatus(await context.client(), group.groupId, { lag: 0 });
    const { lag = offsetLag } = status;
    // Partitions without a member and a commit are not in the lag.
    if (lag > 0 || REBALANCING.has(status.state)) lags.set(group.groupId, lag || offsetLag);
  }
  // A group that has caught up since the view has written records that the view lacks.
  const progress = progressFingerprint(hasQueried ? await context.refresh() : view);
  // A stale member (`yields`) was left unclosed by an earlier test, and never completes its rebalance.
  const isStale = ({ members, polledIds }: GroupView): boolean =>
    polledIds.length === 0 && members.every(({ yields }) => yields);
  const busy = groups.filter(({ groupId }) => lags.has(groupId));
  return {
    lags,
    isRebalancing: groups.some((group) => REBALANCING.has(group.state) && !isStale(group)),
    hasTransactions: groups.length > 0 && transactionalIds.length > 0,
    isSettling: isSettling || progress !== progressFingerprint(view),
    progress: progress + JSON.stringify([...lags]),
    findProcessingGroups: () => findProcessingGroups(view, snapshot, busy),
  };
}

/** A paused member has not fetched its records, and a stale member may not be polled. Neither is processing. */
async function findProcessingGroups(
  view: ClusterStateView,
  snapshot: ClusterSnapshot,
  groups: readonly GroupView[],
): Promise<ProcessingGroup[]> {
  const topics = [...new Set(groups.flatMap((group) => group.topics))];
  const diagnostics = await diagnosticsSourceOf(view.brokers)({ groupIds: [], topics, endOffsetTopics: [] });
  const histories = diagnostics.flatMap((broker) => broker.fetchHistories).filter(({ closedMs }) => closedMs === null);
  return groups.flatMap((group) => {
    const members = longLivedMembers(group, snapshot);
    const memberHistories = histories.filter((history) =>
      members.some(({ clientId }) => clientId === history.clientId),
    );
    const isFetched = ({ topic, partition, start }: PartitionLogRange): boolean =>
      memberHistories.some(
        (history) => history.topic === topic && history.partition === partition && history.sentOffset > start,
      );
    // Brokers keep no fetch history for share groups.
    if (members.length === 0 || (group.type !== 'share' && !uncommittedRanges(group, view.logs).some(isFetched)))
      return [];
    const digest = (value: unknown): string => digestOf(JSON.stringify(value));
    const memberIds = members.map(({ memberId }) => memberId).sort();
    return { groupId: group.groupId, members: digest(memberIds), commits: digest(group.offsets) };
  });
}

function progressFingerprint({ logs, groups }: ClusterStateView): string {
  return JSON.stringify([logs, groups.map(({ offsets }) => offsets)]);
}
