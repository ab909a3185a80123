import type { GroupDescription, MemberDescription } from '../../../client/admin/groups/describe-groups.ts';
import type { TableColumn } from '../../terminal/table-width.ts';
import { printColoured, terminalTable } from '../../terminal/terminal.ts';
import { columnWidth, type GroupsContext, MISSING } from '../group-tools/context.ts';
import { assignmentText, describeGroups, membersAsJson } from '../group-tools/describe.ts';
import { printJson } from '../output/json-output.ts';
import { printStateNotice } from './describe.ts';

function currentEpoch(member: MemberDescription): string {
  return member.memberEpoch < 0 ? MISSING : String(member.memberEpoch);
}

/** Runs `--describe --members`. */
export async function describeMembers(
  context: GroupsContext,
  groupIds: readonly string[],
  verbose: boolean,
): Promise<void> {
  const groups = await describeGroups(context, groupIds);
  if (context.json) return printJson(context.io, membersAsJson(groups));
  for (const group of groups) {
    printStateNotice(context, group);
    await printMembers(context, group, verbose);
  }
}

/** The ways to save space in each column when the terminal is too narrow. */
const NARROW_LAYOUT: Readonly<Record<string, Omit<TableColumn, 'title'>>> = {
  GROUP: { dropOrder: 1 },
  HOST: { dropOrder: 2 },
  'CLIENT-ID': { dropOrder: 3 },
  'CURRENT-EPOCH': { dropOrder: 4 },
  'TARGET-EPOCH': { dropOrder: 5 },
  'CONSUMER-ID': { shorten: 'middle' },
  'CURRENT-ASSIGNMENT': { shorten: 'end' },
  'TARGET-ASSIGNMENT': { dropOrder: 6, shorten: 'end' },
};

// The header is printed even when there are no members.
async function printMembers({ io }: GroupsContext, group: GroupDescription, verbose: boolean): Promise<void> {
  const { members } = group;
  const hasInstanceIds = members.some((member) => member.groupInstanceId !== null);
  const isMigrating =
    members.some((member) => member.upgraded === true) && members.some((member) => member.upgraded === false);
  const columns: { header: string; width: number; text: (member: MemberDescription) => string }[] = [];
  const column = (header: string, minimum: number, text: (member: MemberDescription) => string) => {
    columns.push({ header, width: columnWidth(minimum, members, text), text });
  };
  column('GROUP', 15, () => group.groupId);
  column('CONSUMER-ID', 15, (member) => member.memberId);
  if (hasInstanceIds) column('GROUP-INSTANCE-ID', 17, (member) => member.groupInstanceId ?? '');
  column('HOST', 15, (member) => member.host);
  column('CLIENT-ID', 15, (member) => member.clientId);
  column('#PARTITIONS', 15, (member) => String(member.assignment.length));
  if (verbose) {
    const targetEpoch = group.targetAssignmentEpoch === undefined ? MISSING : String(group.targetAssignmentEpoch);
    column('CURRENT-EPOCH', 15, currentEpoch);
    column('CURRENT-ASSIGNMENT', 20, (member) => assignmentText(member.assignment));
    column('TARGET-EPOCH', 15, () => targetEpoch);
    column('TARGET-ASSIGNMENT', 20, (member) => assignmentText(member.targetAssignment ?? []));
    if (isMigrating)
      columns.push({ header: 'UPGRADED', width: 0, text: (member) => String(member.upgraded ?? MISSING) });
  }
  if (io.terminal.stdout) {
    const rows = members.map((member) => columns.map(({ text }) => text(member)));
    // Kafka's usual columns fit 80 characters when the ids are truncated.
    const keepsAll = !verbose && !hasInstanceIds && io.columns >= 80;
    const tableColumns = columns.map(({ header }) => ({
      title: header,
      ...(keepsAll && header !== 'CONSUMER-ID' ? {} : NARROW_LAYOUT[header]),
    }));
    if (rows.length > 0) printColoured(io, `\n${await terminalTable(tableColumns, rows, io.columns)}`);
    return;
  }
  const line = (texts: readonly string[]) => texts.map((text, i) => text.padEnd(columns[i]?.width ?? 0)).join(' ');
  // Without the verbose columns there is a trailing space.
  const end = verbose ? '\n' : ' \n';
  io.stdout.write(`\n${line(columns.map(({ header }) => header))}${end}`);
  for (const member of members) io.stdout.write(`${line(columns.map(({ text }) => text(member)))}${end}`);
}
