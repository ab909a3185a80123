import { jsonTokens } from '../../../../../common/base/text/json-reader.ts';

export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed';
  readonly text: string;
}

/** Schemas with more lines are shown without a diff. */
const MAX_LINES = 2000;

/** Pretty-prints JSON without parsing it, which would round large numbers. Other input is returned unchanged. */
export function indentJson(text: string): string {
  if (!/^\s*[[{]/.test(text)) return text;
  let depth = 0;
  const line = (): string => `\n${'  '.repeat(depth)}`;
  const tokens = jsonTokens(text);
  return tokens
    .map((token, i) => {
      const next = tokens[i + 1] ?? '';
      if (token === '{' || token === '[') {
        depth++;
        return next === '}' || next === ']' ? token : token + line();
      }
      if (token === '}' || token === ']') {
        depth--;
        const previous = tokens[i - 1];
        return previous === '{' || previous === '[' ? token : line() + token;
      }
      return token === ',' ? token + line() : token === ':' ? ': ' : token;
    })
    .join('');
}

/** A line-based diff. */
export function diffLines(before: string, after: string): readonly DiffLine[] {
  const oldLines = before.split('\n');
  const newLines = after.split('\n');
  if (oldLines.length > MAX_LINES || newLines.length > MAX_LINES)
    return newLines.map((text) => ({ kind: 'same', text }));
  // common[i][j] is the length of the longest common subsequence of the lines from i and from j on.
  const common = Array.from({ length: oldLines.length + 1 }, () => new Uint16Array(newLines.length + 1));
  const lengthAt = (i: number, j: number): number => common[i]?.[j] ?? 0;
  for (let i = oldLines.length - 1; i >= 0; i--) {
    const row = common[i] ?? new Uint16Array(0);
    for (let j = newLines.length - 1; j >= 0; j--) {
      row[j] =
        oldLines[i] === newLines[j] ? lengthAt(i + 1, j + 1) + 1 : Math.max(lengthAt(i + 1, j), lengthAt(i, j + 1));
    }
  }
  const lines: DiffLine[] = [];
  let i = 0;
  let j = 0;
  while (i < oldLines.length || j < newLines.length) {
    if (i < oldLines.length && oldLines[i] === newLines[j]) {
      lines.push({ kind: 'same', text: newLines[j++] ?? '' });
      i++;
    } else if (j >= newLines.length || (i < oldLines.length && lengthAt(i + 1, j) >= lengthAt(i, j + 1))) {
      lines.push({ kind: 'removed', text: oldLines[i++] ?? '' });
    } else lines.push({ kind: 'added', text: newLines[j++] ?? '' });
  }
  return lines;
}

/** Extracts why the registry rejected a schema. Confluent's API has the reasons only inside the error message. */
export function incompatibilityReasons(text: string): readonly string[] {
  const [details = ''] = (text.split(', details: [')[1] ?? text).split(/, \{(?:oldSchema|validateFields)/);
  const problems = details.split('{errorType:').slice(1);
  if (problems.length === 0) return [details];
  return problems.map((problem) => /description:["'](.*?)(?:', additionalInfo:|["']\})/s.exec(problem)?.[1] ?? problem);
}
