/**
 * Goal: Avro payloads become JSON that shows the values as they are, with all digits, and a payload that was made to do harm only gets
 * an error.
 */
import avsc, { type Schema } from 'avsc';
import { describe, expect, test } from 'vitest';
import { avroFormat } from '../../../../src/schema-registry/formats/avro/index.ts';

function decode(schema: unknown, payload: Buffer): string {
  return avroFormat.parse(JSON.stringify(schema), []).toJson(payload);
}

/** Encodes with avsc. */
function encode(schema: Schema, value: unknown): Buffer {
  return avsc.Type.forSchema(schema, { wrapUnions: true }).toBuffer(value);
}

test('a record becomes an object, and values of unions are plain', () => {
  const schema: Schema = {
    type: 'record',
    name: 'Order',
    fields: [
      { name: 'id', type: 'long' },
      { name: 'paid', type: 'boolean' },
      { name: 'note', type: ['null', 'string'] },
      { name: 'none', type: ['null', 'string'] },
      { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'SENT'] } },
      { name: 'items', type: { type: 'array', items: 'int' } },
      { name: 'prices', type: { type: 'map', values: 'double' } },
      { name: 'raw', type: 'bytes' },
      { name: 'weight', type: 'float' },
    ],
  };
  const value = {
    id: -12345678,
    paid: true,
    note: { string: 'a "quoted" ü' },
    none: null,
    state: 'SENT',
    items: [1, -2, 300_000],
    prices: { 'a b': 0.1, c: 1e21 },
    raw: Buffer.from([0x61, 0x00, 0xff]),
    weight: 0.1,
  };
  expect(decode(schema, encode(schema, value))).toBe(
    '{"id":-12345678,"paid":true,"note":"a \\"quoted\\" ü","none":null,"state":"SENT","items":[1,-2,300000],"prices":{"a b":0.1,"c":1e+21},"raw":"a\\u0000ÿ","weight":0.1}',
  );
});

test('a long keeps all its digits', () => {
  expect(decode('long', Buffer.from('feffffffffffffffff01', 'hex'))).toBe('9223372036854775807');
  expect(decode('long', Buffer.from('ffffffffffffffffff01', 'hex'))).toBe('-9223372036854775808');
});

test('blocks with their size in bytes are read', () => {
  // A count of -2, the size 2, the items 1 and 2, and the end.
  expect(decode({ type: 'array', items: 'int' }, Buffer.from([0x03, 0x04, 0x02, 0x04, 0x00]))).toBe('[1,2]');
});

test('numbers that JSON does not have are strings', () => {
  expect(decode('double', encode('double', Number.NaN))).toBe('"NaN"');
  expect(decode('float', encode('float', Number.NEGATIVE_INFINITY))).toBe('"-Infinity"');
});

describe('a logical type', () => {
  const fixed = (size: number, logicalType: string): unknown => ({ type: 'fixed', name: 'F', size, logicalType });
  const long = (logicalType: string): unknown => ({ type: 'long', logicalType });
  const int = (logicalType: string): unknown => ({ type: 'int', logicalType });

  test.each<[string, unknown, string, string]>([
    ['decimal', { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 }, '04d2', '12.34'],
    ['negative decimal', { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 3 }, 'ff', '-0.001'],
    [
      'decimal with a huge scale',
      { type: 'bytes', logicalType: 'decimal', precision: 2e9, scale: 1e9 },
      '07',
      '7E-1000000000',
    ],
    ['date before 1970', int('date'), '01', '"1969-12-31"'],
    ['time-millis', int('time-millis'), '02', '"00:00:00.001"'],
    ['time-millis out of range', int('time-millis'), '01', '-1'],
    ['timestamp-millis', long('timestamp-millis'), '02', '"1970-01-01T00:00:00.001Z"'],
    ['timestamp-micros before 1970', long('timestamp-micros'), '01', '"1969-12-31T23:59:59.999999Z"'],
    ['local-timestamp-nanos', long('local-timestamp-nanos'), '02', '"1970-01-01T00:00:00.000000001"'],
    ['timestamp out of range', long('timestamp-millis'), 'feffffffffffffffff01', '9223372036854775807'],
    ['uuid', fixed(16, 'uuid'), '00112233445566778899aabbccddeeff', '"00112233-4455-6677-8899-aabbccddeeff"'],
    ['duration', fixed(12, 'duration'), '010000000200000004000000', '"P1M2DT0.004S"'],
    ['invalid logical type', int('uuid'), '02', '1'],
  ])('%s is written for people', (_name, schema, payload, expected) => {
    expect(decode(schema, Buffer.from(payload, 'hex'))).toBe(expected);
  });
});

describe('a payload that does not fit', () => {
  const HUGE_COUNT = Buffer.from('feffffffffffffffff01', 'hex');
  const list = { type: 'record', name: 'List', fields: [{ name: 'next', type: ['null', 'List'] }] };
  const endless = { type: 'record', name: 'Endless', fields: [{ name: 'next', type: 'Endless' }] };
  const longName = { type: 'record', name: 'R', fields: [{ name: 'n'.repeat(5_000), type: 'boolean' }] };

  test.each<[string, unknown, Buffer, RegExp]>([
    ['truncated', 'string', Buffer.from([0x08, 0x61]), /length 4|ends early/],
    ['with bytes after the value', 'int', Buffer.from([0x02, 0x02]), /bytes left: 1/],
    ['with an unknown type of a union', ['null', 'int'], Buffer.from([0x04]), /index 2, but there are 2 types/],
    ['with a long for an int', 'int', HUGE_COUNT, /where the schema has an int/],
    ['with a string of many bytes', 'string', HUGE_COUNT, /length 9223372036854775807/],
    ['with very many empty items', { type: 'array', items: 'null' }, HUGE_COUNT, /more values than its bytes can hold/],
    ['with a number that does not end', 'long', Buffer.alloc(20, 0xff), /more than 10 bytes/],
    ['with a very long list', list, Buffer.alloc(100_000, 2), /nested more than/],
    ['of an endless type', endless, Buffer.alloc(0), /nested more than/],
    [
      'with much more text than bytes',
      { type: 'array', items: longName },
      Buffer.concat([Buffer.from([0xc0, 0x84, 0x3d]), Buffer.alloc(500_000)]),
      /characters as JSON/,
    ],
  ])('%s gets an error', (_name, schema, payload, message) => {
    expect(() => decode(schema, payload)).toThrow(message);
  });
});
