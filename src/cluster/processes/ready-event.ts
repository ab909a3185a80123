import { closeSync, openSync, readSync, statSync } from 'node:fs';

/** The start of the line with which a node says that it serves clients. */
export const READY_EVENT = '{"event":"ready"';

const READY_LINE = `\n${READY_EVENT}`;

/**
 * Returns a function that tells whether a node's log has the ready event behind the line that ends at `position`. Each call reads
 * only what is new. The log is looked at, because a node outlives its launcher and so has no pipe to it.
 */
export function watchForReadyEvent(path: string, position: number): () => boolean {
  let readBytes = position;
  let tail = '\n';
  let isFound = false;
  return () => {
    const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (isFound || size <= readBytes) return isFound;
    const bytes = Buffer.allocUnsafe(size - readBytes);
    const descriptor = openSync(path, 'r');
    try {
      const count = readSync(descriptor, bytes, 0, bytes.length, readBytes);
      readBytes += count;
      const text = tail + bytes.toString('latin1', 0, count);
      isFound = text.includes(READY_LINE);
      tail = text.slice(-READY_LINE.length);
    } finally {
      closeSync(descriptor);
    }
    return isFound;
  };
}
