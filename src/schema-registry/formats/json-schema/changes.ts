import type { AdditionalRule, KeywordLimits, SchemaNode } from './nodes.ts';

/** A change after which the new schema no longer allows all values that the old one allowed. */
export interface BreakingChange {
  /** The name in Confluent's registry, e.g. `TYPE_CHANGED`. */
  readonly type: string;
  /** The path relative to the compared schemas, e.g. `/properties/name`; "" for the schemas themselves. */
  readonly path: string;
}

/** Compares a subschema of the old schema with its counterpart in the new one. */
export type Compare = (before: SchemaNode | undefined, after: SchemaNode | undefined) => readonly BreakingChange[];

/** The context for comparing two object schemas. */
export interface ObjectContext {
  readonly compare: Compare;
  /** True for the policy LENIENT: properties may be added and removed, as long as no new one is required. */
  readonly isLenient: boolean;
  matches(pattern: string, name: string): boolean;
}

/** Changes of limits such as `maxLength` or `minimum`: new ones, and those that allow less. */
export function limitChanges(before: KeywordLimits, after: KeywordLimits): readonly BreakingChange[] {
  return Object.entries(after).flatMap(([keyword, limit]) => {
    const old = before[keyword];
    if (limit === undefined || limit === old) return [];
    const name = typeNameOf(keyword);
    if (old === undefined) return change(`${name}_ADDED`, `/${keyword}`);
    const isMaximum = name.includes('MAX');
    if (isMaximum ? limit > old : limit < old) return [];
    return change(`${name}_${isMaximum ? 'DECREASED' : 'INCREASED'}`, `/${keyword}`);
  });
}

/** Changes of the rule for unlisted properties or items, e.g. of `additionalProperties`. */
export function additionalKeywordChanges(
  keyword: string,
  before: AdditionalRule,
  after: AdditionalRule,
  compare: Compare,
): readonly BreakingChange[] {
  const name = typeNameOf(keyword);
  if (before === false || typeof after === 'boolean' || after === undefined) {
    return after === false && before !== false ? change(`${name}_REMOVED`, `/${keyword}`) : [];
  }
  if (typeof before !== 'object') return change(`${name}_NARROWED`, `/${keyword}`);
  return prefixPaths(`/${keyword}`, compare(before, after));
}

export function change(type: string, path = ''): readonly [BreakingChange] {
  return [{ type, path }];
}

/** Puts the path of a subschema in front of the paths of its changes. */
export function prefixPaths(path: string, changes: readonly BreakingChange[]): readonly BreakingChange[] {
  return changes.map((one) => ({ type: one.type, path: path + one.path }));
}

export function isSubset<T>(subset: ReadonlySet<T>, superset: ReadonlySet<T>): boolean {
  return [...subset].every((item) => superset.has(item));
}

/** Writes a keyword as it is written in types of changes: `maxLength` is `MAX_LENGTH`. */
function typeNameOf(keyword: string): string {
  return keyword.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();
}
