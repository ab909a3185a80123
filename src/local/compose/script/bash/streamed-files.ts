/**
 * just-bash holds a redirected file in memory, many times over. So `TOOL < A > B` becomes a call of the programs in
 * programs/streaming.ts, if the command turns out to be a Kafka tool: `if CAN_STREAM …; then STREAM '<' A '>' B -- TOOL; else …`.
 */
import { toolNameOf } from '../tools.ts';
import { CAN_STREAM, HOOK_PATH, STREAM, WRAPPER } from './prelude.ts';
import {
  type Command,
  command,
  group,
  literal,
  mapTree,
  nameOf,
  nodesIn,
  type Part,
  type Pipeline,
  quoted,
  type Redirection,
  type Script,
  type SimpleCommand,
  statement,
  type Template,
  textOf,
  type Word,
  word,
} from './tree.ts';

interface File {
  readonly operator: string;
  readonly target: Word;
}

/** False for what must be expanded only once. */
const isRepeatable = (node: Word | Part): boolean =>
  [node, ...nodesIn(node)].every(
    (each) =>
      !/Substitution|Arith/.test(each.type) &&
      !(
        each.type === 'ParameterExpansion' &&
        (each.parameter === 'RANDOM' || each.operation?.type === 'AssignDefault')
      ),
  );

function takeWhile<T>(items: readonly T[], test: (item: T) => boolean): T[] {
  const end = items.findIndex((item) => !test(item));
  return items.slice(0, end < 0 ? undefined : end);
}

/** The start of a word that is known without running a command, such as `/backup/` of `/backup/$(date +%F)`. */
function startOf(target: Word): Word {
  if (isRepeatable(target)) return target;
  const parts = target.parts.flatMap((part): Part[] => (part.type === 'DoubleQuoted' ? part.parts : [part]));
  return quoted(...takeWhile(parts, isRepeatable), { type: 'Literal', value: '?' });
}

const spellingOf = ({ fd, operator }: Redirection): string => `${fd ?? (operator.startsWith('<') ? 0 : 1)}${operator}`;

/** The files of stdin and stdout, and the redirections that stay with the interpreter. */
function split(redirections: readonly Redirection[]): { files: File[]; others: Redirection[] } | undefined {
  const files: File[] = [];
  const others: Redirection[] = [];
  for (const redirection of redirections) {
    const { operator, target, fdVariable } = redirection;
    const spelling = spellingOf(redirection);
    const output = files.find((file) => file.operator !== '<');
    if (fdVariable) return undefined;
    if (spelling === '2>&' && textOf(target) === '1' && output)
      files[files.indexOf(output)] = { ...output, operator: output.operator.replace(/^&?/, '&') };
    else if (/^(?:0<|1&?>>?)$/.test(spelling) && target.type === 'Word') files.push({ operator, target });
    else if (/^(?:0<<[<-]?|2>>?)$/.test(spelling) || (spelling === '2>&' && textOf(target) === '1'))
      others.push(redirection);
    else return undefined;
  }
  const descriptors = [
    ...files.flatMap(({ operator }) => (operator === '<' ? '0' : operator.startsWith('&') ? ['1', '2'] : '1')),
    ...others.map((other) => spellingOf(other)[0]),
  ];
  return files.length > 0 && new Set(descriptors).size === descriptors.length ? { files, others } : undefined;
}

const plain = (...commands: Command[]): Pipeline => ({ type: 'Pipeline', commands, negated: false });

/** `prefix` is `cat FILE |`, as a redirection. */
function streamed(
  node: SimpleCommand,
  original: Pipeline,
  template: Template,
  prefix: Redirection[] = [],
): Command | undefined {
  const name = nameOf(node);
  if (node.name === null || (name !== undefined && !WRAPPER.test(name) && !toolNameOf(name))) return undefined;
  const { files, others = [] } = split([...prefix, ...node.redirections]) ?? {};
  if (files === undefined || files.some(({ target }) => textOf(target)?.startsWith('/dev/'))) return undefined;
  // The test would change these.
  if (
    nodesIn(original).some((each) => each.type === 'ParameterExpansion' && /^(?:[?_]$|PIPESTATUS)/.test(each.parameter))
  )
    return undefined;
  const words = [node.name, ...node.args];
  const call = (program: string, targetOf: (target: Word) => Word, rest: Word[]): SimpleCommand =>
    command(
      HOOK_PATH,
      'run',
      program,
      ...files.flatMap(({ operator, target }) => [operator, targetOf(target)]),
      '--',
      ...rest,
    );
  // A function may have the name of a tool.
  const isFunction = command('declare', '-F', '--', word(...takeWhile(node.name.parts, isRepeatable)));
  const test = statement(call(CAN_STREAM, startOf, takeWhile(words, isRepeatable)));
  const quiet: Redirection = { type: 'Redirection', fd: null, operator: '>', target: literal('/dev/null') };
  test.pipelines.push({ ...plain({ ...isFunction, redirections: [quiet] }), negated: true });
  test.operators.push('&&');
  const holes = {
    TEST: [test],
    STREAMED: [
      statement({ ...call(STREAM, (target) => target, words), assignments: node.assignments, redirections: others }),
    ],
    ORIGINAL: [{ ...statement(node), pipelines: [original] }],
  };
  return group(template('if TEST; then STREAMED; else ORIGINAL; fi', holes));
}

function streamedPipeline(node: Pipeline, template: Template, mayDropCat: boolean): Pipeline {
  const [first, second, ...rest] = node.commands;
  const isCat = first?.type === 'SimpleCommand' && nameOf(first) === 'cat' && first.redirections.length === 0;
  const file = isCat && first.args.length === 1 && !node.pipeStderr?.[0] ? first.args[0] : undefined;
  if (mayDropCat && first && file && second?.type === 'SimpleCommand' && rest.length === 0) {
    const input: Redirection = { type: 'Redirection', fd: null, operator: '<', target: file };
    const both = streamed(second, plain(first, second), template, [input]);
    if (both) return { ...node, commands: [both], pipeStderr: [] };
  }
  const commands = node.commands.map(
    (each) => (each.type === 'SimpleCommand' && streamed(each, plain(each), template)) || each,
  );
  return { ...node, commands };
}

export function withStreamedFiles(tree: Script, template: Template): Script {
  const mayDropCat = !nodesIn(tree).some(
    (node) => 'parameter' in node && String(node.parameter).startsWith('PIPESTATUS'),
  );
  return mapTree(tree, (node) => (node.type === 'Pipeline' ? streamedPipeline(node, template, mayDropCat) : node));
}
