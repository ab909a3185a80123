import {
  JsonNumber,
  type LosslessJson,
  type LosslessJsonObject,
  printJson,
} from '../../../common/base/text/json-values.ts';
import { InvalidSchemaError } from '../../types.ts';
import type { KeywordLimits } from './nodes.ts';
import { childSchema, type LocatedSchema } from './ref-resolver.ts';

const MAX_SHOWN_LENGTH = 100;

/** The keywords of one schema object. Every method throws {@link InvalidSchemaError} when a value has the wrong type. */
export class Keywords {
  readonly #schema: LocatedSchema;
  readonly #json: LosslessJsonObject;

  constructor(schema: LocatedSchema, json: LosslessJsonObject) {
    this.#schema = schema;
    this.#json = json;
  }

  has(...names: readonly string[]): boolean {
    return names.some((name) => this.#json.has(name));
  }

  schema(name: string): LocatedSchema | undefined {
    return childSchema(this.#schema, name);
  }

  /** The schemas of an array, e.g. of `allOf`. */
  schemaList(name: string): LocatedSchema[] {
    const list = this.schema(name);
    return (this.#list(name) ?? []).flatMap((_item, index) => (list && childSchema(list, String(index))) ?? []);
  }

  /** The schemas of an object, e.g. of `properties`. */
  schemaMap(name: string): Map<string, LocatedSchema> {
    const json = this.#json.get(name);
    if (json === undefined) return new Map();
    if (!(json instanceof Map)) throw this.invalid(name, 'an object');
    const map = this.schema(name);
    return new Map(
      [...json.keys()].flatMap((key) => {
        const schema = map && childSchema(map, key);
        return schema === undefined ? [] : [[key, schema] as const];
      }),
    );
  }

  string(name: string): string | undefined {
    const value = this.#json.get(name);
    if (value !== undefined && typeof value !== 'string') throw this.invalid(name, 'a string');
    return value;
  }

  types(): { names: string[]; isList: boolean } | undefined {
    const value = this.#json.get('type');
    if (value === undefined) return undefined;
    return typeof value === 'string'
      ? { names: [value], isList: false }
      : { names: this.strings('type'), isList: true };
  }

  boolean(name: string): boolean {
    const value = this.#json.get(name);
    if (value !== undefined && typeof value !== 'boolean') throw this.invalid(name, 'true or false');
    return value ?? false;
  }

  strings(name: string): string[] {
    return (this.#list(name) ?? []).map((item) => {
      if (typeof item !== 'string') throw this.invalid(name, 'an array of strings');
      return item;
    });
  }

  /** The arrays of strings in an object, e.g. in `dependentRequired`. */
  stringLists(name: string): Map<string, Set<string>> {
    const lists = [...this.schemaMap(name)].filter(([, { json }]) => Array.isArray(json));
    return new Map(
      lists.map(([key, list]) => [key, new Set(new Keywords(list, new Map([[key, list.json]])).strings(key))]),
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

  limits(names: readonly string[], mustBeInteger: boolean): KeywordLimits {
    return Object.fromEntries(
      names.map((name) => {
        const limit = this.number(name);
        if (mustBeInteger && limit !== undefined && !Number.isInteger(limit))
          throw this.invalid(name, 'a whole number');
        return [name, limit];
      }),
    );
  }

  #list(name: string): LosslessJson[] | undefined {
    const value = this.#json.get(name);
    if (value !== undefined && !Array.isArray(value)) throw this.invalid(name, 'an array');
    return value;
  }

  invalid(name: string, expected: string): InvalidSchemaError {
    return invalidKeywordError(
      { ...this.#schema, json: this.#json.get(name) ?? null, path: `${this.#schema.path}/${name}` },
      expected,
    );
  }
}

export function invalidKeywordError({ json, path }: LocatedSchema, expected: string): InvalidSchemaError {
  const value = printValue(json);
  const excerpt = value.length > MAX_SHOWN_LENGTH ? `${value.slice(0, MAX_SHOWN_LENGTH)}...` : value;
  return new InvalidSchemaError(`Invalid JSON schema: ${path} must be ${expected}, not ${excerpt}`);
}

function printValue(json: LosslessJson): string {
  return printJson(json, { number: (text) => text, sorted: true });
}
