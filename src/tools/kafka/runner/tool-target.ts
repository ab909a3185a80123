/** Resolves the target cluster of a Kafka tool from its parsed command line. */

import { TextError } from '../../../base/text/decode.ts';
import { parseKeyValues } from '../../../configs/properties.ts';
import { mergeLayers, placeOf } from '../../../security/client-settings/merging.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { pastedWordIn, strayWordIn, strayWordMessage } from '../../framework/options/stray-words.ts';
import { printLine } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { LOCAL_BROKER } from '../../instances/local-broker.ts';
import { settleTarget } from '../../targeting/announce.ts';
import { runningAddresses } from '../../targeting/identity.ts';
import { settingsOf, type Target } from '../../targeting/target.ts';
import { mergedOptions, TargetError, type TargetOptions } from '../../targeting/words.ts';
import { translateOptions, zooKeeperOption } from '../old-spellings/translate.ts';
import { addedTarget } from '../parsers/added-options.ts';
import type { OptionToken } from '../parsers/jopt-tokens.ts';
import { ParsedOptions } from '../parsers/options.ts';
import type { Connection, Tool, ToolLine, ToolRun } from './tool.ts';

/** The target in the tool's own options. An address without its value is empty. */
function ownTarget(
  { address = 'bootstrap-server', oldConfig, oldProperty }: Connection,
  options: readonly OptionToken[],
): TargetOptions {
  const named = (...names: (string | undefined)[]) => options.filter(({ name }) => names.includes(name));
  const server = named(address, 'bootstrap-controller').at(-1);
  const properties = named('command-property', oldProperty);
  const settings = parseKeyValues(properties.flatMap(({ value }) => value ?? []));
  // The console consumers compare this group id with the config file's, so the two must not be merged.
  settings.delete('group.id');
  return {
    bootstrapServer: server && (server.value ?? ''),
    commandConfig: named('command-config', oldConfig).at(-1)?.value,
    commandProperty: Object.fromEntries(settings),
    propertyOptions: new Map(properties.map(({ name, value = '' }) => [value.replace(/=.*/s, ''), `--${name}`])),
  };
}

/**
 * Rejects a stray argument before a tool acts on a default broker. With an explicit one, it only warns at a terminal.
 */
function checkWords(line: ToolLine, options: readonly OptionToken[], usesDefault: boolean, io: CommandContext): void {
  const absentOptions = [...line.knownOptions, 'profile'].filter(
    (known) => !options.some(({ name }) => name === known),
  );
  const strayWord = strayWordIn({ words: line.words, leftOver: line.isInvalid ? [] : line.leftOver, absentOptions });
  if (strayWord !== undefined && usesDefault) throw usageError(strayWordMessage(strayWord));
  const doubt = io.terminal.stderr ? (strayWord ?? pastedWordIn(line.words)) : undefined;
  if (doubt !== undefined) printLine(io, `ottla: ${doubt}`, 'stderr');
}

function warnAboutReplaced(target: Target, used: ReadonlyMap<string, string>, io: CommandContext): void {
  const { settings } = mergeLayers(target.layers);
  for (const [name, value] of settingsOf(target, io.cwd)) {
    if (name === 'bootstrap.servers' || used.get(name)?.trim() === value.trim()) continue;
    const setting = settings.get(name);
    warn(
      io,
      `${setting === undefined ? name : placeOf(setting)} has no effect, because ${io.calledAs} sets it itself or from an option`,
    );
  }
}

const READING = ['list', 'describe'];

/**
 * Adds the local cluster that `--zookeeper` refers to, unless brokers are specified. An added address is a
 * controller's. Throws TargetError.
 */
async function withZooKeeper(
  given: TargetOptions,
  connect: string | undefined,
  options: readonly OptionToken[],
  run: ToolRun,
  io: CommandContext,
): Promise<TargetOptions> {
  if (connect === undefined || (given.bootstrapServer ?? given.profile) !== undefined) return given;
  const { checkDeletion, chooseOwner, controllerOf, localOwners, withoutUnknownChroot } = await import(
    './zookeeper-option.ts'
  );
  const { destroys = [], prefersController } = run.connects ?? {};
  const names = options.map(({ name }) => name);
  const owners = localOwners(io);
  run.checkAnswer = (answer) => {
    const all = [...names, answer];
    // `kafka-topics --alter --config retention.ms=1000` is the old way to purge a topic.
    const mayPurge = all.includes('alter') && (all.includes('config') || all.includes('delete-config'));
    if (destroys === true || mayPurge || destroys.some((name) => all.includes(name))) checkDeletion(connect, owners);
  };
  run.checkAnswer('');
  const maySetRetention = options.some(
    ({ name, value = '' }) => name === 'add-config-file' || (name === 'add-config' && value.includes('retention.')),
  );
  const known = maySetRetention ? connect : withoutUnknownChroot(connect, owners);
  const bootstrapServer = prefersController?.(options) ? controllerOf(known, owners)?.controllerAddress : undefined;
  return bootstrapServer === undefined
    ? { ...given, profile: chooseOwner(known, owners) }
    : { ...given, bootstrapServer };
}

/**
 * Puts the target's settings into `run`, and returns the options to add to the line. A script that uses only Kafka's syntax and none
 * of ottla's variables gets no default address, as in Kafka.
 */
export async function resolveTarget(
  tool: Tool,
  line: ToolLine,
  run: ToolRun,
  io: CommandContext,
): Promise<OptionToken[]> {
  const renamed = translateOptions(tool, line, run.oldSpellings);
  const zooKeeper = zooKeeperOption(line);
  const options = [...line.options, ...renamed];
  const has = (...names: readonly string[]): boolean => options.some(({ name }) => names.includes(name));
  const added = addedTarget(line, io.target.options);
  io.target.options = added;
  const { connects } = tool;
  const isEmpty =
    line.words.length + renamed.length === 0 && (added ?? zooKeeper) === undefined && tool.promptsForAll?.(io) !== true;
  if (connects === undefined || isEmpty || line.needsNoAction || has(...(connects.offline ?? []))) {
    checkWords(line, options, false, io);
    return renamed;
  }
  const { address = 'bootstrap-server', uses = ['admin'], oldConfig = 'command-config' } = connects;
  const own = ownTarget(connects, options);
  for (const [field, what] of [
    ['bootstrapServer', 'addresses'],
    ['commandConfig', 'properties files'],
  ] as const)
    if (own[field] !== undefined && (added?.[field] ?? own[field]) !== own[field])
      throw new TargetError(`the line has two ${what}`, 'Leave one out.');
  const does = (names: true | readonly string[] = []): boolean => names === true || has(...names);
  const destroys = does(connects.destroys);
  const typed = mergedOptions(added, own);
  const given = await withZooKeeper(typed, line.isInvalid ? undefined : zooKeeper?.value, options, run, io);
  const isController = given.bootstrapServer !== typed.bootstrapServer;
  const isClassic = isController || given.profile !== added?.profile;
  const isOurs = run.hasOttlaSyntax || added !== undefined;
  const hasVariable = Boolean(io.env['OTTLA_BOOTSTRAP_SERVERS'] || io.env['OTTLA_PROFILE']);
  // `--zookeeper` means the brokers of the controller that it names, or else localhost:9092.
  const hasZookeeper =
    (added === undefined || isClassic) && zooKeeper !== undefined && own.bootstrapServer === undefined;
  const getsAddress =
    own.bootstrapServer === undefined && !hasZookeeper && (isOurs || io.terminal.stderr || hasVariable);
  const isNamed = (given.bootstrapServer ?? given.profile) !== undefined;
  checkWords(line, options, !isNamed && (getsAddress || hasZookeeper || connects.hasDefaultAddress === true), io);
  const withAddress = (value: string): OptionToken[] => {
    const name = isController ? 'bootstrap-controller' : address;
    if (hasZookeeper) run.oldSpellings.set(`--${zooKeeper.name}`, `using --${name} ${value}`);
    return getsAddress || hasZookeeper ? [{ name, value }, ...renamed] : renamed;
  };
  if (line.isInvalid) return withAddress(LOCAL_BROKER);
  if (hasZookeeper && !isClassic) await (await import('./zookeeper-option.ts')).checkLocalBroker();
  try {
    const inSettings = getsAddress || added !== undefined ? undefined : connects.addressInSettings?.(own, io);
    const bootstrapServer = inSettings || (getsAddress || isNamed ? given.bootstrapServer : LOCAL_BROKER);
    const purpose = {
      uses,
      readsSchemas: connects.readsSchemas === true,
      changesData: isOurs && does(connects.writes),
      // At a terminal, the action may still be chosen in a prompt.
      mayChangeData: does(connects.writes) || (connects.writes !== undefined && io.terminal.stdin && !has(...READING)),
      destroys,
      isAssumed: !inSettings && !getsAddress && !isNamed && (hasZookeeper || connects.hasDefaultAddress === true),
      usesControllers: isController || has('bootstrap-controller'),
      imitatesKafka: !isOurs,
    };
    const isUnused = !inSettings && !getsAddress && !isNamed && !purpose.isAssumed;
    const target = await settleTarget(
      { ...given, bootstrapServer },
      { ...purpose, mayChangeData: purpose.mayChangeData && !isUnused },
      io,
    );
    if (purpose.usesControllers) io.target.addressOption = '--bootstrap-controller';
    run.settings = () => {
      // jopt-simple rejects a repeated option only when its value is read.
      for (const name of ['command-config', oldConfig])
        if (tool.options !== undefined) new ParsedOptions(tool.options, line).valueOf(name);
      return settingsOf(target, io.cwd);
    };
    if (isOurs || io.terminal.stderr) run.checkSettings = (used) => warnAboutReplaced(target, used, io);
    return withAddress(isClassic ? runningAddresses(target, io.env) : target.bootstrapServers);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    // Each tool reports an unreadable file in its own way, and then connects to nothing.
    run.settings = () => {
      throw error;
    };
    return withAddress(LOCAL_BROKER);
  }
}
