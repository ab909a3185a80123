/** Reads a schema file of any format, with its imports, for registration. */
import { attempt } from '../../common/base/errors.ts';
import type { LosslessJson } from '../../common/base/text/json-values.ts';
import { AvroParser } from '../formats/avro/parser.ts';
import { readAvroUnit } from '../sources/avro-files.ts';
import { readProtoUnit } from '../sources/proto-files.ts';
import {
  BEGINS_AS_JSON,
  checkIsSchema,
  readLenientJson,
  type SchemaFileOptions,
  type SchemaImport,
  type SchemaText,
  type SchemaUnit,
} from '../sources/schema-files.ts';
import { readJsonUnit } from './json-files.ts';

type SchemaType = SchemaUnit['type'];

const READERS = { AVRO: readAvroUnit, JSON: readJsonUnit, PROTOBUF: readProtoUnit };
const JSON_KEYWORD = /^(?:\$(?:schema|id|ref|defs)|definitions|properties|(?:one|any|all)Of|enum|const)$/;
/** The types that both Avro and JSON Schema have. */
const SHARED_TYPES = ['string', 'boolean', 'null', 'array'];

/** Undefined for JSON that has no sign of a schema. Any object is a valid JSON Schema, so a guess would register a record. */
function typeOfJson(json: LosslessJson, isJsonFile: boolean): SchemaType | undefined {
  if (typeof json === 'string' || Array.isArray(json)) return 'AVRO';
  if (!(json instanceof Map)) return undefined;
  const type = json.get('type');
  if (['fields', 'symbols', 'logicalType'].some((name) => json.has(name)) && type !== 'object') return 'AVRO';
  if ([...json.keys()].some((name) => JSON_KEYWORD.test(name)) || Array.isArray(type)) return 'JSON';
  if (typeof type !== 'string') return undefined;
  if (['object', 'number', 'integer'].includes(type)) return 'JSON';
  if (!SHARED_TYPES.includes(type)) return 'AVRO';
  const items = json.get('items');
  if (items !== undefined && !Array.isArray(items)) return typeOfJson(items, isJsonFile) ?? 'JSON';
  const isPlainAvro = json.size === 1 && attempt(() => new AvroParser().parseTogether(json, [])) !== undefined;
  return isPlainAvro && !isJsonFile ? 'AVRO' : 'JSON';
}

function typeOf(source: SchemaText): SchemaType {
  if (/\.avsc$/i.test(source.name)) return 'AVRO';
  const isJsonFile = /\.json$/i.test(source.name);
  if (/\.proto$/i.test(source.name) || !(isJsonFile || BEGINS_AS_JSON.test(source.text))) return 'PROTOBUF';
  const json = readLenientJson(source);
  const type = typeOfJson(json, isJsonFile);
  if (type !== undefined) return type;
  if (json instanceof Map && typeof json.get('schema') === 'string')
    throw new Error(
      `${source.name} is the body of a request or response; give only its schema, as jq -r .schema prints it`,
    );
  throw new Error(
    `${source.name} looks like neither Avro nor JSON Schema; if it is a schema, name its format with --type`,
  );
}

/** Without a type, the extension decides, and else the content. Throws Error and TextError. */
export function readSchemaUnit(
  source: SchemaText,
  type: SchemaType | undefined,
  options: SchemaFileOptions,
): SchemaUnit {
  checkIsSchema(source);
  return READERS[type ?? typeOf(source)](source, options);
}

/** The imports of a schema, each after those that it uses, and then the schema. Throws Error when two need one subject. */
export function registrationOrder(subject: string, main: SchemaUnit): Omit<SchemaImport, 'name'>[] {
  const ordered = new Map<string, SchemaUnit>();
  const visit = (name: string, unit: SchemaUnit): void => {
    if (ordered.get(name) === unit) return;
    for (const imported of unit.imports) visit(imported.subject, imported.unit);
    const other = ordered.get(name);
    if (other !== undefined && other.text !== unit.text)
      throw new Error(`both ${other.file} and ${unit.file} would be registered as the subject ${name}`);
    ordered.set(name, unit);
  };
  visit(subject, main);
  return Array.from(ordered, ([name, unit]) => ({ subject: name, unit }));
}
