/**
 * Reads the fields of a request body as Confluent's registry does. A value of the wrong type is rejected, never
 * ignored.
 */
import { isObject, type JsonObject } from '../../common/base/json-object.ts';
import { badRequest, invalidRuleSet, invalidSchema, type RegistryError } from '../errors.ts';
import { omitUndefined } from '../json.ts';
import type { SchemaReference } from '../types.ts';

const MAX_SHOWN_LENGTH = 60;
const MAX_RULE_NAME_LENGTH = 256;
const RULE_NAME = /^[\p{L}_][\p{L}\p{Nd}_-]*$/u;
const DATA_MODES = ['WRITE', 'READ', 'WRITEREAD'];
/** The lists of a rule set, with the modes that their rules can have. */
export const RULE_LISTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['migrationRules', ['UPGRADE', 'DOWNGRADE', 'UPDOWN']],
  ['domainRules', DATA_MODES],
  ['encodingRules', DATA_MODES],
]);

/** Turns a value into the type of its field. The name is for the error. */
export type FieldReader<T> = (value: unknown, name: string) => T;

/** Reads a field that may be missing or null. */
export function optional<T>(object: JsonObject, name: string, read: FieldReader<T>): T | undefined {
  const value = object[name];
  return value === undefined || value === null ? undefined : read(value, name);
}

function wrongType(name: string, expected: string, value: unknown): RegistryError {
  return badRequest(`${name} must be ${expected}, not ${JSON.stringify(value).slice(0, MAX_SHOWN_LENGTH)}`);
}

export const asString: FieldReader<string> = (value, name) => {
  if (typeof value === 'object') throw wrongType(name, 'a text', value);
  return String(value);
};

export const asBoolean: FieldReader<boolean> = (value, name) => {
  const text = typeof value === 'object' ? '' : String(value).toLowerCase();
  if (text !== 'true' && text !== 'false') throw wrongType(name, 'true or false', value);
  return text === 'true';
};

function integerOf(value: unknown): number | undefined {
  const number = typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value;
  return typeof number === 'number' && (number | 0) === number ? number : undefined;
}

export const asInteger: FieldReader<number> = (value, name) => {
  const integer = integerOf(value);
  if (integer === undefined) throw wrongType(name, 'a whole number of 32 bits', value);
  return integer;
};

const asObject: FieldReader<JsonObject> = (value, name) => {
  if (!isObject(value)) throw wrongType(name, 'an object', value);
  return value;
};

const listOf =
  <T>(read: FieldReader<T>): FieldReader<T[]> =>
  (value, name) => {
    if (!Array.isArray(value)) throw wrongType(name, 'a list', value);
    return value.map((item: unknown) => read(item, `Each item of ${name}`));
  };

const mapOf =
  <T>(read: FieldReader<T>): FieldReader<Record<string, T | undefined>> =>
  (value, name) => {
    const entries = Object.entries(asObject(value, name)).filter(([, member]) => member !== null);
    return Object.fromEntries(entries.map(([key, member]) => [key, read(member, `${name}.${key}`)]));
  };

/** The references of a request or a record; undefined when the value is not a list of references. */
export function referencesIn(object: JsonObject): readonly SchemaReference[] | undefined {
  const list = object['references'] ?? [];
  if (!Array.isArray(list)) return undefined;
  const references: SchemaReference[] = [];
  for (const item of list) {
    if (!isObject(item)) return undefined;
    const { name, subject } = item;
    const version = integerOf(item['version']);
    if (typeof name !== 'string' || typeof subject !== 'string' || version === undefined) return undefined;
    references.push({ name, subject, version });
  }
  return references;
}

export const asSchemaText: FieldReader<string> = (value) => {
  if (typeof value !== 'string') throw invalidSchema('The field schema must be a text, with the schema in quotes');
  // Clients pass on the content of a file, which may begin with a byte order mark.
  return value.replace(/^\uFEFF/, '');
};

/**
 * Numeric and boolean properties are converted to strings, because only strings count for the GUID and for
 * compatibility groups.
 */
export const asMetadata: FieldReader<JsonObject> = (value, name) => {
  const metadata = asObject(value, name);
  return omitUndefined({
    ...metadata,
    tags: optional(metadata, 'tags', mapOf(listOf(asString))),
    properties: optional(metadata, 'properties', mapOf(asString)),
    sensitive: optional(metadata, 'sensitive', listOf(asString)),
  });
};

export const asRuleSet: FieldReader<JsonObject> = (value, name) => {
  const ruleSet = asObject(value, name);
  const names = new Set<string>();
  const lists = [...RULE_LISTS].map(([list, modes]) => {
    const rules = optional(ruleSet, list, listOf(asObject))?.map((rule) => {
      checkRule(rule, names, list, modes);
      return omitUndefined({ ...rule, params: optional(rule, 'params', mapOf(asString)) });
    });
    return [list, rules];
  });
  return omitUndefined({ ...ruleSet, ...Object.fromEntries(lists) });
};

function checkRule(rule: JsonObject, names: Set<string>, list: string, modes: readonly string[]): void {
  const name = optional(rule, 'name', asString) ?? '';
  if (name.length > MAX_RULE_NAME_LENGTH || !RULE_NAME.test(name)) {
    const excerpt = JSON.stringify(name.slice(0, MAX_SHOWN_LENGTH));
    throw invalidRuleSet(`The name of a rule has letters, digits, _ and -, and begins with a letter or _: ${excerpt}`);
  }
  if (names.has(name)) throw invalidRuleSet(`Two rules have the name ${name}`);
  names.add(name);
  if (optional(rule, 'type', asString) === undefined) throw invalidRuleSet(`The rule ${name} has no type`);
  if (!modes.includes(optional(rule, 'mode', asString) ?? 'WRITEREAD')) {
    throw invalidRuleSet(`The rule ${name} is one of the ${list}, so its mode must be ${modes.join(', ')}`);
  }
}
