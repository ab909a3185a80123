import type { ConsumerRecordView } from '../../../client/record-json.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { RecordDecoder, SchemaDecodeResult } from '../../../schema-registry/index.ts';
import { type KeyOrValue, schemaHeaderIn, schemaPrefixLength } from '../../../schema-registry/serde/wire-format.ts';
import type { FileSchema } from '../../../schema-registry/sources/source.ts';
import {
  copyRecord,
  type DecodedPart,
  type DisplayRecord,
  type DisplayRecordSource,
  type DisplayRecordVisitor,
  mayBeEncoded,
} from '../../records/record-source.ts';
import type { SchemaFiles } from '../../serde/schema-sources.ts';

/** Arbitrary binary data can look like a different schema ID in every record. */
const MAX_WARNINGS = 20;
const PARTS = ['key', 'value'] as const;

export interface DecodingOptions {
  readonly files: SchemaFiles;
  /** Connects to the schema registry. Called for the first record that may have a schema ID. */
  readonly openDecoder: () => Promise<RecordDecoder>;
  /** Receives the reason why records are shown as bytes, once for each schema. */
  readonly warn: (text: string) => void;
}

/** Decodes keys and values to JSON, using a schema file or the record's schema ID. Others pass through unchanged. */
export class SchemaDecoder {
  /** A fetched record that is held back while its schema is looked up. A consumer group must not commit its offset. */
  pendingRecord: DisplayRecord | undefined;
  readonly #options: DecodingOptions;
  readonly #hasFiles: boolean;
  readonly #emittedWarningKeys = new Set<string>();
  /** The subject and schema ID pairs already checked for a conflict with other schema contexts. */
  readonly #checkedSchemaIds = new Set<string>();
  readonly #mismatchCounts = { key: 0, value: 0 };
  #schemaFileModule: typeof import('../../../schema-registry/files.ts') | undefined;
  #decoderPromise: Promise<RecordDecoder> | undefined;
  #decoder: RecordDecoder | undefined;

  constructor(options: DecodingOptions) {
    this.#options = options;
    this.#hasFiles = (options.files.key ?? options.files.value) !== undefined;
  }

  /**
   * Wraps a source so that it yields decoded records. Its poll rejects when a request to a remote schema registry
   * fails.
   */
  wrap(source: DisplayRecordSource): DisplayRecordSource {
    return {
      isAtEnd: () => this.pendingRecord === undefined && source.isAtEnd(),
      poll: (timeoutMs, visit) => this.#poll(source, timeoutMs, visit),
    };
  }

  close(): void {
    for (const part of PARTS) {
      const [count, path] = [this.#mismatchCounts[part], this.#options.files[part]?.path];
      if (count > 1) this.#options.warn(safeLine(`${count} ${part}s did not fit ${path}`));
    }
    void this.#decoderPromise?.then((decoder) => decoder.close()).catch(() => {});
  }

  /** A record whose schema must be looked up ends a poll, so that the records before it are printed first. */
  async #poll(source: DisplayRecordSource, timeoutMs: number, visit: DisplayRecordVisitor): Promise<void> {
    if (this.#hasFiles) this.#schemaFileModule ??= await import('../../../schema-registry/files.ts');
    if (this.pendingRecord !== undefined) {
      const ready = await this.#decodeAfterLookup(this.pendingRecord);
      this.pendingRecord = undefined;
      visit(ready);
      return;
    }
    await source.poll(timeoutMs, (record) => {
      if (!this.#hasFiles && !mayBeEncoded(record)) return visit(record);
      const [key, value] = [this.#decodeCached(record, 'key'), this.#decodeCached(record, 'value')];
      if (key !== 'unknown' && value !== 'unknown') return visit(this.#toDisplayRecord(record, key, value));
      this.pendingRecord = copyRecord(record);
      return false;
    });
  }

  #hasSchemaId(record: ConsumerRecordView, part: KeyOrValue, bytes: Buffer): boolean {
    if (this.#options.files[part] !== undefined) return false;
    return schemaPrefixLength(bytes) !== undefined || schemaHeaderIn(record.headers, part) !== undefined;
  }

  #decodeCached(record: ConsumerRecordView, part: KeyOrValue): SchemaDecodeResult | 'unknown' | undefined {
    const bytes = record[part];
    if (bytes === null || !this.#hasSchemaId(record, part, bytes)) return undefined;
    return this.#decoder === undefined
      ? 'unknown'
      : this.#decoder.decodeCached(record.topic, part, bytes, record.headers);
  }

  async #decodeAfterLookup(record: ConsumerRecordView): Promise<DisplayRecord> {
    this.#decoderPromise ??= this.#options.openDecoder();
    const decoder = await this.#decoderPromise;
    this.#decoder = decoder;
    const decode = async (part: KeyOrValue) =>
      this.#options.files[part] === undefined
        ? decoder.decode(record.topic, part, record[part], record.headers)
        : undefined;
    const [key, value] = await Promise.all([decode('key'), decode('value')]);
    return this.#toDisplayRecord(record, key, value);
  }

  #toDisplayRecord(
    record: ConsumerRecordView,
    registryKey: SchemaDecodeResult | undefined,
    registryValue: SchemaDecodeResult | undefined,
  ): DisplayRecord {
    const [key, value] = [
      this.#decodePart(record, 'key', registryKey),
      this.#decodePart(record, 'value', registryValue),
    ];
    if (key === undefined && value === undefined) return record;
    const { topic, partition, offset, timestampMs, timestampType, headers } = record;
    return {
      topic,
      partition,
      offset,
      timestampMs,
      timestampType,
      headers,
      key: key === undefined ? record.key : Buffer.from(key.schema.json ?? ''),
      value: value === undefined ? record.value : Buffer.from(value.schema.json ?? ''),
      encoded: { key, value },
    };
  }

  /** Undefined when a key or value has no schema, or does not match it. */
  #decodePart(
    record: ConsumerRecordView,
    part: KeyOrValue,
    fromRegistry: SchemaDecodeResult | undefined,
  ): { bytes: Buffer; schema: DecodedPart } | undefined {
    const [bytes, file] = [record[part], this.#options.files[part]];
    if (bytes === null) return undefined;
    const schema =
      file === undefined
        ? this.#checkDecoded(record, part, bytes, fromRegistry)
        : this.#decodeWithFile(file, record, part, bytes);
    return schema && { bytes, schema };
  }

  #decodeWithFile(
    file: FileSchema,
    record: ConsumerRecordView,
    part: KeyOrValue,
    bytes: Buffer,
  ): DecodedPart | undefined {
    const { type, message, path } = file;
    const location = (): string => `the ${part} at ${record.topic} ${record.partition}:${record.offset}`;
    const onUnknownFields = (): void =>
      this.#warnOnce(
        `fields ${part}`,
        () => `${location()} has fields that ${message} of ${path} lacks; such fields are not shown`,
      );
    try {
      const content = this.#schemaFileModule?.decodeWithSchemaFile(file, bytes, onUnknownFields);
      if (content?.prefixBytes !== 0)
        this.#warnOnce(
          `prefix ${part}`,
          () => `${location()} has a registry's prefix; such ${part}s are read with ${path}, too`,
        );
      const withDefaults = () => file.toJsonWithDefaults?.(bytes.subarray(content?.prefixBytes));
      return { json: content?.json, type, message, withDefaults };
    } catch (error) {
      if (this.#mismatchCounts[part]++ > 0) return undefined;
      const problem = `${location()} does not fit ${message ?? 'the schema'} of ${path}: ${messageOf(error)}`;
      this.#options.warn(safeLine(`${problem}; such ${part}s are shown as bytes`));
      return undefined;
    }
  }

  #checkDecoded(
    record: ConsumerRecordView,
    part: KeyOrValue,
    bytes: Buffer,
    decoded: SchemaDecodeResult | undefined,
  ): SchemaDecodeResult | undefined {
    const decoder = this.#decoder;
    if (decoder === undefined) return undefined;
    if (decoded === undefined && this.#hasSchemaId(record, part, bytes) && decoder.isDenied(record.topic, part)) {
      const denial = `${decoder.source.displayName} denies their lookup (HTTP 403)`;
      this.#warnOnce(
        `denied ${part}`,
        () => `some ${part}s begin like a schema id, but ${denial}; they are shown as bytes`,
      );
      return undefined;
    }
    if (decoded === undefined) {
      const name = decoder.unresolvedSchemaId(part, bytes, record.headers);
      if (name === undefined) return undefined;
      const { isAccessDenied, displayName } = decoder.source;
      this.#warnUndecodable(
        name,
        isAccessDenied ? `cannot be looked up: this user may not read ${displayName}` : `is not in ${displayName}`,
        displayName === SCHEMAS_TOPIC ? ' (--schema-registry URL names another registry)' : '',
      );
      return undefined;
    }
    const { schemaId, subject, mayBeNumber, json, error } = decoded;
    if (mayBeNumber)
      this.#warnOnce(
        `number ${schemaId}`,
        () => `${part}s of 8 bytes are read with schema ${schemaId} of ${subject}; if they are numbers, use --raw`,
      );
    this.#warnOfAmbiguousId(decoder, record, part, decoded);
    if (json !== undefined) return decoded;
    this.#warnUndecodable(schemaId, `does not fit a ${part}: ${error}`);
    return undefined;
  }

  #warnOfAmbiguousId(
    decoder: RecordDecoder,
    record: ConsumerRecordView,
    part: KeyOrValue,
    decoded: SchemaDecodeResult,
  ): void {
    const { schemaId: id, guid } = decoded;
    const subject = `${record.topic}-${part}`;
    const name = schemaHeaderIn(record.headers, part) ?? record[part];
    const kind = `${subject} ${id}`;
    // A GUID (magic byte 1) is unique across all schema contexts.
    if (name?.[0] !== 0 || this.#checkedSchemaIds.has(kind)) return;
    this.#checkedSchemaIds.add(kind);
    const conflictingSubject = decoder.source.conflictingSubjectOf?.({ id, guid }, subject);
    if (conflictingSubject === undefined) return;
    const used = `${part}s of ${record.topic} are read with schema ${id} of ${decoded.subject}`;
    this.#options.warn(
      safeLine(`${used}, which may be the wrong one: ${conflictingSubject} has another schema with this id`),
    );
  }

  #warnUndecodable(name: number | string, problem: string, hint = ''): void {
    this.#warnOnce(`bytes ${name}`, () => `schema ${name} ${problem}; its records are shown as bytes${hint}`);
  }

  #warnOnce(kind: string, text: () => string): void {
    if (this.#emittedWarningKeys.size > MAX_WARNINGS || this.#emittedWarningKeys.has(kind)) return;
    this.#emittedWarningKeys.add(kind);
    const isLast = this.#emittedWarningKeys.size > MAX_WARNINGS;
    this.#options.warn(
      isLast ? 'more records have such problems with their schemas, and get no warning' : safeLine(text()),
    );
  }
}
