import { isObject, type JsonObject } from '../../common/base/json-object.ts';

/** The metadata and the rule set of a schema. */

/** The property that makes a schema belong to one version. */
export const VERSION_PROPERTY = 'confluent:version';
const RESERVED_PROPERTY = 'confluent:reserved';

export function propertyOf(metadata: JsonObject | undefined, name: string): string | undefined {
  const properties = metadata?.['properties'];
  return isObject(properties) && Object.hasOwn(properties, name) ? String(properties[name]) : undefined;
}

export const withVersion = (metadata: JsonObject | undefined, version: number): JsonObject | undefined =>
  mergeMetadata(metadata, { properties: { [VERSION_PROPERTY]: String(version) } });

/** Is undefined when the version was all that the metadata had. */
export function withoutVersion(metadata: JsonObject | undefined): JsonObject | undefined {
  const { properties, ...parts } = metadata ?? {};
  if (!isObject(properties) || !Object.hasOwn(properties, VERSION_PROPERTY)) return metadata;
  const { [VERSION_PROPERTY]: _, ...others } = properties;
  if (Object.keys(others).length > 0) return { ...metadata, properties: others };
  return Object.keys(parts).length > 0 ? parts : undefined;
}

/** The names that no field of the schema may have. */
export function reservedFields(metadata: JsonObject | undefined): ReadonlySet<string> {
  const names = (propertyOf(metadata, RESERVED_PROPERTY) ?? '').split(',').map((name) => name.trim());
  return new Set(names.filter((name) => name !== ''));
}

/** Combines metadata or rules. Keys and rules of `later` replace those with the same name. */
export function mergeMetadata(earlier: JsonObject | undefined, later: JsonObject | undefined): JsonObject | undefined {
  if (earlier === undefined || later === undefined) return later ?? earlier;
  const fields = Object.entries(later).map(([field, value]): [string, unknown] => {
    const old = earlier[field];
    if (isObject(old) && isObject(value)) return [field, { ...old, ...value }];
    if (!Array.isArray(old) || !Array.isArray(value)) return [field, value];
    const names = new Set(value.map(nameOf));
    return [field, [...old.filter((item) => !names.has(nameOf(item))), ...value]];
  });
  return { ...earlier, ...Object.fromEntries(fields) };
}

const nameOf = (item: unknown): unknown => (isObject(item) ? item['name'] : item);
