import { safeLine } from '../../../base/text/escape.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { titleOf } from '../../../instances/instance.ts';
import { localInstances } from '../../../instances/instances.ts';
import type { NodeLog } from '../../../instances/lifecycle/status.ts';
import { logFilesOf } from '../../../instances/lifecycle/status.ts';
import type { CommandContext } from '../../framework/context.ts';
import { instanceToRead } from '../../instances/choose-instance.ts';
import { type LogOptions, labelledLogs, printLogs, ShownLog } from '../../instances/follow-logs.ts';

export interface LogLine {
  readonly name: string;
  readonly nodeId: number;
  /** The service of a compose project. */
  readonly service?: string | undefined;
  readonly line: string;
}

function shownLogs({ name, kind }: LocalInstance, all: readonly NodeLog[], { output }: CommandContext): ShownLog[] {
  if (output === 'text') return kind === 'broker' ? all.map(({ path }) => new ShownLog(path)) : labelledLogs(all);
  return all.map(({ path, nodeId, label }) => {
    const service = kind === 'compose' ? label : undefined;
    return new ShownLog(path, (line) => JSON.stringify({ name, nodeId, service, line } satisfies LogLine));
  });
}

export async function logs(names: readonly string[], options: LogOptions, io: CommandContext): Promise<undefined> {
  const instance = await instanceToRead(names, localInstances(io.env), io);
  const found = logFilesOf(instance);
  const ofRunning = instance.isRunning ? '; it prints only where it was started' : '';
  const why = instance.isMissing ? `; its directory is missing: ${safeLine(instance.directory)}` : ofRunning;
  if (found.length === 0) io.stderr.write(`${io.name}: ${titleOf(instance)} has no log${why}\n`);
  else await printLogs(shownLogs(instance, found, io), options, io);
}
