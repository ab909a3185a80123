import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { KafkaError } from '../../base/kafka-error.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { parseTopicSpec } from '../serve/topic-spec.ts';
import { usersOf } from '../shared/options/security-options.ts';
import type { Interrupt, ToolIo } from '../shared/tool.ts';
import type { ExecOptions } from './command.ts';
import { startPrivateCluster } from './private-cluster.ts';

const NOT_FOUND = 127;
const NOT_EXECUTABLE = 126;

/** The exit code that a shell reports for a command. */
function exitCodeOf(code: number | null, signal: NodeJS.Signals | null): number {
  return code ?? 128 + (signal === null ? 0 : constants.signals[signal]);
}

/** Runs a command to its end with this process's streams. Signals are passed on to the command. */
function runCommand([file = '', ...args]: readonly string[], env: NodeJS.ProcessEnv, io: ToolIo): Promise<number> {
  return new Promise((resolve) => {
    const isWindows = process.platform === 'win32';
    let child: ChildProcess | undefined;
    const unhook = io.onInterrupt((signal: Interrupt) => {
      // A terminal sends Ctrl-C to the command as well; a second signal would end it before it cleans up.
      if (signal !== 'SIGINT' || !io.terminal.stdin) child?.kill(signal);
    }, 'the command to end');
    child = spawn(file, args, { stdio: 'inherit', cwd: io.cwd, env, shell: isWindows });
    child.once('error', (error: NodeJS.ErrnoException) => {
      unhook();
      const isMissing = error.code === 'ENOENT';
      io.stderr.write(`ottla exec: ${file} ${isMissing ? 'is not there' : `cannot be run: ${error.message}`}\n`);
      resolve(isMissing ? NOT_FOUND : NOT_EXECUTABLE);
    });
    child.once('exit', (code, signal) => {
      unhook();
      resolve(exitCodeOf(code, signal));
    });
  });
}

/** Runs a command with fresh brokers and returns the command's exit code. The brokers and their data are removed afterwards. */
export async function execute(command: readonly string[], options: ExecOptions, io: ToolIo): Promise<number> {
  let interrupted: Interrupt | undefined;
  // From the first broker to the last: a signal without a hook would end this process and leave the command alone.
  const unhook = io.onInterrupt((signal) => {
    interrupted = signal;
  }, 'the brokers to stop cleanly');
  try {
    const topics = options.topic.map(parseTopicSpec);
    const security = { users: await usersOf(options, io), tls: options.tls === true, acls: options.acls === true };
    const cluster = await startPrivateCluster({ ...options, topics, security }, io, () => interrupted !== undefined);
    try {
      if (interrupted !== undefined) return exitCodeOf(null, interrupted);
      return await runCommand(command, { ...io.env, ...cluster.variables }, io);
    } finally {
      await cluster.close();
    }
  } catch (error) {
    if (interrupted !== undefined) return exitCodeOf(null, interrupted);
    if (!(error instanceof ClusterError || error instanceof KafkaError || error instanceof RangeError)) throw error;
    io.stderr.write(`ottla exec: ${error.message}\n`);
    return 1;
  } finally {
    unhook();
  }
}
