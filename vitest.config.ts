// test/README.md says which command runs which tests.
import { posix } from 'node:path';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import type { ProjectConfig } from 'vitest/node';
import { compiledSources } from './test/runner/compiled-sources.ts';
import ProgressReporter from './test/runner/reporter.ts';
import { LongestFirst } from './test/runner/sequencer.ts';
import { OF_FILES, OF_RUN, ROOT, WORKERS } from './test/runner/settings.ts';
import { filesOfTier } from './test/runner/tiers.ts';
import { IS_FULL_RUN } from './test/support/full-run.ts';

/** Gives each file new modules of the tests. Those of the compiled sources last as long as the worker. */
const NEW_MODULES = { poolOptions: { forks: { isolate: true } } };
const IN_PROCESS = {
  setupFiles: [...OF_FILES.setupFiles, 'test/runner/one-process.ts'],
  poolOptions: { forks: { isolate: false } },
};
/** Interop tests install and build programs, which takes minutes with empty caches on a busy machine. */
const INTEROP_TIMEOUT_MS = 600_000;
const SLOW = filesOfTier('ci');
/** The protocol tests, which also run with a diagnostics listener that throws, and with none. */
const WITHOUT_DIAGNOSTICS = IS_FULL_RUN
  ? [
      'test/server/broker/*.test.ts',
      'test/server/broker/{listeners,quotas,requests,share}/*.test.ts',
      'test/server/broker/tls/{handshakes,listeners,sha1}.test.ts',
      'test/server/group-coordinator/**/*.test.ts',
      'test/server/share/state/brokers.test.ts',
    ]
  : ['test/server/broker/{listener-modes,produce-order,consumer-groups}.test.ts'];

const allBelow = (directory: string): string[] => [`${directory}/**/*.test.ts`, `${directory}/**/*.isolated.test.ts`];

export default defineConfig(() => {
  // Coverage counts only code that vitest has compiled.
  const plugins = process.argv.includes('--coverage') ? [] : [compiledSources(ROOT)];

  /** vitest itself compiles the source for `*.isolated.test.ts`, so these can replace modules. */
  const projectsOf = (name: string, include: string[], settings: ProjectConfig): TestProjectInlineConfiguration[] => {
    const { exclude = [] } = settings;
    const isolated = include.filter((pattern) => pattern.endsWith('.isolated.test.ts'));
    const test = { ...OF_FILES, ...settings };
    return [
      { plugins, test: { ...test, name, include, exclude: [...exclude, ...isolated] } },
      { test: { ...test, pool: 'threads', name: `${name}:isolated`, include: isolated } },
    ];
  };

  return {
    test: {
      ...OF_RUN,
      reporters: [new ProgressReporter()],
      sequence: { sequencer: LongestFirst },
      projects: [
        ...projectsOf('quick', allBelow('test'), {
          ...IN_PROCESS,
          exclude: ['test/e2e/{processes,interop}/**', ...SLOW],
        }),
        ...projectsOf('slow', SLOW, IN_PROCESS),
        ...(['throwing-listener', 'no-listener'] as const).map((listenerMode) => ({
          plugins,
          test: {
            ...OF_FILES,
            ...IN_PROCESS,
            name: `slow:${listenerMode}`,
            include: WITHOUT_DIAGNOSTICS,
            // These test no responses.
            exclude: ['**/{events,group-history-limits,startup-hints}.test.ts'],
            setupFiles: [...IN_PROCESS.setupFiles, 'test/runner/listener-mode.ts'],
            provide: { listenerMode },
          },
        })),
        {
          plugins,
          test: { ...OF_FILES, name: 'smoke', pool: 'threads', include: ['test/e2e/processes/smoke/*.test.ts'] },
        },
        ...projectsOf('processes', allBelow('test/e2e/processes'), {
          ...NEW_MODULES,
          exclude: ['test/e2e/processes/smoke/**', 'test/e2e/processes/strict-disk/**'],
        }),
        {
          plugins,
          test: {
            ...OF_FILES,
            name: 'interop',
            include: ['test/e2e/interop/**/*.test.ts'],
            testTimeout: INTEROP_TIMEOUT_MS,
            hookTimeout: INTEROP_TIMEOUT_MS,
            // This leaves XDG_CACHE_HOME as it is, because Go and pip have their caches there.
            env: { QUICK_KAFKA: '1' },
            ...NEW_MODULES,
          },
        },
      ],
      // Loading the broker takes longer than most test files run, so a worker runs many files. Each file in the
      // pool of threads gets a new thread, and runs beside the others.
      poolOptions: {
        forks: { isolate: false },
        threads: { minThreads: 1, maxThreads: 1 },
      },
      // With fewer workers than the maximum, vitest 3 ends a shared worker twice, and the run fails.
      minWorkers: WORKERS,
      maxWorkers: WORKERS,
      // vitest does not see the imports among the compiled sources. Its watcher takes the pattern for a path, and
      // without the leading `**` it may then skip the files of `src`.
      forceRerunTriggers: [posix.join('**', ROOT.replaceAll('\\', '/'), 'src/**')],
      coverage: { include: ['src/**'], exclude: ['src/services/web-ui/app/**'], reporter: ['text-summary', 'html'] },
    },
  };
});
