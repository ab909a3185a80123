/** The searches of the soak. Each is an endless sequence of jobs with fresh seeds. */
import { randomInt } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../support/processes.ts';
import { projectFiles } from '../../support/project-files.ts';
import { reproCommand } from '../../support/repeat.ts';
import { BranchTally } from '../simulation/rare-branches.ts';
import type { Job } from './job.ts';

export interface Search {
  readonly name: string;
  /** Its share of the time, relative to the other searches. */
  readonly weight: number;
  readonly nextJob: () => Job;
  /** The failures that only all its jobs together show. */
  readonly finalFailures?: () => string[];
}

/** Above the fixed seeds, and low enough that tests can add to it within 31 bits. */
const freshSeed = (): number => randomInt(1_000_000, 1_000_000_000);

/** The test files that take seeds from test/support/seeds.ts, themselves or in a directory with their name. */
export function generatedTestFiles(): string[] {
  // The tests of packages only shuffle their samples.
  const files = projectFiles().filter((path) => /^test\/(?!tidy\/|e2e\/interop\/packages\/).*\.ts$/.test(path));
  const seeded = files.filter((path) => /\bseeds?Of\(/.test(readFileSync(join(repository, path), 'utf8')));
  const isSeeded = (test: string): boolean =>
    seeded.some((path) => path === test || path.startsWith(test.replace('.test.ts', '/')));
  return files.filter((path) => path.endsWith('.test.ts') && isSeeded(path));
}

/** Runs each file once before any runs again. The order is random, so that short soaks do not all try the same files. */
function testSearch(name: string, weight: number, files: readonly string[], filesPerJob: number): Search[] {
  const remaining: string[] = [];
  const nextJob = (): Job => {
    if (remaining.length === 0) for (const file of files) remaining.splice(randomInt(remaining.length + 1), 0, file);
    const chosen = remaining.splice(0, filesPerJob);
    const seed = freshSeed();
    const env = { OTTLA_FRESH_SEED: String(seed) };
    return {
      name: `${chosen[0]}${chosen.length > 1 ? ` and ${chosen.length - 1} more` : ''}, seed ${seed}`,
      args: ['node_modules/vitest/vitest.mjs', 'run', '--no-file-parallelism', ...chosen],
      env,
      command: reproCommand(chosen, env),
    };
  };
  return files.length === 0 ? [] : [{ name, weight, nextJob }];
}

/** @param options ends with the option that takes the seed */
function scriptSearch(name: 'simulation' | 'crash', npmScript: string, options: string): Search {
  const nextJob = (): Job => {
    const seed = freshSeed();
    return {
      name: `${name}, seed ${seed}`,
      args: ['scripts/run-ts.mjs', `test/e2e/${name}/main.ts`, ...options.split(' '), String(seed)],
      command: `npm run ${npmScript} -- ${options} ${seed}`,
    };
  };
  return { name, weight: 1, nextJob };
}

function simulationSearch(weight: number): Search {
  const { name, nextJob } = scriptSearch('simulation', 'simulate', '--workers 1 --json --seeds 60 --from');
  const tally = new BranchTally();
  return {
    name,
    weight,
    nextJob: () => ({ ...nextJob(), onOutput: (output) => tally.add(output) }),
    finalFailures: () => tally.failures(),
  };
}

export function hasInteropPrograms(): boolean {
  return existsSync(join(repository, 'node_modules/.cache/ottla-python'));
}

/** The searches whose names or files contain `filter`. */
export function searchesMatching(filter: string): Search[] {
  const files = generatedTestFiles().filter((path) => path.includes(filter));
  const matching = (pattern: RegExp): string[] => files.filter((path) => pattern.test(path));
  const others = [
    ...('crash'.includes(filter) ? [scriptSearch('crash', 'crash', '--kills 8 --seed')] : []),
    // A start of vitest takes longer than most of these files, so several share one.
    ...testSearch('in-process tests', 3, matching(/^test\/(?!e2e\/(?:processes|interop)\/)/), 8),
    ...testSearch('process tests', 2, matching(/^test\/e2e\/processes\//), 1),
    ...testSearch('interop tests', 2, hasInteropPrograms() ? matching(/^test\/e2e\/interop\//) : [], 1),
  ];
  // The simulation gets a third of the time.
  const weight = others.reduce((sum, search) => sum + search.weight, 0) / 2 || 1;
  return 'simulation'.includes(filter) ? [simulationSearch(weight), ...others] : others;
}
