import { isUtf8 } from 'node:buffer';
import type { ChalkInstance } from 'chalk';
import { logDate } from '../../../common/base/java/log-date.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine, safeText } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import type { CommandContext } from '../../framework/context.ts';
import { displayWidth } from '../../framework/display-width.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import type { DisplayRecord } from '../../records/record-source.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { prettyJson } from '../../terminal/pretty-json.ts';
import { truncateToLines } from '../../terminal/table-width.ts';
import { loadChalk } from '../../terminal/terminal.ts';
import type { ConsumeCommandOptions } from './options.ts';
import { packJson } from './packed-json.ts';
import type { RecordPrinter } from './printers.ts';
import { binaryText } from './safe-text.ts';

/** A value is truncated after this many terminal lines. */
const MAX_VALUE_LINES = 100;
/** Caps the terminal width used for truncation. */
const MAX_COLUMNS = 200;
/** The maximum characters of a key, a header name or a header value. */
const MAX_FIELD_LENGTH = 1000;
/** Further headers are omitted after this many characters. */
const MAX_HEADERS_LENGTH = 4000;
const MAX_BINARY_BYTES = 512;
/** The maximum size of a UTF-8 character. */
const CHARACTER_BYTES = 4;

export async function terminalPrinter(
  options: ConsumeCommandOptions,
  hasManyTopics: boolean,
  io: CommandContext,
): Promise<RecordPrinter> {
  const truncationHint =
    options.full === true ? undefined : (record: DisplayRecord) => fullRecordCommand(record, options, io);
  return new TerminalPrinter({
    chalk: await loadChalk(),
    columns: io.columns,
    nowMs: io.clock.nowMs(),
    hasManyTopics,
    truncationHint,
  });
}

/** The hint for a truncated record, with the command that prints it in full. */
function fullRecordCommand(
  { topic, partition, offset }: DisplayRecord,
  options: ConsumeCommandOptions,
  io: CommandContext,
): string {
  // A URL with credentials is a secret. So may be the settings of -X, and a group among them would move its offsets.
  const hasCredentials = options.schemaRegistry?.includes('@') === true;
  const names = Object.keys(io.target.options?.commandProperty ?? {});
  const hasSettings = names.some((name) => !/^(?:bootstrap\.servers|brokers|group\.id)$/.test(name));
  const schemaOptions = [
    ['--schema-registry', hasCredentials ? undefined : options.schemaRegistry],
    ['--schema-file', options.schemaFile],
    ['--key-schema-file', options.keySchemaFile],
    ['--message', options.message],
    ['--key-message', options.keyMessage],
    ...(options.importPath ?? []).map((directory) => ['--import-path', directory] as const),
  ] as const;
  const args = [
    ...(topic.startsWith('-') ? ['--topic', topic] : [topic]),
    ...['-p', String(partition), '-o', String(offset), '-n', '1', '-e', '--full'],
    ...(options.raw === true ? ['--raw'] : []),
    ...(options.uncommitted === true ? ['--uncommitted'] : []),
    ...schemaOptions.flatMap(([option, value]) => (value === undefined ? [] : [option, value])),
  ];
  const missing = [...(hasSettings ? ['-X settings'] : []), ...(hasCredentials ? ['--schema-registry'] : [])].join(
    ' and ',
  );
  return hintText`This shows all of it${missing && `, if you add your ${missing}`}:\n  [[${suggestOnTarget(io, 'ottla consume', args)}]]`.toString();
}

interface TerminalSettings {
  readonly chalk: ChalkInstance;
  readonly columns: number;
  readonly nowMs: number;
  /** True when records come from several topics; each record is then printed with its topic. */
  readonly hasManyTopics: boolean;
  /** Returns the hint for a truncated record. When undefined, nothing is truncated. */
  readonly truncationHint: ((record: DisplayRecord) => string) | undefined;
}

/** Formats a time in the local time zone; today's times have no date. */
function timeText(timestampMs: number, nowMs: number): string {
  const text = logDate(timestampMs).replace(',', '.');
  const isToday = new Date(timestampMs).toDateString() === new Date(nowMs).toDateString();
  return isToday ? text.slice(text.indexOf(' ') + 1) : text;
}

/**
 * Prints records for people: time, partition and offset in a dim colour, then headers, key and value. All control characters are
 * escaped, so a record cannot control the terminal.
 */
class TerminalPrinter implements RecordPrinter {
  readonly #settings: TerminalSettings;

  constructor(settings: TerminalSettings) {
    this.#settings = settings;
  }

  print(record: DisplayRecord, output: OutputBuffer): void {
    const { chalk, columns, nowMs, hasManyTopics, truncationHint } = this.#settings;
    const { timestampMs, topic, partition, offset, headers, key, value } = record;
    const time = timestampMs === undefined ? 'no time' : timeText(timestampMs, nowMs);
    const position = `${hasManyTopics ? `${topic} ` : ''}${partition}:${offset}`;
    const parts = [chalk.dim(`${time}  ${position}`)];
    const truncations: string[] = [];
    if (headers.length > 0) {
      const { text, isTruncated } = this.#headersText(headers);
      parts.push(chalk.dim(text));
      if (isTruncated) truncations.push(`${pluralize(headers.length, 'header')} of ${sizeText(sizeOf(headers))}`);
    }
    if (key !== null) {
      const { text, isTruncated } = this.#fieldText(key);
      parts.push(chalk.cyan(text || '""'));
      if (isTruncated) truncations.push(`a key of ${sizeText(key.length)}`);
    }
    const message = record.encoded?.value?.schema.message;
    if (message !== undefined) parts.push(chalk.dim(safeLine(message)));
    const { text, isTruncated } = this.#valueText(value);
    if (isTruncated)
      truncations.push(`a value of ${sizeText(value?.length ?? 0)}${record.encoded?.value ? ' as JSON' : ''}`);
    const heading = parts.join('  ');
    const needsOwnLine = text.includes('\n') || (/^[[{]/.test(text) && displayWidth(`${heading}  ${text}`) > columns);
    output.writeText(`${heading}${needsOwnLine ? '\n' : '  '}${text}\n`);
    if (truncations.length > 0)
      output.writeText(`${chalk.yellow(`Cut: ${truncations.join(', ')}.`)} ${truncationHint?.(record)}\n`);
  }

  #headersText(headers: DisplayRecord['headers']): FieldText {
    let [text, isTruncated] = ['', false];
    for (const { key, keyBytes, value } of headers) {
      if (text.length > MAX_HEADERS_LENGTH && this.#settings.truncationHint !== undefined)
        return { text: `${text}  …`, isTruncated: true };
      const name = this.#fieldText(keyBytes ?? Buffer.from(key));
      const content = value === null ? untruncated('null') : this.#fieldText(value);
      text += `${text === '' ? '' : '  '}${name.text}=${content.text}`;
      isTruncated ||= name.isTruncated || content.isTruncated;
    }
    return { text, isTruncated };
  }

  #fieldText(bytes: Buffer): FieldText {
    if (!isUtf8(bytes)) return this.#binaryText(bytes);
    if (this.#settings.truncationHint === undefined) return untruncated(safeLine(bytes.toString()));
    return truncate(safeLine(bytes.toString('utf8', 0, (MAX_FIELD_LENGTH + 2) * CHARACTER_BYTES)), 1, MAX_FIELD_LENGTH);
  }

  #binaryText(bytes: Buffer): FieldText {
    if (bytes.length <= MAX_BINARY_BYTES || this.#settings.truncationHint === undefined)
      return untruncated(binaryText(bytes));
    return { text: `${binaryText(bytes.subarray(0, MAX_BINARY_BYTES))}…`, isTruncated: true };
  }

  #valueText(value: Buffer | null): FieldText {
    const { chalk, columns, truncationHint } = this.#settings;
    if (value === null) return untruncated(chalk.dim('null'));
    if (value.length === 0) return untruncated(chalk.dim('""'));
    if (!isUtf8(value)) return this.#binaryText(value);
    const text = value.toString();
    const width = Math.min(columns, MAX_COLUMNS);
    // Only the start is formatted. It is far longer than the part that is shown.
    const length = truncationHint === undefined ? text.length : 4 * MAX_VALUE_LINES * (width + 1);
    const json = prettyJson(text, columns, (name) => chalk.blue(name), length);
    const formatted = json !== undefined ? packJson(json, columns) : safeText(text.slice(0, length));
    return truncationHint === undefined ? untruncated(formatted) : truncate(formatted, MAX_VALUE_LINES, width);
  }
}

interface FieldText {
  readonly text: string;
  readonly isTruncated: boolean;
}

const untruncated = (text: string): FieldText => ({ text, isTruncated: false });

function truncate(text: string, lineCount: number, width: number): FieldText {
  const start = truncateToLines(text, lineCount, width);
  return start === undefined ? untruncated(text) : { text: `${start}…`, isTruncated: true };
}

function sizeOf(headers: DisplayRecord['headers']): number {
  return headers.reduce((sum, { key, value }) => sum + Buffer.byteLength(key) + (value?.length ?? 0), 0);
}
