/** Goal: every limit that a schema states is checked exactly, and values are written in the form that the schema asks for. */
import { expect, test } from 'vitest';
import { avroFormat } from '../../../src/schema-registry/formats/avro/index.ts';
import { jsonSchemaFormat } from '../../../src/schema-registry/formats/json-schema/index.ts';
import { protobufFormat } from '../../../src/schema-registry/formats/protobuf/index.ts';

const NEWEST = '"$schema":"https://json-schema.org/draft/2020-12/schema"';

test.each([
  ['{"maximum":9007199254740992}', '9007199254740992', '9007199254740993'],
  ['{"multipleOf":0.01}', '19.99', '19.991'],
  ['{"multipleOf":3}', '3e400', '1e400'],
  ['{"$schema":"http://json-schema.org/draft-04/schema#","minimum":1,"exclusiveMinimum":true}', '1.1', '1'],
  ['{"pattern":"^[A-Z]{3}$"}', '"ABC"', '"ABC\\n"'],
  ['{"pattern":"^(?!test)\\\\S+\\\\s$"}', '"a\\u00a0"', '"test "'],
  ['{"pattern":"^(a+)+$"}', '"aa"', `"${'a'.repeat(100)}!"`],
  ['{"uniqueItems":true}', '[202601180000000014,202601180000000015]', '[{"a":1,"b":2},{"b":2,"a":1.0}]'],
  ['{"oneOf":[{"minimum":1},{"maximum":2}]}', '3', '2'],
  ['{"if":{"required":["a"]},"then":{"required":["b"]},"else":{"maxProperties":0}}', '{}', '{"a":1}'],
  ['{"patternProperties":{"^x":{"type":"null"}},"additionalProperties":false}', '{"x1":null}', '{"y":null}'],
  ['{"dependencies":{"a":["b"]},"propertyNames":{"maxLength":1}}', '{"b":1}', '{"a":1}'],
  ['{"contains":{"const":1},"maxContains":1,"not":{"maxItems":1}}', '[1,2]', '[1,1]'],
  ['{"format":"date-time"}', '"2024-02-29T12:00:00+01:00"', '"2023-02-29T12:00:00Z"'],
  [`{${NEWEST},"format":"uuid","maxLength":1}`, '"x"', '"xx"'],
  [`{${NEWEST},"anyOf":[{"properties":{"a":true}}],"unevaluatedProperties":false}`, '{"a":1}', '{"b":1}'],
  [`{${NEWEST},"$dynamicAnchor":"n","type":"array","items":{"$dynamicRef":"#n"}}`, '[[]]', '[[1]]'],
])('JSON Schema %s takes %s and rejects the other value', (text, right, wrong) => {
  const schema = jsonSchemaFormat.parse(text, []);
  expect(schema.fromJson(right).toString()).toBe(right);
  expect(() => schema.fromJson(wrong)).toThrow(
    text.includes('Properties":false') ? 'not allowed by the schema' : 'is needed',
  );
});

test('a pattern that needs backtracking ends, and a member cannot be there twice', () => {
  const schema = jsonSchemaFormat.parse('{"pattern":"^(?=a)(a+)+$"}', []);
  expect(() => schema.fromJson(`"${'a'.repeat(100)}!"`)).toThrow('cannot be checked');
  expect(() => schema.fromJson('{"a":1,"a":2}')).toThrow('the member "a" twice');
});

const DECIMAL = '{"type":"bytes","logicalType":"decimal","precision":5,"scale":2}';
const TEXT_OR_MAP = '["null","string",{"type":"map","values":"string"}]';

test.each([
  [DECIMAL, '-999.99', 'fe7961', '1000'],
  [DECIMAL, '"\\u0004Ò"', '04d2', '"12"'],
  [`["null",${DECIMAL}]`, '{"bytes":"1"}', '020231', '{"bytes":"zzzz"}'],
  [
    '{"type":"string","logicalType":"uuid"}',
    `"${'0'.repeat(8)}${'-0000'.repeat(3)}-${'0'.repeat(12)}"`,
    undefined,
    '"x"',
  ],
  ['{"type":"int","logicalType":"time-millis"}', '1', '02', '86400000'],
  ['"string"', '"\\ud83d\\ude00"', '08f09f9880', '"\\ud83d"'],
  ['["null","int","long"]', '{"long":1}', '0402', '{"int":2147483648}'],
  [TEXT_OR_MAP, '{"string":"hi"}', '02046869', '{"string":1}'],
  [TEXT_OR_MAP, '{"map":{"a":""}}', '040202610000', '{"map":{"a":1}}'],
])('Avro %s takes %s and rejects the other value', (text, right, bytes, wrong) => {
  const schema = avroFormat.parse(text, []);
  const payload = schema.fromJson(right);
  if (bytes === undefined) expect(schema.toJson(payload)).toBe(right);
  else expect(payload.toString('hex')).toBe(bytes);
  expect(() => schema.fromJson(wrong)).toThrow('is needed');
});

const EDITION = 'edition = "2023";';

test.each([
  [
    `${EDITION} message M { M m = 2 [features.message_encoding = DELIMITED]; int32 n = 1; }`,
    '{"m":{"n":0}}',
    '13080014',
    '{"m":1}',
  ],
  [
    `${EDITION} option features = { field_presence: IMPLICIT }; message M { int32 n = 1; repeated bool b = 2; }`,
    '{"b":[true],"n":0}',
    '120101',
    '{"b":[1]}',
  ],
  [`${EDITION} message M { int32 n = 1 [features.field_presence = LEGACY_REQUIRED]; }`, '{"n":0}', '0800', '{}'],
  [
    `${EDITION} message M { E e = 1; } enum E { option features.enum_type = CLOSED; A = 1; }`,
    '{"e":1}',
    '0801',
    '{"e":2}',
  ],
  [
    'syntax = "proto3"; message M { oneof o { int32 a = 1; int32 b = 2; } }',
    '{"b":0,"a":null}',
    '1000',
    '{"a":1,"b":2}',
  ],
  ['syntax = "proto3"; message M { bytes my_b = 1; }', '{"my_b":"YQ"}', '0a0161', '{"my_b":"","myB":""}'],
  ['syntax = "proto3"; message M { bytes b = 1; }', '{"b":"YQ=="}', '0a0161', '{"b":"hello"}'],
])('Protobuf %s takes %s and rejects the other value', (text, right, bytes, wrong) => {
  const schema = protobufFormat.parse(text, []);
  expect(schema.fromJson(right).toString('hex', 1)).toBe(bytes);
  expect(() => schema.fromJson(wrong)).toThrow('is needed');
});

test('a string that is not UTF-8 is not shown as another one', () => {
  expect(() => avroFormat.parse('"string"', []).toJson(Buffer.from('02e9', 'hex'))).toThrow('not UTF-8');
});
