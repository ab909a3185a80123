/** The places that schemas come from. The code in `serde/` knows only these interfaces. */

import type { StoredSchema } from '../store/state.ts';
import type { ParsedSchema, ValueShape } from '../types.ts';

/** The id or the GUID by which a record names its schema. */
export type SchemaName = number | string;

/** A registry, for records that name their schema. Each context counts its own ids, so lookups have a subject with its context. */
export interface SchemaSource {
  /** The name of the source in messages, such as `_schemas`. */
  readonly place: string;
  /** True when the last lookup was rejected. A schema that is not found may then exist. */
  readonly isRefused: boolean;
  /** Answers without a request: `missing` when the schema was not found a moment ago, and undefined when `find` must look for it. */
  known(name: SchemaName, subject: string): StoredSchema | 'missing' | undefined;
  /**
   * Rejects with {@link SourceFailure} when a registry over HTTP gives no answer.
   * @param isGuess true when the bytes may only look like a name. Redpanda answers 403 for unknown ids, so that is a miss then.
   */
  find(name: SchemaName, subject: string, isGuess?: boolean): Promise<StoredSchema | undefined>;
  /** True when a guess for this subject got an authorization failure. */
  hasDeniedGuess?(subject: string): boolean;
  /** The ids of a subject's versions, the newest last, or one id that exists. A source may leave out the older versions. */
  idsOf(subjectOrId: string): Promise<number[]>;
  /** The full name of the subject that serializers get for a name. `idsOf` must have seen the name. */
  subjectFor(name: string): string;
  /** True when the name is no subject or alias, and `subjectFor` gives its namesake in another context. */
  isFallback(name: string): boolean;
  /** Throws InvalidSchemaError. */
  parsed(schema: StoredSchema): ParsedSchema;
  /** False when bytes probably only look as if they had this name. They `mayBeNumber` when they are as long as a long. */
  isLikely(name: SchemaName, mayBeNumber: boolean): boolean;
  /** A subject of another context in which the id means another schema, unless only the given schema belongs to the subject. */
  rivalOf?(schema: Pick<StoredSchema, 'id' | 'guid'>, subject: string): string | undefined;
  close(): void;
}

/** A source that cannot say whether it has a schema. The message names the source and the cause. */
export class SourceFailure extends Error {}

/** One type of a user's file, for records that do not name their schema. Its methods throw Error when their input does not fit. */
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
  /** The example is the payload before an edit, and must fit. It decides all that the text leaves open. */
  fromJson(text: string, example: Buffer | undefined, isAvroJson: boolean | undefined): Buffer;
  /** The number of bytes that serializers write between the name of the schema and the payload. `rest` begins with them. */
  lengthOfIndexes(rest: Buffer): number;
}
