import { delimiter, dirname, join, resolve } from 'node:path';
import { nodeFileSystem } from '../../../base/system/files/file-system.ts';
import type { Environment } from '../../../cluster/compose/document/interpolation.ts';
import { Reading } from '../../../cluster/compose/document/reading.ts';
import { projectVariables } from '../../../cluster/compose/document/variables.ts';
import type { ProjectOptions } from '../../../cluster/compose/project/file.ts';
import { ClusterError } from '../../../cluster/layout.ts';

export const STANDARD_INPUT = '/dev/stdin';

/** The file names that Docker looks for, in its order. */
const FILE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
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
  env: Environment,
  { envFiles = [], projectDirectory: start = cwd, reading = new Reading(nodeFileSystem) }: ProjectOptions = {},
): string[] {
  if (given.length > 0) return given.map((path) => (path === '-' ? STANDARD_INPUT : resolve(cwd, path)));
  const { lookup } = projectVariables({ env, envFiles, cwd, folders: [start] }, reading);
  const listed = lookup('COMPOSE_FILE') ?? '';
  if (listed !== '')
    return listed.split(lookup('COMPOSE_PATH_SEPARATOR') || delimiter).map((path) => resolve(cwd, path));
  for (let folder = start; ; folder = dirname(folder)) {
    const find = (names: readonly string[]): string[] => {
      const [first, ...others] = names.map((name) => join(folder, name)).filter((path) => nodeFileSystem.exists(path));
      if (others.length > 0) reading.note({ text: `${first} is used, and not ${others.join(', ')}` });
      return first === undefined ? [] : [first];
    };
    const found = find(FILE_NAMES);
    if (found.length > 0) return [...found, ...find(OVERRIDE_NAMES)];
    if (dirname(folder) === folder) break;
  }
  throw new ClusterError(`there is no ${FILE_NAMES.join(', ')} in ${start} or above; name the file with -f`);
}
