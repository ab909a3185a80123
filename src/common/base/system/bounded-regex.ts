import { createContext, Script } from 'node:vm';

/** The minimum cost of an interrupted match, so that the loop also ends in a CPU-starved process. */
const MIN_TIMEOUT_COST_MS = 100;

let sandbox: { readonly script: Script; readonly context: Record<string, unknown> } | undefined;

/**
 * Runs native regular expressions, which can take exponential time, until a budget of CPU time is spent. The runtime's
 * timeout uses wall-clock time, so on a busy machine a match is retried with the remaining budget.
 */
export class RegexBudget {
  #remainingMs: number;

  constructor(limitMs: number) {
    this.#remainingMs = limitMs;
  }

  /** Undefined when the budget is spent. */
  test(regex: RegExp, text: string): boolean | undefined {
    while (this.#remainingMs > 0) {
      const before = process.cpuUsage();
      const result = testWithTimeout(regex, text, this.#remainingMs);
      this.#remainingMs -= Math.max(
        process.cpuUsage(before).user / 1000,
        result === undefined ? MIN_TIMEOUT_COST_MS : 0,
      );
      if (result !== undefined) return result;
    }
    return undefined;
  }
}

function testWithTimeout(regex: RegExp, text: string, limitMs: number): boolean | undefined {
  sandbox ??= { script: new Script('regex.test(text)'), context: createContext({}) };
  const { script, context } = sandbox;
  Object.assign(context, { regex, text });
  try {
    return script.runInContext(context, { timeout: Math.ceil(limitMs) }) === true;
  } catch {
    return undefined;
  } finally {
    Object.assign(context, { regex: undefined, text: undefined });
  }
}
