/**
 * The rules by which Confluent's registry compares Protobuf schemas. They compare declarations: messages by name, fields by number.
 * Enums and services are not compared.
 */

import { type LinkedFile, qualify } from './schema/linker.ts';
import { isMapEntry, type Message, type Oneof, type ProtoField, SCALAR_TYPES } from './schema/model.ts';

interface DifferenceContext {
  readonly path: string;
  readonly reader: SchemaLabel;
  readonly writer: SchemaLabel;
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
} as const satisfies Record<string, (context: DifferenceContext) => string>;
type Difference = keyof typeof DESCRIPTIONS;

/** In error messages, `new` is the schema being registered; it can be the reader or the writer. */
export type SchemaLabel = 'new' | 'old';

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
export function findIncompatibilities(reader: LinkedFile, writer: LinkedFile, readerLabel: SchemaLabel): string[] {
  return new Comparison(reader, writer, readerLabel).compareFiles();
}

interface FieldEntry {
  readonly field: ProtoField;
  readonly oneof: string | undefined;
}

interface ScopedMessage {
  readonly message: Message;
  readonly scope: string;
}

class Comparison {
  readonly #reader: LinkedFile;
  readonly #writer: LinkedFile;
  readonly #labels: Omit<DifferenceContext, 'path'>;
  readonly #problems: string[] = [];
  readonly #comparedImports = new Set<string>();

  constructor(reader: LinkedFile, writer: LinkedFile, readerLabel: SchemaLabel) {
    this.#reader = reader;
    this.#writer = writer;
    this.#labels = { reader: readerLabel, writer: readerLabel === 'new' ? 'old' : 'new' };
  }

  compareFiles(): string[] {
    if (this.#reader.file.package !== this.#writer.file.package) this.#add('PACKAGE_CHANGED', '#/');
    const readerMessages = listMessages(this.#reader);
    const writerMessages = [...listMessages(this.#writer)].sort(([a], [b]) => (a < b ? -1 : 1));
    for (const [path, writer] of writerMessages) {
      const reader = readerMessages.get(path);
      if (reader) this.#compareMessages(`#/${path}`, reader, writer);
      else this.#add('MESSAGE_REMOVED', `#/${path}`);
    }
    return this.#problems;
  }

  #add(difference: Difference, path: string): void {
    const description = DESCRIPTIONS[difference]({ path, ...this.#labels });
    this.#problems.push(`{errorType:"${difference}", description:"${description}"}`);
  }

  #compareMessages(path: string, reader: ScopedMessage, writer: ScopedMessage): void {
    const readerFields = fieldsByNumber(reader.message);
    const writerFields = fieldsByNumber(writer.message);
    for (const [number, before] of writerFields) {
      const after = readerFields.get(number);
      const oneof = before.oneof ?? after?.oneof;
      const fieldPath = `${path}/${oneof === undefined ? '' : `${oneof}/`}${number}`;
      if (after) this.#compareFields(fieldPath, after.field, reader.scope, before.field, writer.scope);
      else if (before.field.label === 'required') this.#add('REQUIRED_FIELD_REMOVED', fieldPath);
    }
    for (const [number, { field }] of readerFields) {
      if (!writerFields.has(number) && field.label === 'required')
        this.#add('REQUIRED_FIELD_ADDED', `${path}/${number}`);
    }
    const writerOneofs = new Map(writer.message.oneofs.map((oneof) => [oneof.name, oneof]));
    for (const oneof of reader.message.oneofs)
      this.#compareOneof(`${path}/${oneof.name}`, oneof, writerOneofs.get(oneof.name), writerFields);
  }

  #compareOneof(
    path: string,
    reader: Oneof,
    writer: Oneof | undefined,
    writerFields: ReadonlyMap<number, FieldEntry>,
  ): void {
    const members = new Set(reader.fields.map(({ number }) => number));
    const removed = writer?.fields.filter(({ number }) => !members.has(number)) ?? [];
    for (const { number } of removed) this.#add('ONEOF_FIELD_REMOVED', `${path}/${number}`);
    const moved = reader.fields.filter(({ number }) => {
      const before = writerFields.get(number);
      return before && before.oneof === undefined;
    });
    if (writer && moved.length > 0 && removed.length === 0) this.#add('FIELD_MOVED_TO_EXISTING_ONEOF', path);
    if (!writer && moved.length > 1) this.#add('MULTIPLE_FIELDS_MOVED_TO_ONEOF', path);
  }

  #compareFields(path: string, reader: ProtoField, readerScope: string, writer: ProtoField, writerScope: string): void {
    const problemCount = this.#problems.length;
    const readerEntry = entryOfMap(this.#reader, reader, readerScope);
    const writerEntry = entryOfMap(this.#writer, writer, writerScope);
    if (readerEntry && writerEntry) {
      this.#compareTypes(path, readerEntry.key, readerEntry.scope, writerEntry.key, writerEntry.scope);
      this.#compareTypes(path, readerEntry.value, readerEntry.scope, writerEntry.value, writerEntry.scope);
    } else if (readerEntry || writerEntry) this.#add('FIELD_KIND_CHANGED', path);
    else this.#compareTypes(path, reader.type, readerScope, writer.type, writerScope);
    const haveLabels = reader.label !== undefined && writer.label !== undefined;
    const isNumeric = wireGroup(writer.type) !== 'bytes' && !messageOf(this.#writer, writer.type, writerScope);
    if (this.#problems.length === problemCount && haveLabels && reader.label !== writer.label && isNumeric) {
      this.#add('FIELD_NUMERIC_LABEL_CHANGED', path);
    }
  }

  #compareTypes(path: string, reader: string, readerScope: string, writer: string, writerScope: string): void {
    const readerMessage = messageOf(this.#reader, reader, readerScope);
    const writerMessage = messageOf(this.#writer, writer, writerScope);
    if (readerMessage && writerMessage) {
      if (readerMessage.name !== writerMessage.name) this.#add('FIELD_NAMED_TYPE_CHANGED', path);
      else if (readerMessage.isImported && writerMessage.isImported)
        this.#compareImported(path, readerMessage, writerMessage);
    } else if (readerMessage || writerMessage) this.#add('FIELD_KIND_CHANGED', path);
    else if (wireGroup(reader) !== wireGroup(writer)) {
      this.#add('FIELD_SCALAR_KIND_CHANGED', path);
    }
  }

  /** Messages of other files are compared where a field uses them, once. */
  #compareImported(path: string, reader: ScopedMessage, writer: ScopedMessage): void {
    if (reader.message === writer.message || this.#comparedImports.has(reader.scope)) return;
    this.#comparedImports.add(reader.scope);
    this.#compareMessages(path, reader, writer);
  }
}

/** All messages of the file by their path, e.g. `Order/Item`. */
function listMessages({ file }: LinkedFile): Map<string, ScopedMessage> {
  const byPath = new Map<string, ScopedMessage>();
  const visit = (messages: readonly Message[], path: string, parentScope: string): void => {
    for (const message of messages) {
      if (isMapEntry(message)) continue;
      const scope = qualify(parentScope, message.name);
      byPath.set(path + message.name, { message, scope });
      visit(message.messages, `${path}${message.name}/`, scope);
    }
  };
  visit(file.messages, '', file.package);
  return byPath;
}

function fieldsByNumber(message: Message): Map<number, FieldEntry> {
  const entries = message.fields.map((field): FieldEntry => ({ field, oneof: undefined }));
  for (const { name, fields } of message.oneofs) for (const field of fields) entries.push({ field, oneof: name });
  entries.sort((a, b) => a.field.number - b.field.number);
  return new Map(entries.map((entry) => [entry.field.number, entry]));
}

function messageOf(
  linked: LinkedFile,
  type: string,
  scope: string,
): (ScopedMessage & { name: string; isImported: boolean }) | undefined {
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
  field: ProtoField,
  scope: string,
): { key: string; value: string; scope: string } | undefined {
  if (field.mapKey !== undefined) return { key: field.mapKey, value: field.type, scope };
  const [key, value] = linked.findMapEntry(field.type, scope)?.fields ?? [];
  return key && value
    ? { key: key.type, value: value.type, scope: linked.getType(field.type, scope).fullName }
    : undefined;
}
