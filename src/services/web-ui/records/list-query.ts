/** The query of a record list: a search within the pickers, the position at which the list opens, and its columns. */

import { allOf } from '../../../admin/inspect/search/conditions.ts';
import { parseQuery, type Query, QueryError } from '../../../admin/inspect/search/query.ts';
import { closestName } from '../../../common/base/text/closest.ts';
import { formatCount } from '../../../common/base/text/counts.ts';
import { parseTimestampInput, timestampHint } from '../../../common/base/text/timestamps.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { FieldColumn, ListOptions, PartitionOffsets } from '../api.ts';
import { findTerm, startKindOf } from './control-terms.ts';
import { chooseColumns } from './field-columns.ts';
import type { ReadableLog } from './logs.ts';
import { offsetAt } from './ranges.ts';

type Start =
  | { readonly kind: 'newest' | 'oldest' }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timeMs: number };

export interface ListQuery extends Query {
  /** The search with its pickers, without its start. */
  readonly text: string;
  /** The time that relative times refer to. */
  readonly nowMs: number;
  readonly start: Start;
  /** The values of the pickers, or else of terms that apply to the whole search. */
  readonly topic: string | undefined;
  readonly partition: string | undefined;
  /** One for each of `fields`. */
  readonly columns: readonly FieldColumn[];
}

/** A search from the newest record, in which `start:20` is text. Throws {@link QueryError}. */
export async function parseSearch(text: string, nowMs: number): Promise<ListQuery> {
  return {
    ...(await parseQuery(text, nowMs)),
    ...scopeOf(text),
    text,
    nowMs,
    start: { kind: 'newest' },
    fields: [],
    columns: [],
  };
}

function scopeOf(
  text: string,
  { topic, partition }: Partial<ListOptions> = {},
): Pick<ListQuery, 'topic' | 'partition'> {
  return { topic: topic || findTerm(text, 'topic')?.value, partition: partition || findTerm(text, 'partition')?.value };
}

/** The position of an error that is in a picker, and not in the search. */
const IN_PICKER = -1;

/** A `start:` in the text replaces that of the options. Throws {@link QueryError}. */
export async function parseListQuery(
  text: string,
  nowMs: number,
  options: Partial<ListOptions> = {},
): Promise<ListQuery> {
  const term = findTerm(text, 'start');
  const { value = options.start || 'newest', from = 0, end = 0 } = term ?? {};
  // Blanks keep the character positions of errors.
  const filter = text.slice(0, from).padEnd(end) + text.slice(end);
  const second = findTerm(filter, 'start');
  if (second !== undefined) throw new QueryError('a search has only one "start:"', second.from);
  const query = await parseWithinPickers(filter, nowMs, options);
  const { start, notes = [] } = parseStart(value, nowMs, term ? text.indexOf(':', from) + 1 : IN_PICKER);
  const chosen = chooseColumns(query.fields, options);
  return {
    ...query,
    ...chosen,
    ...scopeOf(filter, options),
    nowMs,
    start,
    notes: [...notes, ...query.notes, ...chosen.notes],
  };
}

/** The search is parsed on its own, so nothing in it can reach beyond the pickers. */
async function parseWithinPickers(
  text: string,
  nowMs: number,
  options: Partial<ListOptions>,
): Promise<Query & Pick<ListQuery, 'text'>> {
  const search = await parseQuery(text, nowMs);
  const terms = (['topic', 'partition'] as const)
    .flatMap((name) => (options[name] ? `${name}:${JSON.stringify(options[name])}` : []))
    .join(' ');
  if (terms === '') return { ...search, text };
  const pickers = await parseQuery(terms, nowMs).catch((error: unknown) => {
    throw error instanceof QueryError ? new QueryError(error.message, IN_PICKER) : error;
  });
  return {
    ...search,
    ...allOf([pickers, search]),
    isEmpty: false,
    hasInternalTopics: pickers.hasInternalTopics || search.hasInternalTopics,
    text: search.isEmpty ? terms : `${terms} (${text})`,
  };
}

function parseStart(
  value: string,
  nowMs: number,
  valueAt: number,
): { readonly start: Start; readonly notes?: string[] } {
  const kind = startKindOf(value);
  if (kind === 'offset') {
    if (value.startsWith('-')) throw new QueryError(`an offset is a number from 0, received "${value}"`, valueAt);
    return { start: { kind, offset: Number(value) } };
  }
  if (kind !== 'time') return { start: { kind } };
  const time = parseTimestampInput(value, nowMs);
  if (time === undefined) {
    const expected = 'newest, oldest, an offset, or a time such as 10m or 2026-12-24T18:30';
    throw new QueryError(`"start:" needs ${expected}, received "${value}"${timestampHint(value)}`, valueAt);
  }
  const notes = [`start ${time.displayText}`, time.warning ?? []].flat();
  return { notes, start: { kind, timeMs: time.timeMs } };
}

/** The position at which a list opens. */
export async function startOffsetsOf(
  start: Start,
  logs: readonly ReadableLog[],
  endOffsets: PartitionOffsets,
): Promise<PartitionOffsets> {
  if (start.kind === 'newest') return endOffsets;
  const offsets: Record<string, number> = {};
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
  { topic, partition, start, matchesPartition }: ListQuery,
  logs: readonly ReadableLog[],
  partitionCounts: ReadonlyMap<string, number>,
): string | undefined {
  if (topic !== undefined && !topic.includes('*')) {
    const count = partitionCounts.get(topic);
    if (count === undefined) {
      const similar = closestName(topic, [...partitionCounts.keys()]);
      return `Topic "${topic}" does not exist.${similar === undefined ? '' : ` Did you mean "${similar}"?`}`;
    }
    if (Number(partition) >= count) return `Topic "${topic}" has no partition ${partition}. Its last is ${count - 1}.`;
    const partitions = partition === undefined ? Array.from({ length: count }, (_, i) => i) : [Number(partition)];
    if (partitions.every((it) => matchesPartition({ topic, partition: it }) === false))
      return `The search excludes ${partition === undefined ? '' : `partition ${partition} of `}the picked topic "${topic}".`;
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
