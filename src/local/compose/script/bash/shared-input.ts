/**
 * In just-bash, only `read` consumes the input of a pipe or redirection, and not beyond a subshell. So each such input gets an
 * ID, which its commands carry in a variable, and ottla keeps the position.
 */
import type { Call } from '../call.ts';
import { HOOK_PATH, PLAIN_BUILTINS } from './prelude.ts';
import { reject } from './rejected-forms.ts';
import {
  assignment,
  type Command,
  group,
  literal,
  mapChildren,
  type Node,
  nameOf,
  nodesIn,
  type Part,
  quoted,
  type Redirection,
  type Statement,
  statement,
  type Template,
  textOf,
  variable,
  type Word,
  word,
} from './tree.ts';

export const INPUT_VARIABLE = '__ottla_input';
/** `exec < FILE` appends `OLD=NEW ` to this variable. */
const REPLACED = '__ottla_replaced';

export function inputIdIn(variables: ReadonlyMap<string, string>): string {
  const newIds = new Map(
    variables
      .get(REPLACED)
      ?.split(' ')
      .map((pair) => pair.split('=') as [string, string]),
  );
  const resolved = (id: string): string => (id && newIds.has(id) ? resolved(newIds.get(id) ?? '') : id);
  return resolved(variables.get(INPUT_VARIABLE) ?? '');
}

const RANDOM: Part = { type: 'ParameterExpansion', parameter: 'RANDOM', operation: null };
/** A counter would lose its steps in a subshell. */
const NEW_ID = [1, 2, 3, 4].flatMap(() => [RANDOM, ...literal('.').parts]);

/** The ID of a regular file ends with this, and that of `<&3` with `&3`. */
const FILE_SUFFIX = 'file';

function suffixOf({ redirections }: Command): Part[] {
  const { operator, target } = redirections.findLast(isOfInput) ?? {};
  if (target?.type !== 'Word' || target.parts[0]?.type === 'ProcessSubstitution') return [];
  if (operator === '<&') return [...literal('&').parts, ...target.parts];
  return literal(operator === '<' && !textOf(target)?.startsWith('/dev/') ? FILE_SUFFIX : '').parts;
}

const isOfInput = ({ fd, fdVariable, operator }: Redirection): boolean =>
  !fd && !fdVariable && operator.startsWith('<');
const redirectsInput = ({ redirections }: Command): boolean => redirections.some(isOfInput);
const expands = (node: Node, name: RegExp): boolean =>
  nodesIn(node).some((each) => each.type === 'ParameterExpansion' && name.test(each.parameter));

/** After `exec < FILE`, just-bash gives the file to each command, also in place of a pipe. So the rest of a script becomes a group. */
export function withoutExecInput(statements: readonly Statement[]): Statement[] {
  for (const [i, { pipelines, background }] of statements.slice(0, -1).entries()) {
    const [only, ...others] = pipelines.flatMap(({ commands }) => commands);
    if (only?.type !== 'SimpleCommand' || nameOf(only) !== 'exec' || others.length > 0 || background) continue;
    if (only.args.length === 0 && only.redirections.every((each) => isOfInput(each) && each.operator !== '<&'))
      return [
        ...statements.slice(0, i),
        statement(group(withoutExecInput(statements.slice(i + 1)), only.redirections)),
      ];
  }
  return [...statements];
}

/** True when just-bash has passed the file of another `exec < FILE` to a command that has a different input. */
export const isOverridden = (id: string, variables: ReadonlyMap<string, string>): boolean =>
  variables.has(REPLACED) && !variables.get(REPLACED)?.includes(`=${id} `);

export class InputIds {
  readonly #template: Template;
  readonly #textTools: ReadonlySet<string>;
  #count = 0;

  constructor(template: Template, textTools: ReadonlySet<string>) {
    this.#textTools = textTools;
    this.#template = template;
  }

  /** @param id undefined for the input of the caller */
  rewrite<T extends Node>(parent: T, id: Word | undefined, isInFunction = false): T {
    return mapChildren(parent, (node) => {
      if (node.type === 'Statement') return this.#statement(node, id, isInFunction);
      const isFed = node.type === 'ProcessSubstitution' && node.direction !== 'input';
      return this.rewrite(node, isFed ? literal('') : id, isInFunction);
    });
  }

  /** A compound command has the ID of its own input in a variable, which is set before the statement. */
  #statement(node: Statement, id: Word | undefined, isInFunction: boolean): Statement[] {
    const names: string[] = [];
    const rewritten = (each: Command, i: number): Command => {
      const isNew = i > 0 || redirectsInput(each);
      const suffix = suffixOf(each);
      if (each.type === 'FunctionDef')
        return this.rewrite(each, isNew || redirectsInput(each.body) ? literal('') : undefined, true);
      if (each.type !== 'SimpleCommand') {
        if (!isNew) return this.rewrite(each, id, isInFunction);
        if (expands(node, /^PIPESTATUS/)) return this.rewrite(each, literal(''), isInFunction);
        const name = `${INPUT_VARIABLE}${this.#count++}`;
        names.push(name);
        return this.rewrite(each, word(variable(name), ...suffix), isInFunction);
      }
      const simple = this.rewrite(each, i > 0 ? literal('') : id, isInFunction);
      const name = nameOf(each) ?? '';
      const own = !isNew ? id : name === '__ottla_read' ? literal('') : quoted(...NEW_ID, ...suffix);
      if (own === undefined || each.name === null || PLAIN_BUILTINS.includes(name)) return simple;
      const assignments = [assignment(INPUT_VARIABLE, own)];
      // A program would take an empty file for no redirection, and read the outer input.
      if (redirectsInput(each) && textOf(suffix[0]) !== '&' && (name === HOOK_PATH || this.#textTools.has(name)))
        Object.assign(simple, { name: literal('__ottla_redirected'), args: [each.name, ...simple.args] });
      if (name !== 'exec') return { ...simple, assignments: [...simple.assignments, ...assignments] };
      const pair = quoted(
        ...(id?.parts ?? [variable(INPUT_VARIABLE)]),
        ...literal('=').parts,
        ...own.parts,
        ...literal(' ').parts,
      );
      const noted = {
        ...simple,
        name: null,
        assignments: [{ ...assignment(REPLACED, pair), append: true }],
        redirections: [],
      };
      return isNew ? group([simple, noted].map(statement)) : simple;
    };
    const pipelines = node.pipelines.map((each) => ({ ...each, commands: each.commands.map(rewritten) }));
    if (names.length === 0) return [{ ...node, pipelines }];
    const ids = names.map((name) => `${name}="$RANDOM.$RANDOM.$RANDOM.$RANDOM"`).join(' ');
    const set = `${isInFunction ? 'local ' : ''}${ids}`;
    const text = expands(node, /^\?$/) ? `__ottla_code=$?; ${set}; __ottla_status "$__ottla_code" && :` : set;
    return [...this.#template(text), { ...node, pipelines }];
  }
}

/** How far these programs read depends on their buffers, and on the writer's timing. */
const STOPS_EARLY =
  /^(?:head|od|tail.*\D0|xargs.* -\w*E|sort.* -\w*[cC]|.?grep.* -(?:\w*[qmlL]|-(?:quiet|silent|max|files))|sed.*[qQ]|awk.*(?:exit|nextfile|getline)|jq.*(?:input|halt))/s;

/** Remembers how many bytes of each input are unread. */
export class SharedInputs {
  /** NaN after a program that may have stopped early. */
  readonly #sizes = new Map<string, number>();

  readonly #fileSizes = new Map<string, number>();

  /** Undefined unless the input is a regular file. */
  fileSize({ input: { id, text } }: Call): number | undefined {
    return id.endsWith(FILE_SUFFIX) ? (this.#fileSizes.get(id) ?? text.length) : undefined;
  }

  /** The rest of the input, with one character for each byte. */
  unread({ name, input: { id, text, isWrong }, routes }: Call, reader = name): string {
    if (isWrong) reject('exec', reader);
    const size = this.#sizes.get(id) ?? text.length;
    if (Number.isNaN(size)) reject('input', reader);
    return routes.stdin === 'null' ? '' : text.slice(Math.max(0, text.length - size));
  }

  leave({ input: { id, text }, routes }: Call, size: number): void {
    if (id === '' || text === '' || routes.stdin === 'null') return;
    if (id.endsWith(FILE_SUFFIX) && !this.#sizes.has(id)) this.#fileSizes.set(id, text.length);
    this.#sizes.set(id, size);
  }

  /** Gives a program the rest of its input. */
  take(call: Call): Buffer {
    call.input.isTaken = true;
    const isDrain = call.name === 'cat' && call.routes.stdout === 'null';
    const rest = isDrain ? '' : this.unread(call);
    // GNU's tac reads a file from its start.
    if (call.name === 'tac' && rest.length < (this.fileSize(call) ?? 0)) reject('input', 'tac');
    this.leave(call, rest && STOPS_EARLY.test([call.name, ...call.args].join(' ')) ? Number.NaN : 0);
    return Buffer.from(rest, 'latin1');
  }

  /** In a file, `head` puts the position after its output. A program that fails may stop anywhere. */
  after(call: Call, input: Buffer, { stdout, stderr }: { stdout: Buffer; stderr: string }): void {
    const isHead = call.name === 'head' && call.args.every((arg) => /^(?:-q?[nc]?\d*|\d+|--lines=\d+)$/.test(arg));
    const needsOnlySize = call.name === 'wc' && /^(?:-c|--bytes)(?:,-)?$/.test(call.args.join());
    const isFile = this.fileSize(call) !== undefined;
    if (isHead && isFile) this.leave(call, input.length - stdout.length);
    else if (stderr || (needsOnlySize && isFile)) this.leave(call, Number.NaN);
  }
}

/** The value of an option of `read` or `mapfile`. */
export const optionOf = (args: readonly string[], option: string): string | undefined =>
  new RegExp(`(?:^|\0)-[rse]*${option}\0?([^\0]*)`).exec(args.join('\0'))?.[1];

const CHARACTER = /[\xc2-\xf4][\x80-\xbf]{0,3}|./sy;

/**
 * How many bytes `read` or `mapfile` takes.
 * @param text has one character for each byte
 * @returns also the count with which the `read` of just-bash ends there, because that counts bytes
 */
export function extentOf(args: readonly string[], text: string): { size: number; count?: number } {
  const end = (optionOf(args, 'd') ?? '\n').charAt(0) || '\0';
  const [most, exact, skipped = 0] = ['n', 'N', 's'].map((name) => optionOf(args, name));
  let size = 0;
  if (args[0] !== 'read') {
    for (let i = 0; i < Number(most) + Number(skipped) && size < text.length; i++)
      size = text.indexOf(end, size) + 1 || text.length;
    return { size: Number(most) ? size : text.length };
  }
  const isRaw = optionOf(args, 'r') !== undefined;
  let [rest, count] = [Number(exact ?? most ?? Number.POSITIVE_INFINITY), 0];
  while (rest > 0 && size < text.length) {
    if (exact === undefined && text[size] === end) return { size: size + 1, count: count + 1 };
    const isEscaped = !isRaw && text[size] === '\\';
    CHARACTER.lastIndex = size + Number(isEscaped);
    const character = CHARACTER.exec(text)?.[0] ?? '';
    size += Number(isEscaped) + character.length;
    if (!isEscaped || character !== '\n') [rest, count] = [rest - 1, count + character.length];
  }
  return { size, count: count + Number(rest > 0) };
}
