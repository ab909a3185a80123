// How the scripts run other programs, and how they fail.
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import './project.mjs';

// This comes after project.mjs, which has the message for a clone without its packages.
const { default: spawn } = await import('cross-spawn');

const JAVA = 'the build needs a JDK 17 or newer, Maven and npm in PATH';

/** A reason to stop that the user can fix, and that needs no stack trace. */
export class ScriptError extends Error {}

/**
 * Runs a script's work, and prints a ScriptError or a wrong argument as one line.
 * @param {string} name
 * @param {string} usage
 * @param {() => void | Promise<void>} work
 */
export async function main(name, usage, work) {
  try {
    if (process.argv.includes('--help')) console.log(`${name}: ${usage}`);
    else await work();
  } catch (error) {
    const isUsage = String(error.code).startsWith('ERR_PARSE_ARGS');
    if (!isUsage && !(error instanceof ScriptError) && error.syscall === undefined) throw error;
    console.error(`${name}: ${error.message}${isUsage ? `; ${usage}` : ''}`);
    process.exitCode = 1;
  }
}

/**
 * Runs a program that must succeed. Returns its stdout; a failure shows all its output.
 * @param {string} command
 * @param {string[]} args
 * @param {string} cwd
 * @param {string} [input]
 */
export function run(command, args, cwd, input) {
  const { error, status, stdout, stderr } = spawn.sync(command, args, { cwd, input, maxBuffer: 2 ** 28 });
  if (error?.code === 'ENOENT')
    throw new ScriptError(`${command} cannot be run; ${command.startsWith('gpg') ? 'signing needs GnuPG' : JAVA}`);
  if (status !== 0)
    throw new ScriptError(`${command} ${args.join(' ')} has failed:\n${stdout ?? ''}${stderr ?? error}`);
  return String(stdout);
}

/**
 * @template Result
 * @param {(directory: string) => Result} use
 */
export function withTemporaryDirectory(use) {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'ottla-')));
  try {
    return use(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
