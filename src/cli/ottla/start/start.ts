import { resolve } from 'node:path';
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { closestName } from '../../../common/base/text/closest.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import {
  DEFAULT_BROKER,
  DEFAULT_CLUSTER,
  instanceLabel,
  isAlive,
  isManagedCluster,
  withNamedNodes,
} from '../../../instances/instance.ts';
import { corruptRecordWarnings, directoryOfCluster } from '../../../instances/instance-names.ts';
import { INSTANCE_NAME } from '../../../instances/instance-records.ts';
import { startInstance } from '../../../instances/lifecycle/start.ts';
import { hasLostData } from '../../../instances/lifecycle/stop.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { profileNames } from '../../../instances/profile-directory.ts';
import { findInstanceIn, syncInstances } from '../../../instances/registry.ts';
import type { StartupInfo } from '../../../instances/startup-info.ts';
import type { StartEntryPoint } from '../../../node/options/table.ts';
import { flagOf, START_OPTIONS } from '../../../node/options/table.ts';
import { type CommandContext, isSignalExitCode } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { type CommandResult, printResult } from '../../framework/render.ts';
import { canAsk, getInstanceByName } from '../../instances/choose-instance.ts';
import { findInstance, instancesFor, selectedInstance, someInstances } from '../../instances/instance-lookup.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { checkBrokerCount, printStartHints } from '../../instances/resize-hints.ts';
import type { StartedEvent } from '../../instances/started-result.ts';
import { currentInstanceName, startedResult } from '../../instances/started-result.ts';
import { type UnsetFlag, warnOfUnknownVariables, withUnsetVariables } from '../../instances/unset-option.ts';
import { reportError } from '../../runner/run-command.ts';
import { argsWithout, withTypedArgs } from '../../runner/typed-args.ts';
import { canPrompt } from '../../terminal/terminal.ts';

type Flags = ServeOptions & UnsetFlag;

const lifecycleOf = (io: CommandContext, flags: Flags) => withUnsetVariables(createLifecycleContext(io), flags);

/** Nodes that run keep their variables, so `--unset` needs a restart. */
function checkCanUnset(instance: LocalInstance | undefined, { unset = [] }: Flags): void {
  if (unset.length === 0 || !instance?.nodes.some(isAlive)) return;
  const command = suggestedCommand('ottla restart', [instance.name, ...unset.flatMap((name) => ['--unset', name])]);
  throw usageError(`${instanceLabel(instance)} is running, so --unset needs a restart`, hintText`Run: [[${command}]]`);
}

/** A new instance beside others may come from a typo, and would look as if its topics were lost. */
function announceIfNew(kind: string, name: string, before: readonly LocalInstance[], io: CommandContext): void {
  if (io.terminal.stderr && before.length > 0 && withNamedNodes(before).every((other) => other.name !== name))
    io.stderr.write(hintText`The ${kind} "${name}" is new. For the other instances, run: [[ottla ps]]\n`);
}

async function resultOfStart(
  name: string,
  wasRunning: boolean,
  info: StartupInfo | undefined,
  io: CommandContext,
): Promise<CommandResult<StartedEvent>> {
  await printStartHints(name, !wasRunning, io);
  return startedResult(name, wasRunning ? 'Already running:' : 'Started', wasRunning, io, info);
}

/** The first given option that a command does not take. */
function firstUnsupportedFlag(command: StartEntryPoint | undefined, flags: ServeOptions): string | undefined {
  const [, option] =
    START_OPTIONS.find(
      ([name, { acceptedBy }]) => flags[name] !== undefined && !acceptedBy.some((each) => each === command),
    ) ?? [];
  return option && flagOf(option);
}

async function startOne(
  instance: LocalInstance,
  flags: Flags,
  io: CommandContext,
): Promise<CommandResult<StartedEvent>> {
  const { kind, name, nodes, isMissing } = instance;
  checkCanUnset(instance, flags);
  warnOfUnknownVariables(instance, flags, createLifecycleContext(io));
  const flag = firstUnsupportedFlag(undefined, flags);
  if (flag !== undefined && isManagedCluster(instance)) return startManagedCluster(name, flags, [instance], io);
  if (flag !== undefined && kind !== 'broker') {
    const hint =
      kind === 'compose'
        ? hintText`Edit its compose file, and run: [[ottla compose up -d]]`
        : 'Edit the properties files of its nodes.';
    throw usageError(`${flag} is for a single broker, and not for ${instanceLabel(instance)}`, hint);
  }
  const wasRunning = !isMissing && nodes.every((node) => isAlive(node) && !hasLostData(node));
  const announcement = await startInstance(instance, lifecycleOf(io, flags), { flags });
  return resultOfStart(currentInstanceName(instance, io), wasRunning, announcement, io);
}

/** Starts a cluster, and creates it if needed. */
async function startManagedCluster(
  name: string | undefined,
  flags: Flags,
  known: readonly LocalInstance[],
  io: CommandContext,
): Promise<CommandResult<StartedEvent>> {
  const { dataDir, ...others } = flags;
  const flag = firstUnsupportedFlag('cluster', others);
  if (flag !== undefined)
    throw usageError(
      `${flag} is for a single broker, and not for a cluster`,
      hintText`For the options of a cluster, run: [[ottla help cluster start]]`,
    );
  const context = lifecycleOf(io, flags);
  const directory =
    name === undefined && dataDir
      ? resolve(io.cwd, dataDir)
      : directoryOfCluster(name ?? DEFAULT_CLUSTER, dataDir, context);
  checkBrokerCount(directory, flags.brokers, io.env);
  if (flags.unset) checkCanUnset(findInstanceIn(directory, io.env), flags);
  const { startCluster } = await import('../../../instances/lifecycle/start-cluster.ts');
  const { instance, runningBefore } = await startCluster(
    { directory, name, extendsLastOptions: true },
    await context.resolveOptions(flags, () => directory),
    context,
  );
  announceIfNew('cluster', instance.name, known, io);
  return resultOfStart(instance.name, runningBefore === instance.nodes.length, undefined, io);
}

/** The hint for a new name that does not stand for a new broker. */
function otherMeaningHint(name: string, options: readonly string[], env: NodeJS.ProcessEnv): Message | undefined {
  const [corruptRecordWarning] = corruptRecordWarnings(env);
  if (corruptRecordWarning !== undefined) return corruptRecordWarning;
  if (name === DEFAULT_CLUSTER) return hintText`To create it, run: [[${withTypedArgs('start --brokers 3', options)}]]`;
  if (profileNames(env).includes(name)) return 'It is a profile; ottla starts only the local instances of ottla ps.';
  if (/\.properties$/.test(name))
    return hintText`For a properties file, run: [[${suggestedCommand('ottla start --config', [name])}]]`;
  if (/\.ya?ml$/.test(name))
    return hintText`For a compose file, run: [[${suggestedCommand('ottla compose -f', [name, 'up', '-d'])}]]`;
  return undefined;
}

/** The hint for a name that no instance has. */
function creationHint(name: string, names: readonly string[], io: CommandContext): Message | undefined {
  const options = argsWithout(io, ...names, '--name', `--name=${name}`, '-d', '--detach', '--create');
  const hint = hintText`To create a broker with this name, run: [[${withTypedArgs(`start ${name} --create`, options)}]]`;
  return otherMeaningHint(name, options, io.env) ?? (INSTANCE_NAME.test(name) ? hint : undefined);
}

/**
 * True when a start creates a broker with this name. Scripts rely on the error for an unknown argument, as in
 * `ottla start shop || ottla serve -d --name shop --tls`, so they need `--create`. So does what may be a typo or a node ID.
 */
function createsBroker(name: string, isRequested: boolean, all: readonly LocalInstance[], io: CommandContext): boolean {
  const known = withNamedNodes(all).map((instance) => instance.name);
  if (known.includes(name) || !INSTANCE_NAME.test(name)) return false;
  if (isRequested) return name !== DEFAULT_CLUSTER;
  const isAmbiguous = /^\d+$/.test(name) || closestName(name, known) || otherMeaningHint(name, [], io.env);
  return canPrompt(io) && !isAmbiguous;
}

export async function start(
  args: readonly string[],
  { name: nameOption, detach: _, create, ...flags }: Flags & { readonly create?: true },
  io: CommandContext,
): Promise<CommandResult<StartedEvent>> {
  const names = [...new Set([...args, ...(nameOption === undefined ? [] : [nameOption])])];
  const clusterFlag = firstUnsupportedFlag('serve', flags);
  // Only a name that may be a typo needs all instances.
  const all =
    names.length > 0 && !create && clusterFlag === undefined
      ? instancesFor(names, io.env)
      : syncInstances(io.env, {
          ...someInstances(names, io.env),
          directories: [flags.dataDir && resolve(io.cwd, flags.dataDir)],
        });
  if (clusterFlag !== undefined && names.length > 1)
    throw usageError(`${clusterFlag} is for one cluster`, 'Give one name, or none.');
  if (create && names.length > 1) throw usageError('--create is for one instance', 'Give one name.');
  // These options may choose another directory than that of the default broker.
  const hasDirectoryOption = (flags.dataDir ?? flags.ephemeral ?? flags.configFile) !== undefined;
  // A script keeps the default broker, whatever its user has selected.
  const selected = names.length === 0 && !hasDirectoryOption && canAsk(io) ? selectedInstance(all, io.env) : undefined;
  if (selected !== undefined && (clusterFlag === undefined || isManagedCluster(selected))) names.push(selected.name);
  if (clusterFlag !== undefined) return startManagedCluster(names[0], flags, all, io);
  const directory = names.length === 0 && flags.dataDir ? realDirectory(resolve(io.cwd, flags.dataDir)) : undefined;
  const inDirectory = withNamedNodes(all).findLast(
    (instance) => instance.directory === directory && !instance.isMissing,
  );
  if (inDirectory !== undefined) names.push(inDirectory.name);
  const hasCustomDirectory = names.length === 0 && hasDirectoryOption;
  if (names.length === 0) names.push(DEFAULT_BROKER);
  const isNew = names.join() === DEFAULT_BROKER && all.every(({ name }) => name !== DEFAULT_BROKER);
  if (flags.port === 0 && io.terminal.stderr)
    io.stderr.write('A broker keeps its port until a start has another --port.\n');
  const newName =
    names.length === 1 && !hasCustomDirectory && !isNew
      ? names.find((name) => createsBroker(name, create === true, all, io))
      : undefined;
  if (hasCustomDirectory || isNew || newName !== undefined) {
    const { startQuietly } = await import('../../../instances/lifecycle/start-broker.ts');
    const { name, announcement } = await startQuietly(
      { ...flags, ...(newName && { name: newName }) },
      lifecycleOf(io, flags),
    );
    announceIfNew('broker', name, all, io);
    return resultOfStart(name, announcement.ready.wasRunning === true, announcement, io);
  }
  const chosen = names.map(
    (name) => findInstance(name, all) ?? getInstanceByName(name, all, creationHint(name, names, io)),
  );
  let exitCode = 0;
  // The voters of one KRaft cluster wait for each other, so they start together.
  for (const peers of groupBy(chosen, ({ clusterId, name }) => clusterId ?? name).values()) {
    // An error is printed at once, because the others may wait for that node. The results keep the order of the names.
    const starts = peers.map((peer) => startOne(peer, flags, io).catch((error: unknown) => reportError(io, error)));
    for (const result of await Promise.all(starts))
      exitCode = (typeof result === 'number' ? result : await printResult(io, result)) || exitCode;
    if (isSignalExitCode(exitCode)) break;
  }
  return { exitCode };
}
