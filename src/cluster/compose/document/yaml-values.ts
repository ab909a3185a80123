/** True when a value from YAML is a map. */
export function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the items of a YAML value that may be a list, a single item, or absent. */
export function itemsOf(value: unknown): unknown[] {
  return value === undefined || value === null ? [] : [value].flat();
}

/**
 * Reads a service's variables, which are a map or a list of `NAME=value`. A variable without a value is null; its value comes
 * from the launcher's environment.
 */
export function variablesOf(value: unknown): Record<string, string | null> {
  const pairs = Array.isArray(value)
    ? value.map((item): [string, unknown] => {
        const [, name, text] = /^([^=]*)(?:=(.*))?$/s.exec(String(item)) ?? [];
        return [name ?? '', text];
      })
    : Object.entries(isMap(value) ? value : {});
  return Object.fromEntries(
    pairs.flatMap(([name, item]) =>
      name === '' ? [] : [[name, item === undefined || item === null ? null : String(item)]],
    ),
  );
}
