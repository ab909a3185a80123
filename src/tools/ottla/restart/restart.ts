import type { LocalInstance } from '../../../instances/instance.ts';
import { isEphemeral, titleOf } from '../../../instances/instance.ts';
import { restartInstance } from '../../../instances/lifecycle/start.ts';
import { syncInstances } from '../../../instances/registry.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { Result } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { chooseInstances, existingOrAll, forEachInstance, noInstanceError } from '../../instances/choose-instance.ts';
import { lifecycleOf } from '../../instances/lifecycle-context.ts';
import type { StartedEvent } from '../../instances/started-result.ts';
import { presentName, startedResult } from '../../instances/started-result.ts';
import { askBeforeDeletion, canAsk } from '../../terminal/terminal.ts';

async function restartOne(instance: LocalInstance, yes: boolean, io: CommandContext): Promise<Result<StartedEvent>> {
  const { isRunning, nodes } = instance;
  if (isEphemeral(instance) && nodes.every(({ lastStart }) => lastStart)) {
    const loss = `${titleOf(instance)} is ephemeral, so a restart deletes its data`;
    if (yes) warn(io, loss);
    else if (canAsk(io) && io.output === 'text') await askBeforeDeletion(io, `The ${loss}. Restart it?`);
    else throw usageError(loss, 'Confirm with --yes.');
  }
  await restartInstance(instance, lifecycleOf(io));
  return startedResult(presentName(instance, io), isRunning ? 'Restarted' : 'Started', isRunning, io);
}

export async function restart(names: readonly string[], yes: boolean, io: CommandContext): Promise<Result<never>> {
  const all = syncInstances(io.env);
  const running = all.filter(({ isRunning }) => isRunning);
  const candidates = running.length > 0 ? running : existingOrAll(all);
  const chosen = await chooseInstances({ names, all, candidates, question: 'Select an instance to restart' }, io);
  if (chosen.length === 0) throw noInstanceError();
  return forEachInstance(chosen, io, (instance) => restartOne(instance, yes, io));
}
