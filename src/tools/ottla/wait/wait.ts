import { counted } from '../../../base/text/counts.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { runCall } from '../../../control/calls.ts';
import { withLocalSession } from '../../shared/control/local-session.ts';
import { sendCall } from '../../shared/control/send-call.ts';
import { printJson } from '../../shared/json-output.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { WaitCommandOptions } from './command.ts';

async function waitForFault(options: WaitCommandOptions, io: ToolIo): Promise<readonly [object, string]> {
  const { fault: id, hits = 1, timeout: timeoutMs } = options;
  const found = await sendCall('ottla wait', 'waitForHits', { id, hits, timeoutMs }, options, io);
  return [found, `fault ${id} has ${counted(found.hits, 'hit')}`];
}

function waitByProtocol(options: WaitCommandOptions, io: ToolIo): Promise<readonly [object, string]> {
  const { topic, count = 1, group, members, lag, timeout: timeoutMs } = options;
  return withLocalSession('ottla wait', options, io, async (session) => {
    if (topic !== undefined) {
      const found = await runCall(session, 'records', { topic, count, timeoutMs });
      return [found, `${topic} has ${counted(found.records.length, 'record')}`] as const;
    }
    const found = await runCall(session, 'waitForGroup', { group, members, lag, timeoutMs });
    const read = lag === undefined ? '' : lag === 0 ? ', and has read everything' : `, and a lag of at most ${lag}`;
    return [found, `the group ${group} has ${counted(found.members, 'member')}${read}`] as const;
  });
}

/** Waits, and prints what was found. Throws ToolExit. */
export async function wait(options: WaitCommandOptions, io: ToolIo): Promise<void> {
  const [json, text] = await (options.fault === undefined ? waitByProtocol : waitForFault)(options, io);
  if (options.output === 'json') printJson(io, json);
  else io.stdout.write(`${safeLine(text)}\n`);
}
