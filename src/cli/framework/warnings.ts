/** Warnings and hints on stderr. Each message is printed once per run. */
import { hintText, type Message } from '../../common/base/text/hint.ts';
import type { CommandContext } from './context.ts';

export interface WarningState {
  readonly printed: Set<string>;
  /** Hints for a terminal, collected while the command runs. The key is the text, and the value is undefined once printed. */
  readonly hints: Map<string, Message | undefined>;
}

type Io = Pick<CommandContext, 'stderr' | 'warnings'>;

/** A request for many topics may be denied for each of them. */
const MAX_HINTS = 5;

export function printOnce({ stderr, warnings: { printed } }: Io, line: Message): void {
  if (!printed.has(line.toString())) stderr.write(hintText`${line}\n`);
  printed.add(line.toString());
}

export function warn(io: Io, message: Message): void {
  printOnce(io, hintText`WARNING: ${message}`);
}

/** Queues a hint to print after the command's own message. */
export function deferHint({ warnings: { hints } }: Io, hint: Message): void {
  const text = hint.toString();
  if (!hints.has(text) && hints.size < MAX_HINTS) hints.set(text, hint);
}

export function printDeferredHints({ stderr, warnings: { hints } }: Io): void {
  for (const [text, hint] of hints) {
    if (hint !== undefined) stderr.write(hintText`${hint}\n`);
    hints.set(text, undefined);
  }
}
