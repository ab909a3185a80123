import type { QueriedRecord } from '../../../admin/inspect/search/conditions.ts';
import type { Field } from '../../../admin/inspect/search/field-names.ts';
import type { ExactInt64 } from '../../../common/base/java/exact-int64.ts';
import type { RecordCursor, RecordHeader } from '../../../common/records/record-cursor.ts';
import type { ContentFormat, RecordSummary } from '../api.ts';
import { cellsOf } from './field-columns.ts';
import { type DecodedContent, formatOf, type LazyDecoder } from './schema-decoding.ts';
import { isText, truncateUtf8 } from './utf8.ts';

/** The length of a key or value in a list. */
const PREVIEW_BYTES = 240;
const PREVIEW_HEX_BYTES = 24;
const NO_HEADERS: readonly RecordHeader[] = [];

/** A record that was read from a log. Its key and value are converted to text lazily. */
export class LogRecord implements QueriedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly timestampType: 'CreateTime' | 'LogAppendTime';
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
  readonly sizeBytes: number;
  /** The content of a key or value that was written with a schema. */
  decodedKey: DecodedContent | undefined;
  decodedValue: DecodedContent | undefined;

  constructor(topic: string, partition: number, cursor: RecordCursor) {
    this.topic = topic;
    this.partition = partition;
    this.offset = cursor.offset;
    this.timestampMs = cursor.timestamp;
    this.timestampType = cursor.timestampType;
    this.key = cursor.key();
    this.value = cursor.value();
    this.headers = cursor.headerCount === 0 ? NO_HEADERS : cursor.headers();
    this.sizeBytes = Math.max(cursor.keyLength, 0) + Math.max(cursor.valueLength, 0) + cursor.end - cursor.headersStart;
  }

  get keyText(): string | null {
    return this.decodedKey?.json ?? this.key?.toString() ?? null;
  }

  get valueText(): string | null {
    return this.decodedValue?.json ?? this.value?.toString() ?? null;
  }

  protobufJson(part: 'key' | 'value'): string | undefined {
    const decoded = part === 'key' ? this.decodedKey : this.decodedValue;
    return decoded?.json === undefined ? undefined : decoded.withDefaults?.();
  }

  isDecoded(part: 'key' | 'value'): boolean {
    return (part === 'key' ? this.decodedKey : this.decodedValue)?.json !== undefined;
  }

  /** Decodes key and value if they were written with a schema. Returns undefined when there is nothing to wait for. */
  decode(decoder: LazyDecoder): Promise<void> | undefined {
    const key = decoder.decode(this, 'key');
    const value = decoder.decode(this, 'value');
    if (key === undefined && value === undefined) return undefined;
    return Promise.all([key, value]).then(([decodedKey, decodedValue]) => {
      this.decodedKey = decodedKey;
      this.decodedValue = decodedValue;
    });
  }

  /** @param producerId set for a transactional record */
  summary(producerId?: ExactInt64, fields?: readonly Field[]): RecordSummary {
    const { topic, partition, offset, timestampMs, sizeBytes, headers } = this;
    const key = preview(this.key, this.decodedKey);
    const value = preview(this.value, this.decodedValue);
    const transaction = producerId === undefined ? null : { producerId, state: 'unknown' as const };
    return {
      topic,
      partition,
      offset,
      timestampMs,
      key: key.text,
      value: value.text,
      format: value.format,
      keyFormat: key.format,
      sizeBytes,
      headerCount: headers.length,
      transaction,
      cells: fields?.length ? cellsOf(this, fields) : undefined,
    };
  }
}

function preview(
  bytes: Buffer | null,
  decoded: DecodedContent | undefined,
): { readonly text: string | null; readonly format: ContentFormat } {
  if (bytes === null) return { text: null, format: 'null' };
  // A copy, because a slice would keep the whole string in memory.
  if (decoded?.json !== undefined)
    return { text: Buffer.from(decoded.json.slice(0, PREVIEW_BYTES)).toString(), format: formatOf(decoded) };
  if (decoded !== undefined && decoded.subject === undefined)
    return { text: `not decoded: ${decoded.error}`.slice(0, PREVIEW_BYTES), format: 'binary' };
  const head = truncateUtf8(bytes, PREVIEW_BYTES);
  if (!isText(head)) {
    const hex = bytes.toString('hex', 0, PREVIEW_HEX_BYTES).replaceAll(/../g, '$& ').trimEnd();
    return { text: bytes.length > PREVIEW_HEX_BYTES ? `${hex} …` : hex, format: 'binary' };
  }
  const text = head.toString().replaceAll(/\s+/g, ' ');
  return { text, format: /^ ?[{[]/.test(text) ? 'json' : 'text' };
}
