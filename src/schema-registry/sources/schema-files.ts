/** Reads the schema files of users. An error names the file and the line. */

import { readdirSync, statSync } from 'node:fs';
import { isAbsolute, relative, resolve } from 'node:path';
import { attempt } from '../../common/base/errors.ts';
import { decodeText, readUserFile } from '../../common/base/text/decode.ts';
import { JsonError, JsonReader } from '../../common/base/text/json-reader.ts';
import { type LosslessJson, readJson } from '../../common/base/text/json-values.ts';
import { InvalidSchemaError, MAX_TEXT_LENGTH } from '../types.ts';

export interface SchemaFileOptions {
  readonly path: string;
  /** The name of the type to use, with or without its package or namespace. */
  readonly message: string | undefined;
  /** The option that gives `message`, for errors. */
  readonly messageOption: string;
  /** The directories that are searched first for imports and named types. */
  readonly importDirectories: readonly string[];
  readonly cwd: string;
  readonly onWarning: (text: string) => void;
}

export interface SchemaText {
  /** The path as shown in error messages. */
  readonly name: string;
  /** The absolute path. */
  readonly path: string;
  readonly text: string;
}

/** One schema file, ready for registration, with the files that it imports. */
export interface SchemaUnit {
  /** The path as shown in error messages. */
  readonly file: string;
  readonly type: 'AVRO' | 'JSON' | 'PROTOBUF';
  readonly text: string;
  readonly imports: readonly SchemaImport[];
}

export interface SchemaImport {
  /** The name that the importing schema uses. */
  readonly name: string;
  readonly subject: string;
  readonly unit: SchemaUnit;
}

/** Matches the start of JSON, after whitespace and comments. */
export const BEGINS_AS_JSON = /^(?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*["[{]/;
export const MAX_FILE_BYTES = 2 * MAX_TEXT_LENGTH;
const MAX_LISTED = 20;

/** Throws TextError. Comments of old files may be in Latin-1, and old editors end lines with a carriage return. */
export function readSchemaText(path: string, cwd: string, name = path): SchemaText {
  return schemaTextOf(readUserFile(path, { cwd, name, maxBytes: MAX_FILE_BYTES }), resolve(cwd, path), name);
}

/** Like {@link readSchemaText}, for bytes. Imports are resolved relative to `path`. */
export function schemaTextOf(bytes: Uint8Array, path: string, name: string): SchemaText {
  return { name, path, text: decodeText(bytes, { name, invalidUtf8: 'latin1' }).replaceAll(/\r\n?/g, '\n') };
}

/** Throws Error for a file that is empty, or in a language that no registry takes. */
export function checkIsSchema({ name, text }: SchemaText): void {
  if (text.trim() === '') throw new Error(`${name} is empty`);
  if (/\.(?:avdl|avpr)$/i.test(name))
    throw new Error(`${name} is not a schema in JSON; avro-tools idl2schemata makes .avsc files from IDL`);
}

/** Reads the JSON of a file, which may have comments and trailing commas. Throws Error. */
export function readLenientJson(
  file: SchemaText,
  readValue: (reader: JsonReader) => LosslessJson = readJson,
): LosslessJson {
  const reader = new JsonReader(file.text, { isJsonc: true });
  try {
    const json = readValue(reader);
    reader.end();
    return json;
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    const [expected, found = ''] = [error.details?.expected, reader.rest.slice(0, 20).split('\n')[0]];
    const other = error.isTooDeep ? error.message : 'a string has no end or a wrong escape';
    const problem = expected === undefined ? other : `expected ${expected}, found ${found || 'the end'}`;
    throw new Error(`${file.name}, line ${error.line}: it is not valid JSON: ${problem}`);
  }
}

/** The files with an extension in some directories. */
export function filesIn(directories: readonly string[], extension: RegExp, cwd: string): string[] {
  return directories
    .flatMap((directory) =>
      (attempt(() => readdirSync(resolve(cwd, directory))) ?? []).sort().map((name) => resolve(cwd, directory, name)),
    )
    .filter((path) => extension.test(path) && isFile(path));
}

export function cycleError(importer: SchemaText, name: string): Error {
  return new Error(
    `${importer.name} uses ${name}, which leads back to it; references in a registry cannot form a cycle`,
  );
}

/** Reads a file that another one needs. Messages show its path from the working directory, unless the user's own path is absolute. */
export function readDependencyText(path: string, options: SchemaFileOptions): SchemaText {
  return readSchemaText(path, options.cwd, isAbsolute(options.path) ? path : relative(options.cwd, path));
}

export function isFile(path: string): boolean {
  return attempt(() => statSync(path).isFile()) === true;
}

/** The lines of the declarations in some files. */
export class SourceLocations {
  readonly #locations = new Map<object, { readonly file: SchemaText; readonly line: () => number }>();

  set(declaration: object, file: SchemaText, line: () => number): void {
    this.#locations.set(declaration, { file, line });
  }

  /** Gives a declaration the location of the node that it was parsed from. */
  copy(declaration: object, from: object): void {
    const location = this.#locations.get(from);
    if (location !== undefined) this.#locations.set(declaration, location);
  }

  /** A location such as `order.proto, line 3`. An unknown node maps to the start of `file`. */
  formatLocation(invalidNode: object | undefined, file: SchemaText): string {
    const location = invalidNode && this.#locations.get(invalidNode);
    const line = location?.line() ?? lineAt(file.text, Math.max(file.text.search(/\S/), 0));
    return `${(location?.file ?? file).name}, line ${line}`;
  }

  /** Runs `action`, and prefixes its InvalidSchemaError with the source location. */
  withErrorLocation<T>(file: SchemaText, action: () => T): T {
    try {
      return action();
    } catch (error) {
      if (!(error instanceof InvalidSchemaError)) throw error;
      throw new Error(`${this.formatLocation(error.invalidNode, file)}: ${truncate(error.message)}`);
    }
  }
}

export function lineAt(text: string, position: number): number {
  return text.slice(0, position).split('\n').length;
}

/** The parsers quote whole declarations. */
function truncate(message: string): string {
  return message.length > 300 ? `${message.slice(0, 300)}...` : message;
}

export function formatNames(names: readonly string[]): string {
  return `${names.slice(0, MAX_LISTED).join(', ')}${names.length > MAX_LISTED ? ', ...' : ''}`;
}

/**
 * Finds a type by its full name, or by a unique suffix. Throws Error.
 * @param localNames the full names of the file's own types, which take precedence
 */
export function findTypeName(
  name: string,
  localNames: readonly string[],
  importedNames: readonly string[],
  options: SchemaFileOptions,
): string {
  const exact = [...localNames, ...importedNames].find((fullName) => fullName === name.replace(/^\./, ''));
  if (exact !== undefined) return exact;
  const suffixMatches = [localNames, importedNames]
    .map((names) => names.filter((one) => one.endsWith(`.${name}`)))
    .find(({ length }) => length > 0);
  // `Order` means the type of that name at the top, also when another type has an `Order` within it.
  const found = suffixMatches?.filter((one) => !localNames.includes(one.slice(0, -name.length - 1)));
  const [only, second] = found?.length === 1 ? found : (suffixMatches ?? []);
  if (only !== undefined && second === undefined) return only;
  const choices = suffixMatches ?? (localNames.length > 0 ? localNames : importedNames);
  const problem = `${options.path} has ${suffixMatches === undefined ? 'no' : 'more than one'} type ${JSON.stringify(name)}`;
  throw new Error(
    choices.length === 0 ? problem : `${problem}; ${options.messageOption} can be ${formatNames(choices)}`,
  );
}
