import { type Json, printJson } from '../../../base/text/json-values.ts';
import type { Work } from '../../steps.ts';
import { InvalidSchemaError } from '../../types.ts';
import type { Documents, Located } from './documents.ts';
import { invalid, Keywords } from './keywords.ts';
import type { OthersRule, ReferenceNode, SchemaNode } from './nodes.ts';

const CRITERIA = ['allOf', 'anyOf', 'oneOf'] as const;
const STRING_LIMITS = ['minLength', 'maxLength'];
const NUMBER_LIMITS = ['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum'];
const OBJECT_LIMITS = ['minProperties', 'maxProperties'];
const ARRAY_LIMITS = ['minItems', 'maxItems', 'maxContains'];

type Restricted = 'array' | 'object' | 'number' | 'string';
const RESTRICTED: readonly Restricted[] = ['array', 'object', 'number', 'string'];

/** The keywords that restrict values of one type. Schemas can use them without naming the type. */
const KEYWORDS: Readonly<Record<Restricted, readonly string[]>> = {
  array: ['minItems', 'maxItems', 'items', 'additionalItems', 'uniqueItems', 'contains'],
  object: [
    ...['minProperties', 'maxProperties', 'properties', 'required', 'dependencies'],
    ...['patternProperties', 'additionalProperties', 'propertyNames'],
  ],
  number: [...NUMBER_LIMITS, 'multipleOf'],
  string: [...STRING_LIMITS, 'pattern', 'format'],
};
/** The same for keywords that came with draft 2019-09 or later. */
const NEW_KEYWORDS: Readonly<Record<Restricted, readonly string[]>> = {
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
export function statedDraft(document: Json): number | undefined {
  const url = document instanceof Map ? document.get('$schema') : undefined;
  return DRAFTS.find(([, pattern]) => typeof url === 'string' && pattern.test(url))?.[0];
}

/** Reads JSON schemas of the drafts 4, 6, 7, 2019-09 and 2020-12. Throws {@link InvalidSchemaError}. */
export function readSchema(documents: Documents): Work<SchemaNode> {
  return new SchemaReader(documents).readRoot();
}

class SchemaReader {
  readonly #documents: Documents;
  readonly #draft: number;
  /** Each schema is read once, also when others refer to it, or to one around it. */
  readonly #nodes = new Map<Json, SchemaNode>();
  readonly #identities = new Identities();
  readonly #unresolved: { reference: ReferenceNode; address: string; from: Located }[] = [];

  constructor(documents: Documents) {
    this.#documents = documents;
    this.#draft = statedDraft(documents.root.json) ?? DEFAULT_DRAFT;
  }

  *readRoot(): Work<SchemaNode> {
    const root = this.#read(this.#documents.root);
    for (let next = this.#unresolved.pop(); next !== undefined; next = this.#unresolved.pop()) {
      yield;
      const schema = this.#documents.find(next.address, next.from);
      next.reference.target.schema = schema === undefined ? { kind: 'any' } : this.#read(schema);
    }
    return root;
  }

  #read(schema: Located): SchemaNode {
    const node = this.#nodes.get(schema.json) ?? this.#readNew(schema);
    this.#nodes.set(schema.json, node);
    return node;
  }

  #readNew(schema: Located): SchemaNode {
    const { json } = schema;
    if (typeof json === 'boolean') return { kind: json ? 'any' : 'never' };
    if (!(json instanceof Map)) throw invalid(schema, 'an object, true or false');
    const keywords = new Keywords(schema, json);
    for (const name of ['title', 'description']) keywords.text(name);
    const reference = keywords.text('$ref');
    const parts: SchemaNode[] = reference === undefined ? [] : [this.#reference(reference, schema)];
    // Up to draft 7 the other keywords beside a reference have no meaning.
    const hasOthers = reference === undefined || this.#draft >= 2019;
    if (hasOthers) parts.push(...this.#parts(keywords));
    const common = {
      hasDefault: hasOthers && json.has('default'),
      isConnectBytes: json.get('connect.type') === 'bytes',
    };
    const [first, second] = parts;
    if (first === undefined) return { kind: 'any', ...common };
    return second === undefined
      ? Object.assign(first, common)
      : { kind: 'combined', criterion: 'allOf', parts, ...common };
  }

  #reference(address: string, from: Located): SchemaNode {
    if (this.#documents.isMetaSchema(address, from)) return { kind: 'any' };
    const reference: ReferenceNode = { kind: 'reference', target: {} };
    this.#unresolved.push({ reference, address, from });
    return reference;
  }

  #parts(keywords: Keywords): SchemaNode[] {
    const parts: SchemaNode[] = [];
    const enumValues = keywords.values('enum');
    if (enumValues !== undefined) parts.push({ kind: 'enum', values: new Set(enumValues) });
    for (const criterion of CRITERIA) {
      if (!keywords.has(criterion)) continue;
      parts.push({ kind: 'combined', criterion, parts: this.#readAll(this.#distinct(keywords.schemaList(criterion))) });
    }
    const not = this.#readOptional(keywords.schema('not'));
    if (not !== undefined) parts.push({ kind: 'not', schema: not });
    const constant = keywords.value('const');
    if (constant !== undefined && this.#draft > 4) parts.push({ kind: 'const', value: constant });
    const types = keywords.types();
    if (types !== undefined) parts.push(this.#typed(types, keywords));
    for (const kind of RESTRICTED) {
      const isRead = types?.names.some((type) => type === kind || (type === 'integer' && kind === 'number')) ?? false;
      const newKeywords = this.#draft >= 2019 ? NEW_KEYWORDS[kind] : [];
      if (!isRead && keywords.has(...KEYWORDS[kind], ...newKeywords)) parts.push(this.#restriction(kind, keywords));
    }
    if (this.#draft > 6 && keywords.has('if', 'then', 'else')) {
      for (const name of ['if', 'then', 'else']) this.#readOptional(keywords.schema(name));
      parts.push({ kind: 'conditional' });
    }
    return parts;
  }

  #typed({ names, isList }: { names: readonly string[]; isList: boolean }, keywords: Keywords): SchemaNode {
    const parts = [...new Set(names)].map((name): SchemaNode => {
      if (name === 'null' || name === 'boolean') return { kind: name };
      const kind = name === 'integer' ? 'number' : RESTRICTED.find((restricted) => restricted === name);
      if (kind === undefined) throw keywords.invalid('type', 'a type of JSON Schema');
      const restriction = this.#restriction(kind, keywords);
      return restriction.kind === 'number' ? { ...restriction, isInteger: name === 'integer' } : restriction;
    });
    const [first] = parts;
    return isList || first === undefined ? { kind: 'combined', criterion: 'anyOf', parts } : first;
  }

  #restriction(kind: Restricted, keywords: Keywords): SchemaNode {
    switch (kind) {
      case 'string':
        keywords.text('format');
        return { kind, limits: keywords.limits(STRING_LIMITS, true), pattern: keywords.text('pattern') };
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
    if (this.#draft === 4) for (const name of NUMBER_LIMITS.slice(2)) keywords.flag(name);
    const multipleOf = keywords.number('multipleOf');
    if (multipleOf === 0) throw keywords.invalid('multipleOf', 'a number other than 0');
    return { kind: 'number', isInteger: false, limits: keywords.limits(limits, false), multipleOf };
  }

  #object(keywords: Keywords): SchemaNode {
    const dependencies = keywords.schemaMap('dependencies');
    const schemaDependencies = new Map([...dependencies].filter(([, { json }]) => !Array.isArray(json)));
    const isNew = this.#draft >= 2019;
    if (isNew)
      for (const [name, schema] of keywords.schemaMap('dependentSchemas')) schemaDependencies.set(name, schema);
    this.#readOptional(keywords.schema('propertyNames'));
    return {
      kind: 'object',
      properties: this.#readMap(keywords.schemaMap('properties')),
      required: new Set(keywords.texts('required')),
      patternProperties: this.#readMap(keywords.schemaMap('patternProperties')),
      propertyDependencies: new Map([
        ...keywords.textLists('dependencies'),
        ...(isNew ? keywords.textLists('dependentRequired') : []),
      ]),
      schemaDependencies: this.#readMap(schemaDependencies),
      additional: this.#othersRule(keywords.schema('additionalProperties')),
      unevaluated: isNew ? this.#othersRule(keywords.schema('unevaluatedProperties')) : undefined,
      limits: keywords.limits(OBJECT_LIMITS, true),
    };
  }

  #array(keywords: Keywords): SchemaNode {
    const items = keywords.schema('items');
    const contained = this.#readOptional(keywords.schema('contains'));
    const isNew = this.#draft >= 2019;
    const hasPrefix = isNew && keywords.has('prefixItems');
    const hasList = Array.isArray(items?.json);
    // Since draft 2020-12, "items" has the rule for the items after those of "prefixItems".
    const isRule = hasPrefix || (isNew && typeof items?.json === 'boolean');
    const defaultMinContains = isNew && contained !== undefined ? 1 : undefined;
    const all = isRule || hasList ? undefined : this.#readOptional(items);
    const additional = this.#othersRule(isRule ? items : keywords.schema('additionalItems'));
    return {
      kind: 'array',
      items: all,
      firstItems: this.#readAll(
        hasPrefix ? keywords.schemaList('prefixItems') : hasList ? keywords.schemaList('items') : [],
      ),
      // There are no additional items when all have the same schema.
      additional: all !== undefined && additional === false ? undefined : additional,
      unevaluated: isNew ? this.#othersRule(keywords.schema('unevaluatedItems')) : undefined,
      isUnique: keywords.flag('uniqueItems'),
      limits: {
        ...keywords.limits(ARRAY_LIMITS, true),
        minContains: keywords.number('minContains') ?? defaultMinContains,
      },
    };
  }

  #othersRule(schema: Located | undefined): OthersRule {
    return typeof schema?.json === 'boolean' ? schema.json : this.#readOptional(schema);
  }

  #readOptional(schema: Located | undefined): SchemaNode | undefined {
    return schema && this.#read(schema);
  }

  #distinct(schemas: readonly Located[]): Located[] {
    return [...new Map(schemas.map((schema) => [this.#identities.of(schema.json), schema])).values()];
  }

  #readAll(schemas: readonly Located[]): SchemaNode[] {
    return schemas.map((schema) => this.#read(schema));
  }

  #readMap(schemas: ReadonlyMap<string, Located>): Map<string, SchemaNode> {
    return new Map([...schemas].map(([name, schema]) => [name, this.#read(schema)]));
  }
}

/** Gives structurally equal values the same id. Each value is visited once, however deeply it is nested. */
class Identities {
  readonly #numbers = new Map<string, number>();
  readonly #known = new Map<Json, number>();

  of(json: Json): number {
    const known = this.#known.get(json);
    if (known !== undefined) return known;
    let text: string;
    if (Array.isArray(json)) text = `[${json.map((item) => this.of(item)).join()}]`;
    else if (json instanceof Map) {
      text = `{${[...json]
        .map(([name, value]) => `${JSON.stringify(name)}:${this.of(value)}`)
        .sort()
        .join()}}`;
    } else text = printJson(json, { number: (number) => number });
    const number = this.#numbers.get(text) ?? this.#numbers.size;
    this.#numbers.set(text, number);
    this.#known.set(json, number);
    return number;
  }
}
