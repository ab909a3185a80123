/** Writes a schema as a FileDescriptorProto, the form that clients for Python, JavaScript and Go ask for. */

import { allFields, type LinkedFile, qualify } from '../schema/linker.ts';
import {
  decodeByteString,
  type Enum,
  type Extend,
  findOption,
  type Message,
  type NumberRange,
  type ProtoField,
  type ProtoOption,
  parseIntegerLiteral,
  SCALAR_TYPES,
} from '../schema/model.ts';
import type { MessageTypes } from '../values/message-types.ts';
import type {
  EnumDescriptor,
  FieldDescriptor,
  FileDescriptor,
  MessageDescriptor,
  MethodDescriptor,
  OptionsObject,
  OptionsType,
  RangeDescriptor,
} from './descriptor.ts';
import { optionsToObject } from './options-codec.ts';

/** The name that Confluent's registry gives to files that came as text. */
const FILE_NAME = 'default';

/** `types` are those of `descriptor.proto` with the custom options. */
export function createFileDescriptor(linked: LinkedFile, types: MessageTypes): FileDescriptor {
  return new DescriptorWriter(linked, types).createFile();
}

class DescriptorWriter {
  readonly #linked: LinkedFile;
  readonly #types: MessageTypes;
  readonly #isProto3: boolean;

  constructor(linked: LinkedFile, types: MessageTypes) {
    this.#linked = linked;
    this.#types = types;
    this.#isProto3 = linked.file.syntax === 'proto3';
  }

  createFile(): FileDescriptor {
    const { file } = this.#linked;
    const scope = file.package;
    const imports = file.imports.filter(({ kind }) => kind !== 'option');
    const importsOfKind = (kind: string) => imports.flatMap((one, index) => (one.kind === kind ? [index] : []));
    return {
      name: FILE_NAME,
      package: scope === '' ? undefined : scope,
      dependency: imports.map(({ path }) => path),
      option_dependency: file.imports.filter(({ kind }) => kind === 'option').map(({ path }) => path),
      public_dependency: importsOfKind('public'),
      weak_dependency: importsOfKind('weak'),
      message_type: [
        ...file.messages.map((message) => this.#createMessage(message, scope)),
        ...extendedFields(file.extends).flatMap((field) => this.#createImplicitMessage(field, scope)),
      ],
      enum_type: file.enums.map((one) => this.#createEnum(one, scope)),
      service: file.services.map((service) => {
        const serviceScope = qualify(scope, service.name);
        const method = service.methods.map(
          (one): MethodDescriptor => ({
            name: one.name,
            input_type: this.#fullName(one.request, serviceScope),
            output_type: this.#fullName(one.response, serviceScope),
            options: this.#createOptions('MethodOptions', one.options, serviceScope),
            client_streaming: one.isRequestStream || undefined,
            server_streaming: one.isResponseStream || undefined,
          }),
        );
        return { name: service.name, method, options: this.#createOptions('ServiceOptions', service.options, scope) };
      }),
      extension: this.#createExtensions(file.extends, scope),
      options: this.#createOptions('FileOptions', file.options, scope),
      syntax: file.edition === undefined ? (this.#isProto3 ? 'proto3' : undefined) : 'editions',
      edition: file.edition === undefined ? undefined : `EDITION_${file.edition}`,
    };
  }

  #fullName(type: string, scope: string): string {
    return `.${this.#linked.getType(type, scope).fullName}`;
  }

  #createOptions(type: OptionsType, options: readonly ProtoOption[], scope: string): OptionsObject | undefined {
    if (options.length === 0) return undefined;
    const messageType = this.#types.get(`google.protobuf.${type}`);
    return optionsToObject(this.#types, messageType, options, (name) => this.#linked.findExtension(name, scope));
  }

  #createMessage(message: Message, parentScope: string): MessageDescriptor {
    const scope = qualify(parentScope, message.name);
    const oneofs: { name: string; options?: OptionsObject | undefined }[] = message.oneofs.map((oneof) => ({
      name: oneof.name,
      options: this.#createOptions('OneofOptions', oneof.options, scope),
    }));
    const fields = message.fields.map((field) => this.#createField(field, scope));
    message.oneofs.forEach((oneof, index) => {
      for (const field of oneof.fields) fields.push({ ...this.#createField(field, scope), oneof_index: index });
    });
    // An optional field of proto3 is the only member of a synthetic oneof.
    for (const field of fields) {
      if (!field.proto3_optional) continue;
      field.oneof_index = oneofs.length;
      oneofs.push({ name: `_${field.name}` });
    }
    return {
      name: message.name,
      visibility: visibilityName(message),
      field: fields,
      extension: this.#createExtensions(message.extends, scope),
      // Declared messages come first, because records identify their type by message index.
      nested_type: [
        ...message.messages.map((nested) => this.#createMessage(nested, scope)),
        ...[...allFields(message), ...extendedFields(message.extends)].flatMap((field) =>
          this.#createImplicitMessage(field, scope),
        ),
      ],
      enum_type: message.enums.map((one) => this.#createEnum(one, scope)),
      extension_range: message.extensions.flatMap(({ ranges, options }) =>
        ranges.map((range) => ({
          ...toExclusiveRange(range),
          options: this.#createOptions('ExtensionRangeOptions', options, scope),
        })),
      ),
      oneof_decl: oneofs,
      options: this.#createOptions('MessageOptions', message.options, scope),
      ...createReserved(message.reserved, toExclusiveRange),
    };
  }

  /** The message behind a group or a map. */
  #createImplicitMessage(field: ProtoField, scope: string): MessageDescriptor[] {
    if (field.group) return [this.#createMessage(field.group, scope)];
    if (field.mapKey === undefined) return [];
    const entryField = (name: string, number: number, type: string) => ({
      name,
      number,
      label: 'LABEL_OPTIONAL',
      ...this.#createType(type, scope),
    });
    const entry = [entryField('key', 1, field.mapKey), entryField('value', 2, field.type)];
    return [{ name: mapEntryName(field.name), field: entry, options: { map_entry: true } }];
  }

  #createType(type: string, scope: string): Pick<FieldDescriptor, 'type' | 'type_name'> {
    if (SCALAR_TYPES.has(type)) return { type: `TYPE_${type.toUpperCase()}` };
    const found = this.#linked.getType(type, scope);
    return { type: found.message ? 'TYPE_MESSAGE' : 'TYPE_ENUM', type_name: `.${found.fullName}` };
  }

  #createField(field: ProtoField, scope: string): FieldDescriptor {
    const isMap = field.mapKey !== undefined;
    const jsonName = findOption(field.options, 'json_name');
    const type = isMap
      ? { type: 'TYPE_MESSAGE', type_name: `.${qualify(scope, mapEntryName(field.name))}` }
      : this.#createType(field.type, scope);
    return {
      name: field.name,
      number: field.number,
      label: isMap ? 'LABEL_REPEATED' : `LABEL_${(field.label ?? 'optional').toUpperCase()}`,
      ...type,
      ...(field.group ? { type: 'TYPE_GROUP' } : {}),
      default_value: defaultValueOf(field),
      json_name: jsonName?.kind === 'string' ? decodeByteString(jsonName.bytes) : undefined,
      proto3_optional: (this.#isProto3 && field.label === 'optional') || undefined,
      options: this.#createOptions('FieldOptions', field.options, scope),
    };
  }

  #createExtensions(extendBlocks: readonly Extend[], scope: string): FieldDescriptor[] {
    return extendBlocks.flatMap(({ type, fields }) => {
      const extendee = this.#fullName(type, scope);
      return fields.map((field) => ({ ...this.#createField(field, scope), extendee }));
    });
  }

  #createEnum(declaration: Enum, scope: string): EnumDescriptor {
    return {
      name: declaration.name,
      visibility: visibilityName(declaration),
      value: declaration.values.map(({ name, number, options }) => ({
        name,
        number,
        options: this.#createOptions('EnumValueOptions', options, scope),
      })),
      options: this.#createOptions('EnumOptions', declaration.options, scope),
      ...createReserved(declaration.reserved, ({ first, last }) => ({ start: first, end: last })),
    };
  }
}

function extendedFields(extendBlocks: readonly Extend[]): readonly ProtoField[] {
  return extendBlocks.flatMap(({ fields }) => fields);
}

function toExclusiveRange({ first, last }: NumberRange): RangeDescriptor {
  return { start: first, end: last + 1 };
}

function createReserved(reserved: Message['reserved'], createRange: (range: NumberRange) => RangeDescriptor) {
  const items = reserved.flat();
  return {
    reserved_range: items.filter((item) => typeof item !== 'string').map(createRange),
    reserved_name: items.filter((item) => typeof item === 'string'),
  };
}

/** `unit_prices` has the entries `UnitPricesEntry`. */
function mapEntryName(fieldName: string): string {
  return `${fieldName.replace(/(?:^|_)(.?)/g, (_, letter: string) => letter.toUpperCase())}Entry`;
}

function defaultValueOf({ type, options }: ProtoField): string | undefined {
  const value = findOption(options, 'default');
  if (value?.kind === 'string') return type === 'bytes' ? escapeBytes(value.bytes) : decodeByteString(value.bytes);
  if (value?.kind !== 'word') return undefined;
  if (!/^-?[0-9.]/.test(value.word)) return value.word;
  return type === 'float' || type === 'double' ? `${Number(value.word)}` : `${parseIntegerLiteral(value.word)}`;
}

function escapeBytes(bytes: string): string {
  return bytes.replace(/[^ !#-&(-[\]-~]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`);
}

const visibilityName = ({ visibility }: Message | Enum): string | undefined =>
  visibility && `VISIBILITY_${visibility.toUpperCase()}`;
