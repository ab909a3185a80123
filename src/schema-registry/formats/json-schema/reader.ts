import { type LosslessJson, printJson } from '../../../common/base/text/json-values.ts';
import type { SteppedTask } from '../../time-slicer.ts';
import { InvalidSchemaError } from '../../types.ts';
import { invalidKeywordError, Keywords } from './keywords.ts';
import type { AdditionalRule, ReferenceNode, SchemaNode } from './nodes.ts';
import type { LocatedSchema, RefResolver } from './ref-resolver.ts';

const CRITERIA = ['allOf', 'anyOf', 'oneOf'] as const;
const STRING_LIMITS = ['minLength', 'maxLength'];
const NUMBER_LIMITS = ['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum'];
const OBJECT_LIMITS = ['minProperties', 'maxProperties'];
const ARRAY_LIMITS = ['minItems', 'maxItems', 'maxContains'];

type ConstrainedType = 'array' | 'object' | 'number' | 'string';
const CONSTRAINED_TYPES: readonly ConstrainedType[] = ['array', 'object', 'number', 'string'];

/** The keywords that restrict values of one type. Schemas can use them without naming the type. */
const KEYWORDS: Readonly<Record<ConstrainedType, readonly string[]>> = {
  array: ['minItems', 'maxItems', 'items', 'additionalItems', 'uniqueItems', 'contains'],
  object: [
    ...['minProperties', 'maxProperties', 'properties', 'required', 'dependencies'],
    ...['patternProperties', 'additionalProperties', 'propertyNames'],
  ],
  number: [...NUMBER_LIMITS, 'multipleOf'],
  string: [...STRING_LIMITS, 'pattern', 'format'],
};
/** The same for keywords that came with draft 2019-09 or later. */
const KEYWORDS_SINCE_2019: Readonly<Record<ConstrainedType, readonly string[]>> = {
  array: ['prefixItems', 'unevaluatedItems'],
  object: ['dependentRequired', 'dependentSchemas', 'unevaluatedProperties'],
  number: [],
  string: [],
};

const DRAFTS: readonly [number, RegExp][] = [
  [4, /^https?:\/\/json-schema\.org\/(?:draft-04\/)?schema#?$/],
  [6, /^https?:\/\/json-schema\.org\/draft-06\/schema#?$/],
  [7, /^https?:\/\/json-schema\.org\/draft-07\/schema#?$/],
  [2019, /^https?:\/\/json-schema\.org\/draft\/2019-09\/schema#?$/],
  [2020, /^https?:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/],
];
const DEFAULT_DRAFT = 7;

/** The draft that a document names in `$schema`. */
export function declaredDraft(document: LosslessJson): number | undefined {
  const url = document instanceof Map ? document.get('$schema') : undefined;
  return DRAFTS.find(([, pattern]) => typeof url === 'string' && pattern.test(url))?.[0];
}

/** Reads JSON schemas of the drafts 4, 6, 7, 2019-09 and 2020-12. Throws {@link InvalidSchemaError}. */
export function readSchema(resolver: RefResolver): SteppedTask<SchemaNode> {
  return new SchemaReader(resolver).readRoot();
}

class SchemaReader {
  readonly #resolver: RefResolver;
  readonly #draft: number;
  /** Memoizes each schema's node, because references may lead to the schema or to one that encloses it. */
  readonly #nodes = new Map<LosslessJson, SchemaNode>();
  readonly #interner = new JsonInterner();
  readonly #unresolved: { reference: ReferenceNode; uri: string; from: LocatedSchema }[] = [];

  constructor(resolver: RefResolver) {
    this.#resolver = resolver;
    this.#draft = declaredDraft(resolver.root.json) ?? DEFAULT_DRAFT;
  }

  *readRoot(): SteppedTask<SchemaNode> {
    const root = this.#read(this.#resolver.root);
    for (let next = this.#unresolved.pop(); next !== undefined; next = this.#unresolved.pop()) {
      yield;
      const schema = this.#resolver.find(next.uri, next.from);
      next.reference.target.schema = schema === undefined ? { kind: 'any' } : this.#read(schema);
    }
    return root;
  }

  #read(schema: LocatedSchema): SchemaNode {
    const node = this.#nodes.get(schema.json) ?? this.#readNew(schema);
    this.#nodes.set(schema.json, node);
    return node;
  }

  #readNew(schema: LocatedSchema): SchemaNode {
    const { json } = schema;
    if (typeof json === 'boolean') return { kind: json ? 'any' : 'never' };
    if (!(json instanceof Map)) throw invalidKeywordError(schema, 'an object, true or false');
    const keywords = new Keywords(schema, json);
    for (const name of ['title', 'description']) keywords.string(name);
    const reference = keywords.string('$ref');
    const subschemas: SchemaNode[] = reference === undefined ? [] : [this.#reference(reference, schema)];
    // Up to draft 7 the other keywords beside a reference have no meaning.
    const hasOthers = reference === undefined || this.#draft >= 2019;
    if (hasOthers) subschemas.push(...this.#readSubschemas(keywords));
    const common = {
      hasDefault: hasOthers && json.has('default'),
      isConnectBytes: json.get('connect.type') === 'bytes',
    };
    const [first, second] = subschemas;
    if (first === undefined) return { kind: 'any', ...common };
    return second === undefined
      ? Object.assign(first, common)
      : { kind: 'combined', criterion: 'allOf', subschemas, ...common };
  }

  #reference(uri: string, from: LocatedSchema): SchemaNode {
    if (this.#resolver.isMetaSchema(uri, from)) return { kind: 'any' };
    const reference: ReferenceNode = { kind: 'reference', target: {} };
    this.#unresolved.push({ reference, uri, from });
    return reference;
  }

  #readSubschemas(keywords: Keywords): SchemaNode[] {
    const parts: SchemaNode[] = [];
    const enumValues = keywords.values('enum');
    if (enumValues !== undefined) parts.push({ kind: 'enum', values: new Set(enumValues) });
    for (const criterion of CRITERIA) {
      if (!keywords.has(criterion)) continue;
      parts.push({
        kind: 'combined',
        criterion,
        subschemas: this.#readAll(this.#distinct(keywords.schemaList(criterion))),
      });
    }
    const not = this.#readOptional(keywords.schema('not'));
    if (not !== undefined) parts.push({ kind: 'not', schema: not });
    const constant = keywords.value('const');
    if (constant !== undefined && this.#draft > 4) parts.push({ kind: 'const', value: constant });
    const types = keywords.types();
    if (types !== undefined) parts.push(this.#readTypes(types, keywords));
    for (const kind of CONSTRAINED_TYPES) {
      const isRead = types?.names.some((type) => type === kind || (type === 'integer' && kind === 'number')) ?? false;
      const newKeywords = this.#draft >= 2019 ? KEYWORDS_SINCE_2019[kind] : [];
      if (!isRead && keywords.has(...KEYWORDS[kind], ...newKeywords)) parts.push(this.#readConstraints(kind, keywords));
    }
    if (this.#draft > 6 && keywords.has('if', 'then', 'else')) {
      for (const name of ['if', 'then', 'else']) this.#readOptional(keywords.schema(name));
      parts.push({ kind: 'conditional' });
    }
    return parts;
  }

  #readTypes({ names, isList }: { names: readonly string[]; isList: boolean }, keywords: Keywords): SchemaNode {
    const subschemas = [...new Set(names)].map((name): SchemaNode => {
      if (name === 'null' || name === 'boolean') return { kind: name };
      const kind = name === 'integer' ? 'number' : CONSTRAINED_TYPES.find((type) => type === name);
      if (kind === undefined) throw keywords.invalid('type', 'a type of JSON Schema');
      const constraints = this.#readConstraints(kind, keywords);
      return constraints.kind === 'number' ? { ...constraints, isInteger: name === 'integer' } : constraints;
    });
    const [first] = subschemas;
    return isList || first === undefined ? { kind: 'combined', criterion: 'anyOf', subschemas } : first;
  }

  #readConstraints(kind: ConstrainedType, keywords: Keywords): SchemaNode {
    switch (kind) {
      case 'string':
        keywords.string('format');
        return { kind, limits: keywords.limits(STRING_LIMITS, true), pattern: keywords.string('pattern') };
      case 'number':
        return this.#number(keywords);
      case 'object':
        return this.#object(keywords);
      case 'array':
        return this.#array(keywords);
    }
  }

  #number(keywords: Keywords): SchemaNode {
    // In draft 4, exclusiveMinimum and exclusiveMaximum are flags that belong to the other limits.
    const limits = this.#draft === 4 ? NUMBER_LIMITS.slice(0, 2) : NUMBER_LIMITS;
    if (this.#draft === 4) for (const name of NUMBER_LIMITS.slice(2)) keywords.boolean(name);
    const multipleOf = keywords.number('multipleOf');
    if (multipleOf === 0) throw keywords.invalid('multipleOf', 'a number other than 0');
    return { kind: 'number', isInteger: false, limits: keywords.limits(limits, false), multipleOf };
  }

  #object(keywords: Keywords): SchemaNode {
    const dependencies = keywords.schemaMap('dependencies');
    const schemaDependencies = new Map([...dependencies].filter(([, { json }]) => !Array.isArray(json)));
    const isDraft2019OrLater = this.#draft >= 2019;
    if (isDraft2019OrLater)
      for (const [name, schema] of keywords.schemaMap('dependentSchemas')) schemaDependencies.set(name, schema);
    this.#readOptional(keywords.schema('propertyNames'));
    return {
      kind: 'object',
      properties: this.#readMap(keywords.schemaMap('properties')),
      required: new Set(keywords.strings('required')),
      patternProperties: this.#readMap(keywords.schemaMap('patternProperties')),
      propertyDependencies: new Map([
        ...keywords.stringLists('dependencies'),
        ...(isDraft2019OrLater ? keywords.stringLists('dependentRequired') : []),
      ]),
      schemaDependencies: this.#readMap(schemaDependencies),
      additional: this.#additionalRule(keywords.schema('additionalProperties')),
      unevaluated: isDraft2019OrLater ? this.#additionalRule(keywords.schema('unevaluatedProperties')) : undefined,
      limits: keywords.limits(OBJECT_LIMITS, true),
    };
  }

  #array(keywords: Keywords): SchemaNode {
    const items = keywords.schema('items');
    const contained = this.#readOptional(keywords.schema('contains'));
    const isDraft2019OrLater = this.#draft >= 2019;
    const hasPrefix = isDraft2019OrLater && keywords.has('prefixItems');
    const hasList = Array.isArray(items?.json);
    // Since draft 2020-12, "items" has the rule for the items after those of "prefixItems".
    const itemsIsAdditionalRule = hasPrefix || (isDraft2019OrLater && typeof items?.json === 'boolean');
    const defaultMinContains = isDraft2019OrLater && contained !== undefined ? 1 : undefined;
    const all = itemsIsAdditionalRule || hasList ? undefined : this.#readOptional(items);
    const additional = this.#additionalRule(itemsIsAdditionalRule ? items : keywords.schema('additionalItems'));
    return {
      kind: 'array',
      items: all,
      prefixItems: this.#readAll(
        hasPrefix ? keywords.schemaList('prefixItems') : hasList ? keywords.schemaList('items') : [],
      ),
      // There are no additional items when all have the same schema.
      additional: all !== undefined && additional === false ? undefined : additional,
      unevaluated: isDraft2019OrLater ? this.#additionalRule(keywords.schema('unevaluatedItems')) : undefined,
      isUnique: keywords.boolean('uniqueItems'),
      limits: {
        ...keywords.limits(ARRAY_LIMITS, true),
        minContains: keywords.number('minContains') ?? defaultMinContains,
      },
    };
  }

  #additionalRule(schema: LocatedSchema | undefined): AdditionalRule {
    return typeof schema?.json === 'boolean' ? schema.json : this.#readOptional(schema);
  }

  #readOptional(schema: LocatedSchema | undefined): SchemaNode | undefined {
    return schema && this.#read(schema);
  }

  #distinct(schemas: readonly LocatedSchema[]): LocatedSchema[] {
    return [...new Map(schemas.map((schema) => [this.#interner.of(schema.json), schema])).values()];
  }

  #readAll(schemas: readonly LocatedSchema[]): SchemaNode[] {
    return schemas.map((schema) => this.#read(schema));
  }

  #readMap(schemas: ReadonlyMap<string, LocatedSchema>): Map<string, SchemaNode> {
    return new Map([...schemas].map(([name, schema]) => [name, this.#read(schema)]));
  }
}

/** Gives structurally equal values the same id. Each value is visited once, however deeply it is nested. */
class JsonInterner {
  readonly #ids = new Map<string, number>();
  readonly #cache = new Map<LosslessJson, number>();

  of(json: LosslessJson): number {
    const cached = this.#cache.get(json);
    if (cached !== undefined) return cached;
    let text: string;
    if (Array.isArray(json)) text = `[${json.map((item) => this.of(item)).join()}]`;
    else if (json instanceof Map) {
      text = `{${[...json]
        .map(([name, value]) => `${JSON.stringify(name)}:${this.of(value)}`)
        .sort()
        .join()}}`;
    } else text = printJson(json, { number: (number) => number });
    const number = this.#ids.get(text) ?? this.#ids.size;
    this.#ids.set(text, number);
    this.#cache.set(json, number);
    return number;
  }
}
