import type { RE2JS } from 're2js';
import { loadRe2js } from '../../../common/base/system/dependencies.ts';
import { ComparisonBudget } from '../budget.ts';
import { arrayChanges } from './array-rules.ts';
import { type BreakingChange, type Compare, change, isSubset, limitChanges } from './changes.ts';
import type { CombinedNode, NumberNode, SchemaNode, StringNode } from './nodes.ts';
import { objectChanges } from './object-rules.ts';

/** A schema that is used in many places reports its changes in each of them, so there can be very many. */
const MAX_CHANGES = 1_000;
/** The cost of compiling one character of a pattern, in steps of the budget. */
const COMPILE_STEPS = 20;
const MAX_DEPTH = 500;

/**
 * Finds the changes that break readers with the schema `after`, by the rules that Confluent documents for JSON Schema. Throws
 * Error when the schemas are too complex.
 */
export function breakingChanges(before: SchemaNode, after: SchemaNode, isLenient = false): readonly BreakingChange[] {
  const shared: SharedState = { budget: new ComparisonBudget(), isLenient, patterns: new Map() };
  // Recursive schemas are compared until a fixed point, because the first pass assumes some results.
  let previous = new Comparison(shared, undefined);
  let changes = previous.compare(before, after);
  while (previous.hasAssumedCompatible) {
    const next = new Comparison(shared, previous);
    changes = next.compare(before, after);
    if (next.breakingPairCount === previous.breakingPairCount) break;
    previous = next;
  }
  return changes;
}

/** The state that is shared by all rounds of a comparison. */
interface SharedState {
  readonly budget: ComparisonBudget;
  readonly isLenient: boolean;
  /** The compiled patterns; undefined for those that are not valid. */
  readonly patterns: Map<string, RE2JS | undefined>;
}

class Comparison {
  readonly #shared: SharedState;
  readonly #previous: Comparison | undefined;
  readonly #results = new Map<SchemaNode, Map<SchemaNode, readonly BreakingChange[] | 'running'>>();
  #depth = 0;
  hasAssumedCompatible = false;
  breakingPairCount = 0;

  constructor(shared: SharedState, previous: Comparison | undefined) {
    this.#shared = shared;
    this.#previous = previous;
  }

  compare(beforeNode: SchemaNode | undefined, afterNode: SchemaNode | undefined): readonly BreakingChange[] {
    const { budget } = this.#shared;
    const [before, after] = [resolve(beforeNode, budget), resolve(afterNode, budget)];
    if (after === undefined) return [];
    if (before === undefined) return change('SCHEMA_ADDED');
    const results = this.#results.get(before) ?? new Map<SchemaNode, readonly BreakingChange[] | 'running'>();
    this.#results.set(before, results);
    const cached = results.get(after);
    budget.spend(1 + (cached?.length ?? sizeOf(before) + sizeOf(after)));
    if (cached === 'running') return this.#assume(before, after);
    if (cached !== undefined) return cached;
    ComparisonBudget.checkDepth(this.#depth, MAX_DEPTH);
    results.set(after, 'running');
    this.#depth++;
    const changes = this.#changes(before, after).slice(0, MAX_CHANGES);
    this.#depth--;
    results.set(after, changes);
    budget.spend(changes.length);
    if (changes.length > 0) this.breakingPairCount++;
    return changes;
  }

  /** Recursion has reached this pair again. It counts as compatible, unless the previous round found otherwise. */
  #assume(before: SchemaNode, after: SchemaNode): readonly BreakingChange[] {
    const found = this.#previous?.resultOf(before, after) ?? [];
    if (found.length > 0) return found;
    this.hasAssumedCompatible = true;
    return [];
  }

  resultOf(before: SchemaNode, after: SchemaNode): readonly BreakingChange[] | undefined {
    const result = this.#results.get(before)?.get(after);
    return result === 'running' ? undefined : result;
  }

  #isCompatible(before: SchemaNode, after: SchemaNode): boolean {
    return this.compare(before, after).length === 0;
  }

  #changes(before: SchemaNode, after: SchemaNode): readonly BreakingChange[] {
    if (before.kind === 'never' || after.kind === 'any') return [];
    if (before.kind === 'combined' && after.kind === 'combined') return this.#combinedChanges(before, after);
    if (after.kind === 'combined') {
      const isChoice = after.criterion !== 'allOf' || after.subschemas.length === 1;
      if (isChoice && after.subschemas.some((part) => this.#isCompatible(before, part))) return [];
    }
    if (before.kind === 'combined') {
      const isNarrower = before.criterion === 'allOf' || before.subschemas.length === 1;
      if (isNarrower && before.subschemas.some((part) => this.#isCompatible(part, after))) return [];
    }
    if (before.kind !== after.kind) {
      return before.isConnectBytes && after.isConnectBytes ? [] : change('TYPE_CHANGED');
    }
    return this.#changesOfKind(before, after);
  }

  #changesOfKind(before: SchemaNode, after: SchemaNode): readonly BreakingChange[] {
    const compare: Compare = (old, changed) => this.compare(old, changed);
    if (before.kind === 'string' && after.kind === 'string') return stringChanges(before, after);
    if (before.kind === 'number' && after.kind === 'number') return numberChanges(before, after);
    if (before.kind === 'object' && after.kind === 'object') {
      const matches = (pattern: string, name: string): boolean => this.#matches(pattern, name);
      return objectChanges(before, after, { compare, matches, isLenient: this.#shared.isLenient });
    }
    if (before.kind === 'array' && after.kind === 'array') return arrayChanges(before, after, compare);
    if (before.kind === 'not' && after.kind === 'not') {
      return this.#isCompatible(after.schema, before.schema) ? [] : change('NOT_TYPE_EXTENDED', '/not');
    }
    if (before.kind === 'const' && after.kind === 'const') {
      return before.value === after.value ? [] : change('ENUM_ARRAY_CHANGED', '/const');
    }
    if (before.kind === 'enum' && after.kind === 'enum') {
      if (isSubset(before.values, after.values)) return [];
      return change(isSubset(after.values, before.values) ? 'ENUM_ARRAY_NARROWED' : 'ENUM_ARRAY_CHANGED', '/enum');
    }
    return [];
  }

  /** Patterns come from clients, so they must not run in JavaScript's own engine, which can take exponential time. */
  #matches(pattern: string, name: string): boolean {
    const { budget, patterns } = this.#shared;
    if (!patterns.has(pattern)) {
      const repetitions = [...pattern.matchAll(/\{(?:\d*,)?(\d+),?\}/g)].reduce(
        (sum, [, count]) => sum + Number(count),
        0,
      );
      budget.spend(COMPILE_STEPS * pattern.length + repetitions);
      patterns.set(pattern, compile(pattern));
    }
    budget.spend(8 + (pattern.length * name.length) / 64);
    return patterns.get(pattern)?.test(name) ?? false;
  }

  #combinedChanges(before: CombinedNode, after: CombinedNode): readonly BreakingChange[] {
    if (!canReplaceCriterion(before, after)) return change('COMBINED_TYPE_CHANGED');
    const changes: BreakingChange[] = [];
    const [oldCount, newCount] = [before.subschemas.length, after.subschemas.length];
    if (oldCount < newCount && after.criterion === 'allOf') changes.push(...change('PRODUCT_TYPE_EXTENDED'));
    if (oldCount > newCount && before.criterion !== 'allOf') changes.push(...change('SUM_TYPE_NARROWED'));
    const isCompatible = (left: number, right: number): boolean => {
      const [old, part] = [before.subschemas[left], after.subschemas[right]];
      return old !== undefined && part !== undefined && this.#isCompatible(old, part);
    };
    if (maximumMatching(oldCount, newCount, isCompatible, this.#shared.budget) < Math.min(oldCount, newCount))
      changes.push(...change('COMBINED_TYPE_SUBSCHEMAS_CHANGED'));
    return changes;
  }
}

/** Whether the new combinator (allOf, anyOf, oneOf) can accept all that the old one did, ignoring the subschemas. */
function canReplaceCriterion(before: CombinedNode, after: CombinedNode): boolean {
  if (before.criterion === after.criterion || after.criterion === 'anyOf') return true;
  const [isOldSingle, isNewSingle] = [before.subschemas.length === 1, after.subschemas.length === 1];
  return isOldSingle ? isNewSingle || after.criterion === 'oneOf' : isNewSingle && before.criterion === 'allOf';
}

function stringChanges(before: StringNode, after: StringNode): readonly BreakingChange[] {
  const changes = [...limitChanges(before.limits, after.limits)];
  if (after.pattern !== undefined && after.pattern !== before.pattern) {
    changes.push(...change(before.pattern === undefined ? 'PATTERN_ADDED' : 'PATTERN_CHANGED', '/pattern'));
  }
  return changes;
}

function numberChanges(before: NumberNode, after: NumberNode): readonly BreakingChange[] {
  const changes = [...limitChanges(before.limits, after.limits)];
  const [old, factor] = [before.multipleOf, after.multipleOf];
  if (factor !== undefined && old === undefined) changes.push(...change('MULTIPLE_OF_ADDED', '/multipleOf'));
  if (factor !== undefined && old !== undefined && !isMultiple(old, factor)) {
    changes.push(...change(isMultiple(factor, old) ? 'MULTIPLE_OF_EXPANDED' : 'MULTIPLE_OF_CHANGED', '/multipleOf'));
  }
  if (after.isInteger && !before.isInteger) changes.push(...change('TYPE_NARROWED'));
  return changes;
}

/** Reports whether one number is a multiple of the other, although 0.3 / 0.1 is not exactly 3 in floating point. */
function isMultiple(number: number, factor: number): boolean {
  const quotient = number / factor;
  return Math.abs(quotient - Math.round(quotient)) <= 1e-9 * Math.abs(quotient);
}

function compile(pattern: string): RE2JS | undefined {
  const { RE2JS } = loadRe2js();
  try {
    return RE2JS.compile(pattern);
  } catch {
    return undefined;
  }
}

/** The cost of comparing a node without its subschemas, in budget steps. */
function sizeOf(node: SchemaNode): number {
  if (node.kind === 'enum') return node.values.size / 4;
  if (node.kind === 'array') return 2 + node.prefixItems.length;
  if (node.kind !== 'object') return 1;
  let size = 2 + node.properties.size + node.schemaDependencies.size;
  for (const names of node.propertyDependencies.values()) size += 1 + names.size;
  return size;
}

function resolve(node: SchemaNode | undefined, budget: ComparisonBudget): SchemaNode | undefined {
  if (node?.kind !== 'reference') return node;
  const seen = new Set<SchemaNode>();
  let found: SchemaNode | undefined = node;
  while (found?.kind === 'reference' && !seen.has(found)) {
    seen.add(found);
    found = found.target.schema;
  }
  budget.spend(seen.size);
  return found;
}

/** The size of a maximum bipartite matching: the most pairs of a left and a right item that fit, with no item used twice. */
function maximumMatching(
  leftCount: number,
  rightCount: number,
  isCompatible: (left: number, right: number) => boolean,
  budget: ComparisonBudget,
): number {
  const leftOf = new Map<number, number>();
  // Most changes keep the order of the parts, so the search begins after the last partner.
  let start = 0;

  /** Searches an augmenting path: matches an item, and moves matched items to other partners where that is needed. */
  const assign = (left: number, tried: Set<number>): boolean => {
    for (let i = 0; i < rightCount; i++) {
      const right = (start + i) % rightCount;
      budget.spend(1 / 8);
      if (tried.has(right) || !isCompatible(left, right)) continue;
      tried.add(right);
      const currentMatch = leftOf.get(right);
      if (currentMatch === undefined || assign(currentMatch, tried)) {
        leftOf.set(right, left);
        if (currentMatch === undefined) start = right + 1;
        return true;
      }
    }
    return false;
  };

  for (let left = 0; left < leftCount && leftOf.size < rightCount; left++) assign(left, new Set());
  return leftOf.size;
}
