import type { ChalkInstance } from 'chalk';
import { logDate } from '../../../base/java/log-date.ts';
import { safeLine, safeText } from '../../../base/text/escape.ts';
import { recordToJson } from '../../../client/record-json.ts';
import { schemaHeader } from '../../../registry/serde/schema-marks.ts';
import type { OutputBuffer } from '../../shared/records/output-buffer.ts';
import { prettyJson } from './pretty-json.ts';
import { safeBytes } from './safe-text.ts';
import type { ShownRecord } from './sources.ts';

/** Prints records in one of the formats of `ottla consume`. */
export interface RecordPrinter {
  print(record: ShownRecord, output: OutputBuffer): void;
}

const LINE_FEED = Buffer.from('\n');
const NULL = Buffer.from('null');

/** Prints only the values, byte for byte, one per line; for other programs. */
export const valuePrinter: RecordPrinter = {
  print({ value }, output) {
    output.write(value ?? NULL);
    output.write(LINE_FEED);
  },
};

const DECODED_FIELDS = [
  ['key', 'decodedKey'],
  ['value', 'decodedValue'],
] as const;
const LINE_ENDS = /[\r\n]+/g;

/**
 * Prints each record as a line of JSON, which `ottla produce --input json` can read. It has the bytes of all keys and values. The
 * content of those with a schema follows in fields of its own, because encoding it again may give other bytes. The bytes are there once more beside the
 * schema, where they outlast an edit: they tell all that JSON does not.
 */
export const jsonPrinter: RecordPrinter = {
  print(record, output) {
    const { encoded } = record;
    let line = recordToJson({
      ...record,
      key: encoded?.key?.bytes ?? record.key,
      value: encoded?.value?.bytes ?? record.value,
    });
    for (const [part, name] of DECODED_FIELDS) {
      const found = encoded?.[part];
      if (found === undefined) continue;
      const { json = '', schemaId: id, guid, type, message } = found.schema;
      const header = record.headers.findLast(({ key }) => key === schemaHeader(part))?.value;
      const original = (header ? Buffer.concat([header, found.bytes]) : found.bytes).toString('base64');
      const schema = JSON.stringify({ id, guid, type, message, original });
      // The JSON stays a text, because JavaScript would round large numbers. Line ends in it are only space between values.
      line = `${line.slice(0, -1)},"${part}Schema":${schema},"${name}":${json.replace(LINE_ENDS, ' ')}}`;
    }
    output.text(`${safeText(line)}\n`);
  },
};

export interface TerminalSettings {
  readonly chalk: ChalkInstance;
  readonly columns: number;
  readonly nowMs: number;
  /** True when records come from several topics; each record is then printed with its topic. */
  readonly hasManyTopics: boolean;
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
export class TerminalPrinter implements RecordPrinter {
  readonly #settings: TerminalSettings;

  constructor(settings: TerminalSettings) {
    this.#settings = settings;
  }

  print(record: ShownRecord, output: OutputBuffer): void {
    const { chalk, nowMs, hasManyTopics } = this.#settings;
    const { timestampMs, topic, partition, offset, headers, key } = record;
    const time = timestampMs === undefined ? 'no time' : timeText(timestampMs, nowMs);
    const place = `${hasManyTopics ? `${topic} ` : ''}${partition}:${offset}`;
    const parts = [chalk.dim(`${time}  ${place}`)];
    for (const header of headers) {
      const value = header.value === null ? 'null' : safeBytes(header.value, safeLine);
      parts.push(chalk.dim(`${safeLine(header.key)}=${value}`));
    }
    if (key !== null) parts.push(chalk.cyan(key.length === 0 ? '""' : safeBytes(key, safeLine)));
    const message = record.encoded?.value?.schema.message;
    if (message !== undefined) parts.push(chalk.dim(safeLine(message)));
    const value = this.#valueText(record.value);
    output.text(`${parts.join('  ')}${value.includes('\n') ? '\n' : '  '}${value}\n`);
  }

  #valueText(value: Buffer | null): string {
    const { chalk, columns } = this.#settings;
    if (value === null) return chalk.dim('null');
    if (value.length === 0) return chalk.dim('""');
    return prettyJson(value.toString(), columns, (name) => chalk.blue(name)) ?? safeBytes(value);
  }
}
