import {
  additionalKeywordChanges,
  type BreakingChange,
  type Compare,
  change,
  limitChanges,
  prefixPaths,
} from './changes.ts';
import type { ArrayNode, SchemaNode } from './nodes.ts';

export function arrayChanges(before: ArrayNode, after: ArrayNode, compare: Compare): readonly BreakingChange[] {
  const changes = [...prefixPaths('/items', compare(before.items, after.items))];
  const count = Math.max(before.prefixItems.length, after.prefixItems.length);
  for (let index = 0; index < count; index++) {
    changes.push(...prefixPaths(`/items/${index}`, itemChanges(index, before, after, compare)));
  }
  return [
    ...changes,
    ...additionalKeywordChanges('additionalItems', before.additional, after.additional, compare),
    ...additionalKeywordChanges('unevaluatedItems', before.unevaluated, after.unevaluated, compare),
    ...limitChanges(before.limits, after.limits),
    ...(after.isUnique && !before.isUnique ? change('UNIQUE_ITEMS_ADDED', '/uniqueItems') : []),
  ];
}

function itemChanges(index: number, before: ArrayNode, after: ArrayNode, compare: Compare): readonly BreakingChange[] {
  const [old, changed] = [before.prefixItems[index], after.prefixItems[index]];
  if (old !== undefined && changed !== undefined) return compare(old, changed);
  if (old !== undefined) {
    if (isOpen(after)) return [];
    const rule = additionalItemsSchema(after);
    if (rule === undefined) return old.kind === 'never' ? [] : change('ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL');
    return notCovered('ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL', compare(old, rule));
  }
  if (changed === undefined) return [];
  if (isOpen(before)) return changed.kind === 'any' ? [] : change('ITEM_ADDED_TO_OPEN_CONTENT_MODEL');
  const rule = additionalItemsSchema(before);
  if (rule === undefined) return [];
  return notCovered('ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL', compare(rule, changed));
}

function notCovered(type: string, changes: readonly BreakingChange[]): readonly BreakingChange[] {
  return changes.length === 0 ? [] : [...changes, ...change(type)];
}

/** An open schema allows all items after those that it lists. */
function isOpen({ additional, unevaluated }: ArrayNode): boolean {
  const hasRule = additional === false || typeof additional === 'object' || unevaluated === false;
  return !hasRule && (typeof unevaluated !== 'object' || unevaluated.kind === 'any');
}

/** The schema for items that are not listed. Is undefined when there must be none. */
function additionalItemsSchema({ additional, unevaluated }: ArrayNode): SchemaNode | undefined {
  if (typeof additional === 'object') return additional;
  return additional !== false && typeof unevaluated === 'object' && unevaluated.kind !== 'any'
    ? unevaluated
    : undefined;
}
