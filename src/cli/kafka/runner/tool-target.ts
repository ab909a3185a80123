/** Resolves the target cluster of a Kafka tool from its parsed command line. */

import { TextError } from '../../../common/base/text/decode.ts';
import { parseKeyValues } from '../../../common/configs/properties.ts';
import { describeSetting, mergeLayers } from '../../../common/security/client-settings/merging.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { printLine } from '../../framework/render.ts';
import type { Target, TargetOptions } from '../../framework/target-state.ts';
import type { ConnectionSpec, Tool, ToolCommandLine, ToolRun } from '../../framework/tool.ts';
import type { OptionToken } from '../../framework/tool-options/tokens.ts';
import { warn } from '../../framework/warnings.ts';
import { findStrayArg, findUnicodeMangledArg, strayArgMessage } from '../../runner/stray-args.ts';
import { resolveAndAnnounceTarget } from '../../targeting/announce.ts';
import { runningAddresses } from '../../targeting/identity.ts';
import { LOCAL_BROKER } from '../../targeting/local-broker.ts';
import { settingsOf } from '../../targeting/target.ts';
import { isRetentionConfig, mergedOptions, TargetError } from '../../targeting/target-options.ts';
import { translateOptions, zooKeeperOption } from '../legacy-options/translate.ts';
import { mergeTargetOptions } from '../parsers/extension-options.ts';
import { ParsedOptions } from '../parsers/options.ts';

/** The connection settings in the tool's own options. An address option without a value gives an empty address. */
function targetFromToolOptions(
  { address = 'bootstrap-server', deprecatedConfigOption, deprecatedPropertyOption }: ConnectionSpec,
  options: readonly OptionToken[],
): TargetOptions {
  const optionsNamed = (...names: (string | undefined)[]) => options.filter(({ name }) => names.includes(name));
  const server = optionsNamed(address, 'bootstrap-controller').at(-1);
  const properties = optionsNamed('command-property', deprecatedPropertyOption);
  const settings = parseKeyValues(properties.flatMap(({ value }) => value ?? []));
  // The console consumers compare this group id with the config file's, so the two must not be merged.
  settings.delete('group.id');
  return {
    bootstrapServer: server && (server.value ?? ''),
    commandConfig: optionsNamed('command-config', deprecatedConfigOption).at(-1)?.value,
    commandProperty: Object.fromEntries(settings),
    propertyOptions: new Map(properties.map(({ name, value = '' }) => [value.replace(/=.*/s, ''), `--${name}`])),
  };
}

/**
 * Rejects a stray argument before a tool acts on a default broker. With an explicit one, it only warns at a terminal.
 */
function checkStrayArgs(
  line: ToolCommandLine,
  options: readonly OptionToken[],
  usesDefault: boolean,
  io: CommandContext,
): void {
  const absentOptions = [...line.knownOptions, 'profile'].filter(
    (known) => !options.some(({ name }) => name === known),
  );
  const strayArgProblem = findStrayArg({
    args: line.args,
    unconsumed: line.isInvalid ? [] : line.unconsumed,
    absentOptions,
  });
  if (strayArgProblem !== undefined && usesDefault) throw usageError(strayArgMessage(strayArgProblem));
  const warning = io.terminal.stderr ? (strayArgProblem ?? findUnicodeMangledArg(line.args)) : undefined;
  if (warning !== undefined) printLine(io, `ottla: ${warning}`, 'stderr');
}

function warnAboutOverriddenSettings(target: Target, effective: ReadonlyMap<string, string>, io: CommandContext): void {
  const { settings } = mergeLayers(target.layers);
  for (const [name, value] of settingsOf(target, io.cwd)) {
    if (name === 'bootstrap.servers' || effective.get(name)?.trim() === value.trim()) continue;
    const setting = settings.get(name);
    warn(
      io,
      `${setting === undefined ? name : describeSetting(setting)} has no effect, because ${io.calledAs} sets it itself or from an option`,
    );
  }
}

const READ_ONLY_ACTIONS = ['list', 'describe'];

/** True when the line has one of these options or subcommands; `true` stands for every line. */
function hasAny(options: readonly OptionToken[], names: true | readonly string[] = []): boolean {
  return names === true || options.some(({ name }) => names.includes(name));
}

function isDestructive({ deletesData }: ConnectionSpec, options: readonly OptionToken[], io: CommandContext): boolean {
  // As in Kafka, the tools for groups ignore --dry-run when they delete.
  if (hasAny(options, ['dry-run']) && !hasAny(options, ['delete', 'delete-offsets'])) return false;
  const configs = options.flatMap(({ name, value = '' }) => (/^(?:add-|delete-)?config$/.test(name) ? value : []));
  const setsRetention = hasAny(options, ['add-config-file']) || configs.some(isRetentionConfig);
  // On a terminal, a reset offers to execute.
  const mayReset = hasAny(options, ['reset-offsets']) && io.terminal.stdin && io.terminal.stdout;
  return hasAny(options, deletesData) || mayReset || (setsRetention && hasAny(options, ['alter']));
}

/**
 * Adds the local cluster that `--zookeeper` refers to, unless brokers are specified. An added address is a
 * controller's. Throws TargetError.
 */
async function withZooKeeper(
  targetOptions: TargetOptions,
  zkConnect: string | undefined,
  options: readonly OptionToken[],
  run: ToolRun,
  io: CommandContext,
): Promise<TargetOptions> {
  if (zkConnect === undefined || (targetOptions.bootstrapServer ?? targetOptions.profile) !== undefined)
    return targetOptions;
  const { checkDeletion, resolveZooKeeperInstance, controllerOf, localZooKeeperCandidates, withoutUnknownChroot } =
    await import('./zookeeper-option.ts');
  const { deletesData = [], prefersController } = run.connects ?? {};
  const names = options.map(({ name }) => name);
  const candidates = localZooKeeperCandidates(io);
  run.checkPromptedOption = (promptedOption) => {
    const all = [...names, promptedOption];
    // `kafka-topics --alter --config retention.ms=1000` is the old way to purge a topic.
    const mayPurge = all.includes('alter') && (all.includes('config') || all.includes('delete-config'));
    if (deletesData === true || mayPurge || deletesData.some((name) => all.includes(name)))
      checkDeletion(zkConnect, candidates);
  };
  run.checkPromptedOption('');
  const maySetRetention = options.some(
    ({ name, value = '' }) => name === 'add-config-file' || (name === 'add-config' && value.includes('retention.')),
  );
  const effectiveConnect = maySetRetention ? zkConnect : withoutUnknownChroot(zkConnect, candidates);
  const bootstrapServer = prefersController?.(options)
    ? controllerOf(effectiveConnect, candidates)?.controllerAddress
    : undefined;
  return bootstrapServer === undefined
    ? { ...targetOptions, profile: resolveZooKeeperInstance(effectiveConnect, candidates) }
    : { ...targetOptions, bootstrapServer };
}

/**
 * Where a tool gets its address:
 * - `option`: from its own address option
 * - `zookeeper`: from the local instance that `--zookeeper` names
 * - `zookeeper default`: localhost:9092, because `--zookeeper` names none
 * - `ottla`: like ottla's commands, from their options, variables and the current instance
 * - `tool default`: localhost:9092, as Kafka's tool does
 * - `none`: nowhere, so the tool fails as Kafka's does
 */
type AddressSource = 'option' | 'zookeeper' | 'zookeeper default' | 'ottla' | 'tool default' | 'none';

interface TargetPlan {
  readonly source: AddressSource;
  readonly request: TargetOptions;
  /** True when `--zookeeper` stands for a controller's address. */
  readonly isController: boolean;
  /** True when the line has an option of ottla's, or runs under one of ottla's command names. */
  readonly usesOttlaSyntax: boolean;
}

/** A script that uses only Kafka's syntax and none of ottla's variables gets no default address, as in Kafka. */
async function planTarget(
  connects: ConnectionSpec,
  line: ToolCommandLine,
  options: readonly OptionToken[],
  run: ToolRun,
  io: CommandContext,
): Promise<TargetPlan> {
  const [extensionTarget, toolTarget] = [io.target.options, targetFromToolOptions(connects, options)];
  for (const [field, label] of [
    ['bootstrapServer', 'addresses'],
    ['commandConfig', 'properties files'],
  ] as const)
    if (toolTarget[field] !== undefined && (extensionTarget?.[field] ?? toolTarget[field]) !== toolTarget[field])
      throw new TargetError(`the line has two ${label}`, 'Leave one out.');
  const zooKeeper = zooKeeperOption(line);
  const explicit = mergedOptions(extensionTarget, toolTarget);
  const request = await withZooKeeper(explicit, line.isInvalid ? undefined : zooKeeper?.value, options, run, io);
  const isController = request.bootstrapServer !== explicit.bootstrapServer;
  const usesOttlaSyntax = run.hasOttlaSyntax || extensionTarget !== undefined;
  const plan = (source: AddressSource): TargetPlan => ({ source, request, isController, usesOttlaSyntax });
  if (toolTarget.bootstrapServer !== undefined) return plan('option');
  if (isController || request.profile !== explicit.profile) return plan('zookeeper');
  if (zooKeeper !== undefined && extensionTarget === undefined) return plan('zookeeper default');
  if (usesOttlaSyntax || io.terminal.stderr || io.env['OTTLA_BOOTSTRAP_SERVERS'] || io.env['OTTLA_PROFILE'])
    return plan('ottla');
  return plan(connects.hasDefaultAddress === true ? 'tool default' : 'none');
}

/** Resolves and announces the target. Throws TextError for a file of settings that cannot be read. */
function openPlannedTarget(
  connects: ConnectionSpec,
  options: readonly OptionToken[],
  { source, request, isController, usesOttlaSyntax }: TargetPlan,
  io: CommandContext,
): Promise<Target> {
  const readsSettings = source !== 'ottla' && io.target.options === undefined;
  const configured = readsSettings && connects.addressInSettings?.(targetFromToolOptions(connects, options), io);
  const isDefaultAddress = !configured && (source === 'zookeeper default' || source === 'tool default');
  const isUnused = !configured && source === 'none';
  const bootstrapServer = configured || (isDefaultAddress || isUnused ? LOCAL_BROKER : request.bootstrapServer);
  const writes = hasAny(options, connects.writes);
  // At a terminal, the action may still be chosen in a prompt.
  const mayWrite = connects.writes !== undefined && io.terminal.stdin && !hasAny(options, READ_ONLY_ACTIONS);
  const usage = {
    clientKinds: connects.clientKinds ?? ['admin'],
    readsSchemas: connects.readsSchemas === true,
    changesData: usesOttlaSyntax && writes,
    mayChangeData: (writes || mayWrite) && !isUnused,
    isDestructive: isDestructive(connects, options, io),
    isDefaultAddress,
    usesControllers: isController || hasAny(options, ['bootstrap-controller']),
    isKafkaTool: !usesOttlaSyntax,
  };
  if (usage.usesControllers) io.target.addressOption = '--bootstrap-controller';
  return resolveAndAnnounceTarget({ ...request, bootstrapServer }, usage, io);
}

/** The user may choose a deletion at a prompt, when the tool already has its target. */
function confirmPromptedDeletion(
  target: Target,
  options: readonly OptionToken[],
  run: ToolRun,
  io: CommandContext,
): void {
  const { connects = {}, checkPromptedOption } = run;
  if (target.clusterId === undefined || isDestructive(connects, options, io)) return;
  run.checkPromptedOption = async (name) => {
    await checkPromptedOption?.(name);
    if (isDestructive(connects, [...options, { name }], io))
      await (await import('../../targeting/confirm-target.ts')).confirmResolvedTarget(target, io);
  };
}

/** Puts the target's settings into `run`, and returns the options to add to the line. */
export async function resolveTarget(
  tool: Tool,
  line: ToolCommandLine,
  run: ToolRun,
  io: CommandContext,
): Promise<OptionToken[]> {
  const renamed = translateOptions(tool, line, run.legacyUsages);
  const zooKeeper = zooKeeperOption(line);
  const options = [...line.options, ...renamed];
  io.target.options = mergeTargetOptions(line, io.target.options);
  const { connects } = tool;
  const isEmpty =
    line.args.length + renamed.length === 0 &&
    (io.target.options ?? zooKeeper) === undefined &&
    tool.promptsWithoutArguments?.(io) !== true;
  if (connects === undefined || isEmpty || line.isHelpOrVersion || hasAny(options, connects.offline)) {
    checkStrayArgs(line, options, false, io);
    return renamed;
  }
  const plan = await planTarget(connects, line, options, run, io);
  const { source, request } = plan;
  checkStrayArgs(line, options, source !== 'none' && (request.bootstrapServer ?? request.profile) === undefined, io);
  const withAddress = (value: string): OptionToken[] => {
    const name = plan.isController ? 'bootstrap-controller' : (connects.address ?? 'bootstrap-server');
    const replacesZooKeeper = source === 'zookeeper' || source === 'zookeeper default';
    if (replacesZooKeeper) run.legacyUsages.set(`--${zooKeeper?.name}`, `using --${name} ${value}`);
    return replacesZooKeeper || source === 'ottla' ? [{ name, value }, ...renamed] : renamed;
  };
  if (line.isInvalid) return withAddress(LOCAL_BROKER);
  if (source === 'zookeeper default') await (await import('./zookeeper-option.ts')).checkLocalBroker();
  try {
    const target = await openPlannedTarget(connects, options, plan, io);
    confirmPromptedDeletion(target, options, run, io);
    run.settings = () => {
      // jopt-simple rejects a repeated option only when its value is read.
      for (const name of ['command-config', connects.deprecatedConfigOption ?? 'command-config'])
        if (tool.options !== undefined) new ParsedOptions(tool.options, line).valueOf(name);
      return settingsOf(target, io.cwd);
    };
    if (plan.usesOttlaSyntax || io.terminal.stderr)
      run.checkSettings = (effective) => warnAboutOverriddenSettings(target, effective, io);
    return withAddress(source === 'zookeeper' ? runningAddresses(target, io.env) : target.bootstrapServers);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    // Each tool reports an unreadable file in its own way, and then connects to nothing.
    run.settings = () => {
      throw error;
    };
    return withAddress(LOCAL_BROKER);
  }
}
