/** Makes a script report the unset variables that it expands, the values that it cuts up, and the paths that it tests. */
import { HOOK_PATH } from './prelude.ts';
import {
  assignment,
  command,
  literal,
  mapChildren,
  mapTree,
  type Node,
  nameOf,
  nodesIn,
  outputOf,
  type Part,
  quoted,
  statement,
  textOf,
  variable,
  type Word,
  word,
} from './tree.ts';
import type { Use } from './unused-values.ts';

const SHELL_VARIABLE = /^(?:[0_]|RANDOM|SECONDS|LINENO|E?UID|PPID|FUNCNAME|PIPESTATUS|BASH\w*)$/;
const FILE_TEST = /^-[defhrswxLS]$/;
const EMPTY_TEST = /^-[nz]$/;
const NUMBER_TEST = /^-(?:eq|ne|[lg][te])$/;
const HANDLES_UNSET = /^(?:DefaultValue|AssignDefault|UseAlternative|ErrorIfUnset)$/;

interface Scope {
  /** True for a variable that the container may have, although ottla has no value. */
  readonly isUnknownVariable: (name: string) => boolean;
  /** The expansions of unused-values.ts. */
  readonly unused: ReadonlyMap<Node, Use>;
  /** The arguments of a function are always known. */
  readonly isInFunction?: boolean;
  /** True where the script expects that a variable may be unset. */
  readonly isOptional?: boolean;
  /** True in a command that expands `$?`. */
  readonly keepsStatus?: boolean;
}

const probe = (...words: (Word | string)[]): Part => outputOf(command(HOOK_PATH, ...words));
const testedPath = (path: Word): Word => quoted(probe('path', path));

/** Expands to the placeholder in a variable, or to nothing. */
const placeholderOf = (name: string, ...ifUnset: Part[]): Part =>
  probe('placeholder', quoted(variable(name, ...ifUnset)));

function isProbed(name: string, { isInFunction }: Scope): boolean {
  return /^\w+$/.test(name) && !SHELL_VARIABLE.test(name) && !(isInFunction && /^\d/.test(name));
}

function probedExpansion(node: Extract<Part, { type: 'ParameterExpansion' }>, scope: Scope): Part[] {
  const { parameter: name, operation } = node;
  const array = /^(\w+)\[[^@*]/.exec(name)?.[1];
  // An index with a side effect must be evaluated only once.
  const bound =
    operation === null && /^(?:[1-9]|\w+\[\$?\w+\])$/.test(name) ? variable(name, probe('unbound', name)) : node;
  if (array !== undefined) return isProbed(array, scope) ? [placeholderOf(array), bound] : [node];
  // `${NAME[@]}` also expands a variable of the environment.
  const list = /^(\w+)\[[@*]\]$/.exec(name)?.[1];
  if (list !== undefined && isProbed(list, scope) && scope.isUnknownVariable(list))
    return [probe('optional', list), node];
  // The image sets the variable that `${KAFKA_VERSION:?}` requires.
  if (operation?.type === 'ErrorIfUnset' && isProbed(name, scope) && scope.isUnknownVariable(name))
    return [
      probe('unset', name),
      { ...node, operation: { type: 'UseAlternative', checkEmpty: false, word: word(node) } },
    ];
  if (scope.isOptional || HANDLES_UNSET.test(operation?.type ?? ''))
    return isProbed(name, scope) && scope.isUnknownVariable(name) ? [probe('optional', name), node] : [node];
  if (!isProbed(name, scope)) return operation && /^\d+$/.test(name) ? [placeholderOf(name), node] : [bound];
  if (operation === null) return [variable(name, probe('unset', name))];
  if (operation.type === 'Indirection' && !operation.innerOp) return [probe('unset', quoted(variable(name))), node];
  // Cutting at punctuation keeps a placeholder whole, so only an unset variable needs the costly probe.
  if (
    operation.type === 'PatternRemoval' &&
    !scope.keepsStatus &&
    operation.pattern.parts.some((part) => /^[:,;=|/._ -]+$/.test(textOf(part) ?? ''))
  ) {
    const clauses = [
      {
        condition: [statement(command('test', '!', '-v', name))],
        body: [statement(command(HOOK_PATH, 'unset', name))],
      },
    ];
    return [outputOf({ type: 'If', clauses, elseBody: null, redirections: [] }), node];
  }
  return [placeholderOf(name, probe('unset', name)), node];
}

/** In just-bash, `[ "" -eq 0 ]` is true. In bash it is an error, as for any other text. */
function asNumber(operand: Word, probed: Word): Word {
  const [only, ...others] = nodesIn(operand).slice(1);
  if (operand.parts[0]?.type !== 'DoubleQuoted' || textOf(operand)) return probed;
  const checked = probe('number', probed);
  return only?.type === 'ParameterExpansion' && others.length === 0
    ? quoted({ ...only, operation: { type: 'DefaultValue', checkEmpty: true, word: word(checked) } })
    : quoted(checked);
}

const statusIn = (node: Node) =>
  nodesIn(node).find((each) => each.type === 'ParameterExpansion' && each.parameter === '?');

/** A probe must not change a `$?` after it. */
function keepingStatus<T extends Node>(node: T): T {
  const status = statusIn(node);
  if (status?.type !== 'ParameterExpansion') return node;
  const assignments = [assignment('__ottla_keep', word(status))];
  return mapTree(node, (each) =>
    each.type === 'SimpleCommand' && nameOf(each) === HOOK_PATH
      ? { ...each, assignments: [...each.assignments, ...assignments] }
      : each,
  );
}

export function withValueProbes(node: Node, outer: Scope): Node | Node[] {
  const scope =
    /^(?:SimpleCommand|ConditionalCommand|Case)$/.test(node.type) && statusIn(node)
      ? { ...outer, keepsStatus: true }
      : outer;
  const below = <T extends Node>(parent: T, change?: Partial<Scope>): T =>
    mapChildren(parent, (child) => withValueProbes(child, { ...scope, ...change }));
  const operand = (test: string, value: Word): Word =>
    FILE_TEST.test(test) ? testedPath(below(value)) : below(value, { isOptional: EMPTY_TEST.test(test) });
  switch (node.type) {
    case 'FunctionDef':
      return below(node, { isInFunction: true });
    case 'CommandSubstitution':
      return below(node, { isOptional: false });
    case 'ConditionalCommand':
      return keepingStatus(below(node));
    case 'Case': {
      const probed = below(node);
      return { ...probed, word: keepingStatus(probed.word) };
    }
    case 'CondUnary':
      return { ...node, operand: operand(node.operator, node.operand) };
    case 'SimpleCommand':
      if (nameOf(node) !== '[' && nameOf(node) !== 'test') return keepingStatus(below(node));
      return keepingStatus({
        ...node,
        args: node.args.map((arg, i) =>
          [i - 1, i + 1].some((j) => NUMBER_TEST.test(textOf(node.args[j]) ?? ''))
            ? asNumber(arg, below(arg))
            : operand(textOf(node.args[i - 1]) ?? '', arg),
        ),
      });
    case 'ParameterExpansion': {
      const use = isProbed(node.parameter, scope) ? scope.unused.get(node) : undefined;
      if (use === undefined) return probedExpansion(below(node), scope);
      if (use === 'ignored') return below(node);
      // The caller of a function or a shell may capture what it prints.
      const route = use === 'printed' ? word(variable('__ottla_stdout')) : literal('null');
      const call = {
        ...command(HOOK_PATH, 'unused', node.parameter),
        assignments: [assignment('__ottla_route', route)],
      };
      return variable(node.parameter, outputOf(call));
    }
    default:
      return below(node);
  }
}
