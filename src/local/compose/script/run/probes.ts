/** Answers the probes that bash/rewriter.ts puts into a script. */
import { isUtf8 } from 'node:buffer';
import { posix } from 'node:path';
import { sleep } from '../../../../common/base/clock.ts';
import type { Interpreter } from '../bash/interpreter.ts';
import { reject } from '../bash/rejected-forms.ts';
import { extentOf, optionOf } from '../bash/shared-input.ts';
import { type Call, isBuffered, type Result, SUCCESS } from '../call.ts';
import { ScriptError } from '../host.ts';
import { FUNCTION_LIBRARY } from '../image.ts';
import type { ScriptRun } from '../programs/script-run.ts';
import { toolNameOf } from '../tools.ts';
import { ABANDONED_WAIT } from '../waits.ts';

/** A busy loop lets signals and timers through after this many probes. */
const PROBES_PER_TURN = 50;

const print = (stdout: Buffer | string = ''): Result => ({ code: 0, stdout });
const answer = (isTrue: boolean): Result => ({ code: isTrue ? 0 : 1 });

/** just-bash would leave only the current function or loop. */
function checkUnbound({ variables, args: [name] }: Call): void {
  if (variables.get('SHELLOPTS')?.includes('nounset')) throw new ScriptError(`${name}: unbound variable`);
}

/** @param isUsed false when the value cannot change what a tool deletes */
function unsetValue(call: Call, run: ScriptRun, isUsed = true): string {
  const [name = ''] = call.args;
  const { gaps } = run.host;
  if (call.variables.has(name) || !/^\w+$/.test(name)) return '';
  const kind = run.isUnknownVariable(name) || run.distrustsUnset ? 'missing' : 'assumed';
  if (kind === 'assumed') checkUnbound(call);
  return isUsed ? gaps.add(`$${name}`, kind) : gaps.mention(`$${name}`, kind);
}

/** After `read`, no field of an unknown line is empty. just-bash also leaves the fields undecoded. */
function afterRead({ variables, args: [code, builtin, ...args] }: Call, { host }: ScriptRun): Result {
  const names = args.filter(
    (name, i) => /^[A-Za-z_]/.test(name) && variables.has(name) && !/^-\w*[dp]$/.test(args[i - 1] ?? ''),
  );
  if (builtin === 'read' && names.length === 0 && optionOf(args, 'a') === undefined) names.push('REPLY');
  const placeholder = host.gaps.addFrom(names.map((name) => variables.get(name)).join());
  for (const name of names) {
    const value = variables.get(name) || (placeholder ?? '');
    const bytes = Buffer.from(value, 'latin1');
    variables.set(name, isUtf8(bytes) && bytes.toString('latin1') === value ? bytes.toString() : value);
  }
  return { code: Number(code) };
}

/** An init script leaves a loop that would never end. Any other fails. */
function mayRepeat({ args: [kind, id = '', ...values], routes }: Call, { host, waits, deadline }: ScriptRun): boolean {
  if (host.isInit && kind === 'endless') waits.onSleep();
  if (host.isInit) return waits.mayRepeat(id, values.join());
  if (deadline !== undefined) return true;
  if (kind === 'endless' && isBuffered(routes.stdout))
    throw new ScriptError(
      'the loop would never end, and a script passes its output on only then; run it outside, and pipe it into ottla compose exec -T',
    );
  const missing = host.gaps.names('missing');
  if (missing.length === 0 || waits.mayRepeat(id, values.join())) return true;
  throw new ScriptError(`the script would wait forever for ${missing.join(', ')}`);
}

/** True when an init script ignores an `exit` or `return` with an error, because ottla may have caused it. */
function goesOnAfter(builtin: string, run: ScriptRun): boolean {
  const { hasMetGap, isInVain, hasRetried } = run.waits;
  if (builtin === 'exit' ? hasMetGap : isInVain) return true;
  if (!hasRetried || run.guess(`${builtin} after retries`, answer(false), true).code !== 0) return false;
  run.host.gaps.add(ABANDONED_WAIT, 'assumed');
  return true;
}

export class Probes {
  readonly #run: ScriptRun;
  readonly #interpreter: Interpreter;
  #count = 0;
  #hasInput = false;
  /** The input of the next `read` or `mapfile`, as Latin-1. */
  #taken = '';
  /** How many placeholders had been used at the start of each condition. */
  readonly #conditionStarts = new Map<string, number>();

  constructor(run: ScriptRun, interpreter: Interpreter) {
    this.#run = run;
    this.#interpreter = interpreter;
  }

  async answer(call: Call): Promise<Result> {
    if (++this.#count % PROBES_PER_TURN === 0) await sleep(this.#run.host.clock, 0);
    const result = await this.#answer(call);
    return { ...result, code: Number(call.variables.get('__ottla_keep') ?? result.code) };
  }

  async #answer(call: Call): Promise<Result> {
    const run = this.#run;
    const { gaps, files, isInit, mayLackVariable } = run.host;
    const last = call.args.at(-1) ?? '';
    const path = posix.resolve(call.cwd, last);
    switch (call.name) {
      case 'unset':
        return print(unsetValue(call, run));
      case 'unused':
        return print(unsetValue(call, run, !/^(?:std|null)/.test(call.variables.get('__ottla_route') ?? '')));
      case 'optional':
        if (!call.variables.has(last)) gaps.add(`$${last}`, mayLackVariable(last) ? 'missing' : 'assumed');
        return SUCCESS;
      case 'placeholder':
        return print(gaps.addFrom(last));
      case 'condition':
        this.#conditionStarts.set(last, gaps.uses.length);
        return SUCCESS;
      case 'decide':
        return this.#decide(call, { code: Number(call.args[1]) });
      case 'pattern':
        return print(this.#decide(call, answer(false)).code === 0 ? '*' : call.args[0]);
      case 'number':
        return print(last || 'empty');
      case 'literal':
        return print(last.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
      case 'unbound':
        checkUnbound(call);
        return SUCCESS;
      case 'unsupported':
        throw new ScriptError(`ottla's bash does not support ${last}`);
      case 'assume':
        gaps.add(last, 'assumed');
        return SUCCESS;
      case 'find': {
        const found = run.pathOf(call, last, false) ?? (toolNameOf(last) && last);
        if (found === undefined) gaps.add(last, 'assumed');
        return found === undefined ? run.guess(`which ${last}`, answer(false), true) : print(found);
      }
      case 'path':
        // The listings of /tmp and of a filled volume count as complete.
        if (
          files.isUnknown(path) &&
          (isInit || !(toolNameOf(path) || posix.dirname(path) === '/tmp' || files.isInFilledVolume(path)))
        )
          gaps.add(path, 'assumed');
        return print(last);
      case 'directory':
        if (/^(?:[-+]|pushd$)/.test(last) || !files.isUnknown(path)) return SUCCESS;
        gaps.add(path, 'assumed');
        files.makeDirectory(path);
        return SUCCESS;
      case 'buffered':
        return print(call.stdin);
      case 'input':
        return this.#takeInput(call);
      case 'taken':
        return print(Buffer.from(this.#taken, 'latin1'));
      case 'read':
        return afterRead(call, run);
      case 'eval':
        return this.#load(call, call.args.join(' '));
      case 'source':
        return this.#load(call, this.#sourcedText(call), call.args);
      case 'fail':
        if (!isInit || !goesOnAfter(last, run)) return SUCCESS;
        // The script goes on, although the check may have been for a required variable.
        run.distrustsUnset = true;
        return answer(false);
      case 'round':
        return answer(mayRepeat(call, run));
      default:
        throw new ScriptError(`unknown probe ${call.name}`);
    }
  }

  #decide({ args: [id = '', ...values] }: Call, usual: Result): Result {
    const { gaps } = this.#run.host;
    gaps.addFrom(values.join());
    const used = gaps.uses.slice(this.#conditionStarts.get(id));
    if (used.length === 0) return usual;
    const assumed = gaps.names('assumed');
    const missing = new Set(used.filter((name) => !assumed.includes(name)));
    for (const name of missing) gaps.add(name, 'missing');
    return this.#run.guess(id, usual, missing.size === 0);
  }

  /** Comes before `read` or `mapfile`. Succeeds when the builtin would take the right input by itself. */
  async #takeInput(call: Call): Promise<Result> {
    const { args, routes, input, variables } = call;
    const { host, inputs } = this.#run;
    const isRead = args[0] === 'read';
    if (!isRead && optionOf(args, '[uC]') !== undefined) reject('option', args.join(' '));
    if (Number(optionOf(args, 'u') ?? 0) !== 0 || (isRead && optionOf(args, 't') === '0')) return SUCCESS;
    let count: number | undefined;
    if (routes.stdin === 'stdin') {
      const prompt = optionOf(args, 'p');
      if (prompt && host.isTerminal) await host.write('stderr', Buffer.from(prompt));
      ({ count, taken: this.#taken } = await this.#run.inputFor(args));
      if (this.#taken === '' && !this.#hasInput) host.gaps.add('the input of read', 'assumed');
      this.#hasInput = true;
    } else {
      const rest = inputs.unread(call, args[0]);
      const extent = extentOf(args, rest);
      inputs.leave(call, rest.length - extent.size);
      if (rest.length === input.text.length && optionOf(args, '[nN]') === undefined) return SUCCESS;
      [count, this.#taken] = [extent.count, rest.slice(0, extent.size)];
    }
    const option = ['N', 'n'].find((name) => isRead && /^\d+$/.test(optionOf(args, name) ?? ''));
    variables.set('__ottla_limit', option ? `-${option}${count}` : '');
    // Without an ID, only just-bash keeps the position.
    variables.set('__ottla_consumed', String(input.id === '' ? this.#taken.length : 0));
    // With `-N`, just-bash keeps the backslashes.
    if (option === 'N' && optionOf(args, 'r') === undefined)
      this.#taken = this.#taken.replaceAll(/\\(?:\n|(.))/gs, '$1');
    return answer(false);
  }

  async #load(call: Call, text: string, argv: readonly string[] = []): Promise<Result> {
    const { tree } = await this.#interpreter.parse(text);
    if (tree === undefined) throw new ScriptError(`${argv[0] ?? 'the text of eval'} has a syntax error`);
    this.#interpreter.rewriter.load(tree, call, argv);
    return SUCCESS;
  }

  #sourcedText(call: Call): string {
    const run = this.#run;
    const [name = ''] = call.args;
    const path = run.pathOf(call, name, true);
    const text = path && run.scriptAt(path);
    if (text !== undefined) return text;
    run.distrustsUnset ||= !FUNCTION_LIBRARY.test(name);
    if (this.#interpreter.rewriter.usesVariables) run.host.gaps.add(name, 'assumed');
    else run.host.warn(`the script runs without ${name}`);
    return String(run.host.isInit || run.host.files.isUnknown(posix.resolve(call.cwd, name)));
  }
}
