/**
 * Goal: JSON schemas are accepted or rejected as by Confluent's registry, keep their text, and find the schemas that they refer to
 * without the network.
 */
import { describe, expect, test } from 'vitest';
import { jsonSchemaFormat } from '../../../../src/schema-registry/formats/json-schema/index.ts';
import { InvalidSchemaError, type ParsedSchema, type ReferencedSchema } from '../../../../src/schema-registry/types.ts';

function parse(schema: unknown, ...references: ReferencedSchema[]): ParsedSchema {
  return jsonSchemaFormat.parse(typeof schema === 'string' ? schema : JSON.stringify(schema), references);
}

describe('the text', () => {
  test('loses only its spaces: keys stay in their order, numbers keep their digits', () => {
    const text = '{ "title": "T", "2": [1, 1.50], "1": 12345678901234567890, "type" : "object" }';
    const schema = parse(text);
    expect(schema.canonicalText).toBe('{"title":"T","2":[1,1.50],"1":12345678901234567890,"type":"object"}');
    expect(schema.formatted('resolved')).toBe(schema.canonicalText);
  });

  test('is sorted when it is normalized', () => {
    expect(parse('{"type":"object","properties":{"b":true,"a":{"type":"string","maxLength":1}}}').normalizedText).toBe(
      '{"properties":{"a":{"maxLength":1,"type":"string"},"b":true},"type":"object"}',
    );
  });

  // The expected numbers were printed by Java's BigDecimal.
  test.each([
    ['1e2', '1E+2'],
    ['-0.0', '0.0'],
    ['0.0000001', '1E-7'],
    ['12.5e-3', '0.0125'],
    ['1e999999999', '1E+999999999'],
  ])('has the number %s as Java writes it: %s', (number, expected) => {
    expect(parse(`{"default":${number}}`).canonicalText).toBe(`{"default":${expected}}`);
  });
});

describe('a valid schema', () => {
  test.each<[string, unknown]>([
    ['true', true],
    [
      'draft 4, where exclusiveMinimum is a flag',
      { $schema: 'http://json-schema.org/draft-04/schema#', minimum: 1, exclusiveMinimum: true },
    ],
    [
      'draft 2020-12',
      { $schema: 'https://json-schema.org/draft/2020-12/schema', prefixItems: [{ type: 'string' }], items: false },
    ],
    ['unknown keywords', { 'x-mine': { type: 5 }, type: 'object' }],
    ['a schema that refers to itself', { properties: { child: { $ref: '#' } } }],
    ['a reference to the schema of JSON Schema', { $ref: 'http://json-schema.org/draft-07/schema#' }],
    [
      'parts with an address, that use the definitions of the whole',
      {
        definitions: { x: { type: 'string' } },
        properties: { a: { $id: 'http://example.com/a', properties: { b: { $ref: '#/definitions/x' } } } },
      },
    ],
    [
      'a pattern that takes exponential time in some engines',
      { pattern: '(a+)+$', patternProperties: { '(a+)+$': true } },
    ],
  ])('can be %s', (_name, schema) => {
    expect(parse(schema).canonicalText).toBe(JSON.stringify(schema));
  });
});

describe('an invalid schema', () => {
  test.each<[string, unknown, RegExp]>([
    ['text that is not JSON', '{"type":}', /not valid JSON: expected a value at position 8/],
    ['another value than an object', '5', /# must be an object, true or false, not 5/],
    [
      'an unknown type',
      { properties: { a: { type: 'strnig' } } },
      /#\/properties\/a\/type must be a type of JSON Schema, not "strnig"/,
    ],
    ['a limit that is not a number', { items: { minLength: 'x' } }, /#\/items\/minLength must be a number, not "x"/],
    ['a limit with a fraction', { maxItems: 1.5 }, /maxItems must be a whole number/],
    [
      'the "required" of draft 3',
      { properties: { a: { type: 'string', required: true } } },
      /required must be an array, not true/,
    ],
    ['multipleOf 0', { multipleOf: 0 }, /other than 0/],
    [
      'a definition that does not exist',
      { properties: { a: { $ref: '#/definitions/b' } } },
      /"#\/definitions\/b" at #\/properties\/a leads to nothing/,
    ],
    [
      'an address on the network',
      { $ref: 'http://localhost:1/x.json' },
      /"http:\/\/localhost:1\/x.json" is not among the references \(none\)/,
    ],
    ['very deep nesting', `${'{"not":'.repeat(100_000)}true${'}'.repeat(100_000)}`, /more than 500 levels/],
  ])('with %s is rejected', (_name, schema, message) => {
    expect(() => parse(schema)).toThrow(InvalidSchemaError);
    expect(() => parse(schema)).toThrow(message);
  });
});

describe('a reference', () => {
  const address: ReferencedSchema = {
    name: 'address.json',
    text: '{"definitions":{"city":{"type":"string"}},"type":"object","properties":{"city":{"$ref":"#/definitions/city"}}}',
  };

  /** True when the schema accepts the same cities as before: the type of a city is read from the reference. */
  function hasCity(schema: ParsedSchema, type: string): boolean {
    const plain = parse({ type: 'object', properties: { home: { type: 'object', properties: { city: { type } } } } });
    return schema.findReadIncompatibilities(plain).length === 0;
  }

  test.each([
    ['by its name', {}, 'address.json'],
    ['by its address', { $id: 'http://example.com/person.json' }, 'http://example.com/address.json'],
    ['by its name beside an address', { $id: 'http://example.com/person.json' }, 'address.json'],
    ['by its name in a part with another address', { $id: 'urn:example:person' }, 'address.json'],
  ])('is found %s', (_name, attributes, $ref) => {
    const schema = parse({ ...attributes, type: 'object', properties: { home: { $ref } } }, address);
    expect(hasCity(schema, 'string')).toBe(true);
    expect(hasCity(schema, 'integer')).toBe(false);
  });

  test('can lead to a part of another schema', () => {
    const home = { type: 'object', properties: { city: { $ref: 'address.json#/definitions/city' } } };
    expect(hasCity(parse({ type: 'object', properties: { home } }, address), 'string')).toBe(true);
  });
});

describe('a payload', () => {
  test('is shown as it is, with all digits', () => {
    const text = '{"id": 12345678901234567890, "price": 1.10}';
    expect(parse(true).toJson(Buffer.from(text))).toBe(text);
  });

  test.each([
    ['that is not JSON', Buffer.from('{"id":')],
    ['that is not UTF-8', Buffer.from([0x22, 0xff, 0x22])],
    ['without bytes', Buffer.alloc(0)],
  ])('%s gets an error', (_name, payload) => {
    expect(() => parse(true).toJson(payload)).toThrow();
  });
});

test.each([
  ['a dynamic anchor', { $defs: { a: { $dynamicAnchor: 'node', type: 'string' } } }],
  ['the id of draft 4', { definitions: { a: { id: '#node', type: 'string' } } }],
])('a reference finds %s', (_, definitions) => {
  const referring = jsonSchemaFormat.parse(JSON.stringify({ items: { $ref: '#node' }, ...definitions }), []);
  expect(referring.findReadIncompatibilities(jsonSchemaFormat.parse('{"items":{"type":"string"}}', []))).toEqual([]);
  expect(referring.findReadIncompatibilities(jsonSchemaFormat.parse('{"items":{"type":"null"}}', []))).toHaveLength(1);
});
