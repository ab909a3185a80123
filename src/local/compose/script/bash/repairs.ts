/** Replaces the forms in which just-bash differs from bash by forms in which it agrees. */
import { shellQuote } from '../call.ts';
import { withLiteralBraces, withoutBraces } from './braces.ts';
import { withOwnComparison } from './comparisons.ts';
import { repairPatterns } from './patterns.ts';
import { FILE_VARIABLE, HOOK_PATH, PLAIN_BUILTINS } from './prelude.ts';
import {
  assignment,
  type Command,
  group,
  literal,
  mapChildren,
  mapTree,
  type Node,
  nameOf,
  nodesIn,
  type Pipeline,
  quoted,
  type Script,
  type SimpleCommand,
  type Statement,
  statement,
  type Template,
  textOf,
  word,
} from './tree.ts';
import { repairReplacement, repairWords, withJoinedLists } from './words.ts';

const ALL_ARGUMENTS = quoted({ type: 'ParameterExpansion', parameter: '@', operation: null });
const DECLARES = /^(?:declare|export|local|readonly|typeset)$/;
const OWN_FILE = /^BASH_SOURCE(?:\[0\])?$/;

export interface RepairContext {
  readonly template: Template;
  /** True when a command substitution inherits `set -e`, as it always does in just-bash. */
  readonly inheritsErrorExit: boolean;
  readonly source: string;
  readonly isTextTool: (name: string) => boolean;
}

/** True when `set -e` could end the script inside the pipeline. */
function hasStatements({ commands }: Pipeline, { isTextTool }: RepairContext): boolean {
  return commands.some((each) => {
    if (each.type !== 'SimpleCommand') return each.type !== 'ConditionalCommand' && each.type !== 'ArithmeticCommand';
    const name = nameOf(each) ?? ':';
    return name !== HOOK_PATH && !isTextTool(name) && !PLAIN_BUILTINS.includes(name);
  });
}

/** `set -e` must not apply inside a function before `&&` or `||`, or after `!`. just-bash knows that only for `if`. */
function withConditions(node: Statement, context: RepairContext): Statement[] {
  const count = node.pipelines.length - (node.pipelines.at(-1)?.negated ? 0 : 1);
  const pipelines = node.pipelines.slice(0, count);
  if (!pipelines.some((each) => hasStatements(each, context))) return [node];
  const text = 'if TEST; then __ottla_code=0; else __ottla_code=$?; fi; __ottla_status "$__ottla_code" && :';
  const TEST = [{ ...node, pipelines, operators: node.operators.slice(0, count - 1) }];
  const last = node.pipelines[count];
  return context
    .template(text, { TEST })
    .map((each, i) =>
      i === 1 && last
        ? { ...each, pipelines: each.pipelines.with(1, last), operators: node.operators.slice(-1) }
        : each,
    );
}

/**
 * After a failed `a && b`, `set -e` spares an enclosing loop, but not the call of an enclosing function, subshell or
 * substitution. just-bash has it the other way round.
 */
function withErrorExit(node: Statement, context: RepairContext): Statement {
  const last = node.pipelines.at(-1);
  const [only, ...others] = last?.commands ?? [];
  if (last === undefined || only === undefined || others.length > 0 || last.negated) return node;
  const isLoop = /^(?:While|Until|CStyleFor)$/.test(only.type);
  const isCall =
    /^(?:SimpleCommand|Subshell)$/.test(only.type) &&
    nameOf(only) !== 'exec' &&
    (hasStatements(last, context) ||
      nodesIn(only).some((each) => each.type === 'Statement' && each.operators.length > 0));
  if (!isLoop && !isCall) return node;
  const body = context
    .template(isLoop ? ': && :' : ': || __ottla_status $?')
    .map((each) => ({ ...each, pipelines: each.pipelines.with(0, last) }));
  return { ...node, pipelines: [...node.pipelines.slice(0, -1), ...statement(group(body)).pipelines] };
}

/** In `A=new command $A`, the argument has the old value. */
function withOldValues(node: SimpleCommand): SimpleCommand {
  const assignments = [...node.assignments];
  const { args } = mapTree({ args: node.args }, (part) => {
    if (part.type !== 'ParameterExpansion' || node.assignments.every(({ name }) => name !== part.parameter))
      return part;
    const parameter = `__ottla_old${assignments.length}`;
    assignments.unshift(assignment(parameter, word(part)));
    return { ...part, parameter, operation: null };
  });
  return { ...node, args, assignments };
}

/** True for a `cat` that only passes its input on. It would keep the next command from streaming. */
function isPlainCat(node: Command): boolean {
  return (
    node.type === 'SimpleCommand' &&
    nameOf(node) === 'cat' &&
    node.redirections.length === 0 &&
    node.args.every((arg) => /^(?:-|\/dev\/stdin)$/.test(textOf(arg) ?? ''))
  );
}

function repairPipeline(node: Pipeline): Pipeline {
  // These would not get the input of the pipe.
  const commands = node.commands.map((each, i) =>
    i > 0 && /^(?:If|For|CStyleFor|Case)$/.test(each.type) ? group([statement(each)]) : each,
  );
  const [first, second] = commands;
  return first && second?.type === 'SimpleCommand' && nameOf(second) !== '__ottla_read' && isPlainCat(first)
    ? { ...node, commands: commands.slice(1), pipeStderr: node.pipeStderr?.slice(1) ?? [] }
    : { ...node, commands };
}

export function repair(node: Node, context: RepairContext): Node | Node[] {
  if ('redirections' in node)
    node.redirections = node.redirections
      .filter(({ fd, operator, target }) => fd || !/^<(?:\/dev\/stdin|&0)$/.test(operator + textOf(target)))
      .map(withLiteralBraces)
      .map(({ target, ...rest }) => ({
        ...rest,
        target:
          target.type === 'Word' ? withJoinedLists(target) : { ...target, content: withJoinedLists(target.content) },
      }));
  switch (node.type) {
    case 'SimpleCommand':
      // The arguments of these are assignments, which are not split.
      if (DECLARES.test(nameOf(node) ?? ''))
        node.args = withoutBraces(node.args, context.source).map((arg) =>
          /^\w+\+?=/.test(textOf(arg.parts[0]) ?? '') ? withJoinedLists(arg) : arg,
        );
      // Only the effects of these count, and just-bash may skip an unquoted `${a:=b}`.
      else if (nameOf(node) === ':') node.args = node.args.map(({ parts }) => quoted(...parts));
      else node.args = repairWords(node.args, context.source);
      return withOwnComparison(node.assignments.length > 0 ? withOldValues(node) : node);
    case 'For':
      return { ...node, words: repairWords(node.words ?? [ALL_ARGUMENTS], context.source) };
    case 'Assignment':
      return {
        ...node,
        value: node.value && withJoinedLists(node.value),
        array: node.array && repairWords(node.array, context.source, true),
      };
    case 'Case':
    case 'CondBinary':
      return repairPatterns(node);
    case 'Pipeline':
      return repairPipeline(node);
    case 'Statement': {
      const BODY = withConditions(withErrorExit({ ...node, background: false }, context), context);
      // A job runs to its end at once, but neither its `exit` nor its failure ends the script.
      return node.background
        ? context.template(
            `(__ottla_is_job=1; BODY) </dev/null && :; __ottla_code=$?; __ottla_job=$((\${__ottla_job-0} + 1)); __ottla_codes[$__ottla_job]=$__ottla_code`,
            { BODY },
          )
        : BODY;
    }
    case 'CommandSubstitution': {
      if (context.inheritsErrorExit) return node;
      const BODY = node.body.statements;
      // The probes have no line, and do not fail.
      if (nodesIn(BODY).every(({ line }) => line === undefined)) return node;
      if (BODY.length < 2 && !BODY[0]?.pipelines.some((each) => hasStatements(each, context))) return node;
      const statements = context.template(': && (set +e; BODY)', { BODY });
      return { ...node, body: { ...node.body, statements } };
    }
    case 'ParameterExpansion': {
      if (OWN_FILE.test(node.parameter)) return { ...node, parameter: FILE_VARIABLE };
      if (node.parameter === '!') return { ...node, parameter: '__ottla_job' };
      if (node.operation?.type === 'ErrorIfUnset') {
        const given = node.operation.word?.parts ?? [];
        const start = literal(`${node.parameter}: ${textOf(word(...given)) === '' ? 'parameter null or not set' : ''}`);
        return { ...node, operation: { ...node.operation, word: word(...start.parts, ...given) } };
      }
      return repairReplacement(node);
    }
    default:
      return node;
  }
}

/** A sourced file becomes a function if it needs one for its arguments or for `return`. */
export function asSourced(tree: Script, [file = '', ...args]: readonly string[], template: Template): Script {
  const named = mapTree(tree, (node) =>
    node.type === 'ParameterExpansion' && OWN_FILE.test(node.parameter)
      ? { ...node, parameter: `${FILE_VARIABLE}_sourced` }
      : node,
  );
  let hasReturn = false;
  const withGlobals = (node: Node): Node => {
    if (node.type !== 'SimpleCommand') return node.type === 'FunctionDef' ? node : mapChildren(node, withGlobals);
    hasReturn ||= nameOf(node) === 'return';
    return nameOf(node) === 'declare' ? { ...node, args: [literal('-g'), ...node.args] } : node;
  };
  const holes = { BODY: named.statements, GLOBAL: mapChildren(named, withGlobals).statements };
  const call = `__ottla_source() { :; GLOBAL; }; __ottla_source ${args.map(shellQuote).join(' ') || '"$@"'}`;
  const text = `${FILE_VARIABLE}_sourced=${shellQuote(file)}; ${hasReturn || args.length > 0 ? call : 'BODY'}`;
  return { ...tree, statements: template(text, holes) };
}
