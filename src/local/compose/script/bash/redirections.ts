/** Expands the words of redirections as bash does. */
import { PLAIN_BUILTINS } from './prelude.ts';
import { rejection } from './rejected-forms.ts';
import { literal, type Node, nameOf, nodesIn, outputOf, type Part, statement, word } from './tree.ts';

const OTHER_BUILTIN =
  /^(?:echo|printf|read|mapfile|readarray|eval|source|\.|exec|cd|pushd|pwd|builtin|wait|trap|kill)$/;

/** In a pattern, just-bash expands only plain variables, and removes the quotes in `*(…)`. */
const MISREAD_PATTERN = /\\[\\$\n]|`|\$\(|\$\{(?!\w+\})|^.\(.*['"]/s;

const assigns = (node: Node): boolean =>
  node.type === 'ParameterExpansion'
    ? node.operation?.type === 'AssignDefault'
    : node.type === 'ArithmeticExpression' && /\+\+|--|(?:[^=!<>]|<<|>>)=(?!=)/.test(node.originalText ?? '');

/** In a here-document, single quotes and most backslashes stay in the word of `${a:-word}`. */
function asHereText(part: Part): Part {
  if (part.type !== 'ParameterExpansion' || !part.operation || !('word' in part.operation)) return part;
  const parts = part.operation.word?.parts.flatMap((each) => {
    if (each.type === 'Escaped' && !'$`"\\}'.includes(each.value)) return literal(`\\${each.value}`).parts;
    if (each.type !== 'SingleQuoted') return asHereText(each);
    return /[$`"\\]/.test(each.value) ? outputOf(rejection('syntax', each.value)) : literal(`'${each.value}'`).parts;
  });
  return parts ? { ...part, operation: { ...part.operation, word: word(...parts) } } : part;
}

/** just-bash parses a here-document like a word. quotes.ts hides its quotes and patterns, unless it misses the document's end. */
function asHerePart(part: Part): Part | Part[] {
  if (part.type === 'Escaped' && part.value !== '\\') return literal(`\\${part.value}`).parts;
  if (part.type === 'SingleQuoted') return outputOf(rejection('syntax', `$'${part.value}'`));
  if (part.type === 'Glob' && MISREAD_PATTERN.test(part.pattern)) return outputOf(rejection('syntax', part.pattern));
  return asHereText(part);
}

export function repairRedirections(node: Node, functions: ReadonlySet<string>): Node {
  if (!('redirections' in node) || node.redirections.length === 0) return node;
  const redirections = node.redirections.map(({ target, ...rest }) => ({
    ...rest,
    target: target.type === 'Word' ? target : { ...target, content: word(...target.content.parts.flatMap(asHerePart)) },
  }));
  const own = { ...node, redirections };
  const name = nameOf(node) ?? ':';
  // bash expands the redirections of a program in its process, so their assignments do not reach the script.
  const isProgram = !PLAIN_BUILTINS.includes(name) && !OTHER_BUILTIN.test(name) && !functions.has(name);
  if (own.type !== 'SimpleCommand' || !isProgram || !nodesIn(redirections).some(assigns)) return own;
  if (nodesIn([own.args, own.assignments]).some(assigns)) return rejection('redirection', name);
  return { type: 'Subshell', body: [statement(own)], redirections: [] };
}
