import { EMPTY_BUFFER } from '../../base/bytes.ts';
import { copyBytes, findMatches } from './matches.ts';

/**
 * The LZ4 block format, with the API of lz4-napi: four bytes with the uncompressed size come first. A block is a list
 * of sequences: a token with two lengths, literal bytes, and the distance of a match. The last sequence has no match.
 */

const SIZE_BYTES = 4;
const MIN_MATCH_BYTES = 4;
/** This length in a token continues in the next bytes. */
const EXTENDED_LENGTH = 15;

export function compressSync(uncompressed: Buffer): Buffer {
  const block = Buffer.allocUnsafe(SIZE_BYTES + uncompressed.length + Math.ceil(uncompressed.length / 255) + 16);
  let to = block.writeUInt32LE(uncompressed.length, 0);
  let literalStart = 0;
  const writeLongLength = (length: number): void => {
    for (let rest = length - EXTENDED_LENGTH; rest >= 0; rest -= 255) block[to++] = Math.min(rest, 255);
  };
  const writeLiterals = (end: number, matchLength: number): void => {
    block[to++] = (Math.min(end - literalStart, EXTENDED_LENGTH) << 4) | Math.min(matchLength, EXTENDED_LENGTH);
    writeLongLength(end - literalStart);
    to = copyBytes(uncompressed, literalStart, block, to, end - literalStart);
  };
  findMatches(uncompressed, (at, distance, length) => {
    writeLiterals(at, length - MIN_MATCH_BYTES);
    to = block.writeUInt16LE(distance, to);
    writeLongLength(length - MIN_MATCH_BYTES);
    literalStart = at + length;
  });
  writeLiterals(uncompressed.length, 0);
  return block.subarray(0, to);
}

/** Decompresses a block whose size field is the limit for the result. Matches may reach back into `dictionary`. */
export function uncompressSync(block: Buffer, dictionary: Buffer = EMPTY_BUFFER): Buffer {
  const limit = block.readUInt32LE(0);
  // One byte of a block gives at most 255 bytes.
  const uncompressed = Buffer.allocUnsafe(dictionary.length + Math.min(limit, block.length * 255));
  let to = dictionary.copy(uncompressed);
  let at = SIZE_BYTES;
  const nextByte = (): number => {
    const byte = block[at++];
    if (byte === undefined) throw new Error('the block ends within a sequence');
    return byte;
  };
  const readLength = (short: number): number => {
    let length = short;
    for (let byte = short === EXTENDED_LENGTH ? 255 : 0; byte === 255; length += byte) byte = nextByte();
    return length;
  };
  const checkCapacity = (length: number): void => {
    if (to + length > uncompressed.length) throw new Error(`the limit of ${limit} bytes is too small`);
  };
  for (;;) {
    const token = nextByte();
    const literalBytes = readLength(token >> 4);
    if (at + literalBytes > block.length) throw new Error('the block ends within its literal bytes');
    checkCapacity(literalBytes);
    to = copyBytes(block, at, uncompressed, to, literalBytes);
    at += literalBytes;
    if (at === block.length) return uncompressed.subarray(dictionary.length, to);
    const distance = nextByte() | (nextByte() << 8);
    const length = MIN_MATCH_BYTES + readLength(token & EXTENDED_LENGTH);
    if (distance === 0 || distance > to) throw new Error(`a match has the distance ${distance} at byte ${to}`);
    checkCapacity(length);
    to = copyBytes(uncompressed, to - distance, uncompressed, to, length);
  }
}
