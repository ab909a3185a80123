/** A command of the user's that runs in the foreground, by default with this process's streams. */
import type { ChildProcess, StdioOptions } from 'node:child_process';
import { constants } from 'node:os';
import spawn from 'cross-spawn';
import { workingDirectory } from './working-directory.ts';

export interface RunningCommand {
  /** The exit code as a shell reports it. Rejects when the command cannot be started; the code is ENOENT when it is missing. */
  readonly exitCode: Promise<number>;
  /** Passes on a signal that this process got, unless the command got it too. A second one would end it before it cleans up. */
  forward(signal: NodeJS.Signals, isAtTerminal: boolean): void;
  /** Asks the command to end, if it still runs. */
  terminate(): void;
  /** Those for which `stdio` has a pipe. */
  readonly streams: Pick<ChildProcess, 'stdin' | 'stdout' | 'stderr'> | undefined;
}

/** Starts a command. Its arguments arrive unchanged, also in a .cmd or .bat file, which only cmd.exe can run. */
export function startCommand(
  file: string,
  args: readonly string[],
  options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv; readonly stdio?: StdioOptions },
): RunningCommand {
  let child: ReturnType<typeof spawn> | undefined;
  const exitCode = new Promise<number>((resolve, reject) => {
    // A deleted working directory can be inherited, but not entered.
    const cwd = options.cwd === workingDirectory() ? undefined : options.cwd;
    child = spawn(file, args, { stdio: 'inherit', ...options, cwd });
    child.once('error', reject);
    child.once('exit', (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
  });
  return {
    exitCode,
    streams: child,
    terminate: () => void child?.kill(),
    forward(signal, isAtTerminal) {
      // A terminal sends Ctrl-C to the command as well. On Windows every signal comes from the console, to all its processes.
      const isAlreadySignaled = process.platform === 'win32' || (signal === 'SIGINT' && isAtTerminal);
      if (!isAlreadySignaled) child?.kill(signal);
    },
  };
}
