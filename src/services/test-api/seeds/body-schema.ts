/** The JSON Schema of a seed (a test fixture), extended to all forms that the seed parser accepts. */
import type { JsonSchema } from '@valibot/to-json-schema';

type Subschema = JsonSchema | boolean;

const anyCase = (literal: unknown): string =>
  String(literal).replaceAll(/[a-z]/gi, (letter) => `[${letter.toUpperCase()}${letter.toLowerCase()}]`);

function stringMatching(...patterns: readonly string[]): JsonSchema {
  return { type: 'string', pattern: `^(?:${patterns.join('|')})$` };
}

function either({ description, ...schema }: JsonSchema, ...others: JsonSchema[]): JsonSchema {
  return { anyOf: [...(schema.anyOf ?? [schema]), ...others], ...(description && { description }) };
}

function isNullable(subschema: Subschema | undefined): boolean {
  return typeof subschema === 'object' && (subschema.type === 'null' || subschema.anyOf?.some(isNullable) === true);
}

/** A field that is null counts as a missing one. */
function lenientObject(schema: JsonSchema): JsonSchema {
  const { properties = {}, additionalProperties } = schema;
  const required = (schema.required ?? []).filter((name) => !isNullable(properties[name]));
  const entries = Object.entries(properties).map(([name, subschema]) => {
    const acceptsNull =
      typeof subschema !== 'object' || isNullable(subschema) || (subschema.type ?? subschema.anyOf) === undefined;
    return [
      name,
      acceptsNull || required.includes(name) ? lenient(subschema) : either(lenientSchema(subschema), { type: 'null' }),
    ];
  });
  return {
    ...schema,
    ...(schema.properties && { properties: Object.fromEntries(entries), required }),
    ...(additionalProperties !== undefined && { additionalProperties: lenient(additionalProperties) }),
  };
}

/** The parser goes by a scalar's text, quoted or not. */
function lenientSchema(schema: JsonSchema): JsonSchema {
  const { type, items, anyOf } = schema;
  if (anyOf !== undefined) return { ...schema, anyOf: anyOf.map(lenient) };
  if (schema.enum !== undefined) return either(schema, stringMatching(...schema.enum.map(anyCase)));
  if (type === 'string') return either(schema, { type: 'number' }, { type: 'boolean' });
  if (type === 'integer' || type === 'number') return either(schema, stringMatching('-?[0-9]+'));
  if (type === 'boolean') return either(schema, stringMatching(anyCase(true), anyCase(false)));
  if (type === 'array' && items !== undefined && !Array.isArray(items)) return { ...schema, items: lenient(items) };
  return type === 'object' ? lenientObject(schema) : schema;
}

function lenient(subschema: Subschema): Subschema {
  return typeof subschema === 'object' ? lenientSchema(subschema) : subschema;
}

/** `source` is checked like the fields of any other call, but its maps may be lists, as some languages write an empty one. */
function sourceSchema(source: Subschema): Subschema {
  if (typeof source !== 'object') return source;
  const entries = Object.entries(source.properties ?? {}).map(([name, subschema]) => {
    const items = typeof subschema === 'object' && subschema.additionalProperties;
    return [name, items ? either(subschema, { type: 'array', items }) : subschema];
  });
  return { ...source, properties: Object.fromEntries(entries) };
}

export function seedBodySchema({
  properties: { source = false, ...properties } = {},
  ...body
}: JsonSchema): JsonSchema {
  const seed = lenientObject({ ...body, properties });
  return { ...seed, properties: { ...seed.properties, source: sourceSchema(source) } };
}
