/** Goal: a decoded Avro payload can be encoded again, and is the same, byte for byte. */
import avsc, { type Schema } from 'avsc';
import { expect, test } from 'vitest';
import { type Random, seededRandom } from '../../../../src/common/base/random.ts';
import { avroFormat } from '../../../../src/schema-registry/formats/avro/index.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { randomSchema } from './random-schemas.ts';

const parse = (schema: unknown) => avroFormat.parse(JSON.stringify(schema), []);
const logical = (type: string, logicalType: string, rest = {}): unknown => ({ type, logicalType, ...rest });
const decimal = { precision: 9, scale: 2 };
const fixed = { name: 'F', type: 'fixed' };

test.each<[unknown, string]>([
  ['long', 'feffffffffffffffff01'],
  ['long', 'ffffffffffffffffff01'],
  ['double', '000000000000f87f'],
  ['double', '0000000000000080'],
  ['float', 'cdcccc3d'],
  ['string', '0ac3bc220a5c'],
  ['float', '00000080'],
  ['bytes', '00ff41'],
  [['bytes'], '000600ff41'],
  [{ type: 'array', items: 'int' }, '04020400'],
  [{ type: 'map', values: 'int' }, '0202610200'],
  [['null', 'string'], '00'],
  [logical('bytes', 'decimal', decimal), '04d2'],
  [logical('bytes', 'decimal', decimal), '00ff'],
  [logical('bytes', 'decimal', decimal), '80'],
  [logical('fixed', 'decimal', { ...fixed, ...decimal, size: 4 }), 'ffffffff'],
  [logical('int', 'date'), '01'],
  [logical('int', 'time-millis'), '02'],
  [logical('long', 'time-micros'), '80b8a9f70b'],
  [logical('long', 'timestamp-millis'), '01'],
  [logical('long', 'timestamp-micros'), '01'],
  [logical('long', 'timestamp-nanos'), 'feffffffffffffffff01'],
  [logical('long', 'timestamp-millis'), 'feffffffffffffffff01'],
  [logical('long', 'local-timestamp-nanos'), '02'],
  [logical('fixed', 'uuid', { ...fixed, size: 16 }), '00112233445566778899aabbccddeeff'],
  [logical('fixed', 'duration', { ...fixed, size: 12 }), '0100000002000000ffffffff'],
])('%j: %s survives a round trip through JSON', (type, payload) => {
  const schema = parse(type);
  expect(schema.fromJson(schema.toJson(Buffer.from(payload, 'hex'))).toString('hex')).toBe(payload);
});

/** Makes a payload of a random schema; undefined when the schema has no end. */
function randomPayload(root: unknown, random: Random): Buffer | undefined {
  const defined = new Map<string, Record<string, unknown>>();
  // Every object with a name is a type or a field, and their names differ.
  JSON.stringify(root, (_key, value) => {
    if (typeof value?.name === 'string') defined.set(value.name, value);
    return value;
  });
  const long = (value: number): Buffer => avsc.Type.forSchema('long').toBuffer(value);
  const write = (schema: unknown, depth: number): Buffer => {
    if (depth > 30) throw new RangeError('no end');
    if (Array.isArray(schema)) {
      const index = random.int(schema.length);
      return Buffer.concat([long(index), write(schema[index], depth + 1)]);
    }
    if (typeof schema === 'string') {
      const known = defined.get(schema);
      return known ? write(known, depth + 1) : writePrimitive(schema);
    }
    const { type, fields, items, values, symbols, size } = schema as Record<string, unknown>;
    if (Array.isArray(fields)) {
      return Buffer.concat(fields.map((field: { type: unknown }) => write(field.type, depth + 1)));
    }
    if (Array.isArray(symbols)) return long(random.int(symbols.length));
    if (type === 'fixed') return Buffer.from(Array.from({ length: Number(size) }, () => random.int(256)));
    const count = random.int(3);
    const parts = Array.from({ length: count }, (_, i) => {
      return Buffer.concat([
        type === 'map' ? Buffer.from([2, 97 + i]) : Buffer.alloc(0),
        write(items ?? values, depth + 1),
      ]);
    });
    return Buffer.concat([count > 0 ? long(count) : Buffer.alloc(0), ...parts, long(0)]);
  };
  const writePrimitive = (schema: string): Buffer => {
    const number = random.int(2000) - 1000;
    const samples: Record<string, unknown> = {
      null: null,
      boolean: number > 0,
      int: number,
      long: number * 2 ** 40,
      float: Math.fround(number / 7),
      double: random.int(2) === 0 ? number : number / 7,
      bytes: Buffer.from([random.int(256), random.int(256)]),
      string: ['A', 'NaN', `text ${number}`][random.int(3)],
    };
    return avsc.Type.forSchema(schema as Schema).toBuffer(samples[schema]);
  };
  try {
    return write(root, 0);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

test('payloads of random schemas survive a round trip through JSON', () => {
  let count = 0;
  for (const seed of seedsOf(0, 1500)) {
    const random = seededRandom(seed);
    const schema = randomSchema(random);
    const payload = randomPayload(schema, random);
    if (payload === undefined) continue;
    count++;
    const parsed = parse(schema);
    const text = parsed.toJson(payload);
    const context = `seed ${seed}: ${text} ${JSON.stringify(schema)}`;
    expect(parsed.fromJson(text, payload).toString('hex'), context).toBe(payload.toString('hex'));
    // Without the example, another type of a union can be chosen, but the value is the same.
    let again: Buffer;
    try {
      again = parsed.fromJson(text);
    } catch (error) {
      expect(String(error), context).toContain('several types of the union fit');
      continue;
    }
    expect(parsed.toJson(again), context).toBe(text);
  }
  expect(count).toBeGreaterThan(500);
});

test('an ambiguous value has the type of the example, as long as it fits', () => {
  const schema = parse({ type: 'array', items: ['int', 'long', 'double', 'string', 'bytes'] });
  expect(schema.fromJson('[1,"a"]').toString('hex')).toBe('04000206026100');
  // The items are the long 1 and the bytes "a".
  const other = Buffer.from('04020208026100', 'hex');
  expect(schema.toJson(other)).toBe('[1,"a"]');
  expect(schema.fromJson('[2,"b","c",1.5,9007199254740993]', other).toString('hex')).toBe(
    '0a' + '0204' + '080262' + '080263' + '04000000000000f83f' + '0282808080808080' + '20' + '00',
  );
});

test('a missing field gets its default, which Avro writes without logical types', () => {
  const schema = parse({
    type: 'record',
    name: 'R',
    fields: [
      { name: 'a', type: logical('bytes', 'decimal', decimal), default: '\u0001\u0002' },
      { name: 'b', type: logical('int', 'date'), default: 1 },
      { name: 'c', type: ['null', 'string'], default: null },
    ],
  });
  expect(schema.toJson(schema.fromJson('{"c":"x"}'))).toBe('{"a":2.58,"b":"1970-01-02","c":"x"}');
});
