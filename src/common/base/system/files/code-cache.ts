/** A V8 code cache. The files are outside the package, which may be read-only and should not grow. */
import { createHash } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { isNode } from '../runtime.ts';
import { isPrivate, isPrivateDirectory, isXdgPath, userTemporaryDirectory } from './user-directories.ts';

type Environment = Readonly<Record<string, string | undefined>>;

const CACHE_FILE = /-[0-9a-f]{16}-v\d.*\.cache(?:\.\d+)?$/;
/** The limit of all files together. A command needs 1 to 4 MiB for each build of ottla and of Node. */
const MAX_BYTES = 64 * 2 ** 20;
const CHECKSUM_BYTES = 20;

/** A cache has only the functions that have run, so it grows with each new use of its command. */
export interface CodeCacheWriter {
  /** Adds this run's code to the cache, unless an earlier run had the same use, such as a subcommand or an option. */
  cover(use: string): void;
  /** Does a pending write now; for a process that expects to be killed. */
  flush(): void;
}

interface CachedCode {
  readonly code: Buffer;
  /** The ids of the uses that it covers, without commas or line feeds. */
  readonly uses: readonly string[];
}

/**
 * The path of the directory: in $XDG_CACHE_HOME, by default ~/.cache; on Windows in %LOCALAPPDATA%. A user without a home has it in
 * the temporary directory.
 */
export function cacheDirectory(env: Environment, platform: NodeJS.Platform = process.platform): string {
  const { XDG_CACHE_HOME: xdg, LOCALAPPDATA: local, HOME: home } = env;
  // Under sudo two users share one HOME.
  const name = `ottla-compiled-${process.getuid?.() ?? 'code'}`;
  if (isXdgPath(xdg, platform)) return join(xdg, name);
  if (platform === 'win32' && local) return join(local, name);
  return home ? join(home, '.cache', name) : userTemporaryDirectory('compiled', env);
}

/**
 * One file of compiled code. V8 crashes on corrupt code, or that of another build of Node. So after a line with its uses,
 * the file ends with a checksum of its content, of the bundle's digest and of the Node binary's identity. No method throws: without the file,
 * the code is compiled again.
 */
export class CodeCache {
  readonly #path: string;
  readonly #cacheKey: string;

  /** Returns undefined under Bun and Deno, and when the user has turned the cache off. */
  static open(name: string, digest: string, env: Environment): CodeCache | undefined {
    if (!isNode || env['NODE_DISABLE_COMPILE_CACHE'] !== undefined) return undefined;
    try {
      // Distributions patch Node without changing its version.
      const { size, mtimeMs } = statSync(process.execPath);
      return new CodeCache(cacheDirectory(env), name, [digest, process.version, process.arch, size, mtimeMs].join());
    } catch {
      return undefined;
    }
  }

  private constructor(directory: string, name: string, cacheKey: string) {
    this.#cacheKey = cacheKey;
    const id = createHash('sha1').update(cacheKey).digest('hex').slice(0, 16);
    this.#path = join(directory, `${name}-${id}-${process.version}.cache`);
  }

  /** Returns the cached code. It gets executed, so it is ignored when another user could have written it. */
  read(): CachedCode | undefined {
    let descriptor: number | undefined;
    try {
      if (!isPrivateDirectory(dirname(this.#path))) return undefined;
      descriptor = openSync(this.#path, 'r');
      if (!isPrivate(fstatSync(descriptor))) return undefined;
      const file = readFileSync(descriptor);
      const content = file.subarray(0, -CHECKSUM_BYTES);
      if (!this.#checksum(content).equals(file.subarray(content.length))) return undefined;
      const end = content.lastIndexOf('\n');
      return { code: content.subarray(0, end), uses: content.toString('latin1', end + 1).split(',') };
    } catch {
      return undefined;
    } finally {
      if (descriptor !== undefined) closeSync(descriptor);
    }
  }

  write({ code, uses }: CachedCode): void {
    const temporary = `${this.#path}.${process.pid}`;
    try {
      makePrivateDirectory(dirname(this.#path));
      const content = Buffer.concat([code, Buffer.from(`\n${uses.join()}`)]);
      makeRoom(this.#path, content.length + CHECKSUM_BYTES);
      writeFileSync(temporary, Buffer.concat([content, this.#checksum(content)]), { flag: 'wx', mode: 0o600 });
      renameSync(temporary, this.#path);
    } catch {
      tryToRemove(temporary);
    }
  }

  /** The checksum only detects accidental corruption; the directory's permissions keep other users out. */
  #checksum(content: Buffer): Buffer {
    return createHash('sha1').update(this.#cacheKey).update(content).digest();
  }
}

/** Creates the directory if it is missing. Throws when that is not possible, or when other users can write to it. */
function makePrivateDirectory(directory: string): void {
  const parent = dirname(directory);
  // A ~/.cache that belongs to root would lock its user out.
  if (!existsSync(parent) && isPrivateDirectory(dirname(parent))) mkdirSync(parent, 0o700);
  if (!existsSync(directory)) mkdirSync(directory, 0o700);
  if (!isPrivateDirectory(directory)) throw new Error(`other users can write to ${directory}`);
}

/** Evicts the least recently used files until a new version of `target` fits. Access times tell the use, so a read costs nothing. */
function makeRoom(target: string, sizeBytes: number): void {
  const directory = dirname(target);
  const others = readdirSync(directory).flatMap((name) => {
    const path = join(directory, name);
    const stats = CACHE_FILE.test(name) && path !== target ? lstatSync(path, { throwIfNoEntry: false }) : undefined;
    return stats?.isFile() ? { path, size: stats.size, usedMs: Math.max(stats.atimeMs, stats.mtimeMs) } : [];
  });
  let totalBytes = sizeBytes;
  for (const { path, size } of others.sort((a, b) => b.usedMs - a.usedMs)) {
    totalBytes += size;
    if (totalBytes > MAX_BYTES) tryToRemove(path);
  }
}

function tryToRemove(path: string): void {
  try {
    rmSync(path);
  } catch {
    // The file is gone already, or the disk is read-only.
  }
}
