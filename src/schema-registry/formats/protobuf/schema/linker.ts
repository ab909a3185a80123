/** Resolves the names in a schema to declarations, in the schema itself and in the files that it imports. */

import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import { InvalidSchemaError } from '../../../types.ts';
import { type Enum, isMapEntry, type Message, type ProtoField, type ProtoFile, SCALAR_TYPES } from './model.ts';
import { parseProtoFile } from './parser.ts';
import { MAX_NAME_LENGTH } from './tokenizer.ts';
import { WELL_KNOWN_FILES } from './well-known-files.ts';

export interface TypeDeclaration {
  /** Without a leading dot. */
  readonly fullName: string;
  readonly file: ProtoFile;
  readonly message: Message | undefined;
  readonly enum: Enum | undefined;
}

export interface ExtensionDeclaration {
  readonly fullName: string;
  readonly file: ProtoFile;
  readonly field: ProtoField;
  /** The extended message, as written. */
  readonly type: string;
  readonly scope: string;
}

export interface NamedFile {
  readonly path: string;
  readonly file: ProtoFile;
}

const wellKnownFiles = new Map<string, ProtoFile>();

export function findWellKnownFile(path: string): ProtoFile | undefined {
  const cached = wellKnownFiles.get(path);
  if (cached || !Object.hasOwn(WELL_KNOWN_FILES, path)) return cached;
  const file = parseProtoFile(WELL_KNOWN_FILES[path] ?? '');
  wellKnownFiles.set(path, file);
  return file;
}

export class LinkedFile {
  readonly file: ProtoFile;
  /** The files that this one needs, each after those that it imports itself. */
  readonly imports: readonly NamedFile[];
  readonly #types = new Map<string, TypeDeclaration>();
  readonly #extensions = new Map<string, ExtensionDeclaration>();
  /** Types that were found already, by scope and name. */
  readonly #resolved = new Map<string, Map<string, TypeDeclaration | undefined>>();

  /** `references` is keyed by import path. */
  constructor(file: ProtoFile, references: ReadonlyMap<string, ProtoFile>) {
    this.file = file;
    this.imports = collectImports(file, references);
    for (const one of [...this.imports.map((imported) => imported.file), file]) this.#declareAll(one);
  }

  /** Resolves a type name within a scope, e.g. within the message `shop.Order`. */
  findType(name: string, scope: string): TypeDeclaration | undefined {
    if (name.startsWith('.')) return this.#types.get(name.slice(1));
    const found = getOrInsert(this.#resolved, scope, () => new Map());
    if (!found.has(name)) {
      const outerScope = scope.slice(0, Math.max(0, scope.lastIndexOf('.')));
      const type =
        this.#types.get(qualify(scope, name)) ?? (scope === '' ? undefined : this.findType(name, outerScope));
      found.set(name, type);
      return type;
    }
    return found.get(name);
  }

  getType(name: string, scope: string): TypeDeclaration {
    const type = this.findType(name, scope);
    if (!type)
      throw new InvalidSchemaError(`Could not resolve type: ${name}${scope === '' ? '' : ` (used in ${scope})`}`);
    return type;
  }

  /** The extensions of the file and its imports, also those that define custom options. */
  get extensions(): Iterable<ExtensionDeclaration> {
    return this.#extensions.values();
  }

  /** The full name of an extension, which may be a custom option. */
  findExtension(name: string, scope: string): string | undefined {
    return resolve(name, scope, (fullName) => (this.#extensions.has(fullName) ? fullName : undefined));
  }

  /** Gives undefined for scalars. */
  findNamedType(type: string, scope: string): TypeDeclaration | undefined {
    return SCALAR_TYPES.has(type) ? undefined : this.getType(type, scope);
  }

  /** The message of a type, if it is an explicitly declared map entry (`option map_entry = true`). */
  findMapEntry(type: string, scope: string): Message | undefined {
    const message = SCALAR_TYPES.has(type) ? undefined : this.findType(type, scope)?.message;
    return message && isMapEntry(message) ? message : undefined;
  }

  #declareAll(file: ProtoFile): void {
    this.#declareTypes(file, file, file.package);
  }

  #declareTypes(file: ProtoFile, parent: Pick<Message, 'messages' | 'enums' | 'extends'>, scope: string): void {
    for (const one of parent.enums)
      this.#declare({ fullName: qualify(scope, one.name), file, message: undefined, enum: one });
    for (const { type, fields } of parent.extends) {
      for (const field of fields) {
        const fullName = qualify(scope, field.name);
        this.#extensions.set(fullName, { fullName, file, field, type, scope });
        if (field.group) this.#declareMessage(file, field.group, scope);
      }
    }
    for (const message of parent.messages) this.#declareMessage(file, message, scope);
  }

  #declareMessage(file: ProtoFile, message: Message, scope: string): void {
    const fullName = qualify(scope, message.name);
    this.#declare({ fullName, file, message, enum: undefined });
    for (const { group } of allFields(message)) if (group) this.#declareMessage(file, group, fullName);
    this.#declareTypes(file, message, fullName);
  }

  #declare(type: TypeDeclaration): void {
    if (type.fullName.length > MAX_NAME_LENGTH) {
      throw new InvalidSchemaError(
        `The full name of a type has more than ${MAX_NAME_LENGTH} characters: ${type.fullName.slice(0, 100)}...`,
      );
    }
    if (this.#types.has(type.fullName))
      throw new InvalidSchemaError(`"${type.fullName}" is declared twice`, type.message ?? type.enum);
    this.#types.set(type.fullName, type);
  }
}

export function qualify(scope: string, name: string): string {
  return scope === '' ? name : `${scope}.${name}`;
}

export function allFields({ fields, oneofs }: Message): Message['fields'] {
  return [...fields, ...oneofs.flatMap((oneof) => oneof.fields)];
}

/** Looks in the scope, then in each one around it. A leading dot means a full name. */
function resolve<T>(name: string, scope: string, find: (fullName: string) => T | undefined): T | undefined {
  if (name.startsWith('.')) return find(name.slice(1));
  for (let outerScope = scope; ; outerScope = outerScope.slice(0, Math.max(0, outerScope.lastIndexOf('.')))) {
    const found = find(qualify(outerScope, name));
    if (found !== undefined || outerScope === '') return found;
  }
}

/** An unresolved import is not an error: Confluent's registry rejects the schema only when it uses a type from it. */
function collectImports(file: ProtoFile, references: ReadonlyMap<string, ProtoFile>): NamedFile[] {
  const collected = new Map<string, NamedFile | undefined>();
  const visit = (importer: ProtoFile): void => {
    for (const { path } of importer.imports) {
      if (collected.has(path)) continue;
      const imported = references.get(path) ?? findWellKnownFile(path);
      if (!imported || imported === file) continue;
      collected.set(path, undefined);
      visit(imported);
      // The file is inserted again, so that it comes after its own imports.
      collected.delete(path);
      collected.set(path, { path, file: imported });
    }
  };
  visit(file);
  return [...collected.values()].filter((one) => one !== undefined);
}
