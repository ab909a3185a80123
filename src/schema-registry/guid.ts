import { createHash, type Hash } from 'node:crypto';
import { isObject, type JsonObject } from '../common/base/json-object.ts';
import type { SchemaReference } from './types.ts';

/** The deepest nesting that counts for the hash: metadata has maps of sets. */
const MAX_DEPTH = 2;

/** The parts of a schema that make it different from others. */
export interface SchemaContent {
  readonly text: string;
  readonly references: readonly SchemaReference[];
  readonly metadata: JsonObject | undefined;
  readonly ruleSet: JsonObject | undefined;
}

/**
 * The GUID of a schema, which records may carry instead of its id: the MD5 hash of its parts, in the order of Confluent's
 * `Schema.updateHash`. Nobody stores GUIDs, so every registry must calculate the same ones.
 */
export function guidOf({ text, references, metadata, ruleSet }: SchemaContent): string {
  const hash = createHash('md5').update(text);
  for (const { name, subject, version } of references) {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(version);
    hash.update(name).update(subject).update(bytes);
  }
  if (metadata !== undefined) {
    hash.update('\u0001');
    addSorted(hash, metadata['tags']);
    addSorted(hash, metadata['properties']);
    addSorted(hash, metadata['sensitive']);
  }
  if (ruleSet !== undefined) {
    hash.update('\u0001');
    for (const kind of ['migrationRules', 'domainRules', 'encodingRules']) {
      const rules = ruleSet[kind];
      if (Array.isArray(rules)) for (const rule of rules) addRule(hash, rule);
    }
    addSorted(hash, ruleSet['enableAt']);
  }
  return formatGuid(hash.digest());
}

/**
 * Hashes the strings in a value. Object keys and set members are sorted, as in Java's TreeMap and TreeSet. Other values
 * are ignored.
 */
function addSorted(hash: Hash, value: unknown, depth = 0): void {
  if (typeof value === 'string') hash.update(value);
  else if (Array.isArray(value)) for (const item of value.filter(isString).sort()) hash.update(item);
  else if (isObject(value) && depth < MAX_DEPTH) {
    for (const key of Object.keys(value).sort()) {
      hash.update(key);
      addSorted(hash, value[key], depth + 1);
    }
  }
}

const isString = (value: unknown): value is string => typeof value === 'string';

function addRule(hash: Hash, rule: unknown): void {
  if (!isObject(rule)) return;
  for (const field of ['name', 'doc', 'kind', 'mode', 'type', 'tags', 'params', 'expr', 'onSuccess', 'onFailure']) {
    addSorted(hash, rule[field]);
  }
  if (rule['disabled'] === true) hash.update('\u0001');
}

/** Formats 16 bytes as a UUID of Java: `8-4-4-4-12` hexadecimal digits. */
export function formatGuid(bytes: Buffer): string {
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
