/** Goal: the hash is XXH3 with 64 bits, for inputs of every length. The expected values come from the reference implementation. */
import { xxh3 as native } from '@node-rs/xxhash';
import { expect, test } from 'vitest';
import { portableXxh3 } from '../../../../src/server/group-coordinator/modern/portable-xxh3.ts';
import { xxh3 } from '../../../../src/server/group-coordinator/modern/xxh3.ts';

test.each([
  [0, '2d06800538d394c2'],
  [16, '86abf6baccea0858'],
  [128, '10d17f72c0ccba41'],
  [240, 'b6cfaf343fab81e6'],
  [5000, 'e4007929540f095c'],
] as const)('%i bytes have the hash %s', (length, expected) => {
  const bytes = Buffer.from(Array.from({ length }, (_, i) => (i * 131 + 7) & 255));
  expect(xxh3(bytes).toString(16).padStart(16, '0')).toBe(expected);
});

test('the code without the native package gives the same hashes', () => {
  const bytes = Buffer.from(Array.from({ length: 5000 }, (_, i) => (i * i * 131 + 7) % 251));
  const lengths = [...Array(330).keys(), 1023, 1024, 1025, 1088, 1089, 2048, 2049, 5000];
  const inputs = lengths.map((length) => bytes.subarray(bytes.length - length));
  expect(inputs.map((input) => portableXxh3(input))).toEqual(inputs.map((input) => native.xxh64(input)));
});
