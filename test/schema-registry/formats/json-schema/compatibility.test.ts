/**
 * Goal: the registry allows exactly those new JSON schemas that Confluent's registry allows, and names the changes that are not
 * allowed as it does.
 */
import { describe, expect, test } from 'vitest';
import { jsonSchemaFormat } from '../../../../src/schema-registry/formats/json-schema/index.ts';

function problems(before: unknown, after: unknown, role?: 'new' | 'old'): string[] {
  const writer = jsonSchemaFormat.parse(JSON.stringify(before), []);
  return jsonSchemaFormat.parse(JSON.stringify(after), []).findReadIncompatibilities(writer, role);
}

/** The types and places of the changes that are not allowed. */
function changes(before: unknown, after: unknown): string[] {
  return problems(before, after).map((problem) => problem.replace(/^\{errorType:"(\w+)".*path '([^']*)'.*$/, '$1 $2'));
}

const object = (properties: object, attributes: object = {}): object => ({ type: 'object', properties, ...attributes });
const closed = (properties: object, attributes: object = {}): object =>
  object(properties, { additionalProperties: false, ...attributes });
const string = { type: 'string' };
const integer = { type: 'integer' };
const modern = (schema: object): object => ({ $schema: 'https://json-schema.org/draft/2020-12/schema', ...schema });

describe('allowed is', () => {
  test.each<[string, unknown, unknown]>([
    ['any change to the schema that allows everything', closed({ a: string }), {}],
    ['a property less in an open schema', object({ a: string, b: string }), object({ a: string })],
    ['an optional property more in a closed schema', closed({ a: string }), closed({ a: string, b: string })],
    [
      'a required property with a default more in a closed schema',
      closed({}),
      closed({ b: { ...string, default: '' } }, { required: ['b'] }),
    ],
    [
      'a property that the rule for others covers',
      object({}, { additionalProperties: string }),
      object({ a: string }, { additionalProperties: string }),
    ],
    [
      'a property less that the rule for others covers',
      object({ a: string }, { additionalProperties: string }),
      object({}, { additionalProperties: string }),
    ],
    ['a property that is no longer required', object({ a: string }, { required: ['a'] }), object({ a: string })],
    ['a closed schema that opens', closed({ a: string }), object({ a: string })],
    ['integer to number', integer, { type: 'number' }],
    ['wider limits', { ...string, maxLength: 5, minLength: 2 }, { ...string, maxLength: 6 }],
    ['more values of an enum', { enum: ['a'] }, { enum: ['b', 'a'] }],
    ['a type more', { type: ['string', 'null'] }, { type: ['null', 'integer', 'string'] }],
    ['one type to several', string, { type: ['string', 'null'] }],
    ['one schema to a choice with it', string, { oneOf: [integer, string] }],
    ['one demand less', { allOf: [{ maxLength: 3 }, string] }, { allOf: [string] }],
    ['oneOf to anyOf', { oneOf: [string, integer] }, { anyOf: [integer, string] }],
    ['a weaker not', { not: { type: ['string', 'null'] } }, { not: string }],
    ['a divisor of multipleOf', { type: 'number', multipleOf: 0.3 }, { type: 'number', multipleOf: 0.1 }],
    [
      'an item more in a closed tuple',
      { items: [string], additionalItems: false },
      { items: [string, integer], additionalItems: false },
    ],
    ['another title, description and address', { $id: 'a', title: 'A' }, { $id: 'b', description: 'B' }],
    ['a definition in another place', { definitions: { s: string }, $ref: '#/definitions/s' }, string],
    ['a recursive schema that stays the same', object({ child: { $ref: '#' } }), object({ child: { $ref: '#' } })],
  ])('%s', (_name, before, after) => {
    expect(changes(before, after)).toEqual([]);
  });
});

describe('not allowed is', () => {
  test.each<[string, unknown, unknown, string[]]>([
    ['another type', object({ a: string }), object({ a: integer }), ['TYPE_CHANGED #/properties/a']],
    ['another type of the whole', string, integer, ['TYPE_CHANGED #/']],
    ['number to integer', { type: 'number' }, integer, ['TYPE_NARROWED #/']],
    [
      'a property more in an open schema',
      object({}),
      object({ a: string }),
      ['PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a'],
    ],
    [
      'a property less in a closed schema',
      closed({ a: string }),
      closed({}),
      ['PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a'],
    ],
    [
      'a required property more',
      closed({}),
      closed({ a: string }, { required: ['a'] }),
      ['REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL #/properties/a'],
    ],
    [
      'a property that becomes required',
      object({ a: string }),
      object({ a: string }, { required: ['a'] }),
      ['REQUIRED_ATTRIBUTE_ADDED #/required/a'],
    ],
    [
      'a property that the rule for others does not cover',
      object({}, { additionalProperties: string }),
      object({ a: integer }, { additionalProperties: string }),
      ['TYPE_CHANGED #/properties/a', 'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a'],
    ],
    [
      'a property less that a pattern does not cover',
      object({ 'x-a': string }, { patternProperties: { '^x-': integer } }),
      object({}, { patternProperties: { '^x-': integer } }),
      [
        'TYPE_CHANGED #/properties/x-a',
        'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/x-a',
      ],
    ],
    [
      'an open schema that closes',
      object({ a: string }),
      closed({ a: string }),
      ['ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties'],
    ],
    [
      'a rule for other properties',
      object({}),
      object({}, { additionalProperties: string }),
      ['ADDITIONAL_PROPERTIES_NARROWED #/additionalProperties'],
    ],
    ['a new limit', string, { ...string, maxLength: 5 }, ['MAX_LENGTH_ADDED #/maxLength']],
    [
      'narrower limits',
      { minimum: 1, exclusiveMaximum: 9 },
      { minimum: 2, exclusiveMaximum: 8 },
      ['MINIMUM_INCREASED #/minimum', 'EXCLUSIVE_MAXIMUM_DECREASED #/exclusiveMaximum'],
    ],
    ['another pattern', { pattern: 'a' }, { pattern: 'b' }, ['PATTERN_CHANGED #/pattern']],
    ['values less in an enum', { enum: ['a', 'b'] }, { enum: ['a'] }, ['ENUM_ARRAY_NARROWED #/enum']],
    ['another constant', { const: 1 }, { const: 2 }, ['ENUM_ARRAY_CHANGED #/const']],
    ['a type less', { type: ['string', 'null'] }, { type: ['string'] }, ['SUM_TYPE_NARROWED #/']],
    ['one demand more', { allOf: [string] }, { allOf: [string, { maxLength: 1 }] }, ['PRODUCT_TYPE_EXTENDED #/']],
    ['anyOf to oneOf', { anyOf: [string, integer] }, { oneOf: [string, integer] }, ['COMBINED_TYPE_CHANGED #/']],
    [
      'another schema in a choice',
      { oneOf: [string, integer] },
      { oneOf: [string, { type: 'null' }] },
      ['COMBINED_TYPE_SUBSCHEMAS_CHANGED #/'],
    ],
    ['a stronger not', { not: string }, { not: { type: ['string', 'null'] } }, ['NOT_TYPE_EXTENDED #/not']],
    ['a multiple of multipleOf', { multipleOf: 2 }, { multipleOf: 4 }, ['MULTIPLE_OF_EXPANDED #/multipleOf']],
    ['unique items', { type: 'array' }, { type: 'array', uniqueItems: true }, ['UNIQUE_ITEMS_ADDED #/uniqueItems']],
    ['another type of items', { items: string }, { items: integer }, ['TYPE_CHANGED #/items']],
    [
      'an item more in an open tuple',
      { items: [string] },
      { items: [string, string] },
      ['ITEM_ADDED_TO_OPEN_CONTENT_MODEL #/items/1'],
    ],
    [
      'a dependency',
      object({}),
      object({}, { dependencies: { a: ['b'] } }),
      ['DEPENDENCY_ARRAY_ADDED #/dependencies/a'],
    ],
    [
      'a change in a recursive schema, which is reported on each way to it',
      object({ child: { $ref: '#' }, a: string }),
      object({ child: { $ref: '#' }, a: integer }),
      ['TYPE_CHANGED #/properties/child/properties/a', 'TYPE_CHANGED #/properties/a'],
    ],
    [
      'an item less in a closed tuple of draft 2020-12',
      modern({ prefixItems: [string, string], items: false }),
      modern({ prefixItems: [string], items: false }),
      ['ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/1'],
    ],
    [
      'a dependency of draft 2020-12',
      modern({ dependentRequired: { a: ['b'] } }),
      modern({ dependentRequired: { a: ['b', 'c'] } }),
      ['DEPENDENCY_ARRAY_EXTENDED #/dependencies/a'],
    ],
  ])('%s', (_name, before, after, expected) => {
    expect(changes(before, after)).toEqual(expected);
  });
});

test('the reasons are the sentences that clients of Confluent know', () => {
  expect(problems(object({}), object({ f2: string }))).toEqual([
    `{errorType:"PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", description:"The new schema has an open content model and has a property or item at path '#/properties/f2' which is missing in the old schema'}`,
  ]);
  expect(problems(closed({ age: integer }), closed({}), 'old')).toEqual([
    `{errorType:"PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", description:"The old has a closed content model and is missing a property or item present at path '#/properties/age' in the new schema'}`,
  ]);
});

test('a change that is reached only through a cycle is found', () => {
  // Node and Leaf refer to each other. The first comparison of Leaf happens while that of Node has not ended.
  const schema = (type: object): object => ({
    definitions: {
      node: object({ leaf: { $ref: '#/definitions/leaf' }, value: type }),
      leaf: object({ node: { anyOf: [{ $ref: '#/definitions/node' }] } }),
    },
    anyOf: [{ $ref: '#/definitions/node' }, { $ref: '#/definitions/leaf' }],
  });
  expect(changes(schema(string), schema(string))).toEqual([]);
  expect(changes(schema(string), schema(integer))).toEqual(['COMBINED_TYPE_SUBSCHEMAS_CHANGED #/']);
});

test('schemas that would take very long to compare are incompatible', () => {
  const schema = (prefix: string): object => ({
    anyOf: Array.from({ length: 2_000 }, (_, index) => ({ const: `${prefix}${index}` })),
  });
  expect(problems(schema('a'), schema('b'))).toEqual([
    'Unexpected exception during compatibility check: The schemas are too complex to be compared',
  ]);
});
