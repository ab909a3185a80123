/**
 * The rules by which Confluent's registry compares Protobuf schemas. They compare declarations: messages by name, fields by number.
 * Enums and services are not compared.
 */

import { join, type LinkedFile } from './schema/linker.ts';
import { type Field, isMapEntry, type Message, type Oneof, SCALAR_TYPES } from './schema/model.ts';

interface DifferencePlace {
  readonly path: string;
  readonly reader: SchemaAge;
  readonly writer: SchemaAge;
}

/** The messages of Confluent's registry, including the two spaces after "A required field". */
const DESCRIPTIONS = {
  PACKAGE_CHANGED: ({ path, reader, writer }) =>
    `The package at '${path}' in the ${reader} schema does not match the package in the ${writer} schema`,
  MESSAGE_REMOVED: ({ path, reader, writer }) =>
    `The ${reader} schema is missing a MESSAGE type at path '${path}' in the ${writer} schema`,
  FIELD_KIND_CHANGED: ({ path, reader, writer }) =>
    `The type of a field at path '${path}' in the ${reader} schema does not match the ${writer} schema`,
  FIELD_SCALAR_KIND_CHANGED: ({ path, reader, writer }) =>
    `The kind of a SCALAR field at path '${path}' in the ${reader} schema does not match its kind in the ${writer} schema`,
  FIELD_NAMED_TYPE_CHANGED: ({ path, reader, writer }) =>
    `The type of a MESSAGE field at path '${path}' in the ${reader} schema does not match its type in the ${writer} schema`,
  FIELD_NUMERIC_LABEL_CHANGED: ({ path, reader, writer }) =>
    `The label for a NUMERIC field at path '${path}' in the ${reader} schema does not match its label in the ${writer} schema`,
  REQUIRED_FIELD_ADDED: ({ path, reader, writer }) =>
    `A required field  at path '${path}' in the ${reader} schema is missing in the ${writer} schema`,
  REQUIRED_FIELD_REMOVED: ({ path, reader, writer }) =>
    `The ${reader} schema is missing a required field at path: '${path}' in the ${writer} schema`,
  ONEOF_FIELD_REMOVED: ({ path, reader, writer }) =>
    `The ${reader} schema is missing a oneof field at path '${path}' in the ${writer} schema`,
  MULTIPLE_FIELDS_MOVED_TO_ONEOF: ({ path, reader, writer }) =>
    `Multiple fields in the oneof at path '${path}' in the ${reader} schema are outside a oneof in the ${writer} schema`,
  FIELD_MOVED_TO_EXISTING_ONEOF: ({ path, reader, writer }) =>
    `A field in the oneof at path '${path}' in the ${reader} schema is outside an existing oneof in the ${writer} schema`,
} as const satisfies Record<string, (place: DifferencePlace) => string>;
type Difference = keyof typeof DESCRIPTIONS;

/** The texts call the schema that is being registered the new one; it can be the reader or the writer. */
export type SchemaAge = 'new' | 'old';

/** Types in one group have the same form on the wire, so readers understand each other's values. */
const WIRE_GROUPS: Readonly<Record<string, string>> = {
  int32: 'varint',
  int64: 'varint',
  uint32: 'varint',
  uint64: 'varint',
  bool: 'varint',
  sint32: 'zigzag',
  sint64: 'zigzag',
  fixed32: 'fixed32',
  sfixed32: 'fixed32',
  fixed64: 'fixed64',
  sfixed64: 'fixed64',
  float: 'float',
  double: 'double',
  string: 'bytes',
  bytes: 'bytes',
};

/** The reasons why readers with the schema `reader` cannot read all that was written with `writer`. */
export function findIncompatibilities(reader: LinkedFile, writer: LinkedFile, readerAge: SchemaAge): string[] {
  return new Comparison(reader, writer, readerAge).compareFiles();
}

interface FieldPlace {
  readonly field: Field;
  readonly oneof: string | undefined;
}

interface Located {
  readonly message: Message;
  readonly scope: string;
}

class Comparison {
  readonly #reader: LinkedFile;
  readonly #writer: LinkedFile;
  readonly #ages: Omit<DifferencePlace, 'path'>;
  readonly #problems: string[] = [];
  readonly #comparedImports = new Set<string>();

  constructor(reader: LinkedFile, writer: LinkedFile, readerAge: SchemaAge) {
    this.#reader = reader;
    this.#writer = writer;
    this.#ages = { reader: readerAge, writer: readerAge === 'new' ? 'old' : 'new' };
  }

  compareFiles(): string[] {
    if (this.#reader.file.package !== this.#writer.file.package) this.#add('PACKAGE_CHANGED', '#/');
    const readable = listMessages(this.#reader);
    const written = [...listMessages(this.#writer)].sort(([a], [b]) => (a < b ? -1 : 1));
    for (const [path, old] of written) {
      const now = readable.get(path);
      if (now) this.#compareMessages(`#/${path}`, now, old);
      else this.#add('MESSAGE_REMOVED', `#/${path}`);
    }
    return this.#problems;
  }

  #add(difference: Difference, path: string): void {
    const description = DESCRIPTIONS[difference]({ path, ...this.#ages });
    this.#problems.push(`{errorType:"${difference}", description:"${description}"}`);
  }

  #compareMessages(path: string, now: Located, old: Located): void {
    const readable = placesByNumber(now.message);
    const written = placesByNumber(old.message);
    for (const [number, before] of written) {
      const after = readable.get(number);
      const oneof = before.oneof ?? after?.oneof;
      const fieldPath = `${path}/${oneof === undefined ? '' : `${oneof}/`}${number}`;
      if (after) this.#compareFields(fieldPath, after.field, now.scope, before.field, old.scope);
      else if (before.field.label === 'required') this.#add('REQUIRED_FIELD_REMOVED', fieldPath);
    }
    for (const [number, { field }] of readable) {
      if (!written.has(number) && field.label === 'required') this.#add('REQUIRED_FIELD_ADDED', `${path}/${number}`);
    }
    const oldOneofs = new Map(old.message.oneofs.map((oneof) => [oneof.name, oneof]));
    for (const oneof of now.message.oneofs)
      this.#compareOneof(`${path}/${oneof.name}`, oneof, oldOneofs.get(oneof.name), written);
  }

  #compareOneof(path: string, now: Oneof, old: Oneof | undefined, written: ReadonlyMap<number, FieldPlace>): void {
    const members = new Set(now.fields.map(({ number }) => number));
    const removed = old?.fields.filter(({ number }) => !members.has(number)) ?? [];
    for (const { number } of removed) this.#add('ONEOF_FIELD_REMOVED', `${path}/${number}`);
    const moved = now.fields.filter(({ number }) => {
      const before = written.get(number);
      return before && before.oneof === undefined;
    });
    if (old && moved.length > 0 && removed.length === 0) this.#add('FIELD_MOVED_TO_EXISTING_ONEOF', path);
    if (!old && moved.length > 1) this.#add('MULTIPLE_FIELDS_MOVED_TO_ONEOF', path);
  }

  #compareFields(path: string, now: Field, nowScope: string, old: Field, oldScope: string): void {
    const problemCount = this.#problems.length;
    const nowEntry = entryOfMap(this.#reader, now, nowScope);
    const oldEntry = entryOfMap(this.#writer, old, oldScope);
    if (nowEntry && oldEntry) {
      this.#compareTypes(path, nowEntry.key, nowEntry.scope, oldEntry.key, oldEntry.scope);
      this.#compareTypes(path, nowEntry.value, nowEntry.scope, oldEntry.value, oldEntry.scope);
    } else if (nowEntry || oldEntry) this.#add('FIELD_KIND_CHANGED', path);
    else this.#compareTypes(path, now.type, nowScope, old.type, oldScope);
    const haveLabels = now.label !== undefined && old.label !== undefined;
    const isNumeric = wireGroup(old.type) !== 'bytes' && !messageOf(this.#writer, old.type, oldScope);
    if (this.#problems.length === problemCount && haveLabels && now.label !== old.label && isNumeric) {
      this.#add('FIELD_NUMERIC_LABEL_CHANGED', path);
    }
  }

  #compareTypes(path: string, now: string, nowScope: string, old: string, oldScope: string): void {
    const nowMessage = messageOf(this.#reader, now, nowScope);
    const oldMessage = messageOf(this.#writer, old, oldScope);
    if (nowMessage && oldMessage) {
      if (nowMessage.name !== oldMessage.name) this.#add('FIELD_NAMED_TYPE_CHANGED', path);
      else if (nowMessage.isImported && oldMessage.isImported) this.#compareImported(path, nowMessage, oldMessage);
    } else if (nowMessage || oldMessage) this.#add('FIELD_KIND_CHANGED', path);
    else if (wireGroup(now) !== wireGroup(old)) {
      this.#add('FIELD_SCALAR_KIND_CHANGED', path);
    }
  }

  /** Messages of other files are compared where a field uses them, once. */
  #compareImported(path: string, now: Located, old: Located): void {
    if (now.message === old.message || this.#comparedImports.has(now.scope)) return;
    this.#comparedImports.add(now.scope);
    this.#compareMessages(path, now, old);
  }
}

/** All messages of the file by their path, e.g. `Order/Item`. */
function listMessages({ file }: LinkedFile): Map<string, Located> {
  const listed = new Map<string, Located>();
  const visit = (messages: readonly Message[], path: string, around: string): void => {
    for (const message of messages) {
      if (isMapEntry(message)) continue;
      const scope = join(around, message.name);
      listed.set(path + message.name, { message, scope });
      visit(message.messages, `${path}${message.name}/`, scope);
    }
  };
  visit(file.messages, '', file.package);
  return listed;
}

function placesByNumber(message: Message): Map<number, FieldPlace> {
  const places = message.fields.map((field): FieldPlace => ({ field, oneof: undefined }));
  for (const { name, fields } of message.oneofs) for (const field of fields) places.push({ field, oneof: name });
  places.sort((a, b) => a.field.number - b.field.number);
  return new Map(places.map((place) => [place.field.number, place]));
}

function messageOf(
  linked: LinkedFile,
  type: string,
  scope: string,
): (Located & { name: string; isImported: boolean }) | undefined {
  const found = SCALAR_TYPES.has(type) ? undefined : linked.getType(type, scope);
  if (!found?.message) return undefined;
  const isImported = found.file !== linked.file;
  const ownPrefix = isImported || linked.file.package === '' ? 0 : linked.file.package.length + 1;
  return { message: found.message, scope: found.fullName, name: found.fullName.slice(ownPrefix), isImported };
}

/** The type is a scalar or an enum. */
function wireGroup(type: string): string {
  return WIRE_GROUPS[type] ?? 'varint';
}

function entryOfMap(
  linked: LinkedFile,
  field: Field,
  scope: string,
): { key: string; value: string; scope: string } | undefined {
  if (field.mapKey !== undefined) return { key: field.mapKey, value: field.type, scope };
  const [key, value] = linked.findMapEntry(field.type, scope)?.fields ?? [];
  return key && value
    ? { key: key.type, value: value.type, scope: linked.getType(field.type, scope).fullName }
    : undefined;
}
