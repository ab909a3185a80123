/** Warnings and hints on stderr. Each text is printed once per run. */
import type { CommandContext } from './context.ts';

export interface Warnings {
  readonly printed: Set<string>;
  /** Hints for a terminal, collected while the command runs. The value is true once printed. */
  readonly advice: Map<string, boolean>;
}

type Io = Pick<CommandContext, 'stderr' | 'warnings'>;

/** A request for many topics may be denied for each of them. */
const MAX_ADVICE = 5;

export function printOnce({ stderr, warnings: { printed } }: Io, line: string): void {
  if (!printed.has(line)) stderr.write(`${line}\n`);
  printed.add(line);
}

export function warn(io: Io, message: string): void {
  printOnce(io, `WARNING: ${message}`);
}

/** Queues a hint to print after the command's own message. */
export function addAdvice({ warnings: { advice } }: Io, text: string): void {
  if (!advice.has(text) && advice.size < MAX_ADVICE) advice.set(text, false);
}

export function printAdvice({ stderr, warnings: { advice } }: Io): void {
  for (const [text, isPrinted] of advice) {
    if (!isPrinted) stderr.write(`${text}\n`);
    advice.set(text, true);
  }
}
