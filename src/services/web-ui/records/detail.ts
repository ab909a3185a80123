import { isUtf8 } from 'node:buffer';
import { listedGroup, withOffsets } from '../../../admin/inspect/groups.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { type ConsumerRecordView, recordToJson } from '../../../client/record-json.ts';
import { attempt } from '../../../common/base/errors.ts';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { isJson } from '../../../common/base/text/json-reader.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import { codecName } from '../../../common/records/compression.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { RecordContent, RecordDetail, RecordGroup } from '../api.ts';
import { LogRecord } from './log-record.ts';
import type { ReadableLog } from './logs.ts';
import { readRange } from './read-range.ts';
import { type DecodedContent, formatOf, type LazyDecoder } from './schema-decoding.ts';
import { isText, truncateUtf8 } from './utf8.ts';

const MAX_TEXT_BYTES = 1024 * 1024;
/** The bytes for the hexadecimal view. */
const MAX_HEX_BYTES = 4096;
const MAX_BATCH_BYTES = 64 * 1024 * 1024;
/**
 * The maximum number of reads to find an adjacent record. Compaction and transactions leave offsets without records.
 */
const MAX_READS = 30;
const GROUPS_TIMEOUT_MS = 5000;
const MAX_GROUPS = 1000;

/** Calls `visit` for the records in `bytes`, without the markers of transactions. */
function visitRecords(bytes: Buffer, visit: (cursor: RecordCursor, batchPosition: number) => void): void {
  const cursor = new RecordCursor();
  for (const at of batch.batchesIn(bytes)) {
    if (batch.isControl(bytes, at)) continue;
    cursor.open(bytes, at, MAX_BATCH_BYTES);
    while (cursor.next()) visit(cursor, at);
  }
}

/** A record with the bytes of its batch. */
export interface FoundRecord {
  readonly record: LogRecord;
  readonly bytes: Buffer;
  readonly batchPosition: number;
}

/** Reads one record. Returns undefined when there is none at this offset. */
export async function findRecord(log: ReadableLog, offset: number): Promise<FoundRecord | undefined> {
  if (offset < log.startOffset || offset >= log.endOffset) return undefined;
  const found = firstRecordIn(log, await log.read(offset, 1), offset);
  return found?.record.offset === offset ? found : undefined;
}

/** The first readable record at `offset` or after it; undefined at the end of the partition. */
export async function firstRecordFrom(log: ReadableLog, offset: number): Promise<FoundRecord | undefined> {
  let reads = 0;
  for await (const bytes of readRange({ log, from: offset, end: log.endOffset }, undefined, 1)) {
    const found = attempt(() => firstRecordIn(log, bytes, offset));
    if (found !== undefined || ++reads >= MAX_READS) return found;
  }
  return undefined;
}

function firstRecordIn(log: ReadableLog, bytes: Buffer, minOffset: number): FoundRecord | undefined {
  let found: FoundRecord | undefined;
  visitRecords(bytes, (cursor, batchPosition) => {
    if (cursor.offset >= minOffset)
      found ??= { record: new LogRecord(log.topic, log.partition, cursor), bytes, batchPosition };
  });
  return found;
}

async function offsetBefore(log: ReadableLog, offset: number): Promise<number | null> {
  let reads = 0;
  for (let distance = 1; reads < MAX_READS; distance *= 8) {
    const from = Math.max(log.startOffset, offset - distance);
    let found: number | undefined;
    for await (const bytes of readRange({ log, from, end: offset })) {
      const visit = (cursor: RecordCursor): void => {
        if (cursor.offset >= log.startOffset && cursor.offset < offset) found = cursor.offset;
      };
      for (const at of batch.batchesIn(bytes))
        attempt(() => visitRecords(bytes.subarray(at, at + batch.batchSizeBytes(bytes, at)), visit));
      if (++reads >= MAX_READS) break;
    }
    if (found !== undefined) return found;
    if (from === log.startOffset) return null;
    reads++;
  }
  return null;
}

/** The details of a record that are available from any Kafka cluster, so without its producer (`writer`). */
export async function describeRecord(
  log: ReadableLog,
  { record, bytes, batchPosition }: FoundRecord,
  decoder: LazyDecoder,
): Promise<Omit<RecordDetail, 'writer' | 'writerUnknown' | 'command'>> {
  await record.decode(decoder);
  const { topic, partition, offset, timestampMs, timestampType, headers } = record;
  const sequence = batch.baseSequence(bytes, batchPosition);
  const baseOffset = batch.baseOffset(bytes, batchPosition);
  return {
    topic,
    partition,
    offset,
    timestampMs,
    timestampType,
    key: contentOf(record.key, record.decodedKey),
    value: contentOf(record.value, record.decodedValue),
    headers: headers.map(({ key, value }) => ({ name: key, value: contentOf(value, undefined) })),
    batch: {
      baseOffset,
      recordCount: batch.recordCount(bytes, batchPosition),
      sizeBytes: batch.batchSizeBytes(bytes, batchPosition),
      codec: codecName(batch.codecId(bytes, batchPosition)),
      producerId: batch.exactProducerId(bytes, batchPosition),
      producerEpoch: batch.producerEpoch(bytes, batchPosition),
      sequence: sequence < 0 ? -1 : batch.incrementSequence(sequence, offset - baseOffset),
      isTransactional: batch.isTransactional(bytes, batchPosition),
      leaderEpoch: batch.partitionLeaderEpoch(bytes, batchPosition),
    },
    previousOffset: await offsetBefore(log, offset),
    nextOffset: (await firstRecordFrom(log, offset + 1))?.record.offset ?? null,
  };
}

function contentOf(bytes: Buffer | null, decoded: DecodedContent | undefined): RecordContent | null {
  if (bytes === null) return null;
  const base64 = bytes.toString('base64', 0, MAX_HEX_BYTES);
  const schema =
    decoded?.subject === undefined
      ? null
      : { id: decoded.schemaId, subject: decoded.subject, version: decoded.version || null };
  const rest = { sizeBytes: bytes.length, base64, schema, problem: decoded?.error ?? null };
  if (decoded?.json !== undefined) {
    const isTruncated = decoded.json.length > MAX_TEXT_BYTES;
    return {
      ...rest,
      format: formatOf(decoded),
      message: decoded.message,
      text: decoded.json.slice(0, MAX_TEXT_BYTES),
      isCut: isTruncated,
    };
  }
  const head = truncateUtf8(bytes, MAX_TEXT_BYTES);
  const isTruncated = head.length < bytes.length;
  if (!isText(head)) return { ...rest, format: 'binary', text: null, isCut: bytes.length > MAX_HEX_BYTES };
  const text = head.toString();
  return { ...rest, format: !isTruncated && isJson(text) ? 'json' : 'text', text, isCut: isTruncated };
}

/** The groups that have committed offsets in a topic, and whether they have read a record. */
export async function groupsOf(
  client: KafkaClient,
  topic: string,
  partition: number,
  offset: number,
): Promise<RecordGroup[]> {
  const { groups } = await listGroups(client, { timeoutMs: GROUPS_TIMEOUT_MS });
  const listed = groups.slice(0, MAX_GROUPS).map(listedGroup);
  const committing = listed.filter(({ groupType }) => groupType !== 'share');
  const consumerGroups: RecordGroup[] = [];
  for (const { groupId, partitions } of await withOffsets(client, committing, { timeoutMs: GROUPS_TIMEOUT_MS })) {
    const ofTopic = partitions.filter((entry) => entry.topic === topic);
    if (ofTopic.length === 0) continue;
    const committedOffset = ofTopic.find((entry) => entry.partition === partition)?.committed ?? null;
    const hasRead = committedOffset !== null && committedOffset > offset;
    consumerGroups.push({ groupId, committedOffset, hasRead, behind: hasRead ? 0 : offset - (committedOffset ?? 0) });
  }
  return consumerGroups.sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
}

/** A shell command that produces the same record again. */
export function produceCommandFor(record: ConsumerRecordView, command: string, connectOptions: string): string {
  const { topic, key, value, headers } = record;
  const parts = [key, value, ...headers.flatMap((header) => [Buffer.from(header.key), header.value])];
  const isSingleLine = parts.every((bytes) => bytes === null || (isUtf8(bytes) && safeLine(`${bytes}`) === `${bytes}`));
  const hasPlainHeaders = headers.every(
    (header) => header.value !== null && !/[:,]/.test(`${header.key}${header.value}`),
  );
  // printf generates the tabs, because a literal tab pasted into a terminal would trigger completion.
  const printf = (...columns: string[]): string =>
    `printf '${columns.map(() => '%s').join('\\t')}\\n' ${columns.map((column) => shellWord(column, 'sh')).join(' ')}`;
  if (!isSingleLine || !hasPlainHeaders || value === null) {
    return `${printf(safeLine(recordToJson(record)))} | ${command} produce ${connectOptions} --input json`;
  }
  const columns = [value.toString()];
  const options: string[] = [];
  if (key !== null) {
    columns.unshift(key.toString());
    options.push('parse.key=true');
  }
  if (headers.length > 0) {
    columns.unshift(headers.map((header) => `${header.key}:${header.value?.toString() ?? ''}`).join(','));
    options.push('parse.headers=true');
  }
  const args = ['--topic', topic, ...options.flatMap((option) => ['--reader-property', option])];
  const producer = suggestedCommand(`${command} kafka-console-producer ${connectOptions}`, args, 'sh');
  return `${printf(...columns)} | ${producer}`;
}
