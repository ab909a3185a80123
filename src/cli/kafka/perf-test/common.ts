/** The parts that kafka-consumer-perf-test and kafka-share-consumer-perf-test have in common. */

import { type Properties, parseKeyValues } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import type { OptionDeclaration } from '../../framework/tool-options/jopt.ts';
import { illegalArgument } from '../../java/errors.ts';
import { metricsTable } from '../../java/padded-table.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { NO_PROGRESS, type Progress, startProgress } from '../../terminal/progress.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import type { PERF_TEST_OPTIONS } from './options.ts';

type PerfCommandLine = CommandLine<
  Record<
    | keyof typeof PERF_TEST_OPTIONS
    | 'bootstrap-server'
    | 'group'
    | 'command-property'
    | 'consumer.config'
    | 'socket-buffer-size',
    OptionDeclaration
  >
>;

export const POLL_MS = 100;
export const BYTES_PER_MB = 1024 * 1024;

export interface Totals {
  records: number;
  bytes: number;
}

export const ZERO_TOTALS: Readonly<Totals> = { records: 0, bytes: 0 };

export interface PerfTestLimits {
  readonly recordLimit: number;
  /** The longest time without a record. */
  readonly timeoutMs: number;
  /** The time between two reports. */
  readonly intervalMs: number;
}

export function checkCommonOptions(line: PerfCommandLine, io: CommandContext): void {
  if (line.count('messages', 'num-records') !== 1)
    line.reject('Exactly one of the following arguments is required: [messages], [num-records]');
  line.forbidWith('consumer.config', 'command-config');
  const stream = line.output === 'json' ? io.stderr : io.stdout;
  const warn = (oldName: 'messages' | 'consumer.config', newName: string) => {
    if (line.has(oldName)) stream.write(`Warning: --${oldName} is deprecated. Use --${newName} instead.\n`);
  };
  warn('messages', 'num-records');
  warn('consumer.config', 'command-config');
}

export function commonProperties(line: PerfCommandLine, io: CommandContext): Properties {
  const properties = clientSettings(io);
  for (const [name, value] of parseKeyValues(line.valuesOf('command-property'))) properties.set(name, value);
  properties.set('bootstrap.servers', line.valueOf('bootstrap-server') ?? '');
  properties.set('group.id', line.valueOf('group') ?? '');
  properties.set('receive.buffer.bytes', String(line.integerOf('socket-buffer-size')));
  return properties.set('check.crcs', 'false');
}

export function limitsOf(line: PerfCommandLine): PerfTestLimits {
  const intervalMs = line.longOf('reporting-interval') ?? 0;
  if (intervalMs <= 0) throw illegalArgument('Reporting interval must be greater than 0.');
  const recordLimit = line.longOf(line.has('messages') ? 'messages' : 'num-records') ?? 0;
  return { recordLimit, timeoutMs: line.longOf('timeout') ?? 0, intervalMs };
}

/** Starts a progress bar, unless the detailed stats already show the progress. */
export function showProgress(line: PerfCommandLine, io: CommandContext): Progress {
  if (line.has('show-detailed-stats')) return NO_PROGRESS;
  return startProgress(io, { label: 'Consuming', unit: 'records', total: limitsOf(line).recordLimit });
}

export function perSecond(value: number, elapsedMs: number): string {
  return ((value * 1000) / elapsedMs).toFixed(4);
}

export function warnIfIncomplete(
  io: CommandContext,
  { records }: Totals,
  { recordLimit, timeoutMs }: PerfTestLimits,
): void {
  if (records >= recordLimit) return;
  const reason = `timeout (${timeoutMs} ms) exceeded. You can use the --timeout option to increase the timeout.`;
  printMessage(io, `WARNING: Exiting before consuming the expected number of records: ${reason}\n`);
}

export function printTotalsAsMetrics(
  io: CommandContext,
  metricGroup: string,
  clientId: string,
  { bytes, records }: Totals,
): void {
  io.stdout.write(
    metricsTable(metricGroup, clientId, { 'bytes-consumed-total': bytes, 'records-consumed-total': records }),
  );
}
