import { sleep } from '../../common/base/clock.ts';
import { LogReader } from '../../common/base/system/files/log-file.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { readableLine } from '../../local/cluster/processes/log-lines.ts';
import type { CommandContext } from '../framework/context.ts';

const POLL_MS = 100;

/** Tails the log file of one node and formats its lines. */
export class LogTail {
  readonly #reader: LogReader;
  readonly #format: (line: string) => string;

  constructor(path: string, format = (line: string): string => line) {
    this.#reader = new LogReader(path);
    this.#format = format;
  }

  /** The new lines since the last call, at most the last `count` ones. JSON output keeps the ready event as it is. */
  read(count?: number, output: CommandContext['output'] = 'text'): string {
    return this.#reader
      .read(count)
      .map((line) => `${this.#format(output === 'text' ? readableLine(line) : line)}\n`)
      .join('');
  }
}

/** Logs that are printed together. Each line begins with the label of its log. */
export function labelledLogs(logs: readonly { readonly path: string; readonly label: string }[]): LogTail[] {
  const width = Math.max(0, ...logs.map(({ label }) => label.length));
  return logs.map(({ path, label }) => new LogTail(path, (line) => `${safeLine(label).padEnd(width)}  | ${line}`));
}

export interface LogOptions {
  readonly lines?: number | undefined;
  readonly tail?: number | undefined;
  readonly follow?: boolean | undefined;
}

/** Prints the last lines of each log. With `follow` it then prints new lines until Ctrl-C. */
export async function printLogs(
  logs: readonly LogTail[],
  { lines, tail = lines, follow }: LogOptions,
  io: CommandContext,
): Promise<void> {
  for (const log of logs) io.stdout.write(log.read(tail, io.output));
  if (follow !== true) return;
  let isInterrupted = false;
  const unhook = io.onInterrupt(() => {
    isInterrupted = true;
  });
  while (!isInterrupted && !io.stdout.closed) {
    await sleep(io.clock, POLL_MS);
    if (io.stdout.needsDrain) continue;
    for (const log of logs) io.stdout.write(log.read(undefined, io.output));
  }
  unhook();
}
