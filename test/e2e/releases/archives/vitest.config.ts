// record.ts runs vitest with this config.
import { defineConfig } from 'vitest/config';
import { compiledSources } from '../../../runner/compiled-sources.ts';
import { OF_FILES, OF_RUN, ROOT } from '../../../runner/settings.ts';

export default defineConfig({
  plugins: [compiledSources(ROOT)],
  test: { ...OF_RUN, ...OF_FILES, include: ['test/e2e/releases/archives/recorder.ts'], testTimeout: 1_200_000 },
});
