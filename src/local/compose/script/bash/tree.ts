/** Reads and builds the syntax trees of just-bash. */
import type { Bash } from 'just-bash/browser';

export type Script = ReturnType<Bash['transform']>['ast'];
export type Statement = Script['statements'][number];
export type Pipeline = Statement['pipelines'][number];
export type Command = Pipeline['commands'][number];
export type SimpleCommand = Extract<Command, { type: 'SimpleCommand' }>;
type Group = Extract<Command, { type: 'Group' }>;
export type Redirection = SimpleCommand['redirections'][number];
export type Assignment = SimpleCommand['assignments'][number];
export type Word = SimpleCommand['args'][number];
export type Part = Word['parts'][number];
type Condition = Extract<Command, { type: 'ConditionalCommand' }>['expression'];
export type ArithmeticExpression = Extract<Part, { type: 'ArithmeticExpansion' }>['expression'];
export type Arithmetic = ArithmeticExpression['expression'];
export type Node =
  Script | Statement | Pipeline | Command | Assignment | Word | Part | Condition | ArithmeticExpression | Arithmetic;

/** Parses shell code. Each command in capitals is replaced by the statements of that name. */
export type Template = (text: string, holes?: Readonly<Record<string, Statement[]>>) => Statement[];

/** Replaces each child of a node. In a list, it may become several. */
export function mapChildren<T extends object>(parent: T, map: (node: Node) => Node | Node[]): T {
  const mapValue = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.flatMap(mapValue);
    return 'type' in value ? map(value as Node) : mapChildren(value, map);
  };
  const copy = { ...parent } as Record<string, unknown>;
  for (const key in copy) copy[key] = mapValue(copy[key]);
  return copy as T;
}

/** Replaces all nodes below `root`, children first. */
export function mapTree<T extends object>(root: T, map: (node: Node) => Node | Node[]): T {
  return mapChildren(root, (node) => map(mapTree(node, map)));
}

export function nodesIn(root: object, nodes: Node[] = []): Node[] {
  for (const value of Object.values(root)) {
    if (typeof value !== 'object' || value === null) continue;
    if ('type' in value) nodes.push(value);
    nodesIn(value, nodes);
  }
  return nodes;
}

/** The text of a word without expansions. */
export function textOf(node: Node | Redirection['target'] | null | undefined): string | undefined {
  if (node?.type === 'Literal' || node?.type === 'SingleQuoted' || node?.type === 'Escaped') return node.value;
  if (node?.type === 'Glob' && node.pattern === '[') return '[';
  // An item of `{a,b}` also has the type `Word`.
  if (!node || !('parts' in node) || node.type === 'ArithConcat') return undefined;
  const texts = node.parts.map(textOf);
  return texts.includes(undefined) ? undefined : texts.join('');
}

export const nameOf = (node: Node | undefined): string | undefined =>
  node?.type === 'SimpleCommand' ? textOf(node.name) : undefined;

export const word = (...parts: Part[]): Word => ({ type: 'Word', parts });
export const literal = (value: string): Word => word({ type: 'Literal', value });
export const quoted = (...parts: Part[]): Word => word({ type: 'DoubleQuoted', parts });
export const group = (body: Statement[], redirections: Redirection[] = []): Group => ({
  type: 'Group',
  body,
  redirections,
});

/** `${parameter-fallback}` */
export function variable(parameter: string, ...fallback: Part[]): Part {
  return {
    type: 'ParameterExpansion',
    parameter,
    operation: { type: 'DefaultValue', checkEmpty: false, word: word(...fallback) },
  };
}

export function assignment(name: string, value: Word): Assignment {
  return { type: 'Assignment', name, value, append: false, array: null };
}

export function command(name: string, ...words: (Word | string)[]): SimpleCommand {
  const args = words.map((each) => (typeof each === 'string' ? literal(each) : each));
  return { type: 'SimpleCommand', name: literal(name), args, assignments: [], redirections: [] };
}

export function statement(only: Command): Statement {
  return {
    type: 'Statement',
    pipelines: [{ type: 'Pipeline', commands: [only], negated: false }],
    operators: [],
    background: false,
  };
}

/** `$(only)` */
export function outputOf(only: Command): Part {
  return { type: 'CommandSubstitution', legacy: false, body: { type: 'Script', statements: [statement(only)] } };
}
