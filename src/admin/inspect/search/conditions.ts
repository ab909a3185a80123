/** The predicates from which a record search query is built. */
import type { RecordHeader } from '../../../common/records/record-cursor.ts';
import { sizeOfVarint } from '../../../common/records/varint.ts';

/** The fields of a record that queries look at. */
export interface QueriedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly sizeBytes: number;
  /** The decoded texts; null when there is no key or value. */
  readonly keyText: string | null;
  readonly valueText: string | null;
  readonly headers: readonly RecordHeader[];
  /** True when the key or value was decoded to JSON with a schema. */
  isDecoded(part: 'key' | 'value'): boolean;
  /** Protobuf content as JSON, including fields with default values; undefined for other content. */
  protobufJson(part: 'key' | 'value'): string | undefined;
}

/** The bytes that headers take in a record, with their lengths. */
export function sizeOfHeaders(headers: readonly RecordHeader[]): number {
  const encodedSize = (length: number): number => sizeOfVarint(length) + Math.max(length, 0);
  let size = 0;
  for (const { key, keyBytes, value } of headers)
    size += encodedSize(Buffer.byteLength(keyBytes ?? key)) + encodedSize(value?.length ?? -1);
  return size;
}

export type TopicPartitionRef = Pick<QueriedRecord, 'topic' | 'partition'>;

export interface Condition {
  readonly matches: (record: QueriedRecord) => boolean;
  /** Tells whether all records of a partition match (true) or none (false); undefined when it depends on the record. */
  readonly matchesPartition: (topicPartition: TopicPartitionRef) => boolean | undefined;
  /** Older records do not match. */
  readonly afterMs: number;
  /** Records outside of these offsets do not match. */
  readonly minOffset?: number;
  readonly maxOffset?: number;
}

const NO_MIN_TIMESTAMP = Number.NEGATIVE_INFINITY;

/** The condition of an empty query. */
export const matchAll: Condition = { matches: () => true, matchesPartition: () => true, afterMs: NO_MIN_TIMESTAMP };

export function recordCondition(matches: Condition['matches']): Condition {
  return { matches, matchesPartition: () => undefined, afterMs: NO_MIN_TIMESTAMP };
}

export function partitionCondition(matches: (topicPartition: TopicPartitionRef) => boolean): Condition {
  return { matches, matchesPartition: matches, afterMs: NO_MIN_TIMESTAMP };
}

const OPTIONAL_ESCAPE = /\\(?:u([\da-fA-F]{4})|(\/)|.)/g;

/** Tests a string as it is, and without the optional escapes that some JSON serializers use for `ü` and `/`. */
export function matchesRawOrUnescaped(text: string, predicate: (text: string) => boolean): boolean {
  if (predicate(text)) return true;
  if (!text.includes('\\') || !/^\s*["[{]/.test(text)) return false;
  return predicate(
    text.replace(OPTIONAL_ESCAPE, (match, hex?: string, slash?: string) =>
      hex === undefined ? (slash ?? match) : String.fromCharCode(Number.parseInt(hex, 16)),
    ),
  );
}

/** A condition on any of the texts of a record: key, value, names and values of headers. */
export function anyText(predicate: (text: string) => boolean): Condition {
  const isIn = (text: string | null): boolean => text !== null && matchesRawOrUnescaped(text, predicate);
  return recordCondition(
    (record) =>
      isIn(record.valueText) ||
      isIn(record.keyText) ||
      record.headers.some(({ key, value }) => predicate(key) || isIn(value?.toString() ?? null)),
  );
}

export function not({ matches, matchesPartition }: Condition): Condition {
  return {
    matches: (record) => !matches(record),
    matchesPartition: (topicPartition) => {
      const isCovered = matchesPartition(topicPartition);
      return isCovered === undefined ? undefined : !isCovered;
    },
    afterMs: NO_MIN_TIMESTAMP,
  };
}

export function allOf(parts: readonly Condition[]): Condition {
  return {
    matches: (record) => parts.every(({ matches }) => matches(record)),
    matchesPartition: (topicPartition) => {
      const results = parts.map(({ matchesPartition }) => matchesPartition(topicPartition));
      return results.includes(false) ? false : results.includes(undefined) ? undefined : true;
    },
    afterMs: Math.max(...parts.map(({ afterMs }) => afterMs)),
    minOffset: Math.max(...parts.map(({ minOffset }) => minOffset ?? 0)),
    maxOffset: Math.min(...parts.map(({ maxOffset }) => maxOffset ?? Number.POSITIVE_INFINITY)),
  };
}

export function anyOf(parts: readonly Condition[]): Condition {
  return {
    matches: (record) => parts.some(({ matches }) => matches(record)),
    matchesPartition: (topicPartition) => {
      const results = parts.map(({ matchesPartition }) => matchesPartition(topicPartition));
      return results.includes(true) ? true : results.includes(undefined) ? undefined : false;
    },
    afterMs: Math.min(...parts.map(({ afterMs }) => afterMs)),
  };
}
