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
export function runPool(options: PoolOptions): Promise<PoolResult> {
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
  const runWorker = (): Promise<void> =>
    new Promise((ended, broke) => {
      let current: number | undefined;
      const next = (worker: ChildProcess): void => {
        const { value, done: isDone } = options.seeds.next();
        current = isDone === true ? undefined : value;
        if (current === undefined) worker.disconnect();
        else worker.send({ seed: current });
      };
      const worker = fork(options.file, [...options.args, '--worker'], { stdio: 'inherit', execArgv: NODE_OPTIONS });
      worker.on('message', (message: SeedReport) => {
        addReport(message);
        next(worker);
      });
      worker.on('error', broke);
      worker.on('exit', (code, signal) => {
        if (current === undefined) ended();
        else {
          const what = `seed ${current}: the process that ran it ended with ${signal ?? code}`;
          addReport({ seed: current, coverage: undefined, failures: [what], branches: [], cpuMs: 0 });
          runWorker().then(ended, broke);
        }
      });
      next(worker);
    });
  const workers = Array.from({ length: options.workers }, () => runWorker());
  return Promise.all(workers).then(() => ({ seeds: done, failed, coverage, branches, cpuMs }));
}

/** The worker's side of {@link runPool}: runs each seed that the parent process sends. */
export function serveSeeds(run: (seed: number) => Promise<SeedReport>): void {
  process.on('message', ({ seed }: { readonly seed: number }) => {
    void run(seed).then((report) => process.send?.(report));
  });
}
