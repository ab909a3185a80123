import type { Logger } from '../../../base/logger.ts';
import { safeLine } from '../../../base/text/escape.ts';
import type { ToolIo } from '../../shared/tool.ts';

/** Adds the info and debug messages to a logger, each line with its time (`--verbose`). They report the actions of clients. */
export function withAllLevels(logger: Logger, io: ToolIo): Logger {
  const line = (message: string): void => {
    io.stderr.write(`ottla: ${new Date(io.clock.nowMs()).toTimeString().slice(0, 8)} ${safeLine(message)}\n`);
  };
  return { ...logger, info: line, debug: line };
}
