/** Spells patterns so that just-bash matches what bash matches. */
import { HOOK_PATH } from './prelude.ts';
import { command, literal, type Node, outputOf, type Part, textOf, type Word, word } from './tree.ts';

const withCarets = ({ parts }: Word): Word =>
  word(
    ...parts.map((part) => (part.type === 'Glob' ? { ...part, pattern: part.pattern.replaceAll('[!', '[^') } : part)),
  );

/** In POSIX the longest alternative wins, and in just-bash the first. */
const longestFirst = (pattern: string): string =>
  pattern.replaceAll(/(?<=\()[\w-]+(?:\|[\w-]+)+(?=\))/g, (names) =>
    names
      .split('|')
      .sort((one, other) => other.length - one.length)
      .join('|'),
  );

const escaped = (part: Part): Part => outputOf(command(HOOK_PATH, 'literal', word(part)));
const mayHaveWildcard = (part: Part): boolean =>
  /Quoted|Escaped/.test(part.type) && /[*?[\\]/.test(textOf(part) ?? '*');

const withQuotes = (pattern: Word): Word =>
  pattern.parts.every((part) => /Quoted|Escaped|Literal/.test(part.type))
    ? pattern
    : word(...pattern.parts.map((part) => (mayHaveWildcard(part) ? escaped(part) : part)));

/** just-bash takes `[!a]` as "! or a", and ignores the quotes in a partly quoted pattern or regular expression. */
export function repairPatterns(node: Extract<Node, { type: 'Case' | 'CondBinary' }>): Node {
  if (node.type === 'Case')
    return {
      ...node,
      items: node.items.map((item) => ({ ...item, patterns: item.patterns.map(withCarets).map(withQuotes) })),
    };
  if (node.operator === '=~' && node.right.parts.every(({ type }) => type === 'Literal'))
    return { ...node, right: literal(longestFirst(textOf(node.right) ?? '')) };
  if (node.operator !== '=~' || node.right.parts.length < 2) return { ...node, right: withCarets(node.right) };
  const parts = node.right.parts.map((part) => (part.type.endsWith('Quoted') ? escaped(part) : part));
  return { ...node, right: word(...parts) };
}
