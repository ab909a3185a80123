/** Goal: text that a person has edited is encoded as it was meant, or rejected with the place of the mistake. */
import { describe, expect, test } from 'vitest';
import { avroFormat } from '../../../src/schema-registry/formats/avro/index.ts';
import { jsonSchemaFormat } from '../../../src/schema-registry/formats/json-schema/index.ts';
import { protobufFormat } from '../../../src/schema-registry/formats/protobuf/index.ts';
import type { ParsedSchema } from '../../../src/schema-registry/types.ts';

const avro = (schema: unknown): ParsedSchema => avroFormat.parse(JSON.stringify(schema), []);
const json = (schema: unknown): ParsedSchema => jsonSchemaFormat.parse(JSON.stringify(schema), []);
const protobuf = (body: string): ParsedSchema => protobufFormat.parse(`syntax = "proto3"; ${body}`, []);
const record = (...fields: unknown[]): unknown => ({ type: 'record', name: 'R', fields });

const ORDER = avro(
  record(
    { name: 'total', type: 'long' },
    { name: 'items', type: { type: 'array', items: { type: 'map', values: 'int' } }, default: [] },
  ),
);
const UNION = avro(record({ name: 'u', type: ['null', 'int'] }, { name: 'v', type: ['null', 'int', 'boolean'] }));
const DECIMAL = avro({ type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 });
const MESSAGE = protobuf(
  'message M { int32 total = 1; repeated M kids = 2; uint64 big = 3; E e = 4; } enum E { A = 0; }',
);
const DOCUMENT = json({
  $defs: { money: { type: 'number', minimum: 0 } },
  type: 'object',
  required: ['total'],
  additionalProperties: false,
  properties: {
    total: { $ref: '#/$defs/money' },
    state: { enum: ['NEW', 1] },
    kids: { type: 'array', items: { oneOf: [{ type: 'null' }, { $ref: '#' }] } },
    name: { type: ['string', 'null'], maxLength: 3 },
  },
});

test.each<[ParsedSchema, string, string]>([
  [ORDER, '{"total":"x"}', 'total: a number is needed, received "x"'],
  [
    ORDER,
    '{"total":1.5}',
    'total: a whole number from -9223372036854775808 to 9223372036854775807 is needed, received 1.5',
  ],
  [ORDER, '{}', 'total: a value is needed, received nothing'],
  [ORDER, '{"total":1,"items":[{"a b":1},{"a b":null}]}', 'items[1]["a b"]: a number is needed, received null'],
  [ORDER, '{"total":1,"totl":2}', 'totl: unknown field; R has only: total, items'],
  [ORDER, '[]', 'an object is needed, received []'],
  [ORDER, '{"total":1', 'The text is not valid JSON: expected "," or "}" at position 10, found the end'],
  [UNION, '{"u":"x","v":null}', 'u: a number is needed, received "x"'],
  [UNION, '{"u":1,"v":"x"}', 'v: a value of one of the types null, int, boolean is needed, received "x"'],
  [DECIMAL, '"12.34"', 'a number with up to 2 digits after the point is needed, received "12.34"'],
  [DECIMAL, '12.345', 'a number with up to 2 digits after the point is needed, received 12.345'],
  [
    avro({ type: 'int', logicalType: 'date' }),
    '"2023-02-29"',
    'a date like "2024-02-29" is needed, received "2023-02-29"',
  ],
  [avro({ type: 'enum', name: 'E', symbols: ['A', 'B'] }), '"C"', 'one of A, B is needed, received "C"'],
  [avro({ type: 'fixed', name: 'F', size: 2 }), '"abc"', 'a string with 2 characters is needed, received "abc"'],
  [MESSAGE, '{"kids":[{"total":"x"}]}', 'kids[0].total: a number is needed, received "x"'],
  [
    MESSAGE,
    '{"total":2147483648}',
    'total: a whole number from -2147483648 to 2147483647 is needed, received 2147483648',
  ],
  [MESSAGE, '{"big":"-1"}', 'big: a whole number from 0 to 18446744073709551615 is needed, received "-1"'],
  [MESSAGE, '{"e":"B"}', 'e: one of A is needed, received "B"'],
  [MESSAGE, '{"x":1}', 'x: the message M has no such field'],
  [DOCUMENT, '{"total":"x"}', 'total: a number is needed, received "x"'],
  [DOCUMENT, '{"total":-1}', 'total: a number from 0 is needed, received -1'],
  [DOCUMENT, '{"total":1,"kids":[null,{}]}', 'kids[1].total: a value is needed, received nothing'],
  [DOCUMENT, '{"total":1,"state":"OLD"}', 'state: one of "NEW", 1 is needed, received "OLD"'],
  [DOCUMENT, '{"total":1,"name":"abcd"}', 'name: a string with a length up to 3 is needed, received "abcd"'],
  [DOCUMENT, '{"total":1,"other":1}', 'other: not allowed by the schema, received 1'],
])('%# is rejected: %s %s', (schema, text, message) => {
  expect(() => schema.fromJson(text)).toThrow(new Error(message));
});

test('JSON keeps its text, with all digits', () => {
  const text = '{"total": 12345678901234567890.10, "state": 1.0, "name": null, "kids": [{"total": 0}]}';
  expect(DOCUMENT.fromJson(text).toString()).toBe(text);
});

test('a Protobuf message has the type of the example, or the first one', () => {
  const schema = protobuf('message A { string x = 1; } message B { message C { string y = 1; } }');
  expect(schema.fromJson('{"y":"a"}', Buffer.from([4, 2, 0])).toString('hex')).toBe('0402000a0161');
  expect(schema.fromJson('{"x":"a"}').toString('hex')).toBe('000a0161');
});

test('a required field of Protobuf cannot be left out', () => {
  const schema = protobufFormat.parse('syntax = "proto2"; message A { required int32 full_name = 1; }', []);
  expect(() => schema.fromJson('{}')).toThrow('fullName: a value is needed, received nothing');
});

describe('text that was made to do harm', () => {
  const node = { type: 'record', name: 'N', fields: [{ name: 'n', type: ['null', 'N', 'M'], default: null }] };
  const other = {
    ...node,
    name: 'M',
    fields: [
      { name: 'n', type: ['null', 'N', 'M'] },
      { name: 'm', type: 'int' },
    ],
  };
  // Both types fit up to the innermost value, so that a naive search takes 2^400 steps.
  const list = avro([{ ...node, fields: [{ name: 'n', type: ['null', 'N', other] }] }, 'M']);
  const nested = (levels: number, inner: string): string => `${'{"n":'.repeat(levels)}${inner}${'}'.repeat(levels)}`;
  const endless = json({ anyOf: [{ $ref: '#' }, { $ref: '#' }, { type: 'null' }] });

  test.each<[string, () => unknown]>([
    ['nested unions', () => list.fromJson(nested(400, '5'))],
    ['deep nesting', () => list.fromJson(nested(100_000, 'null'))],
    ['many levels of a message', () => MESSAGE.fromJson(`${'{"kids":['.repeat(200)}{}${']}'.repeat(200)}`)],
    ['a number with a huge exponent', () => DECIMAL.fromJson('1e999999999')],
  ])('%s gets an error', (_name, encode) => {
    expect(encode).toThrow(/is needed|nested more|levels/);
  });

  test('a schema that refers to itself without end gets an error', () => {
    expect(() => endless.fromJson('5')).toThrow('the schema refers to itself without end');
  });
});
