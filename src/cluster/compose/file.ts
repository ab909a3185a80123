import { dirname, join, resolve } from 'node:path';
import type { FileSystem } from '../../base/system/file-system.ts';
import { ClusterError } from '../layout.ts';
import { readDocument } from './document/document.ts';
import { readEnvFile } from './document/env-file.ts';
import type { Environment } from './document/interpolation.ts';
import { type Mount, mountOf } from './document/mounts.ts';
import { isMap, itemsOf, variablesOf } from './document/yaml-values.ts';
import { splitWords } from './shell/shell.ts';

/** A port that a service publishes on this machine. */
export interface PublishedPort {
  /** The port on this machine; 0 when Docker would choose it. */
  readonly host: number;
  readonly container: number;
}

/** The parts of a service that matter for running a broker. */
export interface ComposeService {
  readonly name: string;
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly ports: readonly PublishedPort[];
  /** True when the service uses this machine's network (`network_mode: host`). Its listeners then need no published ports. */
  readonly isOnHostNetwork: boolean;
  /** The host names of the service inside the compose network; the service name is the first. */
  readonly hostNames: readonly string[];
  readonly mounts: readonly Mount[];
  /** The service runs only when one of these profiles is active; without profiles it always runs. */
  readonly profiles: readonly string[];
  /** The words of `entrypoint` and `command`; empty when the image decides. */
  readonly command: readonly string[];
  /** The services that start before this one. */
  readonly dependsOn: readonly string[];
  /** True when the file asks for no container (`scale: 0`). */
  readonly isScaledToNone: boolean;
}

export interface ComposeFile {
  /** The project's name, by Docker's rules. */
  readonly project: string;
  /** True when the user gave the name (-p, COMPOSE_PROJECT_NAME). The name then means the same project in every folder. */
  readonly isNamedByUser: boolean;
  /** The path of the first file. */
  readonly path: string;
  /** The project's folder. */
  readonly folder: string;
  readonly services: readonly ComposeService[];
  /** The host names of all services, also of those that a command does not select. */
  readonly hostNames: readonly string[];
  readonly activeProfiles: readonly string[];
  /** The content of all files merged, with the variables replaced. */
  readonly document: Readonly<Record<string, unknown>>;
}

/** Command line options for a project. */
export interface ProjectOptions {
  readonly projectName?: string | undefined;
  /** The default is the first file's folder. */
  readonly projectDirectory?: string | undefined;
  readonly profiles?: readonly string[];
  /** The default is `.env` in the project's folder. */
  readonly envFiles?: readonly string[];
}

/** Converts a text to a valid project name: lower-case letters, digits, `-` and `_`, starting with a letter or a digit. */
export function normalProjectName(name: string): string {
  return (
    name
      .toLowerCase()
      .replaceAll(/[^a-z0-9_-]/g, '')
      .replace(/^[_-]+/, '') || 'compose'
  );
}

/**
 * Reads compose files; later files override earlier ones. Relative paths start at the first file's folder. Throws ClusterError
 * with the file and the wrong place.
 */
export function readComposeFile(
  paths: readonly string[],
  fileSystem: FileSystem,
  env: Environment,
  options: ProjectOptions = {},
): ComposeFile {
  const folder = options.projectDirectory ?? dirname(resolve(paths[0] ?? ''));
  const where = paths.join(', ');
  const missing = options.envFiles?.find((path) => !fileSystem.exists(path));
  if (missing !== undefined) throw new ClusterError(`there is no file ${missing} with variables (--env-file)`);
  const variables = { ...readEnvFiles(options.envFiles ?? [join(folder, '.env')], fileSystem, env), ...env };
  const document = readDocument(paths, folder, fileSystem, variables);
  if (!isMap(document['services'])) throw new ClusterError(`${where} has no services`);
  const services = Object.entries(document['services']).map(([name, value]) => {
    if (!isMap(value)) throw new ClusterError(`${where}: service ${name} must be a map`);
    const environment = environmentOf(value, variables, fileSystem);
    const mounts = itemsOf(value['volumes']).map((volume) => mountOf(volume, document['volumes']));
    return { ...readService(name, value, environment, `${where}: service ${name}`), mounts };
  });
  const byUser = options.projectName || env['COMPOSE_PROJECT_NAME'] || undefined;
  const byFile = variables['COMPOSE_PROJECT_NAME'] || document['name'];
  const project = byUser ?? (typeof byFile === 'string' ? byFile : (folder.split(/[\\/]/).at(-1) ?? ''));
  const named = (variables['COMPOSE_PROFILES'] ?? '').split(',').filter((profile) => profile !== '');
  return {
    project: normalProjectName(project),
    isNamedByUser: byUser !== undefined,
    path: resolve(paths[0] ?? ''),
    folder,
    services,
    hostNames: [...new Set(services.flatMap(({ hostNames }) => hostNames))],
    activeProfiles: [...(options.profiles ?? []), ...named],
    document,
  };
}

function readEnvFiles(paths: readonly string[], fileSystem: FileSystem, env: Environment): Record<string, string> {
  const found: Record<string, string> = {};
  for (const path of paths) Object.assign(found, readEnvFile(path, fileSystem, { ...found, ...env }));
  return found;
}

function readService(
  name: string,
  value: Record<string, unknown>,
  environment: Readonly<Record<string, string>>,
  where: string,
): Omit<ComposeService, 'mounts'> {
  const ports = itemsOf(value['ports']).flatMap((port) => readPort(port, where));
  const deploy = isMap(value['deploy']) ? value['deploy'] : {};
  return {
    name,
    image: typeof value['image'] === 'string' ? value['image'] : '',
    environment,
    // Ports are listed once, because an override file often repeats the ports of the first file.
    ports: [...new Map(ports.map((port) => [`${port.host}:${port.container}`, port])).values()],
    isOnHostNetwork: value['network_mode'] === 'host',
    hostNames: hostNamesOf(name, value),
    profiles: itemsOf(value['profiles']).map(String),
    command: [...wordsOf(value['entrypoint']), ...wordsOf(value['command'])],
    dependsOn: isMap(value['depends_on']) ? Object.keys(value['depends_on']) : itemsOf(value['depends_on']).map(String),
    isScaledToNone: Number(value['scale'] ?? deploy['replicas'] ?? 1) === 0,
  };
}

function hostNamesOf(name: string, service: Record<string, unknown>): string[] {
  const networks = isMap(service['networks']) ? Object.values(service['networks']) : [];
  const aliases = networks.flatMap((network) => (isMap(network) ? itemsOf(network['aliases']) : []));
  const names = [name, service['container_name'], service['hostname'], ...aliases];
  return [...new Set(names.flatMap((hostName) => (typeof hostName === 'string' ? [hostName] : [])))];
}

/** Splits a command text into words as a shell does; a command may also be a list of words already. */
function wordsOf(command: unknown): readonly string[] {
  return Array.isArray(command) ? command.map(String) : typeof command === 'string' ? splitWords(command) : [];
}

/** Reads a service's `env_file`s, then its own variables. One without a value gets the launcher's value. */
function environmentOf(
  service: Record<string, unknown>,
  variables: Environment,
  fileSystem: FileSystem,
): Record<string, string> {
  const environment: Record<string, string> = {};
  for (const file of itemsOf(service['env_file'])) {
    const path = String(isMap(file) ? file['path'] : file);
    Object.assign(environment, readEnvFile(path, fileSystem, { ...environment, ...variables }));
  }
  for (const [name, own] of Object.entries(variablesOf(service['environment']))) {
    const value = own ?? variables[name];
    if (value === undefined) delete environment[name];
    else environment[name] = value;
  }
  return environment;
}

/** Reads `9092:9092`, `127.0.0.1:9092:9092/tcp`, `9092`, ranges, or a map with target and published. */
function readPort(port: unknown, where: string): PublishedPort[] {
  if (isMap(port)) {
    if (port['protocol'] === 'udp') return [];
    const [host = 0] = range(String(port['published'] ?? 0), where);
    return [{ host, container: Number(port['target']) }];
  }
  if (String(port).endsWith('/udp')) return [];
  const text = String(port).replace(/\/tcp$/, '');
  const parts = text.split(':');
  const container = range(parts.at(-1) ?? '', where);
  const published = parts.length > 1 ? parts.at(-2) : '';
  const host = published === undefined || published === '' ? container.map(() => 0) : range(published, where);
  // A single container port may have several host ports; Docker takes a free one of them.
  if (host.length !== container.length && container.length > 1)
    throw new ClusterError(`${where}: ports ${text} has ranges of different lengths`);
  return container.map((target, i) => ({ host: host[i] ?? 0, container: target }));
}

function range(text: string, where: string): number[] {
  const match = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text);
  if (match === null) throw new ClusterError(`${where}: ${JSON.stringify(text)} is not a port`);
  const from = Number(match[1]);
  const to = Number(match[2] ?? match[1]);
  return Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => from + i);
}
