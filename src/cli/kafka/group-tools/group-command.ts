import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { messageOf } from '../../../common/base/errors.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import type { OptionDeclaration } from '../../framework/tool-options/jopt.ts';
import { JavaException, javaClassOf, javaMessageOf } from '../../java/errors.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { type GroupKind, printGroupToolHints } from '../../targeting/sibling-tools.ts';
import { openAdminWith } from '../admin/admin-session.ts';
import type { Choices, CommandLine } from '../parsers/command-line.ts';
import type { PromptOptions } from '../parsers/missing-option.ts';
import { type GroupsContext, printError, runtimeException } from './context.ts';
import type { ResetScenario } from './reset.ts';

type PromptChoices = Choices<Record<'group' | 'topic', OptionDeclaration>>;
type ClientCommandLine = CommandLineWith<'bootstrap-server' | 'timeout' | 'group'>;

/** The timeout of the ListGroups call that only serves to suggest another tool. */
const HINT_TIMEOUT_MS = 500;

/** Rejects a command line without a group for `action`, or prompts for one at a terminal. */
export function requireGroups(
  line: CommandLineWith<'group' | 'all-groups'>,
  action: string,
  names: PromptChoices,
  promptOptions: PromptOptions = {},
): void {
  if (line.count('group', 'all-groups') > 0) return;
  const message = `Option [${action}] takes one of these options: [all-groups], [group]`;
  line.rejectOrPrompt(message, ['group', 'all-groups'], names, promptOptions);
}

/** Checks the options of `--describe`. `views` are the options that choose what is shown. */
export function checkDescribe(
  line: CommandLineWith<string>,
  names: PromptChoices,
  views: readonly string[] = ['members', 'offsets', 'state'],
): void {
  requireGroups(line, 'describe', names);
  if (line.count(...views) > 1) {
    line.reject(`Option [describe] takes at most one of these options: [${views.join('], [')}]`);
  }
  if (line.valueOf('state') !== undefined) line.reject('Option [describe] does not take a value for [state]');
}

/** Checks the options of `--delete-offsets`. */
export function checkDeleteOffsets(line: CommandLineWith<'group' | 'topic'>, names: PromptChoices): void {
  if (line.has('group') && line.has('topic')) return;
  const missing = line.has('group') ? 'topic' : 'group';
  const message = 'Option [delete-offsets] takes the following options: [group], [topic]';
  const isLast = missing === 'topic' || line.has('topic');
  line.rejectOrPrompt(message, [missing], names, {
    deletes: isLast ? `the offsets for ${missing}` : undefined,
  });
}

/** The options that choose the new offsets of `--reset-offsets`; Kafka's tool calls them scenarios. */
export const SCENARIOS = [
  'to-offset',
  'shift-by',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'to-current',
  'from-file',
] as const;
type ScenarioName = (typeof SCENARIOS)[number];
type CommandLineWith<Name extends string> = CommandLine<Record<Name, OptionDeclaration>>;

/** Rejects a command line that has two scenarios of `--reset-offsets`. */
export function checkOneScenario(line: CommandLineWith<ScenarioName>): void {
  const order = ['to-offset', 'to-datetime', 'by-duration', 'to-earliest', 'to-latest', 'to-current'] as const;
  for (const scenario of [...order, 'shift-by', 'from-file'] as const) {
    line.forbidWith(scenario, ...SCENARIOS.filter((other) => other !== scenario));
  }
}

export function scenarioOf(line: CommandLineWith<ScenarioName>): ResetScenario | undefined {
  const kind = SCENARIOS.find((name) => line.has(name));
  return kind && readScenario(line, kind);
}

/** Reads the value of a scenario's option. */
export function readScenario(line: CommandLineWith<string>, kind: ScenarioName): ResetScenario {
  switch (kind) {
    case 'to-offset':
      return { kind, offset: line.longOf(kind) ?? 0 };
    case 'shift-by':
      return { kind, count: line.longOf(kind) ?? 0 };
    case 'to-datetime':
    case 'by-duration':
    case 'from-file':
      return { kind, text: line.valuesOf(kind)[0] ?? '' };
    default:
      return { kind };
  }
}

function clientProperties(line: ClientCommandLine, io: CommandContext): Properties {
  try {
    return clientSettings(io).set('bootstrap.servers', line.valueOf('bootstrap-server') ?? '');
  } catch (error) {
    throw runtimeException(new JavaException(javaClassOf(error), javaMessageOf(error)));
  }
}

async function openContext(line: ClientCommandLine, io: CommandContext): Promise<GroupsContext> {
  const properties = clientProperties(line, io);
  const limitMs = line.longOf('timeout') ?? Number.POSITIVE_INFINITY;
  const client = await openAdminWith(io, properties);
  // Without the option, a shorter timeout from --command-config applies.
  const timeoutMs = line.has('timeout') ? limitMs : Math.min(limitMs, client.config.defaultApiTimeoutMs);
  return { client, io, timeoutMs, json: line.output === 'json' };
}

/** Suggests the right tool for those of the given groups (by default all) that are of another kind. */
async function printOtherGroupKindHints(
  { client, io }: GroupsContext,
  kind: GroupKind,
  groupIds: readonly string[],
): Promise<void> {
  // The action has finished, so closing the client cancels only this request.
  client.schedule(HINT_TIMEOUT_MS, () => client.close());
  const { groups = [] } = (await listGroups(client).catch(() => undefined)) ?? {};
  printGroupToolHints(
    io,
    groups.filter(({ groupId }) => groupIds.length === 0 || groupIds.includes(groupId)),
    kind,
  );
}

/** Runs an action with an admin client. Its failure is printed and not passed on, like in Kafka. */
export async function runGroupsCommand(
  kind: GroupKind,
  line: ClientCommandLine,
  io: CommandContext,
  action: (context: GroupsContext) => Promise<void>,
): Promise<void> {
  const report = (error: unknown): undefined => {
    if (error instanceof CommandError) throw error;
    if (error instanceof JavaException && error.className === 'java.lang.IllegalArgumentException') {
      line.reject(error.message);
    }
    printError(io, `Executing ${kind} group command failed due to ${messageOf(error)}`, error);
  };
  const context = await openContext(line, io).catch(report);
  if (context === undefined) return;
  try {
    await action(context).catch(report);
    if (io.terminal.stdout && io.terminal.stderr) await printOtherGroupKindHints(context, kind, line.valuesOf('group'));
  } finally {
    context.client.close();
  }
}
