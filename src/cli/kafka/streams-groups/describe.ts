import {
  type DescribedStreamsGroup,
  describeStreamsGroups,
  subtopologiesOf,
  topicsReadBy,
} from '../../../client/admin/groups/streams-groups.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import type { Result } from '../../../client/types.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { comparePartitions, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { namedError } from '../../../common/network/errors.ts';
import { printLine } from '../../framework/render.ts';
import { inPartitionHashOrder } from '../../records/partitions.ts';
import { type Column, printColumns } from '../group-tools/columns.ts';
import { futureException, type GroupsContext, MISSING, printError } from '../group-tools/context.ts';
import { committedOffsets, logOffsets, partitionNames, topicsOf } from '../group-tools/offsets.ts';
import { printJson } from '../output/json-output.ts';
import { topologyText } from './topology.ts';

export const VIEWS = ['members', 'offsets', 'state', 'topology'] as const;
type View = (typeof VIEWS)[number];
type Group = DescribedStreamsGroup;
type Member = Group['members'][number];

const DESCRIPTION_ERROR = 2;

export async function describeGroup(
  { client, timeoutMs }: GroupsContext,
  groupId: string,
  includeTopologyDescription = false,
): Promise<Result<Group>> {
  const results = await describeStreamsGroups(client, [groupId], { timeoutMs, includeTopologyDescription });
  return results.get(groupId) ?? namedError('UNKNOWN_SERVER_ERROR');
}

/** Runs `--describe`. Resolves to false when the description of a topology is missing. */
export async function describeGroups(
  context: GroupsContext,
  groupIds: readonly string[],
  view: View,
  verbose: boolean,
): Promise<boolean> {
  const documents: unknown[] = [];
  let isComplete = true;
  for (const groupId of groupIds) {
    const group = await describeGroup(context, groupId, view === 'topology');
    if (group instanceof KafkaError) throw futureException(group);
    if (view === 'topology' && group.topologyDescription === null) isComplete = false;
    if (context.json)
      documents.push({ group: groupId, state: group.groupState, ...(await asJson(context, group, view)) });
    else if (view === 'topology') printTopology(context, group);
    else await printView(context, group, view, verbose);
  }
  if (context.json) printJson(context.io, documents);
  return isComplete;
}

async function asJson(context: GroupsContext, group: Group, view: View) {
  const { members, topology, topologyDescription, groupEpoch, assignmentEpoch, assignorName } = group;
  if (view === 'members') return { members };
  if (view === 'offsets') return { offsets: await offsetsOf(context, group) };
  if (view === 'topology') return { topology, description: topologyDescription };
  const { id, host, port } = group.coordinator;
  return {
    coordinator: { id, host, port },
    assignor: assignorName,
    groupEpoch,
    targetAssignmentEpoch: assignmentEpoch,
    members: members.length,
  };
}

function printTopology(
  { io }: GroupsContext,
  { groupId, topologyDescription, topologyDescriptionStatus }: Group,
): void {
  if (topologyDescription !== null) io.stdout.write(`${topologyText(topologyDescription)}\n`);
  else if (topologyDescriptionStatus === DESCRIPTION_ERROR) {
    printError(
      io,
      `The broker failed to fetch the topology description for streams group '${groupId}'. See the broker logs for details.`,
    );
  } else printError(io, `No topology description is stored for streams group '${groupId}'.`);
}

async function printView(context: GroupsContext, group: Group, view: View, verbose: boolean): Promise<void> {
  const { io } = context;
  const { groupId, members } = group;
  const groupColumn: Column<unknown> = {
    piped: ['GROUP', 15],
    terminal: { dropOrder: 3 },
    cell: () => groupId,
  };
  const print = async <T>(columns: readonly Column<T>[], rows: readonly T[]) => {
    // Kafka prints nothing for a group without members, and only the header for members without tasks.
    if (rows.length > 0 || (members.length > 0 && !io.terminal.stdout))
      await printColumns(io, [groupColumn, ...columns], rows, verbose, '');
  };
  if (io.terminal.stdout) await explainState(context, group);
  else if (view === 'state' && members.length === 0)
    printError(io, `Streams group '${groupId}' has no active members.`);
  if (view === 'state') await print(STATE_COLUMNS, [group]);
  else if (view === 'members') await print(memberColumns(group, verbose, io.terminal.stdout), members);
  else {
    const rows = await offsetsOf(context, group);
    if (io.terminal.stdout) await print(offsetColumns(true, 0), rows);
    else await print(offsetColumns(verbose, verbose ? 15 : 0), inPartitionHashOrder(rows));
  }
}

/** Prints why a group runs no tasks. */
async function explainState({ client, io, timeoutMs }: GroupsContext, group: Group): Promise<void> {
  const subject = `Streams group '${group.groupId}'`;
  if (group.groupState === 'Empty') printLine(io, `${subject} has no active members.`);
  if (group.groupState === 'Assigning') printLine(io, `${subject} waits for its next assignment.`);
  if (group.groupState !== 'NotReady') return;
  const sources = [...new Set(subtopologiesOf(group).flatMap((sub) => sub.sourceTopics))];
  const results = await describeTopics(client, sources, { timeoutMs });
  const missing = sources.filter((topic) => results.get(topic) instanceof KafkaError);
  const reason =
    missing.length > 0
      ? `it waits for the source topics ${missing.join(', ')}`
      : "internal topics are missing, or numbers of partitions do not fit. The application's log names them";
  printLine(io, `${subject} is not ready: ${reason}.`);
}

const STATE_COLUMNS: readonly Column<Group>[] = [
  {
    piped: ['COORDINATOR (ID)', 25],
    terminal: { dropOrder: 2 },
    cell: ({ coordinator: { host, port, id } }) => `${host}:${port} (${id})`,
  },
  { piped: ['ASSIGNOR', 15], terminal: { dropOrder: 1 }, cell: (group) => group.assignorName ?? '' },
  { piped: ['STATE', 25], terminal: {}, cell: (group) => group.groupState },
  { piped: ['GROUP-EPOCH', 15], terminal: {}, isVerbose: true, cell: (group) => group.groupEpoch },
  {
    piped: ['TARGET-ASSIGNMENT-EPOCH', 25],
    terminal: {},
    isVerbose: true,
    cell: (group) => group.assignmentEpoch,
  },
  { piped: ['#MEMBERS', 0], terminal: {}, cell: (group) => group.members.length },
];

function memberColumns(group: Group, verbose: boolean, isTerminal: boolean): Column<Member>[] {
  const tasksOf = (member: Member) =>
    tasksText(member.assignment, '') + (verbose ? tasksText(member.targetAssignment, 'TARGET-') : '');
  return [
    { piped: ['TARGET-ASSIGNMENT-EPOCH', 25], isVerbose: true, cell: () => group.assignmentEpoch },
    { piped: ['TOPOLOGY-EPOCH', 14], isVerbose: true, cell: () => group.topology?.epoch },
    { piped: ['MEMBER', 15], terminal: {}, cell: (member) => member.memberId },
    { piped: ['MEMBER-PROTOCOL', 15], isVerbose: true, cell: (member) => (member.isClassic ? 'classic' : 'streams') },
    { piped: ['MEMBER-EPOCH', 15], terminal: {}, isVerbose: true, cell: (member) => member.memberEpoch },
    { piped: ['PROCESS', 15], terminal: { dropOrder: 2 }, cell: (member) => member.processId },
    { piped: ['CLIENT-ID', 15], terminal: { dropOrder: 1 }, cell: (member) => member.clientId },
    {
      piped: ['ASSIGNMENTS', 0],
      terminal: {},
      cell: (member) => (isTerminal ? tasksOf(member).replace(/; $/, '') || MISSING : tasksOf(member)),
    },
  ];
}

function tasksText({ activeTasks, standbyTasks, warmupTasks }: Member['assignment'], prefix: string): string {
  return Object.entries({ ACTIVE: activeTasks, STANDBY: standbyTasks, WARMUP: warmupTasks })
    .filter(([, tasks]) => tasks.length > 0)
    .map(
      ([role, tasks]) =>
        `${prefix}${role}: ${tasks.map((ids) => `${ids.subtopologyId}:[${ids.partitions}]; `).join('')}`,
    )
    .join('');
}

interface OffsetRow extends TopicPartition {
  readonly currentOffset: number | null;
  readonly leaderEpoch: number | null;
  readonly logEndOffset: number;
  readonly lag: number;
}

// Kafka pads the last column only in this table, and only with --verbose.
function offsetColumns(withOffsets: boolean, lagWidth: number): Column<OffsetRow>[] {
  const offsets: Column<OffsetRow>[] = [
    {
      piped: ['CURRENT-OFFSET', 15],
      terminal: { dropOrder: 2 },
      cell: (row) => row.currentOffset ?? MISSING,
    },
    {
      piped: ['LEADER-EPOCH', 15],
      terminal: {},
      isVerbose: true,
      cell: (row) => row.leaderEpoch ?? MISSING,
    },
    { piped: ['LOG-END-OFFSET', 15], terminal: { dropOrder: 1 }, cell: (row) => row.logEndOffset },
  ];
  return [
    { piped: ['TOPIC', 15], terminal: {}, cell: (row) => row.topic },
    { piped: ['PARTITION', 10], terminal: {}, cell: (row) => row.partition },
    ...(withOffsets ? offsets : []),
    { piped: ['OFFSET-LAG'.padEnd(lagWidth), 0], terminal: {}, cell: (row) => String(row.lag).padEnd(lagWidth) },
  ];
}

/**
 * The offsets of the active tasks' partitions. Terminal and JSON output also include the other committed offsets, so
 * that a stopped application has rows.
 */
async function offsetsOf(context: GroupsContext, group: Group): Promise<OffsetRow[]> {
  const committed = await committedOffsets(context, group.groupId);
  const partitionsByName = new Map<string, TopicPartition>(context.json || context.io.terminal.stdout ? committed : []);
  const topics = new Map(subtopologiesOf(group).map((sub) => [sub.subtopologyId, topicsReadBy(sub)]));
  for (const { subtopologyId, partitions } of group.members.flatMap((member) => member.assignment.activeTasks)) {
    for (const topic of topics.get(subtopologyId) ?? []) {
      for (const partition of partitions) partitionsByName.set(partitionName(topic, partition), { topic, partition });
    }
  }
  // A subtopology can have more tasks than one of its topics has partitions.
  const { all } = partitionNames(await topicsOf(context, [...partitionsByName.values()]));
  const partitions = [...partitionsByName]
    .flatMap(([name, partition]) => (all.has(name) ? partition : []))
    .sort(comparePartitions);
  const starts = await logOffsets(context, partitions, OffsetSpec.EARLIEST);
  const ends = await logOffsets(context, partitions, OffsetSpec.LATEST);
  return partitions.map(({ topic, partition }) => {
    const name = partitionName(topic, partition);
    const { offset: currentOffset = null, leaderEpoch = -1 } = committed.get(name)?.committed ?? {};
    const logEndOffset = ends.get(name) ?? 0;
    const lag = logEndOffset - (currentOffset ?? starts.get(name) ?? 0);
    return { topic, partition, currentOffset, leaderEpoch: leaderEpoch < 0 ? null : leaderEpoch, logEndOffset, lag };
  });
}
