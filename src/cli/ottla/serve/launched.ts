/** The broker's side of a detached start. The launcher is the parent process, which waits for its startup events. */
import { text } from 'node:stream/consumers';
import { parseObject } from '../../../common/base/json-object.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { sendToLauncher as send } from '../../../local/cluster/processes/launch.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { serve } from './serve.ts';

/** Runs the broker with the options that arrive on stdin. They are not on the command line, because they may hold passwords. */
export async function serveLaunched({ logFile }: ServeOptions, io: CommandContext): Promise<number> {
  const options = parseObject(await text(io.stdin));
  if (options === undefined) throw new CommandError('FAILED', 'the launcher exited before it sent the options');
  return serve(
    { ...options, logFile: options['dryRun'] ? undefined : logFile, logTimes: true, launched: true },
    io,
    async (event) => {
      if (event.type === 'ready') {
        await io.stdout.drained();
        const { failure } = io.stdout;
        if (failure) await send({ type: 'message', message: `cannot write the log ${logFile}: ${failure.message}` });
      }
      await send(event);
    },
  );
}
