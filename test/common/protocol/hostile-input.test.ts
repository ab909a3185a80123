import { describe, expect, test } from 'vitest';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { type Random, seededRandom } from '../../../src/common/base/random.ts';
import { skipTags } from '../../../src/common/protocol/header.ts';
import { deleteGroupsRequest } from '../../../src/common/protocol/messages/42-delete-groups.ts';
import { Reader } from '../../../src/common/protocol/reader.ts';
import type { InputFields, MessageSchema } from '../../../src/common/protocol/schema.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import { seedOf } from '../../support/seeds.ts';
import { allSchemas, kafkaName, versionsOf } from './all-schemas.ts';
import { generate } from './generate.ts';

const SEED = seedOf(440);
/** A decoder may create this many objects, arrays and strings per byte of a frame, and some for the message itself. */
const MAX_VALUES_PER_BYTE = 20;
const MAX_VALUES_OF_EMPTY = 200;

function countValues(value: unknown): number {
  if (value === null || typeof value !== 'object' || ArrayBuffer.isView(value)) return 1;
  let count = 1;
  for (const member of Object.values(value)) count += countValues(member);
  return count;
}

/** Decodes arbitrary bytes. Fails on errors other than a KafkaError, and on too many values for the number of bytes. */
function decodeHostile(schema: MessageSchema, version: number, bytes: Buffer, what: string): void {
  let decoded: unknown;
  try {
    decoded = schema.decode(new Reader(bytes), version);
  } catch (error) {
    if (error instanceof KafkaError) return;
    throw new Error(`${what}: a decoder threw ${String(error)} for ${bytes.toString('hex')}`, { cause: error });
  }
  const count = countValues(decoded);
  expect(count, `${what}: values made of ${bytes.length} bytes`).toBeLessThanOrEqual(
    MAX_VALUES_OF_EMPTY + MAX_VALUES_PER_BYTE * bytes.length,
  );
}

function frameOf(schema: MessageSchema, version: number, random: Random): Buffer {
  const writer = new Writer();
  schema.encode(writer, version, generate(schema, version, 'small', random).input);
  return writer.toBuffer();
}

const named = allSchemas.map((schema) => [kafkaName(schema), schema] as const);

// Goal: whatever bytes a peer sends, a decoder throws only KafkaErrors, and its memory stays in proportion to the bytes.
describe('invalid bytes', () => {
  test.each(named)('%s cut off throws a KafkaError', (_name, schema) => {
    const random = seededRandom(SEED);
    for (const { version, name } of versionsOf(schema)) {
      const frame = frameOf(schema, version, random);
      const step = Math.max(1, Math.floor(frame.length / 100));
      for (let length = 0; length < frame.length; length += step) {
        const reader = new Reader(frame.subarray(0, length));
        expect(() => schema.decode(reader, version), `${name} cut to ${length} of ${frame.length}`).toThrow(KafkaError);
      }
    }
  });

  test.each(named)('%s with flipped bits is decoded or throws a KafkaError', (_name, schema) => {
    const random = seededRandom(SEED);
    for (const { version, name } of versionsOf(schema)) {
      const frame = frameOf(schema, version, random);
      for (let i = 0; i < 40 && frame.length > 0; i++) {
        const broken = Buffer.from(frame);
        for (let flips = 1 + random.int(3); flips > 0; flips--) {
          const at = random.int(broken.length);
          broken[at] = (broken[at] ?? 0) ^ (1 << random.int(8));
        }
        decodeHostile(schema, version, broken, name);
      }
    }
  });

  test.each(named)('%s from random bytes is decoded or throws a KafkaError', (_name, schema) => {
    const random = seededRandom(SEED);
    for (const { version, name } of versionsOf(schema)) {
      for (let i = 0; i < 20; i++) {
        const noise = random.bytes(random.int(120));
        // Random bytes rarely make an extreme length, so every other input ends with extreme bytes.
        if (i % 2 === 0) noise.fill(random.int(2) === 0 ? 0xff : 0x7f, random.int(noise.length + 1));
        decodeHostile(schema, version, noise, name);
      }
    }
  });
});

// Goal: an impossible length is rejected before memory is allocated for it.
test('an array with more elements than there are bytes left is rejected', () => {
  for (const schema of allSchemas) {
    for (const { version, name } of versionsOf(schema)) {
      if (!schema.isFlexible(version)) continue;
      const claim = Buffer.from([0xff, 0xff, 0xff, 0xff, 0x0f, 0, 0, 0]);
      decodeHostile(schema, version, claim, name);
    }
  }
});

// Goal: a frame of 100 MB cannot hold so many tiny elements that they take a hundred times its size when decoded.
describe('a request with more elements than any client needs is rejected', () => {
  const decode = (body: InputFields<typeof deleteGroupsRequest.fields>) => {
    const writer = new Writer();
    deleteGroupsRequest.encode(writer, 2, body);
    return deleteGroupsRequest.decode(new Reader(writer.toBuffer()), 2);
  };

  test('in arrays', () => {
    expect(decode({ groupsNames: Array(100_000).fill('') }).groupsNames).toHaveLength(100_000);
    expect(() => decode({ groupsNames: Array(100_001).fill('') })).toThrow(KafkaError);
  });

  test('in unknown tagged fields', () => {
    const tag = { tag: 5, data: Buffer.alloc(0) };
    expect(() => decode({ unknownTaggedFields: Array(100_001).fill(tag) })).toThrow(KafkaError);
  });

  test('in the tagged fields of its header', () => {
    const writer = new Writer();
    writer.uvarint(100_001);
    writer.raw(Buffer.alloc(200_002));
    expect(() => skipTags(new Reader(writer.toBuffer()))).toThrow(KafkaError);
  });
});

// Goal: no message is decoded or encoded in a version that it does not have.
test('a version that a schema does not have gives UNSUPPORTED_VERSION', () => {
  for (const schema of allSchemas) {
    for (const version of [schema.knownVersions.min - 1, schema.versions.max + 1, -1, 32767]) {
      const unsupported = expect.objectContaining({ errorName: 'UNSUPPORTED_VERSION' });
      expect(() => schema.decode(new Reader(Buffer.alloc(100)), version)).toThrow(unsupported);
      expect(() => schema.encode(new Writer(), version, {})).toThrow(unsupported);
    }
  }
});
