import { delimiter, dirname, join, resolve } from 'node:path';
import { nodeFileSystem } from '../../base/system/file-system.ts';
import { readEnvFile } from '../../cluster/compose/document/env-file.ts';
import { ClusterError } from '../../cluster/layout.ts';

/** The file names that Docker looks for, in its order. */
const FILE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];
const OVERRIDE_NAMES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

/**
 * Finds the compose files; later files override earlier ones. They come from -f, else from COMPOSE_FILE, else the default file
 * and its override file in `cwd` or in the nearest folder above it. Throws ClusterError when there is none.
 */
export function composeFiles(
  given: readonly string[],
  cwd: string,
  env: Readonly<Record<string, string | undefined>>,
): string[] {
  const { COMPOSE_FILE: listed = '', COMPOSE_PATH_SEPARATOR: separator = delimiter } = {
    ...readEnvFile(join(cwd, '.env'), nodeFileSystem, env),
    ...env,
  };
  if (given.length > 0) return given.map((path) => resolve(cwd, path));
  if (listed !== '') return listed.split(separator).map((path) => resolve(cwd, path));
  for (let folder = cwd; ; folder = dirname(folder)) {
    const find = (names: readonly string[]) =>
      names.map((name) => join(folder, name)).find((path) => nodeFileSystem.exists(path));
    const found = find(FILE_NAMES);
    const override = find(OVERRIDE_NAMES);
    if (found !== undefined) return override === undefined ? [found] : [found, override];
    if (dirname(folder) === folder) break;
  }
  throw new ClusterError(`there is no ${FILE_NAMES.join(', ')} in ${cwd} or above; name the file with -f`);
}
