/**
 * Decides which local instance (a broker, cluster or compose project that ottla manages on this machine) a lifecycle
 * command acts on. An implicit choice among several is always printed.
 */
import { closestName } from '../../common/base/text/closest.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message, safeMessage } from '../../common/base/text/hint.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import { clustersOf, instanceLabel, isStaleInstance, KIND_TEXT, withNamedNodes } from '../../instances/instance.ts';
import { selectedProfile, selectionOrigin } from '../../instances/profile-directory.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError, usageError } from '../framework/error.ts';
import { type CommandResult, printResult } from '../framework/render.ts';
import { printOnce } from '../framework/warnings.ts';
import { reportError } from '../runner/run-command.ts';
import { canPrompt, promptChoice } from '../terminal/terminal.ts';

const namesOf = (instances: readonly LocalInstance[]): string => instances.map(({ name }) => name).join(', ');

export function noInstanceError(): CommandError {
  const hint = hintText`Start a broker with: [[ottla start]]`;
  return new CommandError('NOT_FOUND', 'no local instances', { hint, outcome: 'refused' });
}

/**
 * Finds an instance, or a member of one. Throws CommandError for an unknown name.
 * @param customHint replaces the list of all instances in that error
 */
export function getInstanceByName(name: string, all: readonly LocalInstance[], customHint?: Message): LocalInstance {
  const known = withNamedNodes(all);
  const found = known.find((instance) => instance.name === name);
  if (found !== undefined) return found;
  const names = known.map((instance) => instance.name);
  const nearest = name === '' ? undefined : closestName(name, names);
  const isNodeId = /^\d+$/.test(name) && all.flatMap(clustersOf).length > 0;
  const fallbackHint = isNodeId
    ? hintText`To start one node of a cluster: [[ottla cluster start ${name}]]. To stop it: [[ottla cluster stop ${name}]]`
    : (customHint ?? `Instances: ${namesOf(all) || 'none'}`);
  const hint =
    nearest === undefined || isNodeId ? fallbackHint : joinMessages([`Did you mean ${nearest}?`, customHint], ' ');
  const message = `unknown instance ${safeLine(JSON.stringify(name))}`;
  throw new CommandError('NOT_FOUND', message, { hint, outcome: 'refused' });
}

/** The instance of OTTLA_PROFILE or `ottla profile use`; undefined for a remote profile. Throws TextError when that is unreadable. */
export function selectedInstance(all: readonly LocalInstance[], env: NodeJS.ProcessEnv): LocalInstance | undefined {
  const name = selectedProfile(env);
  return withNamedNodes(all).find((instance) => instance.name === name);
}

/** The selected instance, unless it is `target` or one of its members. */
export function otherSelectedInstance(
  target: LocalInstance | undefined,
  all: readonly LocalInstance[],
  env: NodeJS.ProcessEnv,
): LocalInstance | undefined {
  const selected = selectedInstance(all, env);
  return withNamedNodes(target ? [target] : []).some(({ name }) => name === selected?.name) ? undefined : selected;
}

/** Prints which instance was chosen implicitly, unless it is the only one. */
export async function announceInstance(
  instance: LocalInstance,
  all: readonly LocalInstance[],
  io: CommandContext,
): Promise<void> {
  if (all.length < 2) return;
  const { name, kind, directory } = instance;
  // On a terminal, the views that need the directory have it themselves.
  const place = directory && !io.terminal.stdout ? ` in ${directory}` : '';
  printOnce(
    io,
    safeLine(
      name === kind ? `Using ${instanceLabel(instance)}${place}` : `Using "${name}" (${KIND_TEXT[kind]}${place})`,
    ),
  );
  await io.stderr.drained();
}

interface InstanceSelection {
  /** The names on the command line. */
  readonly names: readonly string[];
  readonly all: readonly LocalInstance[];
  /** The instances that a command line without a name may mean. */
  readonly candidates: readonly LocalInstance[];
  readonly question: string;
  /** The default among several candidates in non-interactive use. Without it, a name is required. */
  readonly preferred?: LocalInstance | undefined;
  /** A read-only command uses the selected instance if `accepts` allows it, and otherwise a default. */
  readonly isReadOnly?: boolean;
  /** True for a command that deletes data. It needs a name while another instance is selected. */
  readonly isDestructive?: boolean;
  /** Tells if the command can act on an instance at all; by default it can on each. */
  readonly accepts?: (instance: LocalInstance) => boolean;
  /** The command line with a name, for a hint; by default the name follows the command. */
  readonly commandFor?: (name: string) => string;
}

/** The selected instance comes first, so that it is the prompt's default. */
async function promptForInstance(selection: InstanceSelection, env: NodeJS.ProcessEnv): Promise<LocalInstance[]> {
  const isSelected = ({ name }: LocalInstance): boolean => name === selectedInstance(selection.all, env)?.name;
  const candidates = selection.candidates.toSorted((a, b) => Number(isSelected(b)) - Number(isSelected(a)));
  const width = Math.max(...candidates.map(({ name }) => name.length));
  const lines = candidates.map(({ name, kind, isRunning, bootstrapServers = 'no port for clients' }) =>
    safeLine(`${name.padEnd(width)}  ${KIND_TEXT[kind]}, ${isRunning ? `on ${bootstrapServers}` : 'stopped'}`),
  );
  if (candidates.some(isSelected)) lines[0] += ' (selected)';
  const chosen = await promptChoice(selection.question, lines);
  return candidates.filter((_, i) => lines[i] === chosen);
}

function selectionMismatchError(
  selected: LocalInstance,
  target: LocalInstance,
  selection: InstanceSelection,
  io: CommandContext,
) {
  const { accepts = () => true, commandFor = (name) => `${io.name} ${name}` } = selection;
  const origin = selectionOrigin(io.env);
  const [first = '', second] = [selected, target].filter(accepts).map(({ name }) => commandFor(name));
  const message = `${instanceLabel(selected)} is selected (${origin}), but this command would act on ${instanceLabel(target)}`;
  return usageError(
    message,
    safeMessage(hintText`Name the one that you mean: [[${first}]]${second ? hintText`, or: [[${second}]]` : ''}`),
  );
}

/**
 * Without a name it takes the only candidate, or prompts. Throws CommandError for an unknown name, when it cannot
 * prompt, and when the command would delete one instance while the user has selected another.
 */
export async function chooseInstances(
  selection: InstanceSelection,
  io: CommandContext,
): Promise<readonly LocalInstance[]> {
  const { names, all, candidates, preferred, isReadOnly = false, accepts = () => true } = selection;
  if (names.length > 0) return [...new Set(names)].map((name) => getInstanceByName(name, all));
  const selected = isReadOnly ? selectedInstance(all, io.env) : undefined;
  const readOnlyTarget = isReadOnly ? (selected !== undefined && accepts(selected) ? selected : preferred) : undefined;
  if (readOnlyTarget === undefined && candidates.length > 1 && canPrompt(io) && io.output !== 'json')
    return promptForInstance(selection, io.env);
  const target = readOnlyTarget ?? (candidates.length > 1 ? preferred : candidates[0]);
  if (target === undefined && candidates.length === 0) return [];
  if (target === undefined) throw usageError('missing instance name', `Name one of: ${namesOf(candidates)}`);
  const other = selection.isDestructive ? otherSelectedInstance(target, all, io.env) : undefined;
  if (other !== undefined) throw selectionMismatchError(other, target, selection, io);
  await announceInstance(target, all, io);
  return [target];
}

/** Excludes instances whose data is gone, unless there are no others. */
export function preferInstancesWithData(all: readonly LocalInstance[]): readonly LocalInstance[] {
  return all.every(isStaleInstance) ? all : all.filter((instance) => !isStaleInstance(instance));
}

/**
 * The instance of a command that changes nothing: the named or the selected one, else the only one that runs.
 * @param preferred the choice among several, instead of a prompt
 */
export async function chooseInstanceToInspect(
  names: readonly string[],
  all: readonly LocalInstance[],
  io: CommandContext,
  preferred?: LocalInstance,
): Promise<LocalInstance> {
  const running = all.filter(({ isRunning }) => isRunning);
  const candidates = running.length === 1 ? running : preferInstancesWithData(all);
  const [instance] = await chooseInstances(
    { names, all, candidates, preferred, question: 'Select an instance', isReadOnly: true },
    io,
  );
  if (instance === undefined) throw noInstanceError();
  return instance;
}

/** Prints the result or the error of each instance as it arrives. A failure does not stop the others. */
export async function forEachInstance(
  instances: readonly LocalInstance[],
  io: CommandContext,
  action: (instance: LocalInstance, io: CommandContext) => Promise<CommandResult>,
): Promise<CommandResult<never>> {
  let exitCode = 0;
  for (const instance of instances) {
    const printed = action(instance, io).then((result) => printResult(io, result));
    exitCode = (await printed.catch((error: unknown) => reportError(io, error))) || exitCode;
  }
  return { exitCode };
}
