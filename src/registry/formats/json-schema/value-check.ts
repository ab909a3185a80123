/** Checks values against JSON schemas of the drafts 4 to 2020-12, with exact numbers. */

import type { Json, JsonObject } from '../../../base/text/json-values.ts';
import type { ValueShape } from '../../types.ts';
import { mismatch, NO_VALUE, type Place } from '../mismatch.ts';
import type { Documents } from './documents.ts';
import { Patterns } from './patterns.ts';
import { canonicalText, type Rule, Rules } from './value-rules.ts';

/** Schemas can refer to themselves, so that a check might never end. */
const MAX_STEPS = 3_000_000;
const CHARACTERS_A_STEP = 8;

interface Problem {
  readonly place: Place | undefined;
  readonly needed: string;
  readonly received: Json | undefined;
}

/** The value being validated. */
interface Subject {
  readonly value: Json;
  readonly place: Place | undefined;
  /** The evaluated properties or items; tracked only for `unevaluatedProperties` and `unevaluatedItems`. */
  readonly seen?: Set<string | number> | undefined;
}

export class ValueCheck {
  readonly #root: Rule;
  readonly #patterns = new Patterns();
  /** The dynamic scope: the schema resources entered so far, outermost first. */
  #scope: Rule[] = [];
  #stepsLeft = 0;

  constructor(documents: Documents) {
    this.#root = new Rules(documents).of(documents.root);
  }

  get shapes(): Set<ValueShape> {
    const shapes = this.#root.shapes();
    return new Set(shapes.length > 0 ? shapes : ['object', 'array', 'other']);
  }

  /** Throws Error when the value does not fit the schema, and when the check would take too long. */
  check(value: Json): void {
    this.#scope = [];
    this.#stepsLeft = MAX_STEPS;
    this.#patterns.restart();
    let problem: Problem | undefined;
    try {
      problem = this.#find(this.#root, { value, place: undefined });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new Error(
        'The value cannot be checked: it is nested too deeply, or the schema refers to itself without end',
      );
    }
    if (problem) throw mismatch(problem.place, problem.needed, problem.received);
  }

  readonly #spend = (characters: number): void => {
    this.#stepsLeft -= characters / CHARACTERS_A_STEP;
    if (this.#stepsLeft < 0) throw new Error(`The value cannot be checked: it takes more than ${MAX_STEPS} steps`);
  };

  #find(rule: Rule, outer: Subject): Problem | undefined {
    this.#spend(CHARACTERS_A_STEP);
    const { value, place } = outer;
    const needed = rule.isNever ? NO_VALUE : rule.needed(value, this.#patterns, this.#spend);
    if (needed !== undefined) return { place, needed, received: value };
    const rest = rule.part(Array.isArray(value) ? 'unevaluatedItems' : 'unevaluatedProperties');
    const subject = rest ? { value, place, seen: new Set<string | number>() } : outer;
    const isEntered = this.#scope.at(-1)?.base !== rule.base;
    if (isEntered) this.#scope.push(rule);
    const problem =
      this.#findInTargets(rule, subject) ??
      this.#findInParts(rule, subject) ??
      (value instanceof Map ? this.#findInObject(rule, value, subject) : undefined) ??
      (Array.isArray(value) ? this.#findInArray(rule, value, subject) : undefined) ??
      (rest && this.#findInRest(rest, subject, outer));
    if (isEntered) this.#scope.pop();
    return problem;
  }

  /** Validates against a subschema that may fail, as in `anyOf`. It adds to `evaluated` only on success. */
  #try(rule: Rule, { value, place, seen }: Subject): Problem | undefined {
    const own = seen && new Set<string | number>();
    const problem = this.#find(rule, { value, place, seen: own });
    if (problem === undefined) for (const name of own ?? []) seen?.add(name);
    return problem;
  }

  #findInMember(rule: Rule, name: string | number, value: Json, { place, seen }: Subject): Problem | undefined {
    seen?.add(name);
    return this.#find(rule, { value, place: { parent: place, name } });
  }

  #findInTargets(rule: Rule, subject: Subject): Problem | undefined {
    for (const keyword of REFERENCES) {
      const reference = rule.keywords.get(keyword);
      const target = typeof reference === 'string' ? this.#targetOf(rule, keyword, reference) : undefined;
      const problem = target && this.#find(target, subject);
      if (problem) return problem;
    }
    return undefined;
  }

  /** A dynamic reference leads to the outermost resource that has the same anchor as its target. */
  #targetOf(rule: Rule, keyword: string, reference: string): Rule | undefined {
    const target = rule.target(reference);
    if (keyword === '$ref') return target;
    const isRecursive = (root: Rule | undefined): boolean => root?.keywords.get('$recursiveAnchor') === true;
    const name = reference.slice(reference.indexOf('#') + 1);
    const isDynamic = keyword === '$dynamicRef';
    if (isDynamic ? target?.keywords.get('$dynamicAnchor') !== name : !isRecursive(target)) return target;
    for (const entered of this.#scope) {
      const found = isDynamic ? entered.dynamicAnchor(name) : entered.target('#');
      if (isDynamic ? found : isRecursive(found)) return found;
    }
    return target;
  }

  #findInParts(rule: Rule, subject: Subject): Problem | undefined {
    const { value, place } = subject;
    for (const part of rule.list('allOf')) {
      const problem = this.#find(part, subject);
      if (problem) return problem;
    }
    const problem = this.#findInChoice(rule, 'anyOf', subject) ?? this.#findInChoice(rule, 'oneOf', subject);
    if (problem) return problem;
    const forbidden = rule.part('not');
    if (forbidden && !this.#find(forbidden, { value, place })) {
      return { place, needed: 'a value that does not fit the schema of "not"', received: value };
    }
    const condition = rule.part('if');
    const consequence = condition && rule.part(this.#try(condition, subject) ? 'else' : 'then');
    return consequence && this.#find(consequence, subject);
  }

  #findInChoice(rule: Rule, keyword: 'anyOf' | 'oneOf', subject: Subject): Problem | undefined {
    const parts = rule.list(keyword);
    if (parts.length === 0) return undefined;
    const problems: Problem[] = [];
    for (const part of parts) {
      const problem = this.#try(part, subject);
      if (problem) problems.push(problem);
      else if (keyword === 'anyOf' && subject.seen === undefined) return undefined;
    }
    const fitting = parts.length - problems.length;
    if (fitting === 0) return closestOf(problems, subject.place);
    if (fitting === 1 || keyword === 'anyOf') return undefined;
    const needed = `a value that fits one schema of "oneOf", not ${fitting},`;
    return { place: subject.place, needed, received: subject.value };
  }

  #findInObject(rule: Rule, value: JsonObject, subject: Subject): Problem | undefined {
    const early =
      this.#findMissing(rule.keywords.get('required'), value, subject) ??
      this.#findInDependencies(rule, value, subject);
    if (early) return early;
    const [properties, patterned] = [rule.map('properties'), rule.map('patternProperties')];
    const [others, names] = [rule.part('additionalProperties'), rule.part('propertyNames')];
    if (!properties && !patterned && !others && !names) return undefined;
    for (const [name, member] of value) {
      this.#spend(CHARACTERS_A_STEP + (patterned?.size ?? 0) * (name.length + CHARACTERS_A_STEP));
      const wrongName = names && this.#find(names, { value: name, place: { parent: subject.place, name } });
      if (wrongName) return { ...wrongName, needed: `as the name, ${wrongName.needed}` };
      const listed = properties?.get(name);
      const parts = listed ? [listed] : [];
      for (const [pattern, part] of patterned ?? []) if (this.#patterns.matches(pattern, name)) parts.push(part);
      if (parts.length === 0 && others) parts.push(others);
      for (const part of parts) {
        const problem = this.#findInMember(part, name, member, subject);
        if (problem) return problem;
      }
    }
    return undefined;
  }

  #findMissing(names: Json | undefined, value: JsonObject, { place }: Subject): Problem | undefined {
    if (!Array.isArray(names)) return undefined;
    this.#spend(names.length);
    const name = names.find((one) => typeof one === 'string' && !value.has(one));
    return typeof name === 'string'
      ? { place: { parent: place, name }, needed: 'a value', received: undefined }
      : undefined;
  }

  #findInDependencies(rule: Rule, value: JsonObject, subject: Subject): Problem | undefined {
    for (const keyword of DEPENDENCIES) {
      const dependencies = rule.keywords.get(keyword);
      if (!(dependencies instanceof Map)) continue;
      this.#spend(dependencies.size);
      for (const [name, dependency] of dependencies) {
        if (!value.has(name)) continue;
        const part = Array.isArray(dependency) ? undefined : rule.map(keyword)?.get(name);
        const problem = part ? this.#find(part, subject) : this.#findMissing(dependency, value, subject);
        if (problem) return problem;
      }
    }
    return undefined;
  }

  #findInArray(rule: Rule, items: readonly Json[], subject: Subject): Problem | undefined {
    const isTuple = Array.isArray(rule.keywords.get('items'));
    const [first, others] = [
      rule.list(isTuple ? 'items' : 'prefixItems'),
      rule.part(isTuple ? 'additionalItems' : 'items'),
    ];
    for (const [index, item] of items.entries()) {
      const part = first[index] ?? others;
      if (!part) break;
      const problem = this.#findInMember(part, index, item, subject);
      if (problem) return problem;
    }
    const repeated = rule.keywords.get('uniqueItems') === true ? this.#findRepeated(items, subject) : undefined;
    return repeated ?? this.#findContained(rule, items, subject);
  }

  #findRepeated(items: readonly Json[], { place }: Subject): Problem | undefined {
    const texts = new Set<string>();
    for (const [name, item] of items.entries()) {
      const text = canonicalText(item);
      this.#spend(text.length);
      if (texts.has(text))
        return { place: { parent: place, name }, needed: 'an item that is not there yet', received: item };
      texts.add(text);
    }
    return undefined;
  }

  #findContained(rule: Rule, items: readonly Json[], { place, seen, value }: Subject): Problem | undefined {
    const part = rule.part('contains');
    if (!part) return undefined;
    let count = 0;
    for (const [index, item] of items.entries()) {
      if (this.#find(part, { value: item, place })) continue;
      count++;
      if (rule.containsEvaluates) seen?.add(index);
    }
    const [min = 1, max = Number.POSITIVE_INFINITY] = [rule.count('minContains'), rule.count('maxContains')];
    if (count >= min && count <= max) return undefined;
    const amount = count < min ? `at least ${min}` : `at most ${max}`;
    return { place, needed: `an array in which ${amount} of the items fit the schema of "contains"`, received: value };
  }

  #findInRest(rest: Rule, { value, seen }: Subject, outer: Subject): Problem | undefined {
    if (!(value instanceof Map) && !Array.isArray(value)) return undefined;
    for (const [name, member] of value.entries()) {
      outer.seen?.add(name);
      const problem = seen?.has(name) ? undefined : this.#findInMember(rest, name, member, outer);
      if (problem) return problem;
    }
    return undefined;
  }
}

const REFERENCES = ['$ref', '$dynamicRef', '$recursiveRef'];
const DEPENDENCIES = ['dependencies', 'dependentRequired', 'dependentSchemas'];
const MAX_ALTERNATIVES = 10;

/** The deepest violation belongs to the alternative that the user most likely intended. */
function closestOf(problems: readonly Problem[], place: Place | undefined): Problem | undefined {
  const depthOf = (problem: Problem): number => {
    let depth = 0;
    for (let at = problem.place; at !== undefined && at !== place; at = at.parent) depth++;
    return depth;
  };
  const [first] = problems.toSorted((a, b) => depthOf(b) - depthOf(a));
  if (first === undefined || first.place !== place) return first;
  const needed = new Set(problems.flatMap((problem) => problem.needed.split(' or ')));
  return { ...first, needed: [...needed].slice(0, MAX_ALTERNATIVES).join(' or ') };
}
