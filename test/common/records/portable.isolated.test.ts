/** Goal: without the native packages, checksums and codecs give the same results, also for damaged and hostile bytes. */
import { crc32c as nativeCrc32c } from '@node-rs/crc32';
import lz4 from 'lz4-napi';
import snappy from 'snappy';
import { describe, expect, test, vi } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { decompress } from '../../../src/common/records/compression.ts';
import { crc32c } from '../../../src/common/records/crc32c.ts';
import * as portableLz4 from '../../../src/common/records/portable/lz4-block.ts';
import * as portableSnappy from '../../../src/common/records/portable/snappy-block.ts';
import { seedOf } from '../../support/seeds.ts';

vi.mock('../../../src/common/base/system/native-packages.ts', () => ({
  loadNative: () => undefined,
  nativeOr: (_: string, portable: unknown) => () => portable,
}));

const below = seededRandom(seedOf(1)).int;

/** Bytes with new runs and repetitions, of lengths up to `longest`. */
function sample(size: number, longest: number): Buffer {
  const bytes = Buffer.alloc(size);
  for (let at = 0; at < size;) {
    const distance = at > 0 && below(2) === 0 ? 1 + below(at) : 0;
    for (const end = Math.min(size, at + 1 + below(longest)); at < end; at++) {
      bytes[at] = distance === 0 ? below(256) : (bytes[at - distance] ?? 0);
    }
  }
  return bytes;
}

const SAMPLES = [
  ...Array.from({ length: 600 }, (_, size) => [sample(size, 20), sample(size, 600), Buffer.alloc(size, 7)]).flat(),
  ...[1, 8, 80, 700, 70_000].map((longest) => sample(65_536, longest)),
  Buffer.alloc(65_536),
];

function attempt(decode: () => Buffer | string): string {
  try {
    return decode().toString('hex');
  } catch {
    return 'rejected';
  }
}

test('CRC-32C is that of the native package', () => {
  expect(SAMPLES.map((bytes) => crc32c(bytes))).toEqual(SAMPLES.map((bytes) => nativeCrc32c(bytes)));
});

describe.each([
  { name: 'snappy', native: snappy, portable: portableSnappy, sizeBytes: 2 },
  { name: 'lz4', native: lz4, portable: portableLz4, sizeBytes: 4 },
])('$name', ({ native, portable, sizeBytes }) => {
  test('each side reads what the other has written', () => {
    const wrong = SAMPLES.filter(
      (plain) =>
        !plain.equals(native.uncompressSync(portable.compressSync(plain)) as Buffer) ||
        !plain.equals(portable.uncompressSync(native.compressSync(plain))),
    );
    expect(wrong.map(({ length }) => length)).toEqual([]);
  });

  test('the result is about as small as that of the native package', () => {
    const total = (side: typeof native | typeof portable): number =>
      SAMPLES.reduce((sum, plain) => sum + side.compressSync(plain).length, 0);
    expect(total(portable)).toBeLessThan(1.1 * total(native));
  });

  test('a damaged block is rejected, or gives the bytes that the native package gives', () => {
    let rejected = 0;
    for (let i = 0; i < 5000; i++) {
      const whole = native.compressSync(sample(200 + below(200), 2 + below(100)));
      const block = Buffer.from(whole.subarray(0, i % 5 === 0 ? sizeBytes + below(whole.length) : undefined));
      for (let n = below(3); n > 0; n--)
        block[sizeBytes + below(block.length - sizeBytes)] = below(2) * 255 || below(256);
      const expected = attempt(() => native.uncompressSync(block));
      expect(
        attempt(() => portable.uncompressSync(block)),
        block.toString('hex'),
      ).toBe(expected);
      if (expected === 'rejected') rejected++;
    }
    expect(rejected).toBeGreaterThan(1000);
  });
});

test('an lz4 block can refer to the block before it', () => {
  const plain = sample(100_000, 80);
  const [first, second] = [Buffer.from(plain.subarray(0, 65_536)), Buffer.from(plain.subarray(65_536))];
  const block = lz4.compressSync(second, first);
  expect(portableLz4.uncompressSync(block, first).equals(second)).toBe(true);
  expect(() => portableLz4.uncompressSync(block)).toThrow('distance');
});

const lz4Frame = (block: string): string =>
  `04224d18604082${Buffer.from(new Uint32Array([block.length / 2]).buffer).toString('hex')}${block}00000000`;

test.each([
  ['snappy', 'a literal of 4 GB', '05fcffffffff61', 'CORRUPT_MESSAGE'],
  ['snappy', 'a literal whose length is negative in 32 bits', '05fcfaffffff61', 'CORRUPT_MESSAGE'],
  ['snappy', 'fewer bytes than it announces', '640061', 'CORRUPT_MESSAGE'],
  ['snappy', 'a copy from before its start', '05006113ffffffff', 'CORRUPT_MESSAGE'],
  ['snappy', 'a size over the limit', 'ffffffff0f0061', 'MESSAGE_TOO_LARGE'],
  ['lz4', 'a match without a distance', lz4Frame('1061000000'), 'CORRUPT_MESSAGE'],
  ['lz4', 'more literal bytes than it has', lz4Frame('f0ffff0061'), 'CORRUPT_MESSAGE'],
  ['lz4', 'a match over the limit', lz4Frame(`1f610100${'ff'.repeat(100)}0000`), 'MESSAGE_TOO_LARGE'],
] as const)('%s with %s is rejected', (codec, _, hex, errorName) => {
  expect(() => decompress(codec, Buffer.from(hex, 'hex'), 1000)).toThrowError(expect.objectContaining({ errorName }));
});
