import type { ChalkInstance } from 'chalk';
import { logDate } from '../../../base/java/log-date.ts';
import { safeLine } from '../../../base/text/escape.ts';
import type { OutputBuffer } from '../../shared/records/output-buffer.ts';
import { loadChalk } from '../../shared/terminal/terminal.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { ConsumeOptions } from './options.ts';
import { prettyJson } from './pretty-json.ts';
import type { RecordPrinter } from './printers.ts';
import { safeBytes } from './safe-text.ts';
import type { ShownRecord } from './sources.ts';

/** The printer for a person at a terminal. */
export async function terminalPrinter(
  _options: ConsumeOptions,
  hasManyTopics: boolean,
  io: ToolIo,
): Promise<RecordPrinter> {
  return new TerminalPrinter({ chalk: await loadChalk(), columns: io.columns, nowMs: io.clock.nowMs(), hasManyTopics });
}

interface TerminalSettings {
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
class TerminalPrinter implements RecordPrinter {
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
