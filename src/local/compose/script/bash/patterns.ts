/** Spells patterns so that just-bash matches what bash and the GNU tools match. */
import { HOOK_PATH } from './prelude.ts';
import { command, type Node, outputOf, type Word, word } from './tree.ts';

const BRACKETS_OR_ESCAPE = /\[\^?\]?(?:\[:\w+:\]|[^\]])*\]|\\./g;
const EXTENDED: Readonly<Record<string, string>> = { '\\<': '\\b', '\\>': '\\b', '\\d': 'd' };
const BASIC: Readonly<Record<string, string>> = { ...EXTENDED, '\\+': '\\{1,\\}', '\\?': '\\{0,1\\}' };
const SED_PATTERN = /^s?([/|#])(?:\\.|(?!\1).)*/;

/** The arguments of `grep`, `egrep` or `sed`. */
export function withKnownEscapes(name: string, args: readonly string[]): readonly string[] {
  if (args.some((arg) => /^-\w*[FP]|^--(?:fixed|perl)/.test(arg))) return args;
  const escapes = name === 'grep' && !args.some((arg) => /^-\w*E|^--extended/.test(arg)) ? BASIC : EXTENDED;
  const respell = (pattern: string): string => pattern.replaceAll(BRACKETS_OR_ESCAPE, (each) => escapes[each] ?? each);
  return args.map((arg) => (name === 'sed' ? arg.replace(SED_PATTERN, respell) : respell(arg)));
}

const withCarets = ({ parts }: Word): Word =>
  word(
    ...parts.map((part) => (part.type === 'Glob' ? { ...part, pattern: part.pattern.replaceAll('[!', '[^') } : part)),
  );

/** just-bash takes `[!a]` as "! or a", and ignores the quotes in a partly quoted regular expression. */
export function repairPatterns(node: Extract<Node, { type: 'Case' | 'CondBinary' }>): Node {
  if (node.type === 'Case')
    return { ...node, items: node.items.map((item) => ({ ...item, patterns: item.patterns.map(withCarets) })) };
  if (node.operator !== '=~' || node.right.parts.length < 2) return { ...node, right: withCarets(node.right) };
  const parts = node.right.parts.map((part) =>
    part.type.endsWith('Quoted') ? outputOf(command(HOOK_PATH, 'literal', word(part))) : part,
  );
  return { ...node, right: word(...parts) };
}
