import { hintText, type Message } from '../../common/base/text/hint.ts';
import type { CommandContext } from '../framework/context.ts';
import type { CommandError } from '../framework/error.ts';

/** Reports an event on stderr, after the command's name. Unlike a warning, it is printed each time. */
export function printNote(io: CommandContext, text: Message): void {
  io.stderr.write(hintText`${io.name}: ${text}\n`);
}

/** `classifyError`, loaded only after a failure. */
export async function toCommandError(error: unknown): Promise<CommandError> {
  return (await import('../framework/classify-error.ts')).classifyError(error);
}
