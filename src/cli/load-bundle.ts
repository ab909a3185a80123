/**
 * Loads a bundle with the V8 code cache of an earlier run. Compiling would double the startup time.
 * Node 22's own compile cache stays off, because it is in a temporary directory that all users share.
 */
import { isAscii } from 'node:buffer';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { dirname } from 'node:path';
import { Script } from 'node:vm';
import { systemClock } from '../common/base/clock.ts';
import { CodeCache } from '../common/base/system/files/code-cache.ts';

/** Options that make a tool exit early. Little code is compiled by then, so the code cache is not written. */
const EARLY_EXIT_OPTIONS: ReadonlySet<string> = new Set(['--help', '--version']);
/** Long enough for a broker to start, and short enough that V8 has not yet flushed unused bytecode. */
const CACHE_WRITE_DELAY_MS = 2000;

export interface LoadedBundle {
  readonly exports: unknown;
  /** Writes the code cache now, unless it is already written. */
  flushCompileCache(): void;
}

/**
 * Runs a CommonJS file.
 * @param digest a hash of the source. V8 does not notice that a code cache belongs to a different source.
 * @param cacheName names the cache file. V8 compiles a function at its first call, so each command has a file of its
 *   own.
 * @param require resolves the imports of the file
 */
export function loadBundle(filename: string, digest: string, cacheName: string, require: NodeJS.Require): LoadedBundle {
  const cache = CodeCache.open(cacheName, digest, process.env);
  const script = new Script(readWithModuleWrapper(filename), { filename, cachedData: cache?.read() });
  // V8 rejects code that it has compiled with other flags.
  const flushCompileCache =
    cache === undefined || script.cachedDataRejected === false ? () => {} : scheduleCacheWrite(cache, script);
  const module = { exports: {} };
  script.runInThisContext()(module.exports, require, module, filename, dirname(filename));
  return { exports: module.exports, flushCompileCache };
}

/** Reads the file into a CommonJS module wrapper. Concatenating strings would leave two copies in V8's heap. */
function readWithModuleWrapper(filename: string): string {
  const [head, tail] = ['(function (exports, require, module, __filename, __dirname) {', '\n})'];
  const descriptor = openSync(filename, 'r');
  const { size } = fstatSync(descriptor);
  const text = Buffer.allocUnsafeSlow(head.length + size + tail.length);
  text.write(head);
  text.write(tail, head.length + readSync(descriptor, text, head.length, size, 0));
  closeSync(descriptor);
  // Node keeps a large Latin-1 string outside the heap.
  return text.toString(isAscii(text) ? 'latin1' : 'utf8');
}

/**
 * Writes the code cache after a successful run or a delay, once the functions in use are compiled. Returns a function
 * that does it at once.
 */
function scheduleCacheWrite(cache: CodeCache, script: Script): () => void {
  let isWritten = false;
  const writeCache = (): void => {
    process.off('exit', onExit);
    if (!isWritten) cache.write(script.createCachedData());
    isWritten = true;
  };
  const onExit = (exitCode: number): void => {
    if (exitCode === 0 && !process.argv.some((argument) => EARLY_EXIT_OPTIONS.has(argument))) writeCache();
  };
  process.once('exit', onExit);
  systemClock.schedule(CACHE_WRITE_DELAY_MS, writeCache, true);
  return writeCache;
}
