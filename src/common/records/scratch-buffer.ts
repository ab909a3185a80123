import { EMPTY_BUFFER } from '../base/bytes.ts';

const MAX_KEPT_BYTES = 2 * 1024 * 1024;

/** Memory for an intermediate result, which its next use overwrites. New buffers for each batch would make V8 run full collections. */
export class ScratchBuffer {
  #memory: Buffer = EMPTY_BUFFER;

  /** An uninitialized buffer of exactly this size. */
  take(sizeBytes: number): Buffer {
    if (sizeBytes > MAX_KEPT_BYTES) return Buffer.allocUnsafe(sizeBytes);
    if (sizeBytes > this.#memory.length) this.#memory = Buffer.allocUnsafeSlow(Math.min(2 * sizeBytes, MAX_KEPT_BYTES));
    return this.#memory.subarray(0, sizeBytes);
  }
}

/** Joins the parts in `scratch`, or else in a new buffer. A single part is not copied. */
export function concat(parts: readonly Buffer[], scratch: ScratchBuffer | undefined): Buffer {
  if (parts.length <= 1) return parts[0] ?? EMPTY_BUFFER;
  if (scratch === undefined) return Buffer.concat(parts);
  const joined = scratch.take(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) at += part.copy(joined, at);
  return joined;
}
