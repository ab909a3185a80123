/** Infers a schema's type from its text. Avro and JSON Schema both come in `.json` files, and share some keywords. */

import { runStepsSync } from '../../../../common/base/async/steps.ts';
import { isObject, parseObject } from '../../../../common/base/json-object.ts';
import { TextError } from '../../../../common/base/text/decode.ts';
import { JsonError } from '../../../../common/base/text/json-reader.ts';
import { type DocumentTree, jsonTree } from '../../../../common/base/text/tree.ts';

/** `either` is valid as both Avro and JSON Schema. `unclear` has no distinguishing keyword, and is not valid Avro. */
type InferredType = 'AVRO' | 'JSON' | 'PROTOBUF' | 'either' | 'unclear';

const keywords = (text: string): ReadonlySet<string> => new Set(text.split(/\s+/));
const AVRO_TYPES = keywords('record error enum fixed map int long float double bytes');
const JSON_TYPES = keywords('object integer number');
const SHARED_TYPES = keywords('string boolean null');
const AVRO_KEYWORDS = keywords('fields symbols values size namespace aliases doc logicalType avro.java.string');
/** Any name that begins with `$` also counts. */
const JSON_KEYWORDS =
  keywords(`title description examples enum const format pattern minLength maxLength contentEncoding contentMediaType
  contentSchema minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minItems maxItems uniqueItems contains minContains
  maxContains prefixItems additionalItems unevaluatedItems properties required additionalProperties patternProperties propertyNames
  minProperties maxProperties unevaluatedProperties dependencies dependentRequired dependentSchemas definitions oneOf anyOf allOf not
  if then else nullable readOnly writeOnly deprecated`);
/** The start of JSON, after the comments that Avro allows. */
const START_OF_JSON = /^(?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*[[{"]/;

function anyOf(parts: readonly DocumentTree[]): InferredType {
  const types = parts.map(inferType);
  return (['JSON', 'AVRO'] as const).find((type) => types.includes(type)) ?? 'either';
}

function inferType(tree: DocumentTree): InferredType {
  if (tree.kind === 'list') return anyOf(tree.items);
  if (tree.kind !== 'map') return tree.kind === 'plain' ? 'JSON' : 'AVRO';
  const names = [...tree.members.keys()];
  const [type, items] = ['type', 'items'].map((name) => tree.members.get(name)?.value);
  const typeName = type?.kind === 'quoted' ? type.text : '';
  if (AVRO_TYPES.has(typeName)) return 'AVRO';
  if (JSON_TYPES.has(typeName) || names.some((name) => name.startsWith('$'))) return 'JSON';
  const itemsType = typeName === 'array' ? items && inferType(items) : undefined;
  if (itemsType === 'AVRO' || itemsType === 'JSON') return itemsType;
  const isAvro = names.some((name) => AVRO_KEYWORDS.has(name));
  const isJsonSchema = names.some((name) => JSON_KEYWORDS.has(name));
  if (isAvro !== isJsonSchema) return isAvro ? 'AVRO' : 'JSON';
  if (typeName === 'array') return itemsType === 'either' ? 'either' : 'JSON';
  if (SHARED_TYPES.has(typeName)) return 'either';
  if (type?.kind === 'list') return tree.members.has('name') ? 'unclear' : 'JSON';
  return type === undefined ? (items ? 'JSON' : 'unclear') : 'AVRO';
}

/** True for an unquoted Avro type name: the enclosing YAML or JSON has consumed its quotes. */
export function isBareName(text: string): boolean {
  return /^\s*(?!(?:true|false)\s*$)[A-Za-z_][\w.]*\s*$/.test(text);
}

export function schemaTypeOf(fileName: string, text: string): InferredType {
  if (/\.proto$/i.test(fileName)) return 'PROTOBUF';
  if (/\.avsc$/i.test(fileName) || isBareName(text)) return 'AVRO';
  try {
    const tree = runStepsSync(jsonTree(text, fileName));
    return tree.kind === 'list' ? 'AVRO' : inferType(tree);
  } catch (error) {
    if (!(error instanceof JsonError || error instanceof TextError)) throw error;
    // Best guess: the registry will report the syntax error, or accept a duplicate key.
    if (!START_OF_JSON.test(text.slice(0, 10_000))) return 'PROTOBUF';
    return !text.includes('"fields"') && /"(?:\$\w+|properties|object)"/.test(text) ? 'JSON' : 'AVRO';
  }
}

/**
 * The type that release 0.3.0 inferred for a schema without `type`; undefined when the file extension determines it, or
 * the schema is not a JSON object.
 */
export function legacyTypeOf(fileName: string, text: string): 'AVRO' | 'JSON' | undefined {
  const json = /\.(?:proto|avsc)$/i.test(fileName) ? undefined : parseObject(text);
  if (json === undefined) return undefined;
  const isJsonSchema =
    ['$schema', '$id', '$ref', 'oneOf', 'anyOf', 'allOf'].some((keyword) => keyword in json) ||
    JSON_TYPES.has(String(json['type'])) ||
    (isObject(json['properties']) && !('fields' in json));
  return isJsonSchema ? 'JSON' : 'AVRO';
}
