import { counted } from '../../../base/text/counts.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { runCall } from '../../../control/calls.ts';
import { withLocalSession } from '../../shared/control/local-session.ts';
import { printJson } from '../../shared/json-output.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { WaitCommandOptions } from './command.ts';

/** Waits, and prints what was found. Throws ToolExit. */
export async function wait(options: WaitCommandOptions, io: ToolIo): Promise<void> {
  const { topic, count = 1, group, members, lag, timeout: timeoutMs } = options;
  const [json, text] = await withLocalSession('ottla wait', options, io, async (session) => {
    if (topic !== undefined) {
      const found = await runCall(session, 'records', { topic, count, timeoutMs });
      return [found, `${topic} has ${counted(found.records.length, 'record')}`] as const;
    }
    const found = await runCall(session, 'waitForGroup', { group, members, lag, timeoutMs });
    const read = lag === undefined ? '' : lag === 0 ? ', and has read everything' : `, and a lag of at most ${lag}`;
    return [found, `the group ${group} has ${counted(found.members, 'member')}${read}`] as const;
  });
  if (options.output === 'json') printJson(io, json);
  else io.stdout.write(`${safeLine(text)}\n`);
}
