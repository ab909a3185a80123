/** Advice for a person at a terminal. A client finds it while the tool works, and it is printed after the tool's own message. */
import type { ToolIo, ToolOutput } from '../tool.ts';

/** The advice of each running tool, by its stderr; true when the text has been printed. */
const ADVICE = new WeakMap<ToolOutput, Map<string, boolean>>();
/** A request for many topics may be refused for each of them. */
const MAX_TEXTS = 5;

export function addAdvice({ stderr }: ToolIo, text: string): void {
  const texts = ADVICE.get(stderr) ?? new Map<string, boolean>();
  if (!texts.has(text) && texts.size < MAX_TEXTS) ADVICE.set(stderr, texts.set(text, false));
}

/** Prints the advice that has not been printed yet. */
export function printAdvice({ stderr }: ToolIo): void {
  const texts = ADVICE.get(stderr);
  for (const [text, isPrinted] of texts ?? []) {
    if (!isPrinted) stderr.write(`${text}\n`);
    texts?.set(text, true);
  }
}
