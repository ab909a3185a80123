import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';

/** Enough for the ids that a start needs. */
const FIRST_BYTES = 1024;

let unused: Buffer | undefined;

/** Reads from the system's own generator; empty when it has no such file. */
function readFirstBytes(): Buffer {
  const bytes = Buffer.alloc(FIRST_BYTES);
  // On Windows everybody could make a file of this name.
  if (process.platform === 'win32') return bytes.subarray(0, 0);
  try {
    const descriptor = openSync('/dev/urandom', 'r');
    try {
      return bytes.subarray(0, readSync(descriptor, bytes));
    } finally {
      closeSync(descriptor);
    }
  } catch {
    return bytes.subarray(0, 0);
  }
}

/** Random bytes that are fit for secrets. The first ones come from the system, because loading node:crypto takes 4 ms. */
export function secureRandomBytes(count: number): Buffer {
  unused ??= readFirstBytes();
  if (count > unused.length) return randomBytes(count);
  const bytes = Buffer.alloc(count);
  unused.copy(bytes);
  unused = unused.fill(0, 0, count).subarray(count);
  return bytes;
}
