/**
 * Runs the command of a container in the interpreter. Import this module with `import()`: it loads just-bash.
 *
 * This directory uses three terms of its own:
 * - A **gap** is something that a script uses and ottla cannot provide: a program, file or variable of the image, or another
 *   service. After a gap, `exec` deletes nothing, and an init script shortens no retention.
 * - A **probe** is a command that ottla inserts into the script before it runs. It calls back into `probes.ts`, for example
 *   to report an unset variable as a gap.
 * - A **route** says where the stdin, stdout or stderr of a command leads: to the script's own stream, a pipe, a file or
 *   /dev/null. just-bash does not tell its programs that.
 */

import { interpreterFiles } from '../bash/file-adapter.ts';
import { Interpreter } from '../bash/interpreter.ts';
import { HOOK } from '../bash/prelude.ts';
import { type Call, isBuffered, type Result, type Route } from '../call.ts';
import { placeholderIn } from '../gaps.ts';
import type { ScriptHost } from '../host.ts';
import { setUpImage } from '../image.ts';
import { dispatch, PROGRAMS } from '../programs/dispatch.ts';
import { ScriptRun } from '../programs/script-run.ts';
import { isShell, splitAtTools } from '../tools.ts';
import { Probes } from './probes.ts';

const TERMINATED: Result = { code: 143 };

/** Compose files often leave the script of `sh -c` unquoted, so its words are joined unless they are meant as arguments. */
function withJoinedScript(command: readonly string[], isInit: boolean): readonly string[] {
  const start = command.findIndex((word, i) => /^-\w*c$/.test(word) && command.slice(0, i).some(isShell)) + 1;
  const script = command[start] ?? '';
  if (start === 0 || /^-|\$\{?[\d@*]/.test(script) || (!isInit && /\s/.test(script))) return command;
  const words = command.slice(start);
  // The line ends are gone, so `echo` or `sleep` would take the first tool as an argument.
  const commands = isInit && /^(?:echo|printf|sleep|cub|cd|set)\b/.test(script) ? splitAtTools(words) : [words];
  return [...command.slice(0, start), commands.map((each) => each.join(' ')).join('\n')];
}

/** Writes output that leads to the script's own streams at once. Returns what the interpreter has to pass on. */
async function deliver<T extends Buffer | string>(
  host: ScriptHost,
  route: Route,
  data: T | undefined,
): Promise<T | ''> {
  if (!data?.length) return '';
  if (route === 'stdout' || route === 'stderr')
    await host.write(
      route,
      Buffer.from(placeholderIn(data.toString('latin1')) ? host.gaps.readable(String(data)) : data),
    );
  return isBuffered(route) ? data : '';
}

/** Resolves to the exit code. Rejects with a ScriptError, or with an error of the host. */
export async function runScript(command: readonly string[], host: ScriptHost): Promise<number> {
  const failure = new AbortController();
  // The interpreter would turn an error into an exit code, which the script could ignore.
  const guarded =
    (work: (call: Call) => Promise<Result> | Result) =>
    async (call: Call): Promise<Result> => {
      run.isTimedOut = run.deadline?.aborted === true;
      if (failure.signal.aborted || run.isTimedOut) return TERMINATED;
      try {
        host.checkInterrupt();
        return await work(call);
      } catch (error) {
        failure.abort(error);
        return TERMINATED;
      }
    };
  const runProgram = guarded(async (call) => {
    const { code, stdout, stderr } = await dispatch(call, run);
    return {
      code,
      stdout: await deliver(host, call.routes.stdout, stdout),
      stderr: await deliver(host, call.routes.stderr, stderr),
    };
  });
  const run: ScriptRun = new ScriptRun(host, runProgram);
  const image = setUpImage(host, [HOOK, ...PROGRAMS.keys()]);
  run.startDirectory = image.cwd;
  const interpreter = new Interpreter({
    ...image,
    files: interpreterFiles(host.files, run),
    isInit: host.isInit,
    isUnknownVariable: (name) => run.isUnknownVariable(name) || host.service.isInInvalidLine?.(name) === true,
    run: runProgram,
    probe: guarded((call) => probes.answer(call)),
  });
  const probes: Probes = new Probes(run, interpreter);
  const { code, stdout, stderr } = await interpreter.run(withJoinedScript(command, host.isInit), failure.signal);
  failure.signal.throwIfAborted();
  await deliver(host, 'stdout', stdout);
  await deliver(host, 'stderr', stderr);
  host.checkInterrupt();
  host.files.finish();
  return code;
}
