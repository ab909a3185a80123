/**
 * Gives a Linux directory the rules of the disks of Windows and macOS. `node --require` loads this file before the program, which
 * does not know about it. OTTLA_STRICT_DISK names a directory; the rules hold in its subdirectory `disk`:
 *
 * - Letter case is kept, but does not tell names apart.
 * - A directory with an open file cannot be renamed or removed, even if that file was removed already.
 * - Nothing can be renamed onto an open file.
 * - The names of Windows' devices cannot be used, with or without an extension.
 *
 * And there is no /proc. A rejected call throws as on Windows. It is also written to the file `violations`, because the program
 * may swallow the error.
 */
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const path = require('node:path');
const { fileURLToPath } = require('node:url');

const home = process.env.OTTLA_STRICT_DISK;
if (home === undefined) throw new Error('OTTLA_STRICT_DISK must name a directory');
const root = path.join(home, 'disk');
const processes = path.join(home, 'processes');
const tests = path.join(__dirname, '../..');
const original = { ...fs };
const DEVICE = /^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/i;

original.mkdirSync(root, { recursive: true });
original.mkdirSync(processes, { recursive: true });
original.writeFileSync(path.join(processes, String(process.pid)), process.argv.slice(1).join(' '));

/** True while one of Node's own functions runs. Some of them call others, and the rules were applied already. */
let isInside = false;

/**
 * @template T
 * @param {() => T} run
 * @returns {T}
 */
function inside(run) {
  const wasInside = isInside;
  isInside = true;
  try {
    return run();
  } finally {
    isInside = wasInside;
  }
}

/** @type {(code: string, call: string, file: string, why: string) => Error} */
function systemError(code, call, file, why) {
  return Object.assign(new Error(`${code}: ${why}, ${call} '${file}'`), { code, syscall: call, path: file });
}

/** @type {(directory: string) => string[]} */
function namesIn(directory) {
  try {
    return original.readdirSync(directory);
  } catch {
    return [];
  }
}

/** @type {(file: string) => string} The path with the letter case that its existing parts have on the disk. */
function asStored(file) {
  if (file === root || original.existsSync(file)) return file;
  const directory = asStored(path.dirname(file));
  const name = path.basename(file);
  return path.join(directory, namesIn(directory).find((other) => other.toLowerCase() === name.toLowerCase()) ?? name);
}

/** @type {(pid: string) => string[]} The files that a process has open. Windows never has a directory itself open. */
function openFilesOf(pid) {
  return namesIn(`/proc/${pid}/fd`).flatMap((descriptor) => {
    const link = `/proc/${pid}/fd/${descriptor}`;
    try {
      const file = original.readlinkSync(link);
      return file.startsWith(root) && original.statSync(link).isFile() ? [file] : [];
    } catch {
      // The file was closed meanwhile.
      return [];
    }
  });
}

/** @type {(directory: string) => string | undefined} A file below the directory that any process on this disk has open. */
function openFileIn(directory) {
  return namesIn(processes)
    .flatMap(openFilesOf)
    .find((file) => file.startsWith(`${directory}/`));
}

/** @type {() => string[]} The stack without Node's own functions and without preloaded files like this one. */
function callers() {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 30;
  const lines = (new Error().stack ?? '').split('\n').slice(1);
  Error.stackTraceLimit = stackTraceLimit;
  return lines.filter((line) => line.includes('/') && !/-disk\.cjs|node:/.test(line));
}

/** @type {(code: string, call: string, file: string, why: string) => void} */
function violate(code, call, file, why) {
  const stack = callers();
  // A test may pull a directory away from under a broker, to play a failing disk or to clean up.
  if (stack[0]?.includes(`${tests}/`)) return;
  const error = systemError(code, call, file, why);
  original.appendFileSync(path.join(home, 'violations'), `${[error.message, ...stack.slice(0, 8)].join('\n')}\n`);
  throw error;
}

/** @type {(call: string, directory: string) => void} */
function checkIsClosed(call, directory) {
  if (original.lstatSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  const file = openFileIn(directory);
  if (file !== undefined) violate(call === 'rename' ? 'EPERM' : 'ENOTEMPTY', call, directory, `${file} is open`);
}

/** @type {(call: string, given: unknown) => unknown} The path that a call really uses. Throws when there can be none. */
function locate(call, given) {
  const text = given instanceof URL ? fileURLToPath(given) : given;
  if (typeof text !== 'string') return given;
  const file = path.resolve(text);
  if (`${file}/`.startsWith('/proc/')) throw systemError('ENOENT', call, file, 'no such file or directory');
  if (!file.startsWith(`${root}/`)) return given;
  if (
    path
      .relative(root, file)
      .split('/')
      .some((name) => DEVICE.test(name))
  ) {
    const why = 'the name is that of a device';
    // Trying a file is the only way to find out about such names, so that is rejected without blame.
    if (call === 'mkdir' || call === 'rename') violate('EINVAL', call, file, why);
    throw systemError('EINVAL', call, file, why);
  }
  const stored = asStored(file);
  return stored === file ? given : stored;
}

/** @type {(call: string, pathCount: number, given: unknown[]) => unknown[]} Applies the rules; returns the real arguments. */
function check(call, pathCount, given) {
  const args = given.map((value, i) =>
    i < pathCount && !(call === 'symlink' && i === 0) ? locate(call, value) : value,
  );
  if (call !== 'rename' && call !== 'rmdir' && call !== 'rm') return args;
  const from = path.resolve(String(args[0]));
  if (!from.startsWith(`${root}/`)) return args;
  // Files that are still there keep a directory on every system.
  if (call !== 'rmdir' || namesIn(from).length === 0) checkIsClosed(call, from);
  if (call !== 'rename') return args;
  const to = path.resolve(String(args[1]));
  // A rename may change only the letter case.
  if (to === from) return args.with(1, path.join(path.dirname(to), path.basename(String(given[1]))));
  if (original.existsSync(to) && openFilesOf('self').includes(to)) violate('EPERM', call, to, 'the target is open');
  return args;
}

const ONE_PATH = `access appendFile chmod chown exists lstat mkdir mkdtemp open opendir readdir readFile readlink rm rmdir
  stat statfs truncate unlink utimes writeFile`;
const TWO_PATHS = 'copyFile cp link rename symlink';

/** @typedef {(...args: unknown[]) => unknown} Call */

/** @type {(owner: Record<string, Call>, name: string, rules: (args: unknown[]) => unknown[], reject: Call) => void} */
function wrap(owner, name, rules, reject) {
  const real = owner[name];
  if (real === undefined) return;
  /** @type {Call} */
  const wrapped = (...given) => {
    if (isInside) return real(...given);
    let args;
    try {
      args = inside(() => rules(given));
    } catch (error) {
      return reject(error, given.at(-1));
    }
    return inside(() => real(...args));
  };
  owner[name] = Object.defineProperties(wrapped, Object.getOwnPropertyDescriptors(real));
}

/** @type {(call: string, error: Error & { code?: string }, options?: { throwIfNoEntry?: boolean }) => unknown} */
function rejectAtOnce(call, error, options) {
  if (call === 'exists') return false;
  if (error.code === 'ENOENT' && options?.throwIfNoEntry === false) return undefined;
  throw error;
}

for (const [calls, pathCount] of [
  [ONE_PATH, 1],
  [TWO_PATHS, 2],
]) {
  for (const call of calls.split(/\s+/)) {
    /** @type {(args: unknown[]) => unknown[]} */
    const rules = (args) => check(call, pathCount, args);
    wrap(fs, `${call}Sync`, rules, (error, options) => rejectAtOnce(call, error, options));
    wrap(fs, call, rules, (error, done) => process.nextTick(done, call === 'exists' ? false : error));
    wrap(fs.promises, call, rules, (error) => Promise.reject(error));
  }
}

// As on macOS, only the native realpath corrects the letter case. Node's own keeps the spelling that it was given.
/** @type {(args: unknown[]) => unknown[]} */
const realpathRules = (args) => check('realpath', 1, args);
wrap(fs, 'realpathSync', realpathRules, (error) => rejectAtOnce('realpath', error));
wrap(fs, 'realpath', realpathRules, (error, done) => process.nextTick(done, error));
wrap(fs.promises, 'realpath', realpathRules, (error) => Promise.reject(error));
wrap(fs.realpathSync, 'native', realpathRules, (error) => rejectAtOnce('realpath', error));
const correctingRealpath = fs.realpathSync;
fs.realpathSync = Object.assign(
  /** @type {Call} */
  (given, ...rest) => {
    const real = correctingRealpath(given, ...rest);
    const spelled = path.resolve(String(given));
    return typeof real === 'string' && real.toLowerCase() === spelled.toLowerCase() ? spelled : real;
  },
  { native: correctingRealpath.native },
);

syncBuiltinESMExports();
