/** A message of a `.proto` file, with the files that it imports. */

import { realpathSync } from 'node:fs';
import { dirname, relative, resolve, sep } from 'node:path';
import { attempt, messageOf } from '../../common/base/errors.ts';
import { parseRecordJson } from '../formats/json-text.ts';
import { checkLikeProtoc, checkNewSchema, checkTypes } from '../formats/protobuf/schema/checks.ts';
import { findWellKnownFile, LinkedFile, qualify } from '../formats/protobuf/schema/linker.ts';
import type { Import, ProtoFile } from '../formats/protobuf/schema/model.ts';
import { parseProtoFile } from '../formats/protobuf/schema/parser.ts';
import { ProtoSyntaxError } from '../formats/protobuf/schema/tokenizer.ts';
import { ProtoJsonPrinter } from '../formats/protobuf/values/json-printer.ts';
import { ProtoJsonReader } from '../formats/protobuf/values/json-reader.ts';
import { decodeMessage, type UnknownFields } from '../formats/protobuf/values/message-decoder.ts';
import { encodeMessage } from '../formats/protobuf/values/message-encoder.ts';
import { MessageTypes } from '../formats/protobuf/values/message-types.ts';
import { messagesIn, readMessageIndexes, readMessageType } from '../formats/protobuf/values/payload.ts';
import { withUnknownFields } from '../formats/protobuf/values/unknown-fields.ts';
import { InvalidSchemaError } from '../types.ts';
import {
  findTypeName,
  formatNames,
  isFile,
  lineAt,
  readDependencyText,
  type SchemaFileOptions,
  type SchemaText,
  type SchemaUnit,
  SourceLocations,
} from './schema-files.ts';
import type { FileSchema } from './source.ts';

const CUSTOM_OPTION = /(?:\boption|[[,])\s*\(/;

/** A directory and its ancestors, the nearest first. */
function ancestorsOf(directory: string): string[] {
  return dirname(directory) === directory ? [directory] : [directory, ...ancestorsOf(dirname(directory))];
}

/** The directory from which protoc finds imports, if a file lies in the directories of its package: `shop/v1/order.proto` for `shop.v1`. */
function rootOfPackage(path: string, packageName: string): string[] {
  const [directory, suffix] = [dirname(path), sep + packageName.replaceAll('.', sep)];
  return packageName !== '' && directory.endsWith(suffix) ? [directory.slice(0, -suffix.length) || sep] : [];
}

/** Reads files and their imports. An import is replaced by the real path of its file, because two names can mean one file. */
class ProtoFileLoader {
  readonly #options: SchemaFileOptions;
  readonly #roots: readonly string[];
  readonly #locations = new SourceLocations();
  readonly #files = new Map<string, ProtoFile>();
  readonly #units = new Map<string, SchemaUnit>();
  /** The files whose imports are being read. */
  readonly #importStack: string[] = [];

  constructor(main: SchemaText, options: SchemaFileOptions) {
    this.#options = options;
    this.#roots = ancestorsOf(dirname(main.path));
  }

  read(source: SchemaText): { linked: LinkedFile; unit: SchemaUnit } {
    const key = attempt(() => realpathSync(source.path)) ?? source.path;
    const parsed = this.#parse(source);
    const missing: string[] = [];
    this.#importStack.push(key);
    const imports = parsed.imports.map((one) => {
      const path = this.#locations.withErrorLocation(source, () => this.#import(one, source, parsed.package));
      if (path === undefined) missing.push(this.#missingImportMessage(one, source));
      return { ...one, path: path ?? one.path };
    });
    this.#importStack.pop();
    // Files such as validate.proto only declare options, and build tools fetch them. They do not change how records are read.
    if (missing[0] !== undefined && !CUSTOM_OPTION.test(source.text)) throw new Error(missing[0]);
    const file = { ...parsed, imports };
    const linked = this.#locations.withErrorLocation(source, () => new LinkedFile(file, this.#files));
    try {
      this.#locations.withErrorLocation(source, () => checkTypes(linked));
    } catch (error) {
      throw missing[0] === undefined ? error : new Error(missing[0]);
    }
    for (const check of [checkNewSchema, checkLikeProtoc]) this.#locations.withErrorLocation(source, () => check(file));
    for (const text of missing) this.#options.onWarning(`${text}. No field needs it, so it is left out`);
    this.#files.set(key, file);
    // Registries have the well-known files built in. The subject of any other is its import path, as with Confluent's serializers.
    const used = parsed.imports.flatMap(({ path: name }, index) => {
      const unit = findWellKnownFile(name) === undefined ? this.#units.get(imports[index]?.path ?? '') : undefined;
      return unit === undefined ? [] : { name, subject: name, unit };
    });
    const unit: SchemaUnit = { file: source.name, type: 'PROTOBUF', text: source.text, imports: used };
    this.#units.set(key, unit);
    return { linked, unit };
  }

  #parse(source: SchemaText): ProtoFile {
    try {
      return parseProtoFile(source.text, (declaration, position) =>
        this.#locations.set(declaration, source, () => lineAt(source.text, position)),
      );
    } catch (error) {
      throw new Error(`${source.name}, ${error instanceof ProtoSyntaxError ? error.detail : messageOf(error)}`);
    }
  }

  /** Returns the key of the imported file; undefined when there is no such file. */
  #import(imported: Import, importer: SchemaText, packageName: string): string | undefined {
    const { path } = imported;
    const isWellKnown = findWellKnownFile(path) !== undefined;
    // The JSON mapping of the well-known types depends on their built-in definitions.
    if (isWellKnown && path.startsWith('google/protobuf/')) return path;
    const { importDirectories, cwd } = this.#options;
    const filesIn = (directories: readonly string[]) =>
      directories.map((directory) => resolve(cwd, directory, path)).filter(isFile);
    const onImportPath = filesIn(importDirectories);
    const inferredRoots = [...rootOfPackage(importer.path, packageName), ...ancestorsOf(dirname(importer.path))];
    const found = [...onImportPath, ...filesIn([...inferredRoots, ...this.#roots, cwd])];
    // A file may import one of the same name from a parent directory.
    const chosen = found.find((one) => !this.#importStack.includes(realpathSync(one))) ?? found[0];
    if (chosen === undefined) return isWellKnown ? path : undefined;
    const key = realpathSync(chosen);
    if (this.#importStack.includes(key))
      throw new InvalidSchemaError(`the import of "${path}" leads back to this file`, imported);
    const other = found.find((one) => ![key, ...this.#importStack].includes(realpathSync(one)));
    if (other !== undefined && !onImportPath.includes(chosen)) {
      const resolution = `"${path}" is taken for ${relative(cwd, chosen)}, and not for ${relative(cwd, other)}`;
      this.#options.onWarning(
        `${this.#locations.formatLocation(imported, importer)}: ${resolution}; --import-path decides`,
      );
    }
    if (!this.#files.has(key)) this.read(readDependencyText(chosen, this.#options));
    return key;
  }

  #missingImportMessage(imported: Import, source: SchemaText): string {
    const problem = `the import ${JSON.stringify(imported.path)} is not in the file's directory or a parent directory`;
    return `${this.#locations.formatLocation(imported, source)}: ${problem}; name its directory with --import-path`;
  }
}

function messageNamesOf(file: ProtoFile): string[] {
  return messagesIn(file.messages, file.package, []).map(({ name }) => name);
}

/**
 * Without a name, the file must have exactly one top-level message. Most payloads also decode as a wrong message, so a
 * wrong guess would go unnoticed.
 */
function chooseMessage({ file, imports }: LinkedFile, options: SchemaFileOptions): string {
  const { message, messageOption, path } = options;
  if (message !== undefined)
    return findTypeName(
      message,
      messageNamesOf(file),
      imports.flatMap((one) => messageNamesOf(one.file)),
      options,
    );
  const names = file.messages.map(({ name }) => qualify(file.package, name));
  if (names[0] === undefined) throw new Error(`${path} has no message`);
  if (names.length === 1) return names[0];
  throw new Error(`${path} has ${names.length} messages; choose one with ${messageOption}: ${formatNames(names)}`);
}

/** Throws Error and TextError. */
export function readProtoUnit(source: SchemaText, options: SchemaFileOptions): SchemaUnit {
  return new ProtoFileLoader(source, options).read(source).unit;
}

/** Throws Error and TextError. */
export function readProtoSchema(source: SchemaText, options: SchemaFileOptions): FileSchema {
  const { linked } = new ProtoFileLoader(source, options).read(source);
  const message = chooseMessage(linked, options);
  const types = new MessageTypes(linked);
  const type = types.get(message);
  const unknown: UnknownFields = new Map();
  return {
    type: 'PROTOBUF',
    path: options.path,
    message,
    shapes: new Set(['object']),
    toJson(payload, onUnknownFields) {
      if (unknown.size > 0) unknown.clear();
      const value = decodeMessage(types, type, payload, unknown);
      const json = new ProtoJsonPrinter(types).printMessage(message, value);
      if (unknown.size > 0) onUnknownFields?.();
      return json;
    },
    toJsonWithDefaults: (payload) =>
      new ProtoJsonPrinter(types, { withDefaults: true }).printMessage(message, decodeMessage(types, type, payload)),
    fromJson(text, original) {
      const bytes = encodeMessage(types, type, new ProtoJsonReader(types).readMessage(type, parseRecordJson(text)));
      return original === undefined ? bytes : withUnknownFields(types, type, bytes, original);
    },
    messageIndexesLength(rest) {
      const prefixMessage = attempt(() => readMessageType(rest, linked.file).name) ?? message;
      const isDeclaredInFile = linked.findType(`.${message}`, '')?.file === linked.file;
      if (isDeclaredInFile && prefixMessage !== message)
        throw new Error(`The prefix names the message ${prefixMessage}`);
      return readMessageIndexes(rest).length;
    },
  };
}
