import { dirname, isAbsolute, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { getOrInsert } from '../../../base/get-or-insert.ts';
import { MAX_DEPTH } from '../../../base/text/tree.ts';
import { ClusterError } from '../../layout.ts';
import { checkLayer, isFirstFormat } from './checks.ts';
import type { BadLine } from './env-file.ts';
import { Interpolation, type Lookup } from './interpolation.ts';
import { mergeInto, removeAt, removeRepeatedItems } from './merge.ts';
import { withAbsoluteSource } from './mounts.ts';
import { type Reading, tooDeep } from './reading.ts';
import { dotEnvIn, withEnvFiles } from './variables.ts';
import { type Layer, type Path, readLayers } from './yaml-file.ts';
import { isMap, itemsOf, mapOf, newMap, textOf, variablesOf, type YamlMap } from './yaml-values.ts';

/** The scope in which a file is read. Its relative paths start at `directory`. */
export interface Source {
  readonly folder: string;
  readonly home: string | undefined;
  readonly lookup: Lookup;
  /** The files that are being read now. A file that includes itself is found with this list. */
  readonly parents: readonly string[];
}

/** The services of one layer, with variables replaced and absolute paths. */
interface Services {
  readonly path: string;
  readonly source: Source;
  readonly byName: YamlMap;
  /** The key paths of `!reset` and `!override` within each service. */
  readonly replaced: ReadonlyMap<string, readonly Path[]>;
}

/** The sections that a file takes over from the files that it includes. */
const SECTIONS = ['services', 'volumes', 'networks', 'secrets', 'configs', 'models'];

/** Writes a document as YAML, like `docker compose config`. */
export function documentText(document: Readonly<YamlMap>): string {
  // With the rules of YAML 1.1, texts such as 1_000 and 2001-12-14 get quotes.
  return stringify(document, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
}

/** Merges compose files as `docker compose` does: variables, `extends` and `include` are resolved, and paths become absolute. */
export class DocumentReader {
  /** The lines that Docker rejects in the env files of included projects. */
  readonly badLines: BadLine[] = [];
  /** The last `name` of an included file. It does not name the project. */
  includedName: string | undefined;
  readonly #reading: Reading;
  readonly #extendedFiles = new Map<Lookup, Map<string, Services>>();

  constructor(reading: Reading) {
    this.#reading = reading;
  }

  /** Throws ClusterError with the name of the missing or wrong file. */
  read(layers: readonly Layer[], source: Source): YamlMap {
    const document = newMap();
    for (const layer of layers) {
      const { path } = layer;
      const { content: own, replaced } = this.#prepared(layer, source);
      const included = this.#included(own['include'], path, source);
      for (const at of replaced) for (const below of [document, included]) this.#remove(below, at, path);
      const content = mergeInto(included, own);
      const services = this.#servicesOf({ ...layer, content, replaced }, source);
      for (const name in services.byName) this.#extend(name, services, []);
      checkLayer({ ...layer, content }, this.#reading);
      delete content['include'];
      mergeInto(document, content);
    }
    for (const service of Object.values(mapOf(document['services']))) if (isMap(service)) removeRepeatedItems(service);
    return document;
  }

  #remove(map: YamlMap, at: Path, path: string, place = at): void {
    if (removeAt(map, at)) return;
    const text = `${path}: the tag at ${place.join('.')} removes nothing, as in Docker, because the value below it is a list`;
    this.#reading.note({ text });
  }

  /** Replaces the variables of a layer, and makes its paths absolute. */
  #prepared(layer: Layer, source: Source): Pick<Layer, 'content' | 'replaced'> {
    let content = mapOf(new Interpolation(source.lookup, layer.path, this.#reading).ofValue(layer.content));
    let { replaced } = layer;
    if (isFirstFormat(content)) {
      this.#reading.note({ text: `${layer.path} uses the version 1 format, which Docker rejects; add "services:"` });
      for (const service of Object.values(content).filter(isMap)) {
        if ('net' in service) service['network_mode'] = service['net'];
        delete service['net'];
      }
      content = newMap([['services', content]]);
      replaced = replaced.map((at) => ['services', ...at]);
    }
    for (const service of Object.values(mapOf(content['services']))) if (isMap(service)) resolvePaths(service, source);
    for (const file of ['secrets', 'configs'].flatMap((key) => Object.values(mapOf(content[key])).filter(isMap)))
      if (typeof file['file'] === 'string') file['file'] = absolute(file['file'], source);
    return { content, replaced };
  }

  #servicesOf({ path, content, replaced: places }: Layer, source: Source): Services {
    const replaced = new Map<string, Path[]>();
    for (const [section, name = '', ...rest] of places) {
      if (section !== 'services' || rest.length === 0) continue;
      getOrInsert(replaced, name, () => []).push(rest);
    }
    return { path, source, byName: mapOf(content['services']), replaced };
  }

  /** Merges the projects that a file includes. Each of them also has the `.env` of its own directory. */
  #included(includes: unknown, path: string, source: Source): YamlMap {
    const parents = [...source.parents, path];
    const all = newMap();
    for (const item of itemsOf(includes)) {
      const include = isMap(item) ? item : { path: item };
      const pathsOf = (value: unknown) => itemsOf(value).map((one) => resolve(source.folder, textOf(one)));
      const paths = pathsOf(include['path']);
      const circle = paths.find((one) => parents.includes(one));
      if (circle !== undefined) throw new ClusterError(`${circle} includes or extends itself`);
      if (parents.length > MAX_DEPTH) throw tooDeep(path, 'include is');
      const [folder = dirname(paths[0] ?? path)] = pathsOf(include['project_directory']);
      const named = pathsOf(include['env_file']);
      const envFiles = named.length > 0 ? named : dotEnvIn(folder, this.#reading);
      const { lookup, badLines } = withEnvFiles({ lookup: source.lookup, badLines: [] }, envFiles, this.#reading);
      for (const line of badLines) this.badLines.push(line);
      for (const one of paths) this.#reading.countIncludedFile(one);
      const layers = paths.flatMap((one) => readLayers(one, this.#reading));
      const project = this.read(layers, { ...source, folder, lookup, parents });
      takeVariables(project, lookup, this.#reading);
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
    const { path, source, byName } = services;
    const service = byName[name];
    if (!isMap(service) || !('extends' in service)) return service;
    const link = `${name} in ${path}`;
    if (chain.includes(link)) throw new ClusterError(`${path}: service ${name} extends itself`);
    if (chain.length > MAX_DEPTH) throw tooDeep(path, 'extends is');
    const { service: base, file } = isMap(service['extends']) ? service['extends'] : { service: service['extends'] };
    const baseName = textOf(base);
    const ofBase = textOf(file) === '' ? services : this.#extendedFile(absolute(textOf(file), source), source);
    const from = service['extends'] === null ? newMap() : this.#extend(baseName, ofBase, [...chain, link]);
    if (!isMap(from)) throw new ClusterError(`${path}: service ${name} extends ${baseName}, which does not exist`);
    const merged = mapOf(this.#copyOf(from, path));
    for (const at of services.replaced.get(name) ?? []) this.#remove(merged, at, path, ['services', name, ...at]);
    delete service['extends'];
    byName[name] = mergeInto(merged, service, ['services', name]);
    removeRepeatedItems(merged);
    return merged;
  }

  /** Reads only the services of a file. The checks see them after the merge. */
  #extendedFile(path: string, outer: Source): Services {
    const files = this.#extendedFiles.get(outer.lookup) ?? new Map<string, Services>();
    this.#extendedFiles.set(outer.lookup, files);
    const known = files.get(path);
    if (known !== undefined) return known;
    this.#reading.countIncludedFile(path);
    const source = { ...outer, folder: dirname(path) };
    const content = newMap();
    let replaced: readonly Path[] = [];
    for (const layer of readLayers(path, this.#reading)) {
      const prepared = this.#prepared(layer, source);
      ({ replaced } = prepared);
      for (const at of replaced) this.#remove(content, at, path);
      mergeInto(content, prepared.content);
    }
    const services = this.#servicesOf({ path, content, replaced, anchored: new Set() }, source);
    files.set(path, services);
    return services;
  }

  #copyOf(value: unknown, path: string): unknown {
    this.#reading.countValues(1, path);
    if (typeof value === 'string') this.#reading.countCharacters(value.length, path);
    if (Array.isArray(value)) return value.map((item) => this.#copyOf(item, path));
    return isMap(value) ? newMap(Object.entries(value).map(([key, item]) => [key, this.#copyOf(item, path)])) : value;
  }
}

function absolute(path: string, { folder, home }: Source): string {
  if (path.startsWith('~') && home !== undefined) return join(home, path.slice(1));
  return isAbsolute(path) ? path : resolve(folder, path);
}

function resolvePaths(service: YamlMap, source: Source): void {
  const { env_file: files, volumes } = service;
  if (files !== undefined && files !== null) {
    service['env_file'] = itemsOf(files).map((file) => {
      if (isMap(file) && typeof file['path'] === 'string') file['path'] = absolute(file['path'], source);
      return typeof file === 'string' ? absolute(file, source) : file;
    });
  }
  if (volumes !== undefined && volumes !== null) {
    const resolved = (volume: unknown): unknown => withAbsoluteSource(volume, source.folder, source.home);
    service['volumes'] = Array.isArray(volumes) ? volumes.map(resolved) : resolved(volumes);
  }
}

/** Gives an included project the values of its own variables where it names a variable without a value. */
function takeVariables(project: YamlMap, lookup: Lookup, reading: Reading): void {
  const variable = (name: string): string | undefined => {
    reading.usedVariables.add(name);
    reading.countCharacters(lookup(name)?.length ?? 0, name);
    return lookup(name);
  };
  for (const service of Object.values(mapOf(project['services'])).filter(isMap)) {
    // Docker does this only for lists.
    if (!Array.isArray(service['environment'])) continue;
    service['environment'] = Object.entries(variablesOf(service['environment'])).map(([name, own]) => {
      const value = own ?? variable(name);
      return value === undefined ? name : `${name}=${value}`;
    });
  }
}
