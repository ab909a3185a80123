import type { CommandContext } from '../../framework/context.ts';
import { canPrompt } from '../../terminal/terminal.ts';
import { addressOf } from '../admin/admin-session.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import type { GroupsContext } from '../group-tools/context.ts';
import { checkDeleteOffsets, checkDescribe, readScenario, runGroupsCommand } from '../group-tools/group-command.ts';
import { groupsOfKind, printGroupsOfKind } from '../group-tools/list.ts';
import { timeFormatError } from '../group-tools/times.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { deleteOffsets, deleteShareGroups, resetOffsets } from './changes.ts';
import { describeMembers, describeOffsets, describeStates } from './describe.ts';
import { SHARE_GROUPS_OPTIONS } from './options.ts';

type GroupsCommandLine = CommandLine<typeof SHARE_GROUPS_OPTIONS>;

const SPEC: CommandLineSpec<typeof SHARE_GROUPS_OPTIONS> = {
  name: 'kafka-share-groups',
  summary: 'List, describe and delete share groups, reset or delete their offsets',
  supportsJsonOutput: true,
  options: SHARE_GROUPS_OPTIONS,
  helpMessage: 'This tool helps to list, describe, delete and manage the offsets of share groups.',
  parserErrors: 'uncaught',
  connects: { writes: ['delete', 'delete-offsets', 'execute'], deletesData: ['delete', 'delete-offsets', 'execute'] },
  promptedActions: { delete: ['group', 'all-groups'], 'delete-offsets': ['group', 'topic'] },
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all share groups',
    '--bootstrap-server localhost:9092 --describe --group workers': 'Show lag',
    '--bootstrap-server localhost:9092 --reset-offsets --group workers --topic t --to-earliest --execute':
      'Deliver a whole topic, also to a new group',
  },
};

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;
const SCOPES = ['topic', 'all-topics', 'from-file'] as const;
const SCENARIOS = ['to-offset', 'to-datetime', 'to-earliest', 'to-latest', 'to-current', 'from-file'] as const;

function promptChoices(line: GroupsCommandLine, io: CommandContext) {
  const names = resourceNameLookup(io, addressOf(line));
  return { group: () => names.group(['share']), topic: names.topic };
}

function checkDelete(line: GroupsCommandLine, io: CommandContext): void {
  const scopes = line.count('group', 'all-groups');
  if (scopes === 0) {
    const message = 'Option [delete] takes the options [group] or [all-groups].';
    line.rejectOrPrompt(message, ['group', 'all-groups'], promptChoices(line, io), { deletes: 'group' });
  }
  if (scopes > 1) line.reject('Option [delete] takes either [group] or [all-groups], not both.');
  if (line.count('topic', 'all-topics') > 0)
    line.reject('Option [delete] does not take the options [topic] or [all-topics].');
}

function checkReset(line: GroupsCommandLine, io: CommandContext): void {
  const option = 'Option [reset-offsets]';
  const modes = line.count('dry-run', 'execute');
  if (modes > 1) line.reject(`${option} only accepts one of [execute] and [dry-run]`);
  // At a terminal, the plan is shown with a prompt to execute it.
  if (modes === 0 && !canPrompt(io)) line.reject(`${option} takes the option: [execute] or [dry-run]`);
  const promptOptions = { allowsCustomValue: true, validate: timeFormatError };
  if (!line.has('group'))
    line.rejectOrPrompt(`${option} takes the option: [group]`, ['group'], promptChoices(line, io), promptOptions);
  for (const names of [SCOPES, SCENARIOS]) {
    if (line.count(...names) === 0) {
      const list = names.toSorted().map((name) => `[${name}]`);
      line.rejectOrPrompt(
        `${option} takes one of these options: ${list.join(', ')}`,
        names,
        promptChoices(line, io),
        promptOptions,
      );
    }
    for (const name of names) line.forbidWith(name, ...names.filter((other) => other !== name));
  }
}

/** Makes the checks of Kafka's tool in the same order. */
function checkArgs(line: GroupsCommandLine, io: CommandContext): void {
  line.require('bootstrap-server');
  if (line.has('describe')) checkDescribe(line, promptChoices(line, io));
  if (line.has('delete')) checkDelete(line, io);
  if (line.has('delete-offsets')) checkDeleteOffsets(line, promptChoices(line, io));
  if (line.has('reset-offsets')) checkReset(line, io);
  line.forbidWith('group', 'all-groups', 'list');
  line.forbidWith('topic', 'list', 'describe');
  line.requireOneAction(ACTIONS, `${ACTIONS.map((action) => `--${action}`).join(', ')}.`);
}

async function describe(context: GroupsContext, line: GroupsCommandLine): Promise<void> {
  const groupIds = line.has('all-groups')
    ? (await groupsOfKind(context, 'share')).map(({ groupId }) => groupId)
    : line.valuesOf('group');
  const verbose = line.has('verbose');
  if (groupIds.length === 0 && context.io.terminal.stdout) context.io.stdout.write('There are no share groups.\n');
  else if (line.has('members')) await describeMembers(context, groupIds, verbose);
  else if (line.has('state')) await describeStates(context, groupIds, verbose);
  else await describeOffsets(context, groupIds, verbose);
}

function runAction(context: GroupsContext, line: GroupsCommandLine): Promise<void> {
  if (line.has('list'))
    return printGroupsOfKind(context, 'share', line.has('state') ? (line.valueOf('state') ?? '') : undefined);
  if (line.has('describe')) return describe(context, line);
  if (line.has('delete'))
    return deleteShareGroups(context, line.has('all-groups') ? undefined : line.valuesOf('group'));
  const group = line.valueOf('group') ?? '';
  if (line.has('delete-offsets')) return deleteOffsets(context, group, line.valuesOf('topic'));
  return resetOffsets(context, {
    group,
    topics: line.valuesOf('topic'),
    scenario: readScenario(line, SCENARIOS.find((name) => line.has(name)) ?? 'to-current'),
    execute: line.has('execute'),
    exportCsv: line.has('export'),
    promptsToExecute: line.count('dry-run', 'execute', 'export') === 0,
  });
}

/** kafka-share-groups. Errors from the cluster are printed on stdout, and the exit code is still 0, like in Kafka. */
export const tool = joptTool(SPEC, async (line, io) => {
  checkArgs(line, io);
  await runGroupsCommand('share', line, io, (context) => runAction(context, line));
});
