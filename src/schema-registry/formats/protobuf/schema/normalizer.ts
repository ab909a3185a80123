/**
 * Normalizes a schema for `normalize=true`, so that equivalent schemas have the same text. The rules are those of
 * Confluent's registry: sorted imports, options, fields and values, fully qualified type names, and map fields instead
 * of explicit entry messages.
 */

import { allFields, type LinkedFile, qualify } from './linker.ts';
import {
  decodeByteString,
  type Enum,
  type Extend,
  findOption,
  type Message,
  type NumberRange,
  type OptionNamePart,
  type OptionValue,
  type ProtoField,
  type ProtoFile,
  type ProtoOption,
  SCALAR_TYPES,
} from './model.ts';

/** `file` is the linked file, or one that it imports. */
export function normalizeFile(linked: LinkedFile, file: ProtoFile = linked.file): ProtoFile {
  const scope = file.package;
  const fullName = (type: string, parentScope: string): string => `.${linked.getType(type, parentScope).fullName}`;
  return {
    ...file,
    syntax: file.syntax === 'proto2' ? undefined : file.syntax,
    imports: [...file.imports].sort((a, b) => compare(a.path, b.path)),
    options: sortOptions(file.options),
    messages: file.messages.map((message) => normalizeMessage(linked, message, scope)),
    enums: file.enums.map(normalizeEnum),
    extends: file.extends.map((extend) => normalizeExtend(linked, extend, scope)),
    services: file.services.map((service) => ({
      ...service,
      options: sortOptions(service.options),
      methods: service.methods.map((method) => ({
        ...method,
        request: fullName(method.request, qualify(scope, service.name)),
        response: fullName(method.response, qualify(scope, service.name)),
        options: sortOptions(method.options),
      })),
    })),
  };
}

function normalizeMessage(linked: LinkedFile, message: Message, parentScope: string): Message {
  const scope = qualify(parentScope, message.name);
  const fields = (list: readonly ProtoField[]) =>
    list.map((field) => normalizeField(linked, field, scope)).sort(byNumber);
  const mapEntries = new Set(allFields(message).map(({ type }) => linked.findMapEntry(type, scope)));
  return {
    name: message.name,
    visibility: message.visibility,
    options: sortOptions(message.options),
    reserved: splitReserved(message.reserved),
    fields: fields(message.fields),
    oneofs: message.oneofs
      .map((oneof) => ({ ...oneof, options: sortOptions(oneof.options), fields: fields(oneof.fields) }))
      .sort((a, b) => (a.fields[0]?.number ?? 0) - (b.fields[0]?.number ?? 0)),
    extensions: message.extensions,
    messages: message.messages
      .filter((nested) => !mapEntries.has(nested))
      .map((nested) => normalizeMessage(linked, nested, scope)),
    enums: message.enums.map(normalizeEnum),
    extends: message.extends.map((extend) => normalizeExtend(linked, extend, scope)),
  };
}

function normalizeField(linked: LinkedFile, field: ProtoField, scope: string): ProtoField {
  const options = sortOptions(field.options.filter((option) => !isDefaultJsonName(field, option)));
  if (field.group) return { ...field, options, group: normalizeMessage(linked, field.group, scope) };
  const typeName = (type: string, parentScope: string) =>
    SCALAR_TYPES.has(type) ? type : `.${linked.getType(type, parentScope).fullName}`;
  const entry = linked.findMapEntry(field.type, scope);
  if (!entry) return { ...field, options, type: typeName(field.type, scope) };
  const [key, value] = entry.fields;
  return {
    ...field,
    options,
    label: undefined,
    mapKey: key?.type,
    type: typeName(value?.type ?? '', linked.getType(field.type, scope).fullName),
  };
}

function isDefaultJsonName(field: ProtoField, option: ProtoOption): boolean {
  const jsonName = findOption([option], 'json_name');
  return jsonName?.kind === 'string' && decodeByteString(jsonName.bytes) === defaultJsonName(field.name);
}

/** The name of a field in JSON: `order_id` is `orderId`. */
export function defaultJsonName(name: string): string {
  return name.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase());
}

function normalizeExtend(linked: LinkedFile, { type, fields }: Extend, scope: string): Extend {
  return {
    type: `.${linked.getType(type, scope).fullName}`,
    fields: fields.map((field) => normalizeField(linked, field, scope)).sort(byNumber),
  };
}

function normalizeEnum(declaration: Enum): Enum {
  return {
    ...declaration,
    options: sortOptions(declaration.options),
    reserved: splitReserved(declaration.reserved),
    values: declaration.values.map((value) => ({ ...value, options: sortOptions(value.options) })).sort(byNumber),
  };
}

function byNumber(a: { readonly number: number }, b: { readonly number: number }): number {
  return a.number - b.number;
}

/** One statement for each number or name: first the numbers, then the names. */
function splitReserved(reserved: Message['reserved']): (readonly (NumberRange | string)[])[] {
  const items = reserved.flat();
  const ranges = items.filter((item) => typeof item !== 'string').sort((a, b) => a.first - b.first);
  const names = items.filter((item) => typeof item === 'string').sort(compare);
  return [...ranges, ...names].map((item) => [item]);
}

function sortOptions(options: readonly ProtoOption[]): ProtoOption[] {
  return options
    .map(({ name, value }) => ({ name, value: normalizeValue(value) }))
    .sort((a, b) => compare(sortKey(a.name), sortKey(b.name)));
}

function sortKey(name: readonly OptionNamePart[]): string {
  return name.map((part) => part.name).join('.');
}

function normalizeValue(value: OptionValue): OptionValue {
  if (value.kind === 'list') {
    const values = value.values.map(normalizeValue);
    return values.length === 1 && values[0] ? values[0] : { kind: 'list', values };
  }
  if (value.kind !== 'message') return value;
  const entries = value.entries.map((entry) => ({ name: entry.name, value: normalizeValue(entry.value) }));
  return { kind: 'message', entries: entries.sort((a, b) => compare(a.name.name, b.name.name)) };
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
