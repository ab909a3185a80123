/** Separates a run of tests from the developer's own ottla: its variables, data, profiles, code cache and temporary files. */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { delimiter, join } from 'node:path';
import { tempDirEnv } from '../support/system.ts';
import { ROOT } from './settings.ts';
import { isKnownVariable } from './variables.ts';

/** Points the user's data and config directories of all systems into `home`. HOME stays, because npm, git and Maven need it. */
export function useHome(home: string): void {
  const [data, config] = [join(home, '.local', 'share'), join(home, 'config')];
  Object.assign(process.env, { XDG_DATA_HOME: data, LOCALAPPDATA: data, XDG_CONFIG_HOME: config, APPDATA: config });
  // A tool that a test runs without any variables asks the system for the home directory.
  const { userInfo } = os;
  const real = 'real' in userInfo ? (userInfo.real as typeof userInfo) : userInfo;
  Object.assign(os, { userInfo: Object.assign(() => ({ ...real(), homedir: home }), { real }) });
  syncBuiltinESMExports();
}

/** Runs once in vitest's own process. The workers inherit its variables. */
export default function setUp(): void {
  for (const name of Object.keys(process.env)) if (!isKnownVariable(name)) delete process.env[name];
  // .ci/install puts programs here.
  process.env['PATH'] = [join(ROOT, 'node_modules/.cache/bin'), process.env['PATH']].join(delimiter);

  // Brokers of earlier releases are found through the temporary directory. The name is short, because the path of a Unix socket is limited.
  const temporary = mkdtempSync(join(os.tmpdir(), 'tests-'));
  // Some tests run programs as another user.
  chmodSync(temporary, 0o1777);
  Object.assign(process.env, tempDirEnv(temporary));
  process.once('exit', (code) => {
    try {
      // A failed test may refer to its files.
      if (code !== 1) rmSync(temporary, { recursive: true, force: true, maxRetries: 5 });
    } catch (error) {
      console.warn(`${temporary} was not removed: ${error}`);
    }
  });
}
