import type { GroupDescription } from '../../../client/admin/groups/describe-groups.ts';
import { OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import {
  comparePartitions,
  nameOfPartition,
  partitionName,
  type TopicPartition,
} from '../../../common/base/topic-partition.ts';
import { printParagraph } from '../../framework/render.ts';
import { credentialOptionsOf } from '../../targeting/target.ts';
import { withProgress } from '../../terminal/progress.ts';
import { printColoured } from '../../terminal/terminal.ts';
import { type Column, fullWidthOf, printColumns, printGroupTable } from '../group-tools/columns.ts';
import { type GroupsContext, MISSING, printError } from '../group-tools/context.ts';
import { describeGroups, statesAsJson } from '../group-tools/describe.ts';
import { committedOffsets, logOffsets, partitionNames, topicsOf } from '../group-tools/offsets.ts';
import { printJson } from '../output/json-output.ts';

/** One row of `--describe --offsets`; undefined means unknown. */
interface OffsetRow extends TopicPartition {
  readonly currentOffset: number | undefined;
  readonly logEndOffset: number | undefined;
  readonly leaderEpoch: number | undefined;
  readonly consumerId: string;
  readonly host: string;
  readonly clientId: string;
}

const REBALANCING = ['PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling'];

/** Prints a note about the state of a group. Returns false when the group does not exist and has no rows to print. */
export function printStateNotice({ io }: GroupsContext, { groupId, state }: GroupDescription): boolean {
  if (state === 'Dead') {
    printError(io, `Consumer group '${groupId}' does not exist.`);
    return false;
  }
  if (state === 'Empty') printParagraph(io, `Consumer group '${groupId}' has no active members.`, 'stderr');
  if (REBALANCING.includes(state)) printParagraph(io, `Warning: Consumer group '${groupId}' is rebalancing.`, 'stderr');
  return true;
}

async function offsetRows(context: GroupsContext, group: GroupDescription): Promise<OffsetRow[]> {
  const committed = await committedOffsets(context, group.groupId);
  const members = group.members
    .filter((member) => member.assignment.length > 0)
    .sort((a, b) => b.assignment.length - a.assignment.length);
  const assigned = new Set(members.flatMap((member) => member.assignment.map(nameOfPartition)));
  const unassigned = [...committed].filter(([name]) => !assigned.has(name)).map(([, entry]) => entry);
  const all = [...members.flatMap((member) => member.assignment), ...unassigned];
  const { withLeader } = partitionNames(await topicsOf(context, all));
  const reachable = all.filter(({ topic, partition }) => withLeader.has(partitionName(topic, partition)));
  const endOffsets = await logOffsets(context, reachable, OffsetSpec.LATEST);
  const rowOf = ({ topic, partition }: TopicPartition, owner: Pick<OffsetRow, 'consumerId' | 'host' | 'clientId'>) => {
    const name = partitionName(topic, partition);
    const found = committed.get(name)?.committed;
    const leaderEpoch = !found || found.leaderEpoch < 0 ? undefined : found.leaderEpoch;
    return {
      topic,
      partition,
      currentOffset: found?.offset,
      logEndOffset: endOffsets.get(name),
      leaderEpoch,
      ...owner,
    };
  };
  const assignedRows = members.flatMap(({ memberId, host, clientId, assignment }) =>
    assignment
      .toSorted(comparePartitions)
      .map((topicPartition) => rowOf(topicPartition, { consumerId: memberId, host, clientId })),
  );
  const noOwner = { consumerId: MISSING, host: MISSING, clientId: MISSING };
  return [
    ...assignedRows,
    ...unassigned.sort(comparePartitions).map((topicPartition) => rowOf(topicPartition, noOwner)),
  ];
}

function lagOf({ currentOffset, logEndOffset }: OffsetRow): number | undefined {
  if (currentOffset === undefined || logEndOffset === undefined) return undefined;
  return logEndOffset - currentOffset;
}

function asJson(row: OffsetRow): unknown {
  const { topic, partition, currentOffset, logEndOffset, leaderEpoch, consumerId, host, clientId } = row;
  const orNull = (text: string) => (text === MISSING ? null : text);
  return {
    topic,
    partition,
    currentOffset: currentOffset ?? null,
    logEndOffset: logEndOffset ?? null,
    lag: lagOf(row) ?? null,
    leaderEpoch: leaderEpoch ?? null,
    consumerId: orNull(consumerId),
    host: orNull(host),
    clientId: orNull(clientId),
  };
}

const OFFSET_COLUMNS: readonly Column<OffsetRow>[] = [
  { piped: ['TOPIC', 15], terminal: {}, cell: (row) => row.topic },
  { piped: ['PARTITION', 10], terminal: {}, cell: (row) => row.partition },
  {
    piped: ['LEADER-EPOCH', 15],
    terminal: { dropOrder: 3 },
    isVerbose: true,
    cell: (row) => row.leaderEpoch,
  },
  { piped: ['CURRENT-OFFSET', 15, 'fixed'], terminal: {}, cell: (row) => row.currentOffset },
  { piped: ['LOG-END-OFFSET', 15, 'fixed'], terminal: {}, cell: (row) => row.logEndOffset },
  { piped: ['LAG', 15, 'fixed'], terminal: {}, cell: lagOf, isHighlighted: (row) => (lagOf(row) ?? 0) !== 0 },
];

const MEMBER_COLUMNS: readonly Column<OffsetRow>[] = [
  {
    piped: ['CONSUMER-ID', 15],
    terminal: { dropOrder: 4, shorten: 'middle' },
    cell: (row) => row.consumerId,
  },
  { piped: ['HOST', 15], terminal: { dropOrder: 1 }, cell: (row) => row.host },
  { piped: ['CLIENT-ID', 0], terminal: { dropOrder: 2 }, cell: (row) => row.clientId },
];

/** Runs `--describe` and `--describe --offsets`. */
export async function describeOffsets(
  context: GroupsContext,
  groupIds: readonly string[],
  verbose: boolean,
): Promise<void> {
  const described: { group: GroupDescription; rows: OffsetRow[] }[] = [];
  const groups = await describeGroups(context, groupIds);
  await withProgress(
    context.io,
    { label: 'Reading offsets', unit: 'groups', total: groups.length },
    async (progress) => {
      for (const group of groups) {
        described.push({ group, rows: await offsetRows(context, group) });
        progress.advanceTo(described.length);
      }
    },
  );
  if (context.json) {
    printJson(
      context.io,
      described.map(({ group, rows }) => ({
        group: group.groupId,
        state: group.state,
        offsets: rows.map(asJson),
      })),
    );
    return;
  }
  for (const { group, rows } of described) {
    if (context.io.terminal.stdout && rows.length > 0) {
      await printOffsetsAtTerminal(context, group, rows.toSorted(comparePartitions), verbose);
      if (described.length <= MAX_DIAGNOSED_GROUPS) await printTopFinding(context, group.groupId);
    } else if (printStateNotice(context, group) && rows.length > 0)
      await printGroupTable(context.io, group, [...OFFSET_COLUMNS, ...MEMBER_COLUMNS], rows, verbose);
  }
}

/** Kafka's row is too wide for most windows, so the hosts and client ids then follow in a table of the members. */
async function printOffsetsAtTerminal(
  context: GroupsContext,
  group: GroupDescription,
  rows: readonly OffsetRow[],
  verbose: boolean,
): Promise<void> {
  const { io } = context;
  const all = [...OFFSET_COLUMNS, ...MEMBER_COLUMNS];
  const members = [
    ...new Map(rows.filter((row) => row.consumerId !== MISSING).map((row) => [row.consumerId, row])).values(),
  ];
  const isSplit = members.length > 0 && fullWidthOf(all, rows, verbose) > io.columns;
  await printGroupTable(io, group, isSplit ? all.slice(0, -2) : all, rows, verbose);
  if (!isSplit) return;
  io.stdout.write('\n');
  await printColumns(
    io,
    MEMBER_COLUMNS.map((column) => ({ ...column, terminal: {} })),
    members,
  );
}

/** Diagnosing a group takes extra requests, which would delay a long list. */
const MAX_DIAGNOSED_GROUPS = 10;

/**
 * Runs the checks of `ottla doctor` on a group and prints the most severe finding, such as why it makes no progress.
 */
async function printTopFinding({ client, io }: GroupsContext, groupId: string): Promise<void> {
  const [
    { Doctor },
    { sortBySeverity },
    { BROKER_ONLY_RULES },
    { fetchBrokerDiagnoses },
    { findingText },
    { GroupObserver },
    { localDiagnostics },
  ] = await Promise.all([
    import('../../../admin/doctor/diagnose.ts'),
    import('../../../admin/doctor/diagnosis.ts'),
    import('../../../admin/doctor/rules/index.ts'),
    import('../../ottla/doctor/broker-diagnoses.ts'),
    import('../../ottla/doctor/print.ts'),
    import('../../../admin/inspect/status/observer.ts'),
    import('../../instances/local-diagnostics.ts'),
  ]);
  const target = io.target.resolved;
  const { isRemote } = await import('../../instances/local-http-endpoints.ts');
  if (target !== undefined && (await isRemote(target, client, io)))
    (await import('../../../admin/inspect/metadata-only.ts')).setMetadataOnly(client);
  const options = target === undefined ? [] : credentialOptionsOf(target);
  const commandPrefix = { command: 'ottla', bootstrapServers: client.config.bootstrapServers.join(','), options };
  const observer = new GroupObserver(localDiagnostics(client, io), commandPrefix);
  const [clientFindings, brokerReport] = await Promise.all([
    ignoreKafkaError(new Doctor(client, { prefix: commandPrefix, observer }).examineGroup(groupId)),
    ignoreKafkaError(fetchBrokerDiagnoses(client, io, groupId)),
  ]);
  const brokerFindings = (brokerReport?.diagnoses ?? [])
    .flatMap((it) => it?.findings ?? [])
    .filter(({ rule }) => BROKER_ONLY_RULES.has(rule));
  const [finding] = sortBySeverity([...brokerFindings, ...(clientFindings ?? [])]);
  if (finding === undefined || finding.severity === 'note') return;
  // The table already shows which partitions have lag.
  const evidence = finding.evidence.filter((text) => !text.startsWith('in '));
  printColoured(io, `\n${await findingText({ ...finding, evidence }, io)}`);
}

/** Runs `--describe --state`. */
export async function describeStates(
  context: GroupsContext,
  groupIds: readonly string[],
  verbose: boolean,
): Promise<void> {
  const groups = await describeGroups(context, groupIds);
  const { io } = context;
  if (context.json) return printJson(io, statesAsJson(groups));
  const existingGroups = groups.filter(
    (group) => (io.terminal.stdout && group.state !== 'Dead') || printStateNotice(context, group),
  );
  if (!io.terminal.stdout)
    for (const group of existingGroups) await printColumns(io, stateColumns('  '), [group], verbose);
  else if (existingGroups.length > 0) await printColumns(io, stateColumns(' '), existingGroups, verbose);
}

/** @param gap the spaces between the coordinator's address and its id */
function stateColumns(gap: string): Column<GroupDescription>[] {
  return [
    { piped: ['GROUP', 15], terminal: {}, cell: (group) => group.groupId },
    {
      piped: ['COORDINATOR (ID)', 25],
      terminal: { dropOrder: 1 },
      cell: ({ coordinator: { host, port, id } }) => `${host}:${port}${gap}(${id})`,
    },
    {
      piped: ['ASSIGNMENT-STRATEGY', 20, 'fixed'],
      terminal: { dropOrder: 2 },
      cell: (group) => group.partitionAssignor || MISSING,
    },
    { piped: ['STATE', 20], terminal: {}, cell: (group) => group.state },
    { piped: ['GROUP-EPOCH', 15], terminal: {}, isVerbose: true, cell: (group) => group.groupEpoch },
    {
      piped: ['TARGET-ASSIGNMENT-EPOCH', 25],
      terminal: { dropOrder: 3 },
      isVerbose: true,
      cell: (group) => group.targetAssignmentEpoch,
    },
    { piped: ['#MEMBERS', 0], terminal: {}, cell: (group) => group.members.length },
  ];
}
