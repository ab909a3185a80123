/** Keeps the user's instances, profiles and code cache from affecting the results. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTempDir, removeTempDir } from '../test/support/processes.ts';

const VARIABLES = ['XDG_CACHE_HOME', 'XDG_CONFIG_HOME', 'XDG_DATA_HOME', 'XDG_STATE_HOME'];

/** The original values, for build tools that need the user's settings and caches. */
export const USER_DIRECTORIES: NodeJS.ProcessEnv = Object.fromEntries(
  VARIABLES.map((name) => [name, process.env[name]]),
);

/** Gives this process and its children new XDG directories, which are removed at its exit. */
export function isolateEnvironment(): void {
  const root = createTempDir();
  process.once('exit', () => removeTempDir(root));
  for (const name of VARIABLES) {
    process.env[name] = join(root, name);
    mkdirSync(join(root, name), { mode: 0o700 });
  }
  // With this variable, Node reads all root certificates at every start, which takes about 70 ms.
  delete process.env['NODE_EXTRA_CA_CERTS'];
}
