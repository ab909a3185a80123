/** The API types of the Records screen; see ../api.ts. */

import type { DamagedOffsets } from '../../../admin/inspect/damaged-offsets.ts';
import type { ExactInt64 } from '../../../common/base/java/exact-int64.ts';

/** One line in a list of records. */
export interface RecordSummary {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  /** The beginning of the decoded key and value; null when there is none (a tombstone). */
  readonly key: string | null;
  readonly value: string | null;
  /** The format of the value. */
  readonly format: ContentFormat;
  readonly keyFormat: ContentFormat;
  /** The size of key, value and headers. */
  readonly sizeBytes: number;
  readonly headerCount: number;
  /** null when the record was written without a transaction. */
  readonly transaction: { readonly producerId: ExactInt64; readonly state: TransactionState } | null;
  /** One for each field column of the list, if it has any; null when the record lacks the field. */
  readonly cells?: readonly (FieldCell | null)[] | undefined;
}

/** The beginning of a field's value. A `string` has no quotes. Several values are `json`, with commas between them. */
export interface FieldCell {
  readonly text: string;
  readonly kind: 'string' | 'number' | 'json' | 'binary';
}

/** What a list has besides its search. In a URL, the lists are the repeated parameters `column` and `hide`. */
export interface ListOptions {
  /** The pickers, with the values of the search terms of the same names. Empty means not set. */
  readonly topic: string;
  readonly partition: string;
  readonly start: string;
  /** The fields that get a column besides those of the search. */
  readonly columns: readonly string[];
  /** The fields of the search that get no column. */
  readonly hiddenColumns: readonly string[];
}

export interface FieldColumn {
  readonly name: string;
  readonly isSearched: boolean;
}

/** `unknown`: the web UI has not found the end of the transaction, or cannot read the partition. */
export type TransactionState = 'open' | 'committed' | 'aborted' | 'unknown';

/** POST /_/records/transactions with { records: a list of these } returns their current {@link TransactionState}s. */
export interface TransactionalRecord extends RecordLocation {
  readonly producerId: ExactInt64;
}

/** GET /_/records/TOPIC/PARTITION/OFFSET/transaction; null for a non-transactional record. */
export interface RecordTransaction {
  readonly state: TransactionState;
  /** Known only for an open transaction whose coordinator responds. */
  readonly transactionalId: string | null;
}

export type ContentFormat = 'json' | 'text' | 'binary' | 'avro' | 'protobuf' | 'json-schema' | 'null';

/** Event `records` of GET /_/records/live?q=QUERY (new records as they arrive) and of GET /_/records/search. */
export interface RecordsEvent {
  /** Newest first. */
  readonly records: readonly RecordSummary[];
  /** Records that arrived and are not listed, because there were too many to show or to compare with the query. */
  readonly skipped: number;
}

/** A position in a list of records: an offset for each `TOPIC-PARTITION`, by default 0. Records below it are older. */
export type PartitionOffsets = Readonly<Record<string, number>>;

export type Direction = 'older' | 'newer';

/** The further fields of the event `records` of GET /_/records/live. */
export interface LiveRecordsEvent extends RecordsEvent, ReadProblems {
  /** The log end offsets that have changed since the last event. */
  readonly endOffsets: PartitionOffsets;
  /** The partitions that were created again or truncated: earlier records from these offsets on are gone. */
  readonly truncatedOffsets: PartitionOffsets;
  /** Set when the rate is too high to list all records: the position before `records`, where it is not the log end. */
  readonly sampleOffsets?: PartitionOffsets | undefined;
}

interface ListRequest extends Partial<ListOptions> {
  readonly query: string;
  /** The time that the query's relative times refer to. */
  readonly nowMs: number;
}

/** POST /_/records/rows returns the {@link RecordSummary} of those records that still exist and match, in this order. */
export interface RowsRequest extends ListRequest {
  readonly records: readonly RecordLocation[];
}

/** POST /_/records/page returns the {@link RecordPage} next to a position. */
export interface PageRequest extends ListRequest {
  readonly offsets: PartitionOffsets;
  readonly direction: Direction;
}

export interface ReadProblems {
  /** Describes all of the following. */
  readonly error?: string | undefined;
  /** The offsets that were skipped. */
  readonly damaged?: readonly DamagedOffsets[] | undefined;
  /** Names a partition whose read failed. Its position stays, so the next page retries it. */
  readonly readError?: string | undefined;
  /** Names the partitions that are left out, because they have no leader. */
  readonly offlineError?: string | undefined;
}

export interface RecordPage extends ReadProblems {
  /** In the direction of the request. With a filter there may be none, although later pages have some. */
  readonly records: readonly RecordSummary[];
  /** The position after the page, for the partitions that were read. */
  readonly offsets: PartitionOffsets;
  /** The number of offsets that the page covers. The last page covers `total`. */
  readonly scanned: number;
  /** The number of offsets that the query may have to scan in this direction. */
  readonly total: number;
}

/** Event `history` of GET /_/records/live, the first one: a short page at the query's start, by default the newest records. */
export interface RecordsHistory extends RecordPage {
  readonly direction: Direction;
  readonly columns: readonly FieldColumn[];
  /** The position before the page. */
  readonly startOffsets: PartitionOffsets;
  /** The number of offsets in the other direction, without those that `records` events will bring. */
  readonly totalBehind: number;
  /** The position from which `records` events follow. */
  readonly endOffsets: PartitionOffsets;
  readonly nowMs: number;
  /** Names a topic, partition or offset of the query that does not exist. */
  readonly warning?: string | undefined;
  /** The cursor for GET /_/records/search, which continues with older records; null when there are none. */
  readonly nextCursor: string | null;
}

/** GET /_/records/topics, sorted by name. */
export type TopicChoices = readonly (readonly [name: string, partitionCount: number])[];

/** GET /_/records/sample?schemaId=ID&subject=SUBJECT&message=NAME: JSON that POST /_/records accepts with this schema. */
export interface SchemaSample {
  readonly text: string;
}

/** Event `problem` of GET /_/records/live and /search: the query has an error. No other event follows. */
export interface QueryProblem {
  readonly text: string;
  /** The position of the character in the query where the error was found; -1 for an error in a picker. */
  readonly at: number;
}

/** Event `status` of GET /_/records/live, once a second. */
export interface LiveStatus extends Pick<ReadProblems, 'offlineError'> {
  /** The topic that the query names. */
  readonly topic?:
    | ({ readonly name: string } & Pick<LiveStatus, 'recordCount' | 'abortedCount' | 'isEstimate'>)
    | undefined;
  readonly recordsPerSecond: number;
  /** All records that the topics hold, without internal topics. */
  readonly recordCount: number;
  /** The aborted records, which `recordCount` leaves out. Set when there are some. */
  readonly abortedCount?: number | undefined;
  /** Set when `recordCount` may include offsets without a record, because they were not read. */
  readonly isEstimate?: true | undefined;
  readonly topicCount: number;
  /** The topics that the user may describe but not read. They are not counted. */
  readonly unreadableTopics: readonly string[];
}

/**
 * Event `progress` of GET /_/records/search?q=QUERY&before=CURSOR, which searches existing records, newest first. It ends when it
 * has found enough, and stops when its connection closes.
 */
export interface SearchProgress extends ReadProblems {
  readonly scanned: number;
  /** The number of records that the query may have to scan. */
  readonly total: number;
  readonly isFinished: boolean;
  /** Set in the last event when there is more to search. It can be used once. */
  readonly nextCursor: string | null;
}

/** A key, a value or a header value. */
export interface RecordContent {
  readonly format: ContentFormat;
  readonly sizeBytes: number;
  /** The decoded string; null for binary data. JSON is not reserialized, so numbers keep their precision. */
  readonly text: string | null;
  /** The first bytes as base64, for the hexadecimal view. */
  readonly base64: string;
  /** True when `text` or `base64` is truncated. */
  readonly isCut: boolean;
  readonly schema: { readonly id: number; readonly subject: string | null; readonly version: number | null } | null;
  /** The full name of a Protobuf message. */
  readonly message?: string | undefined;
  /** The error from decoding with the schema. */
  readonly problem: string | null;
}

/** GET /_/records/TOPIC/PARTITION/OFFSET */
export interface RecordDetail {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly timestampType: 'CreateTime' | 'LogAppendTime';
  readonly key: RecordContent | null;
  readonly value: RecordContent | null;
  readonly headers: readonly { readonly name: string; readonly value: RecordContent | null }[];
  readonly batch: {
    readonly baseOffset: number;
    readonly recordCount: number;
    readonly sizeBytes: number;
    readonly codec: string;
    /** -1 without idempotence. */
    readonly producerId: ExactInt64;
    readonly producerEpoch: number;
    /** The sequence number of this record; -1 without idempotence. */
    readonly sequence: number;
    readonly isTransactional: boolean;
    readonly leaderEpoch: number;
  };
  /** The producer of the record; null when it is unknown, with the reason in `writerUnknown`. */
  readonly writer: ProducerInfo | null;
  readonly writerUnknown: string | null;
  /** The leader of the partition, when the producer is unknown and the leader is another broker. */
  readonly writerKnownBy?: number;
  /** The offsets of the adjacent records; null at the start or end of the log. */
  readonly previousOffset: number | null;
  readonly nextOffset: number | null;
  /** A shell command that produces the same record. */
  readonly command: string;
}

interface ProducerInfo {
  readonly clientId: string;
  /** The library and its version; `unknown` for old clients. */
  readonly software: string;
  readonly softwareVersion: string;
  readonly address: string;
  /** The connection, for a link to the screen Clients; null when it is closed. */
  readonly connectionId: string | null;
}

/**
 * GET /_/records/TOPIC/PARTITION/OFFSET/readers returns a list of these: the groups that have committed offsets in the
 * topic.
 */
export interface RecordGroup {
  readonly groupId: string;
  /** null when the group has committed no offset in this partition. */
  readonly committedOffset: number | null;
  readonly hasRead: boolean;
  /** The number of offsets that the group reads before this record; 0 when it has read it. */
  readonly behind: number;
}

/** POST /_/records; returns the {@link RecordLocation} of the new record. */
export interface NewRecord {
  readonly topic: string;
  /** null = by key. */
  readonly partition: number | null;
  readonly key: NewContent | null;
  readonly value: NewContent | null;
  readonly headers: readonly { readonly name: string; readonly value: NewContent | null }[];
  /** The record that unchanged contents are copied from. */
  readonly original: RecordLocation | null;
}

/**
 * A string, bytes, or a reference to the original record's bytes, which the browser may have only truncated. With
 * `schemaId`, the string is JSON that is encoded with this schema; only keys and values can have one. `message` names a
 * Protobuf message.
 */
export type NewContent =
  | { readonly text: string; readonly schemaId?: number; readonly message?: string }
  | { readonly base64: string }
  | UnchangedContent;

interface UnchangedContent {
  readonly isUnchanged: true;
  /** For the value of a header: its position in the original record. */
  readonly originalIndex?: number;
}

export interface RecordLocation {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

// GET /_/records/export?q=QUERY downloads the matching records as NDJSON, the format of `ottla consume --output json`.
// With list=QUERY instead of q, here and in GET /_/records/live, the query may have `start:` and ListOptions.
// An export that meets damage is aborted at its end, unless it has the parameter skipDamaged.
