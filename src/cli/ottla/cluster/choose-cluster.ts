/** Resolves the directory of the cluster that an `ottla cluster` command applies to. */
import { resolve } from 'node:path';
import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { DEFAULT_CLUSTER, instanceLabel, isManagedCluster } from '../../../instances/instance.ts';
import { directoryOfCluster } from '../../../instances/instance-names.ts';
import { localInstances } from '../../../instances/instances.ts';
import type { ClusterLocation } from '../../../instances/lifecycle/start-cluster.ts';
import { selectedProfile } from '../../../instances/profile-directory.ts';
import { requireDefaultDirectory } from '../../../local/cluster/layout.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { announceInstance, chooseInstances, getInstanceByName } from '../../instances/choose-instance.ts';
import { instancesFor, selectedInstance, someInstances } from '../../instances/instance-lookup.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { canPrompt } from '../../terminal/terminal.ts';
import { execDirectory } from './inside-exec.ts';

export interface SelectedCluster extends ClusterLocation {
  /** True when the cluster belongs to an enclosing `ottla exec`. */
  readonly isExecCluster?: boolean;
}

export interface ClusterSelector {
  readonly name?: string | undefined;
  readonly dataDir?: string | undefined;
  /** The subcommand with its arguments, for hints. */
  readonly args: readonly string[];
  /** `create` starts a whole cluster, which need not exist yet. */
  readonly effect: 'read' | 'change' | 'create' | 'delete';
  /** True when the command may apply to the cluster of an enclosing `ottla exec`. */
  readonly allowsExecCluster: boolean;
}

function wrongInstanceKindError(instance: LocalInstance): CommandError {
  const { kind, name } = instance;
  const hintSuffix = {
    broker: '',
    cluster: ', which also take the names of its nodes',
    compose: ', or ottla compose for its services',
  };
  const hint = hintText`Use ottla start, stop, restart, status, logs or purge with ${name}${hintSuffix[kind]}. For example: [[ottla status ${name}]]`;
  return usageError(`${instanceLabel(instance)} was not created by ottla cluster`, hint);
}

function namedDirectory(name: string, { dataDir, effect }: ClusterSelector, io: CommandContext): string {
  const instance =
    effect === 'create' || name === DEFAULT_CLUSTER
      ? undefined
      : getInstanceByName(name, instancesFor([name], io.env, localInstances));
  if (instance !== undefined && !isManagedCluster(instance)) throw wrongInstanceKindError(instance);
  return directoryOfCluster(name, dataDir, createLifecycleContext(io));
}

/** The default cluster, unless the user picks another at a prompt, or has selected one and the command is read-only. */
async function unnamedDirectory({ args, effect }: ClusterSelector, io: CommandContext): Promise<string> {
  const defaultDir = requireDefaultDirectory('cluster', io.env);
  const all = localInstances(io.env, effect === 'create' ? someInstances([], io.env) : undefined);
  const clusters = all.filter(isManagedCluster);
  const preferred = clusters.find(({ directory }) => directory === realDirectory(defaultDir));
  const selected = selectedInstance(all, io.env);
  const isClusterSelected = selected !== undefined && isManagedCluster(selected);
  const commandFor = (name: string): string => safeLine(`ottla cluster ${args.join(' ')} --name ${name}`);
  // Starting the default cluster does not affect other instances.
  if (effect === 'create' && !isClusterSelected) {
    if (preferred !== undefined) await announceInstance(preferred, all, io);
    return defaultDir;
  }
  if (effect === 'create' && preferred === undefined) {
    const hint = hintText`Name the one that you mean: [[${commandFor(selected?.name ?? '')}]], or: [[${commandFor(DEFAULT_CLUSTER)}]]`;
    throw usageError(
      `cluster "${selected?.name}" is selected, but this command would create another, named "${DEFAULT_CLUSTER}"`,
      hint,
    );
  }
  const isReadOnly = effect === 'read';
  // A script always gets the default cluster, unless the command is read-only. At a terminal, the only cluster needs no name,
  // unless it would be deleted or the user has selected something else.
  const [sole, ...others] = all.filter(({ kind }) => kind !== 'broker');
  const isSoleMeant =
    canPrompt(io) &&
    effect !== 'delete' &&
    others.length === 0 &&
    (selectedProfile(io.env) || sole?.name) === sole?.name;
  const candidates = preferred !== undefined || clusters.length > 1 || isSoleMeant ? clusters : [];
  const choice = {
    names: [],
    all,
    candidates,
    preferred,
    isReadOnly,
    followsSelection: isReadOnly && isClusterSelected,
    isDestructive: effect === 'delete',
    accepts: isManagedCluster,
    commandFor,
  };
  const [chosen] = await chooseInstances({ ...choice, question: 'Select a cluster' }, io);
  if (chosen !== undefined && chosen !== preferred) return chosen.dataDirs[0] ?? chosen.directory;
  const [only] = clusters;
  const unmanagedCluster = all.find(({ kind }) => kind === 'cluster');
  if (only === undefined && unmanagedCluster !== undefined) throw wrongInstanceKindError(unmanagedCluster);
  const other = only ?? (isReadOnly ? all.find(({ isRunning }) => isRunning) : undefined);
  if (chosen !== undefined || other === undefined) return defaultDir;
  const hint = only
    ? hintText`For ${instanceLabel(only)}, run: [[${commandFor(only.name)}]]`
    : hintText`For ${instanceLabel(other)}, run: [[ottla ${args[0] ?? 'status'} ${other.name}]]. To start a cluster: [[ottla start --brokers 3]]`;
  throw new CommandError('NOT_FOUND', `there is no cluster in ${safeLine(defaultDir)}`, { hint, outcome: 'refused' });
}

export async function chooseCluster(selector: ClusterSelector, io: CommandContext): Promise<SelectedCluster> {
  const { name, dataDir, allowsExecCluster } = selector;
  if (name !== undefined) return { directory: namedDirectory(name, selector, io), name };
  if (dataDir !== undefined) return { directory: resolve(io.cwd, dataDir) };
  const execDir = allowsExecCluster ? execDirectory(io) : undefined;
  return {
    directory: resolve(io.cwd, execDir ?? (await unnamedDirectory(selector, io))),
    isExecCluster: execDir !== undefined,
  };
}
