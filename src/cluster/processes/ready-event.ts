import { readFrom } from '../../base/system/files/log-file.ts';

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
    if (isFound) return true;
    const bytes = readFrom(path, readBytes);
    readBytes += bytes.length;
    const text = tail + bytes.toString('latin1');
    isFound = text.includes(READY_LINE);
    tail = text.slice(-READY_LINE.length);
    return isFound;
  };
}
