/** Makes each word expand to the fields that it has in bash, or rejects it. */
import type { Result } from '../call.ts';
import { withoutBraces } from './braces.ts';
import { HOOK_PATH } from './prelude.ts';
import { describeForm, rejection } from './rejected-forms.ts';
import {
  command,
  literal,
  type Node,
  nameOf,
  nodesIn,
  outputOf,
  type Part,
  quoted,
  type SimpleCommand,
  statement,
  textOf,
  variable,
  type Word,
  word,
} from './tree.ts';

const inQuotes = ({ parts }: Word): Part[] => parts.flatMap((part) => (part.type === 'DoubleQuoted' ? part.parts : []));

const quotedLists = (node: Word) =>
  inQuotes(node)
    .filter((part) => part.type === 'ParameterExpansion')
    .filter(({ parameter, operation }) =>
      operation?.type === 'ArrayKeys' ? !operation.star : /@\]?$/.test(parameter) && operation?.type !== 'Length',
    );

const isChanged = (part: Part): boolean =>
  part.type === 'ParameterExpansion' &&
  /[@*]\]?$/.test(part.parameter) &&
  !/^(?:Length|Default|UseAlt|$)/.test(part.operation?.type ?? '');

/** In an assignment or a here-document, just-bash would apply the pattern of `${list[@]%a}` to the joined items. */
export const withJoinedLists = ({ parts }: { parts: Part[] }): Word =>
  word(
    ...parts.map((part): Part => {
      if (part.type === 'DoubleQuoted') return { ...part, parts: withJoinedLists(part).parts };
      const hasPattern = part.type === 'ParameterExpansion' && part.operation?.type.startsWith('Pattern');
      return hasPattern && isChanged(part) ? outputOf(command('echo', quoted(part))) : part;
    }),
  );

/** True for a word in which just-bash would join the items of a list, such as `"-${!a[@]}"` or `"$@-$@"`. */
function joinsList(node: Word): boolean {
  const lists = quotedLists(node);
  const isAlone = node.parts.length === 1 && inQuotes(node).length === 1;
  return (
    lists.length > 1 ||
    lists.some(({ operation }) => operation !== null && (!isAlone || operation.type === 'CaseModification')) ||
    (node.parts.filter((part) => !isProbe(part)).length > 1 && node.parts.some(isChanged))
  );
}

/** bash splits the whole value of `${a:=b "$c"}`, and just-bash not the quoted part. */
const assignsMixedValue = (part: Part): boolean =>
  part.type === 'ParameterExpansion' &&
  part.operation?.type === 'AssignDefault' &&
  part.operation.word.parts.length > 1 &&
  part.operation.word.parts.some(({ type }) => type.endsWith('Quoted'));

/** In `${a:="b c"}`, the quotes do not keep bash from splitting the value. */
function withSplitDefault(part: Part): Part {
  if (part.type !== 'ParameterExpansion' || part.operation?.type !== 'AssignDefault') return part;
  const parts = part.operation.word.parts.flatMap((each) =>
    each.type === 'DoubleQuoted' ? each.parts : each.type === 'SingleQuoted' ? literal(each.value).parts : each,
  );
  return { ...part, operation: { ...part.operation, word: word(...parts) } };
}

const runsCommand = (node: Part): boolean =>
  nodesIn(node).some(
    (each) => each.type === 'SimpleCommand' && (nameOf(each) !== HOOK_PATH || textOf(each.args[0]) === 'run'),
  );

/** just-bash drops `$a"$b"` when it is empty. The check expands the word again, but for its commands. */
function withEmptyCheck(node: Word): Word {
  const parts = node.parts.flatMap((part) => (part.type === 'DoubleQuoted' ? part.parts : part));
  const mayBeDropped =
    node.parts.some(({ type }) => type.endsWith('Quoted')) &&
    node.parts.some(
      (part) => part.type === 'ParameterExpansion' || (part.type === 'CommandSubstitution' && runsCommand(part)),
    ) &&
    !parts.some((part) => textOf(part)) &&
    quotedLists(node).length === 0;
  if (!mayBeDropped) return node;
  const last = parts.findLast(runsCommand);
  if (last === undefined) return word(rejectedIfEmpty(node, rejection('fields', '$a"$b"')), ...node.parts);
  if (last.type !== 'CommandSubstitution' || nodesIn(node).some((each) => textOf(each) === 'calculate')) return node;
  const others = quoted(...parts.filter((part) => !runsCommand(part)));
  const checked = (part: Part): Part => {
    if (part.type === 'DoubleQuoted') return { ...part, parts: part.parts.map(checked) };
    return part === last ? outputOf(command(HOOK_PATH, 'edges', 'empty', quoted(part), others)) : part;
  };
  return word(...node.parts.map(checked));
}

function rejectedIfEmpty(operand: Word, rejecting: SimpleCommand): Part {
  const expression = { type: 'CondUnary', operator: '-z', operand } as const;
  const condition = [statement({ type: 'ConditionalCommand', expression, redirections: [] })];
  return outputOf({
    type: 'If',
    clauses: [{ condition, body: [statement(rejecting)] }],
    elseBody: null,
    redirections: [],
  });
}

const isProbe = (part: Part): boolean =>
  part.type === 'CommandSubstitution'
    ? nodesIn(part).every((each) => each.line === undefined) ||
      nameOf(part.body.statements[0]?.pipelines[0]?.commands[0]) === HOOK_PATH
    : part.type === 'ParameterExpansion' && part.parameter === '#';

/** just-bash does not split `a$b` at a blank that begins `$b`, nor `$a$b` at one that ends `$a`. A probe checks these values. */
function withEdgeChecks(node: Word): Word {
  const own = node.parts.filter((part) => !isProbe(part) || nodesIn(part).some((each) => textOf(each) === 'empty'));
  const isSplit = (part: Part | undefined): boolean =>
    /^(?:ParameterExpansion|CommandSubstitution)$/.test(part?.type ?? '');
  const checked = (part: Part): Part => {
    const i = own.indexOf(part);
    const edges = `${i > 0 ? 'start' : ''}${isSplit(own[i + 1]) ? 'end' : ''}`;
    if (i < 0 || own.length < 2 || !isSplit(part)) return part;
    if (part.type === 'ParameterExpansion') {
      const { parameter, operation } = part;
      const texts =
        operation && 'word' in operation
          ? (operation.word?.parts ?? []).filter(({ type }) => type.endsWith('Quoted'))
          : [];
      if (operation?.type === 'AssignDefault' && texts.some((each) => textOf(each)?.includes(' ')))
        return outputOf(rejection('fields', parameter));
      // These would lose their effect, their quotes or their items in the probe.
      if (
        /^(?:AssignDefault|ErrorIfUnset)$/.test(operation?.type ?? '') ||
        texts.length > 0 ||
        !/^\w+(?:\[\w+\])?$/.test(parameter)
      )
        return part;
    }
    return edges ? outputOf(command(HOOK_PATH, 'edges', literal(edges), quoted(part))) : part;
  };
  return word(...node.parts.map(checked));
}

/** Answers the probe `edges`. A text describes a rejected form. */
export function checkEdges([edges = '', value = '', others]: readonly string[], separators = ' \t\n'): Result | string {
  if (edges === 'empty') return value || others ? { code: 0, stdout: value } : describeForm('fields', '$(a)"$b"');
  const ends = [
    /start|blank/.test(edges) && value.at(0),
    (edges.includes('end') || value.endsWith('\n')) && value.at(-1),
  ];
  if (edges === 'blank' && separators === ' \t\n')
    return { code: 0, stdout: /^[ \t\n]+[^ \t\n]/.test(value) ? ' ' : '' };
  const isBlank = ends.some((end) => end && /\s/.test(end) && separators.includes(end));
  return isBlank
    ? describeForm('fields', 'as in a$b, where $b begins with a blank')
    : { code: 0, stdout: edges === 'blank' ? '' : value };
}

/** Since bash 5.2, `&` stands for the match. just-bash also finds no `*` in an empty value. */
export function withReplacementCheck(node: Extract<Node, { type: 'ParameterExpansion' }>): Part[] {
  const { operation } = node;
  if (operation?.type !== 'PatternReplacement') return [node];
  const [only, ...others] = operation.pattern.parts;
  const matchesAll =
    others.length === 0 && (only?.type === 'Glob' ? only.pattern : only?.type === 'Literal' && only.value) === '*';
  const rejecting = rejection('replacement', node.parameter);
  if (
    operation.replacement?.parts.some((part) =>
      part.type === 'Glob' ? part.pattern.includes('&') : part.type === 'Literal' && part.value.includes('&'),
    )
  )
    return [outputOf(rejecting)];
  return matchesAll && /^\w+$/.test(node.parameter)
    ? [rejectedIfEmpty(quoted(variable(node.parameter)), rejecting), node]
    : [node];
}

/** `echo a$b` prints a blank where one begins `$b`, and joins the other fields anyway. */
function withLeadingBlank(node: Word): Word | undefined {
  const own = node.parts.filter((part) => !isProbe(part));
  const last = node.parts.at(-1);
  if (last?.type !== 'ParameterExpansion' || !/^\w+$/.test(last.parameter) || own.length !== 2 || !textOf(own[0]))
    return undefined;
  if (last.operation !== null && !(last.operation.type === 'DefaultValue' && last.operation.word.parts.every(isProbe)))
    return undefined;
  const blank = outputOf(command(HOOK_PATH, 'edges', 'blank', quoted(variable(last.parameter))));
  return word(...node.parts.slice(0, -1), ...quoted(blank).parts, last);
}

/** @param isJoined true when the command joins its words anyway */
export function repairWords(words: readonly Word[], source: string, isJoined = false): Word[] {
  // A probe would change it.
  const usesStatus = words.some((each) =>
    [...each.parts, ...inQuotes(each)].some((part) => 'parameter' in part && part.parameter === '?'),
  );
  return withoutBraces(words, source).map((each) => {
    if (!isJoined && joinsList(each)) return word(outputOf(rejection('lists', '[@]')));
    if (each.parts.some(assignsMixedValue)) return word(outputOf(rejection('fields', ':=')));
    const checked =
      usesStatus || each.parts.length < 2
        ? each
        : ((isJoined ? withLeadingBlank(each) : undefined) ?? withEdgeChecks(withEmptyCheck(each)));
    return word(...checked.parts.map(withSplitDefault));
  });
}
