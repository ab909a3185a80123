import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { canPrompt } from '../../terminal/terminal.ts';
import { addressOf } from '../admin/admin-session.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import type { GroupsContext } from '../group-tools/context.ts';
import { deleteOffsets } from '../group-tools/delete.ts';
import {
  checkDescribe,
  checkOneScenario,
  requireGroups,
  runGroupsCommand,
  SCENARIOS,
  scenarioOf,
} from '../group-tools/group-command.ts';
import { groupsOfKind, printGroupsOfKind } from '../group-tools/list.ts';
import { orRuntimeException } from '../group-tools/offsets.ts';
import { timeFormatError } from '../group-tools/times.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { deleteStreamsGroups, inputPartitions, resetOffsets } from './changes.ts';
import { describeGroups, VIEWS } from './describe.ts';
import { STREAMS_GROUPS_OPTIONS } from './options.ts';

type GroupsCommandLine = CommandLine<typeof STREAMS_GROUPS_OPTIONS>;

const SPEC: CommandLineSpec<typeof STREAMS_GROUPS_OPTIONS> = {
  name: 'kafka-streams-groups',
  summary: 'List, describe and delete streams groups, reset or delete their offsets',
  supportsJsonOutput: true,
  options: STREAMS_GROUPS_OPTIONS,
  helpMessage: 'This tool helps to list, describe, delete and manage the offsets of streams groups.',
  parserErrors: 'message',
  connects: { writes: ['delete', 'delete-offsets', 'execute'], deletesData: ['delete', 'delete-offsets', 'execute'] },
  promptedActions: {
    delete: ['group', 'all-groups', 'delete-all-internal-topics'],
    'delete-offsets': ['group', 'input-topic', 'all-input-topics'],
  },
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all streams groups',
    '--bootstrap-server localhost:9092 --describe --group my-app': 'Show lag',
    '--bootstrap-server localhost:9092 --describe --group my-app --topology': 'Show the processors',
  },
};

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;
const SCOPES = ['input-topic', 'all-input-topics'] as const;

function promptChoices(line: GroupsCommandLine, io: CommandContext) {
  const names = resourceNameLookup(io, addressOf(line));
  return { group: () => names.group(['streams']), 'input-topic': names.topic };
}

function checkDelete(line: GroupsCommandLine, io: CommandContext): void {
  requireGroups(line, 'delete', promptChoices(line, io), { deletes: 'group' });
  if (line.count(...SCOPES) > 0) {
    line.reject('Kafka Streams does not support topic-specific offset deletion from a streams group.');
  }
}

function checkDeleteOffsets(line: GroupsCommandLine): void {
  const groups = line.valuesOf('group');
  if (groups.length === 0 || line.count(...SCOPES) === 0) {
    line.reject(
      'Option [delete-offsets] takes the [group] and one of these options: [all-input-topics], [input-topic]',
    );
  }
  if (groups.length > 1) {
    line.reject(`Option [delete-offsets] supports only one [group] at a time, but found: [${groups.join(', ')}]`);
  }
}

function checkReset(line: GroupsCommandLine, io: CommandContext): void {
  const modes = line.count('dry-run', 'execute');
  if (modes > 1) line.reject('Option [reset-offsets] only accepts one of [execute] and [dry-run]');
  // At a terminal, the plan is shown with a prompt to execute it.
  if (modes === 0 && !canPrompt(io)) line.reject('Option [reset-offsets] takes the option: [execute] or [dry-run]');
  requireGroups(line, 'reset-offsets', promptChoices(line, io));
  checkOneScenario(line);
}

function checkInternalTopics(line: GroupsCommandLine): void {
  if (line.has('delete-all-internal-topics')) {
    const option = 'Option [delete-all-internal-topics]';
    if (line.count('reset-offsets', 'delete') === 0)
      line.reject(`${option} takes one of these options: [delete], [reset-offsets]`);
    if (line.has('reset-offsets') && !line.has('execute'))
      line.reject(`${option} takes [execute] when [reset-offsets] is used.`);
  } else if (line.has('delete-internal-topic') && line.count('reset-offsets', 'execute') < 2) {
    line.reject('Option [delete-internal-topic] takes [reset-offsets] when [execute] is used.');
  }
}

/** Makes the checks of Kafka's tool in the same order. */
function checkArgs(line: GroupsCommandLine, io: CommandContext): void {
  line.require('bootstrap-server');
  if (line.has('describe')) checkDescribe(line, promptChoices(line, io), VIEWS);
  if (line.has('delete')) checkDelete(line, io);
  if (line.has('delete-offsets')) checkDeleteOffsets(line);
  if (line.has('reset-offsets')) checkReset(line, io);
  checkInternalTopics(line);
  if (line.count('dry-run', 'execute') > 0 && !line.has('reset-offsets')) {
    line.reject('Only Option [reset-offsets] accepts [execute] or [dry-run]');
  }
  line.forbidWith('list', 'members', 'offsets', 'topology');
  line.forbidWith('group', 'all-groups', 'list');
  line.forbidWith('input-topic', 'list', 'describe');
  line.requireOneAction(ACTIONS, '--list, --describe, --delete, --reset-offsets, or --delete-offsets.');
}

async function groupIdsOf(context: GroupsContext, line: GroupsCommandLine): Promise<readonly string[]> {
  if (!line.has('all-groups')) return line.valuesOf('group');
  const groups = await orRuntimeException(groupsOfKind(context, 'streams'));
  return groups.map(({ groupId }) => groupId);
}

function reset(context: GroupsContext, line: GroupsCommandLine, groups: readonly string[]): Promise<void> {
  const promptOptions = { allowsCustomValue: true, validate: timeFormatError };
  return resetOffsets(context, {
    groups,
    groupOptions: line.valuesOf('group'),
    scenario: scenarioOf(line),
    allTopics: line.has('all-input-topics'),
    topics: line.valuesOf('input-topic'),
    internalTopics: line.has('delete-all-internal-topics') ? 'all' : line.valuesOf('delete-internal-topic'),
    execute: line.has('execute'),
    exportCsv: line.has('export'),
    promptsToExecute: line.count('dry-run', 'execute', 'export') === 0,
    rejectOrPrompt: (message, kind) =>
      line.rejectOrPrompt(
        message,
        kind === 'scope' ? SCOPES : SCENARIOS,
        promptChoices(line, context.io),
        promptOptions,
      ),
  });
}

async function runAction(context: GroupsContext, line: GroupsCommandLine): Promise<void> {
  const { io } = context;
  if (line.has('list'))
    return printGroupsOfKind(context, 'streams', line.has('state') ? (line.valueOf('state') ?? '') : undefined);
  const groupIds = await groupIdsOf(context, line);
  if (groupIds.length === 0 && io.terminal.stdout) return io.stdout.write('There are no streams groups.\n');
  if (line.has('delete')) return deleteStreamsGroups(context, groupIds, line.has('delete-all-internal-topics'));
  if (line.has('reset-offsets')) return reset(context, line, groupIds);
  if (line.has('delete-offsets')) {
    const [group = ''] = groupIds;
    const all = line.has('all-input-topics') ? await inputPartitions(context, group) : undefined;
    return deleteOffsets(
      context,
      group,
      all?.map(({ topic, partition }) => `${topic}:${partition}`) ?? line.valuesOf('input-topic'),
    );
  }
  const view = VIEWS.find((name) => line.has(name)) ?? 'offsets';
  if (!(await describeGroups(context, groupIds, view, line.has('verbose')))) throw new CommandError('FAILED', '');
}

/** kafka-streams-groups. Unlike the tools for other groups, it ends with exit code 1 when its action fails. */
export const tool = joptTool(SPEC, async (line, io) => {
  checkArgs(line, io);
  let exitCode = 1;
  await runGroupsCommand('streams', line, io, async (context) => {
    await runAction(context, line);
    exitCode = 0;
  });
  return exitCode;
});
