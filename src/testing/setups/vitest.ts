import { join } from 'node:path';
import { needsSerialRun, PROJECT_ENV, type RunOptions, registerOptions } from './suite.ts';
import { type RunnerTimeouts, vitestTimeouts } from './timeouts.ts';

export { broker, type FileBroker, type RunOptions } from './suite.ts';

/** A vitest plugin. */
export interface VitestPlugin {
  readonly name: string;
  config(): object;
}

/** The part of a project's settings that the plugin reads. */
interface ViteSettings {
  plugins?: unknown[];
  readonly test?: RunnerTimeouts & {
    readonly setupFiles?: string | string[];
    readonly projects?: (string | ViteSettings)[];
  };
}

/**
 * Gives each test file a broker: `plugins: [ottla({ topics: ['orders'] })]` in vitest.config.ts. Test files import the broker
 * from this module as `broker`; applications read KAFKA_BOOTSTRAP_SERVERS.
 */
export function ottla(options: RunOptions = {}): VitestPlugin {
  const project = registerOptions(options);
  const files = ['vitest-file.mjs', ...(options.restore ? ['vitest-restore.mjs'] : [])];
  const plugin = {
    name: 'ottla',
    config({ test = {} }: ViteSettings = {}) {
      // vitest 5 skips this hook for inline projects that share their parent's server. A project with a plugin has its own server.
      // `sharedViteServer` does the same for projects that a function makes, but counts only in the root.
      for (const inline of test.projects ?? []) {
        if (typeof inline === 'object') inline.plugins = [...(inline.plugins ?? []), { name: 'ottla:own-server' }];
      }
      // The root's plugin runs before the project's own, which then overrides the options index.
      const existing = [test.setupFiles].flat();
      return {
        test: {
          ...vitestTimeouts(test),
          sharedViteServer: false,
          env: { [PROJECT_ENV]: project },
          globalSetup: [join(__dirname, 'run-start.js')],
          setupFiles: files.map((name) => join(__dirname, name)).filter((file) => !existing.includes(file)),
          ...(needsSerialRun(options) ? { fileParallelism: false } : {}),
          // An inlined setup file runs for each test file, even when files share a process.
          server: { deps: { inline: [/vitest-(?:file|restore)\.mjs$/] } },
        },
      };
    },
    configureVitest({ vitest }: { vitest: { config: { fileParallelism?: boolean } } }) {
      // vitest 3 reads this setting only in the root.
      if (needsSerialRun(options)) vitest.config.fileParallelism = false;
    },
  };
  return plugin;
}
