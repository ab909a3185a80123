/** Goal: the sample of a schema shows its fields, and is accepted unchanged. */
import { Ajv } from 'ajv';
import avsc from 'avsc';
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { AS_WRITTEN, printJson } from '../../../src/common/base/text/json-values.ts';
import { avroFormat } from '../../../src/schema-registry/formats/avro/index.ts';
import { jsonSchemaFormat } from '../../../src/schema-registry/formats/json-schema/index.ts';
import { protobufFormat } from '../../../src/schema-registry/formats/protobuf/index.ts';
import type { ParsedSchema } from '../../../src/schema-registry/types.ts';
import { seedsOf } from '../../support/seeds.ts';
import { randomSchema } from './avro/random-schemas.ts';

const NOW = '2026-12-24T18:30:00.000Z';

async function sampleOf(schema: ParsedSchema, message?: string): Promise<unknown> {
  const text = printJson(await schema.sample({ nowMs: Date.parse(NOW), message }), AS_WRITTEN);
  schema.toJson(schema.fromJson(text, undefined, { message }));
  return JSON.parse(text);
}

const record = (name: string, fields: object) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const avro = (schema: unknown) =>
  avroFormat.parse(JSON.stringify(schema), [
    { name: 'Money', text: JSON.stringify(record('Money', { cents: 'long' })) },
  ]);
const jsonSchema = (schema: unknown) =>
  jsonSchemaFormat.parse(JSON.stringify(schema), [{ name: 'id.json', text: '{"type":"integer","minimum":7}' }]);

test.each<[unknown, unknown]>([
  ['bytes', 'bytes'],
  [record('R', { price: 'Money', note: ['null', 'string'] }), { price: { cents: 1 }, note: 'note' }],
  [record('R', { next: ['R', 'null'], all: { type: 'array', items: 'R' } }), { next: null, all: [] }],
  [[record('A', { x: 'int' }), record('B', { x: 'int' })], { A: { x: 1 } }],
  [{ type: 'map', values: { type: 'enum', name: 'E', symbols: ['ON'] } }, { key: 'ON' }],
  [{ type: 'fixed', name: 'F', size: 2 }, 'aa'],
  [{ type: 'fixed', name: 'F', size: 12, logicalType: 'duration' }, 'P0M1DT0.000S'],
  [{ type: 'fixed', name: 'F', size: 16, logicalType: 'uuid' }, expect.stringMatching(/^.{36}$/)],
  [{ type: 'bytes', logicalType: 'decimal', precision: 2, scale: 2 }, 0.5],
  [['null', { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 }], 1.5],
  [{ type: 'int', logicalType: 'date' }, '2026-12-24'],
  [{ type: 'long', logicalType: 'time-micros' }, '18:30:00.000'],
  [{ type: 'long', logicalType: 'timestamp-nanos' }, NOW],
  [{ type: 'long', logicalType: 'local-timestamp-millis' }, NOW.slice(0, -1)],
])('the sample of Avro %j is %j', async (schema, expected) => {
  expect(await sampleOf(avro(schema))).toEqual(expected);
});

test('a generated Avro schema has a sample, unless a record must contain itself', async () => {
  const isEndless = (type: avsc.Type, outer: readonly avsc.Type[]): boolean =>
    outer.includes(type) ||
    (type instanceof avsc.types.RecordType && type.fields.some((field) => isEndless(field.type, [...outer, type])));
  for (const seed of seedsOf(1, 100)) {
    const schema = randomSchema(seededRandom(seed));
    const expectation = expect(sampleOf(avro(schema)), `seed ${seed}`);
    if (isEndless(avsc.Type.forSchema(schema as avsc.Schema, { wrapUnions: true }), []))
      await expectation.rejects.toThrow('No finite value');
    else await expectation.resolves.toBeDefined();
  }
});

test('a Protobuf sample has a value for each kind of field', async () => {
  const imports = ['timestamp', 'duration', 'wrappers', 'struct', 'any', 'field_mask'].map(
    (name) => `import "google/protobuf/${name}.proto";`,
  );
  const wellKnown = [
    'Timestamp',
    'Duration',
    'BytesValue',
    'Struct',
    'Value',
    'ListValue',
    'NullValue',
    'Any',
    'FieldMask',
  ];
  const schema = protobufFormat.parse(
    `syntax = "proto3"; package shop; import "money.proto"; ${imports.join('')}
    message Order {
      enum State { UNKNOWN = 0; PAID = 1; }
      string order_id = 1; State state = 2; repeated Order parts = 3; map<bool, Money> prices = 4;
      oneof source { Order parent = 5; uint64 user = 6; bytes token = 7; }
    }
    message Known { ${wellKnown.map((name, i) => `google.protobuf.${name} f${i} = ${i + 1};`).join('')} }`,
    [{ name: 'money.proto', text: 'syntax = "proto2"; message Money { required double sum = 1; }' }],
  );
  expect(await sampleOf(schema)).toEqual({
    orderId: 'order_id',
    state: 'PAID',
    parts: [],
    prices: { true: { sum: 1.5 } },
    user: 1,
  });
  expect(await sampleOf(schema, 'Known')).toMatchObject({ f0: NOW, f8: 'name' });
});

test('a JSON Schema sample has optional properties, follows references and ends a recursion', async () => {
  const properties = {
    id: { $ref: 'id.json' },
    at: { type: ['null', 'string'], format: 'date-time' },
    parts: { type: 'array', items: { $ref: '#' } },
  };
  expect(await sampleOf(jsonSchema({ type: 'object', properties, required: ['id', 'parts'] }))).toEqual({
    id: 7,
    at: NOW,
    parts: [{ id: 7, parts: [] }],
  });
});

const ajv = new Ajv({ strict: false, validateFormats: false, multipleOfPrecision: 9 });
const PATTERNS = [
  /^[A-Z]{3}-\d{4,}$/,
  /^(EUR|USD)$/,
  /^\+?[1-9]\d{1,14}$/,
  /^[^@\s]+@\w+\.[a-z]{2,}$/,
  /^(?:[\da-f]{2}:){5}[\da-f]{2}$/,
  /^(?=.*[A-Z])(?=.*\d).{8,}$/,
  /^\p{Lu}[\u4e00-\u9fa5]+$/u,
];

test.each<object>([
  {},
  ...PATTERNS.map(({ source }) => ({ type: 'string', pattern: source })),
  ...'date time email hostname ipv4 ipv6 uri uuid json-pointer'
    .split(' ')
    .map((format) => ({ type: 'string', format })),
  { type: 'string', pattern: '^ID\\d+$', minLength: 12, maxLength: 12 },
  { type: 'string', format: 'email', pattern: '@shop\\.com$' },
  { type: 'string', maxLength: 2, default: 'too long' },
  { type: 'integer', exclusiveMinimum: 100, multipleOf: 25 },
  { type: 'integer', exclusiveMaximum: -5 },
  { type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 0.1 },
  { type: 'number', minimum: 19.99, multipleOf: 0.07 },
  { enum: ['a', 'b'], not: { const: 'a' } },
  {
    type: 'array',
    minItems: 3,
    uniqueItems: true,
    items: { type: 'object', properties: { id: { type: 'integer' } }, required: ['id'] },
  },
  { type: 'array', items: [{ const: 1 }, { type: 'boolean' }], minItems: 2, additionalItems: false },
  { type: 'array', contains: { const: 5 } },
  {
    type: 'object',
    minProperties: 2,
    patternProperties: { '^x-[a-z]+$': { type: 'integer' } },
    additionalProperties: false,
  },
  { type: 'object', minProperties: 1, propertyNames: { pattern: '^[A-Z]+$' } },
  { type: 'object', properties: { a: {}, b: {} }, oneOf: [{ required: ['a'] }, { required: ['b'] }] },
  { type: 'object', required: ['a'], dependencies: { a: ['b'] } },
  { type: 'object', required: ['a'], dependencies: { a: { required: ['b'] } } },
  {
    allOf: [
      { properties: { a: { type: 'number' } } },
      { type: 'object', required: ['a'], properties: { a: { minimum: 9 } } },
    ],
  },
  { type: 'object', if: { required: ['a'] }, else: false },
  { type: 'object', required: ['next'], properties: { next: { oneOf: [{ $ref: '#' }, { type: 'null' }] } } },
  {
    type: 'object',
    required: ['id'],
    properties: Object.fromEntries([...'abcdefghijkl'].map((name) => [name, { $ref: '#' }])),
  },
])('the sample of JSON Schema %j is valid and small', async (schema) => {
  const sample = await sampleOf(jsonSchema(schema));
  expect(ajv.validate(schema, sample)).toBe(true);
  expect(JSON.stringify(sample).length).toBeLessThan(500);
});

test('a schema without a small value has an error', async () => {
  await expect(sampleOf(avro(record('R', { next: 'R' })))).rejects.toThrow('No finite value');
  await expect(sampleOf(avro({ type: 'fixed', name: 'F', size: 1e9 }))).rejects.toThrow('too large');
  await expect(sampleOf(jsonSchema({ type: 'array', minItems: 1e9 }))).rejects.toThrow('too large');
  await expect(sampleOf(jsonSchema({ type: 'integer', minimum: 2, maximum: 1 }))).rejects.toThrow('No value was found');
});

test('a schema that doubles at each level loses optional fields, or has an error', async () => {
  const tree = (depth: number, wrap: (type: unknown) => unknown): unknown =>
    record(`R${depth}`, depth === 0 ? {} : { left: wrap(tree(depth - 1, wrap)), right: wrap(`R${depth - 1}`) });
  expect(await sampleOf(avro(tree(16, (type) => ['null', type])))).toMatchObject({ right: null });
  await expect(sampleOf(avro(tree(16, (type) => type)))).rejects.toThrow('too large');
});
