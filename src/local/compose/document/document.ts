import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { stringify } from 'yaml';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { MAX_DEPTH } from '../../../common/base/text/tree.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { checkBindSources, checkLayer, checkPartlyMerged, checkShortForms, isVersion1Format } from './checks.ts';
import type { BadLine } from './env-file.ts';
import { Interpolation, type VariableLookup } from './interpolation.ts';
import {
  addDefaultTargets,
  mergeInto,
  normalizeLists,
  removeAt,
  removeRepeatedItems,
  restoreShortForms,
} from './merge.ts';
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
  /** The directory of the project that includes or extends the file. */
  readonly outerDirectory?: string;
}

/** The services of one layer (a YAML document of a compose file), with variables replaced. */
interface Services {
  readonly path: string;
  readonly scope: FileScope;
  /** The directory of the project into which the services are merged. */
  readonly projectDirectory: string;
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
      const services = this.#servicesOf({ ...layer, content, replaced }, scope, scope.directory);
      const extending = Object.keys(services.byName).filter((name) => 'extends' in mapOf(services.byName[name]));
      for (const name of extending) this.#extend(name, services, []);
      checkLayer({ ...layer, content: withoutReplacedItems(content, extending) }, this.#context);
      delete content['include'];
      const changed = this.#mergeLayer(document, content, path);
      const isComplete = layer === layers.at(-1) && scope.outerDirectory === undefined;
      if (!isComplete) checkPartlyMerged(changed, path, this.#context);
    }
    const paths = [...new Set(layers.map(({ path }) => path))];
    checkBindSources(mapOf(document['services']), paths.join(', '), this.#context);
    for (const service of servicesIn(document)) resolvePaths(service, scope);
    return document;
  }

  /** Returns the part of the document that the layer has changed. */
  #mergeLayer(document: YamlMap, content: YamlMap, path: string): YamlMap {
    const changedPart = (): YamlMap => {
      const entriesOf = (section: string) => {
        const merged = mapOf(document[section]);
        const names = Object.keys(mapOf(content[section])).filter((name) => name in merged);
        return newMap(names.map((name) => [name, merged[name]]));
      };
      return newMap(SECTIONS.map((section) => [section, entriesOf(section)]));
    };
    // Each layer goes through the services that it changes again.
    this.#context.countValues(sizeOf(servicesIn(changedPart())), path);
    mergeInto(document, content);
    const changed = changedPart();
    for (const service of servicesIn(changed)) normalizeLists(service);
    return changed;
  }

  #remove(map: YamlMap, keyPath: KeyPath, path: string, displayPath = keyPath): void {
    if (removeAt(map, keyPath)) return;
    const message = `${path}: the tag at ${displayPath.join('.')} removes nothing, as in Docker, because the value below it is a list`;
    this.#context.report({ message });
  }

  /** Replaces the variables of a layer, and makes the paths of its secrets and configs absolute. */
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
    checkShortForms(mapOf(content['services']), layer.path, this.#context);
    for (const service of servicesIn(content))
      if (itemsOf(service['env_file']).length > 0) service['env_file'] = itemsOf(service['env_file']);
    for (const file of ['secrets', 'configs'].flatMap((key) => Object.values(mapOf(content[key])).filter(isMap)))
      if (typeof file['file'] === 'string') file['file'] = absolute(file['file'], scope);
    return { content, replaced };
  }

  #servicesOf({ path, content, replaced: taggedPaths }: Layer, scope: FileScope, projectDirectory: string): Services {
    const replaced = new Map<string, KeyPath[]>();
    for (const [section, name = '', ...rest] of taggedPaths) {
      if (section !== 'services' || rest.length === 0) continue;
      getOrInsert(replaced, name, () => []).push(rest);
    }
    return { path, scope, projectDirectory, byName: mapOf(content['services']), replaced };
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
      const project = this.read(layers, { ...scope, directory, lookup, parents, outerDirectory: scope.directory });
      for (const service of servicesIn(project)) {
        normalizeLists(service);
        addDefaultTargets(service);
      }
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
    const baseServices = textOf(file) === '' ? services : this.#extendedFile(absolute(textOf(file), scope), services);
    const from = service['extends'] === null ? newMap() : this.#extend(baseName, baseServices, [...chain, serviceRef]);
    if (!isMap(from)) throw new ClusterError(`${path}: service ${name} extends ${baseName}, which does not exist`);
    const merged = mapOf(this.#copyOf(from, path));
    for (const keyPath of services.replaced.get(name) ?? [])
      this.#remove(merged, keyPath, path, ['services', name, ...keyPath]);
    delete service['extends'];
    byName[name] = mergeInto(merged, service, ['services', name]);
    return merged;
  }

  /** Reads only the services of a file. The checks see them after the merge. */
  #extendedFile(path: string, { scope: outer, projectDirectory }: Services): Services {
    const files = this.#extendedFiles.get(outer.lookup) ?? new Map<string, Services>();
    this.#extendedFiles.set(outer.lookup, files);
    const key = JSON.stringify([path, projectDirectory]);
    const known = files.get(key);
    if (known !== undefined) return known;
    this.#context.countIncludedFile(path);
    const scope = { ...outer, directory: dirname(path), outerDirectory: projectDirectory };
    const content = newMap();
    let replaced: readonly KeyPath[] = [];
    for (const layer of readLayers(path, this.#context)) {
      const prepared = this.#prepareLayer(layer, scope);
      ({ replaced } = prepared);
      for (const keyPath of replaced) this.#remove(content, keyPath, path);
      this.#mergeLayer(content, prepared.content, path);
    }
    checkBindSources(mapOf(content['services']), path, this.#context);
    for (const service of servicesIn(content)) {
      resolvePaths(service, scope);
      normalizeLists(service);
    }
    const services = this.#servicesOf({ path, content, replaced, anchored: new Set() }, scope, projectDirectory);
    files.set(key, services);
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

function servicesIn(document: YamlMap): YamlMap[] {
  return Object.values(mapOf(document['services'])).filter(isMap);
}

/** A copy for the checks, in which the named services lack the items that they inherit and replace. */
function withoutReplacedItems(content: YamlMap, names: readonly string[]): YamlMap {
  if (names.length === 0) return content;
  const services = newMap(Object.entries(mapOf(content['services'])));
  for (const name of names) {
    const service = newMap(Object.entries(mapOf(services[name])));
    removeRepeatedItems(service);
    services[name] = service;
  }
  return newMap([...Object.entries(content), ['services', services]]);
}

function sizeOf(value: unknown): number {
  const children = typeof value === 'object' && value !== null ? Object.values(value) : [];
  return children.reduce<number>((sum, child) => sum + 1 + sizeOf(child), 0);
}

/** Runs after the merge, because Docker compares paths as they are written. An `env_file` stays relative for an outer merge. */
function resolvePaths(service: YamlMap, scope: FileScope): void {
  const { outerDirectory } = scope;
  const envFilePath = (path: string): string => {
    const resolved = absolute(path, scope);
    if (outerDirectory === undefined || isAbsolute(path) || path.startsWith('~')) return resolved;
    return relative(outerDirectory, resolved).replace(/^~/, './~');
  };
  restoreShortForms(service);
  const { env_file: files, volumes } = service;
  if (files !== undefined && files !== null) {
    service['env_file'] = itemsOf(files).map((file) => {
      if (isMap(file) && typeof file['path'] === 'string') return { ...file, path: envFilePath(file['path']) };
      return typeof file === 'string' ? envFilePath(file) : file;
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
  for (const service of servicesIn(project)) {
    // Docker does this only for lists.
    if (!Array.isArray(service['environment'])) continue;
    service['environment'] = Object.entries(variablesOf(service['environment'])).map(([name, explicit]) => {
      const value = explicit ?? variable(name);
      return value === undefined ? name : `${name}=${value}`;
    });
  }
}
