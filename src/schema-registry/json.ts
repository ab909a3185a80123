/** Reads the fields of JSON objects from clients and from `_schemas`. */

import { isObject, type JsonObject } from '../common/base/json-object.ts';

/** True when objects and arrays are nested more than `levels` deep. */
export function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return levels === 0 || Object.values(value).some((member) => isDeeperThan(member, levels - 1));
}

export function getStringField(object: JsonObject, field: string): string | undefined {
  const value = object[field];
  return typeof value === 'string' ? value : undefined;
}

/** A 32-bit integer. */
export function getIntField(object: JsonObject, field: string): number | undefined {
  const value = object[field];
  return typeof value === 'number' && (value | 0) === value ? value : undefined;
}

/** Undefined for an empty object, which Confluent's registry does not write. */
export function getObjectField(object: JsonObject, field: string): JsonObject | undefined {
  const value = object[field];
  return isObject(value) && Object.keys(value).length > 0 ? value : undefined;
}

/** Removes the fields without a value, and keeps the order of the others. */
export function omitUndefined(object: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));
}
