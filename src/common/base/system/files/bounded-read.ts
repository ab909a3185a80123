import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';

const CHUNK_BYTES = 64 * 1024;
const STDIN = 0;
/** A pipe such as `<(…)` gives its content once. A second reader in this process must not take it for an empty file. */
const pipeContents = new Map<string, Buffer>();

/** True for a pipe, a device or a socket. Reading one may wait for ever. */
export function isPipeOrDevice(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && !stats.isFile() && !stats.isDirectory();
}

function openForReading(path: string): number {
  try {
    return openSync(path, 'r');
  } catch (error) {
    // Linux cannot open /dev/stdin when it is a socket, as in a child of Node. Windows has no such file.
    if (path === '/dev/stdin') return STDIN;
    throw error;
  }
}

function readChunk(descriptor: number, into: Buffer): number {
  for (;;) {
    try {
      return readSync(descriptor, into, 0, into.length, null);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // Windows reports the end of a pipe as an error.
      if (code === 'EOF') return 0;
      if (code !== 'EAGAIN') throw error;
      // The pipe does not block, and its writer is slower than we are.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    }
  }
}

/** Reads the first `maxBytes` of a file, a pipe or a device. Only a file knows its size beforehand. */
export function readAtMost(path: string, maxBytes: number): Buffer {
  const cached = pipeContents.get(path);
  if (cached !== undefined) return cached;
  const descriptor = openForReading(path);
  try {
    const stats = fstatSync(descriptor);
    const chunks: Buffer[] = [];
    let total = 0;
    let free = Buffer.allocUnsafe(Math.min(maxBytes, stats.size + 1));
    while (total < maxBytes) {
      if (free.length === 0) free = Buffer.allocUnsafe(Math.min(maxBytes - total, CHUNK_BYTES));
      const count = readChunk(descriptor, free);
      if (count === 0) break;
      chunks.push(free.subarray(0, count));
      free = free.subarray(count);
      total += count;
    }
    const content = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks, total);
    if (!stats.isFile() || descriptor === STDIN) pipeContents.set(path, content);
    return content;
  } finally {
    if (descriptor !== STDIN) closeSync(descriptor);
  }
}
