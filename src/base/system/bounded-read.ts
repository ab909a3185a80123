import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

const CHUNK_BYTES = 64 * 1024;
const STDIN = 0;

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
  const descriptor = openForReading(path);
  try {
    const chunks: Buffer[] = [];
    let total = 0;
    let room = Buffer.allocUnsafe(Math.min(maxBytes, fstatSync(descriptor).size + 1));
    while (total < maxBytes) {
      if (room.length === 0) room = Buffer.allocUnsafe(Math.min(maxBytes - total, CHUNK_BYTES));
      const count = readChunk(descriptor, room);
      if (count === 0) break;
      chunks.push(room.subarray(0, count));
      room = room.subarray(count);
      total += count;
    }
    return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks, total);
  } finally {
    if (descriptor !== STDIN) closeSync(descriptor);
  }
}
