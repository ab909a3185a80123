import { copyBytes, findMatches } from './matches.ts';

/**
 * Raw snappy, with the API of the snappy package: the uncompressed size as a varint, then elements. The two low bits of
 * an element's tag byte give its type.
 */

const LITERAL = 0;
const COPY_1 = 1;
const COPY_2 = 2;
/** The first byte of a literal holds `length - 1` if that is below this number; 60 to 63 mean that 1 to 4 bytes with it follow. */
const LONG_LITERAL = 60;
const MAX_COPY_BYTES = 64;

export function compressSync(uncompressed: Buffer): Buffer {
  const block = Buffer.allocUnsafe(32 + uncompressed.length + Math.ceil(uncompressed.length / 6));
  let to = 0;
  let size = uncompressed.length;
  for (; size >= 0x80; size >>>= 7) block[to++] = (size & 0x7f) | 0x80;
  block[to++] = size;
  let literalStart = 0;
  const writeLiteral = (end: number): void => {
    const length = end - literalStart;
    if (length === 0) return;
    if (length <= LONG_LITERAL) block[to++] = (length - 1) << 2;
    else to = block.writeUInt16LE(length - 1, block.writeUInt8((LONG_LITERAL + 1) << 2, to));
    to = copyBytes(uncompressed, literalStart, block, to, length);
  };
  findMatches(uncompressed, (at, distance, length) => {
    writeLiteral(at);
    for (let rest = length; rest > 0; rest -= MAX_COPY_BYTES) {
      block[to++] = ((Math.min(rest, MAX_COPY_BYTES) - 1) << 2) | COPY_2;
      to = block.writeUInt16LE(distance, to);
    }
    literalStart = at + length;
  });
  writeLiteral(uncompressed.length);
  return block.subarray(0, to);
}

/** The caller must have checked the block's uncompressed size. */
export function uncompressSync(block: Buffer): Buffer {
  let at = 0;
  const readNumber = (bytes: number): number => {
    if (at + bytes > block.length) throw new Error('the block ends within an element');
    at += bytes;
    return block.readUIntLE(at - bytes, bytes);
  };
  let size = 0;
  for (let byte = 0x80, factor = 1; byte >= 0x80; factor *= 0x80) {
    byte = readNumber(1);
    size += (byte & 0x7f) * factor;
  }
  const uncompressed = Buffer.allocUnsafe(size);
  let to = 0;
  while (at < block.length) {
    const tag = readNumber(1);
    const kind = tag & 3;
    const upper = tag >> 2;
    let length = kind === COPY_1 ? 4 + (upper & 7) : upper + 1;
    if (kind === LITERAL && upper >= LONG_LITERAL) length = readNumber(upper - LONG_LITERAL + 1) + 1;
    if (to + length > size) throw new Error(`the block has more than its ${size} bytes`);
    if (kind === LITERAL) {
      if (at + length > block.length) throw new Error('the block ends within a literal');
      to = copyBytes(block, at, uncompressed, to, length);
      at += length;
    } else {
      const distance = kind === COPY_1 ? ((tag >> 5) << 8) | readNumber(1) : readNumber(kind === COPY_2 ? 2 : 4);
      if (distance === 0 || distance > to) throw new Error(`a copy has the distance ${distance} at byte ${to}`);
      to = copyBytes(uncompressed, to - distance, uncompressed, to, length);
    }
  }
  if (to < size) throw new Error(`the block has ${to} of its ${size} bytes`);
  return uncompressed;
}
