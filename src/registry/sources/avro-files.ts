/** The type of an `.avsc` file. Names that it does not define are looked for in the `.avsc` files beside it. */

import { readdirSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { attempt } from '../../base/errors.ts';
import { JsonError, JsonReader, unquoted } from '../../base/text/json-reader.ts';
import { type Json, readJson } from '../../base/text/json-values.ts';
import { decodeToJson } from '../formats/avro/decoder.ts';
import { encodeJson } from '../formats/avro/encoder.ts';
import { AvroParser, UndefinedType } from '../formats/avro/parser.ts';
import { shapesOf } from '../formats/avro/payload.ts';
import type { AvroType, NamedType } from '../formats/avro/types.ts';
import { validateTypes } from '../formats/avro/validation.ts';
import { type FileChoice, findTypeName, isFile, Lines, readNeededText, type SchemaText } from './schema-files.ts';
import type { FileSchema } from './source.ts';

class AvroFiles {
  readonly #main: SchemaText;
  readonly #choice: FileChoice;
  readonly #lines = new Lines();
  /** The strings in each JSON object and array. Each has an object that stands for it in {@link Lines}. */
  readonly #words = new Map<object, Map<string, object>>();
  /** The files that may define a name and are not used yet, with the names that they define. */
  #candidates: Map<string, readonly string[]> | undefined;

  constructor(main: SchemaText, choice: FileChoice) {
    this.#main = main;
    this.#choice = choice;
  }

  read(): { root: AvroType; defined: readonly NamedType[] } {
    const json = this.#readJson(this.#main);
    const others: Json[] = [];
    return this.#lines.checking(this.#main, () => {
      for (;;) {
        const parser = new AvroParser((declaration, from) => this.#lines.copy(declaration, from));
        try {
          const root = parser.parseTogether(json, others);
          // An invalid default only fails a record that needs it, as in the registry.
          validateTypes(parser.defined, 'usual');
          return { root, defined: parser.defined };
        } catch (error) {
          if (!(error instanceof UndefinedType)) throw error;
          const path = this.#takeFileWith(error);
          if (path !== undefined) others.push(this.#readJson(readNeededText(path, this.#choice)));
          else throw this.#placed(error);
        }
      }
    });
  }

  #placed(error: UndefinedType): UndefinedType {
    error.message += '; no .avsc file in its folder or in one of --import-path has it';
    error.culprit = (error.culprit && this.#words.get(error.culprit)?.get(error.writtenName)) ?? error.culprit;
    return error;
  }

  /** A file that is named after the type comes first. It is also taken when it is broken, so that its error is shown. */
  #takeFileWith({ fullName, writtenName }: UndefinedType): string | undefined {
    this.#candidates ??= new Map(this.#otherFiles().map((path) => [path, this.#namesIn(path)]));
    const fileNames = [fullName, fullName.slice(fullName.lastIndexOf('.') + 1)].map((name) =>
      `${name}.avsc`.toLowerCase(),
    );
    const all = [...this.#candidates];
    const named = all.filter(([path]) => fileNames.includes(basename(path).toLowerCase()));
    const defines = (name: string) => [...named, ...all].find(([, names]) => names.includes(name));
    const [path] = defines(fullName) ?? defines(writtenName) ?? named.find(([, names]) => names.length === 0) ?? [];
    if (path !== undefined) this.#candidates.delete(path);
    return path;
  }

  #otherFiles(): string[] {
    const { importFolders, cwd } = this.#choice;
    return [...importFolders, dirname(this.#main.path)]
      .flatMap((folder) =>
        (attempt(() => readdirSync(resolve(cwd, folder))) ?? []).sort().map((name) => resolve(cwd, folder, name)),
      )
      .filter((path) => /\.avsc$/i.test(path) && path !== this.#main.path && isFile(path));
  }

  #namesIn(path: string): string[] {
    const parser = new AvroParser();
    attempt(() => parser.parseTogether(this.#readJson(readNeededText(path, this.#choice)), []));
    return parser.defined.map(({ fullName }) => fullName);
  }

  #readJson(file: SchemaText): Json {
    const reader = new JsonReader(file.text, { isEdited: true });
    try {
      const json = this.#readValue(reader, file);
      reader.end();
      return json;
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
      const [expected, found = ''] = [error.mistake?.expected, reader.rest.slice(0, 20).split('\n')[0]];
      const other = error.isTooDeep ? error.message : 'a string has no end or a wrong escape';
      const problem = expected === undefined ? other : `expected ${expected}, found ${found || 'the end'}`;
      throw new Error(`${file.name}, line ${error.line}: it is not valid JSON: ${problem}`);
    }
  }

  #readValue(reader: JsonReader, file: SchemaText): Json {
    const kind = reader.enter();
    if (kind === undefined) return readJson(reader);
    const container = kind === 'array' ? ([] as Json[]) : new Map<string, Json>();
    const words = new Map<string, object>();
    const note = (marker: object, line = reader.line): void => this.#lines.set(marker, file, () => line);
    note(container);
    this.#words.set(container, words);
    while (reader.hasMember()) {
      const name = kind === 'object' ? unquoted(reader.name()) : '';
      const value = this.#readValue(reader, file);
      if (Array.isArray(container)) container.push(value);
      else container.set(name, value);
      if (typeof value !== 'string' || name === 'name') continue;
      const marker = {};
      note(marker);
      words.set(value, marker);
    }
    return container;
  }
}

/** Throws Error and TextError. */
export function readAvroSchema(source: SchemaText, choice: FileChoice): FileSchema {
  const { root, defined } = new AvroFiles(source, choice).read();
  const names = [...new Set(defined.map(({ fullName }) => fullName))];
  const name = choice.message === undefined ? undefined : findTypeName(choice.message, names, [], choice);
  const type = defined.find(({ fullName }) => fullName === name) ?? root;
  return {
    type: 'AVRO',
    path: choice.path,
    message: undefined,
    shapes: shapesOf(type),
    toJson: (payload) => decodeToJson(type, payload),
    fromJson: (text, example, isAvroJson) => encodeJson(type, text, example, isAvroJson),
    lengthOfIndexes: () => 0,
  };
}
