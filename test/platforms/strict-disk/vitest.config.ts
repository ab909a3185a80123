import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { compiledSources } from '../../support/compiled-sources.ts';
import { IS_WHOLE } from '../../support/whole.ts';

// The tests of logs, crashes and clusters, on a disk with the rules of Windows and macOS (strict-disk.cjs).
export default defineConfig({
  plugins: [compiledSources()],
  test: {
    root: fileURLToPath(new URL('../../..', import.meta.url)),
    include: [
      'test/platforms/strict-disk/*.test.ts',
      'test/log/*.test.ts',
      'test/base/{file-lock,own-files}.test.ts',
      'test/behaviour/{crash,deletions,failing-disk,open-files}.test.ts',
      'test/broker/{data-folder,lifecycle,log-dirs,offline-dir,topic-folders,topics}.test.ts',
      // The short run starts, stops and removes clusters in each way: by commands, by the library and by compose.
      IS_WHOLE ? 'test/cluster/**/*.test.ts' : 'test/cluster/{verbs,running-cluster,compose/registry}.test.ts',
    ],
    // This tests logins. Its nodes use the disk as those of the other files do.
    exclude: ['test/cluster/compose/security.test.ts'],
    setupFiles: ['test/platforms/strict-disk/setup.ts', 'test/setup.ts'],
    pool: 'forks',
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 60_000 } },
    // The tests of clusters mostly wait.
    maxWorkers: 3,
    minWorkers: 1,
  },
});
