import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { MAX_RESPONSE_ELEMENTS, Reader } from '../../../src/common/protocol/reader.ts';
import type { MessageSchema } from '../../../src/common/protocol/schema.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import { seedOf } from '../../support/seeds.ts';
import { allSchemas, kafkaName, versionsOf } from './all-schemas.ts';
import { generate, type Size } from './generate.ts';

const SEED = seedOf(20261124);
/** Seeds that have found a bug, by schema. */
const REGRESSION_SEEDS: Readonly<Record<string, readonly number[]>> = {
  // A tagged struct with only defaults was decoded as null.
  ConsumerGroupMemberMetadataValue: [753091962],
};

function encode(schema: MessageSchema, version: number, value: object): Buffer {
  const writer = new Writer();
  schema.encode(writer, version, value);
  return writer.toBuffer();
}

// Goal: in every version the decoder returns the value that was encoded, and reads all bytes.
describe('every version of every schema decodes what it encoded', () => {
  const sizes: readonly [Size, number][] = [
    ['empty', 1],
    ['small', 4],
    ['large', 1],
  ];
  const cases = allSchemas.flatMap((schema) => {
    const name = kafkaName(schema);
    return [SEED, ...(REGRESSION_SEEDS[name] ?? [])].map((seed) => [name, seed, schema] as const);
  });
  test.each(cases)('%s, seed %d', (_name, seed, schema) => {
    const random = seededRandom(seed);
    for (const { version, name } of versionsOf(schema)) {
      for (const [size, times] of sizes) {
        // Long arrays only test the encoding of their lengths; the oldest and the newest version are enough for that.
        if (size === 'large' && version !== schema.versions.min && version !== schema.versions.max) continue;
        for (let i = 0; i < times; i++) {
          const { input, decoded } = generate(schema, version, size, random);
          const bytes = encode(schema, version, input);
          const reader = new Reader(bytes);
          reader.elementsLeft = MAX_RESPONSE_ELEMENTS;
          const again = schema.decode(reader, version);
          expect(reader.remaining, name).toBe(0);
          if (!isDeepStrictEqual(again, decoded)) expect(again, name).toEqual(decoded);
          expect(encode(schema, version, again).equals(bytes), `${name}: encoding the decoded`).toBe(true);
        }
      }
    }
  });
});

// Goal: a field that is left out has its default value, in every version.
test('a message without any values is decoded with the defaults', () => {
  for (const schema of allSchemas) {
    for (const { version, name } of versionsOf(schema)) {
      const bytes = encode(schema, version, {});
      const decoded = schema.decode(new Reader(bytes), version);
      expect(encode(schema, version, decoded).equals(bytes), name).toBe(true);
    }
  }
});

// Goal: two decoded messages never share mutable defaults.
test('every decoded message has its own default arrays', () => {
  for (const schema of allSchemas) {
    for (const { version, name } of versionsOf(schema)) {
      const bytes = encode(schema, version, {});
      const first = Object.entries(schema.decode(new Reader(bytes), version));
      const second = new Map(Object.entries(schema.decode(new Reader(bytes), version)));
      for (const [field, value] of first) {
        if (Array.isArray(value)) expect(value === second.get(field), `${name}.${field}`).toBe(false);
      }
    }
  }
});
