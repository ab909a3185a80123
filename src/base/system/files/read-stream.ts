import { constants, createReadStream, openSync, statSync } from 'node:fs';
import { Socket } from 'node:net';
import { addAbortSignal, type Readable } from 'node:stream';

/**
 * Opens a file or a named pipe as a stream that the signal ends. A file stream on a silent pipe would block a thread, and the process
 * could not exit. On Windows, only a file stream can read a pipe by its path.
 */
export function readStreamOf(path: string, signal: AbortSignal): Readable {
  if (process.platform === 'win32' || !statSync(path).isFIFO()) return createReadStream(path, { signal });
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  return addAbortSignal(signal, new Socket({ fd, readable: true, writable: false }));
}
