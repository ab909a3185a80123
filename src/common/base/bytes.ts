import type { ExactInt64 } from './java/exact-int64.ts';

/** An empty buffer that everyone can share. */
export const EMPTY_BUFFER: Buffer = Buffer.alloc(0);

/** Makes no bigint or string for a safe integer. */
export function readExactInt64(buffer: Buffer, at: number): ExactInt64 {
  const value = buffer.readInt32BE(at) * 0x1_0000_0000 + buffer.readUInt32BE(at + 4);
  return Number.isSafeInteger(value) ? value : `${buffer.readBigInt64BE(at)}`;
}
