/** Schema sources. The serializers and deserializers depend only on these interfaces. */

import type { StoredSchema } from '../store/state.ts';
import type { ParsedSchema, ValueShape } from '../types.ts';

/** The schema id or GUID that a record carries. */
export type SchemaIdOrGuid = number | string;

/**
 * A schema registry, for records that carry a schema id. Ids are scoped to a context, so lookups take a qualified
 * subject.
 */
export interface SchemaSource {
  /** The name of the source in messages, such as `_schemas`. */
  readonly displayName: string;
  /** True when the last lookup failed authorization, so a schema that was not found may still exist. */
  readonly isAccessDenied: boolean;
  /** Cache lookup, without a request: `missing` after a recent miss, undefined when `find` must be called. */
  getCached(idOrGuid: SchemaIdOrGuid, subject: string): StoredSchema | 'missing' | undefined;
  /**
   * Rejects with {@link SchemaSourceError} when an HTTP registry gives no usable response.
   * @param mayBeRawData true when the bytes may not be a schema id. Redpanda returns 403 for unknown ids, which then counts
   *   as a miss.
   */
  find(idOrGuid: SchemaIdOrGuid, subject: string, mayBeRawData?: boolean): Promise<StoredSchema | undefined>;
  /** True when a lookup with `mayBeRawData` failed authorization for this subject. */
  wasLookupDenied?(subject: string): boolean;
  /** The ids of a subject's versions, the newest last, or one id that exists. A source may leave out the older versions. */
  idsOf(subjectOrId: string): Promise<number[]>;
  /** The full name of the subject that serializers get for a name. `idsOf` must have seen the name. */
  subjectFor(name: string): string;
  /**
   * True when the name is neither a subject nor an alias, and `subjectFor` falls back to the same name in another
   * context.
   */
  isFallback(name: string): boolean;
  /** Throws InvalidSchemaError. */
  parsed(schema: StoredSchema): ParsedSchema;
  /** False when the bytes are probably not a schema id. `mayBeNumber`: the data has the size of an int64. */
  isPlausibleId(idOrGuid: SchemaIdOrGuid, mayBeNumber: boolean): boolean;
  /** A subject of another context in which the id means another schema, unless only the given schema belongs to the subject. */
  conflictingSubjectOf?(schema: Pick<StoredSchema, 'id' | 'guid'>, subject: string): string | undefined;
  close(): void;
}

/** A lookup failed, so it is unknown whether the schema exists. The message has the source and the cause. */
export class SchemaSourceError extends Error {}

/**
 * A type from a local schema file, for records without a schema id. Its methods throw when the input does not match the
 * schema.
 */
export interface FileSchema {
  readonly type: 'AVRO' | 'PROTOBUF';
  /** The path as the user wrote it. */
  readonly path: string;
  /** The full name of a Protobuf message. */
  readonly message: string | undefined;
  readonly shapes: ReadonlySet<ValueShape>;
  /** @param onUnknownFields is called when the payload has fields that the JSON does not show */
  toJson(payload: Buffer, onUnknownFields?: () => void): string;
  /** Protobuf only: the same with the fields that writers leave out because they are zero or empty. */
  toJsonWithDefaults?(payload: Buffer): string;
  /** `original` is the payload before an edit, and must match the schema. It resolves ambiguities in the JSON text. */
  fromJson(text: string, original: Buffer | undefined, isAvroJson: boolean | undefined): Buffer;
  /** The size in bytes of the message indexes between the schema id and the payload. `rest` starts with them. */
  messageIndexesLength(rest: Buffer): number;
}
