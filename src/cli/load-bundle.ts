/**
 * Loads a bundle with the V8 code cache of an earlier run. Compiling would double the startup time.
 * Node 22's own compile cache stays off, because it is in a temporary directory that all users share.
 */
import { isAscii } from 'node:buffer';
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { dirname } from 'node:path';
import { Script } from 'node:vm';
import { systemClock, type Timer } from '../common/base/clock.ts';
import { CodeCache, type CodeCacheWriter } from '../common/base/system/files/code-cache.ts';

/** Options that make a tool exit early. Little code is compiled by then, so the code cache is not written. */
const EARLY_EXIT_OPTIONS: ReadonlySet<string> = new Set(['--help', '--version']);
/** Long enough for a broker to start, and short enough that V8 has not yet flushed unused bytecode. */
const CACHE_WRITE_DELAY_MS = 2000;
/** Limits how often a cache is rewritten. */
const MAX_USES = 64;

export interface LoadedBundle {
  readonly exports: unknown;
  readonly codeCache: CodeCacheWriter;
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
  const cached = cache?.read();
  const script = new Script(readWithModuleWrapper(filename), { filename, cachedData: cached?.code });
  // V8 rejects code that it has compiled with other flags.
  const codeCache = cacheWriter(cache, script, cached === undefined || script.cachedDataRejected ? [] : cached.uses);
  codeCache.cover('load');
  const module = { exports: {} };
  script.runInThisContext()(module.exports, require, module, filename, dirname(filename));
  return { exports: module.exports, codeCache };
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

/** Writes the code cache after a successful run or a delay, once the functions in use are compiled. */
function cacheWriter(cache: CodeCache | undefined, script: Script, cachedUses: readonly string[]): CodeCacheWriter {
  const uses = new Set(cachedUses);
  let timer: Timer | undefined;
  const flush = (): void => {
    if (timer === undefined) return;
    timer.cancel();
    timer = undefined;
    process.off('exit', onExit);
    cache?.write({ code: script.createCachedData(), uses: [...uses] });
  };
  const onExit = (exitCode: number): void => {
    if (exitCode === 0 && !process.argv.some((argument) => EARLY_EXIT_OPTIONS.has(argument))) flush();
  };
  const cover = (use: string): void => {
    const id = useId(use);
    if (cache === undefined || uses.has(id) || uses.size >= MAX_USES) return;
    uses.add(id);
    if (timer !== undefined) return;
    process.once('exit', onExit);
    timer = systemClock.schedule(CACHE_WRITE_DELAY_MS, flush, true);
  };
  return { cover, flush };
}

/** A use may come from the command line, so its text is not stored. */
function useId(use: string): string {
  return createHash('sha1').update(use).digest('hex').slice(0, 8);
}
