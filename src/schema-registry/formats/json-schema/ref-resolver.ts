import { attempt } from '../../../common/base/errors.ts';
import type { LosslessJson } from '../../../common/base/text/json-values.ts';
import { InvalidSchemaError } from '../../types.ts';

/** The base URI of schemas without an `$id`. */
const DEFAULT_BASE_URI = 'mem://input/';
/** Each resolved URI repeats its base, so the length needs a limit. */
const MAX_BASE_LENGTH = 500;
const META_SCHEMA = /^https?:\/\/json-schema\.org\//;

/** A schema inside a document. */
export interface LocatedSchema {
  readonly json: LosslessJson;
  readonly document: LosslessJson;
  /** The base URI for references. */
  readonly base: string;
  /** The JSON pointer, for errors, e.g. `#/properties/name`. */
  readonly path: string;
}

/** Finds the targets of `$ref` in a schema and in those that were registered as its references. Nothing is ever downloaded. */
export class RefResolver {
  readonly root: LocatedSchema;
  /** Schemas by URI: whole documents, and subschemas with an `$id` or an `$anchor`. */
  readonly #schemas = new Map<string, LocatedSchema>();
  readonly #references = new Map<string, LocatedSchema>();

  constructor(root: LosslessJson) {
    this.root = this.#addDocument(root, DEFAULT_BASE_URI, '#');
  }

  add(name: string, json: LosslessJson): void {
    const uri = resolve(name, baseUriOf(this.root)) ?? name;
    this.#references.set(name, this.#addDocument(json, withoutFragment(uri), `${name}#`));
  }

  /** Undefined for the JSON Schema meta-schemas. */
  find(reference: string, from: LocatedSchema): LocatedSchema | undefined {
    const uri = resolve(reference, baseUriOf(from)) ?? reference;
    const schema = this.#schemas.get(uri);
    if (schema !== undefined) return schema;
    const name = withoutFragment(reference);
    // Many schemas have subschemas with their own `$id` that still refer to the definitions of the whole document.
    const ownDocument = name === '' ? { ...from, json: from.document, path: '#' } : undefined;
    const documents = [this.#schemas.get(withoutFragment(uri)), this.#references.get(name), ownDocument];
    for (const document of documents) {
      const found = document && followPointer(document, uri.slice(withoutFragment(uri).length + 1));
      if (found !== undefined) return found;
    }
    if (documents.some((document) => document !== undefined)) {
      throw new InvalidSchemaError(`Invalid JSON schema: "${reference}" at ${from.path} leads to nothing`);
    }
    if (META_SCHEMA.test(uri)) return undefined;
    const referenceNames = [...this.#references.keys()].join(', ') || 'none';
    throw new InvalidSchemaError(
      `Invalid JSON schema: "${name}" is not among the references (${referenceNames}). Schemas are never downloaded`,
    );
  }

  isMetaSchema(reference: string, from: LocatedSchema): boolean {
    return META_SCHEMA.test(reference) && this.find(reference, from) === undefined;
  }

  /** Draft 4 has `id` instead of `$id`. */
  #addDocument(json: LosslessJson, uri: string, path: string): LocatedSchema {
    const id = json instanceof Map ? json.get('id') : undefined;
    const idUri = typeof id === 'string' ? resolve(id, uri) : undefined;
    const document = { json, document: json, base: withoutFragment(idUri ?? uri), path };
    this.#schemas.set(uri, document).set(document.base, document);
    this.#indexSubschemas(document);
    return document;
  }

  #indexSubschemas(schema: LocatedSchema): void {
    const { json } = schema;
    if (Array.isArray(json)) this.#addAll(json, schema, schema.base);
    if (!(json instanceof Map)) return;
    const [id, draft4Id] = [json.get('$id'), json.get('id')];
    const base = baseUriOf(schema);
    if (base.length > MAX_BASE_LENGTH)
      throw new InvalidSchemaError(`Invalid JSON schema: an $id has more than ${MAX_BASE_LENGTH} characters`);
    const anchors = [json.get('$anchor'), json.get('$dynamicAnchor')].filter((anchor) => typeof anchor === 'string');
    const uris = [
      typeof id === 'string' ? resolve(id, schema.base) : undefined,
      ...anchors.map((anchor) => `${base}#${anchor}`),
    ];
    // Draft 4 uses `id` for all of these. It is also a common key in data, so it never overrides another schema's URI.
    const draft4Uri = typeof draft4Id === 'string' ? resolve(draft4Id, base) : undefined;
    if (draft4Uri !== undefined && !this.#schemas.has(draft4Uri)) uris.push(draft4Uri);
    for (const uri of uris) if (uri !== undefined) this.#schemas.set(uri, schema);
    this.#addAll(json.values(), schema, base);
  }

  #addAll(values: Iterable<LosslessJson>, { document, path }: LocatedSchema, base: string): void {
    for (const json of values)
      if (json instanceof Map || Array.isArray(json)) this.#indexSubschemas({ json, document, base, path });
  }
}

/** Follows a JSON pointer, e.g. `/definitions/address`. `$defs` also finds `definitions`, as it was called before 2019. */
function followPointer(document: LocatedSchema, pointer: string): LocatedSchema | undefined {
  const [first, ...steps] = pointer.split('/');
  let found: LocatedSchema | undefined = first === '' ? document : undefined;
  for (const [index, step] of steps.entries()) {
    const isDefinition = index === 0 && step === '$defs';
    const key = decode(step).replaceAll('~1', '/').replaceAll('~0', '~');
    const next: LocatedSchema | undefined = found && childSchema(found, key);
    found = next ?? (found && isDefinition ? childSchema(found, 'definitions') : undefined);
  }
  return found;
}

export function childSchema(schema: LocatedSchema, key: string): LocatedSchema | undefined {
  const { json, path } = schema;
  const value = Array.isArray(json) ? json[Number(key)] : json instanceof Map ? json.get(key) : undefined;
  return value === undefined
    ? undefined
    : { json: value, document: schema.document, base: baseUriOf(schema), path: `${path}/${key}` };
}

/** A cache, because every subschema looks up its base URI. */
const bases = new WeakMap<LocatedSchema, string>();

export function baseUriOf(schema: LocatedSchema): string {
  const { json, base } = schema;
  const id = json instanceof Map ? json.get('$id') : undefined;
  if (typeof id !== 'string') return base;
  const baseUri = bases.get(schema) ?? withoutFragment(resolve(id, base) ?? base);
  bases.set(schema, baseUri);
  return baseUri;
}

/** Undefined for an invalid URI. */
function resolve(reference: string, base: string): string | undefined {
  const start = [base, DEFAULT_BASE_URI].find((uri) => URL.canParse(reference, uri));
  return start === undefined ? undefined : new URL(reference, start).href.replace(/#$/, '');
}

function withoutFragment(uri: string): string {
  return uri.split('#', 1)[0] ?? '';
}

function decode(text: string): string {
  return attempt(() => decodeURIComponent(text)) ?? text;
}
