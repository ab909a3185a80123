import { type ChildProcess, fork } from 'node:child_process';
import { type Coverage, NO_COVERAGE, sumOf } from './coverage.ts';

/** Seeds make much short-lived garbage. A larger young generation saves a fifth of their CPU time. */
const NODE_OPTIONS = ['--min-semi-space-size=64', '--max-semi-space-size=64', '--single-threaded-gc'];

/** A worker's report about a seed. */
export interface SeedReport {
  readonly seed: number;
  /** Undefined when the seed failed. */
  readonly coverage: Coverage | undefined;
  /** The violations that were found; empty when there are none. */
  readonly failures: readonly string[];
  /** The names of the rare branches that the seed has reached. */
  readonly branches: readonly string[];
  readonly cpuMs: number;
}

/** The sum of all reports. */
export interface PoolResult {
  readonly seeds: number;
  readonly failed: readonly SeedReport[];
  readonly coverage: Coverage;
  /** The number of seeds that have reached each rare branch. */
  readonly branches: Readonly<Record<string, number>>;
  readonly cpuMs: number;
}

export interface PoolOptions {
  /** The file that the workers run; it must call {@link serveSeeds}. */
  readonly file: string;
  readonly args: readonly string[];
  readonly workers: number;
  readonly seeds: Iterator<number>;
  readonly onReport?: (report: SeedReport, done: number) => void;
}

/** Runs seeds in several worker processes. Each worker runs one seed at a time. */
export async function runPool(options: PoolOptions): Promise<PoolResult> {
  const failed: SeedReport[] = [];
  let coverage = NO_COVERAGE;
  const branches: Record<string, number> = {};
  let cpuMs = 0;
  let done = 0;
  const addReport = (report: SeedReport): void => {
    done++;
    cpuMs += report.cpuMs;
    for (const name of report.branches) branches[name] = (branches[name] ?? 0) + 1;
    if (report.coverage !== undefined) coverage = sumOf(coverage, report.coverage);
    if (report.failures.length > 0) failed.push(report);
    options.onReport?.(report, done);
  };
  const work = async (): Promise<void> => {
    const worker = new SeedWorker(options.file, options.args);
    for (let next = options.seeds.next(); next.done !== true; next = options.seeds.next())
      addReport(await worker.run(next.value));
    worker.close();
  };
  await Promise.all(Array.from({ length: options.workers }, work));
  return { seeds: done, failed, coverage, branches, cpuMs };
}

interface Job {
  readonly seed: number;
  /** The indexes of the mutations to turn on, in a bundle that has their switches. */
  readonly mutations: readonly number[];
}

/** A process that runs one seed at a time. If a seed ends the process, the next seed gets a new one. */
export class SeedWorker {
  readonly #start: () => ChildProcess;
  #process: ChildProcess | undefined;

  constructor(file: string, args: readonly string[]) {
    this.#start = () => fork(file, [...args, '--worker'], { stdio: 'inherit', execArgv: NODE_OPTIONS });
  }

  run(seed: number, mutations: readonly number[] = []): Promise<SeedReport> {
    this.#process ??= this.#start();
    const child = this.#process;
    const startedMs = performance.now();
    for (const event of ['error', 'exit']) child.removeAllListeners(event);
    return new Promise((resolve, reject) => {
      child.once('message', resolve).once('error', reject);
      child.once('exit', (code, signal) => {
        this.#process = undefined;
        const what = `seed ${seed}: the process that ran it ended with ${signal ?? code}`;
        resolve({ seed, coverage: undefined, failures: [what], branches: [], cpuMs: performance.now() - startedMs });
      });
      child.send({ seed, mutations } satisfies Job);
    });
  }

  close(): void {
    this.#process?.disconnect();
  }
}

/** The worker's side of {@link SeedWorker}: runs each seed that the parent process sends. */
export function serveSeeds(run: (seed: number) => Promise<SeedReport>): void {
  process.on('message', ({ seed, mutations }: Job) => {
    Object.assign(globalThis, { activeMutations: mutations });
    void run(seed).then((report) => process.send?.(report));
  });
}
