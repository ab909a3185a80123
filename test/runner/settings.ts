/** The settings that all tiers and the strict disk share. */
import { availableParallelism, totalmem } from 'node:os';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url)).replace(/[\\/]$/, '');

/** About what a worker needs. vitest itself and the brokers of the smoke test need as much as two more. */
const WORKER_BYTES = 450 * 2 ** 20;
const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);

/** Tests also wait for timers and the disk, so there is one worker more than cores. Each must load the broker, so many gain little. */
export const WORKERS = Math.max(1, Math.min(availableParallelism() + 1, Math.floor(memoryBytes / WORKER_BYTES) - 2, 8));

/** The settings that vitest takes only for a whole run. */
export const OF_RUN = {
  root: ROOT,
  globalSetup: ['test/runner/sandbox.ts', 'test/runner/crashes.ts', 'test/runner/refresh.ts'],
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
