import { ByteSearch, keySpan, valueSpan } from '../../../client/consumer/fetched-record.ts';
import type { DisplayRecord, DisplayRecordSource } from '../../records/record-source.ts';
import type { ConsumeCommandOptions } from './options.ts';

export type Filter = (record: DisplayRecord) => boolean;

function keyFilter(key: string): Filter {
  const plain = Buffer.from(key);
  // A string key that was serialized with a schema has been decoded to JSON by now.
  const decoded = Buffer.from(JSON.stringify(key));
  const search = new ByteSearch(plain);
  return (record) => {
    const span = keySpan(record);
    if (span.length === plain.length && search.occursIn(span)) return true;
    return record.encoded?.key !== undefined && record.key?.equals(decoded) === true;
  };
}

function textFilter(text: string): Filter {
  const search = new ByteSearch(Buffer.from(text));
  return (record) => search.occursIn(keySpan(record)) || search.occursIn(valueSpan(record));
}

/** Returns a filter for the records that `--key`, `--grep` and `--where` select; undefined without these options. */
export function filterOf({ key, grep }: ConsumeCommandOptions, where: Filter | undefined): Filter | undefined {
  const filters = [
    key === undefined ? [] : keyFilter(key),
    grep === undefined ? [] : textFilter(grep),
    where ?? [],
  ].flat();
  return filters.length > 1 ? (record) => filters.every((filter) => filter(record)) : filters[0];
}

/**
 * The records of a source that `--offset`, `--since` and `--until` select. A record without a timestamp matches no time
 * range.
 */
export function withinBounds(
  source: DisplayRecordSource,
  { offset, since, until }: ConsumeCommandOptions,
): DisplayRecordSource {
  const [firstOffset, sinceMs, untilMs] = [offset?.kind === 'offset' ? offset.offset : 0, since?.timeMs, until?.timeMs];
  const hasTimes = sinceMs !== undefined || untilMs !== undefined;
  if (firstOffset <= 0 && !hasTimes) return source;
  const isInTimeRange = (timestampMs: number | undefined): boolean =>
    timestampMs !== undefined && timestampMs >= (sinceMs ?? 0) && timestampMs < (untilMs ?? Number.POSITIVE_INFINITY);
  const isWithin = (record: DisplayRecord): boolean =>
    record.offset >= firstOffset && (!hasTimes || isInTimeRange(record.timestampMs));
  return {
    isAtEnd: () => source.isAtEnd(),
    poll: (timeoutMs, visit) => source.poll(timeoutMs, (record) => !isWithin(record) || visit(record)),
  };
}
