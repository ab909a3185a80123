import { join } from 'node:path';
import { needsTurns, type RunOptions, rememberOptions } from './suite.ts';

export { broker, type FileBroker, type RunOptions } from './suite.ts';

/** Jest settings that give each test file a broker. */
export interface JestSettings {
  readonly globalSetup: string;
  readonly globalTeardown: string;
  readonly setupFiles: string[];
}

/** The project's own jest settings. */
export interface OwnSettings {
  readonly setupFiles?: readonly string[];
  readonly [name: string]: unknown;
}

/**
 * Gives each test file a broker: `module.exports = ottla({ topics: ['orders'] }, { testEnvironment: 'node' })` in
 * jest.config.js. The second argument has the project's own settings. Test files import the broker from this module as
 * `broker`; applications read KAFKA_BOOTSTRAP_SERVERS.
 */
export function ottla<S extends OwnSettings>(options: RunOptions = {}, settings?: S): S & JestSettings {
  for (const name of ['globalSetup', 'globalTeardown']) {
    if (settings?.[name] === undefined) continue;
    throw new Error(
      `jest takes one ${name}, and ottla needs it; call yours in a file of setupFiles, received ${settings[name]}`,
    );
  }
  rememberOptions(options);
  return {
    ...(settings as S),
    ...(needsTurns(options) ? { maxWorkers: 1 } : {}),
    ...(options.restore && {
      setupFilesAfterEnv: [join(__dirname, 'jest-restore.js'), settings?.['setupFilesAfterEnv'] ?? []].flat(),
    }),
    globalSetup: join(__dirname, 'run-start.js'),
    globalTeardown: join(__dirname, 'run-end.js'),
    setupFiles: [join(__dirname, 'jest-file.js'), ...(settings?.setupFiles ?? [])],
  };
}
