/** A JSON schema compiled for validation: its subschemas, and the assertions that need no other schema. */

import { canonicalNumber, compareNumbers, isIntegerText, isMultiple } from '../../../common/base/text/decimal.ts';
import { AS_WRITTEN, JsonNumber, type LosslessJson, printJson } from '../../../common/base/text/json-values.ts';
import type { ValueShape } from '../../types.ts';
import type { Patterns } from './patterns.ts';
import { declaredDraft } from './reader.ts';
import { baseUriOf, childSchema, type LocatedSchema, type RefResolver } from './ref-resolver.ts';
import { matchesFormat } from './string-formats.ts';

/** The first and the last draft of the keywords that not all drafts have. A schema that states no draft has all keywords. */
const KEYWORD_DRAFT_RANGES: ReadonlyMap<string, readonly [number, number]> = new Map(
  (
    [
      ['const contains propertyNames', 6, 2020],
      ['if', 7, 2020],
      ['dependentRequired dependentSchemas minContains maxContains', 2019, 2020],
      ['unevaluatedItems unevaluatedProperties', 2019, 2020],
      ['$recursiveRef', 2019, 2019],
      ['prefixItems $dynamicRef', 2020, 2020],
      // Later drafts make `format` an annotation.
      ['format', 4, 7],
    ] as const
  ).flatMap(([names, first, last]) => names.split(' ').map((name) => [name, [first, last]] as const)),
);

const TYPE_DESCRIPTIONS: ReadonlyMap<string, string> = new Map([
  ['object', 'an object'],
  ['array', 'an array'],
  ['string', 'a string'],
  ['number', 'a number'],
  ['integer', 'a whole number'],
  ['boolean', 'true or false'],
]);

const NUMBER_LIMITS: readonly [string, string, number, string, string][] = [
  ['minimum', 'exclusiveMinimum', 1, 'a number from', 'a number above'],
  ['maximum', 'exclusiveMaximum', -1, 'a number up to', 'a number below'],
];
const MAX_SHOWN_LENGTH = 300;
const NO_SCHEMAS: readonly CompiledSchema[] = [];

/** Compiles and caches the subschemas of one registered schema and its references. */
export class SchemaCompiler {
  readonly resolver: RefResolver;
  readonly #cache = new Map<LosslessJson, CompiledSchema>();

  constructor(resolver: RefResolver) {
    this.resolver = resolver;
  }

  of(schema: LocatedSchema): CompiledSchema {
    const compiled = this.#cache.get(schema.json) ?? new CompiledSchema(this, schema);
    this.#cache.set(schema.json, compiled);
    return compiled;
  }
}

export class CompiledSchema {
  readonly isNever: boolean;
  /** The base URI of the enclosing schema resource. */
  readonly base: string;
  /** The keywords that have a meaning in the schema's draft. */
  readonly keywords: ReadonlyMap<string, LosslessJson>;
  readonly #compiler: SchemaCompiler;
  readonly #schema: LocatedSchema;
  readonly #draft: number | undefined;
  readonly #subschemas = new Map<string, readonly CompiledSchema[]>();
  readonly #maps = new Map<string, ReadonlyMap<string, CompiledSchema>>();
  readonly #targets = new Map<string, CompiledSchema | undefined>();
  #enumTexts: ReadonlySet<string> | undefined;

  constructor(compiler: SchemaCompiler, schema: LocatedSchema) {
    const { json, document } = schema;
    const draft = declaredDraft(document) ?? declaredDraft(compiler.resolver.root.json);
    this.#compiler = compiler;
    this.#schema = schema;
    this.#draft = draft;
    this.isNever = json === false;
    this.base = baseUriOf(schema);
    const all = json instanceof Map ? [...json] : [];
    const hasOnlyReference = draft !== undefined && draft <= 7 && all.some(([name]) => name === '$ref');
    this.keywords = new Map(
      all.filter(([name]) => {
        const [first, last] = KEYWORD_DRAFT_RANGES.get(name) ?? [4, 2020];
        return hasOnlyReference ? name === '$ref' : draft === undefined || (draft >= first && draft <= last);
      }),
    );
  }

  /** Since draft 2020-12, `unevaluatedItems` skips the items that match `contains`. */
  get containsEvaluates(): boolean {
    return this.#draft !== 2019;
  }

  /** The schema of a keyword; undefined when it has none, or a list. */
  subschema(keyword: string): CompiledSchema | undefined {
    return Array.isArray(this.keywords.get(keyword)) ? undefined : this.#subschemasOf(keyword)[0];
  }

  list(keyword: string): readonly CompiledSchema[] {
    return Array.isArray(this.keywords.get(keyword)) ? this.#subschemasOf(keyword) : NO_SCHEMAS;
  }

  #subschemasOf(keyword: string): readonly CompiledSchema[] {
    if (!this.keywords.has(keyword)) return NO_SCHEMAS;
    const cached = this.#subschemas.get(keyword);
    if (cached) return cached;
    const keywordSchema = childSchema(this.#schema, keyword);
    const schemas = Array.isArray(keywordSchema?.json)
      ? keywordSchema.json.map((_, index) => childSchema(keywordSchema, String(index)))
      : [keywordSchema];
    const subschemas = schemas.flatMap((schema) => (schema ? this.#compiler.of(schema) : []));
    this.#subschemas.set(keyword, subschemas);
    return subschemas;
  }

  map(keyword: string): ReadonlyMap<string, CompiledSchema> | undefined {
    const json = this.keywords.get(keyword);
    if (!(json instanceof Map)) return undefined;
    const cached = this.#maps.get(keyword);
    if (cached) return cached;
    const keywordSchema = childSchema(this.#schema, keyword);
    const subschemas = new Map<string, CompiledSchema>();
    for (const name of json.keys()) {
      const schema = keywordSchema && childSchema(keywordSchema, name);
      if (schema) subschemas.set(name, this.#compiler.of(schema));
    }
    this.#maps.set(keyword, subschemas);
    return subschemas;
  }

  /** The target of a reference; undefined for the meta-schemas. Throws Error when there is none. */
  target(reference: string): CompiledSchema | undefined {
    if (this.#targets.has(reference)) return this.#targets.get(reference);
    const found = this.#compiler.resolver.find(reference, this.#schema);
    const compiled = found && this.#compiler.of(found);
    this.#targets.set(reference, compiled);
    return compiled;
  }

  /** The schema with this `$dynamicAnchor` in the same resource. */
  dynamicAnchor(name: string): CompiledSchema | undefined {
    const reference = `#${name}`;
    try {
      const found = this.target(reference);
      return found?.keywords.get('$dynamicAnchor') === name ? found : undefined;
    } catch {
      this.#targets.set(reference, undefined);
      return undefined;
    }
  }

  count(keyword: string): number | undefined {
    const limit = this.keywords.get(keyword);
    return limit instanceof JsonNumber ? Number(limit.text) : undefined;
  }

  /**
   * Returns a description of the expected value if an assertion fails. `spend` counts long strings against the step
   * limit.
   */
  checkAssertions(value: LosslessJson, patterns: Patterns, spend: (characters: number) => void): string | undefined {
    const general = this.#checkType(value) ?? this.#checkConstAndEnum(value, spend);
    if (general !== undefined) return general;
    if (value instanceof JsonNumber) return this.#checkNumber(value.text);
    if (typeof value === 'string') return this.#checkString(value, patterns, spend);
    if (value instanceof Map) return this.#checkSize('Properties', value.size, 'an object with a number of members');
    return Array.isArray(value) ? this.#checkSize('Items', value.length, 'an array with a number of items') : undefined;
  }

  types(): string[] {
    const type = this.keywords.get('type');
    return (Array.isArray(type) ? type : [type]).filter((name) => typeof name === 'string');
  }

  #checkType(value: LosslessJson): string | undefined {
    const actualType = typeOf(value);
    const type = this.keywords.get('type');
    if (type === undefined || type === actualType) return undefined;
    const types = this.types();
    const isInteger =
      value instanceof JsonNumber && (this.#draft === 4 ? !/[.e]/i.test(value.text) : isIntegerText(value.text));
    if (types.includes(actualType) || (isInteger && types.includes('integer'))) return undefined;
    return types.map((name) => TYPE_DESCRIPTIONS.get(name) ?? name).join(' or ');
  }

  #checkConstAndEnum(value: LosslessJson, spend: (characters: number) => void): string | undefined {
    const [constant, list] = [this.keywords.get('const'), this.keywords.get('enum')];
    if (constant === undefined && list === undefined) return undefined;
    const text = canonicalText(value);
    spend(text.length);
    if (constant !== undefined && canonicalText(constant) !== text) return formatValues([constant]);
    if (!Array.isArray(list)) return undefined;
    this.#enumTexts ??= new Set(list.map(canonicalText));
    if (this.#enumTexts.has(text)) return undefined;
    return list.length === 1 ? formatValues(list) : `one of ${formatValues(list)}`;
  }

  #checkNumber(text: string): string | undefined {
    for (const [keyword, exclusiveKeyword, sign, from, above] of NUMBER_LIMITS) {
      const [limit, exclusive] = [this.keywords.get(keyword), this.keywords.get(exclusiveKeyword)];
      // In draft 4 the second keyword is a switch for the first.
      const exclusiveLimit = exclusive === true ? limit : exclusive;
      if (exclusiveLimit instanceof JsonNumber && !(sign * compareToLimit(text, exclusiveLimit) > 0))
        return `${above} ${exclusiveLimit.text}`;
      if (limit instanceof JsonNumber && !(sign * compareToLimit(text, limit) >= 0)) return `${from} ${limit.text}`;
    }
    const factor = this.keywords.get('multipleOf');
    return factor instanceof JsonNumber && !isMultiple(text, factor.text) ? `a multiple of ${factor.text}` : undefined;
  }

  #checkString(text: string, patterns: Patterns, spend: (characters: number) => void): string | undefined {
    const [pattern, format] = [this.keywords.get('pattern'), this.keywords.get('format')];
    const hasLength = this.keywords.has('minLength') || this.keywords.has('maxLength');
    if (hasLength || pattern !== undefined || format !== undefined) spend(text.length);
    const expected = hasLength ? this.#checkSize('Length', [...text].length, 'a string with a length') : undefined;
    if (expected !== undefined) return expected;
    if (typeof pattern === 'string' && !patterns.matches(pattern, text)) return `a string with the pattern ${pattern}`;
    const isValid = typeof format !== 'string' || matchesFormat(text, format, this.#draft);
    return isValid ? undefined : `a string in the format ${format}`;
  }

  #checkSize(measure: keyof typeof SIZE_KEYWORDS, size: number, text: string): string | undefined {
    const [minKeyword, maxKeyword] = SIZE_KEYWORDS[measure];
    const [min, max] = [this.count(minKeyword), this.count(maxKeyword)];
    if (min !== undefined && size < min) return `${text} from ${min}`;
    return max !== undefined && size > max ? `${text} up to ${max}` : undefined;
  }

  /**
   * The kinds of JSON value that the schema's keywords describe. A schema with only `properties` also allows strings,
   * but describes only objects.
   */
  shapes(seen = new Set<CompiledSchema>()): ValueShape[] {
    if (seen.has(this)) return [];
    seen.add(this);
    const [constant, list, reference] = ['const', 'enum', '$ref'].map((keyword) => this.keywords.get(keyword));
    const values = constant !== undefined ? [constant] : Array.isArray(list) ? list : [];
    const types = values.length > 0 ? values.map(typeOf) : this.types();
    if (types.length > 0) {
      return types.map((type) => (type === 'null' ? type : (SHAPES.find((shape) => shape === type) ?? 'other')));
    }
    const subschemas = ['allOf', 'anyOf', 'oneOf'].flatMap((keyword) => this.list(keyword));
    const target = typeof reference === 'string' ? this.target(reference) : undefined;
    return [
      ...SHAPES.filter((shape) => SHAPE_KEYWORDS[shape].some((keyword) => this.keywords.has(keyword))),
      ...[...subschemas, ...(target ? [target] : [])].flatMap((part) => part.shapes(seen)),
    ];
  }
}

const SIZE_KEYWORDS = {
  Length: ['minLength', 'maxLength'],
  Items: ['minItems', 'maxItems'],
  Properties: ['minProperties', 'maxProperties'],
} as const;

const SHAPES = ['object', 'array', 'string'] as const;
const SHAPE_KEYWORDS = {
  object: ['properties', 'required', 'additionalProperties', 'patternProperties'],
  array: ['items', 'prefixItems', 'contains', 'uniqueItems', ...SIZE_KEYWORDS.Items],
  string: ['pattern', ...SIZE_KEYWORDS.Length],
} as const;

function typeOf(value: LosslessJson): string {
  if (value === null) return 'null';
  if (value instanceof JsonNumber) return 'number';
  return Array.isArray(value) ? 'array' : value instanceof Map ? 'object' : typeof value;
}

/** NaN for a number with an exponent that is too long to compare. */
function compareToLimit(text: string, limit: JsonNumber): number {
  return compareNumbers(text, limit.text) ?? Number.NaN;
}

/** The same text for equal values. */
export function canonicalText(value: LosslessJson): string {
  return printJson(value, { number: canonicalNumber, sorted: true });
}

function formatValues(values: readonly LosslessJson[]): string {
  const first = values.slice(0, MAX_SHOWN_LENGTH / 3);
  const text = first.map((value) => printJson(value, AS_WRITTEN)).join(', ');
  return text.length > MAX_SHOWN_LENGTH || first.length < values.length
    ? `${text.slice(0, MAX_SHOWN_LENGTH)}...`
    : text;
}
