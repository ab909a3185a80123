/**
 * Simulates a broken disk. `node --require` loads this file into the broker's process before the broker's own code. It
 * replaces functions of node:fs and counts the file changes below a directory. At a chosen change, it kills the process or
 * returns an error. The broker does not know about it. OTTLA_FAULTY_DISK has the directory and a DiskFault (fault-plan.ts) as
 * JSON.
 */
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const path = require('node:path');

const { directory, fault, speed } = JSON.parse(process.env.OTTLA_FAULTY_DISK ?? '{}');
const original = { ...fs };
const pathOf = new Map();
const errnos = { EIO: -5, ENOSPC: -28, EROFS: -30 };

let counted = 0;
let hasStarted = fault?.from === 'start';
/** The number of changes that still fail, and the time until which they fail; undefined before the fault. */
let failing;

// The test sends SIGUSR2 when the clients begin their work, and SIGTERM to stop the broker.
process.once('SIGUSR2', () => {
  hasStarted ||= fault?.from === 'work';
});
process.once('SIGTERM', () => {
  hasStarted ||= fault?.from === 'stop';
});
// It sends SIGURG to end a fault.
process.on('SIGURG', () => {
  if (failing !== undefined) failing.changes = 0;
});

function isBelow(file) {
  return typeof file === 'string' && file.startsWith(directory);
}

function printLine(line) {
  original.writeSync(2, `faulty disk: ${line}\n`);
}

function die() {
  process.kill(process.pid, 'SIGKILL');
  for (;;);
}

function diskError(code, call, file) {
  const error = new Error(`${code}: a fault of the test, ${call} '${file}'`);
  return Object.assign(error, { errno: errnos[code], code, syscall: call.replace('Sync', ''), path: file });
}

// A full disk can still delete and sync files.
const NEEDS_ROOM = /^(?:write|open|mkdir|link|copy)/;

/** Tells whether the fault can hit this change. */
function isMeant(call, file) {
  if (fault === undefined || !hasStarted) return false;
  if (fault.code === 'ENOSPC' && !NEEDS_ROOM.test(call)) return false;
  return fault.match === undefined || new RegExp(fault.match).test(`${call} ${path.relative(directory, file)}`);
}

/**
 * Runs one change of a file. `half`, if given, does only half of the change, and returns the number of bytes written, as a
 * full disk does.
 */
function change(call, file, whole, half) {
  if (!isMeant(call, file)) return whole();
  if (failing !== undefined) {
    if (failing.changes-- > 0 && Date.now() < failing.untilMs) throw diskError(fault.code, call, file);
    return whole();
  }
  if (++counted < fault.at) return whole();
  if (fault.kind === 'kill') {
    printLine(`killed ${fault.moment} ${call} ${file}`);
    if (fault.moment === 'half-way through') half?.();
    else if (fault.moment === 'after') whole();
    die();
  }
  printLine(`${fault.code} for ${fault.changes} changes and ${fault.forMs} ms from ${call} ${file} on`);
  failing = { changes: fault.changes, untilMs: Date.now() + fault.forMs };
  // Only the next write fails.
  if (fault.isShort && half !== undefined) return half();
  failing.changes--;
  throw diskError(fault.code, call, file);
}

function cut(chunks, bytes) {
  const kept = [];
  let left = bytes;
  for (const chunk of chunks) {
    if (left <= 0) break;
    const part = new Uint8Array(chunk.buffer, chunk.byteOffset, Math.min(left, chunk.byteLength));
    kept.push(part);
    left -= part.byteLength;
  }
  return kept;
}

function halfOf(bytes) {
  return bytes < 2 ? undefined : Math.floor(bytes / 2);
}

fs.openSync = (file, flags, ...rest) => {
  const creates = flags === 'w' || flags === 'a' || (typeof flags === 'number' && (flags & fs.constants.O_CREAT) !== 0);
  const open = () => original.openSync(file, flags, ...rest);
  if (!isBelow(file)) return open();
  const descriptor = creates && !original.existsSync(file) ? change('openSync', file, open) : open();
  pathOf.set(descriptor, file);
  return descriptor;
};

fs.closeSync = (descriptor) => {
  pathOf.delete(descriptor);
  return original.closeSync(descriptor);
};

fs.writeSync = (descriptor, data, ...rest) => {
  const file = pathOf.get(descriptor);
  const whole = () => original.writeSync(descriptor, data, ...rest);
  if (file === undefined) return whole();
  if (typeof data === 'string') return change('writeSync', file, whole);
  const [offset = 0, length = data.byteLength - offset, position = null] = rest;
  const bytes = halfOf(length);
  const half = bytes && (() => original.writeSync(descriptor, data, offset, bytes, position));
  return change('writeSync', file, whole, half);
};

fs.writevSync = (descriptor, chunks, position) => {
  const file = pathOf.get(descriptor);
  const whole = () => original.writevSync(descriptor, chunks, position);
  if (file === undefined) return whole();
  const bytes = halfOf(chunks.reduce((sum, chunk) => sum + chunk.byteLength, 0));
  return change(
    'writevSync',
    file,
    whole,
    bytes && (() => original.writevSync(descriptor, cut(chunks, bytes), position)),
  );
};

for (const call of ['ftruncateSync', 'fsyncSync', 'fdatasyncSync']) {
  fs[call] = (descriptor, ...rest) => {
    const file = pathOf.get(descriptor);
    const whole = () => original[call](descriptor, ...rest);
    return file === undefined ? whole() : change(call, file, whole);
  };
}

for (const call of ['fsync', 'fdatasync']) {
  fs[call] = (descriptor, done) => {
    const file = pathOf.get(descriptor);
    const whole = () => original[call](descriptor, done);
    if (file === undefined) return whole();
    try {
      return change(call, file, whole);
    } catch (error) {
      setImmediate(done, error);
    }
  };
}

for (const call of ['unlinkSync', 'mkdirSync', 'rmdirSync']) {
  fs[call] = (file, ...rest) => {
    const whole = () => original[call](file, ...rest);
    return isBelow(file) ? change(call, file, whole) : whole();
  };
}

for (const call of ['renameSync', 'linkSync', 'copyFileSync']) {
  fs[call] = (from, to, ...rest) => {
    const whole = () => original[call](from, to, ...rest);
    return isBelow(to) ? change(call, to, whole) : whole();
  };
}

fs.writeFileSync = (file, data, ...rest) => {
  const whole = () => original.writeFileSync(file, data, ...rest);
  const half = () => original.writeFileSync(file, data.slice(0, data.length / 2), ...rest);
  return isBelow(file) ? change('writeFileSync', file, whole, half) : whole();
};

fs.rmSync = (file, options) => {
  const whole = () => original.rmSync(file, options);
  if (!isBelow(file) || !original.existsSync(file)) return whole();
  const half = () => {
    if (!original.statSync(file).isDirectory()) return;
    const names = original.readdirSync(file);
    for (const name of names.slice(0, names.length / 2)) original.rmSync(`${file}/${name}`, { recursive: true });
  };
  return change('rmSync', file, whole, half);
};

if (fault?.match?.startsWith('^readSync')) {
  fs.readSync = (descriptor, ...rest) => {
    const file = pathOf.get(descriptor);
    const whole = () => original.readSync(descriptor, ...rest);
    return file === undefined ? whole() : change('readSync', file, whole);
  };
}

// Lets the clock run faster, so that things that happen once a minute also happen in a life of one second.
if (speed > 1) {
  const { setTimeout: schedule } = globalThis;
  const now = performance.now.bind(performance);
  performance.now = () => now() * speed;
  globalThis.setTimeout = (run, delayMs, ...rest) => schedule(run, delayMs / speed, ...rest);
}

syncBuiltinESMExports();
