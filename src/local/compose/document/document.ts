import { dirname, isAbsolute, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { MAX_DEPTH } from '../../../common/base/text/tree.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { checkLayer, isVersion1Format } from './checks.ts';
import type { BadLine } from './env-file.ts';
import { Interpolation, type VariableLookup } from './interpolation.ts';
import { mergeInto, removeAt, removeRepeatedItems } from './merge.ts';
import { withAbsoluteSource } from './mounts.ts';
import { nestingError, type ParseContext } from './parse-context.ts';
import { dotEnvIn, withEnvFiles } from './variables.ts';
import { type KeyPath, type Layer, readLayers } from './yaml-file.ts';
import { isMap, itemsOf, mapOf, newMap, textOf, variablesOf, type YamlMap } from './yaml-values.ts';

/** The scope in which a file is read. Its relative paths start at `directory`. */
export interface FileScope {
  readonly directory: string;
  readonly home: string | undefined;
  readonly lookup: VariableLookup;
  /** The files that are being read now. A file that includes itself is found with this list. */
  readonly parents: readonly string[];
}

/** The services of one layer (a YAML document of a compose file), with variables replaced and absolute paths. */
interface Services {
  readonly path: string;
  readonly scope: FileScope;
  readonly byName: YamlMap;
  /** The key paths of `!reset` and `!override` within each service. */
  readonly replaced: ReadonlyMap<string, readonly KeyPath[]>;
}

/** The sections that a file takes over from the files that it includes. */
const SECTIONS = ['services', 'volumes', 'networks', 'secrets', 'configs', 'models'];

/** Writes a document as YAML, like `docker compose config`. */
export function documentText(document: Readonly<YamlMap>): string {
  // Under YAML 1.1, strings such as 1_000 and 2001-12-14 are quoted.
  return stringify(document, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
}

/** Merges compose files as `docker compose` does: variables, `extends` and `include` are resolved, and paths become absolute. */
export class DocumentReader {
  /** The lines that Docker rejects in the env files of included projects. */
  readonly badLines: BadLine[] = [];
  /** The last `name` of an included file. It does not name the project. */
  includedName: string | undefined;
  readonly #context: ParseContext;
  readonly #extendedFiles = new Map<VariableLookup, Map<string, Services>>();

  constructor(context: ParseContext) {
    this.#context = context;
  }

  /** Throws ClusterError with the name of the missing or wrong file. */
  read(layers: readonly Layer[], scope: FileScope): YamlMap {
    const document = newMap();
    for (const layer of layers) {
      const { path } = layer;
      const { content: layerContent, replaced } = this.#prepareLayer(layer, scope);
      const included = this.#readIncludes(layerContent['include'], path, scope);
      for (const keyPath of replaced) for (const base of [document, included]) this.#remove(base, keyPath, path);
      const content = mergeInto(included, layerContent);
      const services = this.#servicesOf({ ...layer, content, replaced }, scope);
      for (const name in services.byName) this.#extend(name, services, []);
      checkLayer({ ...layer, content }, this.#context);
      delete content['include'];
      mergeInto(document, content);
    }
    for (const service of Object.values(mapOf(document['services']))) if (isMap(service)) removeRepeatedItems(service);
    return document;
  }

  #remove(map: YamlMap, keyPath: KeyPath, path: string, displayPath = keyPath): void {
    if (removeAt(map, keyPath)) return;
    const message = `${path}: the tag at ${displayPath.join('.')} removes nothing, as in Docker, because the value below it is a list`;
    this.#context.report({ message });
  }

  /** Replaces the variables of a layer, and makes its paths absolute. */
  #prepareLayer(layer: Layer, scope: FileScope): Pick<Layer, 'content' | 'replaced'> {
    let content = mapOf(new Interpolation(scope.lookup, layer.path, this.#context).interpolateValue(layer.content));
    let { replaced } = layer;
    if (isVersion1Format(content)) {
      this.#context.report({
        message: `${layer.path} uses the version 1 format, which Docker rejects; add "services:"`,
      });
      for (const service of Object.values(content).filter(isMap)) {
        if ('net' in service) service['network_mode'] = service['net'];
        delete service['net'];
      }
      content = newMap([['services', content]]);
      replaced = replaced.map((keyPath) => ['services', ...keyPath]);
    }
    for (const service of Object.values(mapOf(content['services']))) if (isMap(service)) resolvePaths(service, scope);
    for (const file of ['secrets', 'configs'].flatMap((key) => Object.values(mapOf(content[key])).filter(isMap)))
      if (typeof file['file'] === 'string') file['file'] = absolute(file['file'], scope);
    return { content, replaced };
  }

  #servicesOf({ path, content, replaced: taggedPaths }: Layer, scope: FileScope): Services {
    const replaced = new Map<string, KeyPath[]>();
    for (const [section, name = '', ...rest] of taggedPaths) {
      if (section !== 'services' || rest.length === 0) continue;
      getOrInsert(replaced, name, () => []).push(rest);
    }
    return { path, scope, byName: mapOf(content['services']), replaced };
  }

  /** Merges the projects that a file includes. Each of them also has the `.env` of its own directory. */
  #readIncludes(includes: unknown, path: string, scope: FileScope): YamlMap {
    const parents = [...scope.parents, path];
    const all = newMap();
    for (const item of itemsOf(includes)) {
      const include = isMap(item) ? item : { path: item };
      const pathsOf = (value: unknown) => itemsOf(value).map((entry) => resolve(scope.directory, textOf(entry)));
      const paths = pathsOf(include['path']);
      const cycle = paths.find((entry) => parents.includes(entry));
      if (cycle !== undefined) throw new ClusterError(`${cycle} includes or extends itself`);
      if (parents.length > MAX_DEPTH) throw nestingError(path, 'include is');
      const [directory = dirname(paths[0] ?? path)] = pathsOf(include['project_directory']);
      const explicitEnvFiles = pathsOf(include['env_file']);
      const envFiles = explicitEnvFiles.length > 0 ? explicitEnvFiles : dotEnvIn(directory, this.#context);
      const { lookup, badLines } = withEnvFiles({ lookup: scope.lookup, badLines: [] }, envFiles, this.#context);
      for (const line of badLines) this.badLines.push(line);
      for (const entry of paths) this.#context.countIncludedFile(entry);
      const layers = paths.flatMap((entry) => readLayers(entry, this.#context));
      const project = this.read(layers, { ...scope, directory, lookup, parents });
      resolveBareVariables(project, lookup, this.#context);
      if (typeof project['name'] === 'string') this.includedName = project['name'];
      // The first project that has a service wins.
      for (const section of SECTIONS.filter((key) => isMap(project[key]))) {
        const [known, added] = [mapOf(all[section]), mapOf(project[section])];
        all[section] = known;
        for (const name in added) {
          const earlier = newMap(name in known ? [[name, known[name]]] : []);
          known[name] = mergeInto(newMap([[name, added[name]]]), earlier, [section])[name];
        }
      }
    }
    return all;
  }

  /** Replaces a service by its merge over the service that it `extends`, and returns it. */
  #extend(name: string, services: Services, chain: readonly string[]): unknown {
    const { path, scope, byName } = services;
    const service = byName[name];
    if (!isMap(service) || !('extends' in service)) return service;
    const serviceRef = `${name} in ${path}`;
    if (chain.includes(serviceRef)) throw new ClusterError(`${path}: service ${name} extends itself`);
    if (chain.length > MAX_DEPTH) throw nestingError(path, 'extends is');
    const { service: base, file } = isMap(service['extends']) ? service['extends'] : { service: service['extends'] };
    const baseName = textOf(base);
    const baseServices = textOf(file) === '' ? services : this.#extendedFile(absolute(textOf(file), scope), scope);
    const from = service['extends'] === null ? newMap() : this.#extend(baseName, baseServices, [...chain, serviceRef]);
    if (!isMap(from)) throw new ClusterError(`${path}: service ${name} extends ${baseName}, which does not exist`);
    const merged = mapOf(this.#copyOf(from, path));
    for (const keyPath of services.replaced.get(name) ?? [])
      this.#remove(merged, keyPath, path, ['services', name, ...keyPath]);
    delete service['extends'];
    byName[name] = mergeInto(merged, service, ['services', name]);
    removeRepeatedItems(merged);
    return merged;
  }

  /** Reads only the services of a file. The checks see them after the merge. */
  #extendedFile(path: string, outer: FileScope): Services {
    const files = this.#extendedFiles.get(outer.lookup) ?? new Map<string, Services>();
    this.#extendedFiles.set(outer.lookup, files);
    const known = files.get(path);
    if (known !== undefined) return known;
    this.#context.countIncludedFile(path);
    const scope = { ...outer, directory: dirname(path) };
    const content = newMap();
    let replaced: readonly KeyPath[] = [];
    for (const layer of readLayers(path, this.#context)) {
      const prepared = this.#prepareLayer(layer, scope);
      ({ replaced } = prepared);
      for (const keyPath of replaced) this.#remove(content, keyPath, path);
      mergeInto(content, prepared.content);
    }
    const services = this.#servicesOf({ path, content, replaced, anchored: new Set() }, scope);
    files.set(path, services);
    return services;
  }

  #copyOf(value: unknown, path: string): unknown {
    this.#context.countValues(1, path);
    if (typeof value === 'string') this.#context.countCharacters(value.length, path);
    if (Array.isArray(value)) return value.map((item) => this.#copyOf(item, path));
    return isMap(value) ? newMap(Object.entries(value).map(([key, item]) => [key, this.#copyOf(item, path)])) : value;
  }
}

function absolute(path: string, { directory, home }: FileScope): string {
  if (path.startsWith('~') && home !== undefined) return join(home, path.slice(1));
  return isAbsolute(path) ? path : resolve(directory, path);
}

function resolvePaths(service: YamlMap, scope: FileScope): void {
  const { env_file: files, volumes } = service;
  if (files !== undefined && files !== null) {
    service['env_file'] = itemsOf(files).map((file) => {
      if (isMap(file) && typeof file['path'] === 'string') file['path'] = absolute(file['path'], scope);
      return typeof file === 'string' ? absolute(file, scope) : file;
    });
  }
  if (volumes !== undefined && volumes !== null) {
    const resolved = (volume: unknown): unknown => withAbsoluteSource(volume, scope.directory, scope.home);
    service['volumes'] = Array.isArray(volumes) ? volumes.map(resolved) : resolved(volumes);
  }
}

/** Gives an included project the values of its own variables where it names a variable without a value. */
function resolveBareVariables(project: YamlMap, lookup: VariableLookup, context: ParseContext): void {
  const variable = (name: string): string | undefined => {
    context.usedVariables.add(name);
    context.countCharacters(lookup(name)?.length ?? 0, name);
    return lookup(name);
  };
  for (const service of Object.values(mapOf(project['services'])).filter(isMap)) {
    // Docker does this only for lists.
    if (!Array.isArray(service['environment'])) continue;
    service['environment'] = Object.entries(variablesOf(service['environment'])).map(([name, explicit]) => {
      const value = explicit ?? variable(name);
      return value === undefined ? name : `${name}=${value}`;
    });
  }
}
