import { defaultExclude, defineConfig } from 'vitest/config';
import { compiledSources } from '../../runner/compiled-sources.ts';
import { OF_FILES, OF_RUN, ROOT } from '../../runner/settings.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';

// Tests on a disk with the rules of Windows and macOS (strict-disk.cjs). Each file gets a process, and so a disk, of its own.
export default defineConfig({
  plugins: [compiledSources(ROOT)],
  test: {
    ...OF_RUN,
    ...OF_FILES,
    include: [
      'test/{server/log,e2e/processes/strict-disk}/*.test.ts',
      'test/**/*.{disk,disk.isolated,strict}.test.ts',
      ...(IS_FULL_RUN ? ['test/{,e2e/processes/}local/**/*.test.ts'] : []),
    ],
    // These replace modules, which the compiled sources do not allow. They run in their own tier.
    exclude: [...defaultExclude, 'test/local/**/*.isolated.test.ts'],
    setupFiles: ['test/e2e/strict-disk/setup.ts', ...OF_FILES.setupFiles],
    // The tests of clusters mostly wait.
    maxWorkers: 3,
    minWorkers: 1,
  },
});
