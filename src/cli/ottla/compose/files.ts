import { delimiter, dirname, join, resolve } from 'node:path';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { clusterEnvironment } from '../../../instances/context.ts';
import { syncInstances } from '../../../instances/registry.ts';
import { ClusterError } from '../../../local/cluster/layout.ts';
import type { Environment } from '../../../local/compose/document/interpolation.ts';
import { ParseContext } from '../../../local/compose/document/parse-context.ts';
import { projectVariables } from '../../../local/compose/document/variables.ts';
import { normalizeProjectName, type ProjectOptions, readComposeFile } from '../../../local/compose/project/file.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { type ComposeContext, type ComposeOptions, selectionOf } from './context.ts';
import { ComposeProject, projectsDirectory } from './project.ts';

const STANDARD_INPUT = '/dev/stdin';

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
 * and its override file in `cwd` or in the nearest directory above it. Throws CommandError when there is none.
 */
export function composeFiles(
  explicitPaths: readonly string[],
  cwd: string,
  env: Environment,
  { envFiles = [], projectDirectory: start = cwd, context = new ParseContext(nodeFileSystem) }: ProjectOptions = {},
): string[] {
  if (explicitPaths.length > 0)
    return explicitPaths.map((path) => (path === '-' ? STANDARD_INPUT : resolve(cwd, path)));
  const { lookup } = projectVariables({ env, envFiles, cwd, directories: [start] }, context);
  const composeFileVariable = lookup('COMPOSE_FILE') ?? '';
  if (composeFileVariable !== '')
    return composeFileVariable.split(lookup('COMPOSE_PATH_SEPARATOR') || delimiter).map((path) => resolve(cwd, path));
  for (let directory = start; ; directory = dirname(directory)) {
    const find = (names: readonly string[]): string[] => {
      const [first, ...others] = names
        .map((name) => join(directory, name))
        .filter((path) => nodeFileSystem.exists(path));
      if (others.length > 0) context.report({ message: `${first} is used, and not ${others.join(', ')}` });
      return first === undefined ? [] : [first];
    };
    const found = find(FILE_NAMES);
    if (found.length > 0) return [...found, ...find(OVERRIDE_NAMES)];
    if (dirname(directory) === directory) break;
  }
  const hint = 'Name the file with -f.';
  throw new CommandError('NOT_FOUND', `there is no ${FILE_NAMES.join(', ')} in ${start} or above`, { hint });
}

function readFiles(options: ComposeOptions, { cwd, env }: CommandContext): ComposeContext['file'] {
  const { file: explicitPaths = [], projectName, projectDirectory, profile: profiles = [], envFile = [] } = options;
  const projectOptions = {
    projectName,
    projectDirectory: projectDirectory && resolve(cwd, projectDirectory),
    profiles,
    envFiles: envFile.map((path) => resolve(cwd, path)),
    cwd,
    areDiscovered: explicitPaths.length === 0,
    context: new ParseContext(nodeFileSystem),
  };
  let paths: string[];
  try {
    paths = composeFiles(explicitPaths, cwd, env, projectOptions);
  } catch (error) {
    // A project with a known name does not need its file for every command.
    if (projectName !== undefined && (error instanceof ClusterError || error instanceof CommandError)) return undefined;
    throw error;
  }
  if (paths[0] === STANDARD_INPUT) projectOptions.projectDirectory ??= cwd;
  return readComposeFile(paths, nodeFileSystem, env, projectOptions);
}

export function openProject(options: ComposeOptions, io: CommandContext, readsFile = true): ComposeContext {
  const { projectName = '', dataDir, hasLateOptions = false } = options;
  const lifecycle = createLifecycleContext(io, io.name);
  const environment = clusterEnvironment(lifecycle);
  const file = readsFile ? readFiles(options, io) : undefined;
  let project: ComposeProject | undefined;
  return {
    io,
    environment,
    lifecycle,
    hasLateOptions,
    file,
    // `config` needs no data directory, so it also works for a user without a home directory.
    get project() {
      if (project !== undefined) return project;
      project = new ComposeProject(
        file ?? normalizeProjectName(projectName),
        projectsDirectory(dataDir, io),
        environment,
      );
      // This restores a lost cluster.json or compose.json.
      syncInstances(io.env, selectionOf(project));
      return project;
    },
  };
}
