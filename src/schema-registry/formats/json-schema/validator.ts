/** Checks values against JSON schemas of the drafts 4 to 2020-12, with exact numbers. */

import type { LosslessJson, LosslessJsonObject } from '../../../common/base/text/json-values.ts';
import type { ValueShape } from '../../types.ts';
import { type JsonPath, mismatchError, NO_VALUE } from '../mismatch.ts';
import { type CompiledSchema, canonicalText, SchemaCompiler } from './compiled-schema.ts';
import { Patterns } from './patterns.ts';
import type { RefResolver } from './ref-resolver.ts';

/** Schemas can refer to themselves, so that a check might never end. */
const MAX_STEPS = 3_000_000;
const CHARACTERS_PER_STEP = 8;

interface Violation {
  readonly path: JsonPath | undefined;
  readonly expected: string;
  readonly received: LosslessJson | undefined;
}

/** The value being validated. */
interface Instance {
  readonly value: LosslessJson;
  readonly path: JsonPath | undefined;
  /** The evaluated properties or items; tracked only for `unevaluatedProperties` and `unevaluatedItems`. */
  readonly evaluated?: Set<string | number> | undefined;
}

export class JsonSchemaValidator {
  readonly root: CompiledSchema;
  readonly #patterns = new Patterns();
  /** The dynamic scope: the schema resources entered so far, outermost first. */
  #scope: CompiledSchema[] = [];
  #stepsLeft = 0;

  constructor(resolver: RefResolver) {
    this.root = new SchemaCompiler(resolver).of(resolver.root);
  }

  get shapes(): Set<ValueShape> {
    const shapes = this.root.shapes();
    return new Set(shapes.length > 0 ? shapes : ['object', 'array', 'other']);
  }

  /** Throws Error when the value does not fit the schema, and when the check would take too long. */
  validate(value: LosslessJson): void {
    this.resetBudget();
    const violation = this.#check(value, this.root);
    if (violation) throw mismatchError(violation.path, violation.expected, violation.received);
  }

  /** Checks against a subschema. All calls after {@link resetBudget} share one budget, and throw Error beyond it. */
  matches(value: LosslessJson, schema: CompiledSchema): boolean {
    return this.#check(value, schema) === undefined;
  }

  resetBudget(): void {
    this.#stepsLeft = MAX_STEPS;
    this.#patterns.resetBudget();
  }

  #check(value: LosslessJson, schema: CompiledSchema): Violation | undefined {
    this.#scope = [];
    try {
      return this.#validate(schema, { value, path: undefined });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new Error(
        'The value cannot be checked: it is nested too deeply, or the schema refers to itself without end',
      );
    }
  }

  readonly #spend = (characters: number): void => {
    this.#stepsLeft -= characters / CHARACTERS_PER_STEP;
    if (this.#stepsLeft < 0) throw new Error(`The value cannot be checked: it takes more than ${MAX_STEPS} steps`);
  };

  #validate(schema: CompiledSchema, outer: Instance): Violation | undefined {
    this.#spend(CHARACTERS_PER_STEP);
    const { value, path } = outer;
    const expected = schema.isNever ? NO_VALUE : schema.checkAssertions(value, this.#patterns, this.#spend);
    if (expected !== undefined) return { path, expected, received: value };
    const unevaluated = schema.subschema(Array.isArray(value) ? 'unevaluatedItems' : 'unevaluatedProperties');
    const instance = unevaluated ? { value, path, evaluated: new Set<string | number>() } : outer;
    const entersResource = this.#scope.at(-1)?.base !== schema.base;
    if (entersResource) this.#scope.push(schema);
    const violation =
      this.#validateRefs(schema, instance) ??
      this.#validateCombinators(schema, instance) ??
      (value instanceof Map ? this.#validateObject(schema, value, instance) : undefined) ??
      (Array.isArray(value) ? this.#validateArray(schema, value, instance) : undefined) ??
      (unevaluated && this.#validateUnevaluated(unevaluated, instance, outer));
    if (entersResource) this.#scope.pop();
    return violation;
  }

  /** Validates against a subschema that may fail, as in `anyOf`. It adds to `evaluated` only on success. */
  #tryValidate(schema: CompiledSchema, { value, path, evaluated }: Instance): Violation | undefined {
    const branchEvaluated = evaluated && new Set<string | number>();
    const violation = this.#validate(schema, { value, path, evaluated: branchEvaluated });
    if (violation === undefined) for (const name of branchEvaluated ?? []) evaluated?.add(name);
    return violation;
  }

  #validateMember(
    schema: CompiledSchema,
    name: string | number,
    value: LosslessJson,
    { path, evaluated }: Instance,
  ): Violation | undefined {
    evaluated?.add(name);
    return this.#validate(schema, { value, path: { parent: path, name } });
  }

  #validateRefs(schema: CompiledSchema, instance: Instance): Violation | undefined {
    for (const keyword of REFERENCES) {
      const reference = schema.keywords.get(keyword);
      const target = typeof reference === 'string' ? this.#targetOf(schema, keyword, reference) : undefined;
      const violation = target && this.#validate(target, instance);
      if (violation) return violation;
    }
    return undefined;
  }

  /** A dynamic reference leads to the outermost resource that has the same anchor as its target. */
  #targetOf(schema: CompiledSchema, keyword: string, reference: string): CompiledSchema | undefined {
    const target = schema.target(reference);
    if (keyword === '$ref') return target;
    const isRecursive = (root: CompiledSchema | undefined): boolean => root?.keywords.get('$recursiveAnchor') === true;
    const name = reference.slice(reference.indexOf('#') + 1);
    const isDynamic = keyword === '$dynamicRef';
    if (isDynamic ? target?.keywords.get('$dynamicAnchor') !== name : !isRecursive(target)) return target;
    for (const entered of this.#scope) {
      const found = isDynamic ? entered.dynamicAnchor(name) : entered.target('#');
      if (isDynamic ? found : isRecursive(found)) return found;
    }
    return target;
  }

  #validateCombinators(schema: CompiledSchema, instance: Instance): Violation | undefined {
    const { value, path } = instance;
    for (const subschema of schema.list('allOf')) {
      const violation = this.#validate(subschema, instance);
      if (violation) return violation;
    }
    const violation =
      this.#validateAlternatives(schema, 'anyOf', instance) ?? this.#validateAlternatives(schema, 'oneOf', instance);
    if (violation) return violation;
    const forbidden = schema.subschema('not');
    if (forbidden && !this.#validate(forbidden, { value, path })) {
      return { path, expected: 'a value that does not fit the schema of "not"', received: value };
    }
    const condition = schema.subschema('if');
    const consequence = condition && schema.subschema(this.#tryValidate(condition, instance) ? 'else' : 'then');
    return consequence && this.#validate(consequence, instance);
  }

  #validateAlternatives(schema: CompiledSchema, keyword: 'anyOf' | 'oneOf', instance: Instance): Violation | undefined {
    const subschemas = schema.list(keyword);
    if (subschemas.length === 0) return undefined;
    const violations: Violation[] = [];
    for (const subschema of subschemas) {
      const violation = this.#tryValidate(subschema, instance);
      if (violation) violations.push(violation);
      else if (keyword === 'anyOf' && instance.evaluated === undefined) return undefined;
    }
    const matchCount = subschemas.length - violations.length;
    if (matchCount === 0) return bestMatch(violations, instance.path);
    if (matchCount === 1 || keyword === 'anyOf') return undefined;
    const expected = `a value that fits one schema of "oneOf", not ${matchCount},`;
    return { path: instance.path, expected, received: instance.value };
  }

  #validateObject(schema: CompiledSchema, value: LosslessJsonObject, instance: Instance): Violation | undefined {
    const requiredViolation =
      this.#validateRequired(schema.keywords.get('required'), value, instance) ??
      this.#validateDependencies(schema, value, instance);
    if (requiredViolation) return requiredViolation;
    const [properties, patternProperties] = [schema.map('properties'), schema.map('patternProperties')];
    const [additional, names] = [schema.subschema('additionalProperties'), schema.subschema('propertyNames')];
    if (!properties && !patternProperties && !additional && !names) return undefined;
    for (const [name, member] of value) {
      this.#spend(CHARACTERS_PER_STEP + (patternProperties?.size ?? 0) * (name.length + CHARACTERS_PER_STEP));
      const nameViolation = names && this.#validate(names, { value: name, path: { parent: instance.path, name } });
      if (nameViolation) return { ...nameViolation, expected: `as the name, ${nameViolation.expected}` };
      const propertySchema = properties?.get(name);
      const subschemas = propertySchema ? [propertySchema] : [];
      for (const [pattern, subschema] of patternProperties ?? [])
        if (this.#patterns.matches(pattern, name)) subschemas.push(subschema);
      if (subschemas.length === 0 && additional) subschemas.push(additional);
      for (const subschema of subschemas) {
        const violation = this.#validateMember(subschema, name, member, instance);
        if (violation) return violation;
      }
    }
    return undefined;
  }

  #validateRequired(
    names: LosslessJson | undefined,
    value: LosslessJsonObject,
    { path }: Instance,
  ): Violation | undefined {
    if (!Array.isArray(names)) return undefined;
    this.#spend(names.length);
    const name = names.find((one) => typeof one === 'string' && !value.has(one));
    return typeof name === 'string'
      ? { path: { parent: path, name }, expected: 'a value', received: undefined }
      : undefined;
  }

  #validateDependencies(schema: CompiledSchema, value: LosslessJsonObject, instance: Instance): Violation | undefined {
    for (const keyword of DEPENDENCIES) {
      const dependencies = schema.keywords.get(keyword);
      if (!(dependencies instanceof Map)) continue;
      this.#spend(dependencies.size);
      for (const [name, dependency] of dependencies) {
        if (!value.has(name)) continue;
        const subschema = Array.isArray(dependency) ? undefined : schema.map(keyword)?.get(name);
        const violation = subschema
          ? this.#validate(subschema, instance)
          : this.#validateRequired(dependency, value, instance);
        if (violation) return violation;
      }
    }
    return undefined;
  }

  #validateArray(schema: CompiledSchema, items: readonly LosslessJson[], instance: Instance): Violation | undefined {
    const isTuple = Array.isArray(schema.keywords.get('items'));
    const [first, additional] = [
      schema.list(isTuple ? 'items' : 'prefixItems'),
      schema.subschema(isTuple ? 'additionalItems' : 'items'),
    ];
    for (const [index, item] of items.entries()) {
      const subschema = first[index] ?? additional;
      if (!subschema) break;
      const violation = this.#validateMember(subschema, index, item, instance);
      if (violation) return violation;
    }
    const repeated =
      schema.keywords.get('uniqueItems') === true ? this.#validateUniqueItems(items, instance) : undefined;
    return repeated ?? this.#validateContains(schema, items, instance);
  }

  #validateUniqueItems(items: readonly LosslessJson[], { path }: Instance): Violation | undefined {
    const texts = new Set<string>();
    for (const [name, item] of items.entries()) {
      const text = canonicalText(item);
      this.#spend(text.length);
      if (texts.has(text))
        return { path: { parent: path, name }, expected: 'an item that is not there yet', received: item };
      texts.add(text);
    }
    return undefined;
  }

  #validateContains(
    schema: CompiledSchema,
    items: readonly LosslessJson[],
    { path, evaluated, value }: Instance,
  ): Violation | undefined {
    const subschema = schema.subschema('contains');
    if (!subschema) return undefined;
    let count = 0;
    for (const [index, item] of items.entries()) {
      if (this.#validate(subschema, { value: item, path })) continue;
      count++;
      if (schema.containsEvaluates) evaluated?.add(index);
    }
    const [min = 1, max = Number.POSITIVE_INFINITY] = [schema.count('minContains'), schema.count('maxContains')];
    if (count >= min && count <= max) return undefined;
    const amount = count < min ? `at least ${min}` : `at most ${max}`;
    return { path, expected: `an array in which ${amount} of the items fit the schema of "contains"`, received: value };
  }

  #validateUnevaluated(
    unevaluated: CompiledSchema,
    { value, evaluated }: Instance,
    outer: Instance,
  ): Violation | undefined {
    if (!(value instanceof Map) && !Array.isArray(value)) return undefined;
    for (const [name, member] of value.entries()) {
      outer.evaluated?.add(name);
      const violation = evaluated?.has(name) ? undefined : this.#validateMember(unevaluated, name, member, outer);
      if (violation) return violation;
    }
    return undefined;
  }
}

const REFERENCES = ['$ref', '$dynamicRef', '$recursiveRef'];
const DEPENDENCIES = ['dependencies', 'dependentRequired', 'dependentSchemas'];
const MAX_ALTERNATIVES = 10;

/** The deepest violation belongs to the alternative that the user most likely intended. */
function bestMatch(violations: readonly Violation[], path: JsonPath | undefined): Violation | undefined {
  const depthOf = (violation: Violation): number => {
    let depth = 0;
    for (let at = violation.path; at !== undefined && at !== path; at = at.parent) depth++;
    return depth;
  };
  const [first] = violations.toSorted((a, b) => depthOf(b) - depthOf(a));
  if (first === undefined || first.path !== path) return first;
  const expected = new Set(violations.flatMap((violation) => violation.expected.split(' or ')));
  return { ...first, expected: [...expected].slice(0, MAX_ALTERNATIVES).join(' or ') };
}
