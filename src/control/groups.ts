import { KafkaError } from '../base/kafka-error.ts';
import type { KafkaClient } from '../client/index.ts';
import { succeeded } from '../client/results.ts';
import { type DescribedGroup, describeGroups, isOtherType, withOffsets } from '../inspect/groups.ts';
import { totalLag, withLag, withLags } from '../inspect/lag.ts';
import { readLogOffsets } from '../inspect/topics.ts';
import type { Session } from './session.ts';
import { waitUntil } from './waiting.ts';

/** The expected state of a group. */
export interface GroupExpectation {
  /** The expected number of members. */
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

/** Waits until a group is in the expected state, and returns that state. */
export function waitForGroup(
  session: Session,
  groupId: string,
  expected: GroupExpectation,
  timeoutMs: number,
): Promise<GroupStatus> {
  let found = `no broker answered about the group ${groupId}`;
  return session.withClient((client) =>
    waitUntil(session, {
      client,
      timeoutMs,
      about: { group: groupId },
      missing: () => `${found} after ${timeoutMs} ms`,
      async attempt() {
        const status = await readGroupStatus(client, groupId, expected);
        if (isExpected(status, expected)) return status;
        found = statusText(groupId, status, expected);
        await client.sleep(POLL_MS);
        return undefined;
      },
    }),
  );
}

/** Reads the state of a group. A missing group has no members. */
export async function readGroupStatus(
  client: KafkaClient,
  groupId: string,
  expected: GroupExpectation,
): Promise<GroupStatus> {
  const group = (await describeGroups(client, [groupId])).get(groupId);
  if (group === undefined || isOtherType(group)) return { state: 'Dead', members: 0, lag: undefined };
  if (group instanceof KafkaError) throw group;
  const { groupType, members } = group;
  // A share group is Stable from its first member on. Every member gets partitions, but a little later.
  const isAssigning = groupType === 'share' && members.some(({ assignment }) => assignment.length === 0);
  const lag = expected.lag === undefined ? undefined : await readLag(client, group, expected.lag);
  return { state: isAssigning ? 'Assigning' : group.state, members: members.length, lag };
}

async function readLag(
  client: KafkaClient,
  described: DescribedGroup,
  acceptedLag: number,
): Promise<number | undefined> {
  const [found] = await withOffsets(client, [described]);
  if (found?.offsetsError !== undefined) throw found.offsetsError;
  if (found === undefined || found.partitions.length === 0) return undefined;
  // A test must not go on before the group has read a partition in which it has no commit yet.
  const group = { ...found, partitions: found.partitions.map((at) => ({ ...at, committed: at.committed ?? 0 })) };
  const logs = succeeded(await readLogOffsets(client, group.partitions));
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
function statusText(groupId: string, status: GroupStatus, expected: GroupExpectation): string {
  const { state, members, lag } = status;
  const lagText = expected.lag === undefined ? '' : ` and lag ${lag ?? 'unknown'}`;
  const wanted = [
    ...(expected.members === undefined ? [] : [`${expected.members} members`]),
    ...(expected.lag === undefined ? [] : [`lag ${expected.lag}`]),
  ];
  const expectation = wanted.length === 0 ? 'a member' : wanted.join(' and ');
  return `the group ${groupId} has ${members} members (${state})${lagText}, expected ${expectation},`;
}
