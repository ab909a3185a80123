/**
 * The LZ77 match finding that snappy and LZ4 share.
 *
 * These codecs are the fallback when the native packages are missing. They are not from npm, because the decoders there
 * (snappyjs, lz4js) trust their input, and a broker decodes the bytes of any client.
 */

/** The largest input. Every distance in it fits into two bytes. */
const MAX_BLOCK_BYTES = 64 * 1024;
const MIN_MATCH_BYTES = 4;
const HASH_BITS = 12;
/** LZ4 wants five literal bytes at the end of a block, and no match that starts in the last twelve. */
const LAST_LITERAL_BYTES = 5;
const LAST_MATCH_DISTANCE = 12;

/** Calls `onMatch` for repeated bytes, from the front to the back. The `length` bytes at `at` are also at `at - distance`. */
export function findMatches(input: Buffer, onMatch: (at: number, distance: number, length: number) => void): void {
  if (input.length > MAX_BLOCK_BYTES) throw new RangeError(`a block of ${input.length} bytes is too large`);
  const lastSeen = new Uint16Array(1 << HASH_BITS);
  const end = input.length - LAST_LITERAL_BYTES;
  let misses = 0;
  for (let at = 1; at <= input.length - LAST_MATCH_DISTANCE;) {
    const word = input.readInt32LE(at);
    const hash = Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS);
    const candidate = lastSeen[hash] ?? 0;
    lastSeen[hash] = at;
    if (input.readInt32LE(candidate) !== word) {
      // The steps grow in data that does not repeat.
      at += 1 + (misses++ >> 6);
      continue;
    }
    let length = MIN_MATCH_BYTES;
    while (at + length < end && input[at + length] === input[candidate + length]) length++;
    onMatch(at, at - candidate, length);
    at += length;
    misses = 0;
  }
}

/** Copies bytes one by one, so a match may overlap its own result. Returns the position after them. */
export function copyBytes(from: Buffer, fromAt: number, to: Buffer, toAt: number, length: number): number {
  for (let i = 0; i < length; i++) to[toAt + i] = from[fromAt + i] ?? 0;
  return toAt + length;
}
