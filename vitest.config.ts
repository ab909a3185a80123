import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { isolatedFiles, SLOW, UNIT, WITH_FOREIGN_PROGRAMS } from './test/suites.ts';
import { compiledSources } from './test/support/compiled-sources.ts';

/** Many tests wait for other processes, so there is one worker more than there are cores. */
const WORKERS = Math.min(availableParallelism() + 1, 8);

// The tests of `npm test`. `--mode unit` chooses those that need no build.
export default defineConfig(({ mode }) => {
  const alone = isolatedFiles();
  const exclude = [...SLOW, ...WITH_FOREIGN_PROGRAMS, ...alone];
  const shared = { name: 'shared', include: mode === 'unit' ? UNIT : ['test/**/*.test.ts'], exclude };
  const isolated = { name: 'isolated', include: alone, pool: 'threads' };
  return {
    plugins: [compiledSources()],
    test: {
      projects: (mode === 'unit' ? [shared] : [shared, isolated]).map((test) => ({ extends: true, test })),
      // Loading the broker takes longer than most test files run, so the files of one worker share their modules.
      poolOptions: { forks: { isolate: false } },
      setupFiles: ['test/setup.ts'],
      restoreMocks: true,
      unstubEnvs: true,
      testTimeout: 120_000,
      hookTimeout: 120_000,
      expect: { poll: { timeout: 60_000 } },
      // With fewer workers than the maximum, vitest 3 ends a shared worker twice, and the run fails.
      minWorkers: WORKERS,
      maxWorkers: WORKERS,
      coverage: { include: ['src/**'], exclude: ['src/page/app/**'], reporter: ['text-summary', 'html'] },
    },
  };
});
