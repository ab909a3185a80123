import { join } from 'node:path';
import { jestRunnerPath } from './jest-runner.ts';
import { needsSerialRun, PROJECT_ENV, type RunOptions, registerOptions } from './suite.ts';

export { broker, type FileBroker, type RunOptions } from './suite.ts';

/** Jest settings that give each test file a broker. */
export interface JestSettings {
  readonly globalSetup: string;
  readonly globalTeardown: string;
  readonly setupFiles: string[];
}

/** The project's own jest settings. `globalSetup` and `globalTeardown` are rejected, because jest takes only one of each. */
export interface OwnSettings {
  readonly setupFiles?: readonly string[];
  readonly [name: string]: unknown;
}

/** The settings that give the files of one project their brokers. */
function projectSettings(options: RunOptions, project: string, settings: OwnSettings = {}) {
  // jest reads `maxWorkers` only in the root, but each project can have its own runner.
  const canUseSerialRunner = (): boolean => settings['runner'] === undefined && jestRunnerPath() !== undefined;
  return {
    ...(needsSerialRun(options) &&
      (canUseSerialRunner() ? { runner: join(__dirname, 'jest-serial.js') } : { maxWorkers: 1 })),
    ...(options.restore && {
      setupFilesAfterEnv: [join(__dirname, 'jest-restore.js'), settings['setupFilesAfterEnv'] ?? []].flat(),
    }),
    globals: { ...(settings['globals'] as object | undefined), [PROJECT_ENV]: project },
    setupFiles: [join(__dirname, 'jest-file.js'), ...(settings.setupFiles ?? [])],
  };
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
  const project = registerOptions(options);
  // Projects inherit nothing from the root in jest. An inline one without its own `ottla()` gets the root's options here.
  const withBroker = (inline: string | OwnSettings) =>
    typeof inline === 'string' || PROJECT_ENV in Object(inline['globals'])
      ? inline
      : { ...inline, ...projectSettings(options, project, inline) };
  const projects = settings?.['projects'];
  return {
    ...(settings as S),
    ...(Array.isArray(projects) && { projects: projects.map(withBroker) }),
    ...projectSettings(options, project, settings),
    globalSetup: join(__dirname, 'run-start.js'),
    globalTeardown: join(__dirname, 'run-end.js'),
  };
}
