/** Warnings and hints on stderr. Each message is printed once per run. */
import type { CommandContext } from './context.ts';

export interface WarningState {
  readonly printed: Set<string>;
  /** Hints for a terminal, collected while the command runs. The value is true once printed. */
  readonly hints: Map<string, boolean>;
}

type Io = Pick<CommandContext, 'stderr' | 'warnings'>;

/** A request for many topics may be denied for each of them. */
const MAX_HINTS = 5;

export function printOnce({ stderr, warnings: { printed } }: Io, line: string): void {
  if (!printed.has(line)) stderr.write(`${line}\n`);
  printed.add(line);
}

export function warn(io: Io, message: string): void {
  printOnce(io, `WARNING: ${message}`);
}

/** Queues a hint to print after the command's own message. */
export function deferHint({ warnings: { hints } }: Io, text: string): void {
  if (!hints.has(text) && hints.size < MAX_HINTS) hints.set(text, false);
}

export function printDeferredHints({ stderr, warnings: { hints } }: Io): void {
  for (const [text, isPrinted] of hints) {
    if (!isPrinted) stderr.write(`${text}\n`);
    hints.set(text, true);
  }
}
