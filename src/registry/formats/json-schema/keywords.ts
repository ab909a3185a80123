import { type Json, JsonNumber, type JsonObject, printJson } from '../../../base/text/json-values.ts';
import { InvalidSchemaError } from '../../types.ts';
import { child, type Located } from './documents.ts';
import type { Limits } from './nodes.ts';

const MAX_SHOWN_LENGTH = 100;

/** The keywords of one schema object. Every method throws {@link InvalidSchemaError} when a value has the wrong type. */
export class Keywords {
  readonly #schema: Located;
  readonly #json: JsonObject;

  constructor(schema: Located, json: JsonObject) {
    this.#schema = schema;
    this.#json = json;
  }

  has(...names: readonly string[]): boolean {
    return names.some((name) => this.#json.has(name));
  }

  schema(name: string): Located | undefined {
    return child(this.#schema, name);
  }

  /** The schemas of an array, e.g. of `allOf`. */
  schemaList(name: string): Located[] {
    const list = this.schema(name);
    return (this.#list(name) ?? []).flatMap((_item, index) => (list && child(list, String(index))) ?? []);
  }

  /** The schemas of an object, e.g. of `properties`. */
  schemaMap(name: string): Map<string, Located> {
    const json = this.#json.get(name);
    if (json === undefined) return new Map();
    if (!(json instanceof Map)) throw this.invalid(name, 'an object');
    const map = this.schema(name);
    return new Map(
      [...json.keys()].flatMap((key) => {
        const schema = map && child(map, key);
        return schema === undefined ? [] : [[key, schema] as const];
      }),
    );
  }

  text(name: string): string | undefined {
    const value = this.#json.get(name);
    if (value !== undefined && typeof value !== 'string') throw this.invalid(name, 'a string');
    return value;
  }

  types(): { names: string[]; isList: boolean } | undefined {
    const value = this.#json.get('type');
    if (value === undefined) return undefined;
    return typeof value === 'string' ? { names: [value], isList: false } : { names: this.texts('type'), isList: true };
  }

  flag(name: string): boolean {
    const value = this.#json.get(name);
    if (value !== undefined && typeof value !== 'boolean') throw this.invalid(name, 'true or false');
    return value ?? false;
  }

  texts(name: string): string[] {
    return (this.#list(name) ?? []).map((item) => {
      if (typeof item !== 'string') throw this.invalid(name, 'an array of strings');
      return item;
    });
  }

  /** The arrays of strings in an object, e.g. in `dependentRequired`. */
  textLists(name: string): Map<string, Set<string>> {
    const lists = [...this.schemaMap(name)].filter(([, { json }]) => Array.isArray(json));
    return new Map(
      lists.map(([key, list]) => [key, new Set(new Keywords(list, new Map([[key, list.json]])).texts(key))]),
    );
  }

  /** Values as JSON text; equal values have the same one. */
  values(name: string): string[] | undefined {
    return this.#list(name)?.map(printValue);
  }

  value(name: string): string | undefined {
    const value = this.#json.get(name);
    return value === undefined ? undefined : printValue(value);
  }

  number(name: string): number | undefined {
    const value = this.#json.get(name);
    if (value === undefined) return undefined;
    if (!(value instanceof JsonNumber)) throw this.invalid(name, 'a number');
    return Number(value.text);
  }

  limits(names: readonly string[], isWhole: boolean): Limits {
    return Object.fromEntries(
      names.map((name) => {
        const limit = this.number(name);
        if (isWhole && limit !== undefined && !Number.isInteger(limit)) throw this.invalid(name, 'a whole number');
        return [name, limit];
      }),
    );
  }

  #list(name: string): Json[] | undefined {
    const value = this.#json.get(name);
    if (value !== undefined && !Array.isArray(value)) throw this.invalid(name, 'an array');
    return value;
  }

  invalid(name: string, expected: string): InvalidSchemaError {
    return invalid(
      { ...this.#schema, json: this.#json.get(name) ?? null, path: `${this.#schema.path}/${name}` },
      expected,
    );
  }
}

export function invalid({ json, path }: Located, expected: string): InvalidSchemaError {
  const value = printValue(json);
  const shown = value.length > MAX_SHOWN_LENGTH ? `${value.slice(0, MAX_SHOWN_LENGTH)}...` : value;
  return new InvalidSchemaError(`Invalid JSON schema: ${path} must be ${expected}, not ${shown}`);
}

function printValue(json: Json): string {
  return printJson(json, { number: (text) => text, sorted: true });
}
