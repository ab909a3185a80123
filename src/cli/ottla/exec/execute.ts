import { startCommand } from '../../../common/base/system/processes/user-command.ts';
import type { StartFlags } from '../../../node/options/table.ts';
import { type CommandContext, type ShutdownSignal, SIGNAL_EXIT_CODES } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { resolveStartOptions } from '../../instances/start-values.ts';
import { notFoundHint } from './hints.ts';
import { startTemporaryCluster, type TemporaryCluster } from './temporary-cluster.ts';

const EXIT_NOT_FOUND = 127;
const EXIT_NOT_EXECUTABLE = 126;

/** Runs a command to completion with this process's stdio, and forwards signals to it. */
async function runCommand(
  [file = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
  io: CommandContext,
): Promise<number> {
  const command = startCommand(file, args, { cwd: io.cwd, env });
  const removeSignalHandler = io.onInterrupt(
    (signal) => command.forward(signal, io.terminal.stdin),
    'the command to end',
  );
  try {
    return await command.exitCode;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT') {
      const reason = code === 'EACCES' ? 'it is not an executable file' : message;
      throw new CommandError('FILE_ERROR', `${file} cannot be run: ${reason}`, { exitCode: EXIT_NOT_EXECUTABLE });
    }
    const hint = notFoundHint(file, args);
    throw new CommandError('FILE_ERROR', `${file}: command not found`, { hint, exitCode: EXIT_NOT_FOUND });
  } finally {
    removeSignalHandler();
  }
}

/** Prints the variables as JSON for the parent process, and waits until it closes stdin or exits. */
async function serveUntilStdinEnds({ variables, containers }: TemporaryCluster, io: CommandContext): Promise<number> {
  const { OTTLA_BOOTSTRAP_SERVERS: bootstrapServers, OTTLA_URL: url } = variables;
  io.stdout.write(
    `${JSON.stringify({ event: 'ready', bootstrapServers, url, variables, containers, pid: process.pid })}\n`,
  );
  let removeSignalHandler = (): void => {};
  await new Promise<unknown>((resolve) => {
    removeSignalHandler = io.onInterrupt(resolve);
    // A file as stdin emits only 'end', and a broken pipe only 'close'.
    io.stdin.once('end', resolve).once('close', resolve).resume();
  });
  removeSignalHandler();
  io.stdin.destroy();
  return 0;
}

/** Runs a command with fresh brokers and returns the command's exit code. The brokers and their data are removed afterwards. */
export async function execute(command: readonly string[], options: StartFlags, io: CommandContext): Promise<number> {
  let interrupted: ShutdownSignal | undefined;
  // Handle signals for the whole lifetime of the brokers: an unhandled one would kill this process and orphan the
  // command.
  const removeSignalHandler = io.onInterrupt((signal) => {
    interrupted = signal;
  }, 'the brokers to stop cleanly');
  try {
    const start = io.env['OTTLA_USE']
      ? (await import('./external-cluster.ts')).useExternalCluster
      : startTemporaryCluster;
    const cluster = await start(await resolveStartOptions(options, io), io, () => interrupted !== undefined);
    try {
      if (interrupted !== undefined) return SIGNAL_EXIT_CODES[interrupted];
      if (options.untilStdinEnds === true) return await serveUntilStdinEnds(cluster, io);
      return await runCommand(command, { ...io.env, OTTLA_PROFILE: undefined, ...cluster.variables }, io);
    } finally {
      await cluster.close();
    }
  } catch (error) {
    if (interrupted !== undefined) return SIGNAL_EXIT_CODES[interrupted];
    throw error;
  } finally {
    removeSignalHandler();
  }
}
