/**
 * Finds the variables in a script whose values cannot change what a tool deletes. Where one of them is unset, the script
 * has no gap.
 */
import { toolNameOf } from '../tools.ts';
import { mapChildren, type Node, nameOf, nodesIn, type Script, textOf, type Word } from './tree.ts';

/** No tool of ottla reads these. Without a directory in PATH, a program is missing, which is a gap of its own. */
const UNREAD_VARIABLE = /^(?:(?:KAFKA|JAVA)_(?:(?:HEAP|JMX|LOG4J|JVM_PERFORMANCE)_)?OPTS|(?:CLASS)?PATH)$/;
/** These read no variable unless the script expands it. */
const PLAIN_COMMAND = /^(?:echo|export|set|cd|sleep|true|:)$/;

/** The parts of a word, without their double quotes. */
const partsOf = ({ parts }: Word): Node[] =>
  parts.flatMap((part): Node[] => (part.type === 'DoubleQuoted' ? part.parts : [part]));

const isToolCall = (node: Node): boolean =>
  node.type === 'SimpleCommand' &&
  node.name !== null &&
  toolNameOf(textOf(partsOf(node.name).at(-1)) ?? '') !== undefined;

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

/** The name and the parts of the value of each assignment in a node, also in `export`. */
function assignmentsOf(node: Node): Assigned[] {
  if (node.type === 'Assignment') return node.value && !node.append ? [[node.name, partsOf(node.value)]] : [];
  if (node.type !== 'SimpleCommand' || nameOf(node) !== 'export') return [];
  return node.args.map(partsOf).map(([first, ...rest]) => {
    const [, name = '', start = ''] = /^(\w+)=(.*)$/s.exec(textOf(first) ?? '') ?? [];
    return [name, start === '' ? rest : [{ type: 'Literal', value: start }, ...rest]];
  });
}

/**
 * - `ignored`: it names the directory of a tool, or goes into a variable that no tool reads
 * - `printed`: only a message gets it
 * - `optional`: it stands for whole arguments of a tool, as in `kafka-configs $CLIENT_CONFIG --alter`
 */
export type Use = 'ignored' | 'printed' | 'optional';

/** True when only the script's expansions read its variables. */
function isPlainScript(nodes: readonly Node[]): boolean {
  return nodes.every((node) => {
    if (node.type === 'SimpleCommand') return !node.name || isToolCall(node) || PLAIN_COMMAND.test(nameOf(node) ?? '');
    return node.type === 'ParameterExpansion' ? node.operation === null : !/^(?:Arith|Cond|HereDoc)/.test(node.type);
  });
}

/**
 * The use of each such expansion. In a plain script, a value that is assigned to a variable has that variable's use.
 * @param isWhole false for the text of `eval` or `source`, whose variables another script may use
 */
export function unusedValuesIn(script: Script, isWhole: boolean): Map<Node, Use> {
  const nodes = nodesIn(script);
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
    if (node.type !== 'SimpleCommand' || node.name === null || !isToolCall(node)) continue;
    mark(partsOf(node.name), 'ignored');
    for (const { parts } of node.args) if (parts.length === 1) mark(parts, 'optional');
  }
  const isTraced = isWhole && isPlainScript(nodes);
  for (const [name, value] of nodes.flatMap(assignmentsOf).reverse()) {
    const later = nodes.flatMap((node) =>
      node.type === 'ParameterExpansion' && node.parameter === name ? [uses.get(node)] : [],
    );
    if (UNREAD_VARIABLE.test(name)) mark(value, 'ignored');
    else if (isTraced && /^(?!IFS$|KAFKA_|OTTLA_)\w/.test(name) && !later.includes(undefined))
      mark(
        later.includes('optional') ? wholeWordsIn(value) : value,
        later.includes('printed') ? 'printed' : 'optional',
      );
  }
  return uses;
}
