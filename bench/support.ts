/** Common functions of the benchmarks: broker processes, their processor time and memory, medians, and the table of results. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { metadataRequest, metadataResponse } from '../src/common/protocol/messages/03-metadata.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isInstalled,
  removeTempDir,
  repository,
} from '../test/support/processes.ts';
import { connectTo } from '../test/support/raw-client.ts';

export type System = 'ottla' | 'kafka';

/** One row of the table. `ottla` and `kafka` are medians in `unit`. */
export interface Row {
  readonly name: string;
  readonly unit: string;
  readonly ottla: number;
  readonly kafka?: number | undefined;
  readonly note?: string;
}

export interface Broker {
  readonly system: System;
  readonly bootstrap: string;
  readonly pid: number;
  /** The wall time from spawning the process to its first Metadata response, in ms. */
  readonly startMs: number;
  readonly folder: string;
  /** The processor time that the process has used so far, in seconds. */
  cpuSeconds(): number;
  /** The part of that time outside the kernel. */
  userSeconds(): number;
  /** The resident memory in MiB. */
  residentMiB(): number;
  stop(options?: { signal?: NodeJS.Signals; keepFolder?: boolean }): Promise<void>;
}

export const hasApacheKafka = isInstalled(apacheKafka) && !process.argv.includes('--no-java');

/** The systems to measure, ottla first. */
export const systems: readonly System[] = hasApacheKafka ? ['ottla', 'kafka'] : ['ottla'];

const TICKS_PER_SECOND = 100;

/** The user and system time that a process has used so far, in seconds. */
function processTimes(pid: number): { user: number; system: number } {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { user: Number(fields[11]) / TICKS_PER_SECOND, system: Number(fields[12]) / TICKS_PER_SECOND };
}

export function cpuSeconds(pid: number): number {
  const { user, system } = processTimes(pid);
  return user + system;
}

export function residentMiB(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;
}

async function answersMetadata(bootstrap: string): Promise<boolean> {
  try {
    const connection = await connectTo(bootstrap);
    const answer = connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
    const response = await Promise.race([answer, connection.closed]);
    connection.close();
    return response !== undefined && response.brokers.length > 0;
  } catch {
    return false;
  }
}

/** Starts a broker on a folder (by default a new one), and waits until its Metadata response contains a broker. */
export async function startBroker(
  system: System,
  options: {
    folder?: string;
    overrides?: string[];
    moreListeners?: string[];
    options?: readonly string[];
    /** Another built clone of ottla to run. */
    clone?: string;
  } = {},
): Promise<Broker> {
  const folder = options.folder ?? createTempDir();
  const port = await freePort();
  const bootstrap = `localhost:${port}`;
  const { moreListeners } = options;
  const controller = system === 'kafka' ? [`CONTROLLER://localhost:${port + 1}`] : [];
  const listeners = [`PLAINTEXT://${bootstrap}`, ...(moreListeners ?? []), ...controller].join(',');
  const address = moreListeners === undefined ? ['--host', 'localhost', '--port', String(port)] : [];
  const overrides = [
    ...(moreListeners === undefined ? [] : [`listeners=${listeners}`, `advertised.listeners=${listeners}`]),
    ...(options.overrides ?? []),
  ];
  const started = performance.now();
  const child =
    system === 'ottla'
      ? new BackgroundProcess(process.execPath, [
          ...[join(options.clone ?? repository, 'bin/ottla'), 'serve', ...address, ...(options.options ?? [])],
          ...['--data-dir', join(folder, 'data'), ...overrides.flatMap((override) => ['--override', override])],
        ])
      : new BackgroundProcess(apacheKafka, [
          'broker',
          folder,
          String(port),
          'group.initial.rebalance.delay.ms=0',
          ...overrides,
        ]);
  while (!(await answersMetadata(bootstrap))) {
    if (child.exit !== undefined)
      throw new Error(`${system} ended: ${child.stdout.slice(-2000)}${child.stderr.slice(-2000)}`);
    if (performance.now() - started > 900_000) throw new Error(`${system} does not answer`);
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  const startMs = performance.now() - started;
  const pid = child.child.pid ?? 0;
  return {
    system,
    bootstrap,
    pid,
    startMs,
    folder,
    cpuSeconds: () => cpuSeconds(pid),
    userSeconds: () => processTimes(pid).user,
    residentMiB: () => residentMiB(pid),
    stop: async ({ signal = 'SIGTERM', keepFolder = false } = {}) => {
      await child.stop(signal, 900_000);
      if (!keepFolder) removeTempDir(folder);
    },
  };
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

export function percentile(values: readonly number[], fraction: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * fraction))] ?? Number.NaN;
}

/** Returns the medians of one figure of all runs. */
export type Medians<T> = (pick: (measured: T) => number) => { ottla: number; kafka?: number };

/** Measures the systems in turn. The rounds of the warm-up come first and do not count. */
export async function inTurns<T>(
  runs: number,
  warmUpRounds: number,
  measure: (system: System, round: number) => Promise<T>,
): Promise<Medians<T>> {
  const found: Record<System, T[]> = { ottla: [], kafka: [] };
  for (let round = 0; round < warmUpRounds + runs; round++) {
    for (const system of systems) {
      const measured = await measure(system, round);
      if (round >= warmUpRounds) found[system].push(measured);
    }
  }
  return (pick) => ({
    ottla: median(found.ottla.map(pick)),
    ...(hasApacheKafka ? { kafka: median(found.kafka.map(pick)) } : {}),
  });
}

/** Runs `measure` several times for each system. The systems take turns. Returns the median for each. */
export async function compare(
  runs: number,
  measure: (system: System) => Promise<number>,
): Promise<{ ottla: number; kafka?: number }> {
  return (await inTurns(runs, 0, measure))((figure) => figure);
}

function formatNumber(value: number | undefined): string {
  if (value === undefined) return '-';
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
}

/** The rows as a Markdown table. */
export function table(rows: readonly Row[]): string {
  const lines = rows.map((row) => {
    const ratio = row.kafka === undefined ? '-' : (row.ottla / row.kafka).toFixed(3);
    return `| ${row.name} | ${row.unit} | ${formatNumber(row.ottla)} | ${formatNumber(row.kafka)} | ${ratio} | ${row.note ?? ''} |`;
  });
  return ['| what | unit | ottla | Apache Kafka | ratio | note |', '|---|---|---|---|---|---|', ...lines].join('\n');
}
