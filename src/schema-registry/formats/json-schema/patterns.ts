/** JSON Schema patterns use JavaScript's syntax. They come from clients, so they must not block the event loop. */

import type { RE2JS } from 're2js';
import { RegexBudget } from '../../../common/base/system/bounded-regex.ts';
import { loadRe2js } from '../../../common/base/system/dependencies.ts';

/** The time budget, per validated value, for the patterns that RE2 cannot run. */
const MAX_BACKTRACKING_MS = 1000;

const SPACES = '\\t-\\r \\x{a0}\\x{1680}\\x{2000}-\\x{200a}\\x{2028}\\x{2029}\\x{202f}\\x{205f}\\x{3000}\\x{feff}';
const TOKENS = /\\u[\da-fA-F]{4}|\\.|\[\^?\]|\[:|./gsu;
/** Escapes that mean the same in JavaScript and RE2. */
const SHARED_ESCAPE = /^\\(?:[dDwWtnrfvx]|[ -/:-@[-`{-~])$/;

/** Translates to RE2, which runs in linear time. Undefined for a pattern that may mean something else there. */
function toRe2(pattern: string): string | undefined {
  let isInClass = false;
  let result = '';
  for (const [token] of pattern.matchAll(TOKENS)) {
    if (token === '\\s') result += isInClass ? SPACES : `[${SPACES}]`;
    else if (token === '\\S' && !isInClass) result += `[^${SPACES}]`;
    else if (token === '.' && !isInClass) result += '[^\\n\\r\\x{2028}\\x{2029}]';
    else if (/^\\u(?![dD][89a-fA-F])..../.test(token)) result += `\\x{${token.slice(2)}}`;
    else if (token.length === 1 || !/^[\\[]/.test(token) || SHARED_ESCAPE.test(token)) result += token;
    else if (/^\\[bB]$/.test(token) && !isInClass) result += token;
    else return undefined;
    if (token === '[' || token === ']') isInClass = token === '[';
  }
  return result;
}

function compile(pattern: string): RE2JS | RegExp {
  const { RE2JS } = loadRe2js();
  const translated = toRe2(pattern);
  const attempts = [
    () => (translated === undefined ? undefined : RE2JS.compile(translated)),
    // Without the flag, \p{L} would match literally.
    () => new RegExp(pattern, 'u'),
    () => (/\\[pPAZzQh]/.test(pattern) ? undefined : new RegExp(pattern)),
    // Schemas that were written for Java have \A, \z or \p{Alpha}.
    () => RE2JS.compile(pattern),
  ];
  for (const attempt of attempts) {
    try {
      const compiled = attempt();
      if (compiled !== undefined) return compiled;
    } catch {
      // The next engine may know this syntax.
    }
  }
  throw new Error(`The value cannot be checked: ${JSON.stringify(pattern)} is not a pattern that ottla can read`);
}

/** The patterns of one schema. */
export class Patterns {
  readonly #compiled = new Map<string, RE2JS | RegExp>();
  #budget = new RegexBudget(MAX_BACKTRACKING_MS);

  /** Resets the timeout for the next value. */
  resetBudget(): void {
    this.#budget = new RegexBudget(MAX_BACKTRACKING_MS);
  }

  /** Throws Error when the pattern is not valid, or takes too long. */
  matches(pattern: string, text: string): boolean {
    const compiled = this.#compiled.get(pattern) ?? compile(pattern);
    this.#compiled.set(pattern, compiled);
    const result = compiled instanceof RegExp ? this.#budget.test(compiled, text) : compiled.test(text);
    if (result !== undefined) return result;
    throw new Error(`The value cannot be checked: the pattern ${JSON.stringify(pattern)} takes more than a second`);
  }
}
