import { JavaException } from './errors.ts';

/**
 * Compiles a Java regular expression that must match the entire name. It handles the differences between Java and
 * JavaScript that occur in topic patterns. Throws {@link JavaException} PatternSyntaxException with Java's message.
 */
export function javaRegex(pattern: string): RegExp {
  const { source, flags } = javaScriptSource(pattern);
  try {
    return new RegExp(`^(?:${source})$`, flags);
  } catch {
    throw new JavaException('java.util.regex.PatternSyntaxException', syntaxProblem(pattern));
  }
}

function javaScriptSource(pattern: string): { source: string; flags: string } {
  const quoted = pattern.replace(/\\Q(.*?)(?:\\E|$)/gs, (_, text: string) =>
    text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'),
  );
  const ignoreCase = /^\(\?i\)/.test(quoted);
  return {
    source: quoted.replace(/^\(\?i\)/, '').replace(/([*+?}])\+/g, '$1'),
    flags: ignoreCase ? 'i' : '',
  };
}

/** Java's message: the problem with its index, the pattern, and a caret below the position. */
function syntaxProblem(pattern: string): string {
  const { description, index } = firstProblem(pattern);
  const where = index < 0 ? '' : ` near index ${index}`;
  const caret = index >= 0 && index < pattern.length ? `\n${' '.repeat(index)}^` : '';
  return `${description}${where}\n${pattern}${caret}`;
}

// Finds the first syntax error in a pattern. The fallback is for errors that only one of the two languages reports.
function firstProblem(pattern: string): { description: string; index: number } {
  let depth = 0;
  // The quantifiers that are allowed at this position: any after an atom, `?` or `+` after a quantifier.
  let quantifiers = '';
  for (let i = 0; i < pattern.length; i++) {
    const char = pattern[i] ?? '';
    const isQuantifier = /[*+?]/.test(char);
    if (isQuantifier) {
      if (!quantifiers.includes(char)) return { description: `Dangling meta character '${char}'`, index: i };
    } else if (char === '\\') {
      if (++i === pattern.length) return { description: 'Unescaped trailing backslash', index: i };
    } else if (char === '[') {
      i = endOfClass(pattern, i);
      if (i === pattern.length) return { description: 'Unclosed character class', index: i - 1 };
    } else if (char === '(') {
      depth++;
      if (pattern[i + 1] === '?') i++;
    } else if (char === ')' && --depth < 0) return { description: "Unmatched closing ')'", index: i - 1 };
    if (isQuantifier) quantifiers = quantifiers === '*+?' ? '+?' : '';
    else quantifiers = char === '(' || char === '|' ? '' : '*+?';
  }
  return depth > 0
    ? { description: 'Unclosed group', index: pattern.length }
    : { description: 'Illegal regular expression', index: -1 };
}

/** The index of the `]` that ends the class which begins at `start`; the length of the pattern when there is none. */
function endOfClass(pattern: string, start: number): number {
  for (let i = start + (pattern[start + 1] === '^' ? 3 : 2); i < pattern.length; i++) {
    if (pattern[i] === '\\') i++;
    else if (pattern[i] === ']') return i;
  }
  return pattern.length;
}
