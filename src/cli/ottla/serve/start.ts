import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { checkConflicts } from '../../../instances/options/broker-options.ts';
import type { CommandContext } from '../../framework/context.ts';

/** Chooses the way to start, and returns the exit code. The launcher of `--detach` does not load the broker's code. */
export async function start(options: ServeOptions, io: CommandContext): Promise<number> {
  if (options.launched === true) return (await import('./launched.ts')).serveLaunched(options, io);
  checkConflicts(options);
  if (options.name === undefined && options.detach !== true) return (await import('./serve.ts')).serve(options, io);
  return (await import('./start-instance.ts')).startAsInstance(options, io);
}
