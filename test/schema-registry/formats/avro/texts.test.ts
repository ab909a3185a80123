/**
 * Goal: Avro schemas are read and written as by Apache Avro's Java library, because clients compare the texts and take hashes of
 * them. The expected texts were printed by Apache Avro 1.12.1.
 */
import { describe, expect, test } from 'vitest';
import { avroFormat } from '../../../../src/schema-registry/formats/avro/index.ts';
import { InvalidSchemaError, type ParsedSchema } from '../../../../src/schema-registry/types.ts';

function parse(schema: unknown, ...references: string[]): ParsedSchema {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema);
  return avroFormat.parse(
    text,
    references.map((reference, index) => ({ name: `reference-${index}`, text: reference })),
  );
}

describe('the canonical text', () => {
  const RECORD = {
    type: 'record',
    name: 'a.b.R',
    namespace: 'ignored',
    doc: '',
    aliases: ['Old', 'x.Y', 'a.b.Z', 'long'],
    zz: 1,
    fields: [
      {
        name: 'f',
        type: 'int',
        default: 1,
        doc: 'd',
        order: 'DESCENDING',
        aliases: ['g', 'e'],
        logicalType: 'date',
        aa: true,
      },
    ],
  };

  test.each<[string, unknown, string]>([
    ['shortens primitive types', { type: 'string' }, '"string"'],
    [
      'has attributes in the order of Java',
      RECORD,
      '{"type":"record","name":"R","namespace":"a.b","doc":"","fields":[{"name":"f","type":"int","doc":"d","default":1,"order":"descending","aliases":["g","e"],"logicalType":"date","aa":true}],"zz":1,"aliases":["Old","x.Y","Z","a.b.long"]}',
    ],
    [
      'keeps all digits of integers, and writes other numbers as doubles',
      '{"type":"long","a":9223372036854775807,"b":[1.50,1e2,null,{"z":1,"2":"\\u0001é/"}]}',
      '{"type":"long","a":9223372036854775807,"b":[1.5,100.0,null,{"z":1,"2":"\\u0001é/"}]}',
    ],
    [
      'has the definition where the name comes first',
      {
        type: 'record',
        name: 'R',
        fields: [
          { name: 'a', type: 'B' },
          { name: 'b', type: { type: 'record', name: 'B', fields: [] } },
        ],
      },
      '{"type":"record","name":"R","fields":[{"name":"a","type":{"type":"record","name":"B","fields":[]}},{"name":"b","type":"B"}]}',
    ],
    [
      'has full names where short ones would mean something else',
      {
        type: 'record',
        name: 'R',
        namespace: 'n',
        fields: [
          { name: 'a', type: { type: 'fixed', name: 'long', size: 8 } },
          { name: 'b', type: 'n.long' },
          { name: 'c', type: { type: 'fixed', name: 'F', namespace: '', size: 8 } },
          { name: 'd', type: 'F' },
        ],
      },
      '{"type":"record","name":"R","namespace":"n","fields":[{"name":"a","type":{"type":"fixed","name":"long","size":8}},{"name":"b","type":"n.long"},{"name":"c","type":{"type":"fixed","name":"F","namespace":"","size":8}},{"name":"d","type":"F"}]}',
    ],
    [
      'has numbers for the defaults of doubles that are strings',
      {
        type: 'record',
        name: 'R',
        fields: [
          { name: 'd', type: 'double', default: '1.5' },
          { name: 'n', type: 'double', default: 'NaN' },
        ],
      },
      '{"type":"record","name":"R","fields":[{"name":"d","type":"double","default":1.5},{"name":"n","type":"double","default":"NaN"}]}',
    ],
  ])('%s', (_name, schema, expected) => {
    expect(parse(schema).canonicalText).toBe(expected);
  });

  test('names the types of references, and the resolved text has them in it', () => {
    const address = '{"type":"record","name":"Address","namespace":"n","fields":[{"name":"city","type":"string"}]}';
    const schema = parse(
      {
        type: 'record',
        name: 'n.Person',
        fields: [
          { name: 'home', type: 'Address' },
          { name: 'work', type: 'n.Address' },
        ],
      },
      address,
    );
    expect(schema.canonicalText).toBe(
      '{"type":"record","name":"Person","namespace":"n","fields":[{"name":"home","type":"Address"},{"name":"work","type":"Address"}]}',
    );
    expect(schema.formatted('resolved')).toBe(
      '{"type":"record","name":"Person","namespace":"n","fields":[{"name":"home","type":{"type":"record","name":"Address","fields":[{"name":"city","type":"string"}]}},{"name":"work","type":"Address"}]}',
    );
    expect(schema.formatted('unknown')).toBe(schema.canonicalText);
  });
});

describe('the normalized text', () => {
  test('has sorted attributes, with those of the logical type first', () => {
    expect(
      parse('{"type":"bytes","zeta":1,"scale":2,"precision":4,"logicalType":"decimal","alpha":1}').normalizedText,
    ).toBe('{"type":"bytes","logicalType":"decimal","precision":4,"scale":2,"alpha":1,"zeta":1}');
    // An int cannot have this logical type, so it is an attribute like others.
    expect(parse('{"type":"int","b":1,"logicalType":"timestamp-millis","a":1}').normalizedText).toBe(
      '{"type":"int","a":1,"b":1,"logicalType":"timestamp-millis"}',
    );
  });

  test('has sorted aliases and defaults, and no empty documentation', () => {
    const schema = {
      type: 'record',
      name: 'R',
      doc: '',
      aliases: ['B', 'A'],
      fields: [
        { name: 'm', type: { type: 'map', values: 'int' }, default: { b: 1, a: 2 }, aliases: ['y', 'x'] },
        { name: 'd', type: 'double', default: 1 },
      ],
    };
    expect(parse(schema).normalizedText).toBe(
      '{"type":"record","name":"R","fields":[{"name":"m","type":{"type":"map","values":"int"},"default":{"a":2,"b":1},"aliases":["x","y"]},{"name":"d","type":"double","default":1.0}],"aliases":["A","B"]}',
    );
  });
});

describe('an invalid schema', () => {
  const field = (attributes: object): unknown => ({
    type: 'record',
    name: 'R',
    fields: [{ name: 'f', ...attributes }],
  });

  test.each<[string, unknown, RegExp]>([
    ['text that is not JSON', 'string', /not valid JSON: expected a value at position 0/],
    ['content after the schema', '"int" x', /expected the end of the text at position 5/],
    ['no type', {}, /No type/],
    ['an unknown name', field({ type: 'Nope' }), /Nope is used, but not defined/],
    ['a name with a dash', { type: 'record', name: 'R-x', fields: [] }, /Illegal character in: R-x/],
    [
      'a field name with an accent',
      { type: 'record', name: 'R', fields: [{ name: 'é', type: 'int' }] },
      /Illegal initial character: é/,
    ],
    ['a namespace with a dash', { type: 'record', name: 'R', namespace: 'a-b', fields: [] }, /a-b/],
    ['a record without fields', { type: 'record', name: 'R' }, /Record has no fields/],
    [
      'a field that comes twice',
      {
        type: 'record',
        name: 'R',
        fields: [
          { name: 'f', type: 'int' },
          { name: 'f', type: 'int' },
        ],
      },
      /Duplicate field f/,
    ],
    ['a default of another type', field({ type: 'int', default: 'x' }), /Invalid default for field f: "x" not a "int"/],
    [
      'a default out of range',
      '{"type":"record","name":"R","fields":[{"name":"f","type":"int","default":2147483648}]}',
      /Invalid default/,
    ],
    ['an unknown order', field({ type: 'int', order: 'up' }), /order of field f/],
    ['a union with a type twice', ['int', 'int'], /Duplicate in union: int/],
    ['a union in a union', ['null', ['int']], /Nested union/],
    [
      'an enum default that is not a symbol',
      { type: 'enum', name: 'E', symbols: ['A'], default: 'B' },
      /The Enum Default: B/,
    ],
    ['a negative size', { type: 'fixed', name: 'F', size: -1 }, /Invalid or no size/],
    [
      'two definitions of a name',
      [
        { type: 'fixed', name: 'F', size: 1 },
        { type: 'array', items: { type: 'fixed', name: 'F', size: 2 } },
      ],
      /Can't redefine: F/,
    ],
    ['a type with the name of a primitive', { type: 'record', name: 'int', fields: [] }, /named after primitives/],
  ])('with %s is rejected', (_name, schema, message) => {
    expect(() => parse(schema).validate?.('strict')).toThrow(InvalidSchemaError);
    expect(() => parse(schema).validate?.('strict')).toThrow(message);
  });

  test.each<[string, () => string]>([
    ['nested brackets', () => '['.repeat(500_000)],
    ['a chain of names', () => JSON.stringify(recordChain(5_000))],
    ['defaults that use defaults', () => JSON.stringify({ type: 'record', name: 'Top', fields: doublingRecords(60) })],
    ['too much text', () => `"${'x'.repeat(2_000_000)}"`],
  ])('with %s is rejected before it takes much time or the whole stack', (_name, makeText) => {
    expect(() => parse(makeText()).validate?.('strict')).toThrow(InvalidSchemaError);
  });
});

/** Records of which each uses the next one, which is defined later. */
function recordChain(length: number): object[] {
  return Array.from({ length }, (_, index) => ({
    type: 'record',
    name: `R${index}`,
    fields: [{ name: 'next', type: index + 1 < length ? `R${index + 1}` : 'int' }],
  }));
}

/** Fields with records of which each uses the one before twice, so that all together have 2^count parts. */
function doublingRecords(count: number): object[] {
  return Array.from({ length: count }, (_, index) => {
    const part = index === 0 ? { type: 'int', default: 1 } : { type: `R${index - 1}`, default: {} };
    const type = {
      type: 'record',
      name: `R${index}`,
      fields: [
        { name: 'a', ...part },
        { name: 'b', ...part },
      ],
    };
    return { name: `f${index}`, type, default: {} };
  });
}
