import type { LocalInstance } from '../../../instances/instance.ts';
import { instanceLabel, isEphemeral } from '../../../instances/instance.ts';
import { restartInstance } from '../../../instances/lifecycle/start.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { canAsk, chooseInstances, forEachInstance, noInstanceError } from '../../instances/choose-instance.ts';
import { instancesFor, likeliestInstances } from '../../instances/instance-lookup.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { printMovedTarget } from '../../instances/start-notices.ts';
import type { StartedEvent } from '../../instances/started-result.ts';
import { currentInstanceName, startedResult } from '../../instances/started-result.ts';
import { type UnsetFlag, warnOfUnknownVariables, withUnsetVariables } from '../../instances/unset-option.ts';
import { confirmDeletion } from '../../terminal/terminal.ts';

export type RestartOptions = UnsetFlag & { readonly yes?: true };

async function restartOne(
  instance: LocalInstance,
  options: RestartOptions,
  io: CommandContext,
): Promise<CommandResult<StartedEvent>> {
  const { isRunning, nodes } = instance;
  if (isEphemeral(instance) && nodes.every(({ lastStart }) => lastStart)) {
    const warning = `${instanceLabel(instance)} is ephemeral, so a restart deletes its data`;
    if (options.yes) warn(io, warning);
    else if (canAsk(io)) await confirmDeletion(io, `The ${warning}. Restart it?`);
    else throw usageError(warning, 'Confirm with --yes.');
  }
  const context = createLifecycleContext(io);
  warnOfUnknownVariables(instance, options, context);
  const info = await restartInstance(instance, withUnsetVariables(context, options));
  await printMovedTarget(io);
  return startedResult(currentInstanceName(instance, io), isRunning ? 'Restarted' : 'Started', isRunning, io, info);
}

export async function restart(
  names: readonly string[],
  options: RestartOptions,
  io: CommandContext,
): Promise<CommandResult<never>> {
  const all = instancesFor(names, io.env);
  const candidates = likeliestInstances(all);
  const chosen = await chooseInstances(
    { names, all, candidates, question: 'Select an instance to restart', followsSelection: true },
    io,
  );
  if (chosen.length === 0) throw noInstanceError();
  return forEachInstance(chosen, io, (instance) => restartOne(instance, options, io));
}
