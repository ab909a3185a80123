import { InvalidArgumentError } from 'commander';
import type { ParsedTimestamp } from '../../../common/base/text/timestamps.ts';
import type { OutputFormat } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { StartPosition } from '../../records/offset-ranges.ts';
import type { SchemaOptions } from '../../serde/options.ts';
import type { RecordFormat } from './format.ts';

/** The options of `ottla consume` as commander returns them. */
export interface ConsumeCommandOptions extends SchemaOptions {
  readonly fromBeginning?: boolean;
  readonly tail?: number;
  /** Set by `tail -n all`, which streams the records instead of holding them for a merge. */
  readonly skipsDamage?: boolean;
  readonly since?: ParsedTimestamp;
  readonly until?: ParsedTimestamp;
  readonly offset?: StartPosition;
  readonly partition: readonly number[];
  readonly key?: string;
  readonly grep?: string;
  /** Searches in the language of the web UI; a record must match all of them. */
  readonly where?: readonly string[];
  /** True to not truncate large records on a terminal. */
  readonly full?: boolean;
  readonly exit?: boolean;
  readonly max?: number;
  /** True to show the bytes of records that were written with a schema. */
  readonly raw?: boolean;
  /** True to show the records of aborted and open transactions, too. */
  readonly uncommitted?: boolean;
  readonly group?: string;
  /** The id of the broker to fetch from. */
  readonly replica?: number;
  readonly rack?: string;
  readonly format?: RecordFormat | 'json';
}

/** The hint for an `-o` value that other tools accept. */
function offsetHint(text: string): string {
  if (text === 'json') return ' For JSON, use --output json.';
  if (text === 'stored') return ' A --group continues at its stored offsets.';
  if (text.includes('@')) return ' For times, use --since and --until.';
  return text.includes(':') ? ' To stop, use -e (at the end) or -n (after so many records).' : '';
}

/** Parses `--offset`. */
export function parseStartOffset(text: string): StartPosition {
  if (['start', 'beginning', 'earliest', 'oldest'].includes(text)) return { kind: 'beginning' };
  if (['end', 'latest', 'newest'].includes(text)) return { kind: 'end' };
  const offset = Number(text);
  if (/^-?\d+$/.test(text) && Number.isSafeInteger(offset)) return { kind: 'offset', offset };
  throw new InvalidArgumentError(
    `It must be a number, start or end; -5 is five offsets before the end.${offsetHint(text)}`,
  );
}

/** The options that a consumer group rules out. */
export function groupConflicts({ since, offset, tail, until, partition }: ConsumeCommandOptions): string[] {
  const numeric = offset?.kind === 'offset' ? offset : undefined;
  const valuesByOption = { '--since': since, 'a numeric --offset': numeric, '--tail': tail, '--until': until };
  return Object.entries({ ...valuesByOption, '--partition': partition[0] }).flatMap(([name, value]) =>
    value === undefined ? [] : name,
  );
}

/** Throws CommandError for the conflicts that depend on the values of options. */
export function checkOptions(options: ConsumeCommandOptions, output: OutputFormat): void {
  const { schemaFile, keySchemaFile, message, keyMessage, since, until } = options;
  if (output === 'json' && typeof options.format === 'object')
    throw usageError('--format cannot be used with --output json');
  if (message !== undefined && schemaFile === undefined)
    throw usageError('--message needs --schema-file', 'A record with a schema id names its own message.');
  if (keyMessage !== undefined && (keySchemaFile ?? schemaFile) === undefined)
    throw usageError('--key-message needs --key-schema-file or --schema-file');
  if (since !== undefined && until !== undefined && since.timeMs > until.timeMs)
    throw usageError('--since is after --until, so no record can match');
  const conflicts = options.group === undefined ? '' : groupConflicts(options).join(' and ');
  const hint = 'A group resumes at its committed offsets, and assigns the partitions itself.';
  if (conflicts !== '') throw usageError(`${conflicts} cannot be used with --group`, hint);
}

/** The start position; the beginning by default. */
export function startOf(options: ConsumeCommandOptions): StartPosition {
  if (options.since !== undefined) return { kind: 'time', timestampMs: Math.max(0, options.since.timeMs) };
  return options.offset ?? { kind: 'beginning' };
}

/** True when the command reads only the records that exist at its start. */
export function isBounded({ exit, until }: ConsumeCommandOptions): boolean {
  return exit === true || until !== undefined;
}
