/** Resolves the directory of the cluster that an `ottla cluster` command applies to. */
import { resolve } from 'node:path';
import { realDirectory } from '../../../base/system/files/real-directory.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { requireDefaultDirectory } from '../../../cluster/layout.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { DEFAULT_CLUSTER, titleOf } from '../../../instances/instance.ts';
import { directoryOfCluster, isManagedCluster } from '../../../instances/instance-names.ts';
import { localInstances } from '../../../instances/instances.ts';
import type { ClusterLocation } from '../../../instances/lifecycle/start-cluster.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { announceInstance, chooseInstances, instanceNamed, selectedInstance } from '../../instances/choose-instance.ts';
import { lifecycleOf } from '../../instances/lifecycle-context.ts';
import { execDirectory } from './inside-exec.ts';

export interface ClusterPlace extends ClusterLocation {
  /** True when the cluster belongs to an enclosing `ottla exec`. */
  readonly isOfExec?: boolean;
}

export interface ClusterLine {
  readonly name?: string | undefined;
  readonly dataDir?: string | undefined;
  /** The subcommand with its arguments, for hints. */
  readonly words: readonly string[];
  /** `create` starts a whole cluster, which need not exist yet. */
  readonly effect: 'read' | 'change' | 'create' | 'delete';
  /** True when the command may apply to the cluster of an enclosing `ottla exec`. */
  readonly isForNodes: boolean;
}

function otherKindError(instance: LocalInstance): CommandError {
  const { kind, name } = instance;
  const own = {
    broker: '',
    cluster: ', which also take the names of its nodes',
    compose: ', or ottla compose for its services',
  };
  const hint = `Use ottla start, stop, restart, status, logs or purge with ${name}${own[kind]}.`;
  return usageError(`${titleOf(instance)} was not created by ottla cluster`, hint);
}

function namedDirectory(name: string, { dataDir, effect }: ClusterLine, io: CommandContext): string {
  const instance =
    effect === 'create' || name === DEFAULT_CLUSTER ? undefined : instanceNamed(name, localInstances(io.env));
  if (instance !== undefined && !isManagedCluster(instance)) throw otherKindError(instance);
  return directoryOfCluster(name, dataDir, lifecycleOf(io));
}

/** The default cluster, unless the user picks another at a prompt, or has selected one and the command is read-only. */
async function unnamedDirectory({ words, effect }: ClusterLine, io: CommandContext): Promise<string> {
  const usual = requireDefaultDirectory('cluster', io.env);
  const all = localInstances(io.env);
  const clusters = all.filter(isManagedCluster);
  const preferred = clusters.find(({ directory }) => directory === realDirectory(usual));
  const selected = selectedInstance(all, io.env);
  const isClusterSelected = selected !== undefined && isManagedCluster(selected);
  const lineFor = (name: string): string => safeLine(`ottla cluster ${words.join(' ')} --name ${name}`);
  // Starting the default cluster beside other instances harms none of them.
  if (effect === 'create' && !isClusterSelected) {
    if (preferred !== undefined) await announceInstance(preferred, all, io);
    return usual;
  }
  if (effect === 'create' && preferred === undefined) {
    const hint = `Name the one that you mean: ${lineFor(selected?.name ?? '')}, or ${lineFor(DEFAULT_CLUSTER)}`;
    throw usageError(
      `cluster "${selected?.name}" is selected, but this command would create the default cluster`,
      hint,
    );
  }
  const isReading = effect === 'read';
  // A script always gets the default cluster, unless the command is read-only.
  const candidates = preferred !== undefined || clusters.length > 1 ? clusters : [];
  const choice = {
    names: [],
    all,
    candidates,
    preferred,
    isReading,
    isDestructive: effect === 'delete',
    accepts: isManagedCluster,
    lineFor,
  };
  const [chosen] = await chooseInstances({ ...choice, question: 'Select a cluster' }, io);
  if (chosen !== undefined && chosen !== preferred) return chosen.dataDirs[0] ?? chosen.directory;
  const [only] = clusters;
  const classic = all.find(({ kind }) => kind === 'cluster');
  if (only === undefined && classic !== undefined) throw otherKindError(classic);
  if (chosen !== undefined || only === undefined) return usual;
  const hint = `For ${titleOf(only)}, run: ${lineFor(only.name)}`;
  throw new CommandError('NOT_FOUND', `there is no cluster in ${safeLine(usual)}`, { hint, outcome: 'refused' });
}

export async function chooseCluster(line: ClusterLine, io: CommandContext): Promise<ClusterPlace> {
  const { name, dataDir, isForNodes } = line;
  if (name !== undefined) return { directory: namedDirectory(name, line, io), name };
  if (dataDir !== undefined) return { directory: resolve(io.cwd, dataDir) };
  const ofExec = isForNodes ? execDirectory(io) : undefined;
  return { directory: resolve(io.cwd, ofExec ?? (await unnamedDirectory(line, io))), isOfExec: ofExec !== undefined };
}
