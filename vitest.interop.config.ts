import { defineConfig } from 'vitest/config';
import { ON_STRICT_DISK, SLOW, WITH_FOREIGN_PROGRAMS } from './test/suites.ts';
import { compiledSources } from './test/support/compiled-sources.ts';

// The tests that `npm test` leaves out. Each file needs a whole core or more, so they run one after another.
export default defineConfig({
  plugins: [compiledSources()],
  test: {
    projects: Object.entries({ slow: SLOW, interop: WITH_FOREIGN_PROGRAMS }).map(([name, include]) => ({
      extends: true,
      test: { name, include, exclude: ON_STRICT_DISK },
    })),
    setupFiles: ['test/setup.ts'],
    env: { QUICK_KAFKA: '1' },
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 60_000 } },
    fileParallelism: false,
  },
});
