/**
 * `npm run simulate -- --seeds 10000 [--from N] [--workers N] [--nodes N] [--seconds N] [--stop-after N] [--trace]
 * [--json]`: runs scenarios in several processes. Prints the failed seeds, the command that repeats each of them, and how
 * often each thing happened. Ends with exit code 1 when a seed failed. --seconds and --stop-after end the run after that
 * time or that many failures; seeds that have begun are finished. `--load transactions` and `--load share` skip the seeds
 * without such clients, and `--load bare` those with more than a producer and a consumer. Some seeds also run a scenario with schema registries; `--load registry` runs only that, for every seed.
 * Each seed begins with a few scenarios of a single log; `--load log` runs only those.
 * `--lines` runs in one process, and prints how many lines of each directory of the server were reached.
 */
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { simulationHooks } from '../../../src/common/base/simulation-hooks.ts';
import { REPRO_PREFIX } from '../../support/repeat.ts';
import { type Coverage, describeCoverage, NO_COVERAGE, sumOf } from './coverage.ts';
import { limitRuns, watchForEndlessRuns } from './endless-runs.ts';
import { COUNTED_SUFFIX, countLinesOf } from './line-coverage.ts';
import { runLogScenarios } from './log-scenario.ts';
import { planOf } from './plan.ts';
import { type PoolResult, runPool, type SeedReport, serveSeeds } from './pool.ts';
import { describeBranches } from './rare-branches.ts';
import { runRegistryScenario } from './registry/scenario.ts';
import { runScenario, type ScenarioOptions } from './scenario.ts';

const DEFAULT_SEEDS = 100;
const PROGRESS_MS = 10_000;
const MAX_SHOWN = 10;
/** One in this many seeds also runs the scenario of the schema registry. */
const SEEDS_A_REGISTRY = 7;

function option(name: string): string | undefined {
  const at = process.argv.indexOf(`--${name}`);
  return at < 0 ? undefined : process.argv[at + 1];
}

function numberOption(name: string, otherwise: number): number {
  const text = option(name);
  const value = Number(text ?? otherwise);
  if (!Number.isSafeInteger(value) || value < 1) {
    throw new Error(`--${name} must be a whole number from 1 on, received ${JSON.stringify(text)}`);
  }
  return value;
}

const LOADS = ['transactions', 'share', 'bare', 'registry', 'log'] as const;

function loadOption(): (typeof LOADS)[number] | undefined {
  const text = option('load');
  const found = LOADS.find((name) => name === text);
  if (text === undefined || found !== undefined) return found;
  throw new Error(`--load must be one of ${LOADS.join(', ')}, received ${JSON.stringify(text)}`);
}

const load = loadOption();
const loadArgs = load === 'registry' || load === 'log' ? ['--load', load] : [];
const nodeCount = option('nodes') === undefined ? {} : { nodeCount: numberOption('nodes', 3) };
const countsLines = process.argv.includes('--lines');
const isTraced = process.argv.includes('--trace') || process.env.OTTLA_SIM_TRACE === '1';

// The simulation creates many errors, and their stack traces would take most of the time.
if (!isTraced) Error.stackTraceLimit = 0;

// An error that nobody catches would end a real broker, so the seed fails.
let escaped: string[] = [];
const noteEscaped = (error: unknown): void => {
  escaped.push(`an exception escaped: ${error instanceof Error ? (error.stack ?? error.message) : error}`);
};
process.on('uncaughtException', noteEscaped);
process.on('unhandledRejection', noteEscaped);

let watchSeed: ((seed: number) => void) | undefined;

async function runScenarios(options: ScenarioOptions): Promise<Coverage> {
  if (load === 'registry') return runRegistryScenario(options);
  runLogScenarios(options);
  if (load === 'log') return NO_COVERAGE;
  const coverage = await runScenario(options);
  return options.seed % SEEDS_A_REGISTRY === 0 ? sumOf(coverage, await runRegistryScenario(options)) : coverage;
}

async function runSeed(seed: number): Promise<SeedReport> {
  watchSeed ??= limitRuns(new URL(import.meta.url));
  watchSeed(seed);
  const trace = isTraced ? (line: string) => process.stdout.write(`${line}\n`) : undefined;
  const { user, system } = process.cpuUsage();
  escaped = [];
  const failures: string[] = [];
  const branches = new Set<string>();
  simulationHooks.onRareBranch = (name) => branches.add(name);
  const coverage = await runScenarios({ seed, trace, ...nodeCount }).catch((error: unknown) => {
    failures.push(error instanceof Error ? error.message : String(error));
    return undefined;
  });
  failures.push(...escaped.map((what) => `seed ${seed}: ${what}`));
  const used = process.cpuUsage({ user, system });
  return { seed, coverage, failures, branches: [...branches], cpuMs: (used.user + used.system) / 1000 };
}

function* numbers(from: number, count: number, isOver: () => boolean = () => false): Generator<number> {
  for (let seed = from, left = count; left > 0 && !isOver(); seed++) {
    if ((load === 'transactions' || load === 'share') && !planOf(seed).loads.includes(load)) continue;
    if (load === 'bare' && !planOf(seed).isBare) continue;
    left--;
    yield seed;
  }
}

async function runAll(from: number, count: number): Promise<PoolResult> {
  const workers = Math.min(count, numberOption('workers', Math.min(availableParallelism(), count)));
  const args = Object.entries(nodeCount)
    .flatMap(([, nodes]) => ['--nodes', String(nodes)])
    .concat(loadArgs);
  let shownAtMs = performance.now();
  const untilMs = shownAtMs + 1000 * numberOption('seconds', Number.MAX_SAFE_INTEGER);
  let failedCount = 0;
  const stopAfter = numberOption('stop-after', Number.MAX_SAFE_INTEGER);
  return await runPool({
    file: fileURLToPath(import.meta.url),
    args,
    workers,
    seeds: numbers(from, count, () => failedCount >= stopAfter || performance.now() >= untilMs),
    onReport: ({ seed, failures }, done) => {
      if (failures.length > 0) {
        if (++failedCount <= MAX_SHOWN) process.stdout.write(`FAILED: ${failures.join('\n')}\n`);
        const options = [...args, '--from', seed, '--seeds 1 --trace'];
        process.stdout.write(`${REPRO_PREFIX}npm run simulate -- ${options.join(' ')}\n`);
      }
      if (performance.now() < shownAtMs + PROGRESS_MS) return;
      shownAtMs = performance.now();
      process.stderr.write(`${done} of ${count} seeds, ${failedCount} failed\n`);
    },
  });
}

async function main(): Promise<void> {
  const single = process.env.OTTLA_SIM_SEED;
  const from = numberOption('from', Number(single ?? 1));
  const count = numberOption('seeds', single === undefined ? DEFAULT_SEEDS : 1);
  const startedAt = performance.now();
  if (isTraced || countsLines) {
    const untilMs = startedAt + 1000 * numberOption('seconds', Number.MAX_SAFE_INTEGER);
    for (const seed of numbers(from, count, () => performance.now() >= untilMs)) {
      const { failures } = await runSeed(seed);
      if (failures.length > 0) process.exitCode = 1;
      if (failures.length > 0 || isTraced)
        process.stdout.write(`${failures.join('\n') || `seed ${seed}: no failure`}\n`);
    }
    return;
  }
  const { seeds, failed, coverage, branches, cpuMs } = await runAll(from, count);
  const seconds = (performance.now() - startedAt) / 1000;
  const failedSeeds = failed.map(({ seed }) => seed).sort((a, b) => a - b);
  process.stdout.write(
    process.argv.includes('--json')
      ? `${JSON.stringify({ seeds, failedSeeds, coverage, branches })}\n`
      : `${describeCoverage(coverage, seeds)}\nSeeds that reach each rare branch:\n${describeBranches(branches)}\n`,
  );
  process.stdout.write(
    `${seeds} seeds from ${from}: ${failed.length} failed, ${seconds.toFixed(0)} s, ${(seeds / seconds).toFixed(1)} seeds/s, ${(cpuMs / seeds).toFixed(0)} ms of CPU time per seed\n`,
  );
  process.exitCode = failed.length > 0 ? 1 : 0;
}

if (watchForEndlessRuns()) {
  // This is the thread that watches for endless runs.
} else if (process.argv.includes('--worker')) serveSeeds(runSeed);
else if (countsLines && !import.meta.url.endsWith(COUNTED_SUFFIX))
  process.stdout.write(await countLinesOf(import.meta.url));
else await main();
