import { type DiagnosticsSource, readDiagnostics } from '../../../admin/inspect/diagnostics.ts';
import { formatList } from '../../../admin/inspect/format.ts';
import { missingPositions } from '../../../admin/inspect/status/positions.ts';
import { suggestionLines } from '../../../admin/inspect/suggestion.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { formatWaitTime } from '../../../common/base/text/durations.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { diagnosticsSourceOf } from '../remote.ts';
import type { TestApiSession } from '../session.ts';
import { StaleMemberGuard } from '../snapshots/stale-members.ts';
import { timeoutOf, waitUntil } from '../waiting.ts';
import {
  createGroupPoller,
  type GroupExpectation,
  type GroupPollResult,
  mayConsumersStillJoin,
  type PolledGroupStatus,
  readGroup,
} from './status.ts';

const POLL_MS = 10;
/** A member that has not fetched this long after it got a partition is paused, or nobody polls it. */
const FIRST_FETCH_TIMEOUT_MS = 2500;
/**
 * An external cluster does not expose who is fetching. Clients are assumed to resolve their position within this time.
 */
const POSITION_GRACE_MS = 1000;
/** How long to wait for an application to join a group that has only seeded offsets. */
const JOIN_GRACE_MS = 5000;
const MIN_DIAGNOSTICS_TIMEOUT_MS = 200;

/** Waits until a group is in the expected state and its partitions have positions, and returns that state. */
export function waitForGroup(
  session: TestApiSession,
  groupId: string,
  expected: GroupExpectation,
  timeoutMs = timeoutOf(session),
): Promise<GroupPollResult> {
  const { clock } = session;
  const startMs = clock.nowMs();
  let mismatchMessage: string | undefined;
  let lastLag = 0;
  /** Set once the group is in the expected state, while some members have yet to resolve their position. */
  let provisional: { readonly result: GroupPollResult; readonly sinceMs: number } | undefined;
  return session.withClient((client) => {
    const source = timedDiagnosticsSource(session, client, clock.monotonicMs() + timeoutMs);
    const staleMembers = new StaleMemberGuard(session, client, timeoutMs);
    const pollGroup = createGroupPoller(client, groupId, expected, source);
    const check = async (): Promise<GroupPollResult | undefined> => {
      const result = await pollGroup();
      const { group, status } = result;
      lastLag = status.lag ?? lastLag;
      if (!isExpected(status, expected)) {
        provisional = undefined;
        const lacksEndOffset = expected.lag !== undefined && group?.partitions.some(({ log }) => log === undefined);
        // On timeout the client is closed mid-poll, so keep the more informative message of an earlier poll.
        if (lacksEndOffset)
          mismatchMessage ??= `the lag of the group ${groupId} is unknown, because not every leader has returned its end offset,`;
        else
          mismatchMessage = statusText(
            groupId,
            status,
            expected,
            group?.partitions.some(({ committed, lag }) => committed === null && lag !== 0) ?? false,
          );
        return undefined;
      }
      if (await staleMembers.shouldKeepWaiting(group, expected.members !== undefined)) {
        provisional = undefined;
        mismatchMessage = `the group ${groupId} lacks a member of this test`;
        return undefined;
      }
      const { sinceMs } = provisional ?? { sinceMs: clock.nowMs() };
      const isInJoinGrace =
        expected.lag !== undefined && expected.members === undefined && clock.nowMs() - startMs < JOIN_GRACE_MS;
      if (isInJoinGrace && (await mayConsumersStillJoin(client, result))) {
        provisional = { result, sinceMs };
        return undefined;
      }
      const topics = [
        ...new Set(group?.partitions.flatMap((it) => (it.member && it.committed === null ? it.topic : []))),
      ];
      if (group === undefined || topics.length === 0) return result;
      const diagnostics = await readDiagnostics(source, { groupIds: [groupId], topics });
      const nowMs = clock.nowMs();
      const missing = missingPositions(group, diagnostics).filter(({ assignedMs, blockedUntilMs }) =>
        assignedMs === undefined
          ? nowMs - sinceMs < POSITION_GRACE_MS
          : nowMs - Math.max(assignedMs, blockedUntilMs) < FIRST_FETCH_TIMEOUT_MS,
      );
      if (missing.length === 0) return result;
      const blockedByFault = missing.filter(({ blockedUntilMs }) => nowMs - blockedUntilMs < FIRST_FETCH_TIMEOUT_MS);
      provisional = blockedByFault.length === 0 ? { result, sinceMs } : undefined;
      const names = formatList(blockedByFault, nameOfPartition);
      mismatchMessage = `a fault keeps the group ${groupId} from its position in ${names}, so it could miss the next record,`;
      return undefined;
    };
    return waitUntil(session, {
      client,
      timeoutMs,
      about: { group: groupId },
      timeoutMessage: () =>
        `${mismatchMessage ?? `no broker responded about the group ${groupId}`} after ${formatWaitTime(timeoutMs)}${staleMembers.errorSuffix}`,
      resultOnTimeout: () => provisional?.result,
      describeGroupStatus: () => session.withClient((other) => groupStatusMessage(session, other, groupId, lastLag)),
      attempt: async () => (await check()) ?? client.sleep(POLL_MS).then(() => undefined),
    });
  });
}

/** Fetches broker diagnostics with a timeout, so that an unresponsive broker does not use up the whole wait. */
function timedDiagnosticsSource(
  session: TestApiSession,
  client: KafkaClient,
  deadlineMs = Number.POSITIVE_INFINITY,
): DiagnosticsSource {
  const { target, clock } = session;
  const source =
    target.diagnosticsSource?.(client) ??
    ((query) => diagnosticsSourceOf(target.external ? [] : target.brokers())(query));
  const queryTimeoutMs = (): number =>
    Math.min(FIRST_FETCH_TIMEOUT_MS, Math.max(MIN_DIAGNOSTICS_TIMEOUT_MS, deadlineMs - clock.monotonicMs()));
  return async (query) =>
    (await withTimeout(session.clock, queryTimeoutMs(), source(query)).catch(() => undefined)) ?? [];
}

async function groupStatusMessage(
  session: TestApiSession,
  client: KafkaClient,
  groupId: string,
  lastLag: number,
): Promise<string | undefined> {
  const [{ GroupObserver }, group] = await Promise.all([
    import('../../../admin/inspect/status/observer.ts'),
    readGroup(client, groupId),
  ]);
  if (group === undefined) return undefined;
  const terminal = { command: 'ottla', bootstrapServers: session.target.connectionInfo().bootstrapServers };
  const status = (
    await new GroupObserver(timedDiagnosticsSource(session, client), terminal).observe(client, [group])
  ).statuses.get(groupId);
  if (status === undefined) return undefined;
  const caughtUpAfterTimeout =
    lastLag > 0 && status.kind === 'caught-up' && status.records.waiting + status.records.unknown === 0;
  const hint = caughtUpAfterTimeout
    ? ' It has caught up just after the time limit, so give the wait a longer timeout.'
    : '';
  return [status.sentence + hint, ...suggestionLines(status)].join('\n  ');
}

function isExpected({ state, members, lag }: PolledGroupStatus, expected: GroupExpectation): boolean {
  const hasMembers =
    expected.members === undefined ? members > 0 || expected.lag !== undefined : members === expected.members;
  const isSettled = state === 'Stable' || members === 0;
  const isLagReached = expected.lag === undefined || (lag !== undefined && lag <= expected.lag);
  return hasMembers && isSettled && isLagReached;
}

/** Describes a group that is not in the expected state. */
function statusText(
  groupId: string,
  status: PolledGroupStatus,
  expected: GroupExpectation,
  lacksCommit: boolean,
): string {
  const { state, members, lag } = status;
  const lagText = expected.lag === undefined ? '' : ` and lag ${lag ?? 'unknown'}`;
  const conditions = [
    ...(expected.members === undefined ? [] : [pluralize(expected.members, 'member', String)]),
    ...(expected.lag === undefined ? [] : [`lag ${expected.lag}`]),
  ];
  const expectation = conditions.length === 0 ? 'a member' : conditions.join(' and ');
  const settled = state === 'Stable' || members === 0 ? '' : ' in the state Stable';
  const reason = lacksCommit && (lag ?? 0) > 0 ? ' (a partition without a commit counts with all its records)' : '';
  return `the group ${groupId} has ${pluralize(members, 'member', String)} (${state})${lagText}, expected ${expectation}${settled}${reason},`;
}
