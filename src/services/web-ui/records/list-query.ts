/** The query of a record list: a search, and with `start:` the position at which the list opens. */
import { parseQuery, type Query, QueryError } from '../../../admin/inspect/search/query.ts';
import { closestName } from '../../../common/base/text/closest.ts';
import { formatCount } from '../../../common/base/text/counts.ts';
import { parseTimestampInput, timestampHint } from '../../../common/base/text/timestamps.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { PartitionOffsets } from '../api.ts';
import { findTerm, startKindOf } from './control-terms.ts';
import type { ReadableLog } from './logs.ts';
import { offsetAt } from './ranges.ts';

type Start =
  | { readonly kind: 'newest' | 'oldest' }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timeMs: number };

export interface ListQuery extends Query {
  /** The search, without its start. */
  readonly text: string;
  /** The time that relative times refer to. */
  readonly nowMs: number;
  readonly start: Start;
}

/** A search from the newest record, in which `start:20` is text. Throws {@link QueryError}. */
export async function parseSearch(text: string, nowMs: number): Promise<ListQuery> {
  return { ...(await parseQuery(text, nowMs)), text, nowMs, start: { kind: 'newest' } };
}

/** Throws {@link QueryError}. */
export async function parseListQuery(text: string, nowMs: number): Promise<ListQuery> {
  // Text such as `start:failed` is searched for.
  const isStart = (value: string): boolean =>
    startKindOf(value) !== 'time' || /^[@+-]?\d/.test(value) || parseTimestampInput(value, nowMs) !== undefined;
  const { value = 'newest', from = 0, end = 0 } = findTerm(text, 'start', isStart) ?? {};
  // Blanks keep the character positions of errors.
  const filter = text.slice(0, from).padEnd(end) + text.slice(end);
  const second = findTerm(filter, 'start', isStart);
  if (second !== undefined) throw new QueryError('a search has only one "start:"', second.from);
  const query = await parseSearch(filter, nowMs);
  const valueAt = text.indexOf(':', from) + 1;
  const kind = startKindOf(value);
  if (kind === 'offset') {
    if (value.startsWith('-')) throw new QueryError(`an offset is a number from 0, received "${value}"`, valueAt);
    return { ...query, start: { kind, offset: Number(value) } };
  }
  if (kind !== 'time') return { ...query, start: { kind } };
  const time = parseTimestampInput(value, nowMs);
  if (time === undefined) {
    const expected = 'newest, oldest, an offset, or a time such as 10m or 2026-12-24T18:30';
    throw new QueryError(`"start:" needs ${expected}, received "${value}"${timestampHint(value)}`, valueAt);
  }
  const notes = [`start ${time.displayText}`, time.warning ?? [], query.notes].flat();
  return { ...query, notes, start: { kind, timeMs: time.timeMs } };
}

/** The position at which a list opens. */
export async function startOffsetsOf(
  start: Start,
  logs: readonly ReadableLog[],
  endOffsets: PartitionOffsets,
): Promise<PartitionOffsets> {
  const offsets = { ...endOffsets };
  if (start.kind === 'newest') return offsets;
  await Promise.all(
    logs.map(async (log) => {
      const offset =
        start.kind === 'time' ? await offsetAt(log, start.timeMs) : start.kind === 'offset' ? start.offset : 0;
      offsets[nameOfPartition(log)] = Math.min(offset, log.endOffset);
    }),
  );
  return offsets;
}

/**
 * Names the topic, partition or offset of a query that does not exist. That is no error, because it may exist later.
 * @param logs the partitions in the query's scope
 */
export function rangeWarning(
  { text, start }: ListQuery,
  logs: readonly ReadableLog[],
  partitionCounts: ReadonlyMap<string, number>,
): string | undefined {
  const topic = findTerm(text, 'topic')?.value;
  const partition = findTerm(text, 'partition')?.value;
  if (topic !== undefined && !topic.includes('*')) {
    const count = partitionCounts.get(topic);
    if (count === undefined) {
      const similar = closestName(topic, [...partitionCounts.keys()]);
      return `Topic "${topic}" does not exist.${similar === undefined ? '' : ` Did you mean "${similar}"?`}`;
    }
    if (Number(partition) >= count) return `Topic "${topic}" has no partition ${partition}. Its last is ${count - 1}.`;
  } else if (logs.length === 0 && (topic ?? partition) !== undefined) {
    return partition === undefined ? `No topic matches "${topic}".` : `No matching topic has a partition ${partition}.`;
  }
  if (start.kind !== 'offset' || logs.length === 0) return undefined;
  const first = logs.reduce((min, { startOffset }) => Math.min(min, startOffset), Number.POSITIVE_INFINITY);
  const end = logs.reduce((max, { endOffset }) => Math.max(max, endOffset), 0);
  if (start.offset >= first && start.offset <= end) return undefined;
  const range = first === end ? 'there are no records' : `offsets are ${formatCount(first)} to ${formatCount(end - 1)}`;
  return `Offset ${formatCount(start.offset)} is out of range: ${range}.`;
}
