/** Goal: parsed schemas are kept as long as they are few or small, so that they never need much memory. */
import { expect, test } from 'vitest';
import { ParsedSchemaCache } from '../../src/schema-registry/store/parsed-schemas.ts';
import { SchemaState, type StoredSchema } from '../../src/schema-registry/store/state.ts';
import { avroRecord } from './harness.ts';

function stored(id: number, length: number): StoredSchema {
  const text = avroRecord('R', { name: 'f', type: 'int', doc: 'x'.repeat(length) });
  return {
    subject: 's',
    version: id,
    id,
    type: 'AVRO',
    isDeleted: false,
    guid: '',
    text,
    references: [],
    ruleSet: undefined,
    metadata: undefined,
  };
}

test('a thousand small schemas are kept, and large ones replace those that were not used for the longest time', () => {
  const schemas = new ParsedSchemaCache(() => new SchemaState());
  const small = Array.from({ length: 1000 }, (_, id) => stored(id, 10));
  const [first = stored(0, 0), second = stored(0, 0)] = small;
  const parsed = small.map((schema) => schemas.get(schema));
  const large = Array.from({ length: 5 }, (_, id) => stored(id, 900_000));
  for (const schema of large) schemas.get(schema);
  expect(schemas.get(first)).toBe(parsed[0]);
  for (const id of [6, 7]) schemas.get(stored(id, 900_000));
  expect(schemas.get(first)).toBe(parsed[0]);
  expect(schemas.get(second)).not.toBe(parsed[1]);
});
