/**
 * Finds the variables in a script whose values cannot change what a tool deletes. Where one of them is unset, the script
 * has no gap.
 */
import { toolNameOf } from '../tools.ts';
import { mapChildren, type Node, nameOf, nodesIn, type Script, textOf, type Word } from './tree.ts';

/** No tool of ottla reads these. Without a directory in PATH, a program is missing, which is a gap of its own. */
const UNREAD_VARIABLE = /^(?:(?:KAFKA|JAVA)_(?:(?:HEAP|JMX|LOG4J|JVM_PERFORMANCE)_)?OPTS|(?:CLASS)?PATH)$/;
/** These read no variable unless the script expands it. */
const PLAIN_COMMAND = /^(?:echo|printf|export|set|cd|sleep|true|:)$/;

/** The parts of a word, without their double quotes. */
const partsOf = ({ parts }: Word): Node[] =>
  parts.flatMap((part): Node[] => (part.type === 'DoubleQuoted' ? part.parts : [part]));

/** The variables that stand between spaces in a value, so that each becomes arguments of its own, or none. */
function wholeWordsIn(parts: readonly Node[]): Node[] {
  const isSeparated = (neighbour: Node | undefined, space: RegExp): boolean =>
    neighbour === undefined || space.test(textOf(neighbour) ?? '');
  return parts.filter((_, i) => isSeparated(parts[i - 1], /\s$/) && isSeparated(parts[i + 1], /^\s/));
}

/** The variables in messages: the arguments of `echo` and `printf` whose output neither a pipe nor a file gets. */
function printedIn(node: Node, found: Node[] = []): Node[] {
  const isRedirected =
    'redirections' in node &&
    node.redirections.some(({ target }) => !/^(?:[12]|\/dev\/(?:null|std(?:out|err)))$/.test(textOf(target) ?? ''));
  if (isRedirected || node.type === 'Word' || (node.type === 'Pipeline' && node.commands.length > 1)) return found;
  if (
    node.type === 'SimpleCommand' &&
    /^(?:echo|printf)$/.test(nameOf(node) ?? '') &&
    !textOf(node.args[0])?.startsWith('-v')
  )
    found.push(...node.args.flatMap(partsOf));
  mapChildren(node, (child) => printedIn(child, found));
  return found;
}

type Assigned = readonly [name: string, value: Node[]];

/** The name and the parts of the value of each assignment in a node, also in `export`. `+=` has no name. */
function assignmentsOf(node: Node): Assigned[] {
  if (node.type === 'Assignment') return [[node.append ? '' : node.name, node.value ? partsOf(node.value) : []]];
  if (node.type !== 'SimpleCommand' || nameOf(node) !== 'export') return [];
  return node.args.map(partsOf).map(([first, ...rest]) => {
    const [, name = '', start = ''] = /^(\w+)(?:=|$)(.*)/s.exec(textOf(first) ?? '') ?? [];
    return [name, start === '' ? rest : [{ type: 'Literal', value: start }, ...rest]];
  });
}

/** Also true for `$TOOL`, if each value that the script gives that variable starts with a tool. */
function isToolCall(node: Node, assignments: readonly Assigned[]): boolean {
  const last = node.type === 'SimpleCommand' && node.name ? partsOf(node.name).at(-1) : undefined;
  const values = assignments.filter(([name]) => last?.type === 'ParameterExpansion' && last.parameter === name);
  const programs = values.length > 0 ? values.map(([, [first]]) => first) : [last];
  return programs.every((program) => toolNameOf(textOf(program)?.split(' ')[0] ?? ''));
}

/**
 * - `ignored`: it names the directory of a tool, or goes into a variable that no tool reads
 * - `printed`: only a message gets it
 * - `optional`: it stands for whole arguments of a tool, as in `kafka-configs $CLIENT_CONFIG --alter`
 */
export type Use = 'ignored' | 'printed' | 'optional';

/** True when only the script's expansions read its variables, and a value keeps its words. */
export function isPlainScript(script: Script): boolean {
  const nodes = nodesIn(script);
  const assignments = nodes.flatMap(assignmentsOf);
  const isPlain = (node: Node): boolean => {
    if (node.type === 'SimpleCommand')
      return !node.name || isToolCall(node, assignments) || PLAIN_COMMAND.test(nameOf(node) ?? '');
    if (node.type !== 'ParameterExpansion') return !/^(?:Arith|Cond|HereDoc)/.test(node.type);
    return !node.parameter.includes('[') && node.operation?.type !== 'Indirection';
  };
  return nodes.every(isPlain) && assignments.every(([name]) => name !== '' && name !== 'IFS');
}

/**
 * The use of each such expansion.
 * @param isTraced true when no other text uses the variables of a plain script: an assigned value then has its variable's use
 */
export function unusedValuesIn(script: Script, isTraced: boolean): Map<Node, Use> {
  const nodes = nodesIn(script);
  const assignments = nodes.flatMap(assignmentsOf);
  const uses = new Map<Node, Use>();
  const mark = (parts: readonly Node[], use: Use): void => {
    for (const part of parts)
      if (
        part.type === 'ParameterExpansion' &&
        (part.operation === null || (use === 'ignored' && part.operation.type !== 'ErrorIfUnset'))
      )
        uses.set(part, use);
  };
  mark(printedIn(script), 'printed');
  for (const node of nodes) {
    if (node.type !== 'SimpleCommand' || node.name === null || !isToolCall(node, assignments)) continue;
    if (toolNameOf(textOf(partsOf(node.name).at(-1)) ?? '')) mark(partsOf(node.name), 'ignored');
    for (const { parts } of node.args) if (parts.length === 1) mark(parts, 'optional');
  }
  for (const [name, value] of assignments.reverse()) {
    const later = nodes.flatMap((node) =>
      node.type === 'ParameterExpansion' && node.parameter === name ? [uses.get(node)] : [],
    );
    const isUnread =
      UNREAD_VARIABLE.test(name) &&
      nodes.every(
        (node) =>
          node.type !== 'ParameterExpansion' ||
          node.parameter !== name ||
          /^(?:ignored|printed)$/.test(uses.get(node) ?? '') ||
          assignments.some(([target, parts]) => UNREAD_VARIABLE.test(target) && parts.includes(node)),
      );
    if (isUnread) mark(value, 'ignored');
    else if (!isTraced || later.includes(undefined)) continue;
    else if (later.includes('optional')) mark(wholeWordsIn(value), 'optional');
    else mark(value, later.length > 0 ? 'printed' : 'optional');
  }
  return uses;
}
