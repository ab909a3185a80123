/** The settings that all tiers and the strict disk share. */
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { readCosts, secondsOf } from '../../.ci/costs.mjs';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url)).replace(/[\\/]$/, '');

/** Most tests wait for timers, the disk or other processes much of their time. */
export const WORKERS = Math.min(2 * availableParallelism(), 10);

/** Starts the longest files first, so that no run ends with one busy worker. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const costs = readCosts();
    const costOf = ({ moduleId }: TestSpecification): number => secondsOf(costs, moduleId.slice(ROOT.length + 1));
    return files.toSorted((a, b) => costOf(b) - costOf(a));
  }
}

/** The settings that vitest takes only for a whole run. */
export const OF_RUN = {
  root: ROOT,
  globalSetup: ['test/runner/sandbox.ts', 'test/runner/crashes.ts', 'test/runner/refresh.ts'],
  sequence: { sequencer: LongestFirst },
};

export const OF_FILES = {
  setupFiles: ['test/runner/setup.ts'],
  // All runs share one code cache, which is not the developer's own.
  env: { XDG_CACHE_HOME: `${ROOT}/node_modules/.cache` },
  restoreMocks: true,
  unstubEnvs: true,
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 60_000 } },
};
