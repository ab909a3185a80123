import { KafkaError } from '../base/kafka-error.ts';
import { counted } from '../base/text/counts.ts';
import { waitText } from '../base/text/durations.ts';
import { within } from '../base/waiting/deadline.ts';
import type { KafkaClient } from '../client/index.ts';
import { succeeded } from '../client/results.ts';
import {
  type AccountSource,
  missingPositions,
  partitionsHad,
  readAccounts,
  wholeTopicsOf,
} from '../inspect/accounts.ts';
import { describeGroups, type GroupFacts, isOtherType, withOffsets } from '../inspect/groups.ts';
import { totalLag, withLag, withLags } from '../inspect/lag.ts';
import { offerLines } from '../inspect/offer.ts';
import { readLogOffsets, readTopics } from '../inspect/topics.ts';
import { listed } from '../inspect/words.ts';
import { accountsOf } from './remote.ts';
import type { Session } from './session.ts';
import { Leftovers } from './states/leftovers.ts';
import { waitUntil } from './waiting.ts';

/** The expected state of a group. */
export interface GroupExpectation {
  /** The expected number of members, with or without partitions. */
  readonly members?: number;
  /** The highest accepted number of uncommitted records. A partition without a commit counts with all its records. */
  readonly lag?: number;
}

/** The present state of a group. */
export interface GroupStatus {
  /** The state by Kafka's name, e.g. `Stable`. */
  readonly state: string;
  readonly members: number;
  /** Undefined when it was not requested, or when no partition is known. */
  readonly lag: number | undefined;
}

/** A test waits for an exact number, so more is read than for a view. */
const COUNT_LIMITS = { maxOffsets: 10_000_000, maxBytes: 256_000_000, maxTotalBytes: 256_000_000, timeoutMs: 10_000 };

const POLL_MS = 10;
/** A member that has not fetched this long after it got a partition is paused, or nobody polls it. */
const ASKING_MS = 2500;
/** Another Kafka does not tell who fetches. Clients find their position within this time. */
const SETTLING_MS = 1000;
const LAST_LOOK_MS = 200;

/** Waits until a group is in the expected state and its partitions have positions, and returns that state. */
export function waitForGroup(
  session: Session,
  groupId: string,
  expected: GroupExpectation,
  timeoutMs: number,
): Promise<GroupStatus> {
  const { clock } = session;
  let found: string | undefined;
  /** The expected state, while only members that have not asked for their position are missing. */
  let reached: { readonly status: GroupStatus; readonly sinceMs: number } | undefined;
  return session.withClient((client) => {
    const source = accountSource(session, client, clock.monotonicMs() + timeoutMs);
    const leftovers = new Leftovers(session, client, timeoutMs);
    const look = async (): Promise<GroupStatus | undefined> => {
      const group = await readGroup(client, groupId);
      if (expected.lag !== undefined)
        found ??= `the lag of the group ${groupId} is unknown, because not every leader has told the end of its partition,`;
      const status = await statusOf(client, group, expected, source);
      if (!isExpected(status, expected)) {
        reached = undefined;
        found = statusText(groupId, status, expected, group?.partitions.some((it) => it.committed === null) ?? false);
        return undefined;
      }
      if (await leftovers.holdUp(group, expected.members !== undefined)) {
        reached = undefined;
        found = `the group ${groupId} lacks a member of this test`;
        return undefined;
      }
      const { sinceMs } = reached ?? { sinceMs: clock.nowMs() };
      const topics = [
        ...new Set(group?.partitions.flatMap((it) => (it.member && it.committed === null ? it.topic : []))),
      ];
      if (group === undefined || topics.length === 0) return status;
      const account = await readAccounts(source, { groupIds: [groupId], topics });
      const nowMs = clock.nowMs();
      const missing = missingPositions(group, account).filter(({ assignedMs, hinderedMs }) =>
        assignedMs === undefined ? nowMs - sinceMs < SETTLING_MS : nowMs - Math.max(assignedMs, hinderedMs) < ASKING_MS,
      );
      if (missing.length === 0) return status;
      const hindered = missing.filter(({ hinderedMs }) => nowMs - hinderedMs < ASKING_MS);
      reached = hindered.length === 0 ? { status, sinceMs } : undefined;
      const names = listed(hindered, ({ topic, partition }) => `${topic}-${partition}`);
      found = `a fault keeps the group ${groupId} from its position in ${names}, so it could miss the next record,`;
      return undefined;
    };
    return waitUntil(session, {
      client,
      timeoutMs,
      about: { group: groupId },
      missing: () =>
        `${found ?? `no broker answered about the group ${groupId}`} after ${waitText(timeoutMs)}${leftovers.remark}`,
      atTheLimit: () => reached?.status,
      verdict: () => session.withClient((other) => verdictSentence(session, other, groupId)),
      attempt: async () => (await look()) ?? client.sleep(POLL_MS).then(() => undefined),
    });
  });
}

/** The accounts of the target's brokers. A broker that does not answer must not use up the time of a wait. */
function accountSource(session: Session, client: KafkaClient, deadlineMs = Number.POSITIVE_INFINITY): AccountSource {
  const { target, clock } = session;
  const source = target.accounts?.(client) ?? ((question) => accountsOf(target.use ? [] : target.brokers())(question));
  const patienceMs = (): number => Math.min(ASKING_MS, Math.max(LAST_LOOK_MS, deadlineMs - clock.monotonicMs()));
  return async (question) => (await within(session.clock, patienceMs(), source(question)).catch(() => undefined)) ?? [];
}

async function verdictSentence(session: Session, client: KafkaClient, groupId: string): Promise<string | undefined> {
  const [{ GroupObserver }, group] = await Promise.all([
    import('../inspect/verdict/observer.ts'),
    readGroup(client, groupId),
  ]);
  if (group === undefined) return undefined;
  const groups = await withLags(client, [group], succeeded(await readLogOffsets(client, group.partitions)));
  const terminal = { command: 'ottla', bootstrapServers: session.target.forClients().bootstrapServers };
  const verdict = (await new GroupObserver(accountSource(session, client), terminal).verdicts(client, groups)).get(
    groupId,
  );
  return verdict && [verdict.sentence, ...offerLines(verdict)].join('\n  ');
}

/** Undefined when there is no such group. */
async function readGroup(client: KafkaClient, groupId: string): Promise<GroupFacts | undefined> {
  const described = (await describeGroups(client, [groupId])).get(groupId);
  if (described === undefined || isOtherType(described)) return undefined;
  if (described instanceof KafkaError) throw described;
  return (await withOffsets(client, [described]))[0];
}

/** Reads the state of a group, with the lag in the partitions that have a member or a commit. A missing group has no members. */
export async function readGroupStatus(
  client: KafkaClient,
  groupId: string,
  expected: GroupExpectation,
): Promise<GroupStatus> {
  return statusOf(client, await readGroup(client, groupId), expected);
}

/** @param source with it, the lag counts all partitions that the group has had */
async function statusOf(
  client: KafkaClient,
  group: GroupFacts | undefined,
  expected: GroupExpectation,
  source?: AccountSource,
): Promise<GroupStatus> {
  if (group === undefined) return { state: 'Dead', members: 0, lag: undefined };
  const { groupId, groupType, members } = group;
  // A share group is Stable from its first member on. Every member gets partitions, but a little later.
  const isAssigning = groupType === 'share' && members.some(({ assignment }) => assignment.length === 0);
  const status = { state: isAssigning ? 'Assigning' : group.state, members: members.length, lag: undefined };
  if (expected.lag === undefined) return status;
  if (group.offsetsError !== undefined) throw group.offsetsError;
  if (source === undefined) return { ...status, lag: await readLag(client, group, expected.lag) };
  const whole = wholeTopicsOf(group, await readAccounts(source, { groupIds: [groupId] }));
  const partitions = partitionsHad(group, whole, whole.length === 0 ? new Map() : await readTopics(client, whole));
  return { ...status, lag: await readLag(client, { ...group, partitions }, expected.lag) };
}

async function readLag(client: KafkaClient, found: GroupFacts, acceptedLag: number): Promise<number | undefined> {
  if (found.partitions.length === 0) return undefined;
  // A test must not go on before the group has read a partition in which it has no commit yet.
  const group = { ...found, partitions: found.partitions.map((at) => ({ ...at, committed: at.committed ?? 0 })) };
  const results = await readLogOffsets(client, group.partitions);
  // Records may wait in a partition whose leader has not told its end. A wait also closes the client when its time is over.
  if ([...results.values()].some((result) => result instanceof KafkaError)) return undefined;
  const logs = succeeded(results);
  const highestLag = totalLag(withLag(group, logs));
  return highestLag <= acceptedLag
    ? highestLag
    : (await withLags(client, [group], logs, COUNT_LIMITS)).map(totalLag)[0];
}

/** True when a group is in the expected state. */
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
