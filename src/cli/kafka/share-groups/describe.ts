import type { ExplainedDeliveries } from '../../../admin/doctor/types.ts';
import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import type { GroupDescription, MemberDescription } from '../../../client/admin/groups/describe-groups.ts';
import {
  describeShareGroups,
  listShareGroupOffsets,
  type ShareOffset,
} from '../../../client/admin/groups/share-groups.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, type Message, safeMessage } from '../../../common/base/text/hint.ts';
import { comparePartitions } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage, printParagraph } from '../../framework/render.ts';
import { openTransactionsText } from '../../records/open-transactions.ts';
import { LOOKUP_OPTIONS } from '../admin/not-found-messages.ts';
import { type Column, printColumns, printGroupTable } from '../group-tools/columns.ts';
import { type GroupsContext, printError } from '../group-tools/context.ts';
import { assignmentText, describeGroups, membersAsJson, statesAsJson } from '../group-tools/describe.ts';
import { printJson } from '../output/json-output.ts';
import { printDeliveries, readDeliveries } from './deliveries.ts';

const OFFSET_COLUMNS: readonly Column<ShareOffset>[] = [
  { piped: ['TOPIC', 15], terminal: {}, cell: (row) => row.topic },
  { piped: ['PARTITION', 10], terminal: {}, cell: (row) => row.partition },
  { piped: ['LEADER-EPOCH', 13], terminal: {}, isVerbose: true, cell: (row) => row.leaderEpoch },
  { piped: ['START-OFFSET', 13], terminal: {}, cell: (row) => row.startOffset },
  { piped: ['LAG', 0], terminal: {}, cell: (row) => row.lag },
];

const MEMBER_COLUMNS: readonly Column<MemberDescription>[] = [
  { piped: ['CONSUMER-ID', 15], terminal: { shorten: 'middle' }, cell: (member) => member.memberId },
  { piped: ['HOST', 15], terminal: { dropOrder: 1 }, cell: (member) => member.host },
  { piped: ['CLIENT-ID', 15], terminal: { dropOrder: 2 }, cell: (member) => member.clientId },
  { piped: ['#PARTITIONS', 12], cell: (member) => member.assignment.length },
  { piped: ['MEMBER-EPOCH', 13], terminal: {}, isVerbose: true, cell: (member) => member.memberEpoch },
  {
    piped: ['ASSIGNMENT', 0],
    terminal: { shorten: 'end' },
    cell: ({ assignment }) => (assignment.length === 0 ? '' : assignmentText(assignment)),
  },
];

const STATE_COLUMNS: readonly Column<GroupDescription>[] = [
  { piped: ['GROUP', 15], terminal: {}, cell: (group) => group.groupId },
  {
    piped: ['COORDINATOR (ID)', 25],
    terminal: { dropOrder: 1 },
    cell: ({ coordinator: { host, port, id } }) => `${host}:${port}  (${id})`,
  },
  { piped: ['STATE', 15], terminal: {}, cell: (group) => group.state },
  { piped: ['GROUP-EPOCH', 12], terminal: {}, isVerbose: true, cell: (group) => group.groupEpoch },
  {
    piped: ['ASSIGNMENT-EPOCH', 17],
    terminal: { dropOrder: 2 },
    isVerbose: true,
    cell: (group) => group.targetAssignmentEpoch,
  },
  { piped: ['#MEMBERS', 0], terminal: {}, cell: (group) => group.members.length },
];

function printStateNotice(io: CommandContext, { groupId, state }: GroupDescription): void {
  if (state === 'Dead') printError(io, `Share group '${groupId}' does not exist.`);
  if (state === 'Empty') printParagraph(io, `Share group '${groupId}' has no active members.`, 'stderr');
}

/** A one-line summary of a group's lag. */
function progressText({ members }: GroupDescription, offsets: readonly ShareOffset[]): string {
  const lag = offsets.reduce((sum, offset) => sum + (offset.lag ?? 0), 0);
  if (lag > 0) {
    const backlogText = lag === 1 ? '1 record is not finished' : `${lag} records are not finished`;
    return members.length === 0
      ? `${backlogText}, and the group has no members.`
      : `${backlogText}: waiting, or locked by a member.`;
  }
  if (offsets.some(({ startOffset }) => startOffset === undefined))
    return 'A partition gets its start offset when a member first reads it.';
  return offsets.every((offset) => offset.lag === 0) ? 'The group has finished all records.' : 'The lag is not known.';
}

/** Names the open transaction that a read_committed group waits for; undefined when there is none. */
async function blockingTransactionText(
  { client, io }: GroupsContext,
  { groupId }: GroupDescription,
  offsets: readonly ShareOffset[],
): Promise<Message | undefined> {
  const resource = { type: ConfigResourceType.GROUP, name: groupId };
  const [configs] = await describeConfigs(client, [resource], LOOKUP_OPTIONS);
  const isolationLevel = configs?.entries.find(({ name }) => name === 'share.isolation.level')?.value;
  return isolationLevel === 'read_committed' ? openTransactionsText(client, offsets, io) : undefined;
}

function offsetAsJson({ topic, partition, startOffset, lag, leaderEpoch }: ShareOffset) {
  return { topic, partition, startOffset: startOffset ?? null, lag: lag ?? null, leaderEpoch: leaderEpoch ?? null };
}

/** Runs `--describe` and `--describe --offsets`. */
export async function describeOffsets(
  context: GroupsContext,
  groupIds: readonly string[],
  verbose: boolean,
): Promise<void> {
  const { client, io, timeoutMs } = context;
  const described: { group: GroupDescription; offsets: ShareOffset[]; deliveries: ExplainedDeliveries | undefined }[] =
    [];
  for (const group of await describeGroups(context, groupIds, describeShareGroups)) {
    const offsets = await listShareGroupOffsets(client, group.groupId, { timeoutMs });
    const deliveries = context.json || io.terminal.stdout ? await readDeliveries(context, group) : undefined;
    described.push({ group, offsets: offsets.sort(comparePartitions), deliveries });
  }
  if (context.json) {
    printJson(
      io,
      described.map(({ group, offsets, deliveries }) => ({
        group: group.groupId,
        state: group.state,
        offsets: offsets.map(offsetAsJson),
        deliveries: deliveries?.partitions,
      })),
    );
    return;
  }
  for (const { group, offsets, deliveries } of described) {
    if (offsets.length === 0) {
      printParagraph(io, `Share group '${group.groupId}' has no offset information.`);
      continue;
    }
    await printGroupTable(io, group, OFFSET_COLUMNS, offsets, verbose);
    if (!io.terminal.stdout) continue;
    // The offsets are worth showing without this explanation, too.
    const blockedReason = await blockingTransactionText(context, group, offsets).catch(() => undefined);
    if (deliveries !== undefined) await printDeliveries(io, deliveries, offsets.length);
    else if (blockedReason === undefined) printMessage(io, `\n${safeLine(progressText(group, offsets))}\n`);
    if (blockedReason !== undefined)
      printMessage(io, hintText`\n${safeLine(group.groupId)}: ${safeMessage(blockedReason)}\n`);
  }
}

/** Runs `--describe --members`. */
export async function describeMembers(
  context: GroupsContext,
  groupIds: readonly string[],
  verbose: boolean,
): Promise<void> {
  const groups = await describeGroups(context, groupIds, describeShareGroups);
  if (context.json) return printJson(context.io, membersAsJson(groups));
  for (const group of groups) {
    printStateNotice(context.io, group);
    const members = group.members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1));
    if (members.length > 0) await printGroupTable(context.io, group, MEMBER_COLUMNS, members, verbose);
  }
}

/** Runs `--describe --state`. */
export async function describeStates(
  context: GroupsContext,
  groupIds: readonly string[],
  verbose: boolean,
): Promise<void> {
  const { io } = context;
  const groups = await describeGroups(context, groupIds, describeShareGroups);
  if (context.json) return printJson(io, statesAsJson(groups));
  if (io.terminal.stdout) return printColumns(io, STATE_COLUMNS, groups, verbose);
  for (const group of groups) {
    printStateNotice(io, group);
    await printColumns(io, STATE_COLUMNS, [group], verbose);
  }
}
