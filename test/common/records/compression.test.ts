import { randomBytes } from 'node:crypto';
import lz4 from 'lz4-napi';
import snappy from 'snappy';
import { describe, expect, test } from 'vitest';
import { type CodecName, compress, decompress } from '../../../src/common/records/compression.ts';

const CODECS: CodecName[] = ['gzip', 'snappy', 'lz4', 'zstd'];
const MAX = 64 * 1024 * 1024;
const text = Buffer.from('The quick brown fox jumps over the lazy dog. '.repeat(10_000));

describe.each(CODECS)('%s', (codec) => {
  test('data of any size is the same after compression and decompression', () => {
    for (const plain of [Buffer.from('a'), text, randomBytes(200_000), Buffer.alloc(65536), Buffer.alloc(65537, 1)]) {
      expect(decompress(codec, compress(codec, plain), MAX).equals(plain)).toBe(true);
    }
  });

  test('data that decompresses to more than the limit throws MESSAGE_TOO_LARGE', () => {
    const bomb = compress(codec, Buffer.alloc(8 * 1024 * 1024));
    expect(() => decompress(codec, bomb, 1024 * 1024)).toThrowError(
      expect.objectContaining({ errorName: 'MESSAGE_TOO_LARGE' }),
    );
    expect(decompress(codec, bomb, 8 * 1024 * 1024)).toHaveLength(8 * 1024 * 1024);
  });

  test('incomplete or damaged bytes throw a KafkaError', () => {
    const whole = compress(codec, text);
    expect(() => decompress(codec, whole.subarray(0, whole.length - 9), MAX)).toThrowError(
      expect.objectContaining({ errorName: 'CORRUPT_MESSAGE' }),
    );
    expect(() => decompress(codec, Buffer.alloc(0), MAX)).toThrowError(
      expect.objectContaining({ errorName: 'CORRUPT_MESSAGE' }),
    );
    for (let i = 0; i < 300; i++) {
      const damaged = Buffer.from(whole);
      damaged[Math.floor((i * whole.length) / 300)] = i & 0xff;
      try {
        decompress(codec, damaged, MAX);
      } catch (error) {
        expect(error).toMatchObject({ name: 'KafkaError' });
      }
    }
  });
});

// Goal: a batch of 1 MB cannot take seconds to decompress because it consists of blocks of one byte.
describe('records in more blocks than any client makes are rejected', () => {
  const MAX_BLOCKS = 16;
  const tooMany = expect.objectContaining({ errorName: 'CORRUPT_MESSAGE', message: expect.stringContaining('blocks') });

  test('snappy', () => {
    const header = compress('snappy', Buffer.alloc(0));
    const blocks = (count: number) =>
      Buffer.concat([header, ...Array(count).fill(Buffer.from('00000003010041', 'hex'))]);
    expect(decompress('snappy', blocks(MAX_BLOCKS), MAX).toString()).toBe('A'.repeat(MAX_BLOCKS));
    expect(() => decompress('snappy', blocks(1000), MAX)).toThrowError(tooMany);
  });

  test('lz4', () => {
    const header = compress('lz4', Buffer.alloc(0)).subarray(0, 7);
    const blocks = (count: number) =>
      Buffer.concat([header, ...Array(count).fill(Buffer.from('020000001041', 'hex')), Buffer.alloc(4)]);
    expect(decompress('lz4', blocks(MAX_BLOCKS), MAX).toString()).toBe('A'.repeat(MAX_BLOCKS));
    expect(() => decompress('lz4', blocks(1000), MAX)).toThrowError(tooMany);
  });
});

describe('frame formats', () => {
  test('are those of Kafka', () => {
    expect(compress('gzip', text).subarray(0, 3).toString('hex')).toBe('1f8b08');
    expect(compress('snappy', text).subarray(0, 16).toString('hex')).toBe('82534e41505059000000000100000001');
    expect(compress('lz4', text).subarray(0, 7).toString('hex')).toBe('04224d18604082');
    expect(compress('lz4', text).subarray(-4).toString('hex')).toBe('00000000');
    expect(compress('zstd', text).subarray(0, 4).toString('hex')).toBe('28b52ffd');
  });

  test('snappy without a container is read, but not when it announces too large a size', () => {
    expect(decompress('snappy', snappy.compressSync(text), MAX).equals(text)).toBe(true);
    expect(() => decompress('snappy', Buffer.from('ffffffff0f0061', 'hex'), MAX)).toThrowError(
      expect.objectContaining({ errorName: 'MESSAGE_TOO_LARGE' }),
    );
  });

  test('lz4 frames of other libraries are read: checksums, large blocks, content size', () => {
    const plain = Buffer.concat([text, text, text]);
    for (const options of [{}, { blockChecksums: true }, { contentChecksum: true, blockChecksums: true }]) {
      expect(decompress('lz4', lz4.compressFrameSync(plain, options), MAX).equals(plain)).toBe(true);
    }
    expect(lz4.decompressFrameSync(compress('lz4', plain)).equals(plain)).toBe(true);
  });

  test('lz4 blocks that depend on the previous block are read', () => {
    const first = Buffer.from(text.subarray(0, 65536));
    const second = Buffer.from(text.subarray(65536, 100_000));
    const part = (plain: Buffer, dictionary?: Buffer): Buffer => {
      const block = dictionary === undefined ? lz4.compressSync(plain) : lz4.compressSync(plain, dictionary);
      block.writeUInt32LE(block.length - 4, 0);
      return block;
    };
    const frame = Buffer.concat([
      Buffer.from('04224d18404000', 'hex'),
      part(first),
      part(second, first),
      Buffer.alloc(4),
    ]);
    expect(decompress('lz4', frame, MAX).equals(Buffer.concat([first, second]))).toBe(true);
  });
});
