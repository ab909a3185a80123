/** The payloads of Confluent's serializers. They are plain Avro, except that the schema "bytes" has no length before the bytes. */

import type { ValueShape } from '../../types.ts';
import { alternativesOf, type DeclaredTypes } from './branches.ts';
import { decodeToJson } from './decoder.ts';
import { encodeJson } from './encoder.ts';
import { logicalTypeOf } from './logical-types.ts';
import { ByteOutput } from './output.ts';
import type { AvroType } from './types.ts';

export function decodePayload(type: AvroType, payload: Buffer, decode = decodeToJson): string {
  if (type.kind !== 'bytes') return decode(type, payload);
  const output = new ByteOutput();
  output.lengthPrefixed(payload);
  return decode(type, output.finish());
}

export function encodePayload(
  type: AvroType,
  text: string,
  original?: Buffer,
  isAvroJson?: boolean | 'unchecked',
  declaredTypes?: DeclaredTypes,
): Buffer {
  if (type.kind !== 'bytes') return encodeJson(type, text, original, isAvroJson, declaredTypes);
  const lengthPrefixed = encodeJson(type, text, undefined, isAvroJson);
  return lengthPrefixed.subarray(lengthPrefixed.findIndex((byte) => byte < 0x80) + 1);
}

/** The kinds of JSON value that a record with this schema can have at the top level. */
export function shapesOf(type: AvroType): Set<ValueShape> {
  return new Set(alternativesOf(type).flatMap(shapesOfBranch));
}

function shapesOfBranch(type: AvroType): ValueShape[] {
  const logicalName = logicalTypeOf(type)?.name;
  switch (type.kind) {
    case 'null':
      return ['null'];
    case 'record':
    case 'map':
      return ['object'];
    case 'array':
      return ['array'];
    case 'string':
    case 'enum':
      return ['string'];
    case 'bytes':
    case 'fixed':
      return [logicalName === undefined ? 'bytes' : logicalName === 'decimal' ? 'other' : 'string'];
    default:
      return logicalName === undefined ? ['other'] : ['other', 'string'];
  }
}
