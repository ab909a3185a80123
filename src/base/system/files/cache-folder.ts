import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isNode } from '../runtime.ts';
import { isPrivateFolder, userTemporaryFolder } from './user-folders.ts';

/** The folder for compiled code. It is outside the package, which may be read-only and should not grow. */

type Environment = Readonly<Record<string, string | undefined>>;

/** Compiled code fits only the Node.js that has made it. Undefined under Bun and Deno. */
export function compilerName(): string | undefined {
  return isNode ? `${process.version}-${process.platform}-${process.arch}` : undefined;
}

/**
 * The path of the folder: in $XDG_CACHE_HOME, by default ~/.cache; on Windows in %LOCALAPPDATA%. A user without a home has it in
 * the temporary folder.
 */
export function cacheFolder(env: Environment): string {
  const { XDG_CACHE_HOME: xdg, LOCALAPPDATA: local, HOME: home } = env;
  // Under sudo two users share one HOME.
  const name = `ottla-compiled-${process.getuid?.() ?? 'code'}`;
  if (xdg?.startsWith('/')) return join(xdg, name);
  if (process.platform === 'win32' && local) return join(local, name);
  return home ? join(home, '.cache', name) : userTemporaryFolder('compiled', env);
}

/** Creates the folder if it is missing. Throws when that is not possible, or when other users can write to it. */
export function makeCacheFolder(folder: string): void {
  const parent = dirname(folder);
  // A ~/.cache that belongs to root would lock its user out.
  if (!existsSync(parent) && isPrivateFolder(dirname(parent))) mkdirSync(parent, 0o700);
  if (!existsSync(folder)) mkdirSync(folder, 0o700);
  if (!isPrivateFolder(folder)) throw new Error(`other users can write to ${folder}`);
}
