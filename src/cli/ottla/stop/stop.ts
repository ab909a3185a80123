import { hintText } from '../../../common/base/text/hint.ts';
import { hasDied, markAsStopped } from '../../../instances/down-clusters.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { instanceLabel } from '../../../instances/instance.ts';
import { stopInstance } from '../../../instances/lifecycle/stop.ts';
import { syncInstances } from '../../../instances/registry.ts';
import { ClusterError } from '../../../local/cluster/layout.ts';
import { KILLED_TEXT } from '../../../local/cluster/processes/termination.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { chooseInstances, forEachInstance } from '../../instances/choose-instance.ts';
import { instancesFor } from '../../instances/instance-lookup.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { stoppedText } from '../../instances/stopped-text.ts';

export interface StoppedEvent {
  readonly event: 'stopped';
  /** Null when nothing was running and no name was given. */
  readonly name: string | null;
  readonly kind: LocalInstance['kind'] | null;
  readonly wasRunning: boolean;
}

async function stopOne(instance: LocalInstance, io: CommandContext): Promise<CommandResult<StoppedEvent>> {
  const { name, kind, isRunning } = instance;
  if (hasDied(instance))
    io.stderr.write(`The ${instanceLabel(instance)} had died, and counts as stopped from now on.\n`);
  if (!(await stopInstance(instance, createLifecycleContext(io))))
    throw new ClusterError(`${instanceLabel(instance)} ${KILLED_TEXT}`);
  return { json: { event: 'stopped', name, kind, wasRunning: isRunning }, text: stoppedText(instance) };
}

export async function stop(
  names: readonly string[],
  isAll: boolean,
  io: CommandContext,
): Promise<CommandResult<StoppedEvent>> {
  if (isAll && names.length > 0) throw usageError('--all cannot be used with a name');
  const all = isAll ? syncInstances(io.env) : instancesFor(names, io.env);
  const candidates = all.filter(({ isRunning }) => isRunning);
  const chosen = isAll
    ? candidates
    : await chooseInstances(
        { names, all, candidates, question: 'Select an instance to stop', followsSelection: true },
        io,
      );
  // The user wants nothing to run, so an instance that has died leaves no doubt about the target.
  if (isAll || chosen.length === 0)
    for (const { isRunning, nodes } of all) if (!isRunning) nodes.forEach(markAsStopped);
  const [running] = names.length === 0 && !chosen.some(({ isRunning }) => isRunning) ? candidates : [];
  if (running !== undefined)
    io.stderr.write(
      hintText`The ${instanceLabel(running)} keeps running. To stop it: [[ottla stop ${running.name}]]\n`,
    );
  if (chosen.length > 0) return forEachInstance(chosen, io, stopOne);
  return { json: { event: 'stopped', name: null, kind: null, wasRunning: false }, text: 'No instance is running.' };
}
