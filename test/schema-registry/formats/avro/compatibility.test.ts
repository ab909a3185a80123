/**
 * Goal: the registry allows exactly those new Avro schemas that can read the old data, and gives the reasons that Confluent's
 * registry gives. avsc, which has its own rules for reading, is the second opinion.
 */
import avsc, { type Schema } from 'avsc';
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { avroFormat } from '../../../../src/schema-registry/formats/avro/index.ts';
import { jsonSchemaFormat } from '../../../../src/schema-registry/formats/json-schema/index.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { randomSchema } from './random-schemas.ts';

function problems(reader: unknown, writer: unknown, role?: 'new' | 'old'): string[] {
  const [newSchema, oldSchema] = [reader, writer].map((schema) => avroFormat.parse(JSON.stringify(schema), []));
  if (newSchema === undefined || oldSchema === undefined) throw new Error('both schemas are needed');
  return newSchema.findReadIncompatibilities(oldSchema, role);
}

const record = (...fields: object[]): object => ({ type: 'record', name: 'R', fields });
const enumOf = (symbols: string[], attributes: object = {}): object => ({
  type: 'enum',
  name: 'E',
  symbols,
  ...attributes,
});

describe('a reader can read', () => {
  test.each<[string, unknown, unknown]>([
    ['a record with a new field that has a default', record({ name: 'a', type: 'int', default: 1 }), record()],
    ['a record without a field', record(), record({ name: 'a', type: 'int' })],
    ['a field by its alias', record({ name: 'b', type: 'int', aliases: ['a'] }), record({ name: 'a', type: 'int' })],
    ['a record by its alias', { ...record(), name: 'New', aliases: ['R'] }, record()],
    ['a record of another namespace', { ...record(), namespace: 'other' }, record()],
    ['int as long, float and double', ['null', 'double'], 'int'],
    ['string as bytes', 'bytes', 'string'],
    ['one type as a union', ['null', 'string'], 'string'],
    ['a union as a type that fits all', 'double', ['int', 'long', 'float']],
    ['unknown symbols when the enum has a default', enumOf(['A'], { default: 'A' }), enumOf(['A', 'B'])],
    ['recursive records', record({ name: 'n', type: ['null', 'R'] }), record({ name: 'n', type: ['null', 'R'] })],
  ])('%s', (_name, reader, writer) => {
    expect(problems(reader, writer)).toEqual([]);
  });
});

describe('a reader cannot read', () => {
  test.each<[string, unknown, unknown, string]>([
    [
      'a record without a field that it needs',
      record({ name: 'f1', type: 'int' }, { name: 'f2', type: 'int' }),
      record({ name: 'f1', type: 'int' }),
      "{errorType:'READER_FIELD_MISSING_DEFAULT_VALUE', description:'The field 'f2' at path '/fields/1' in the new schema has no default value and is missing in the old schema', additionalInfo:'f2'}",
    ],
    [
      'another type',
      record({ name: 'a', type: 'int' }),
      record({ name: 'a', type: 'string' }),
      "{errorType:'TYPE_MISMATCH', description:'The type (path '/fields/0/type') of a field in the new schema does not match with the old schema', additionalInfo:'reader type: INT not compatible with writer type: STRING'}",
    ],
    [
      'a record with another name',
      { ...record(), name: 'Other' },
      record(),
      "{errorType:'NAME_MISMATCH', description:'The name of the schema has changed (path '/name')', additionalInfo:'expected: R'}",
    ],
    [
      'unknown symbols',
      enumOf(['A']),
      enumOf(['C', 'A', 'B']),
      "{errorType:'MISSING_ENUM_SYMBOLS', description:'The new schema is missing enum symbols '[B, C]' at path '/symbols' in the old schema', additionalInfo:'[B, C]'}",
    ],
    [
      'a type that its union does not have',
      ['null', 'int'],
      ['null', 'string'],
      "{errorType:'MISSING_UNION_BRANCH', description:'The new schema is missing a type inside a union field at path '/1' in the old schema', additionalInfo:'reader union lacking writer type: STRING'}",
    ],
    [
      'another size',
      { type: 'fixed', name: 'F', size: 2 },
      { type: 'fixed', name: 'F', size: 3 },
      "{errorType:'FIXED_SIZE_MISMATCH', description:'The size of FIXED type field at path '/size' in the new schema does not match with the old schema', additionalInfo:'expected: 3, found: 2'}",
    ],
  ])('%s', (_name, reader, writer, problem) => {
    expect(problems(reader, writer)).toEqual([problem]);
  });

  test('a schema of another format', () => {
    const reader = avroFormat.parse('"int"', []);
    expect(reader.findReadIncompatibilities(jsonSchemaFormat.parse('{}', []))).toEqual([
      'Incompatible because of different schema type',
    ]);
  });
});

test('the old schema is named as the reader when it must read new data', () => {
  expect(problems(record({ name: 'a', type: 'int' }), record(), 'old')[0]).toContain(
    "'a' at path '/fields/0' in the old schema has no default value and is missing in the new schema",
  );
});

test('the results are those of avsc for 500 random pairs', () => {
  // Avro's Java library, and so the registry, compares names without their namespaces. avsc compares full names.
  const inOneNamespace = (schema: unknown): Schema => JSON.parse(JSON.stringify(schema).replaceAll('"m.', '"n.'));
  let incompatible = 0;
  for (const seed of seedsOf(0, 500)) {
    const reader = inOneNamespace(randomSchema(seededRandom(seed)));
    const writer = inOneNamespace(randomSchema(seededRandom(seed), seededRandom(seed + 1_000_000)));
    const [readerType, writerType] = [reader, writer].map((schema) =>
      avsc.Type.forSchema(schema, { wrapUnions: true }),
    );
    const found = problems(reader, writer);
    if (found.length > 0) incompatible++;
    const resolve = (): unknown => writerType && readerType?.createResolver(writerType);
    if (found.length > 0) expect(resolve, `seed ${seed}: ${found[0]}`).toThrow();
    else expect(resolve, `seed ${seed}`).not.toThrow();
  }
  expect(incompatible).toBeGreaterThan(50);
});

test('schemas that would take very long to compare are incompatible', () => {
  const union = (prefix: string): unknown[] =>
    Array.from({ length: 2_000 }, (_, index) => ({ type: 'enum', name: `n${index}.E`, symbols: [prefix] }));
  expect(problems(union('a'), union('b'))).toEqual([
    'Unexpected exception during compatibility check: The schemas are too complex to be compared',
  ]);
});
