/** Validates compose files against the schema, and reports what Docker rejects. */
import { similarName } from '../../../common/base/text/closest.ts';
import { shortFormProblem } from './mounts.ts';
import { excerpt, type ParseContext } from './parse-context.ts';
import { readPorts } from './ports.ts';
import { PROJECT, SERVICE, type ValueSchema } from './schema.ts';
import type { KeyPath, Layer } from './yaml-file.ts';
import { isMap, itemsOf, mapOf, textOf, type YamlMap } from './yaml-values.ts';

/** The keys of a service that configure a broker, or decide whether it runs. An error in one of them is fatal. */
const CRITICAL_KEY =
  /^(?:image|environment|env_file|ports|volumes|volumes_from|command|entrypoint|secrets|configs|extends|profiles|network_mode|scale)$/;
/** The keys within these that do the same. */
const CRITICAL_NESTED_KEY = /^(?:path|required|format|target|published|protocol|source)$/;
/** A key or value that is about variables, secrets or mounts, however it is spelt. */
const LOOKS_CRITICAL = /^\["(?:env|var|secret|config|mount|volume)|\.(?:env|properties)\b/i;
const SETTING = /KAFKA_|KARAPACE_|SCHEMA_REGISTRY_|CLUSTER_ID/;

/** True for a file of version 1, which has its services at the top. */
export function isVersion1Format(content: YamlMap): boolean {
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
export function checkLayer({ path, content, anchored }: Layer, context: ParseContext): void {
  new SchemaValidator(path, context, anchored, false).validate(content, PROJECT, []);
  if (typeof content['version'] === 'string')
    context.report({ message: `${path}: version is obsolete, and Docker ignores it` });
}

export function checkMerged(document: YamlMap, fileName: string, context: ParseContext): void {
  new SchemaValidator(fileName, context, new Set(), true).validate(document, PROJECT, []);
}

/** Docker also validates the result of each merge, so a later file cannot supply an empty or missing value. */
export function checkPartlyMerged(document: YamlMap, path: string, context: ParseContext): void {
  const own = context.fork();
  checkMerged(document, path, own);
  for (const { message, service, text = message } of own.problems) context.reportEarly(path, service, text);
}

/** Docker parses the short forms of ports and volumes in each file that it reads, whether or not the project uses them. */
export function checkShortForms(services: YamlMap, path: string, context: ParseContext): void {
  for (const [name, service] of Object.entries(services)) {
    const { ports, volumes } = mapOf(service);
    const problems = [
      ...itemsOf(ports).map((port) => (typeof port === 'object' ? undefined : readPorts(port).problem?.text)),
      ...itemsOf(volumes).map((volume) => (typeof volume === 'string' ? shortFormProblem(volume) : undefined)),
    ];
    for (const text of problems) if (text !== undefined) context.reportEarly(path, name, `${name}: ${text}`);
  }
}

/** Docker needs the source of a bind mount when it resolves the paths of a project or of an extended file. */
export function checkBindSources(services: YamlMap, path: string, context: ParseContext): void {
  for (const [name, service] of Object.entries(services))
    for (const volume of itemsOf(mapOf(service)['volumes']).filter(isMap))
      if (volume['type'] === 'bind' && !('source' in volume))
        context.reportEarly(
          path,
          name,
          `${name}: the bind mount at ${excerpt(textOf(volume['target']))} has no source`,
        );
}

function expectedTypesText(schema: ValueSchema): string {
  const text = schema.choices === undefined ? schema.text && 'a string' : `one of ${schema.choices.join(', ')}`;
  const forms = [text, schema.number && 'a number', schema.boolean && 'true or false', schema.items && 'a list'];
  return [...forms, (schema.keys ?? schema.values) && 'a map'].filter((form) => form !== undefined).join(' or ');
}

function matchesType(value: unknown, schema: ValueSchema): boolean {
  if (typeof value === 'string') return schema.text === true && (schema.choices?.includes(value) ?? true);
  if (Array.isArray(value)) return schema.items !== undefined;
  if (isMap(value)) return schema.keys !== undefined || schema.values !== undefined;
  return (value === null ? schema.null : typeof value === 'number' ? schema.number : schema.boolean) === true;
}

class SchemaValidator {
  readonly #fileName: string;
  readonly #context: ParseContext;
  readonly #anchored: ReadonlySet<string>;
  readonly #isMerged: boolean;

  constructor(fileName: string, context: ParseContext, anchored: ReadonlySet<string>, isMerged: boolean) {
    this.#fileName = fileName;
    this.#context = context;
    this.#anchored = anchored;
    this.#isMerged = isMerged;
  }

  validate(value: unknown, schema: ValueSchema, path: KeyPath): void {
    if (schema.allowsAny) return;
    if (!matchesType(value, schema)) {
      if ((value === null) === this.#isMerged) this.#wrongType(value, schema, path);
    } else if (typeof value === 'string' && schema.boolean && !schema.number && !/^(?:true|false)$/i.test(value)) {
      if (!this.#isMerged) this.#report(path, `is ${excerpt(value)}; write true or false`, false);
    } else if (Array.isArray(value)) {
      for (const [i, item] of value.entries()) this.validate(item, schema.items ?? {}, [...path, `[${i}]`]);
      if (schema.hasUniqueItems && !this.#isMerged && new Set(value).size < value.length)
        this.#report(path, 'has a duplicate item', false);
    } else if (isMap(value)) {
      this.#validateMap(value, schema, path);
    }
  }

  #validateMap(map: YamlMap, { keys, values, required = [] }: ValueSchema, path: KeyPath): void {
    for (const key in map) {
      const schema = keys?.get(key) ?? values;
      if (schema !== undefined) this.validate(map[key], schema, [...path, key]);
      else if (!key.startsWith('x-') && !this.#isMerged)
        this.#unknownKey(key, map[key], [...(keys?.keys() ?? [])], path);
      if (this.#isMerged && path.length === 1 && values !== undefined && !/^[\w.-]+$/.test(key)) {
        // The name of a service becomes part of a directory's name.
        this.#report([...path, key], 'has characters other than letters, digits and . _ -', /[/\\\p{C}]/u.test(key));
      }
    }
    for (const key of this.#isMerged ? required : [])
      if (!(key in map)) this.#report(path, `needs the key ${key}`, key !== 'type' && this.#isCritical(path));
  }

  #wrongType(value: unknown, schema: ValueSchema, path: KeyPath): void {
    // ottla coerces a number to a string, and a single item to a list.
    const isScalar = typeof value !== 'object';
    const isCoercible =
      value === null ||
      (isScalar && schema.text === true && schema.choices === undefined && path[2] !== 'env_file') ||
      (schema.items !== undefined && schema.values === undefined && matchesType(value, schema.items) && isScalar);
    const found =
      value === null ? 'is empty' : isScalar ? `is a ${typeof value}` : `is a ${isMap(value) ? 'map' : 'list'}`;
    const hint = path[2] === 'environment' && path[3]?.startsWith('[') ? '; in a list, write NAME=value' : '';
    const reason = `${typeof value === 'string' ? `is ${schema.choices ? 'another' : 'a'} string` : found}, but must be ${expectedTypesText(schema)}${hint}`;
    this.#report(path, reason, !isCoercible && this.#isCritical(path));
  }

  #unknownKey(key: string, value: unknown, known: readonly string[], path: KeyPath): void {
    const suggestion = similarName(key, known);
    const text = JSON.stringify([key, value]);
    let isFatal: boolean;
    if (path.length === 0) {
      // A block that only defines an anchor is harmless. Any other may be a service or a setting with the wrong
      // indentation.
      isFatal =
        !this.#anchored.has(key) &&
        (suggestion === 'include' || (typeof value === 'object' && /kafka/i.test(text)) || SETTING.test(key));
    } else if (path.length === 2) {
      isFatal =
        CRITICAL_KEY.test(suggestion ?? '') ||
        SETTING.test(text) ||
        LOOKS_CRITICAL.test(text) ||
        'image' in mapOf(value);
    } else {
      isFatal = path[0] === 'include' || (this.#isCritical(path) && CRITICAL_NESTED_KEY.test(suggestion ?? ''));
    }
    const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`;
    this.#report(
      path,
      `has the unknown key ${excerpt(key)}${hint}`,
      isFatal && path[0] !== 'volumes' && path[0] !== 'networks',
    );
  }

  #isCritical([section, , key = 'image']: KeyPath): boolean {
    return section === 'include' || (section === 'services' && CRITICAL_KEY.test(key));
  }

  #report(path: KeyPath, reason: string, isFatal: boolean): void {
    const location = path.length === 0 ? 'the top level' : path.join('.').replaceAll('.[', '[');
    const service = path[0] === 'services' ? path[1] : undefined;
    const text = `${location} ${reason}`;
    this.#context.report({ message: `${this.#fileName}: ${text}`, text, service, isFatal });
  }
}
