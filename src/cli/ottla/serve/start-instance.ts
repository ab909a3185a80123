import { hintText } from '../../../common/base/text/hint.ts';
import { InstanceError } from '../../../instances/error.ts';
import type { BrokerPlan } from '../../../instances/lifecycle/broker-plan.ts';
import { launchUnlessRunning, startBroker } from '../../../instances/lifecycle/start-broker.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { commandName } from '../../../local/cluster/processes/command-name.ts';
import type { CommandContext } from '../../framework/context.ts';
import { ioWith } from '../../framework/context.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { announce, printReady } from './announcement.ts';
/** `ottla serve` with `--name` or `--detach`. Returns the exit code. */
export async function startAsInstance(options: ServeOptions, io: CommandContext): Promise<number> {
  const inForeground = async (
    { options: resolved, context: { cwd } }: BrokerPlan,
    release: () => void,
  ): Promise<number> => {
    if (cwd !== io.cwd) process.chdir(cwd);
    const { serve } = await import('./serve.ts');
    return serve(resolved, ioWith(io, { cwd }), ({ type }) => (type === 'ready' ? release() : undefined));
  };
  const starting = options.detach
    ? startBroker(options, createLifecycleContext(io))
    : launchUnlessRunning(options, createLifecycleContext(io), inForeground);
  const started = await starting.catch((error: unknown) => {
    if (error instanceof InstanceError && error.code === 'CANCELLED') return error.details.exitCode ?? 1;
    throw error;
  });
  if (typeof started === 'number') return started;
  const { name, announcement, isZooKeeper } = started;
  const commandFor = (command: string): string => `${commandName(io.env, io.cwd)} ${command} ${name}`;
  if (!announcement.ready.wasRunning)
    await announce(
      announcement,
      { ...options, isZooKeeper },
      io,
      hintText`Running in the background. To stop it, run: [[${commandFor('stop')}]]. For its log, run: [[${commandFor('logs')}]]`,
    );
  else if (io.output === 'json') io.stdout.write(`${JSON.stringify(announcement.ready)}\n`);
  else printReady(announcement, `broker ${io.terminal.stdout ? announcement.ready.nodeId : `"${name}"`}`, io);
  return 0;
}
