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
import { buildKfake } from './kfake/build.ts';

export type System = 'ottla' | 'kafka';
/** Only the groups `start`, `memory` and `cpu` also measure kfake. */
export type AnySystem = System | 'kfake';

/** One row of the table. `ottla`, `kafka` and `kfake` are medians in `unit`. */
export interface Row {
  readonly name: string;
  readonly unit: string;
  readonly ottla: number;
  readonly kafka?: number | undefined;
  readonly kfake?: number | undefined;
  readonly note?: string;
}

export interface Broker {
  readonly system: AnySystem;
  readonly bootstrap: string;
  readonly pid: number;
  /** The wall time from spawning the process to its first Metadata response, in ms. */
  readonly startMs: number;
  readonly directory: string;
  /** The processor time that the process has used so far, in seconds. */
  cpuSeconds(): number;
  /** The part of that time outside the kernel. */
  userSeconds(): number;
  /** The resident memory in MiB. */
  residentMiB(): number;
  stop(options?: { signal?: NodeJS.Signals; keepDirectory?: boolean }): Promise<void>;
}

export const hasApacheKafka = isInstalled(apacheKafka) && !process.argv.includes('--no-java');

/** The systems to measure, ottla first. */
export const systems: readonly System[] = hasApacheKafka ? ['ottla', 'kafka'] : ['ottla'];

/** Adds kfake to {@link systems}, or says why it is left out. */
export function systemsWithKfake(): readonly AnySystem[] {
  if (isInstalled('go')) return [...systems, 'kfake'];
  process.stderr.write('kfake is left out, because go is not on the PATH\n');
  return systems;
}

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

/** Each attempt takes CPU time from the starting broker. This interval adds about 1 % to the result, or half a millisecond. */
function pollIntervalMs(elapsedMs: number): number {
  return Math.min(20, Math.ceil(elapsedMs / 50));
}

/** Starts a broker on a directory (by default a new one), and waits until its Metadata response contains a broker. */
export async function startBroker(
  system: AnySystem,
  options: {
    directory?: string;
    overrides?: string[];
    moreListeners?: string[];
    options?: readonly string[];
    /** Another built clone of ottla to run. */
    clone?: string;
  } = {},
): Promise<Broker> {
  const directory = options.directory ?? createTempDir();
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
  const dataDir = ['--data-dir', join(directory, 'data')];
  const args = {
    ottla: [
      ...[join(options.clone ?? repository, 'bin/ottla'), 'serve', ...address, ...(options.options ?? [])],
      ...[...dataDir, ...overrides.flatMap((override) => ['--override', override])],
    ],
    kafka: ['broker', directory, String(port), 'group.initial.rebalance.delay.ms=0', ...overrides],
    kfake: ['--port', String(port), ...dataDir],
  };
  const program = system === 'kfake' ? await buildKfake() : { ottla: process.execPath, kafka: apacheKafka }[system];
  const started = performance.now();
  const child = new BackgroundProcess(program, args[system]);
  while (!(await answersMetadata(`127.0.0.1:${port}`))) {
    if (child.exit !== undefined)
      throw new Error(`${system} ended: ${child.stdout.slice(-2000)}${child.stderr.slice(-2000)}`);
    if (performance.now() - started > 900_000) throw new Error(`${system} does not answer`);
    await new Promise((resolve) => setTimeout(resolve, pollIntervalMs(performance.now() - started)));
  }
  const startMs = performance.now() - started;
  const pid = child.child.pid ?? 0;
  return {
    system,
    bootstrap,
    pid,
    startMs,
    directory,
    cpuSeconds: () => cpuSeconds(pid),
    userSeconds: () => processTimes(pid).user,
    residentMiB: () => residentMiB(pid),
    stop: async ({ signal = 'SIGTERM', keepDirectory = false } = {}) => {
      await child.stop(signal, 900_000);
      if (!keepDirectory) removeTempDir(directory);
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

/** The median of one figure for each system that has samples. */
export function mediansOf<T>(
  samples: Readonly<Record<AnySystem, readonly T[]>>,
  pick: (sample: T) => number,
): Pick<Row, AnySystem> {
  const ifMeasured = (all: readonly T[]) => (all.length === 0 ? undefined : median(all.map(pick)));
  return { ottla: median(samples.ottla.map(pick)), kafka: ifMeasured(samples.kafka), kfake: ifMeasured(samples.kfake) };
}

/** The median of the ratios within each round. The machine's speed changes less in a round than in a run. */
export function medianRatio(own: readonly number[], other: readonly number[]): number {
  return median(own.map((value, i) => value / (other[i] ?? Number.NaN)));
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

/** The rows as a Markdown table, with two columns for each other system that was measured. */
export function table(rows: readonly Row[]): string {
  const titles = { kafka: 'Apache Kafka', kfake: 'kfake' };
  const others = (['kafka', 'kfake'] as const).filter((system) => rows.some((row) => row[system] !== undefined));
  const header = ['what', 'unit', 'ottla', ...others.flatMap((system) => [titles[system], 'ratio']), 'note'];
  const body = rows.map((row) => {
    const comparisons = others
      .map((system) => row[system])
      .flatMap((other) => [formatNumber(other), other === undefined ? '-' : (row.ottla / other).toFixed(3)]);
    return [row.name, row.unit, formatNumber(row.ottla), ...comparisons, row.note ?? ''];
  });
  return [header, header.map(() => '---'), ...body].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
