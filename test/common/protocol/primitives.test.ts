import { runInNewContext } from 'node:vm';
import { describe, expect, test } from 'vitest';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { Reader } from '../../../src/common/protocol/reader.ts';
import { TruncatingWriter, Writer } from '../../../src/common/protocol/writer.ts';

function written(write: (writer: Writer) => void): string {
  const writer = new Writer(1);
  write(writer);
  return writer.toBuffer().toString('hex');
}

const readerOf = (hex: string): Reader => new Reader(Buffer.from(hex, 'hex'));

// Goal: each primitive type is encoded exactly as Kafka's protocol guide says.
describe('primitive types', () => {
  test.each([
    [0, '00'],
    [127, '7f'],
    [128, '8001'],
    [300, 'ac02'],
    [16384, '808001'],
    [4294967295, 'ffffffff0f'],
  ])('an unsigned varint of %d is written and read as %s', (value, hex) => {
    expect(written((writer) => writer.uvarint(value))).toBe(hex);
    expect(readerOf(hex).uvarint()).toBe(value);
  });

  test.each([
    [0, '0000000000000000'],
    [-1, 'ffffffffffffffff'],
    [4294967296, '0000000100000000'],
    [-4294967297, 'fffffffeffffffff'],
    [Number.MAX_SAFE_INTEGER, '001fffffffffffff'],
    [Number.MIN_SAFE_INTEGER, 'ffe0000000000001'],
    [Number.POSITIVE_INFINITY, '7fffffffffffffff'],
    [Number.NEGATIVE_INFINITY, '8000000000000000'],
  ])('an int64 of %d is written and read as %s', (value, hex) => {
    expect(written((writer) => writer.int64(value))).toBe(hex);
    expect(readerOf(hex).int64()).toBe(value);
  });

  test('an int64 that a number cannot hold exactly is rejected, never rounded', () => {
    expect(() => readerOf('0020000000000000').int64()).toThrow(/received 9007199254740992/);
    expect(() => written((writer) => writer.int64(2 ** 53))).toThrow(RangeError);
    expect(() => written((writer) => writer.int64(1.5))).toThrow(RangeError);
  });

  test.each([
    ['int8', 128],
    ['int8', -129],
    ['int16', 32768],
    ['uint16', -1],
    ['uint16', 65536],
    ['int32', 2147483648],
    ['uint32', -1],
    ['int32', 0.5],
    ['int16', Number.NaN],
  ] as const)('%s rejects %d', (kind, value) => {
    expect(() => written((writer) => writer[kind](value))).toThrow(/is outside the range of/);
  });

  test('strings have a length in bytes, not in characters', () => {
    expect(written((writer) => writer.string('é'))).toBe('0002c3a9');
    expect(written((writer) => writer.compactString('é'))).toBe('03c3a9');
    expect(written((writer) => writer.nullableString(null))).toBe('ffff');
    expect(written((writer) => writer.compactNullableString(null))).toBe('00');
  });

  test.each(['', 'plain', 'a'.repeat(40), 'é', '日本語テキスト', '👍', 'mixed é', `${'x'.repeat(300)}ü`, '\ud800'])(
    'a string is read as it was written: %j',
    (text) => {
      const expected = Buffer.from(text).toString();
      for (const kind of ['string', 'nullableString', 'compactString', 'compactNullableString'] as const) {
        const hex = written((writer) => writer[kind](text));
        expect(readerOf(hex)[kind](), kind).toBe(expected);
      }
    },
  );

  // Kafka has the same limit, although the length in front of a compact string could be larger.
  test('a string of more than 32767 bytes is neither written nor read', () => {
    const text = 'x'.repeat(32768);
    for (const kind of ['string', 'compactString'] as const) {
      expect(() => written((writer) => writer[kind](text))).toThrow(/longer than 32767/);
    }
    const bytes = Buffer.concat([Buffer.from([0x81, 0x80, 0x02]), Buffer.from(text)]);
    expect(() => new Reader(bytes).compactString()).toThrow(/longer than 32767/);
  });

  test('invalid UTF-8 is rejected when the string would be too long to be written again', () => {
    const bytes = Buffer.alloc(2 + 32_767, 0xff);
    bytes.writeInt16BE(32_767, 0);
    expect(() => new Reader(bytes).string()).toThrow(/not valid UTF-8/);
  });

  test('a response shortens an error message that is too long, and splits no character', () => {
    const writer = new TruncatingWriter();
    writer.string('日'.repeat(20_000));
    expect(new Reader(writer.toBuffer()).string()).toBe('日'.repeat(10_922));
  });

  test('a message that grows without end is rejected', () => {
    const writer = new Writer();
    const long = 'x'.repeat(32_767);
    expect(() => {
      for (let i = 0; i < 1_000_000; i++) writer.string(long);
    }).toThrow(KafkaError);
    expect(writer.sizeBytes).toBeLessThan(100_000_000);
  });

  test('uuids are sixteen bytes', () => {
    expect(written((writer) => writer.uuid('AAAAAAAAAAAAAAAAAAAAAQ'))).toBe('00000000000000000000000000000001');
    expect(readerOf('00000000000000000000000000000001').uuid()).toBe('AAAAAAAAAAAAAAAAAAAAAQ');
    expect(() => written((writer) => writer.uuid('no uuid'))).toThrow(RangeError);
  });

  test.each([
    ['string', 'ffff'],
    ['compactString', '00'],
    ['bytes', 'ffffffff'],
    ['compactBytes', '00'],
  ] as const)('%s does not accept null', (kind, hex) => {
    expect(() => readerOf(hex)[kind]()).toThrow(KafkaError);
  });

  test('an unsigned varint of more than 32 bits is rejected', () => {
    expect(() => readerOf('ffffffffff01').uvarint()).toThrow(KafkaError);
    expect(() => readerOf('ffffffff1f').uvarint()).toThrow(KafkaError);
  });
});

// Goal: copied bytes and referenced records stay in order, however the buffer grows.
describe('chunks of records', () => {
  test('large records are referenced, not copied', () => {
    const records = Buffer.alloc(5000, 7);
    const writer = new Writer(8);
    writer.int32(1);
    writer.records(records);
    writer.int32(2);
    const chunks = writer.finish();
    expect(chunks.some((chunk) => chunk === records)).toBe(true);
    expect(Buffer.concat(chunks).toString('hex')).toBe(`00000001${'00001388'}${'07'.repeat(5000)}00000002`);
  });

  test('several chunks are written as one value', () => {
    const chunks = [Buffer.alloc(3000, 1), Buffer.alloc(2, 2), Buffer.alloc(4000, 3)];
    const hex = written((writer) => writer.compactRecords(chunks));
    expect(readerOf(hex).compactBytes().equals(Buffer.concat(chunks))).toBe(true);
  });

  test('bytes of another global Uint8Array class are written, as test runners with jsdom have one', () => {
    const foreign: Uint8Array = runInNewContext('new Uint8Array([1, 2, 3])');
    expect(foreign instanceof Uint8Array).toBe(false);
    expect(written((writer) => writer.compactRecords(foreign))).toBe('04010203');
  });

  test('the size in front of a part is right, however many bytes the size itself takes', () => {
    for (const size of [0, 1, 127, 128, 16383, 16384, 70000]) {
      const hex = written((writer) => {
        writer.int8(9);
        const start = writer.beginSized();
        writer.raw(Buffer.alloc(size, 5));
        writer.endSized(start);
        writer.int8(8);
      });
      const reader = readerOf(hex);
      expect(reader.int8()).toBe(9);
      expect(reader.uvarint()).toBe(size);
      expect(reader.view(size).equals(Buffer.alloc(size, 5))).toBe(true);
      expect(reader.int8()).toBe(8);
      expect(reader.remaining).toBe(0);
    }
  });

  test('a number in the first bytes can still be changed after large records were written', () => {
    const writer = new Writer(4);
    writer.int32(0);
    writer.records(Buffer.alloc(9000, 1));
    writer.patchInt32(0, writer.sizeBytes - 4);
    expect(Buffer.concat(writer.finish()).readInt32BE(0)).toBe(9004);
  });
});
