import { basename, dirname, resolve } from 'node:path';
import type { FileSystem } from '../../../base/system/files/file-system.ts';
import { homeDirectory } from '../../../base/system/files/user-directories.ts';
import { ClusterError } from '../../layout.ts';
import { checkMerged } from '../document/checks.ts';
import { DocumentReader } from '../document/document.ts';
import { type Environment, Interpolation, type Lookup } from '../document/interpolation.ts';
import { excerpt, type Problem, Reading } from '../document/reading.ts';
import { noteBadLines, projectVariables } from '../document/variables.ts';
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
  readonly formerProject: string | undefined;
  /** The path of the first file. */
  readonly path: string;
  /** The project's directory. */
  readonly folder: string;
  readonly services: readonly ComposeService[];
  /** All services, also those that a command does not select. */
  readonly allServices: readonly ComposeService[];
  readonly activeProfiles: readonly string[];
  /** The content of all files merged, with the variables replaced. */
  readonly document: Readonly<YamlMap>;
  /** The errors and warnings that Docker would give. The project can be stopped and shown despite them. */
  readonly problems: readonly Problem[];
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
  readonly areFound?: boolean;
  /** The {@link ParseContext} to continue with, when file discovery has already created one. */
  readonly reading?: Reading;
}

function withoutOddCharacters(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
}

/** Converts a text to a valid project name: lower-case letters, digits, `-` and `_`, starting with a letter or a digit. */
export function normalProjectName(name: string): string {
  return withoutOddCharacters(name) || 'compose';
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
  const folder = options.projectDirectory ?? dirname(resolve(paths[0] ?? ''));
  const { reading = new Reading(fileSystem), envFiles = [], cwd = folder, profiles = [] } = options;
  const where = paths.join(', ');
  const folders = options.areFound === true && options.projectDirectory === undefined ? [cwd, folder] : [folder];
  const variables = projectVariables({ env, envFiles, cwd, folders }, reading);
  const layers = paths.flatMap((path) => readLayers(path, reading));
  const given = options.projectName || variables.lookup('COMPOSE_PROJECT_NAME');
  const named = given || nameIn(layers, variables.lookup, reading);
  const project = normalProjectName(named || basename(folder));
  if (given && given !== project)
    reading.note({ text: `Docker rejects the project name ${excerpt(given)}; the project is called ${project}` });
  const lookup: Lookup = (name) => (name === 'COMPOSE_PROJECT_NAME' ? project : variables.lookup(name));
  const reader = new DocumentReader(reading);
  const document = reader.read(layers, { folder, home: homeDirectory(env), lookup, parents: [] });
  if (!isMap(document['services'])) throw new ClusterError(`${where} has no services`);
  checkMerged(document, where, reading);
  const services = Object.keys(document['services']).map((name) =>
    new ServiceReader(name, document, lookup, reading).read(),
  );
  const listed = (lookup('COMPOSE_PROFILES') ?? '').split(',').map((profile) => profile.trim());
  const activeProfiles = profiles.length > 0 ? profiles : listed.filter((profile) => profile !== '');
  checkReferences({ services, document, activeProfiles }, reading);
  noteBadLines([...variables.badLines, ...reader.badLines], reading);
  return {
    project,
    isNamedByUser: Boolean(options.projectName || env['COMPOSE_PROJECT_NAME']),
    formerProject: named || reader.includedName === undefined ? undefined : normalProjectName(reader.includedName),
    path: resolve(paths[0] ?? ''),
    folder,
    services,
    allServices: services,
    activeProfiles,
    document,
    problems: reading.problems,
  };
}

/** The last `name` of the files; empty when they have none. */
function nameIn(layers: readonly Layer[], lookup: Lookup, reading: Reading): string {
  const layer = layers.findLast(({ content: { name } }) => typeof name === 'string' && name !== '');
  if (layer === undefined) return '';
  return withoutOddCharacters(new Interpolation(lookup, layer.path, reading).of(String(layer.content['name'])));
}
