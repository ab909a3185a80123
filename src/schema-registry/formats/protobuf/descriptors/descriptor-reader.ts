/** Reads a FileDescriptorProto as a `.proto` file, written as Confluent's registry writes it: full names, and maps as their entries. */

import { getOrInsert, groupBy } from '../../../../common/base/get-or-insert.ts';
import {
  type Enum,
  type Extend,
  encodeByteString,
  type Import,
  type Label,
  type Message,
  type NumberRange,
  type ProtoField,
  type ProtoFile,
  type ProtoOption,
  VISIBILITIES,
  type Visibility,
} from '../schema/model.ts';
import type { MessageTypes } from '../values/message-types.ts';
import type {
  EnumDescriptor,
  FieldDescriptor,
  FileDescriptor,
  MessageDescriptor,
  OptionsObject,
  OptionsType,
  RangeDescriptor,
} from './descriptor.ts';
import { objectToOptions } from './options-codec.ts';

/** `types` are those of `descriptor.proto` with the custom options. */
export function readFileDescriptor(descriptor: FileDescriptor, types: MessageTypes): ProtoFile {
  return new DescriptorReader(descriptor, types).readFile();
}

class DescriptorReader {
  readonly #file: FileDescriptor;
  readonly #types: MessageTypes;
  readonly #isProto3: boolean;
  readonly #hasEdition: boolean;
  readonly #messagesByNameCache = new Map<
    readonly MessageDescriptor[],
    ReadonlyMap<string | undefined, MessageDescriptor>
  >();

  constructor(file: FileDescriptor, types: MessageTypes) {
    this.#file = file;
    this.#types = types;
    this.#isProto3 = file.syntax === 'proto3';
    this.#hasEdition = file.syntax === 'editions';
  }

  readFile(): ProtoFile {
    const file = this.#file;
    const kindOf = (index: number) =>
      file.public_dependency?.includes(index) ? 'public' : file.weak_dependency?.includes(index) ? 'weak' : 'plain';
    return {
      syntax: this.#isProto3 ? 'proto3' : undefined,
      edition: this.#hasEdition ? file.edition?.replace('EDITION_', '') : undefined,
      package: file.package ?? '',
      imports: [
        ...(file.dependency ?? []).map((path, index): Import => ({ path, kind: kindOf(index) })),
        ...(file.option_dependency ?? []).map((path): Import => ({ path, kind: 'option' })),
      ],
      options: this.#readOptions('FileOptions', file.options),
      messages: this.#readMessages(file.message_type, file.extension ?? []),
      enums: (file.enum_type ?? []).map((one) => this.#readEnum(one)),
      extends: this.#readExtensions(file.extension, file.message_type ?? []),
      services: (file.service ?? []).map((service) => ({
        name: service.name ?? '',
        options: this.#readOptions('ServiceOptions', service.options),
        methods: (service.method ?? []).map((method) => ({
          name: method.name ?? '',
          request: method.input_type ?? '',
          response: method.output_type ?? '',
          isRequestStream: method.client_streaming === true,
          isResponseStream: method.server_streaming === true,
          options: this.#readOptions('MethodOptions', method.options),
        })),
      })),
    };
  }

  #readOptions(type: OptionsType, options: OptionsObject | undefined): ProtoOption[] {
    return objectToOptions(this.#types, this.#types.get(`google.protobuf.${type}`), options);
  }

  /** The messages of groups are left out: they are written with their fields. */
  #readMessages(messages: readonly MessageDescriptor[] | undefined, siblings: readonly FieldDescriptor[]): Message[] {
    const groups = new Set(
      siblings.filter(({ type }) => type === 'TYPE_GROUP').map((field) => simpleName(field.type_name)),
    );
    return (messages ?? []).filter(({ name }) => !groups.has(name)).map((message) => this.#readMessage(message));
  }

  #readMessage(message: MessageDescriptor): Message {
    const nested = message.nested_type ?? [];
    const isInOneof = (field: FieldDescriptor) => field.oneof_index !== undefined && field.proto3_optional !== true;
    const fields = message.field ?? [];
    const members = groupBy(fields.filter(isInOneof), (field) => field.oneof_index);
    const oneofs = (message.oneof_decl ?? []).map((oneof, index) => ({
      name: oneof.name ?? '',
      options: this.#readOptions('OneofOptions', oneof.options),
      fields: (members.get(index) ?? []).map((field) => ({ ...this.#readField(field, nested), label: undefined })),
    }));
    return {
      name: message.name ?? '',
      visibility: visibilityOf(message),
      options: this.#readOptions('MessageOptions', message.options),
      reserved: readReserved(message.reserved_range, message.reserved_name, toInclusiveRange),
      fields: fields.filter((field) => !isInOneof(field)).map((field) => this.#readField(field, nested)),
      oneofs: oneofs.filter((oneof) => oneof.fields.length > 0),
      extensions: (message.extension_range ?? []).map((range) => ({
        ranges: [toInclusiveRange(range)],
        options: this.#readOptions('ExtensionRangeOptions', range.options),
      })),
      messages: this.#readMessages(nested, [...fields, ...(message.extension ?? [])]),
      enums: (message.enum_type ?? []).map((one) => this.#readEnum(one)),
      extends: this.#readExtensions(message.extension, nested),
    };
  }

  #readField(field: FieldDescriptor, siblings: readonly MessageDescriptor[]): ProtoField {
    const type =
      field.type === undefined || field.type_name
        ? (field.type_name ?? '')
        : field.type.replace('TYPE_', '').toLowerCase();
    const group = field.type === 'TYPE_GROUP' ? this.#byName(siblings).get(simpleName(field.type_name)) : undefined;
    return {
      label: this.#readLabel(field),
      type: group?.name ?? type,
      mapKey: undefined,
      group: group && this.#readMessage(group),
      name: field.name ?? '',
      number: field.number ?? 0,
      options: [...this.#readOptions('FieldOptions', field.options), ...readPseudoOptions(field)],
    };
  }

  #byName(messages: readonly MessageDescriptor[]): ReadonlyMap<string | undefined, MessageDescriptor> {
    return getOrInsert(
      this.#messagesByNameCache,
      messages,
      () => new Map(messages.map((message) => [message.name, message])),
    );
  }

  #readLabel({ label, proto3_optional: isProto3Optional }: FieldDescriptor): Label | undefined {
    if (label === 'LABEL_REPEATED') return 'repeated';
    if (label === 'LABEL_REQUIRED') return 'required';
    return isProto3Optional || !(this.#isProto3 || this.#hasEdition) ? 'optional' : undefined;
  }

  /** Extensions of one message that follow each other are one block. */
  #readExtensions(
    extensions: readonly FieldDescriptor[] | undefined,
    siblings: readonly MessageDescriptor[],
  ): Extend[] {
    const blocks: { type: string; fields: ProtoField[] }[] = [];
    for (const extension of extensions ?? []) {
      const type = extension.extendee ?? '';
      const last = blocks.at(-1);
      const field = this.#readField(extension, siblings);
      if (last?.type === type) last.fields.push(field);
      else blocks.push({ type, fields: [field] });
    }
    return blocks;
  }

  #readEnum(declaration: EnumDescriptor): Enum {
    return {
      name: declaration.name ?? '',
      visibility: visibilityOf(declaration),
      options: this.#readOptions('EnumOptions', declaration.options),
      reserved: readReserved(declaration.reserved_range, declaration.reserved_name, ({ start, end }) => ({
        first: start ?? 0,
        last: end ?? 0,
      })),
      values: (declaration.value ?? []).map((value) => ({
        name: value.name ?? '',
        number: value.number ?? 0,
        options: this.#readOptions('EnumValueOptions', value.options),
      })),
    };
  }
}

function simpleName(fullName: string | undefined): string | undefined {
  return fullName?.slice(fullName.lastIndexOf('.') + 1);
}

function toInclusiveRange({ start, end }: RangeDescriptor): NumberRange {
  return { first: start ?? 0, last: (end ?? 1) - 1 };
}

function readReserved(
  ranges: readonly RangeDescriptor[] | undefined,
  names: readonly string[] | undefined,
  readRange: (range: RangeDescriptor) => NumberRange,
): (NumberRange | string)[][] {
  return [...(ranges ?? []).map((range) => [readRange(range)]), ...(names ?? []).map((name) => [name])];
}

/** `default` and `json_name` are written like options, but are fields of the descriptor. */
function readPseudoOptions(field: FieldDescriptor): ProtoOption[] {
  const options: ProtoOption[] = [];
  const add = (name: string, value: ProtoOption['value']) =>
    options.push({ name: [{ name, isExtension: false }], value });
  const { default_value: defaultValue, json_name: jsonName } = field;
  if (defaultValue !== undefined) {
    if (field.type === 'TYPE_STRING') add('default', { kind: 'string', bytes: encodeByteString(defaultValue) });
    else if (field.type === 'TYPE_BYTES') add('default', { kind: 'string', bytes: unescapeBytes(defaultValue) });
    else add('default', { kind: 'word', word: defaultValue });
  }
  if (jsonName !== undefined) add('json_name', { kind: 'string', bytes: encodeByteString(jsonName) });
  return options;
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

function unescapeBytes(text: string): string {
  return encodeByteString(text).replace(
    /\\(?:([0-7]{1,3})|([\s\S]))/g,
    (_, octal: string | undefined, letter: string | undefined) =>
      octal === undefined
        ? (ESCAPES[letter ?? ''] ?? letter ?? '')
        : String.fromCharCode(Number.parseInt(octal, 8) & 0xff),
  );
}

const visibilityOf = ({ visibility }: MessageDescriptor | EnumDescriptor): Visibility | undefined =>
  VISIBILITIES.find((word) => visibility === `VISIBILITY_${word.toUpperCase()}`);
