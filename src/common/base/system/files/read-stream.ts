import { constants, createReadStream, fstatSync, openSync, statSync } from 'node:fs';
import { Socket } from 'node:net';
import { addAbortSignal, type Readable } from 'node:stream';
import { attempt } from '../../errors.ts';

const STDIN = 0;
/** Node reads a file in chunks of 64 KiB, and each of them costs a trip to another thread. */
const CHUNK_BYTES = 512 * 1024;

/** Opens the standard input. Call it only once. */
export function openStdin(): Readable {
  const isFile = attempt(() => fstatSync(STDIN).isFile());
  return isFile ? createReadStream('', { fd: STDIN, autoClose: false, highWaterMark: CHUNK_BYTES }) : process.stdin;
}

/**
 * Opens a file or a named pipe as an abortable stream. A file stream on an idle pipe would block a thread, and the
 * process could not exit. On Windows, only a file stream can read a pipe by its path.
 */
export function readStreamOf(path: string, signal: AbortSignal): Readable {
  if (process.platform === 'win32' || !statSync(path).isFIFO())
    return createReadStream(path, { signal, highWaterMark: CHUNK_BYTES });
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  return addAbortSignal(signal, new Socket({ fd, readable: true, writable: false }));
}
