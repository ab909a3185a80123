import { KafkaError } from '../base/kafka-error.ts';
import { MAX_RESPONSE_ELEMENTS, type Reader } from './reader.ts';
import type { Fields, InputFields, MessageSchema } from './schema.ts';
import { Writer } from './writer.ts';

export interface RequestHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
}

const API_VERSIONS_KEY = 18;

/** Reads the fields that header versions 1 and 2 have in common: API key, version, correlation id and client id. */
export function readRequestHeader(reader: Reader): RequestHeader {
  const apiKey = reader.int16();
  const apiVersion = reader.int16();
  const correlationId = reader.int32();
  const clientId = reader.nullableString();
  return { apiKey, apiVersion, correlationId, clientId };
}

/** Skips tagged fields that are not needed, such as those at the end of header version 2. */
export function skipTags(reader: Reader): void {
  for (let tags = reader.tagCount(); tags > 0; tags--) {
    reader.uvarint();
    reader.skip(reader.uvarint());
  }
}

/**
 * Encodes a request: size, header, body. Flexible versions have header version 2, others version 1. The client id has
 * the same format in both (KIP-482).
 */
export function encodeRequest<F extends Fields>(
  schema: MessageSchema<F>,
  version: number,
  correlationId: number,
  clientId: string | null,
  body: InputFields<F>,
): Uint8Array[] {
  const writer = new Writer();
  writer.int32(0);
  writer.int16(schema.apiKey);
  writer.int16(version);
  writer.int32(correlationId);
  writer.nullableString(clientId);
  if (schema.isFlexible(version)) writer.uvarint(0);
  schema.encode(writer, version, body);
  writer.patchInt32(0, writer.sizeBytes - 4);
  return writer.finish();
}

/**
 * Encodes a response: size, header, body. ApiVersions always has header version 0, so that clients can read it before
 * they know the versions of the broker (KIP-511).
 */
export function encodeResponse<F extends Fields>(
  schema: MessageSchema<F>,
  version: number,
  correlationId: number,
  body: InputFields<F>,
  writer = new Writer(),
): Uint8Array[] {
  writer.int32(0);
  writer.int32(correlationId);
  if (schema.isFlexible(version) && schema.apiKey !== API_VERSIONS_KEY) writer.uvarint(0);
  schema.encode(writer, version, body);
  writer.patchInt32(0, writer.sizeBytes - 4);
  return writer.finish();
}

/**
 * Reads the header of a response to a request of `schema` and returns its correlation id. Throws KafkaError
 * INVALID_REQUEST when the frame is too short.
 */
export function readResponseHeader(schema: MessageSchema, version: number, reader: Reader): number {
  reader.elementsLeft = MAX_RESPONSE_ELEMENTS;
  const correlationId = reader.int32();
  if (schema.isFlexible(version) && schema.apiKey !== API_VERSIONS_KEY) skipTags(reader);
  return correlationId;
}

/** Decodes the body of a message. Throws KafkaError INVALID_REQUEST when other bytes follow it. */
export function decodeFully<F extends Fields>(schema: MessageSchema<F>, version: number, reader: Reader) {
  const body = schema.decode(reader, version);
  if (reader.remaining !== 0) {
    throw new KafkaError('INVALID_REQUEST', `${reader.remaining} bytes follow the ${schema.name} message`);
  }
  return body;
}
