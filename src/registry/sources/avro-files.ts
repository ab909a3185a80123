/** The type of an `.avsc` file. Names that it does not define are looked for in the `.avsc` files beside it. */

import { basename, dirname } from 'node:path';
import { attempt } from '../../base/errors.ts';
import { getOrInsert } from '../../base/get-or-insert.ts';
import { type JsonReader, unquoted } from '../../base/text/json-reader.ts';
import { AS_WRITTEN, type Json, printJson, readJson } from '../../base/text/json-values.ts';
import { decodeToJson } from '../formats/avro/decoder.ts';
import { encodeJson } from '../formats/avro/encoder.ts';
import { AvroParser, UndefinedType } from '../formats/avro/parser.ts';
import { shapesOf } from '../formats/avro/payload.ts';
import type { AvroType, NamedType } from '../formats/avro/types.ts';
import { validateTypes } from '../formats/avro/validation.ts';
import {
  cycleError,
  type FileChoice,
  filesIn,
  findTypeName,
  Lines,
  readEditedJson,
  readNeededText,
  type SchemaImport,
  type SchemaText,
  type SchemaUnit,
} from './schema-files.ts';
import type { FileSchema } from './source.ts';

interface AvroFile {
  readonly json: Json;
  readonly root: AvroType;
  readonly defined: readonly NamedType[];
  /** The paths of the files whose names it uses itself. */
  readonly needed: readonly string[];
}

class AvroFiles {
  readonly #main: SchemaText;
  readonly #choice: FileChoice;
  readonly #lines = new Lines();
  /** A marker object for each string in a JSON object or array, under which its source location is recorded. */
  readonly #words = new Map<object, Map<string, object>>();
  /** The files that may define a name and are not used yet, with the names that they define. */
  #candidates: Map<string, readonly string[]> | undefined;

  constructor(main: SchemaText, choice: FileChoice) {
    this.#main = main;
    this.#choice = choice;
  }

  read(): AvroFile {
    const json = this.#readJson(this.#main);
    const own = new Set(this.#words.keys());
    const others: Json[] = [];
    const needed: string[] = [];
    return this.#lines.checking(this.#main, () => {
      for (;;) {
        const parser = new AvroParser((declaration, from) => this.#lines.copy(declaration, from));
        try {
          const root = parser.parseTogether(json, others);
          // An invalid default only fails a record that needs it, as in the registry.
          validateTypes(parser.defined, 'usual');
          return { json, root, defined: parser.defined, needed };
        } catch (error) {
          if (!(error instanceof UndefinedType)) throw error;
          const path = this.#takeFileWith(error);
          if (path === undefined) throw this.#placed(error);
          if (error.culprit === undefined || own.has(error.culprit)) needed.push(path);
          others.push(this.#readJson(readNeededText(path, this.#choice)));
        }
      }
    });
  }

  #placed(error: UndefinedType): UndefinedType {
    error.message += '; no .avsc file in its directory or in one of --import-path has it';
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
    const { importDirectories, cwd } = this.#choice;
    return filesIn([...importDirectories, dirname(this.#main.path)], /\.avsc$/i, cwd).filter(
      (path) => path !== this.#main.path,
    );
  }

  #namesIn(path: string): string[] {
    const parser = new AvroParser();
    attempt(() => parser.parseTogether(this.#readJson(readNeededText(path, this.#choice)), []));
    return parser.defined.map(({ fullName }) => fullName);
  }

  #readJson(file: SchemaText): Json {
    return readEditedJson(file, (reader) => this.#readValue(reader, file));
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

/** The subject of an imported file is the full name of its first type. Throws Error and TextError. */
export function readAvroUnit(main: SchemaText, given: FileChoice): SchemaUnit {
  const choice = { ...given, importDirectories: [...given.importDirectories, dirname(main.path)] };
  const imported = new Map<string, SchemaImport>();
  const read = (source: SchemaText, open: readonly string[]): SchemaImport => {
    const { json, defined, needed } = new AvroFiles(source, choice).read();
    const imports = needed.map((path) => {
      const file = readNeededText(path, choice);
      if (open.includes(path)) throw cycleError(source, file.name);
      return getOrInsert(imported, path, () => read(file, [...open, path]));
    });
    const name = defined[0]?.fullName ?? '';
    return {
      name,
      subject: name,
      unit: { file: source.name, type: 'AVRO', text: printJson(json, AS_WRITTEN), imports },
    };
  };
  return read(main, [main.path]).unit;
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
