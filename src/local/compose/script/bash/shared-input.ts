/**
 * In just-bash, only `read` consumes the input of a pipe or redirection, and not beyond a subshell. So each such input gets an
 * ID, which its commands carry in a variable, and a command that would get a part of it a second time is rejected.
 */
import { type Call, isBuffered } from '../call.ts';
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
  type Statement,
  statement,
  type Template,
  variable,
  type Word,
  word,
} from './tree.ts';

export const INPUT_VARIABLE = '__ottla_input';

const RANDOM: Part = { type: 'ParameterExpansion', parameter: 'RANDOM', operation: null };
/** A counter would lose its steps in a subshell. */
const NEW_ID = quoted(...[1, 2, 3, 4].flatMap(() => [RANDOM, ...literal('.').parts]));

const redirectsInput = ({ redirections }: Command): boolean =>
  redirections.some(({ fd, fdVariable, operator }) => !fd && !fdVariable && operator.startsWith('<'));
const expands = (node: Node, name: RegExp): boolean =>
  nodesIn(node).some((each) => each.type === 'ParameterExpansion' && name.test(each.parameter));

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
      if (each.type === 'FunctionDef')
        return this.rewrite(each, isNew || redirectsInput(each.body) ? literal('') : undefined, true);
      if (each.type !== 'SimpleCommand') {
        if (!isNew) return this.rewrite(each, id, isInFunction);
        if (expands(node, /^PIPESTATUS/)) return this.rewrite(each, literal(''), isInFunction);
        const name = `${INPUT_VARIABLE}${this.#count++}`;
        names.push(name);
        return this.rewrite(each, word(variable(name)), isInFunction);
      }
      const simple = this.rewrite(each, i > 0 ? literal('') : id, isInFunction);
      const name = nameOf(each) ?? '';
      const own = !isNew ? id : name === HOOK_PATH || name === '__ottla_read' ? literal('') : NEW_ID;
      if (own === undefined || each.name === null || PLAIN_BUILTINS.includes(name)) return simple;
      const assignments = [assignment(INPUT_VARIABLE, own)];
      // A program would take an empty file for no redirection, and read the outer input.
      if (redirectsInput(each) && (name === HOOK_PATH || this.#textTools.has(name)))
        Object.assign(simple, { name: literal('__ottla_redirected'), args: [each.name, ...simple.args] });
      if (name !== 'exec') return { ...simple, assignments: [...simple.assignments, ...assignments] };
      return isNew ? group([simple, { ...simple, name: null, assignments, redirections: [] }].map(statement)) : simple;
    };
    const pipelines = node.pipelines.map((each) => ({ ...each, commands: each.commands.map(rewritten) }));
    if (names.length === 0) return [{ ...node, pipelines }];
    const ids = names.map((name) => `${name}="$RANDOM.$RANDOM.$RANDOM.$RANDOM"`).join(' ');
    const set = `${isInFunction ? 'local ' : ''}${ids}`;
    const text = expands(node, /^\?$/) ? `__ottla_code=$?; ${set}; __ottla_status "$__ottla_code" && :` : set;
    return [...this.#template(text), { ...node, pipelines }];
  }
}

/** Remembers how many bytes of each input are unread. */
export class SharedInputs {
  readonly #sizes = new Map<string, number>();

  /** A program reads all of its input. Where the real one stops early, the rest depends on timing and buffers. */
  take({ name, input: { id, size }, routes }: Call): void {
    if (id === '' || size === 0 || routes.stdin === 'null') return;
    if (size > (this.#sizes.get(id) ?? size)) reject('input', name);
    this.#sizes.set(id, -1);
  }

  /** The call comes after `read` or `mapfile`, so it has what they have left. */
  afterRead({ args, input: { id, size }, routes }: Call): void {
    const [code, builtin = '', ...options] = args;
    if (id === '' || !isBuffered(routes.stdin) || options.some((each) => /^-\w*u|^-\w*[tnN]0$|^0$/.test(each))) return;
    const unread = this.#sizes.get(id) ?? Number.POSITIVE_INFINITY;
    if (size > unread || (size === unread && code === '0' && builtin === 'read')) reject('input', builtin);
    this.#sizes.set(id, size);
  }
}
