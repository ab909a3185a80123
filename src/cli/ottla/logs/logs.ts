import { safeLine } from '../../../common/base/text/escape.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { instanceLabel } from '../../../instances/instance.ts';
import type { NodeLog } from '../../../instances/lifecycle/status.ts';
import { logFilesOf } from '../../../instances/lifecycle/status.ts';
import type { CommandContext } from '../../framework/context.ts';
import { chooseInstanceToInspect } from '../../instances/choose-instance.ts';
import { type LogOptions, LogTail, labelledLogs, printLogs } from '../../instances/follow-logs.ts';

export interface LogLine {
  readonly name: string;
  readonly nodeId: number;
  /** The service of a compose project. */
  readonly service?: string | undefined;
  readonly line: string;
}

function logReaders({ name, kind }: LocalInstance, all: readonly NodeLog[], { output }: CommandContext): LogTail[] {
  if (output === 'text') return kind === 'broker' ? all.map(({ path }) => new LogTail(path)) : labelledLogs(all);
  return all.map(({ path, nodeId, label }) => {
    const service = kind === 'compose' ? label : undefined;
    return new LogTail(path, (line) => JSON.stringify({ name, nodeId, service, line } satisfies LogLine));
  });
}

export async function logs(names: readonly string[], options: LogOptions, io: CommandContext): Promise<undefined> {
  const instance = await chooseInstanceToInspect(names, io);
  const logFiles = logFilesOf(instance);
  const runningNote = instance.isRunning ? '; it prints only where it was started' : '';
  const reason = instance.isMissing ? `; its directory is missing: ${safeLine(instance.directory)}` : runningNote;
  if (logFiles.length === 0) io.stderr.write(`${io.name}: ${instanceLabel(instance)} has no log${reason}\n`);
  else await printLogs(logReaders(instance, logFiles, io), options, io);
}
