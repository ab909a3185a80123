/** Goal: long bytes are shortened before their CRC-32C is computed, and the result is that of the libraries for all of them. */
import { createCipheriv } from 'node:crypto';
import { crc32c as nativeCrc32c } from '@node-rs/crc32';
import { afterEach, expect, test, vi } from 'vitest';
import { createShortener } from '../../src/records/crc-folding.ts';
import { crc32c } from '../../src/records/crc32c.ts';

/** Bytes without a pattern, the same in each run. */
const NOISE = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(3_000_000));

afterEach(() => {
  vi.unstubAllGlobals();
});

test('every length keeps its checksum, also where a step or a piece ends', () => {
  const shorten = createShortener();
  const piece = 48 * 1024;
  const starts = [6 * 1024, 2 * 5275 - 70, piece + 5275 - 70, 2 * piece + 5275 - 70, piece + 2 * 5275 - 70, 1_000_000];
  for (const length of starts.flatMap((start) => Array.from({ length: 200 }, (_, i) => start + i))) {
    const bytes = NOISE.subarray(length % 17, (length % 17) + length);
    const short = shorten(bytes);
    expect(short.length).toBeLessThan(5400);
    expect(nativeCrc32c(short), `${length} bytes`).toBe(nativeCrc32c(bytes));
  }
});

test('crc32c agrees with the library on short, long and uniform bytes, and changes none of them', () => {
  const uniform = [Buffer.alloc(100_000), Buffer.alloc(100_000, 0xff)];
  for (const bytes of [...[0, 1, 32_767, 32_768, NOISE.length].map((n) => NOISE.subarray(0, n)), ...uniform]) {
    const expected = nativeCrc32c(bytes);
    expect(crc32c(bytes)).toBe(expected);
    expect(nativeCrc32c(bytes)).toBe(expected);
  }
});

test('without WebAssembly the bytes stay as they are', () => {
  vi.stubGlobal('WebAssembly', undefined);
  expect(createShortener()(NOISE)).toBe(NOISE);
});
