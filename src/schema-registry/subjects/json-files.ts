/** A JSON Schema file, with the files that its `$ref`s name. Nothing is downloaded. */
import { basename, dirname, resolve } from 'node:path';
import { unescape as percentDecoded } from 'node:querystring';
import { attempt } from '../../common/base/errors.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { AS_WRITTEN, type LosslessJson, printJson } from '../../common/base/text/json-values.ts';
import { jsonSchemaFormat } from '../formats/json-schema/index.ts';
import {
  cycleError,
  filesIn,
  isFile,
  readDependencyText,
  readLenientJson,
  type SchemaFileOptions,
  type SchemaText,
  type SchemaUnit,
} from '../sources/schema-files.ts';
import { InvalidSchemaError, type ReferencedSchema } from '../types.ts';

/** The values of these keywords are data, in which `$ref` means nothing. */
const DATA_KEYWORDS = new Set(['const', 'default', 'enum', 'examples']);
/** The keys under these keywords are user-defined names, not keywords. */
const MAP_KEYWORDS = new Set(['properties', 'patternProperties', 'definitions', '$defs', 'dependentSchemas']);
const META_SCHEMA = /^https?:\/\/json-schema\.org\//;

/** The URIs under a keyword in a schema and its subschemas, without fragments. */
function urisIn(json: LosslessJson, keyword: string): string[] {
  if (Array.isArray(json)) return json.flatMap((item) => urisIn(item, keyword));
  if (!(json instanceof Map)) return [];
  return [...json].flatMap(([name, value]) => {
    if (name === keyword && typeof value === 'string') return value.split('#', 1);
    if (DATA_KEYWORDS.has(name)) return [];
    return urisIn(MAP_KEYWORDS.has(name) && value instanceof Map ? [...value.values()] : value, keyword);
  });
}

function idOf(json: LosslessJson | undefined): string | undefined {
  const id = json instanceof Map ? (json.get('$id') ?? json.get('id')) : undefined;
  return typeof id === 'string' ? id.split('#', 1)[0] : undefined;
}

const resolveUri = (uri: string, base: string | undefined): string => attempt(() => new URL(uri, base).href) ?? uri;

/** Finds a file by its relative path, else by its `$id`, else by the file name in a URL. */
function findFile(name: string, uri: string, importer: SchemaText, options: SchemaFileOptions): string | undefined {
  const directories = [dirname(importer.path), ...options.importDirectories];
  const findByPath = (path: string) =>
    directories.map((directory) => resolve(options.cwd, directory, percentDecoded(path))).find(isFile);
  const hasId = (path: string) => idOf(attempt(() => readLenientJson(readDependencyText(path, options)))) === uri;
  const findById = () => filesIn(directories, /\.json$/i, options.cwd).find(hasId);
  return URL.canParse(name) || name.startsWith('/')
    ? (findById() ?? findByPath(basename(name)))
    : (findByPath(name) ?? findById());
}

/** The texts of all imports, each after those that it uses. */
export function referencedTexts(unit: SchemaUnit, texts = new Map<string, ReferencedSchema>()): ReferencedSchema[] {
  for (const { name, unit: imported } of unit.imports) {
    if (texts.has(name)) continue;
    referencedTexts(imported, texts);
    texts.set(name, { name, text: imported.text });
  }
  return [...texts.values()];
}

/** The subject of an imported file is its `$ref` without a leading `./` or `../`. Throws Error and TextError. */
export function readJsonUnit(main: SchemaText, baseOptions: SchemaFileOptions): SchemaUnit {
  const options = { ...baseOptions, importDirectories: [...baseOptions.importDirectories, dirname(main.path)] };
  const units = new Map<string, SchemaUnit>();
  const read = (source: SchemaText, ancestors: readonly string[]): SchemaUnit => {
    const json = readLenientJson(source);
    const base = idOf(json);
    const localIds = new Set(['', base, ...urisIn(json, '$id').map((id) => resolveUri(id, base))]);
    const imports = [...new Set(urisIn(json, '$ref'))].flatMap((name) => {
      const uri = resolveUri(name, base);
      if (localIds.has(name) || localIds.has(uri) || META_SCHEMA.test(name)) return [];
      const path = findFile(name, uri, source, options);
      if (path === undefined)
        throw new Error(
          `${source.name}: the $ref ${JSON.stringify(name)} is no file; name its directory with --import-path`,
        );
      if (ancestors.includes(path)) throw cycleError(source, name);
      const unit = getOrInsert(units, path, () => read(readDependencyText(path, options), [...ancestors, path]));
      return { name, subject: name.replace(/^(?:\.{0,2}\/)+/, ''), unit };
    });
    const unit: SchemaUnit = { file: source.name, type: 'JSON', text: printJson(json, AS_WRITTEN), imports };
    try {
      jsonSchemaFormat.parse(unit.text, referencedTexts(unit));
    } catch (error) {
      throw error instanceof InvalidSchemaError ? new Error(`${source.name}: ${error.message}`) : error;
    }
    return unit;
  };
  return read(main, [main.path]);
}
