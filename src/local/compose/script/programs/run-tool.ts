/** Connects a text tool to the streams and files of a script. */
import { posix } from 'node:path';
import { createContext, Script } from 'node:vm';
import { attempt } from '../../../../common/base/errors.ts';
import { MAX_BUFFER_BYTES } from '../../container/container-files.ts';
import { reject } from '../bash/rejected-forms.ts';
import { type Call, type Result, withInput } from '../call.ts';
import { placeholderIn } from '../gaps.ts';
import type { ScriptRun } from './script-run.ts';
import { decode, encode, type Io, type Tool, ToolError } from './text/tool.ts';

const MAX_RUN_MS = 60_000;
const CONTEXT = createContext();
const CALL = new Script('work()');

/** Interrupts a tool that has to wait. */
class Pending extends Error {
  readonly result: Promise<unknown>;

  constructor(result: Promise<unknown>) {
    super('pending');
    this.result = result;
  }
}

/** Only `node:vm` can end an endless filter of jq, or a regular expression that backtracks. */
function withLimits(name: string, work: () => number): number {
  try {
    return CALL.runInContext(Object.assign(CONTEXT, { work }), { timeout: MAX_RUN_MS, breakOnSigint: name === 'jq' });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') reject('limit', `60 seconds for ${name}`);
    if (code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') reject('limit', `${name} was interrupted`);
    if (error instanceof RangeError || (error as Error).name === 'RuntimeError')
      reject('limit', `the memory of ${name}`);
    throw error;
  } finally {
    CONTEXT['work'] = undefined;
  }
}

/** The words of a program that reads the environment. Any of them may name a variable. */
function variablesReadBy({ name, args, env }: Call): string[] {
  const words: string[] = name === 'awk' || name === 'jq' ? (args.join().match(/\w+/g) ?? []) : [];
  return words.some((word) => /^(?:ENVIRON|ENV|env)$/.test(word))
    ? words.filter((word) => Object.hasOwn(env, word))
    : [];
}

/**
 * The tools are synchronous. When one has to wait for stdin, a write or a command, it starts again afterwards, and gets the
 * recorded results of all that it has done so far.
 */
export async function runTool(tool: Tool, call: Call, run: ScriptRun): Promise<Result> {
  const { name, cwd, env, routes } = call;
  const { files, gaps, clock } = run.host;
  const { touched } = run;
  for (const variable of variablesReadBy(call)) touched.placeholder ??= gaps.addFrom(env[variable] ?? '');
  const unknownInput = (): string | undefined => touched.placeholder ?? placeholderIn(call.args.join());
  const results: unknown[] = [];
  let [step, stdout, stderr, hasReadInput] = [0, '', '', false];
  let input: Buffer | undefined;
  const once = <T>(effect: () => T | Promise<T>): T => {
    if (step === results.length) {
      const result = effect();
      if (result instanceof Promise) throw new Pending(result);
      results.push(result);
    }
    return results[step++] as T;
  };
  const textOf = (bytes: Buffer): string => {
    touched.placeholder ??= gaps.addFrom(bytes);
    return decode(bytes);
  };
  const readInput = (): string | Promise<string> => {
    if (hasReadInput) return '';
    hasReadInput = true;
    if (routes.stdin === 'stdin') return run.input(call).then(textOf);
    input = run.inputs.take(call);
    return textOf(input);
  };
  const readFile = (path: string): Promise<string | undefined> => call.readFile(path).then(textOf, () => undefined);
  const io: Io = {
    name,
    env,
    nowMs: Math.floor(clock.nowMs()),
    inputFileSize: run.inputs.fileSize(call),
    print(text) {
      stdout += text;
      if (stdout.length > MAX_BUFFER_BYTES) reject('limit', `64 MiB from ${name}`);
    },
    unknown: (what) => gaps.placeholder(what),
    printError(text) {
      stderr += text;
    },
    read: (file) =>
      once(() => (file === '-' || file === '/dev/stdin' ? readInput() : readFile(posix.resolve(cwd, file)))),
    list: (directory) =>
      once(() => {
        const path = posix.resolve(cwd, directory);
        if (attempt(() => files.find(path))?.kind !== 'directory') return undefined;
        run.onList(path);
        return files.list(path);
      }),
    write(file, text, isAppending = false) {
      if (file === '/dev/stdout') return io.print(text);
      // What is computed from an unknown value is unknown in a file too.
      const unknown = unknownInput();
      const content = unknown === undefined || placeholderIn(text) ? text : `${unknown}\n`;
      const failure = once(() =>
        run.write(posix.resolve(cwd, file), encode(content), isAppending).catch((error: Error) => error),
      );
      if (failure) throw new ToolError(failure.message, 4);
    },
    shell: (script, input) =>
      once(async () => {
        // The tool may have changed an unknown value beyond recognition.
        if (unknownInput()) return { code: 1, stdout: '' };
        const inner = withInput({ ...call, routes: { ...routes, stdout: 'pipe' } }, encode(input));
        const { code, stdout: output = '' } = await call.shell(inner, script, ['sh']);
        run.touched = touched;
        return { code, stdout: textOf(Buffer.from(output)) };
      }),
  };
  for (;;) {
    [step, stdout, stderr] = [0, '', ''];
    try {
      const result = { code: withLimits(name, () => tool(call.args, io)), stdout: encode(stdout), stderr };
      if (input) run.inputs.after(call, input, result);
      return result;
    } catch (error) {
      if (input && !(error instanceof Pending)) run.inputs.leave(call, Number.NaN);
      if (error instanceof ToolError)
        return { code: error.exitCode, stdout: encode(stdout), stderr: `${stderr}${name}: ${error.message}\n` };
      if (!(error instanceof Pending)) throw error;
      results.push(await error.result);
    }
  }
}
