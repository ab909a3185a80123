/** Reads a group's state and lag for `waitForGroup`. */

import { computeConsumption } from '../../../admin/inspect/consumption/consumption.ts';
import { missedRecordsOf } from '../../../admin/inspect/consumption/totals.ts';
import type { MissedRecords, SkipCause } from '../../../admin/inspect/consumption-types.ts';
import { type DiagnosticsSource, NO_DIAGNOSTICS } from '../../../admin/inspect/diagnostics.ts';
import {
  describeGroups,
  type GroupInfo,
  type GroupPartitionInfo,
  isGroupTypeMismatch,
  withOffsets,
} from '../../../admin/inspect/groups.ts';
import { RecordCounter } from '../../../admin/inspect/record-counter.ts';
import { readAllTopics, readLogOffsets } from '../../../admin/inspect/topics.ts';
import { availablePartitions } from '../../../admin/inspect/unresponsive-brokers.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { successfulResults } from '../../../client/results.ts';
import { TEST_API_CLIENT_ID } from '../../../common/base/client-ids.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { BrokerDiagnostics } from '../../../server/broker/operations.ts';

/** The expected state of a group. */
export interface GroupExpectation {
  /** The expected number of members, with or without partitions. */
  readonly members?: number;
  /** The maximum lag, summed over all topics that the group subscribes to or has committed offsets in. */
  readonly lag?: number;
}

/** Records of one partition that a group skipped without consuming them. */
export type SkippedRecords = MissedRecords<SkipCause>;

/** The result of a wait for a group. */
export interface GroupWaitResult {
  /** The state by Kafka's name, e.g. `Stable`. */
  readonly state: string;
  readonly members: number;
  /** The records that the group skipped without consuming them. Detected only when waiting for a lag. */
  readonly skipped: SkippedRecords[];
}

export interface PolledGroupStatus {
  /** The state by Kafka's name, e.g. `Stable`. */
  readonly state: string;
  readonly members: number;
  /** Undefined when it was not requested, or when no partition is known. */
  readonly lag: number | undefined;
}

/** The result of one poll of a group. `group` includes consumption details when the lag was requested. */
export interface GroupPollResult {
  readonly status: PolledGroupStatus;
  readonly group: GroupInfo | undefined;
  readonly diagnostics?: BrokerDiagnostics;
}

/** Higher than the limits for display, because a test waits for an exact count. */
const COUNT_LIMITS = { maxOffsets: 10_000_000, maxBytes: 256_000_000 };

/** Undefined when there is no such group. */
export async function readGroup(client: KafkaClient, groupId: string): Promise<GroupInfo | undefined> {
  const described = (await describeGroups(client, [groupId])).get(groupId);
  if (described === undefined || isGroupTypeMismatch(described)) return undefined;
  if (described instanceof KafkaError) throw described;
  // Brokers before Kafka 4.0 describe a group that does not exist as Dead (KIP-1043).
  if (described.state === 'Dead' && described.members.length === 0) return undefined;
  return (await withOffsets(client, [described]))[0];
}

/**
 * Errs on the high side, so that a test does not continue early: counts possibly unconsumed records, and is undefined
 * when an end offset is unknown.
 */
function lagOf(partitions: readonly GroupPartitionInfo[]): number | undefined {
  const consumptions = partitions.flatMap(({ consumption }) => consumption ?? []);
  if (consumptions.length === 0 || consumptions.length < partitions.length) return undefined;
  return consumptions.reduce((sum, { counts, possibleLag }) => sum + counts.waiting + possibleLag, 0);
}

/**
 * Returns a function that polls a group. Later polls read only new records. A missing group is reported as Dead with no
 * members.
 */
export function createGroupPoller(
  client: KafkaClient,
  groupId: string,
  expected: GroupExpectation,
  source: DiagnosticsSource,
): () => Promise<GroupPollResult> {
  const counter = new RecordCounter(COUNT_LIMITS);
  return async () => {
    const found = await readGroup(client, groupId);
    if (found === undefined) return { status: { state: 'Dead', members: 0, lag: undefined }, group: found };
    const { groupType, members } = found;
    // A share group is Stable from its first member on. Every member gets partitions, but a little later.
    const isAssigning = groupType === 'share' && members.some(({ assignment }) => assignment.length === 0);
    const status = { state: isAssigning ? 'Assigning' : found.state, members: members.length, lag: undefined };
    if (expected.lag === undefined) return { status, group: found };
    if (found.offsetsError !== undefined) throw found.offsetsError;
    const { groups, diagnostics } = await computeConsumption(client, [found], { source, counter });
    const [group = found] = groups;
    return { status: { ...status, lag: lagOf(group.partitions) }, group, diagnostics };
  };
}

/** Reads the state of a group, with the lag in the partitions that have a member or a commit. */
export async function readGroupStatus(
  client: KafkaClient,
  groupId: string,
  expected: GroupExpectation,
): Promise<PolledGroupStatus> {
  const { status, group } = await createGroupPoller(client, groupId, expected, NO_DIAGNOSTICS)();
  const activePartitions = group?.partitions.filter(
    ({ committed, member }) => committed !== null || member !== undefined,
  );
  return { ...status, lag: lagOf(activePartitions ?? []) };
}

export function toGroupWaitResult({ status: { state, members }, group }: GroupPollResult): GroupWaitResult {
  const skipped = missedRecordsOf(group?.partitions ?? []).flatMap(({ cause, ...missed }) =>
    cause === 'deleted' ? [] : { ...missed, cause },
  );
  return { state, members, skipped };
}

/** The result in the form that HTTP and the CLI return. */
export function toGroupWaitJson(
  pollResult: GroupPollResult,
): Omit<GroupWaitResult, 'skipped'> & Partial<GroupWaitResult> {
  const { skipped, ...status } = toGroupWaitResult(pollResult);
  return { ...status, ...(skipped.length > 0 && { skipped }) };
}

/**
 * True when the group has only offsets from a seed (a test fixture) and another topic has records. Its consumers may
 * still join and subscribe to that topic.
 */
export async function mayConsumersStillJoin(
  client: KafkaClient,
  { group, diagnostics }: GroupPollResult,
): Promise<boolean> {
  const history = diagnostics?.groups[0];
  if (group === undefined || history === undefined || group.members.length + history.sessions.length > 0) return false;
  if (!history.commits.every(({ series }) => series?.at(-1)?.clientId === TEST_API_CLIENT_ID)) return false;
  const groupTopics = new Set(group.partitions.map(({ topic }) => topic));
  const others = [...(await readAllTopics(client)).values()].filter(
    ({ name }) => !groupTopics.has(name) && !name.startsWith('_'),
  );
  const logs = successfulResults(await readLogOffsets(client, availablePartitions(others, new Set())));
  return [...logs.values()].some(({ startOffset, endOffset }) => endOffset > startOffset);
}
