/** Applies `current-instance.ts` to a lifecycle command: finds the instance that it acts on, and asks or announces. */
import { attempt } from '../../common/base/errors.ts';
import { closestName } from '../../common/base/text/closest.ts';
import { shortList } from '../../common/base/text/counts.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message, safeMessage } from '../../common/base/text/hint.ts';
import { actionFor, type Candidate, currentInstance } from '../../instances/current-instance.ts';
import { downClusters } from '../../instances/down-clusters.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import {
  clustersOf,
  hasProcessOf,
  instanceLabel,
  isEphemeral,
  KIND_TEXT,
  withNamedNodes,
} from '../../instances/instance.ts';
import { localInstances } from '../../instances/instances.ts';
import { profileNames, selectedProfile, selectionOrigin } from '../../instances/profile-directory.ts';
import { runningClusters } from '../../instances/running-clusters.ts';
import { type CommandContext, isSignalExitCode } from '../framework/context.ts';
import { CommandError, usageError } from '../framework/error.ts';
import { type CommandResult, printResult } from '../framework/render.ts';
import { printOnce } from '../framework/warnings.ts';
import { reportError } from '../runner/run-command.ts';
import { targetText } from '../targeting/local-default.ts';
import { canPrompt, promptChoice } from '../terminal/terminal.ts';
import {
  findInstance,
  instancesFor,
  likeliestInstances,
  otherSelectedInstance,
  selectedInstance,
} from './instance-lookup.ts';

const namesOf = (instances: readonly LocalInstance[]): string =>
  shortList(
    instances.map(({ name }) => name),
    20,
  );

export function noInstanceError(): CommandError {
  const hint = hintText`Start a broker with: [[ottla start]]`;
  return new CommandError('NOT_FOUND', 'no local instances', { hint, outcome: 'refused' });
}

/**
 * Finds an instance, or a member of one. Throws CommandError for an unknown name.
 * @param customHint replaces the list of all instances in that error
 */
export function getInstanceByName(name: string, all: readonly LocalInstance[], customHint?: Message): LocalInstance {
  const found = findInstance(name, all);
  if (found !== undefined) return found;
  const names = withNamedNodes(all).map((instance) => instance.name);
  const nearest = name === '' ? undefined : closestName(name, names);
  const isNodeId = /^\d+$/.test(name) && all.flatMap(clustersOf).length > 0;
  const fallbackHint = isNodeId
    ? hintText`To start one node of a cluster: [[ottla cluster start ${name}]]. To stop it: [[ottla cluster stop ${name}]]`
    : (customHint ?? `Instances: ${namesOf(all) || 'none'}`);
  const hint =
    nearest === undefined || isNodeId ? fallbackHint : joinMessages([`Did you mean ${nearest}?`, customHint], ' ');
  const message = `unknown instance ${safeLine(JSON.stringify(name))}`;
  const unknownWord = nearest === undefined ? name : undefined;
  throw new CommandError('NOT_FOUND', message, { hint, outcome: 'refused', unknownWord });
}

/** Prints which instance was chosen implicitly. On a terminal, the selected one and the only running one go without saying. */
export async function announceInstance(
  instance: LocalInstance,
  all: readonly LocalInstance[],
  io: CommandContext,
): Promise<void> {
  const { name, kind, bootstrapServers = KIND_TEXT[kind] } = instance;
  const selected = attempt(() => selectedInstance(all, io.env));
  const isOnlyRunning = all.every((each) => each.isRunning === (each.name === name));
  const isObvious = selected === undefined ? isOnlyRunning : selected.name === name;
  if (all.length < 2 || (io.terminal.stderr && isObvious)) return;
  printOnce(io, safeLine(`Using ${targetText(name, bootstrapServers)}`));
  await io.stderr.drained();
}

interface InstanceRequest {
  /** The names on the command line. */
  readonly names: readonly string[];
  readonly all: readonly LocalInstance[];
  /** The instances that a command line without a name may mean. */
  readonly candidates: readonly LocalInstance[];
  readonly question: string;
  /** The default among several candidates in non-interactive use. Without it, a name is required. */
  readonly preferred?: LocalInstance | undefined;
  /** True when the command acts on a selected local instance, and on no other instead. */
  readonly followsSelection?: boolean;
  /** A read-only command takes `preferred` also on a terminal. */
  readonly isReadOnly?: boolean;
  /** True for a command that deletes data. It needs a name while another instance is selected. */
  readonly isDestructive?: boolean;
  /** Tells if the command can act on an instance at all; by default it can on each. */
  readonly accepts?: (instance: LocalInstance) => boolean;
  /** The command line with a name, for a hint; by default the name follows the command. */
  readonly commandFor?: (name: string) => string;
}

/** JSON on stdout leaves no room for a prompt. */
export const canAsk = (io: CommandContext): boolean => canPrompt(io) && io.output !== 'json';

/** The selected instance comes first, so that it is the prompt's default. */
async function promptForInstance(
  request: Pick<InstanceRequest, 'all' | 'candidates' | 'question'>,
  env: NodeJS.ProcessEnv,
): Promise<LocalInstance[]> {
  const selected = selectedInstance(request.all, env);
  const isSelected = ({ name }: LocalInstance): boolean => name === selected?.name;
  const candidates = request.candidates.toSorted((a, b) => Number(isSelected(b)) - Number(isSelected(a)));
  const width = Math.max(...candidates.map(({ name }) => name.length));
  const lines = candidates.map(({ name, kind, isRunning, isMissing, bootstrapServers = 'no port for clients' }) => {
    const state = isRunning ? `on ${bootstrapServers}` : isMissing ? 'missing' : 'stopped';
    return safeLine(`${name.padEnd(width)}  ${KIND_TEXT[kind]}, ${state}`);
  });
  if (candidates.some(isSelected)) lines[0] += ' (selected)';
  const chosen = await promptChoice(request.question, lines);
  return candidates.filter((_, i) => lines[i] === chosen);
}

function selectionMismatchError(
  selected: LocalInstance,
  target: LocalInstance,
  request: InstanceRequest,
  io: CommandContext,
) {
  const { accepts = () => true, commandFor = (name) => `${io.name} ${name}` } = request;
  const origin = selectionOrigin(io.env);
  const [first = '', second] = [selected, target].filter(accepts).map(({ name }) => commandFor(name));
  const message = `${instanceLabel(selected)} is selected (${origin}), but this command would act on ${instanceLabel(target)}`;
  return usageError(
    message,
    safeMessage(hintText`Name the one that you mean: [[${first}]]${second ? hintText`, or: [[${second}]]` : ''}`),
  );
}

/** The selected name, unless it is that of a remote profile. It may be left from an instance that is gone. */
function selectedLocalName(all: readonly LocalInstance[], env: NodeJS.ProcessEnv): string | undefined {
  const name = selectedProfile(env);
  return name !== undefined && profileNames(env).includes(name) ? selectedInstance(all, env)?.name : name;
}

function goneSelectionError(name: string, { env }: CommandContext): CommandError {
  const clear =
    selectionOrigin(env) === 'OTTLA_PROFILE' ? 'unset OTTLA_PROFILE.' : hintText`run: [[ottla profile use --none]]`;
  const hint = hintText`Name an instance, or ${clear}`;
  return new CommandError('NOT_FOUND', `the selected instance ${safeLine(JSON.stringify(name))} does not exist`, {
    hint,
    outcome: 'refused',
  });
}

/** An instance without a ready broker comes last. */
const UNRANKED: Candidate = { portClaim: 'none', sinceMs: 0, startedAtMs: undefined };

function choiceOf({ names: [named], all, candidates, followsSelection }: InstanceRequest, io: CommandContext) {
  const running = named === undefined ? runningClusters(io.env) : [];
  const mindsDeaths = followsSelection && named === undefined && io.terminal.stderr;
  return currentInstance({
    named,
    selected: named === undefined && followsSelection ? selectedLocalName(all, io.env) : undefined,
    candidates: candidates.map((instance) => ({
      ...(running.find(({ brokers }) => brokers.some((node) => hasProcessOf(instance, node))) ?? UNRANKED),
      instance,
    })),
    down: mindsDeaths
      ? downClusters(running, io.env).filter(({ instance }) => !instance.isRunning && !isEphemeral(instance))
      : [],
  });
}

/**
 * The named instances, else the selected one, else the only candidate; none without a candidate. Among several it
 * prompts. Throws CommandError for an unknown name, when it cannot prompt, and when the command would delete one
 * instance while the user has selected another.
 */
export async function chooseInstances(request: InstanceRequest, io: CommandContext): Promise<readonly LocalInstance[]> {
  const { names, all, candidates, preferred, question, isReadOnly } = request;
  const choice = choiceOf(request, io);
  if (choice === undefined) return [];
  if (choice.reason === 'named') return [...new Set(names)].map((name) => getInstanceByName(name, all));
  if ('name' in choice) {
    const selected = findInstance(choice.name, all);
    if (selected === undefined && candidates.length > 0) throw goneSelectionError(choice.name, io);
    return selected === undefined ? [] : announced(selected, request, io);
  }
  const ranked = [choice.instance, ...choice.others].map(({ instance }) => instance);
  const dead = choice.doubt?.kind === 'died' ? choice.doubt.rival.instance : undefined;
  const shown = isReadOnly ? (preferred ?? (ranked.length === 1 ? ranked[0] : undefined)) : undefined;
  if (shown !== undefined) {
    if (dead)
      printOnce(io, hintText`The ${instanceLabel(dead)} has died. For its log, run: [[ottla logs ${dead.name}]]`);
    return announced(shown, request, io);
  }
  const action = actionFor(choice, 'stop', canAsk(io));
  if (action === 'ask') {
    const prompt = dead
      ? { candidates: [dead, ...ranked], question: `"${dead.name}" has died. ${question}` }
      : { candidates: ranked, question };
    return promptForInstance({ all, ...prompt }, io.env);
  }
  const target = action === 'use' ? ranked[0] : preferred;
  if (target === undefined) throw usageError('missing instance name', `Name one of: ${namesOf(candidates)}`);
  return announced(target, request, io);
}

async function announced(
  target: LocalInstance,
  request: InstanceRequest,
  io: CommandContext,
): Promise<LocalInstance[]> {
  const other = request.isDestructive ? otherSelectedInstance(target, request.all, io.env) : undefined;
  if (other !== undefined) throw selectionMismatchError(other, target, request, io);
  await announceInstance(target, request.all, io);
  return [target];
}

/** The instance of `status` and `logs`. Unless one is named or selected, it is the one that other commands connect to. */
export async function chooseInstanceToInspect(names: readonly string[], io: CommandContext): Promise<LocalInstance> {
  const all = instancesFor(names, io.env, localInstances);
  const candidates = likeliestInstances(all);
  const isAmbiguous = names.length === 0 && candidates.length > 1;
  const [preferred] = isAmbiguous
    ? await (await import('../targeting/target-instances.ts')).targetInstances(all, io)
    : [];
  const [instance] = await chooseInstances(
    { names, all, candidates, preferred, question: 'Select an instance', followsSelection: true, isReadOnly: true },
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
    if (isSignalExitCode(exitCode)) break;
  }
  return { exitCode };
}
