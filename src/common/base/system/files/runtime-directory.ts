/**
 * The directory for state that ends with a process: the registry entries and uptimes of running nodes, start locks,
 * and the markers of clusters that are loading `--seed` data. It is `ottla/run/SCOPE` in the user's data home
 * (XDG_DATA_HOME), so it does not depend on TMPDIR, and two data homes share nothing.
 */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../../errors.ts';
import { bootId, pidNamespace } from '../processes/proc-files.ts';
import { realDirectory } from './real-directory.ts';
import { defaultDirectory, isPrivateDirectory } from './user-directories.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** A running node renews its entry much more often. */
const ABANDONED_AFTER_MS = 7 * 24 * 60 * 60 * 1000;
const FALLBACK_PREFIX = 'ottla-run-';
const SCOPE_NAME = /^[\da-f]{12}$/;
const RUNTIME_FILE = /^(?:\d+\.json|[\da-f]{16}\.lock|.+\.seeding|\d+-[\da-f]{16}\.uptime)(?:\.\d+)?$/;

function shortDigest(...parts: unknown[]): string {
  return createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 12);
}

let scope: string | undefined;

/**
 * Identifies the user, boot and container in which a process id is valid, because machines and containers may share a
 * home directory. Only Linux exposes the last two. The host name is not included, because macOS changes it with the
 * network.
 */
export function processScope(): string {
  scope ??= shortDigest(process.platform, process.getuid?.(), bootId(), pidNamespace());
  return scope;
}

/** The real path of `ottla` in the user's data home; empty for a user without one. */
export function dataHome(env: Environment): string {
  const directory = defaultDirectory('run', env);
  return directory === undefined ? '' : realDirectory(dirname(directory));
}

/** The runtime directory, and then its fallbacks for a read-only or missing home directory. They need not exist. */
function candidates(env: Environment): string[] {
  const parent = defaultDirectory('run', env);
  const fallback = FALLBACK_PREFIX + shortDigest(processScope(), dataHome(env));
  const temporary = new Set([...(process.platform === 'win32' ? [] : ['/tmp']), env['TMPDIR'] || tmpdir()]);
  return [parent ? join(parent, processScope()) : [], [...temporary].map((each) => join(each, fallback))].flat();
}

/** The existing directories to read. Commands send records to the addresses in them, so no other user may write there. */
export function runtimeDirectories(env: Environment): string[] {
  return candidates(env).filter((directory) => attempt(() => isPrivateDirectory(directory)));
}

/** With `recursive`, mkdir never returns where the kernel allows no directory. */
function makeDirectory(path: string, mode?: number): void {
  if (existsSync(path) || dirname(path) === path) return;
  makeDirectory(dirname(path));
  attempt(() => mkdirSync(path, { mode }));
}

/** Calls `write` with the first directory in which it succeeds. Throws the error of the last one. */
export function writeRuntimeState<T>(env: Environment, write: (directory: string) => T): T {
  let failure: unknown;
  for (const directory of candidates(env)) {
    try {
      makeDirectory(directory, 0o700);
      if (!existsSync(directory)) throw new Error(`cannot create ${directory}`);
      if (!isPrivateDirectory(directory)) throw new Error(`other users can write to ${directory}`);
      return write(directory);
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

/** Removes a file, and a fallback directory when that becomes empty. */
export function removeRuntimeFile(path: string): void {
  rmSync(path, { force: true });
  if (basename(dirname(path)).startsWith(FALLBACK_PREFIX)) attempt(() => rmdirSync(dirname(path)));
}

/** Removes the state of earlier boots and of containers that have ended. Never throws. */
export function removeAbandonedScopes(env: Environment, nowMs: number): void {
  const parent = defaultDirectory('run', env) ?? '';
  for (const name of attempt(() => readdirSync(parent)) ?? []) {
    const directory = join(parent, name);
    attempt(() => {
      if (!SCOPE_NAME.test(name) || name === processScope()) return;
      if (nowMs - statSync(directory).mtimeMs < ABANDONED_AFTER_MS) return;
      for (const file of readdirSync(directory)) if (RUNTIME_FILE.test(file)) rmSync(join(directory, file));
      rmdirSync(directory);
    });
  }
}
