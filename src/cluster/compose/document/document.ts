import { dirname, resolve } from 'node:path';
import { type Document, isScalar, parseDocument, stringify, visit } from 'yaml';
import type { FileSystem } from '../../../base/system/file-system.ts';
import { homeFolder } from '../../../base/system/user-folders.ts';
import { ClusterError } from '../../layout.ts';
import { readEnvFile } from './env-file.ts';
import { type Environment, interpolate } from './interpolation.ts';
import { mountOf, withAbsoluteSource } from './mounts.ts';
import { isMap, itemsOf, variablesOf } from './yaml-values.ts';

type Path = readonly string[];
type YamlMap = Record<string, unknown>;

/** The content of one file, and the places where it removes (`!reset`) or replaces (`!override`) content of earlier files. */
interface Layer {
  readonly content: YamlMap;
  readonly resets: readonly Path[];
  readonly overrides: readonly Path[];
}

/** The context in which a file is read. Its relative paths start at `folder`. */
interface Source {
  readonly folder: string;
  readonly fileSystem: FileSystem;
  readonly variables: Environment;
  /** The files that are being read now. A file that includes itself is found with this list. */
  readonly parents: readonly string[];
}

/**
 * Reads compose files, replaces their variables, and merges them as `docker compose` does. `extends` and `include` are
 * resolved, and paths to files become absolute. Throws ClusterError with the name of the missing or wrong file.
 */
export function readDocument(
  paths: readonly string[],
  folder: string,
  fileSystem: FileSystem,
  variables: Environment,
): YamlMap {
  return readLayers(paths, { folder, fileSystem, variables, parents: [] });
}

/** Writes a document as YAML, like `docker compose config`. */
export function documentText(document: Readonly<YamlMap>): string {
  return stringify(document, { aliasDuplicateObjects: false });
}

function readLayers(paths: readonly string[], source: Source): YamlMap {
  return paths.reduce<YamlMap>((below, path) => {
    const { content, resets, overrides } = readLayer(path, source);
    for (const at of [...resets, ...overrides]) removeAt(below, at);
    for (const at of resets) removeAt(content, at);
    return mergeMaps(below, content, []);
  }, {});
}

function readLayer(path: string, source: Source): Layer {
  const { fileSystem, variables, parents } = source;
  if (parents.includes(path)) throw new ClusterError(`${path} includes or extends itself`);
  if (!fileSystem.exists(path)) throw new ClusterError(`there is no file ${path}`);
  const document = parseDocument(fileSystem.readFile(path).toString(), { merge: true });
  const read = interpolate(contentOf(document, path), variables, path) ?? {};
  if (!isMap(read)) throw new ClusterError(`${path} has no services`);
  const inner = { ...source, parents: [...parents, path] };
  const services = isMap(read['services']) ? read['services'] : undefined;
  const extended =
    services && Object.keys(services).map((name) => [name, extendedService(name, services, path, inner)]);
  const own: YamlMap = extended === undefined ? read : { ...read, services: Object.fromEntries(extended) };
  const content = mergeMaps(includedBy(own, path, inner), own, []);
  return { content, resets: taggedIn(document, '!reset'), overrides: taggedIn(document, '!override') };
}

function contentOf(document: Document.Parsed, path: string): unknown {
  try {
    const [error] = document.errors;
    if (error !== undefined) throw error;
    // A missing anchor is reported only here. There is no limit on aliases, because large files use an anchor a hundred times
    // and more.
    return document.toJS({ maxAliasCount: -1 });
  } catch (error) {
    throw new ClusterError(`${path} is not valid YAML: ${(error as Error).message}`, { cause: error });
  }
}

/** Merges the files that a file includes. Each of them uses the `.env` of its own folder. */
function includedBy(content: YamlMap, path: string, source: Source): YamlMap {
  return itemsOf(content['include']).reduce<YamlMap>((below, item) => {
    const include = isMap(item) ? item : { path: item };
    const paths = itemsOf(include['path']).map((includedPath) => resolve(dirname(path), String(includedPath)));
    const folder = resolve(dirname(path), String(include['project_directory'] ?? dirname(paths[0] ?? path)));
    const envFiles = itemsOf(include['env_file'] ?? resolve(folder, '.env'));
    const variables = { ...source.variables };
    for (const file of envFiles) {
      const found = readEnvFile(resolve(dirname(path), String(file)), source.fileSystem, source.variables);
      Object.assign(variables, found, source.variables);
    }
    return mergeMaps(below, readLayers(paths, { ...source, folder, variables }), []);
  }, {});
}

/** Merges a service over the service that it `extends`. */
function extendedService(
  name: string,
  services: YamlMap,
  path: string,
  source: Source,
  seen: readonly string[] = [],
): unknown {
  const service = services[name];
  if (!isMap(service)) return service;
  const { extends: base, ...own } = withAbsolutePaths(service, source);
  if (base === undefined || base === null) return own;
  if (seen.includes(name)) throw new ClusterError(`${path}: service ${name} extends itself`);
  const baseName = String(isMap(base) ? base['service'] : base);
  const file = isMap(base) && typeof base['file'] === 'string' ? resolve(source.folder, base['file']) : undefined;
  const from =
    file === undefined
      ? extendedService(baseName, services, path, source, [...seen, name])
      : servicesOf(readLayer(file, { ...source, folder: dirname(file) }).content)[baseName];
  if (!isMap(from)) throw new ClusterError(`${path}: service ${name} extends ${baseName}, which is not there`);
  return mergeMaps(from, own, ['services', name]);
}

function servicesOf(content: YamlMap): YamlMap {
  return isMap(content['services']) ? content['services'] : {};
}

function withAbsolutePaths(service: YamlMap, { folder, variables }: Source): YamlMap {
  const { env_file: files, volumes } = service;
  const absolute = (file: unknown): unknown =>
    isMap(file) ? { ...file, path: resolve(folder, String(file['path'])) } : resolve(folder, String(file));
  const mounted = (volume: unknown): unknown => withAbsoluteSource(volume, folder, homeFolder(variables));
  return {
    ...service,
    ...(files === undefined || files === null ? {} : { env_file: itemsOf(files).map(absolute) }),
    ...(Array.isArray(volumes) ? { volumes: volumes.map(mounted) } : {}),
  };
}

function taggedIn(document: Document.Parsed, tag: string): Path[] {
  const found: Path[] = [];
  visit(document, {
    Pair(_key, { key, value }, ancestors) {
      const node = value as { tag?: string } | null;
      if (node?.tag !== tag) return;
      const keys = ancestors.flatMap((ancestor) => ('key' in ancestor ? [ancestor.key] : []));
      found.push([...keys, key].map((scalar) => String(isScalar(scalar) ? scalar.value : scalar)));
    },
  });
  return found;
}

function removeAt(map: YamlMap, [key = '', ...rest]: Path): void {
  const inner = map[key];
  if (rest.length === 0) delete map[key];
  else if (isMap(inner)) removeAt(inner, rest);
}

function mergeMaps(below: YamlMap, above: YamlMap, path: Path): YamlMap {
  const merged = { ...below };
  for (const [key, value] of Object.entries(above)) merged[key] = merge(below[key], value, [...path, key]);
  return merged;
}

/** The service keys that `docker compose` merges in their own way. */
const SERVICE_KEYS: Readonly<Record<string, (below: unknown, above: unknown) => unknown>> = {
  command: (_below, above) => above,
  entrypoint: (_below, above) => above,
  environment: (below, above) => ({ ...variablesOf(below), ...variablesOf(above) }),
  env_file: (below, above) => [...itemsOf(below), ...itemsOf(above)],
  volumes: (below, above) => [
    ...new Map([...itemsOf(below), ...itemsOf(above)].map((volume) => [mountOf(volume).target, volume])).values(),
  ],
};

function merge(below: unknown, above: unknown, path: Path): unknown {
  if (below === undefined || below === null) return above;
  // A key without a value changes nothing.
  if (above === undefined || above === null) return below;
  const [section, , key = ''] = path;
  const special = section === 'services' && path.length === 3 ? SERVICE_KEYS[key] : undefined;
  if (special !== undefined) return special(below, above);
  if (isMap(below) && isMap(above)) return mergeMaps(below, above, path);
  if (Array.isArray(below) && Array.isArray(above)) return [...below, ...above];
  return above;
}
