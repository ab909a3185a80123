import { attempt } from '../../../base/errors.ts';
import type { Json } from '../../../base/text/json-values.ts';
import { InvalidSchemaError } from '../../types.ts';

/** The base URI of schemas without an `$id`. */
const DEFAULT_ADDRESS = 'mem://input/';
/** Each resolved URI repeats its base, so the length needs a limit. */
const MAX_BASE_LENGTH = 500;
const META_SCHEMA = /^https?:\/\/json-schema\.org\//;

/** A schema inside a document. */
export interface Located {
  readonly json: Json;
  readonly document: Json;
  /** The base URI for references. */
  readonly base: string;
  /** The JSON pointer, for errors, e.g. `#/properties/name`. */
  readonly path: string;
}

/** Finds the targets of `$ref` in a schema and in those that were registered as its references. Nothing is ever downloaded. */
export class Documents {
  readonly root: Located;
  /** Schemas by URI: whole documents, and subschemas with an `$id` or an `$anchor`. */
  readonly #schemas = new Map<string, Located>();
  readonly #references = new Map<string, Located>();

  constructor(root: Json) {
    this.root = this.#addDocument(root, DEFAULT_ADDRESS, '#');
  }

  add(name: string, json: Json): void {
    const address = resolve(name, baseOf(this.root)) ?? name;
    this.#references.set(name, this.#addDocument(json, withoutFragment(address), `${name}#`));
  }

  /** Undefined for the JSON Schema meta-schemas. */
  find(reference: string, from: Located): Located | undefined {
    const address = resolve(reference, baseOf(from)) ?? reference;
    const schema = this.#schemas.get(address);
    if (schema !== undefined) return schema;
    const name = withoutFragment(reference);
    // Many schemas have subschemas with their own `$id` that still refer to the definitions of the whole document.
    const ownDocument = name === '' ? { ...from, json: from.document, path: '#' } : undefined;
    const documents = [this.#schemas.get(withoutFragment(address)), this.#references.get(name), ownDocument];
    for (const document of documents) {
      const found = document && followPointer(document, address.slice(withoutFragment(address).length + 1));
      if (found !== undefined) return found;
    }
    if (documents.some((document) => document !== undefined)) {
      throw new InvalidSchemaError(`Invalid JSON schema: "${reference}" at ${from.path} leads to nothing`);
    }
    if (META_SCHEMA.test(address)) return undefined;
    const known = [...this.#references.keys()].join(', ') || 'none';
    throw new InvalidSchemaError(
      `Invalid JSON schema: "${name}" is not among the references (${known}). Schemas are never downloaded`,
    );
  }

  isMetaSchema(reference: string, from: Located): boolean {
    return META_SCHEMA.test(reference) && this.find(reference, from) === undefined;
  }

  /** Draft 4 has `id` instead of `$id`. */
  #addDocument(json: Json, address: string, path: string): Located {
    const id = json instanceof Map ? json.get('id') : undefined;
    const ownAddress = typeof id === 'string' ? resolve(id, address) : undefined;
    const document = { json, document: json, base: withoutFragment(ownAddress ?? address), path };
    this.#schemas.set(address, document).set(document.base, document);
    this.#addParts(document);
    return document;
  }

  #addParts(schema: Located): void {
    const { json } = schema;
    if (Array.isArray(json)) this.#addAll(json, schema, schema.base);
    if (!(json instanceof Map)) return;
    const [id, oldId] = [json.get('$id'), json.get('id')];
    const base = baseOf(schema);
    if (base.length > MAX_BASE_LENGTH)
      throw new InvalidSchemaError(`Invalid JSON schema: an $id has more than ${MAX_BASE_LENGTH} characters`);
    const anchors = [json.get('$anchor'), json.get('$dynamicAnchor')].filter((anchor) => typeof anchor === 'string');
    const addresses = [
      typeof id === 'string' ? resolve(id, schema.base) : undefined,
      ...anchors.map((anchor) => `${base}#${anchor}`),
    ];
    // Draft 4 uses `id` for all of these. It is also a common key in data, so it never overrides another schema's URI.
    const oldAddress = typeof oldId === 'string' ? resolve(oldId, base) : undefined;
    if (oldAddress !== undefined && !this.#schemas.has(oldAddress)) addresses.push(oldAddress);
    for (const address of addresses) if (address !== undefined) this.#schemas.set(address, schema);
    this.#addAll(json.values(), schema, base);
  }

  #addAll(values: Iterable<Json>, { document, path }: Located, base: string): void {
    for (const json of values)
      if (json instanceof Map || Array.isArray(json)) this.#addParts({ json, document, base, path });
  }
}

/** Follows a JSON pointer, e.g. `/definitions/address`. `$defs` also finds `definitions`, as it was called before 2019. */
function followPointer(document: Located, pointer: string): Located | undefined {
  const [first, ...steps] = pointer.split('/');
  let found: Located | undefined = first === '' ? document : undefined;
  for (const [index, step] of steps.entries()) {
    const isDefinition = index === 0 && step === '$defs';
    const key = decode(step).replaceAll('~1', '/').replaceAll('~0', '~');
    const next: Located | undefined = found && child(found, key);
    found = next ?? (found && isDefinition ? child(found, 'definitions') : undefined);
  }
  return found;
}

export function child(schema: Located, key: string): Located | undefined {
  const { json, path } = schema;
  const value = Array.isArray(json) ? json[Number(key)] : json instanceof Map ? json.get(key) : undefined;
  return value === undefined
    ? undefined
    : { json: value, document: schema.document, base: baseOf(schema), path: `${path}/${key}` };
}

/** A cache, because every subschema looks up its base URI. */
const bases = new WeakMap<Located, string>();

export function baseOf(schema: Located): string {
  const { json, base } = schema;
  const id = json instanceof Map ? json.get('$id') : undefined;
  if (typeof id !== 'string') return base;
  const own = bases.get(schema) ?? withoutFragment(resolve(id, base) ?? base);
  bases.set(schema, own);
  return own;
}

/** Undefined for an invalid URI. */
function resolve(reference: string, base: string): string | undefined {
  const start = [base, DEFAULT_ADDRESS].find((address) => URL.canParse(reference, address));
  return start === undefined ? undefined : new URL(reference, start).href.replace(/#$/, '');
}

function withoutFragment(address: string): string {
  return address.split('#', 1)[0] ?? '';
}

function decode(text: string): string {
  return attempt(() => decodeURIComponent(text)) ?? text;
}
