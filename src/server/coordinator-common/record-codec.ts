/**
 * The frame of a coordinator's records. A key is the record type (int16) and the key in version 0. A value is its version
 * (int16) and the value; null is a tombstone.
 */

import { Reader } from '../../common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../common/protocol/schema.ts';
import { Writer } from '../../common/protocol/writer.ts';
import type { CoordinatorRecord } from './types.ts';

const INITIAL_CAPACITY_BYTES = 96;

function encode<F extends Fields>(schema: MessageSchema<F>, prefix: number, version: number, body: InputFields<F>) {
  const writer = new Writer(INITIAL_CAPACITY_BYTES);
  writer.int16(prefix);
  schema.encode(writer, version, body);
  return writer.toBuffer();
}

export function encodeKey<F extends Fields>(schema: MessageSchema<F>, key: InputFields<F>): Buffer {
  return encode(schema, schema.apiKey, 0, key);
}

export function encodeValue<F extends Fields>(schema: MessageSchema<F>, value: InputFields<F>, version = 0): Buffer {
  return encode(schema, version, version, value);
}

export function tombstone<F extends Fields>(schema: MessageSchema<F>, key: InputFields<F>): CoordinatorRecord {
  return { key: encodeKey(schema, key), value: null };
}

/** Decodes a value; a tombstone stays null. Throws KafkaError when the bytes do not fit the schema. */
export function decodeValue<F extends Fields>(schema: MessageSchema<F>, value: Buffer | null): DecodedFields<F> | null {
  if (value === null) return null;
  const reader = new Reader(value);
  return schema.decode(reader, reader.int16());
}
