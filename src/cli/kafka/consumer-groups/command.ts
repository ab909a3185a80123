import type { CommandContext } from '../../framework/context.ts';
import { canPrompt } from '../../terminal/terminal.ts';
import { addressOf } from '../admin/admin-session.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import type { GroupsContext } from '../group-tools/context.ts';
import { deleteOffsets } from '../group-tools/delete.ts';
import {
  checkDeleteOffsets,
  checkDescribe,
  checkOneScenario,
  requireGroups,
  runGroupsCommand,
  SCENARIOS,
  scenarioOf,
} from '../group-tools/group-command.ts';
import { noGroupsMessage } from '../group-tools/list.ts';
import { timeFormatError } from '../group-tools/times.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { deleteConsumerGroups, resetOffsets } from './changes.ts';
import { describeOffsets, describeStates } from './describe.ts';
import { listGroupIds, printGroups } from './list.ts';
import { describeMembers } from './members.ts';
import { CONSUMER_GROUPS_OPTIONS } from './options.ts';

type GroupsCommandLine = CommandLine<typeof CONSUMER_GROUPS_OPTIONS>;

const SPEC: CommandLineSpec<typeof CONSUMER_GROUPS_OPTIONS> = {
  name: 'kafka-consumer-groups',
  summary: 'List, describe and delete consumer groups, reset or delete their offsets',
  supportsJsonOutput: true,
  options: CONSUMER_GROUPS_OPTIONS,
  helpMessage: 'This tool helps to list, describe, delete and manage the offsets of consumer groups.',
  parserErrors: 'uncaught',
  connects: {
    writes: ['delete', 'delete-offsets', 'execute'],
    deletesData: ['delete', 'delete-offsets', 'execute'],
    offline: ['validate-regex'],
  },
  promptedActions: { delete: ['group', 'all-groups'], 'delete-offsets': ['group', 'topic'] },
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all groups',
    '--bootstrap-server localhost:9092 --describe --group my-group': 'Show lag',
    '--bootstrap-server localhost:9092 --reset-offsets --group my-group --topic t --to-earliest --execute':
      'Reset offsets to the start of a topic',
  },
};

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets', 'validate-regex'] as const;

const NO_EXECUTE_WARNING =
  'WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will require ' +
  'either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you are scripting ' +
  'this command and want to keep the current default behavior without prompting.\n';

/** The names that the user can choose from: the groups of the cluster, and the topics of the given group. */
function promptChoices(line: GroupsCommandLine, io: CommandContext) {
  const names = resourceNameLookup(io, addressOf(line));
  const [group, ...more] = line.explicitValuesOf('group');
  const topicsOfGroup = async () => {
    const topics = group === undefined || more.length > 0 ? [] : await names.topicsOf(group);
    // A group without offsets can start with any topic.
    return topics.length === 0 && line.has('reset-offsets') ? names.topic() : topics;
  };
  return { group: () => names.group(['classic', 'consumer']), topic: topicsOfGroup };
}

function checkDelete(line: GroupsCommandLine, io: CommandContext): void {
  if (line.has('delete')) {
    requireGroups(line, 'delete', promptChoices(line, io), { deletes: 'group' });
    if (line.has('topic')) {
      line.reject('The consumer does not support topic-specific offset deletion from a consumer group.');
    }
  }
  if (line.has('delete-offsets')) checkDeleteOffsets(line, promptChoices(line, io));
}

/**
 * True when neither --dry-run nor --execute is given. The plan is then shown, with a prompt to execute it at a
 * terminal.
 */
function isPlanOnly(line: GroupsCommandLine): boolean {
  return line.count('dry-run', 'execute') === 0;
}

function checkReset(line: GroupsCommandLine, io: CommandContext): void {
  if (!line.has('reset-offsets')) return;
  if (line.count('dry-run', 'execute') > 1) {
    line.reject('Option [reset-offsets] only accepts one of [execute] and [dry-run]');
  }
  if (isPlanOnly(line) && !canPrompt(io)) io.stderr.write(NO_EXECUTE_WARNING);
  requireGroups(line, 'reset-offsets', promptChoices(line, io), { allowsCustomValue: true });
  checkOneScenario(line);
}

/** Makes the checks of Kafka's tool in the same order. Each failure prints the usage and ends with exit code 1. */
function checkArgs(line: GroupsCommandLine, io: CommandContext): void {
  if (!line.has('validate-regex')) line.require('bootstrap-server');
  if (line.has('describe')) checkDescribe(line, promptChoices(line, io));
  checkDelete(line, io);
  checkReset(line, io);
  line.forbidWith('group', 'all-groups');
  line.forbidWith('group', 'list');
  line.forbidWith('topic', 'list', 'describe');
  line.requireOneAction(ACTIONS, ACTIONS.map((action) => `--${action}`).join(', '));
}

async function groupIdsOf(context: GroupsContext, line: GroupsCommandLine): Promise<readonly string[]> {
  return line.has('all-groups') ? listGroupIds(context) : [...new Set(line.valuesOf('group'))];
}

async function describe(context: GroupsContext, line: GroupsCommandLine): Promise<void> {
  const groupIds = await groupIdsOf(context, line);
  if (groupIds.length === 0 && context.io.terminal.stdout) {
    context.io.stdout.write(`${await noGroupsMessage(context, 'consumer')}\n`);
    return;
  }
  const verbose = line.has('verbose');
  if (line.has('members')) return describeMembers(context, groupIds, verbose);
  if (line.has('state')) return describeStates(context, groupIds, verbose);
  return describeOffsets(context, groupIds, verbose);
}

async function reset(context: GroupsContext, line: GroupsCommandLine): Promise<void> {
  return resetOffsets(context, {
    scenario: scenarioOf(line),
    groups: await groupIdsOf(context, line),
    groupOptions: line.valuesOf('group'),
    allTopics: line.has('all-topics'),
    topics: line.valuesOf('topic'),
    execute: line.has('execute'),
    exportCsv: line.has('export'),
    promptsToExecute: isPlanOnly(line) && !line.has('export') && canPrompt(context.io),
    rejectOrPrompt: (message, kind) =>
      line.rejectOrPrompt(
        message,
        kind === 'scope' ? ['topic', 'all-topics'] : SCENARIOS,
        promptChoices(line, context.io),
        // The answer `topic:0,1` is valid too.
        { allowsCustomValue: true, validate: timeFormatError },
      ),
  });
}

async function runAction(context: GroupsContext, line: GroupsCommandLine): Promise<void> {
  // Checks numbers before the first request, like Kafka's tool.
  scenarioOf(line);
  if (line.has('list')) {
    const filterOf = (name: 'state' | 'type') => (line.has(name) ? (line.valueOf(name) ?? '') : undefined);
    return printGroups(context, filterOf('state'), filterOf('type'));
  }
  if (line.has('describe')) return describe(context, line);
  if (line.has('delete')) return deleteConsumerGroups(context, await groupIdsOf(context, line));
  if (line.has('reset-offsets')) return reset(context, line);
  return deleteOffsets(context, line.valueOf('group') ?? '', line.valuesOf('topic'));
}

/** kafka-consumer-groups. Errors from the cluster are printed on stdout, and the exit code is still 0, like in Kafka. */
export const tool = joptTool(SPEC, async (line, io) => {
  checkArgs(line, io);
  const regex = line.valueOf('validate-regex');
  if (regex !== undefined) {
    const { validateRegex } = await import('./validate-regex.ts');
    const result = validateRegex(regex);
    // `verdict` is the validation message.
    if (line.output === 'json') printJson(io, { regex, verdict: result.trim() });
    else io.stdout.write(result);
    return;
  }
  await runGroupsCommand('consumer', line, io, (context) => runAction(context, line));
});
