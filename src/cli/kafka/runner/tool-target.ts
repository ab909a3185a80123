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
import { mergedOptions, TargetError } from '../../targeting/target-options.ts';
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
 * Puts the target's settings into `run`, and returns the options to add to the line. A script that uses only Kafka's syntax and none
 * of ottla's variables gets no default address, as in Kafka.
 */
export async function resolveTarget(
  tool: Tool,
  line: ToolCommandLine,
  run: ToolRun,
  io: CommandContext,
): Promise<OptionToken[]> {
  const renamed = translateOptions(tool, line, run.legacyUsages);
  const zooKeeper = zooKeeperOption(line);
  const options = [...line.options, ...renamed];
  const has = (...names: readonly string[]): boolean => options.some(({ name }) => names.includes(name));
  const extensionTarget = mergeTargetOptions(line, io.target.options);
  io.target.options = extensionTarget;
  const { connects } = tool;
  const isEmpty =
    line.args.length + renamed.length === 0 &&
    (extensionTarget ?? zooKeeper) === undefined &&
    tool.promptsWithoutArguments?.(io) !== true;
  if (connects === undefined || isEmpty || line.isHelpOrVersion || has(...(connects.offline ?? []))) {
    checkStrayArgs(line, options, false, io);
    return renamed;
  }
  const { address = 'bootstrap-server', clientKinds = ['admin'], deprecatedConfigOption = 'command-config' } = connects;
  const toolTarget = targetFromToolOptions(connects, options);
  for (const [field, label] of [
    ['bootstrapServer', 'addresses'],
    ['commandConfig', 'properties files'],
  ] as const)
    if (toolTarget[field] !== undefined && (extensionTarget?.[field] ?? toolTarget[field]) !== toolTarget[field])
      throw new TargetError(`the line has two ${label}`, 'Leave one out.');
  const hasAction = (names: true | readonly string[] = []): boolean => names === true || has(...names);
  const isDestructive = hasAction(connects.deletesData);
  const explicitTarget = mergedOptions(extensionTarget, toolTarget);
  const targetOptions = await withZooKeeper(
    explicitTarget,
    line.isInvalid ? undefined : zooKeeper?.value,
    options,
    run,
    io,
  );
  const isController = targetOptions.bootstrapServer !== explicitTarget.bootstrapServer;
  const isFromZooKeeper = isController || targetOptions.profile !== extensionTarget?.profile;
  const usesOttlaSyntax = run.hasOttlaSyntax || extensionTarget !== undefined;
  const hasEnvTarget = Boolean(io.env['OTTLA_BOOTSTRAP_SERVERS'] || io.env['OTTLA_PROFILE']);
  // `--zookeeper` means the brokers of the controller that it names, or else localhost:9092.
  const hasZookeeper =
    (extensionTarget === undefined || isFromZooKeeper) &&
    zooKeeper !== undefined &&
    toolTarget.bootstrapServer === undefined;
  const injectsAddress =
    toolTarget.bootstrapServer === undefined &&
    !hasZookeeper &&
    (usesOttlaSyntax || io.terminal.stderr || hasEnvTarget);
  const hasExplicitTarget = (targetOptions.bootstrapServer ?? targetOptions.profile) !== undefined;
  checkStrayArgs(
    line,
    options,
    !hasExplicitTarget && (injectsAddress || hasZookeeper || connects.hasDefaultAddress === true),
    io,
  );
  const withAddress = (value: string): OptionToken[] => {
    const name = isController ? 'bootstrap-controller' : address;
    if (hasZookeeper) run.legacyUsages.set(`--${zooKeeper.name}`, `using --${name} ${value}`);
    return injectsAddress || hasZookeeper ? [{ name, value }, ...renamed] : renamed;
  };
  if (line.isInvalid) return withAddress(LOCAL_BROKER);
  if (hasZookeeper && !isFromZooKeeper) await (await import('./zookeeper-option.ts')).checkLocalBroker();
  try {
    const configuredAddress =
      injectsAddress || extensionTarget !== undefined ? undefined : connects.addressInSettings?.(toolTarget, io);
    const bootstrapServer =
      configuredAddress || (injectsAddress || hasExplicitTarget ? targetOptions.bootstrapServer : LOCAL_BROKER);
    const usage = {
      clientKinds,
      readsSchemas: connects.readsSchemas === true,
      changesData: usesOttlaSyntax && hasAction(connects.writes),
      // At a terminal, the action may still be chosen in a prompt.
      mayChangeData:
        hasAction(connects.writes) ||
        (connects.writes !== undefined && io.terminal.stdin && !has(...READ_ONLY_ACTIONS)),
      isDestructive,
      isDefaultAddress:
        !configuredAddress &&
        !injectsAddress &&
        !hasExplicitTarget &&
        (hasZookeeper || connects.hasDefaultAddress === true),
      usesControllers: isController || has('bootstrap-controller'),
      isKafkaTool: !usesOttlaSyntax,
    };
    const isUnused = !configuredAddress && !injectsAddress && !hasExplicitTarget && !usage.isDefaultAddress;
    const target = await resolveAndAnnounceTarget(
      { ...targetOptions, bootstrapServer },
      { ...usage, mayChangeData: usage.mayChangeData && !isUnused },
      io,
    );
    if (usage.usesControllers) io.target.addressOption = '--bootstrap-controller';
    run.settings = () => {
      // jopt-simple rejects a repeated option only when its value is read.
      for (const name of ['command-config', deprecatedConfigOption])
        if (tool.options !== undefined) new ParsedOptions(tool.options, line).valueOf(name);
      return settingsOf(target, io.cwd);
    };
    if (usesOttlaSyntax || io.terminal.stderr)
      run.checkSettings = (effective) => warnAboutOverriddenSettings(target, effective, io);
    return withAddress(isFromZooKeeper ? runningAddresses(target, io.env) : target.bootstrapServers);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    // Each tool reports an unreadable file in its own way, and then connects to nothing.
    run.settings = () => {
      throw error;
    };
    return withAddress(LOCAL_BROKER);
  }
}
