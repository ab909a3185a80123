export type YamlMap = Record<string, unknown>;

export function isMap(value: unknown): value is YamlMap {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Makes a map without a prototype, in which `constructor` and `__proto__` are names like all others. */
export function newMap<T = unknown>(entries: Iterable<readonly [string, T]> = []): Record<string, T> {
  const map: Record<string, T> = Object.create(null);
  for (const [key, value] of entries) map[key] = value;
  return map;
}

/** Returns a value if it is a map, and else an empty map. */
export function mapOf(value: unknown): YamlMap {
  return isMap(value) ? value : newMap();
}

/** Returns the items of a YAML value that may be a list, a single item, or absent. */
export function itemsOf(value: unknown): unknown[] {
  return value === undefined || value === null ? [] : Array.isArray(value) ? value : [value];
}

/** Converts a scalar to a string; a map, a list and null give an empty string. */
export function textOf(value: unknown): string {
  return value === undefined || typeof value === 'object' ? '' : String(value);
}

/** Returns the names in a value that is a map by name or a list of names. */
export function namesOf(value: unknown): string[] {
  return isMap(value) ? Object.keys(value) : itemsOf(value).map(textOf);
}

/** Reads a boolean, which is a string when it comes from a variable or is written as in YAML 1.1. */
export function booleanOf(value: unknown, fallback = false): boolean {
  return value === undefined || value === null ? fallback : /^(?:true|y|yes|on)$/i.test(textOf(value));
}

/**
 * Reads a service's variables, which are a map or a list of `NAME=value`. A variable without a value is null; its value comes
 * from the launcher's environment.
 */
export function variablesOf(value: unknown): Record<string, string | null> {
  const pairs = isMap(value)
    ? Object.entries(value)
    : itemsOf(value).map((item): [string, unknown] => {
        const [, name = '', text] = /^([^=]*)(?:=(.*))?$/s.exec(textOf(item)) ?? [];
        return [name, text];
      });
  return newMap(
    pairs.flatMap(([name, item]) =>
      name === '' ? [] : [[name, item === undefined || item === null ? null : textOf(item)] as const],
    ),
  );
}
