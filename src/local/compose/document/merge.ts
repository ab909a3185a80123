/** Merges the content of compose files, and a service over the one that it extends, by Docker's rules. */
import { longFormOf, mountOf, writtenTargetOf } from './mounts.ts';
import type { KeyPath } from './yaml-file.ts';
import { isMap, itemsOf, mapOf, namesOf, newMap, textOf, type YamlMap } from './yaml-values.ts';

/** The key paths whose values are replaced, not merged. `*` is the name of a service, network or volume. */
const REPLACED_PATHS = /^services\.\*\.(?:command|entrypoint|healthcheck\.test|ulimits\.\w+)$/;
/** Maps and lists of `NAME=value`; both forms merge into a list. */
const KEY_VALUE_PATHS =
  /^(?:services\.\*\.(?:annotations|environment|extra_hosts|sysctls|(?:build\.|deploy\.)?labels|build\.args)|(?:networks|volumes)\.\*\.labels)$/;
const SCALAR_OR_LIST_PATHS = /^services\.\*\.(?:dns|dns_search|env_file|label_file|tmpfs)$/;
const MERGED_BY_NAME_PATHS = /^services\.\*\.(?:depends_on|networks|models)$/;

/** Merges `override` into `base`, which is mutated and may then share values with `override`. */
export function mergeInto(base: YamlMap, override: YamlMap, path: KeyPath = []): YamlMap {
  for (const key in override) base[key] = key in base ? merge(base[key], override[key], [...path, key]) : override[key];
  return base;
}

function merge(base: unknown, override: unknown, path: KeyPath): unknown {
  const pattern = path.length > 4 ? '' : path.map((key, i) => (i === 1 ? '*' : key)).join('.');
  if (REPLACED_PATHS.test(pattern)) return override;
  if (KEY_VALUE_PATHS.test(pattern)) return appended(pairsOf(base), pairsOf(override));
  // A key without a value changes nothing.
  if (base === null || override === null) return override ?? base;
  if (MERGED_BY_NAME_PATHS.test(pattern)) return mergeInto(byName(base, pattern), byName(override, pattern), path);
  if (pattern === 'services.*.build') return mergeInto(buildOf(base), buildOf(override), path);
  if (isMap(base) && isMap(override)) return mergeInto(base, override, path);
  const isList = SCALAR_OR_LIST_PATHS.test(pattern) || Array.isArray(base) || Array.isArray(override);
  return isList ? appendedIfNew(itemsOf(base), itemsOf(override)) : override;
}

function appended(list: unknown[], more: readonly unknown[]): unknown[] {
  for (const item of more) list.push(item);
  return list;
}

/** Skips an item that is written like an earlier one. It then does not replace an item between the two. */
function appendedIfNew(list: unknown[], more: readonly unknown[]): unknown[] {
  const known = new Set(list.map(spellingOf));
  for (const item of more) if (known.size < known.add(spellingOf(item)).size) list.push(item);
  return list;
}

/** Ignores the order of keys, and the quotes that a variable leaves around a number or a boolean in a map. */
function spellingOf(item: unknown): string {
  if (!isMap(item)) return JSON.stringify(item);
  const keys = Object.keys(item).filter((key) => key !== SHORT_FORM);
  const fields = keys.sort().map((key) => {
    const value = item[key];
    return `${JSON.stringify(key)}:${spellingOf(typeof value === 'object' ? value : textOf(value))}`;
  });
  return `{${fields.join()}}`;
}

function pairsOf(value: unknown): unknown[] {
  if (!isMap(value)) return itemsOf(value);
  return Object.entries(value).flatMap(([name, item]) =>
    item === null ? [name] : itemsOf(item).map((one) => (isMap(one) ? one : `${name}=${textOf(one)}`)),
  );
}

function byName(value: unknown, pattern: string): YamlMap {
  if (isMap(value)) return value;
  const entry = () => (pattern.endsWith('depends_on') ? newMap([['condition', 'service_started']]) : null);
  return newMap(namesOf(value).map((name) => [name, entry()]));
}

function buildOf(value: unknown): YamlMap {
  return isMap(value) ? value : newMap([['context', value]]);
}

/** Removes the value at a key path. Docker removes nothing from a list; returns false when the path leads into one. */
export function removeAt(map: YamlMap, path: KeyPath): boolean {
  const parent = path.slice(0, -1).reduce<unknown>((value, key) => (isMap(value) ? value[key] : value), map);
  if (isMap(parent)) delete parent[path.at(-1) ?? ''];
  return !Array.isArray(parent);
}

const nameOfPair = (item: unknown): unknown => (typeof item === 'string' ? item.split('=', 1)[0] : item);
const targetOf = (directory: string) => (item: unknown) =>
  mapOf(item)['target'] ?? `${directory}/${textOf(isMap(item) ? item['source'] : item)}`;

/** The lists of a service in which a later item replaces an earlier one with the same key. */
const KEYS_OF_ITEMS: Readonly<Record<string, (item: unknown) => unknown>> = {
  ...Object.fromEntries(
    ['annotations', 'cap_add', 'cap_drop', 'dns', 'dns_opt', 'dns_search', 'environment', 'expose', 'labels', 'links']
      .concat('profiles', 'sysctls', 'tmpfs')
      .map((key) => [key, nameOfPair]),
  ),
  configs: targetOf(''),
  secrets: targetOf('/run/secrets'),
  env_file: (item) => (isMap(item) ? item['path'] : item),
  extra_hosts: (item) => item,
  ports: (item) => JSON.stringify(item),
  volumes: (item) => mountOf(item).target,
};

/** The last item with a key takes the position of the first. */
function lastByKey(items: readonly unknown[], keyOf: (item: unknown) => unknown): unknown[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}

export function removeRepeatedItems(service: YamlMap): void {
  // Docker first takes `/a` and `/a/` for different targets. The positions after that decide between them.
  if (Array.isArray(service['volumes'])) service['volumes'] = lastByKey(service['volumes'], writtenTargetOf);
  for (const [key, keyOf] of Object.entries(KEYS_OF_ITEMS)) {
    const items = service[key];
    if (Array.isArray(items)) service[key] = lastByKey(items, keyOf);
  }
}

/** The key under which a long form keeps the item as it was written. The schema allows any `x-` key. */
const SHORT_FORM = 'x-\0short';

/** The lists in which items with different contents can have the same key, and that have a short form. */
const LONG_FORMS: Readonly<Record<string, (item: string) => YamlMap>> = {
  configs: (source) => ({ source }),
  secrets: (source) => ({ source }),
  env_file: (path) => ({ path, required: true }),
  volumes: longFormOf,
};

/**
 * Does what Docker does after each file: keeps one item per key, and writes it in the long form. A short form in a later
 * file thus never counts as a repetition.
 */
export function normalizeLists(service: YamlMap): void {
  removeRepeatedItems(service);
  for (const [key, expand] of Object.entries(LONG_FORMS)) {
    const items = service[key];
    if (!Array.isArray(items)) continue;
    service[key] = items.map((item) => (typeof item === 'string' ? { ...expand(item), [SHORT_FORM]: item } : item));
  }
}

/** Docker gives the secrets of an included project their default target before it merges them. */
export function addDefaultTargets(service: YamlMap): void {
  for (const secret of itemsOf(service['secrets']).filter(isMap)) secret['target'] ??= targetOf('/run/secrets')(secret);
}

export function restoreShortForms(service: YamlMap): void {
  for (const key in LONG_FORMS) {
    const items = service[key];
    if (Array.isArray(items)) service[key] = items.map((item) => mapOf(item)[SHORT_FORM] ?? item);
  }
}
