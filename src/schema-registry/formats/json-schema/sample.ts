/** Finds an example for a JSON Schema: it builds candidates from the keywords, and lets the validator choose. */
import type { LosslessJson, LosslessJsonObject } from '../../../common/base/text/json-values.ts';
import { SampleBudget } from '../sample-budget.ts';
import { type CompiledSchema, canonicalText } from './compiled-schema.ts';
import { patternSample } from './pattern-sample.ts';
import { Patterns } from './patterns.ts';
import { limitsOf, numberSamples, stringSamples } from './scalar-samples.ts';
import type { JsonSchemaValidator } from './validator.ts';

/** Schemas that all apply to one value. */
type Schemas = readonly CompiledSchema[];

interface Location {
  readonly name: string;
  /** The schemas of the enclosing values. Meeting them again is recursion. */
  readonly enclosing: Schemas;
}

const TYPES = ['string', 'number', 'integer', 'boolean', 'object', 'array', 'null'];

export function sampleOf(validator: JsonSchemaValidator, nowMs: number): LosslessJson {
  validator.resetBudget();
  const sampler = new Sampler(validator, nowMs);
  const [value] = sampler.values([validator.root], { name: 'text', enclosing: [] });
  if (value === undefined) throw new Error('No value was found that matches the schema; add one to its "examples"');
  return value;
}

function listOf(json: LosslessJson | undefined): LosslessJson[] {
  return Array.isArray(json) ? json : [];
}

class Sampler {
  readonly #validator: JsonSchemaValidator;
  readonly #nowMs: number;
  readonly #budget = new SampleBudget();
  readonly #patterns = new Patterns();

  constructor(validator: JsonSchemaValidator, nowMs: number) {
    this.#validator = validator;
    this.#nowMs = nowMs;
  }

  /** Distinct valid values, best first. */
  *values(schemas: Schemas, { name, enclosing }: Location): Generator<LosslessJson> {
    const isRecursive = schemas.length > 0 && schemas.every((schema) => enclosing.includes(schema));
    const seen = new Set<string>();
    for (const flat of this.#flatten(schemas, [])) {
      for (const value of this.#candidates(flat, { name, enclosing: [...enclosing, ...flat] }, isRecursive)) {
        const text = canonicalText(value);
        this.#budget.spend(text.length);
        if (!seen.has(text) && schemas.every((schema) => this.#validator.matches(value, schema))) yield value;
        seen.add(text);
      }
    }
  }

  /** Follows references and `allOf`, once for each choice among `anyOf`, `oneOf` and `if`. */
  *#flatten([schema, ...rest]: Schemas, done: Schemas): Generator<Schemas> {
    this.#budget.spend(done.length + rest.length);
    if (schema === undefined) return yield done;
    if (schema.isNever) return;
    if (done.includes(schema)) return yield* this.#flatten(rest, done);
    const targets = ['$ref', '$dynamicRef', '$recursiveRef'].flatMap((keyword) => {
      const reference = schema.keywords.get(keyword);
      return (typeof reference === 'string' && schema.target(reference)) || [];
    });
    const subschemas = (...keywords: string[]): Schemas => keywords.flatMap((name) => schema.subschema(name) ?? []);
    const choices = (keyword: string): Schemas[] => {
      const isNull = (branch: CompiledSchema): number => Number(branch.keywords.get('type') === 'null');
      const branches = schema.list(keyword).toSorted((a, b) => isNull(a) - isNull(b));
      return branches.length === 0 ? [[]] : branches.map((branch) => [branch]);
    };
    const conditional = schema.keywords.has('if') ? [subschemas('if', 'then'), subschemas('else')] : [[]];
    const dependent = ['dependentSchemas', 'dependencies'].flatMap((name) => [...(schema.map(name)?.values() ?? [])]);
    if (dependent.length > 0) conditional.push(...conditional.map((branch) => [...branch, ...dependent]));
    for (const any of choices('anyOf'))
      for (const one of choices('oneOf'))
        for (const branch of conditional)
          yield* this.#flatten([targets, schema.list('allOf'), any, one, branch, rest].flat(), [...done, schema]);
  }

  *#candidates(schemas: Schemas, location: Location, isRecursive: boolean): Generator<LosslessJson> {
    for (const { keywords } of schemas) {
      yield* listOf(keywords.get('examples'));
      yield* [keywords.get('const'), keywords.get('default') ?? undefined].filter((value) => value !== undefined);
      yield* listOf(keywords.get('enum'));
      if (keywords.has('const') || keywords.has('enum')) return;
    }
    const declared = schemas.map((schema) => schema.types()).filter((types) => types.length > 0);
    const implied = declared.length > 0 ? [] : schemas.flatMap((schema) => schema.shapes());
    for (const type of new Set([...implied.filter((shape) => shape !== 'null'), ...TYPES])) {
      if (!declared.every((types) => types.includes(type) || (type === 'integer' && types.includes('number'))))
        continue;
      if (type === 'string') yield* stringSamples(schemas, location.name, this.#nowMs, this.#budget);
      else if (type === 'number' || type === 'integer') yield* numberSamples(schemas, type === 'integer');
      else if (type === 'boolean') yield* [true, false];
      else if (type === 'null') yield null;
      else if (type === 'array') yield* isRecursive ? [[]] : this.#arrays(schemas, location);
      else if (type === 'object') yield* isRecursive ? [new Map()] : this.#objects(schemas, location);
    }
  }

  *#arrays(schemas: Schemas, location: Location): Generator<LosslessJson> {
    const tupleOf = (schema: CompiledSchema): Schemas => [...schema.list('prefixItems'), ...schema.list('items')];
    const contains = schemas.flatMap((schema) => schema.subschema('contains') ?? []);
    const tupleLength = Math.max(0, ...schemas.map((schema) => tupleOf(schema).length));
    const containsEnd = tupleLength + Math.max(Math.sign(contains.length), ...limitsOf(schemas, 'minContains'));
    const wanted = Math.max(Number(this.#budget.allowsOptional), containsEnd, ...limitsOf(schemas, 'minItems'));
    const isUnique = schemas.some(({ keywords }) => keywords.get('uniqueItems') === true);
    const items: LosslessJson[] = [];
    const used = new Set<string>();
    for (let i = 0; i < Math.min(wanted, ...limitsOf(schemas, 'maxItems')) && i === items.length; i++) {
      const itemSchemas = schemas.flatMap(
        (schema) => tupleOf(schema)[i] ?? schema.subschema('items') ?? schema.subschema('additionalItems') ?? [],
      );
      for (const item of this.values(
        itemSchemas.concat(i >= tupleLength && i < containsEnd ? contains : []),
        location,
      )) {
        if (isUnique && used.has(canonicalText(item))) continue;
        used.add(canonicalText(item));
        items.push(item);
        break;
      }
    }
    yield* [items, []];
  }

  /** First with all properties, then with as few as possible, then with other values. */
  *#objects(schemas: Schemas, { enclosing }: Location): Generator<LosslessJson> {
    const valuesOf = (name: string) => this.values(this.#propertySchemas(schemas, name), { name, enclosing });
    const required = withDependencies(
      schemas,
      schemas.flatMap(({ keywords }) => listOf(keywords.get('required'))),
    );
    const declared = schemas.flatMap((schema) => [...(schema.map('properties')?.keys() ?? [])]);
    const minSize = Math.max(0, ...limitsOf(schemas, 'minProperties'));
    const isNested = (schema: CompiledSchema): boolean => enclosing.indexOf(schema) < enclosing.lastIndexOf(schema);
    const wantsOptional = minSize > 0 || !schemas.filter(({ keywords }) => keywords.has('properties')).every(isNested);
    const full: LosslessJsonObject = new Map();
    for (const name of withDependencies(schemas, [...declared, ...required])) {
      const [value] = required.has(name) || (wantsOptional && this.#budget.allowsOptional) ? valuesOf(name) : [];
      if (value !== undefined) full.set(name, value);
      else if (required.has(name)) return;
    }
    for (const name of this.#furtherNames(schemas, enclosing)) {
      if (full.size >= Math.max(minSize, Number(declared.length === 0))) break;
      const [value] = valuesOf(name);
      if (value !== undefined) full.set(name, value);
    }
    yield full;
    const optional = [...full.keys()].filter((name) => !required.has(name));
    const without = (names: readonly string[]) => new Map([...full].filter(([name]) => !names.includes(name)));
    yield without(optional.slice(Math.max(0, minSize - required.size)));
    for (const name of optional) yield without([name]);
    for (const name of full.keys()) {
      const [, second, third, fourth] = valuesOf(name);
      for (const value of [second, third, fourth]) if (value !== undefined) yield new Map(full).set(name, value);
    }
  }

  /** Names for properties that the schemas do not list. */
  *#furtherNames(schemas: Schemas, enclosing: Schemas): Generator<string> {
    for (const pattern of schemas.flatMap((schema) => [...(schema.map('patternProperties')?.keys() ?? [])]))
      for (const variant of [0, 2, 3]) yield patternSample(pattern, 1, variant, this.#budget);
    const nameSchemas = schemas.flatMap((schema) => schema.subschema('propertyNames') ?? []);
    for (const name of this.values(nameSchemas, { name: 'key', enclosing })) {
      if (typeof name !== 'string') return;
      yield name;
    }
  }

  #propertySchemas(schemas: Schemas, name: string): Schemas {
    return schemas.flatMap((schema) => {
      const own = [...(schema.map('patternProperties') ?? [])]
        .flatMap(([pattern, subschema]) => (this.#patterns.matches(pattern, name) ? subschema : []))
        .concat(schema.map('properties')?.get(name) ?? []);
      return own.length > 0 ? own : (schema.subschema('additionalProperties') ?? []);
    });
  }
}

/** Adds the properties that the given ones require. */
function withDependencies(schemas: Schemas, names: readonly LosslessJson[]): Set<string> {
  const all = new Set(names.map(String));
  const tables = schemas.flatMap(({ keywords }) => [keywords.get('dependentRequired'), keywords.get('dependencies')]);
  for (const name of all)
    for (const table of tables)
      if (table instanceof Map) for (const other of listOf(table.get(name))) all.add(String(other));
  return all;
}
