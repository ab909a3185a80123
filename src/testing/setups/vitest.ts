import { join } from 'node:path';
import { needsTurns, type RunOptions, rememberOptions } from './suite.ts';

export { broker, type FileBroker, type RunOptions } from './suite.ts';

/** A vitest plugin. */
export interface VitestPlugin {
  readonly name: string;
  config(): object;
}

/**
 * Gives each test file a broker: `plugins: [ottla({ topics: ['orders'] })]` in vitest.config.ts. Test files import the broker
 * from this module as `broker`; applications read KAFKA_BOOTSTRAP_SERVERS.
 */
export function ottla(options: RunOptions = {}): VitestPlugin {
  rememberOptions(options);
  return {
    name: 'ottla',
    config: () => ({
      test: {
        globalSetup: [join(__dirname, 'run-start.js')],
        setupFiles: ['vitest-file.mjs', ...(options.restore ? ['vitest-restore.mjs'] : [])].map((name) =>
          join(__dirname, name),
        ),
        ...(needsTurns(options) ? { fileParallelism: false } : {}),
        // An inlined setup file runs for each test file, even when files share a process.
        server: { deps: { inline: [/vitest-(?:file|restore)\.mjs$/] } },
      },
    }),
  };
}
