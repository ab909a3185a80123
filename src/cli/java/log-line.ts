import { logDate } from '../../common/base/java/log-date.ts';
import { safeText } from '../../common/base/text/escape.ts';
import type { CommandContext } from '../framework/context.ts';

/** Logs an ERROR that the tool also prints itself. At a terminal the log line is left out, so that nobody reads it twice. */
export function logErrorUnlessTerminal(io: CommandContext, message: string, logger: string): void {
  if (!io.terminal.stderr) logLine(io, 'ERROR', message, logger);
}

/**
 * Formats a line like Kafka's scripts do: `[date] LEVEL message (logger)`.
 * @param logger the full name of the logging class
 */
export function logText(io: CommandContext, level: 'WARN' | 'ERROR', message: string, logger: string): string {
  // A stack trace has several lines, but no name in it may begin a line that looks like an entry.
  const text = safeText(message).replaceAll(/\n(?!Caused by: |\s|$)/g, '\\n');
  return `[${logDate(io.clock.nowMs())}] ${level} ${text} (${logger})\n`;
}

export function logLine(io: CommandContext, level: 'WARN' | 'ERROR', message: string, logger: string): void {
  io.stderr.write(logText(io, level, message, logger));
}
