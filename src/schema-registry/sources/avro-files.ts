/** The type of an `.avsc` file. Names that it does not define are looked for in the `.avsc` files beside it. */

import { basename, dirname } from 'node:path';
import { attempt } from '../../common/base/errors.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { type JsonReader, unquoted } from '../../common/base/text/json-reader.ts';
import { AS_WRITTEN, type LosslessJson, printJson, readJson } from '../../common/base/text/json-values.ts';
import { decodeToJson } from '../formats/avro/decoder.ts';
import { encodeJson } from '../formats/avro/encoder.ts';
import { AvroParser, UndefinedTypeError } from '../formats/avro/parser.ts';
import { shapesOf } from '../formats/avro/payload.ts';
import type { AvroType, NamedType } from '../formats/avro/types.ts';
import { validateTypes } from '../formats/avro/validation.ts';
import {
  cycleError,
  filesIn,
  findTypeName,
  readDependencyText,
  readLenientJson,
  type SchemaFileOptions,
  type SchemaImport,
  type SchemaText,
  type SchemaUnit,
  SourceLocations,
} from './schema-files.ts';
import type { FileSchema } from './source.ts';

interface AvroFile {
  readonly json: LosslessJson;
  readonly root: AvroType;
  readonly defined: readonly NamedType[];
  /** The paths of the files whose names it uses itself. */
  readonly dependencies: readonly string[];
}

class AvroFileLoader {
  readonly #main: SchemaText;
  readonly #options: SchemaFileOptions;
  readonly #locations = new SourceLocations();
  /** A marker object for each string in a JSON object or array, under which its source location is recorded. */
  readonly #stringMarkers = new Map<object, Map<string, object>>();
  /** The files that may define a name and are not used yet, with the names that they define. */
  #candidates: Map<string, readonly string[]> | undefined;

  constructor(main: SchemaText, options: SchemaFileOptions) {
    this.#main = main;
    this.#options = options;
  }

  read(): AvroFile {
    const json = this.#readJson(this.#main);
    const mainFileNodes = new Set(this.#stringMarkers.keys());
    const others: LosslessJson[] = [];
    const dependencies: string[] = [];
    return this.#locations.withErrorLocation(this.#main, () => {
      for (;;) {
        const parser = new AvroParser((declaration, from) => this.#locations.copy(declaration, from));
        try {
          const root = parser.parseTogether(json, others);
          // An invalid default only fails a record that needs it, as in the registry.
          validateTypes(parser.defined, 'default');
          return { json, root, defined: parser.defined, dependencies };
        } catch (error) {
          if (!(error instanceof UndefinedTypeError)) throw error;
          const path = this.#takeFileDefining(error);
          if (path === undefined) throw this.#withLocation(error);
          if (error.invalidNode === undefined || mainFileNodes.has(error.invalidNode)) dependencies.push(path);
          others.push(this.#readJson(readDependencyText(path, this.#options)));
        }
      }
    });
  }

  #withLocation(error: UndefinedTypeError): UndefinedTypeError {
    error.message += '; no .avsc file in its directory or in one of --import-path has it';
    error.invalidNode =
      (error.invalidNode && this.#stringMarkers.get(error.invalidNode)?.get(error.writtenName)) ?? error.invalidNode;
    return error;
  }

  /** A file that is named after the type comes first. It is also taken when it is broken, so that its error is shown. */
  #takeFileDefining({ fullName, writtenName }: UndefinedTypeError): string | undefined {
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
    const { importDirectories, cwd } = this.#options;
    return filesIn([...importDirectories, dirname(this.#main.path)], /\.avsc$/i, cwd).filter(
      (path) => path !== this.#main.path,
    );
  }

  #namesIn(path: string): string[] {
    const parser = new AvroParser();
    attempt(() => parser.parseTogether(this.#readJson(readDependencyText(path, this.#options)), []));
    return parser.defined.map(({ fullName }) => fullName);
  }

  #readJson(file: SchemaText): LosslessJson {
    return readLenientJson(file, (reader) => this.#readValue(reader, file));
  }

  #readValue(reader: JsonReader, file: SchemaText): LosslessJson {
    const kind = reader.enter();
    if (kind === undefined) return readJson(reader);
    const container = kind === 'array' ? ([] as LosslessJson[]) : new Map<string, LosslessJson>();
    const markers = new Map<string, object>();
    const recordLocation = (marker: object, line = reader.line): void => this.#locations.set(marker, file, () => line);
    recordLocation(container);
    this.#stringMarkers.set(container, markers);
    while (reader.hasMember()) {
      const name = kind === 'object' ? unquoted(reader.name()) : '';
      const value = this.#readValue(reader, file);
      if (Array.isArray(container)) container.push(value);
      else container.set(name, value);
      if (typeof value !== 'string' || name === 'name') continue;
      const marker = {};
      recordLocation(marker);
      markers.set(value, marker);
    }
    return container;
  }
}

/** The subject of an imported file is the full name of its first type. Throws Error and TextError. */
export function readAvroUnit(main: SchemaText, baseOptions: SchemaFileOptions): SchemaUnit {
  const options = { ...baseOptions, importDirectories: [...baseOptions.importDirectories, dirname(main.path)] };
  const imported = new Map<string, SchemaImport>();
  const read = (source: SchemaText, importStack: readonly string[]): SchemaImport => {
    const { json, defined, dependencies } = new AvroFileLoader(source, options).read();
    const imports = dependencies.map((path) => {
      const file = readDependencyText(path, options);
      if (importStack.includes(path)) throw cycleError(source, file.name);
      return getOrInsert(imported, path, () => read(file, [...importStack, path]));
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
export function readAvroSchema(source: SchemaText, options: SchemaFileOptions): FileSchema {
  const { root, defined } = new AvroFileLoader(source, options).read();
  const names = [...new Set(defined.map(({ fullName }) => fullName))];
  const name = options.message === undefined ? undefined : findTypeName(options.message, names, [], options);
  const type = defined.find(({ fullName }) => fullName === name) ?? root;
  return {
    type: 'AVRO',
    path: options.path,
    message: undefined,
    shapes: shapesOf(type),
    toJson: (payload) => decodeToJson(type, payload),
    fromJson: (text, original, isAvroJson) => encodeJson(type, text, original, isAvroJson),
    messageIndexesLength: () => 0,
  };
}
