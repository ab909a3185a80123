import { counted } from '../../base/text/counts.ts';
import { waitText } from '../../base/text/durations.ts';
import { within } from '../../base/waiting/deadline.ts';
import type { KafkaClient } from '../../client/index.ts';
import { type AccountSource, missingPositions, readAccounts } from '../../inspect/accounts.ts';
import { suggestionLines } from '../../inspect/suggestion.ts';
import { listed } from '../../inspect/words.ts';
import { accountsOf } from '../remote.ts';
import type { Session } from '../session.ts';
import { Leftovers } from '../states/leftovers.ts';
import { waitUntil } from '../waiting.ts';
import {
  awaitsApplication,
  type GroupExpectation,
  type GroupLook,
  type GroupStatus,
  groupWatch,
  readGroup,
} from './status.ts';

const POLL_MS = 10;
/** A member that has not fetched this long after it got a partition is paused, or nobody polls it. */
const ASKING_MS = 2500;
/**
 * An external cluster does not expose who is fetching. Clients are assumed to resolve their position within this time.
 */
const SETTLING_MS = 1000;
/** How long to wait for an application to join a group that has only seeded offsets. */
const JOINING_MS = 5000;
const LAST_LOOK_MS = 200;

/** Waits until a group is in the expected state and its partitions have positions, and returns that state. */
export function waitForGroup(
  session: Session,
  groupId: string,
  expected: GroupExpectation,
  timeoutMs: number,
): Promise<GroupLook> {
  const { clock } = session;
  const startMs = clock.nowMs();
  let found: string | undefined;
  let lastLag = 0;
  /** Set once the group is in the expected state, while some members have yet to resolve their position. */
  let reached: { readonly result: GroupLook; readonly sinceMs: number } | undefined;
  return session.withClient((client) => {
    const source = accountSource(session, client, clock.monotonicMs() + timeoutMs);
    const leftovers = new Leftovers(session, client, timeoutMs);
    const watch = groupWatch(client, groupId, expected, source);
    const look = async (): Promise<GroupLook | undefined> => {
      const result = await watch();
      const { group, status } = result;
      lastLag = status.lag ?? lastLag;
      if (!isExpected(status, expected)) {
        reached = undefined;
        const isUnread = expected.lag !== undefined && group?.partitions.some(({ log }) => log === undefined);
        // On timeout the client is closed mid-poll, so keep the more informative message of an earlier poll.
        if (isUnread)
          found ??= `the lag of the group ${groupId} is unknown, because not every leader has returned its end offset,`;
        else
          found = statusText(
            groupId,
            status,
            expected,
            group?.partitions.some(({ committed, lag }) => committed === null && lag !== 0) ?? false,
          );
        return undefined;
      }
      if (await leftovers.holdUp(group, expected.members !== undefined)) {
        reached = undefined;
        found = `the group ${groupId} lacks a member of this test`;
        return undefined;
      }
      const { sinceMs } = reached ?? { sinceMs: clock.nowMs() };
      const mayAwait =
        expected.lag !== undefined && expected.members === undefined && clock.nowMs() - startMs < JOINING_MS;
      if (mayAwait && (await awaitsApplication(client, result))) {
        reached = { result, sinceMs };
        return undefined;
      }
      const topics = [
        ...new Set(group?.partitions.flatMap((it) => (it.member && it.committed === null ? it.topic : []))),
      ];
      if (group === undefined || topics.length === 0) return result;
      const account = await readAccounts(source, { groupIds: [groupId], topics });
      const nowMs = clock.nowMs();
      const missing = missingPositions(group, account).filter(({ assignedMs, hinderedMs }) =>
        assignedMs === undefined ? nowMs - sinceMs < SETTLING_MS : nowMs - Math.max(assignedMs, hinderedMs) < ASKING_MS,
      );
      if (missing.length === 0) return result;
      const hindered = missing.filter(({ hinderedMs }) => nowMs - hinderedMs < ASKING_MS);
      reached = hindered.length === 0 ? { result, sinceMs } : undefined;
      const names = listed(hindered, ({ topic, partition }) => `${topic}-${partition}`);
      found = `a fault keeps the group ${groupId} from its position in ${names}, so it could miss the next record,`;
      return undefined;
    };
    return waitUntil(session, {
      client,
      timeoutMs,
      about: { group: groupId },
      missing: () =>
        `${found ?? `no broker responded about the group ${groupId}`} after ${waitText(timeoutMs)}${leftovers.remark}`,
      atTheLimit: () => reached?.result,
      verdict: () => session.withClient((other) => verdictSentence(session, other, groupId, lastLag)),
      attempt: async () => (await look()) ?? client.sleep(POLL_MS).then(() => undefined),
    });
  });
}

/** Fetches broker diagnostics with a timeout, so that an unresponsive broker does not use up the whole wait. */
function accountSource(session: Session, client: KafkaClient, deadlineMs = Number.POSITIVE_INFINITY): AccountSource {
  const { target, clock } = session;
  const source = target.accounts?.(client) ?? ((question) => accountsOf(target.use ? [] : target.brokers())(question));
  const patienceMs = (): number => Math.min(ASKING_MS, Math.max(LAST_LOOK_MS, deadlineMs - clock.monotonicMs()));
  return async (question) => (await within(session.clock, patienceMs(), source(question)).catch(() => undefined)) ?? [];
}

async function verdictSentence(
  session: Session,
  client: KafkaClient,
  groupId: string,
  lastLag: number,
): Promise<string | undefined> {
  const [{ GroupObserver }, group] = await Promise.all([
    import('../../inspect/status/observer.ts'),
    readGroup(client, groupId),
  ]);
  if (group === undefined) return undefined;
  const terminal = { command: 'ottla', bootstrapServers: session.target.forClients().bootstrapServers };
  const verdict = (
    await new GroupObserver(accountSource(session, client), terminal).observe(client, [group])
  ).statuses.get(groupId);
  if (verdict === undefined) return undefined;
  const isJustLate =
    lastLag > 0 && verdict.kind === 'caught-up' && verdict.records.waiting + verdict.records.unknown === 0;
  const remark = isJustLate ? ' It has caught up just after the time limit, so give the wait a longer timeout.' : '';
  return [verdict.sentence + remark, ...suggestionLines(verdict)].join('\n  ');
}

function isExpected({ state, members, lag }: GroupStatus, expected: GroupExpectation): boolean {
  const hasMembers =
    expected.members === undefined ? members > 0 || expected.lag !== undefined : members === expected.members;
  const isSettled = state === 'Stable' || members === 0;
  const isRead = expected.lag === undefined || (lag !== undefined && lag <= expected.lag);
  return hasMembers && isSettled && isRead;
}

/** Describes a group that is not in the expected state. */
function statusText(groupId: string, status: GroupStatus, expected: GroupExpectation, lacksCommit: boolean): string {
  const { state, members, lag } = status;
  const lagText = expected.lag === undefined ? '' : ` and lag ${lag ?? 'unknown'}`;
  const wanted = [
    ...(expected.members === undefined ? [] : [counted(expected.members, 'member', String)]),
    ...(expected.lag === undefined ? [] : [`lag ${expected.lag}`]),
  ];
  const expectation = wanted.length === 0 ? 'a member' : wanted.join(' and ');
  const settled = state === 'Stable' || members === 0 ? '' : ' in the state Stable';
  const reason = lacksCommit && (lag ?? 0) > 0 ? ' (a partition without a commit counts with all its records)' : '';
  return `the group ${groupId} has ${counted(members, 'member', String)} (${state})${lagText}, expected ${expectation}${settled}${reason},`;
}
