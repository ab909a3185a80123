import {
  additionalKeywordChanges,
  type BreakingChange,
  type Compare,
  change,
  isSubset,
  limitChanges,
  type ObjectContext,
  prefixPaths,
} from './changes.ts';
import type { AdditionalRule, ObjectNode, SchemaNode } from './nodes.ts';

export function objectChanges(
  before: ObjectNode,
  after: ObjectNode,
  context: ObjectContext,
): readonly BreakingChange[] {
  const { compare, isLenient } = context;
  const names = new Set([...before.properties.keys(), ...after.properties.keys()]);
  const additionalChanges = (
    keyword: string,
    old: AdditionalRule,
    changed: AdditionalRule,
  ): readonly BreakingChange[] =>
    isLenient && (typeof old !== 'object' || typeof changed !== 'object')
      ? []
      : additionalKeywordChanges(keyword, old, changed, compare);
  return [
    ...[...names].flatMap((name) => propertyChanges(name, before, after, context)),
    ...dependencyChanges(before, after, compare),
    ...additionalChanges('additionalProperties', before.additional, after.additional),
    ...additionalChanges('unevaluatedProperties', before.unevaluated, after.unevaluated),
    ...limitChanges(before.limits, after.limits),
  ];
}

function propertyChanges(
  name: string,
  before: ObjectNode,
  after: ObjectNode,
  context: ObjectContext,
): readonly BreakingChange[] {
  const { compare, isLenient } = context;
  const [old, changed] = [before.properties.get(name), after.properties.get(name)];
  const isNewlyRequired = after.required.has(name) && !before.required.has(name) && !changed?.hasDefault;
  const path = `/properties/${name}`;
  if (old !== undefined && changed !== undefined) {
    const changes = prefixPaths(path, compare(old, changed));
    return isNewlyRequired ? [...change('REQUIRED_ATTRIBUTE_ADDED', `/required/${name}`), ...changes] : changes;
  }
  if (old !== undefined) return prefixPaths(path, removalChanges(name, old, after, context));
  if (changed === undefined) return [];
  const isRequired = after.required.has(name) && !changed.hasDefault;
  if (isOpen(before))
    return changed.kind === 'any' || (isLenient && !isRequired)
      ? []
      : change('PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL', path);
  const rule = additionalPropertySchema(name, before, context);
  const changes = rule === undefined ? [] : compare(rule, changed);
  return prefixPaths(path, [
    ...changes,
    ...(changes.length > 0 ? change('PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL') : []),
    ...(isRequired ? change('REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL') : []),
  ]);
}

function removalChanges(
  name: string,
  old: SchemaNode,
  after: ObjectNode,
  context: ObjectContext,
): readonly BreakingChange[] {
  if (isOpen(after)) return [];
  const rule = additionalPropertySchema(name, after, context);
  if (rule === undefined)
    return old.kind === 'never' || context.isLenient ? [] : change('PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL');
  const changes = context.compare(old, rule);
  if (changes.length === 0) return [];
  return [...changes, ...change('PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL')];
}

/** An open schema allows all properties that it does not list. */
function isOpen({ additional, unevaluated, patternProperties }: ObjectNode): boolean {
  return (
    additional !== false && typeof additional !== 'object' && patternProperties.size === 0 && allowsAll(unevaluated)
  );
}

function allowsAll(rule: ObjectNode['unevaluated']): boolean {
  return rule !== false && (typeof rule !== 'object' || rule.kind === 'any');
}

/** The schema for a property that is not listed. Is undefined when the property is not allowed. */
function additionalPropertySchema(
  name: string,
  { additional, unevaluated, patternProperties }: ObjectNode,
  context: ObjectContext,
): SchemaNode | undefined {
  for (const [pattern, schema] of patternProperties) if (context.matches(pattern, name)) return schema;
  if (typeof additional === 'object') return additional;
  return additional !== false && typeof unevaluated === 'object' && unevaluated.kind !== 'any'
    ? unevaluated
    : undefined;
}

function dependencyChanges(before: ObjectNode, after: ObjectNode, compare: Compare): readonly BreakingChange[] {
  const changes: BreakingChange[] = [];
  for (const [name, required] of after.propertyDependencies) {
    const old = before.propertyDependencies.get(name);
    const path = `/dependencies/${name}`;
    if (old === undefined) changes.push(...change('DEPENDENCY_ARRAY_ADDED', path));
    else if (!isSubset(required, old)) {
      changes.push(...change(isSubset(old, required) ? 'DEPENDENCY_ARRAY_EXTENDED' : 'DEPENDENCY_ARRAY_CHANGED', path));
    }
  }
  for (const [name, schema] of after.schemaDependencies) {
    const old = before.schemaDependencies.get(name);
    const path = `/dependencies/${name}`;
    changes.push(
      ...(old === undefined ? change('DEPENDENCY_SCHEMA_ADDED', path) : prefixPaths(path, compare(old, schema))),
    );
  }
  return changes;
}
