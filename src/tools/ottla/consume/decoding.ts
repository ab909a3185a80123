import { safeLine } from '../../../base/text/escape.ts';
import type { ReadRecord } from '../../../client/record-json.ts';
import type { DecodedRecord, TopicDecoder } from '../../../registry/index.ts';
import { mayHaveSchema, schemaHeader } from '../../../registry/serde/schema-marks.ts';
import { copyOf } from './newest.ts';
import type { ShownRecord, Source, VisitReadRecord } from './sources.ts';

/** The records of one poll. After so many, the output is written. */
const MAX_RECORDS_A_POLL = 1000;

/**
 * Shows records that were written with a schema registry as JSON. The schemas come from the topic `_schemas` of the cluster, so
 * no address of a registry is needed. All other records stay as they are.
 */
export class SchemaDecoding {
  readonly #openDecoder: () => Promise<TopicDecoder>;
  readonly #warn: (text: string) => void;
  readonly #warnings = new Set<string>();
  /** The subjects and ids that were compared with other contexts. */
  readonly #compared = new Set<string>();
  #decoder: Promise<TopicDecoder> | undefined;

  /**
   * @param openDecoder is called with the first record that may have a schema
   * @param warn is called with the reason why records are shown as bytes, once for each schema
   */
  constructor(openDecoder: () => Promise<TopicDecoder>, warn: (text: string) => void) {
    this.#openDecoder = openDecoder;
    this.#warn = warn;
  }

  /** A source with the decoded records of another one. */
  of(source: Source): Source {
    return {
      isAtEnd: () => source.isAtEnd(),
      poll: (timeoutMs, visit) => this.#poll(source, timeoutMs, visit),
    };
  }

  close(): void {
    void this.#decoder?.then(
      (decoder) => decoder.close(),
      () => {},
    );
  }

  async #poll(source: Source, timeoutMs: number, visit: VisitReadRecord): Promise<void> {
    for (let count = 0; count < MAX_RECORDS_A_POLL; count++) {
      const encoded: ReadRecord[] = [];
      await source.poll(count === 0 ? timeoutMs : 0, (record) => {
        if (!mayHaveSchema(record)) return visit(record);
        encoded.push(copyOf(record));
        return false;
      });
      const [record] = encoded;
      if (record === undefined || !visit(await this.#decode(record))) return;
    }
  }

  async #decode(record: ReadRecord): Promise<ShownRecord> {
    const [key, value] = await Promise.all([this.#decodePart(record, 'key'), this.#decodePart(record, 'value')]);
    if (key === undefined && value === undefined) return record;
    const encodedOf = (bytes: Buffer | null, schema: DecodedRecord | undefined) =>
      bytes && schema ? { bytes, schema } : undefined;
    return {
      ...record,
      key: key ? Buffer.from(key.json ?? '') : record.key,
      value: value ? Buffer.from(value.json ?? '') : record.value,
      encoded: { key: encodedOf(record.key, key), value: encodedOf(record.value, value) },
    };
  }

  /** Undefined when a key or value has no schema, or does not fit it. */
  async #decodePart(record: ReadRecord, part: 'key' | 'value'): Promise<DecodedRecord | undefined> {
    this.#decoder ??= this.#openDecoder();
    const decoder = await this.#decoder;
    const decoded = await decoder.decode(record.topic, part, record[part], record.headers);
    if (decoded?.mayBeNumber) {
      const text = `${part}s of 8 bytes are read with schema ${decoded.schemaId} of ${decoded.subject}; if they are numbers, use --raw`;
      this.#warnOnce(`number ${decoded.schemaId}`, text);
    }
    if (decoded !== undefined) this.#warnOfContexts(decoder, record, part, decoded);
    if (decoded?.json !== undefined) return decoded;
    const missingId = decoded === undefined ? decoder.missingId(record[part]) : undefined;
    const why = decoder.isRefused ? 'cannot be looked up: this user may not read _schemas' : 'is not in _schemas';
    if (missingId !== undefined) this.#warnOfBytes(missingId, why);
    if (decoded !== undefined) this.#warnOfBytes(decoded.schemaId, `does not fit a ${part}: ${decoded.error}`);
    return undefined;
  }

  #warnOfContexts(decoder: TopicDecoder, record: ReadRecord, part: 'key' | 'value', decoded: DecodedRecord): void {
    const subject = `${record.topic}-${part}`;
    const name = record.headers.findLast(({ key }) => key === schemaHeader(part))?.value ?? record[part];
    const kind = `${subject} ${decoded.schemaId}`;
    // A GUID, which begins with a one, means the same in all contexts.
    if (name?.[0] !== 0 || this.#compared.has(kind)) return;
    this.#compared.add(kind);
    const rival = decoder.rivalOf(decoded, subject);
    if (rival === undefined) return;
    const used = `${part}s of ${record.topic} are read with schema ${decoded.schemaId} of ${decoded.subject}`;
    this.#warn(safeLine(`${used}, which may be the wrong one: ${rival} has another schema with this id`));
  }

  #warnOfBytes(schemaId: number, problem: string): void {
    this.#warnOnce(`bytes ${schemaId}`, `schema ${schemaId} ${problem}; its records are shown as bytes`);
  }

  #warnOnce(kind: string, text: string): void {
    if (this.#warnings.has(kind)) return;
    this.#warnings.add(kind);
    this.#warn(safeLine(text));
  }
}
