/** The only module that loads just-bash. It gets no network, and no files but those of the container. */

import { isUtf8 } from 'node:buffer';
import {
  Bash,
  type CommandName,
  type ExecResult,
  getCommandNames,
  type IFileSystem,
  type ResolvedCommandContext,
} from 'just-bash/browser';
import { messageOf } from '../../../../common/base/errors.ts';
import { MAX_BUFFER_BYTES } from '../../container/container-files.ts';
import { type Call, type Result, shellQuote, type Variables, withCommand } from '../call.ts';
import { placeholderIn } from '../gaps.ts';
import { ScriptError } from '../host.ts';
import { comparison } from './comparisons.ts';
import { disguiseDeclarations } from './declared-arrays.ts';
import { disguiseArithmetic, restoreArithmetic } from './double-parentheses.ts';
import { FILE_VARIABLE, HOOK, PRIVATE_PREFIX, withoutOwnTraces } from './prelude.ts';
import { disguiseText, respelled } from './quotes.ts';
import { MAX_ROUNDS, reject } from './rejected-forms.ts';
import { Rewriter } from './rewriter.ts';
import { asSubstituted, routesIn, routeVariables } from './routes.ts';
import { INPUT_VARIABLE, inputIdIn, isOverridden } from './shared-input.ts';
import type { Script } from './tree.ts';

export type InterpreterFiles = IFileSystem;

/** The build leaves out the package of `html-to-markdown`. */
export const TEXT_TOOLS = getCommandNames().filter((name) => name !== 'html-to-markdown');
/** How many lines at the end of a script are searched for the start of a syntax error. */
const MAX_BROKEN_LINES = 50;
const MAX_INIT_COMMANDS = 100_000;
const LIMIT = /^(?:bash: )?(.*(?:limit exceeded|too many|maximum .* exceeded).*)/im;

interface InterpreterOptions {
  readonly files: InterpreterFiles;
  readonly env: Variables;
  readonly cwd: string;
  readonly isInit: boolean;
  readonly isUnknownVariable: (name: string) => boolean;
  /** Runs every command that is neither a builtin nor a function. */
  readonly run: (call: Call) => Promise<Result>;
  /** Answers the probes that the rewriter has put into the script. */
  readonly probe: (call: Call) => Promise<Result>;
}

interface Parsed {
  readonly tree: Script | undefined;
  readonly stderr: string;
  readonly text: string;
}

/** The advice in these texts is for programmers who embed just-bash. */
const withoutAdvice = (text: string): string => text.replaceAll(/, increase executionLimits\S*/g, '');

/** `read -a` and `mapfile` leave the bytes of each item undecoded. The words are the keys, then the items. */
async function decodeItems(
  [code, array = '', ...words]: readonly string[],
  context: ResolvedCommandContext,
): Promise<Result> {
  // A former value without an index would stay.
  context.env.delete(array);
  for (const [i, item] of words.slice(words.length / 2).entries()) {
    const bytes = Buffer.from(item, 'latin1');
    if (/[\x80-\xff]/.test(item) && isUtf8(bytes) && bytes.toString('latin1') === item)
      await context.assignShellVariable?.(array, bytes.toString(), words[i]);
  }
  return { code: Number(code) };
}

const disguised = (script: string): string => disguiseArithmetic(disguiseDeclarations(disguiseText(script)));

/** just-bash rejects at some of its limits, and when a redirection cannot write. */
async function resultOf(running: Promise<ExecResult>): Promise<Result> {
  const { exitCode, stdout, stderr, stdoutKind, stdoutEncoding } = await running.catch((cause: unknown) => {
    throw new ScriptError(withoutAdvice(messageOf(cause)), { cause });
  });
  // It would only end the innermost shell.
  const limit = exitCode === 126 ? LIMIT.exec(withoutAdvice(stderr))?.[1] : undefined;
  if (limit !== undefined) reject('limit', limit);
  const isBytes = stdoutKind === undefined ? stdoutEncoding === 'binary' : stdoutKind === 'bytes';
  return {
    code: exitCode,
    stdout: isBytes ? Buffer.from(stdout, 'latin1') : stdout,
    stderr: withoutOwnTraces(withoutAdvice(stderr)),
  };
}

function execResultOf({ code: exitCode, stdout = '', stderr = '' }: Result): ExecResult {
  return typeof stdout === 'string' || isUtf8(stdout)
    ? { exitCode, stderr, stdout: stdout.toString(), stdoutKind: 'text' }
    : { exitCode, stderr, stdout: stdout.toString('latin1'), stdoutKind: 'bytes', stdoutEncoding: 'binary' };
}

export class Interpreter {
  readonly rewriter: Rewriter;
  readonly #bash: Bash;
  /** The package exports its parser only through the plugins of an instance. */
  readonly #parser = new Bash({ commands: [], defenseInDepth: false });
  #shellCount = 0;

  constructor({ files, env, cwd, isInit, isUnknownVariable, run, probe }: InterpreterOptions) {
    const parse = (text: string): Script => this.#parser.transform(text).metadata['tree'] as Script;
    this.#parser.registerTransformPlugin({
      name: 'parse',
      transform: ({ ast }) => ({ ast: { ...ast, statements: [] }, metadata: { tree: restoreArithmetic(ast) } }),
    });
    this.rewriter = new Rewriter(parse, new Set(TEXT_TOOLS), isUnknownVariable, isInit);
    const execute = async (name: string, args: string[], context: ResolvedCommandContext): Promise<ExecResult> => {
      const isProbe = name === HOOK && args[0] !== 'run';
      const words = name === HOOK ? args.slice(isProbe ? 0 : 1) : [name, ...args];
      const call = this.#callOf(words, context);
      const result = isProbe
        ? await this.#answer(call, context, probe)
        : asSubstituted(await run(call), call.variables);
      // A descriptor, as in `cat <&3`, advances by this. After `exec < FILE`, bash/shared-input.ts keeps the position.
      const isConsumed = call.input.isTaken && call.input.id.includes('&');
      return { ...execResultOf(result), internalStdinConsumed: isConsumed ? call.input.text.length : 0 };
    };
    this.#bash = new Bash({
      fs: files,
      env,
      cwd,
      commands: TEXT_TOOLS as CommandName[],
      customCommands: [HOOK, ...TEXT_TOOLS].map((name) => ({ name, execute: execute.bind(undefined, name) })),
      // It would patch the globals of this process.
      defenseInDepth: false,
      executionLimits: {
        maxCommandCount: isInit ? MAX_INIT_COMMANDS : Number.POSITIVE_INFINITY,
        maxExecutionTimeMs: Number.POSITIVE_INFINITY,
        maxStringLength: MAX_BUFFER_BYTES,
        maxLoopIterations: MAX_ROUNDS,
      },
    });
    this.#bash.registerTransformPlugin({
      name: 'rewrite',
      transform: ({ ast }) => ({ ast: this.rewriter.shell(restoreArithmetic(ast)) }),
    });
  }

  run(command: readonly string[], signal: AbortSignal): Promise<Result> {
    const env = routeVariables({ stdin: 'stdin', stdout: 'stdout', stderr: 'stderr' });
    return resultOf(this.#bash.exec(command.map(shellQuote).join(' '), { env, signal, rawScript: true }));
  }

  /** The tree is undefined after a syntax error. `text` is the spelling that just-bash understands. */
  async parse(script: string): Promise<Parsed> {
    const parsed = await this.#parse(script);
    const text = parsed.tree ? undefined : respelled(script);
    if (text === undefined) return parsed;
    const second = await this.#parse(text);
    if (second.tree) return second;
    if (second.stderr.includes('unexpected EOF while looking')) reject('syntax', second.stderr.trim());
    return parsed;
  }

  /** Unlike `transform`, this keeps the indentation of continued lines. */
  async #parse(text: string): Promise<Parsed> {
    const { metadata, stderr } = await this.#parser.exec(text.trim() ? disguised(text) : ':', {
      rawScript: true,
    });
    return { tree: metadata?.['tree'] as Script | undefined, stderr, text };
  }

  /** Answers the probes that need nothing of the container. */
  async #answer(call: Call, context: ResolvedCommandContext, probe: InterpreterOptions['probe']): Promise<Result> {
    if (call.name === 'decode') return decodeItems(call.args, context);
    if (call.name === 'compare')
      return comparison(call.args) ?? call.shell(call, `builtin ${call.args.map(shellQuote).join(' ')}`, []);
    if (call.name === 'items' || call.name === 'fields') return this.rewriter.fields.answer(call);
    if (call.name !== 'calculate') return probe(call);
    const placeholder = placeholderIn(call.args.join());
    if (placeholder) await probe(withCommand(call, ['placeholder', call.args.join()]));
    const result = this.rewriter.calculations.answer(call, placeholder);
    return typeof result === 'string' ? probe(withCommand(call, ['unsupported', result])) : result;
  }

  /** bash runs the lines before a syntax error. */
  async #untilSyntaxError(script: string): Promise<string> {
    const { tree, stderr, text } = await this.parse(script);
    if (tree !== undefined) return text;
    const failure = `printf %s ${shellQuote(stderr)} >&2; builtin exit 2`;
    const lines = script.split('\n');
    for (let count = 1; count <= MAX_BROKEN_LINES; count++) {
      const start = lines.slice(0, -count).join('\n');
      if (!/(?:[\\|]|&&)\s*$/.test(start) && (await this.#parse(start)).tree) return `${start}\n${failure}`;
    }
    return failure;
  }

  #callOf([name = '', ...args]: readonly string[], context: ResolvedCommandContext): Call {
    const { cwd, env: variables, exportedEnv = {}, origCommand, exec } = context;
    const routes = routesIn(variables);
    const id = inputIdIn(variables);
    // At the end of a descriptor, just-bash passes the outer input.
    const isAtEnd = context.fileDescriptors?.get(Number(id.split('&')[1])) === '';
    const isWrong = isOverridden(id, variables) && context.fileDescriptors?.get(0) === String(context.stdin);
    const shell: Call['shell'] = async (call, script, [file = 'bash', ...argv]) => {
      if (exec === undefined) throw new Error('just-bash cannot start a shell');
      const names = Object.keys(call.env).filter((each) => /^[A-Za-z_]\w*$/.test(each));
      const start = `export PATH ${names.join(' ')}; set -- ${argv.map(shellQuote).join(' ')}; `;
      const own = { 0: file, [FILE_VARIABLE]: file, IFS: ' \t\n', OPTIND: '1', OSTYPE: 'linux-gnu', PWD: cwd };
      const env = {
        PATH: '/usr/bin',
        ...call.env,
        ...own,
        ...routeVariables(call.routes),
        [INPUT_VARIABLE]: call.input.id || `shell${this.#shellCount++}`,
      };
      const stdin = call.stdin.toString('latin1');
      const options = { cwd, env, replaceEnv: true, rawScript: true, stdin, stdinKind: 'bytes' } as const;
      return resultOf(exec(start + disguised(await this.#untilSyntaxError(script)), options));
    };
    return {
      name,
      args,
      cwd,
      variables,
      routes,
      shell,
      input: { id, text: isAtEnd ? '' : String(context.stdin), isWrong },
      env: Object.fromEntries(Object.entries(exportedEnv).filter(([each]) => !each.startsWith(PRIVATE_PREFIX))),
      get stdin() {
        return Buffer.from(routes.stdin === 'null' ? '' : String(context.stdin), 'latin1');
      },
      readFile: async (path) => Buffer.from(await context.fs.readFileBuffer(path)),
      original: origCommand && ((given) => resultOf(origCommand([...given]))),
    };
  }
}
