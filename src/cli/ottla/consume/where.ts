/** `--where`: the search language of the web UI, applied to the records of `ottla consume`. */

import { type QueriedRecord, sizeOfHeaders, type TopicPartitionRef } from '../../../admin/inspect/search/conditions.ts';
import { parseQuery, type Query, QueryError } from '../../../admin/inspect/search/query.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { CommandContext } from '../../framework/context.ts';
import { displayWidth } from '../../framework/display-width.ts';
import { usageError } from '../../framework/error.ts';
import { printNote } from '../../records/messages.ts';
import type { DisplayRecord } from '../../records/record-source.ts';

export interface WhereFilter {
  readonly matches: (record: DisplayRecord) => boolean;
  /** Warns when the query excludes all consumed partitions. */
  warnIfExcluded(partitions: readonly TopicPartitionRef[]): void;
  /** Warns about queried fields that no record had. */
  warnAtEnd(): void;
}

/** Adapts a record for one call of `matches`. Fields are read lazily, as the query accesses them. */
class QueryRecordAdapter implements QueriedRecord {
  readonly #record: DisplayRecord;
  #valueText: string | null | undefined;

  constructor(record: DisplayRecord) {
    this.#record = record;
  }

  get topic(): string {
    return this.#record.topic;
  }

  get partition(): number {
    return this.#record.partition;
  }

  get offset(): number {
    return this.#record.offset;
  }

  get timestampMs(): number {
    return this.#record.timestampMs ?? -1;
  }

  get headers(): DisplayRecord['headers'] {
    return this.#record.headers;
  }

  get keyText(): string | null {
    return this.#record.key?.toString() ?? null;
  }

  get valueText(): string | null {
    this.#valueText ??= this.#record.value?.toString() ?? null;
    return this.#valueText;
  }

  /** The stored bytes of key, value and headers, as the web UI counts them. */
  get sizeBytes(): number {
    const { key, value, headers, encoded } = this.#record;
    const [storedKey, storedValue] = [encoded?.key?.bytes ?? key, encoded?.value?.bytes ?? value];
    return (storedKey?.length ?? 0) + (storedValue?.length ?? 0) + sizeOfHeaders(headers);
  }

  protobufJson(part: 'key' | 'value'): string | undefined {
    return this.#record.encoded?.[part]?.schema.withDefaults?.();
  }

  isDecoded(part: 'key' | 'value'): boolean {
    return this.#record.encoded?.[part] !== undefined;
  }
}

async function queryOf(search: string, io: CommandContext): Promise<Query> {
  try {
    // The web UI limits regular expressions, because it shares its process with a broker.
    const query = await parseQuery(search, io.clock.nowMs(), Number.POSITIVE_INFINITY);
    if (query.isEmpty) throw new QueryError('something to search for is missing here', 0);
    return query;
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    const pointer = `${' '.repeat(displayWidth(safeLine(search.slice(0, error.at))))}^`;
    throw usageError(`--where, character ${error.at + 1}: ${error.message}\n  ${safeLine(search)}\n  ${pointer}`);
  }
}

/** Parses the queries and prints their warnings. A record must match all of them. */
export async function parseWhere(searches: readonly string[], io: CommandContext): Promise<WhereFilter> {
  const queries: Query[] = [];
  for (const search of searches) queries.push(await queryOf(search, io));
  const warn = (textsOf: (query: Query) => readonly string[]): void => {
    for (const [i, query] of queries.entries()) {
      const option = queries.length > 1 ? `--where number ${i + 1}` : '--where';
      for (const text of textsOf(query)) printNote(io, `${option}: ${safeLine(text)}`);
    }
  };
  warn(({ notes }) => notes);
  return {
    matches: (record) => {
      const adapter = new QueryRecordAdapter(record);
      return queries.every(({ matches }) => matches(adapter));
    },
    warnIfExcluded: (partitions) => {
      if (
        partitions.length === 0 ||
        partitions.some((partition) => queries.every(({ matchesPartition }) => matchesPartition(partition) !== false))
      )
        return;
      printNote(io, '--where leaves out all partitions that are read; only the topics in the arguments are searched');
    },
    warnAtEnd: () => warn(({ unmatchedPathWarnings }) => unmatchedPathWarnings()),
  };
}
