import { basename, dirname, resolve } from 'node:path';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { homeDirectory } from '../../../common/base/system/files/user-directories.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { checkMerged } from '../document/checks.ts';
import { DocumentReader } from '../document/document.ts';
import { type Environment, Interpolation, type VariableLookup } from '../document/interpolation.ts';
import { type ComposeProblem, excerpt, ParseContext } from '../document/parse-context.ts';
import { projectVariables, reportBadLines } from '../document/variables.ts';
import { type Layer, readLayers } from '../document/yaml-file.ts';
import { isMap, type YamlMap } from '../document/yaml-values.ts';
import { checkReferences } from './problems.ts';
import { type ComposeService, ServiceReader } from './service.ts';

export interface ComposeFile {
  /** The project's name, by Docker's rules. */
  readonly project: string;
  /** True when the user gave the name (-p, COMPOSE_PROJECT_NAME). The name then means the same project in every directory. */
  readonly isNamedByUser: boolean;
  /** The name under which the release 0.2.0 stored the project, when it took the name of an included file. */
  readonly legacyProjectName: string | undefined;
  /** The path of the first file. */
  readonly path: string;
  /** The project's directory. */
  readonly directory: string;
  readonly services: readonly ComposeService[];
  /** All services, also those that a command does not select. */
  readonly allServices: readonly ComposeService[];
  readonly activeProfiles: readonly string[];
  /** The content of all files merged, with the variables replaced. */
  readonly document: Readonly<YamlMap>;
  /** The errors and warnings that Docker would give. The project can be stopped and shown despite them. */
  readonly problems: readonly ComposeProblem[];
}

/** Command line options for a project. */
export interface ProjectOptions {
  readonly projectName?: string | undefined;
  /** The default is the first file's directory. */
  readonly projectDirectory?: string | undefined;
  readonly profiles?: readonly string[];
  /** The default is `.env` in the project's directory. */
  readonly envFiles?: readonly string[];
  readonly cwd?: string;
  /** True when the files were not named with -f. The `.env` in `cwd` then counts, too. */
  readonly areDiscovered?: boolean;
  /** The {@link ParseContext} to continue with, when file discovery has already created one. */
  readonly context?: ParseContext;
}

function stripInvalidCharacters(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
}

/**
 * Converts a string to a valid project name: lower-case letters, digits, `-` and `_`, starting with a letter or a
 * digit.
 */
export function normalizeProjectName(name: string): string {
  return stripInvalidCharacters(name) || 'compose';
}

/**
 * Reads compose files; later files override earlier ones. Relative paths start at the first file's directory. Throws
 * ClusterError with the file and the location of the error when they cannot be parsed.
 */
export function readComposeFile(
  paths: readonly string[],
  fileSystem: FileSystem,
  env: Environment,
  options: ProjectOptions = {},
): ComposeFile {
  const directory = options.projectDirectory ?? dirname(resolve(paths[0] ?? ''));
  const { context = new ParseContext(fileSystem), envFiles = [], cwd = directory, profiles = [] } = options;
  const fileNames = paths.join(', ');
  const directories =
    options.areDiscovered === true && options.projectDirectory === undefined ? [cwd, directory] : [directory];
  const variables = projectVariables({ env, envFiles, cwd, directories }, context);
  const layers = paths.flatMap((path) => readLayers(path, context));
  const explicitName = options.projectName || variables.lookup('COMPOSE_PROJECT_NAME');
  const configuredName = explicitName || nameIn(layers, variables.lookup, context);
  const project = normalizeProjectName(configuredName || basename(directory));
  if (explicitName && explicitName !== project)
    context.report({
      message: `Docker rejects the project name ${excerpt(explicitName)}; the project is called ${project}`,
    });
  const lookup: VariableLookup = (name) => (name === 'COMPOSE_PROJECT_NAME' ? project : variables.lookup(name));
  const reader = new DocumentReader(context);
  const document = reader.read(layers, { directory, home: homeDirectory(env), lookup, parents: [] });
  if (!isMap(document['services'])) throw new ClusterError(`${fileNames} has no services`);
  checkMerged(document, fileNames, context);
  let services = Object.keys(document['services']).map((name) =>
    new ServiceReader(name, document, lookup, context).read(),
  );
  const envProfiles = (lookup('COMPOSE_PROFILES') ?? '').split(',').map((profile) => profile.trim());
  const activeProfiles = profiles.length > 0 ? profiles : envProfiles.filter((profile) => profile !== '');
  checkReferences({ services, document, activeProfiles }, context);
  if (reportBadLines([...variables.badLines, ...reader.badLines], context))
    services = services.map((service) => ({ ...service, hasUnknownVariables: true }));
  return {
    project,
    isNamedByUser: Boolean(options.projectName || env['COMPOSE_PROJECT_NAME']),
    legacyProjectName:
      configuredName || reader.includedName === undefined ? undefined : normalizeProjectName(reader.includedName),
    path: resolve(paths[0] ?? ''),
    directory,
    services,
    allServices: services,
    activeProfiles,
    document,
    problems: context.problems,
  };
}

/** The last `name` of the files; empty when they have none. */
function nameIn(layers: readonly Layer[], lookup: VariableLookup, context: ParseContext): string {
  const layer = layers.findLast(({ content: { name } }) => typeof name === 'string' && name !== '');
  if (layer === undefined) return '';
  return stripInvalidCharacters(
    new Interpolation(lookup, layer.path, context).interpolate(String(layer.content['name'])),
  );
}
