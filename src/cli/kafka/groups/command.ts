import { type GroupListing, listGroups } from '../../../client/admin/groups/list-groups.ts';
import type { CommandContext } from '../../framework/context.ts';
import { illegalArgument } from '../../java/errors.ts';
import { printGroupToolHints } from '../../targeting/sibling-tools.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { addressOf, runAdminCommand } from '../admin/admin-session.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { GROUPS_OPTIONS } from './options.ts';

type GroupsCommandLine = CommandLine<typeof GROUPS_OPTIONS>;

const SPEC: CommandLineSpec<typeof GROUPS_OPTIONS> = {
  name: 'kafka-groups',
  summary: 'List groups of every type',
  supportsJsonOutput: true,
  options: GROUPS_OPTIONS,
  helpMessage: 'This tool helps to list groups of all types.',
  parserErrors: 'message and usage',
  runsWithoutArguments: true,
  connects: {},
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all groups',
    '--bootstrap-server localhost:9092 --list --consumer': 'List only consumer groups',
  },
};

const TYPE_NAMES: Readonly<Record<string, string>> = {
  classic: 'Classic',
  consumer: 'Consumer',
  share: 'Share',
  streams: 'Streams',
};
const MIN_WIDTH = 20;
const MAX_WAIT_MS = 30_000;

function check(line: GroupsCommandLine): void {
  line.requireOneAction(['list'], '--list.');
  const type = line.valueOf('group-type');
  if (type !== undefined && !Object.hasOwn(TYPE_NAMES, type.toLowerCase())) {
    throw errorWithStackTrace(illegalArgument('--group-type must be a valid group type.'));
  }
  line.forbidWith('consumer', 'group-type', 'protocol', 'share', 'streams');
  line.forbidWith('share', 'consumer', 'group-type', 'protocol', 'streams');
  line.forbidWith('streams', 'consumer', 'group-type', 'protocol', 'share');
}

function isSelected(group: GroupListing, line: GroupsCommandLine): boolean {
  const type = line.valueOf('group-type')?.toLowerCase();
  const protocol = line.valueOf('protocol');
  const groupType = group.groupType.toLowerCase();
  if (type !== undefined) return groupType === type && (protocol === undefined || group.protocolType === protocol);
  if (protocol !== undefined) return group.protocolType === protocol;
  if (line.has('consumer')) {
    return group.protocolType === 'consumer' || group.protocolType === '' || groupType === 'consumer';
  }
  if (line.has('share')) return groupType === 'share';
  return !line.has('streams') || groupType === 'streams';
}

async function print(groups: readonly GroupListing[], line: GroupsCommandLine, io: CommandContext): Promise<void> {
  if (line.output === 'json') {
    printJson(io, groups);
    return;
  }
  const rows = groups.map(({ groupId, groupType, protocolType }) => {
    const type = groupType === '' ? '' : (TYPE_NAMES[groupType.toLowerCase()] ?? 'Unknown');
    return [groupId, type, protocolType];
  });
  if (io.terminal.stdout) {
    const headers = ['Group', { title: 'Type', dropOrder: 2 }, { title: 'Protocol', dropOrder: 1 }];
    const sorted = rows.toSorted(([a = ''], [b = '']) => (a < b ? -1 : 1));
    await writeTable(io, headers, sorted, 'There are no such groups.');
    if (io.terminal.stderr) printGroupToolHints(io, groups, 'consumer');
    return;
  }
  const width = Math.max(MIN_WIDTH, ...rows.flat().map((cell) => cell.length));
  io.stdout.write(`${['GROUP', 'TYPE', 'PROTOCOL'].map((title) => title.padEnd(width)).join(' ')}\n`);
  for (const row of rows) io.stdout.write(`${row.map((cell) => `${cell.padEnd(width)} `).join('')}\n`);
}

export const tool = joptTool(SPEC, async (line, io) => {
  check(line);
  return runAdminCommand(
    io,
    addressOf(line),
    'groups command',
    'org.apache.kafka.tools.GroupsCommand',
    async (admin) => {
      const timeoutMs = Math.min(MAX_WAIT_MS, admin.config.defaultApiTimeoutMs);
      const { groups, errors } = await listGroups(admin, { timeoutMs });
      if (errors[0] !== undefined) throw errors[0];
      await print(
        groups.filter((group) => isSelected(group, line)),
        line,
        io,
      );
    },
  );
});
