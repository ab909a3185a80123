/** Validates compose files against the schema, and reports what Docker rejects. */
import { similarName } from '../../../base/text/closest.ts';
import { excerpt, type Reading } from './reading.ts';
import { PROJECT, SERVICE, type Shape } from './schema.ts';
import type { Layer, Path } from './yaml-file.ts';
import { isMap, mapOf, type YamlMap } from './yaml-values.ts';

/** The keys of a service that configure a broker, or decide whether it runs. An error in one of them is fatal. */
const DECISIVE =
  /^(?:image|environment|env_file|ports|volumes|volumes_from|command|entrypoint|secrets|configs|extends|profiles|network_mode|scale)$/;
/** The keys within these that do the same. */
const DECISIVE_INSIDE = /^(?:path|required|format|target|published|protocol|source)$/;
/** A key or value that is about variables, secrets or mounts, however it is spelt. */
const NEAR_DECISIVE = /^\["(?:env|var|secret|config|mount|volume)|\.(?:env|properties)\b/i;
const SETTING = /KAFKA_|KARAPACE_|SCHEMA_REGISTRY_|CLUSTER_ID/;

/** True for a file of version 1, which has its services at the top. */
export function isFirstFormat(content: YamlMap): boolean {
  const entries = Object.entries(content);
  const isService = ([key, value]: [string, unknown]): boolean =>
    !PROJECT.keys?.has(key) &&
    !key.startsWith('x-') &&
    Object.keys(mapOf(value)).some((inner) => SERVICE.keys?.has(inner));
  return entries.length > 0 && entries.every(isService);
}

/**
 * Reports unknown keys and wrong types. Empty and missing values are left to {@link checkMerged}, because another file
 * may have them.
 */
export function checkLayer({ path, content, anchored }: Layer, reading: Reading): void {
  new Check(path, reading, anchored, false).value(content, PROJECT, []);
  if (typeof content['version'] === 'string')
    reading.note({ text: `${path}: version is obsolete, and Docker ignores it` });
}

export function checkMerged(document: YamlMap, where: string, reading: Reading): void {
  new Check(where, reading, new Set(), true).value(document, PROJECT, []);
}

function formsOf(shape: Shape): string {
  const text = shape.choices === undefined ? shape.text && 'a string' : `one of ${shape.choices.join(', ')}`;
  const forms = [text, shape.number && 'a number', shape.boolean && 'true or false', shape.items && 'a list'];
  return [...forms, (shape.keys ?? shape.values) && 'a map'].filter((form) => form !== undefined).join(' or ');
}

function fits(value: unknown, shape: Shape): boolean {
  if (typeof value === 'string') return shape.text === true && (shape.choices?.includes(value) ?? true);
  if (Array.isArray(value)) return shape.items !== undefined;
  if (isMap(value)) return shape.keys !== undefined || shape.values !== undefined;
  return (value === null ? shape.null : typeof value === 'number' ? shape.number : shape.boolean) === true;
}

class Check {
  readonly #where: string;
  readonly #reading: Reading;
  readonly #anchored: ReadonlySet<string>;
  readonly #isMerged: boolean;

  constructor(where: string, reading: Reading, anchored: ReadonlySet<string>, isMerged: boolean) {
    this.#where = where;
    this.#reading = reading;
    this.#anchored = anchored;
    this.#isMerged = isMerged;
  }

  value(value: unknown, shape: Shape, path: Path): void {
    if (shape.isOpen) return;
    if (!fits(value, shape)) {
      if ((value === null) === this.#isMerged) this.#wrongType(value, shape, path);
    } else if (typeof value === 'string' && shape.boolean && !shape.number && !/^(?:true|false)$/i.test(value)) {
      if (!this.#isMerged) this.#note(path, `is ${excerpt(value)}; write true or false`, false);
    } else if (Array.isArray(value)) {
      for (const [i, item] of value.entries()) this.value(item, shape.items ?? {}, [...path, `[${i}]`]);
      if (shape.hasUniqueItems && !this.#isMerged && new Set(value).size < value.length)
        this.#note(path, 'has a duplicate item', false);
    } else if (isMap(value)) {
      this.#map(value, shape, path);
    }
  }

  #map(map: YamlMap, { keys, values, required = [] }: Shape, path: Path): void {
    for (const key in map) {
      const shape = keys?.get(key) ?? values;
      if (shape !== undefined) this.value(map[key], shape, [...path, key]);
      else if (!key.startsWith('x-') && !this.#isMerged)
        this.#unknownKey(key, map[key], [...(keys?.keys() ?? [])], path);
      if (this.#isMerged && path.length === 1 && values !== undefined && !/^[\w.-]+$/.test(key)) {
        // The name of a service becomes part of a directory's name.
        this.#note([...path, key], 'has characters other than letters, digits and . _ -', /[/\\\p{C}]/u.test(key));
      }
    }
    for (const key of this.#isMerged ? required : [])
      if (!(key in map)) this.#note(path, `needs the key ${key}`, key !== 'type' && this.#isDecisive(path));
  }

  #wrongType(value: unknown, shape: Shape, path: Path): void {
    // ottla coerces a number to a string, and a single item to a list.
    const isScalar = typeof value !== 'object';
    const isUnderstood =
      value === null ||
      (isScalar && shape.text === true && shape.choices === undefined && path[2] !== 'env_file') ||
      (shape.items !== undefined && shape.values === undefined && fits(value, shape.items) && isScalar);
    const found =
      value === null ? 'is empty' : isScalar ? `is a ${typeof value}` : `is a ${isMap(value) ? 'map' : 'list'}`;
    const hint = path[2] === 'environment' && path[3]?.startsWith('[') ? '; in a list, write NAME=value' : '';
    const why = `${typeof value === 'string' ? `is ${shape.choices ? 'another' : 'a'} string` : found}, but must be ${formsOf(shape)}${hint}`;
    this.#note(path, why, !isUnderstood && this.#isDecisive(path));
  }

  #unknownKey(key: string, value: unknown, known: readonly string[], path: Path): void {
    const meant = similarName(key, known);
    const text = JSON.stringify([key, value]);
    let isGrave: boolean;
    if (path.length === 0) {
      // A block that only defines an anchor is harmless. Any other may be a service or a setting with the wrong
      // indentation.
      isGrave =
        !this.#anchored.has(key) &&
        (meant === 'include' || (typeof value === 'object' && /kafka/i.test(text)) || SETTING.test(key));
    } else if (path.length === 2) {
      isGrave = DECISIVE.test(meant ?? '') || SETTING.test(text) || NEAR_DECISIVE.test(text) || 'image' in mapOf(value);
    } else {
      isGrave = path[0] === 'include' || (this.#isDecisive(path) && DECISIVE_INSIDE.test(meant ?? ''));
    }
    const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
    this.#note(
      path,
      `has the unknown key ${excerpt(key)}${hint}`,
      isGrave && path[0] !== 'volumes' && path[0] !== 'networks',
    );
  }

  #isDecisive([section, , key = 'image']: Path): boolean {
    return section === 'include' || (section === 'services' && DECISIVE.test(key));
  }

  #note(path: Path, why: string, isGrave: boolean): void {
    const place = path.length === 0 ? 'the top level' : path.join('.').replaceAll('.[', '[');
    const service = path[0] === 'services' ? path[1] : undefined;
    this.#reading.note({ text: `${this.#where}: ${place} ${why}`, service, isGrave });
  }
}
