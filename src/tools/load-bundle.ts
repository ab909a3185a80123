import {
  closeSync,
  fstatSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { type Clock, systemClock } from '../base/clock.ts';
import { cacheFolder, compilerName, makeCacheFolder } from '../base/system/files/cache-folder.ts';
import { isPrivateFolder } from '../base/system/files/user-folders.ts';
import { beforeFlagsChange, beforeKillIsLikely } from './keep-code.ts';

/**
 * Loads the package's own bundles, and compiles as little as possible. Compiling would take a third of the start time.
 *
 * A bundle is put together from ranges of one file, which scripts/build/shared-lines.mjs writes. Its source and its compiled code are
 * then kept in one file in the user's cache folder. V8 rejects code from other flags; the bundle is then compiled as usual. V8
 * does not notice that the code belongs to another source. Therefore the name of a cache file contains the digest of all bundles.
 */

/** The size of the first line of the bundles' file: `// DIGEST INDEX BLOCK-SIZES`. */
const HEAD_BYTES = 4096;
/** The size of a block of its text, before the compression. */
const BLOCK_BYTES = 64 * 1024;
const CACHE_FILE = /-[0-9a-f]{16}-v\d.*\.cache(?:\.\d+)?$/;
/** A cache file starts with the size of the source. */
const SOURCE_AT = 4;
/** Enough for all commands of two versions. The oldest files are removed. */
const MAX_CACHE_FILES = 100;
/** Options that end a tool early. Only a small part of the code is compiled by then, so it is not stored. */
const SHORT_RUNS: ReadonlySet<string> = new Set(['--help', '--version']);
/** A broker is ready after this time. Later V8 would discard compiled code that is not in use. */
const KEEP_AFTER_MS = 2000;

/** Loads a CommonJS bundle from `file` and returns its exports. The caller's `require` resolves the packages that it imports. */
export function loadBundleFrom(
  file: string,
  name: string,
  require: NodeJS.Require,
  clock: Clock = systemClock,
): unknown {
  const [, digest = '', index = '', blockSizes = ''] = readBytes(file, 0, HEAD_BYTES).toString('latin1').split(' ', 4);
  const readText = (): string => {
    const readRanges = rangeReader(file, blockSizes.split(',').map(Number), require('node:zlib'));
    return readRanges(JSON.parse(readRanges(JSON.parse(index)[name])));
  };
  return loadScript({ name, digest, filename: join(dirname(file), `${name}.cjs`), readText }, require, clock);
}

/** Does the same for a bundle that is a file of its own, NAME.js. */
export function loadFileFrom(folder: string, name: string, digest: string, require: NodeJS.Require): unknown {
  const filename = join(folder, `${name}.js`);
  return loadScript({ name, digest, filename, readText: () => readFileSync(filename, 'latin1') }, require);
}

interface ScriptSource {
  readonly name: string;
  /** Changes with the text. */
  readonly digest: string;
  readonly filename: string;
  /** Returns the text, which is ASCII. It is called only when no compiled code is kept. */
  readText(): string;
}

/** Runs CommonJS code and returns its exports. */
function loadScript(
  { name, digest, filename, readText }: ScriptSource,
  require: NodeJS.Require,
  clock: Clock = systemClock,
): unknown {
  const cacheFile = cacheFileOf(name, digest);
  let script = cacheFile === undefined ? undefined : readCache(cacheFile, filename);
  if (script === undefined) {
    const source = `(function (exports, require, module, __filename, __dirname) {${readText()}\n})`;
    const compiled = new Script(source, { filename });
    if (cacheFile !== undefined) keepLater(cacheFile, source, compiled, clock);
    script = compiled;
  }
  // import() fails or prints a warning in a script that is compiled this way, so the build replaces it with calls of
  // importModule.
  const module = { exports: {}, importModule: (specifier: string): Promise<unknown> => import(specifier) };
  script.runInThisContext()(module.exports, require, module, filename, dirname(filename));
  return module.exports;
}

function readBytes(file: string, position: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  const descriptor = openSync(file, 'r');
  const count = readSync(descriptor, bytes, 0, length, position);
  closeSync(descriptor);
  if (count < length) throw new Error(`${file} is damaged; install ottla again`);
  return bytes;
}

/** Returns a function that reads ASCII text from ranges: start, length, start, length. It unpacks only the blocks that they touch. */
function rangeReader(
  file: string,
  blockSizes: readonly number[],
  { inflateSync }: typeof import('node:zlib'),
): (ranges: readonly number[]) => string {
  const blocks: Buffer[] = [];
  const unpack = (index: number): Buffer => {
    const position = blockSizes.slice(0, index).reduce((sum, size) => sum + size, HEAD_BYTES);
    try {
      return inflateSync(readBytes(file, position, blockSizes[index] ?? 0), { chunkSize: BLOCK_BYTES + 1 });
    } catch (cause) {
      throw new Error(`${file} is damaged; install ottla again`, { cause });
    }
  };
  return (ranges) => {
    const text = Buffer.allocUnsafe(ranges.reduce((sum, value, i) => sum + value * (i % 2), 0));
    let at = 0;
    for (let i = 0; i < ranges.length; i += 2) {
      const end = (ranges[i] ?? 0) + (ranges[i + 1] ?? 0);
      for (let start = ranges[i] ?? 0; start < end; ) {
        const index = Math.floor(start / BLOCK_BYTES);
        const length = Math.min(end, (index + 1) * BLOCK_BYTES) - start;
        blocks[index] ??= unpack(index);
        at += blocks[index].copy(text, at, start % BLOCK_BYTES, (start % BLOCK_BYTES) + length);
        start += length;
      }
    }
    return text.toString('latin1');
  };
}

function cacheFileOf(name: string, digest: string): string | undefined {
  const compiler = compilerName();
  if (compiler === undefined || process.env['NODE_DISABLE_COMPILE_CACHE'] !== undefined) return undefined;
  return join(cacheFolder(process.env), `${name}-${digest}-${compiler}.cache`);
}

function readCache(cacheFile: string, filename: string): Script | undefined {
  try {
    // The file is a program, so nobody else may have written it.
    if (!isPrivateFolder(dirname(cacheFile))) return undefined;
    const { source, cachedData } = readCacheFile(cacheFile);
    const script = new Script(source, { filename, cachedData });
    return script.cachedDataRejected === false ? script : undefined;
  } catch {
    return undefined;
  }
}

/** Reads the source and then the code into the same buffer, because each new megabyte of memory takes a millisecond. */
function readCacheFile(cacheFile: string): { source: string; cachedData: Buffer } {
  const descriptor = openSync(cacheFile, 'r');
  try {
    const { size } = fstatSync(descriptor);
    const buffer = Buffer.allocUnsafeSlow(size);
    const next = (length: number): Buffer => {
      if (length <= 0 || readSync(descriptor, buffer, 0, length, null) < length)
        throw new Error(`${cacheFile} is cut off`);
      return buffer.subarray(0, length);
    };
    const source = next(next(SOURCE_AT).readUInt32LE(0)).toString('latin1');
    return { source, cachedData: next(size - SOURCE_AT - source.length) };
  } finally {
    closeSync(descriptor);
  }
}

/** Stores the compiled code after a successful run or a while, when the functions that are really used are compiled. */
function keepLater(cacheFile: string, source: string, script: Script, clock: Clock): void {
  let code: Buffer | undefined;
  let isKept = false;
  beforeFlagsChange(() => {
    if (!isKept) code = script.createCachedData();
  });
  const keep = (): void => {
    if (!isKept) writeCache(cacheFile, source, () => code ?? script.createCachedData());
    isKept = true;
  };
  beforeKillIsLikely(keep);
  const onExit = (exitCode: number) => {
    if (exitCode === 0 && !process.argv.some((argument) => SHORT_RUNS.has(argument))) keep();
  };
  process.once('exit', onExit);
  clock.schedule(
    KEEP_AFTER_MS,
    () => {
      process.off('exit', onExit);
      keep();
    },
    true,
  );
}

/** Never throws: with a read-only or full disk, the next run compiles the bundle again. */
function writeCache(cacheFile: string, source: string, code: () => Buffer): void {
  const temporary = `${cacheFile}.${process.pid}`;
  try {
    makeCacheFolder(dirname(cacheFile));
    removeOldest(dirname(cacheFile));
    const descriptor = openSync(temporary, 'wx', 0o600);
    try {
      const head = Buffer.alloc(SOURCE_AT);
      head.writeUInt32LE(source.length);
      writeFileSync(descriptor, head);
      writeFileSync(descriptor, source, 'latin1');
      writeFileSync(descriptor, code());
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    renameSync(temporary, cacheFile);
  } catch {
    tryToRemove(temporary);
  }
}

/** Makes room for several files at once, so that few runs have to do this. */
function removeOldest(folder: string): void {
  const names = readdirSync(folder).filter((name) => CACHE_FILE.test(name));
  if (names.length < MAX_CACHE_FILES) return;
  const files = names
    .map((name) => join(folder, name))
    .map((path) => ({ path, writtenMs: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.writtenMs - a.writtenMs);
  for (const { path } of files.slice(MAX_CACHE_FILES * 0.8)) tryToRemove(path);
}

function tryToRemove(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // The file is gone already, or the disk is read-only.
  }
}
