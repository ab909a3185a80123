/** Expands `{a,b}` and `{1..9}` in the tree. just-bash cuts long ranges short, and loses the quotes of the word. */
import { MAX_ROUNDS, rejection } from './rejected-forms.ts';
import { literal, outputOf, type Part, type Redirection, type Word, word } from './tree.ts';

type Range = Extract<Extract<Part, { type: 'BraceExpansion' }>['items'][number], { type: 'Range' }>;

const ASSIGNED_LIST = /^\w+=[^{]*\{(?:[^}]*,[^}]*|(?:[-+]?\d+\.\.[-+]?\d+|[a-z]\.\.[a-z])(?:\.\.[-+]?\d+)?)\}/is;

/** Undefined beyond the limit. */
function valuesOf({ start, end, step, startStr = '', endStr = '' }: Range): Part[][] | undefined {
  const [first = 0, last = 0] = [start, end].map((each) => (typeof each === 'string' ? each.charCodeAt(0) : each));
  const by = (Math.abs(step ?? 1) || 1) * (last < first ? -1 : 1);
  const length = Math.floor((last - first) / by) + 1;
  if (length > MAX_ROUNDS || !Number.isSafeInteger(first) || !Number.isSafeInteger(last)) return undefined;
  const width = [startStr, endStr].some((each) => /^-?0\d/.test(each)) ? Math.max(startStr.length, endStr.length) : 0;
  const textOf = (value: number): string =>
    typeof start === 'string'
      ? String.fromCharCode(value)
      : value < 0
        ? `-${String(-value).padStart(width - 1, '0')}`
        : String(value).padStart(width, '0');
  return Array.from({ length }, (_, i) => [{ type: 'Literal', value: textOf(first + i * by) }]);
}

function expanded(parts: readonly Part[]): Part[][] | undefined {
  let words: Part[][] = [[]];
  for (const part of parts) {
    const items =
      part.type === 'BraceExpansion'
        ? part.items.map((item) => (item.type === 'Range' ? valuesOf(item) : expanded(item.word.parts)))
        : [[[part]]];
    const endings = items.flatMap((item) => item ?? []);
    if (items.includes(undefined) || words.length * endings.length > MAX_ROUNDS) return undefined;
    words = words.flatMap((start) => endings.map((ending) => [...start, ...ending]));
  }
  return words;
}

/** @param source the script's text, because the tree does not tell `$a{b,c}` from `${a}{b,c}` */
export function withoutBraces(words: readonly Word[], source: string): Word[] {
  return words.flatMap((each) => {
    const unexpanded = each.parts.map((part) => (part.type === 'Literal' ? part.value : '_')).join('');
    if (ASSIGNED_LIST.test(unexpanded)) return word(outputOf(rejection('braces', unexpanded)));
    const before = each.parts.filter((_, i) => each.parts[i + 1]?.type === 'BraceExpansion');
    if (before.length === 0 && each.parts[0]?.type !== 'BraceExpansion') return each;
    const bare = before
      .map((part) => (part.type === 'ParameterExpansion' ? `$${part.parameter}{` : ''))
      .find((start) => /^\$\D/.test(start) && source.includes(start));
    if (bare) return word(outputOf(rejection('braces', `${bare}…}`)));
    const all = expanded(each.parts)?.filter((parts) =>
      parts.some((part) => part.type !== 'Literal' || part.value !== ''),
    );
    return all?.map((parts) => word(...parts)) ?? word(outputOf(rejection('limit', '1,000,000 words from braces')));
  });
}

function literalParts(part: Part): Part[] {
  if (part.type !== 'BraceExpansion') return [part];
  const items = part.items.map((item): Part[] =>
    item.type === 'Word'
      ? item.word.parts.flatMap(literalParts)
      : literal([item.startStr ?? item.start, item.endStr ?? item.end, item.step ?? []].flat().join('..')).parts,
  );
  return [...items.flatMap((item, i) => [...literal(i === 0 ? '{' : ',').parts, ...item]), ...literal('}').parts];
}

/** bash expands no braces after `<<<`. */
export const withLiteralBraces = (node: Redirection): Redirection =>
  node.operator === '<<<' && node.target.type === 'Word'
    ? { ...node, target: word(...node.target.parts.flatMap(literalParts)) }
    : node;
