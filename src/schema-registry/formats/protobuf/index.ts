/** Protobuf schemas, as Confluent's registry treats them. Clients register `.proto` text or a FileDescriptorProto in base64. */

import { messageOf } from '../../../common/base/errors.ts';
import type { LosslessJson } from '../../../common/base/text/json-values.ts';
import { runToCompletion, type SteppedTask } from '../../time-slicer.ts';
import {
  type ConsoleOptions,
  type EncodingOptions,
  InvalidSchemaError,
  type ParsedSchema,
  type ReferencedSchema,
  type SampleOptions,
  type SchemaFormat,
  type ValueShape,
} from '../../types.ts';
import { findIncompatibilities, type SchemaLabel } from './compatibility.ts';
import type { FileDescriptor, OptionsObject } from './descriptors/descriptor.ts';
import { readFileDescriptor } from './descriptors/descriptor-reader.ts';
import { createFileDescriptor } from './descriptors/descriptor-writer.ts';
import { checkNewSchema, checkTypes } from './schema/checks.ts';
import { allFields, LinkedFile } from './schema/linker.ts';
import type { ProtoFile } from './schema/model.ts';
import { normalizeFile } from './schema/normalizer.ts';
import { parseProtoFile } from './schema/parser.ts';
import { printProtoFile } from './schema/printer.ts';
import { decodeMessage, type MessageValue } from './values/message-decoder.ts';
import { encodeMessage } from './values/message-encoder.ts';
import { type FieldType, findValueName, MessageTypes } from './values/message-types.ts';
import { decodePayload, encodePayload, findMessage, messagesIn, readMessageType } from './values/payload.ts';

const FILE_DESCRIPTOR = 'google.protobuf.FileDescriptorProto';
const DESCRIPTOR_IMPORT = { path: 'google/protobuf/descriptor.proto', kind: 'plain' } as const;

export const protobufFormat: SchemaFormat = {
  type: 'PROTOBUF',
  parse(text, references) {
    return runToCompletion(this.parseInSteps(text, references));
  },

  *parseInSteps(text: string, references: readonly ReferencedSchema[]): SteppedTask<ParsedSchema> {
    const files = new Map<string, ProtoFile>();
    for (const reference of references) files.set(reference.name, yield* readSchema(reference.text, files));
    const linked = new LinkedFile(yield* readSchema(text, files), files);
    yield;
    checkTypes(linked);
    yield;
    return new ProtobufSchema(linked, files);
  },
};

type Files = ReadonlyMap<string, ProtoFile>;

class ProtobufSchema implements ParsedSchema {
  readonly type = 'PROTOBUF';
  readonly canonicalText: string;
  readonly #linked: LinkedFile;
  readonly #references: Files;
  #messageTypes: MessageTypes | undefined;

  constructor(linked: LinkedFile, references: Files) {
    this.#linked = linked;
    this.#references = references;
    this.canonicalText = printProtoFile(linked.file);
  }

  get normalizedText(): string {
    return runToCompletion(this.normalizedInSteps());
  }

  *normalizedInSteps(): SteppedTask<string> {
    const file = normalizeFile(this.#linked);
    yield;
    return printProtoFile(file);
  }

  get fieldNames(): string[] {
    return this.#linked.file.messages.flatMap((message) => allFields(message).map(({ name }) => name));
  }

  validate(): void {
    checkNewSchema(this.#linked.file);
  }

  formatted(format: string): string {
    return runToCompletion(this.formattedInSteps(format));
  }

  *formattedInSteps(format: string): SteppedTask<string> {
    if (format !== 'serialized') return this.canonicalText;
    const types = createDescriptorTypes(this.#linked, this.#references);
    yield;
    const type = types.get(FILE_DESCRIPTOR);
    const parts: Buffer[] = [];
    // A message is the sequence of its fields, so each declaration can be encoded alone.
    for (const [name, value] of Object.entries(createFileDescriptor(this.#linked, types))) {
      for (const item of [value].flat()) {
        yield;
        parts.push(encodeMessage(types, type, { [name]: item }));
      }
    }
    return Buffer.concat(parts).toString('base64');
  }

  findReadIncompatibilities(writer: ParsedSchema, reader: SchemaLabel = 'new'): string[] {
    if (!(writer instanceof ProtobufSchema)) return ['Incompatible because of different schema type'];
    return findIncompatibilities(this.#linked, writer.#linked, reader);
  }

  toJson(payload: Buffer): string {
    return decodePayload(payload, this.#linked.file, this.#types());
  }

  toJsonWithDefaults(payload: Buffer): string {
    return decodePayload(payload, this.#linked.file, this.#types(), { withDefaults: true });
  }

  fromJson(text: string, original?: Buffer, options?: EncodingOptions): Buffer {
    return encodePayload(text, this.#linked.file, this.#types(), original, options?.message);
  }

  toConsoleJson(payload: Buffer, { keepsFieldNames = false }: ConsoleOptions, writer?: ParsedSchema): string {
    // The message indexes are positions in the writer's file.
    const { file } = writer instanceof ProtobufSchema ? writer.#linked : this.#linked;
    return decodePayload(payload, file, this.#types(), { withDefaults: true, isJavaCompatible: true, keepsFieldNames });
  }

  fromConsoleJson(text: string, options: ConsoleOptions): Buffer {
    return this.fromJson(text, undefined, options);
  }

  async sample(options: SampleOptions): Promise<LosslessJson> {
    const { sampleOf } = await import('./values/sample.ts');
    const { name } = findMessage(this.#linked.file, options.message ?? this.recordName ?? '');
    return sampleOf(this.#types(), name, options.nowMs);
  }

  get recordName(): string | undefined {
    const { file } = this.#linked;
    return messagesIn(file.messages, file.package, [])[0]?.name;
  }

  get shapes(): ReadonlySet<ValueShape> {
    return new Set(['object']);
  }

  messageTypeOf(payload: Buffer): { name: string; length: number } {
    return readMessageType(payload, this.#linked.file);
  }

  #types(): MessageTypes {
    this.#messageTypes ??= new MessageTypes(this.#linked);
    return this.#messageTypes;
  }
}

function* readSchema(text: string, references: Files): SteppedTask<ProtoFile> {
  const isBase64 = /^\s*[A-Za-z0-9+/]+=*\s*$/.test(text);
  // The text is what is stored and read again, so a descriptor must pass the parser, too.
  const source = isBase64 ? yield* textOfDescriptor(Buffer.from(text, 'base64'), references) : text;
  yield;
  const file = parseProtoFile(source);
  yield;
  return file;
}

function* textOfDescriptor(bytes: Buffer, references: Files): SteppedTask<string> {
  // The types of custom options can be in the imports and in the file itself, so it is read without them first.
  const plainTypes = getPlainDescriptorTypes();
  const withoutCustomOptions = decodeFile(bytes, plainTypes);
  yield;
  const types = createDescriptorTypes(new LinkedFile(withoutCustomOptions, references), references);
  yield;
  const file = types === plainTypes ? withoutCustomOptions : decodeFile(bytes, types);
  yield;
  return printProtoFile(file);
}

function decodeFile(bytes: Buffer, types: MessageTypes): ProtoFile {
  try {
    return readFileDescriptor(toObject(decodeMessage(types, types.get(FILE_DESCRIPTOR), bytes)), types);
  } catch (error) {
    const reason = messageOf(error);
    throw new InvalidSchemaError(`The schema is neither .proto text nor a FileDescriptorProto in base64: ${reason}`);
  }
}

/** An object with the names of the fields; enums have the names of their values. */
function toObject(message: MessageValue): FileDescriptor & OptionsObject {
  const convert = (field: FieldType, value: unknown): unknown => {
    if (value instanceof Map) return toObject(value);
    return field.enum && typeof value === 'number' ? (findValueName(field.enum, value) ?? value) : value;
  };
  const members = [...message].map(([field, value]) => [
    field.name,
    Array.isArray(value) ? value.map((one: unknown) => convert(field, one)) : convert(field, value),
  ]);
  return Object.fromEntries(members);
}

/** The types of `descriptor.proto` with the custom options that the file can use. */
function createDescriptorTypes(linked: LinkedFile, references: Files): MessageTypes {
  const [extension] = linked.extensions;
  if (!extension) return getPlainDescriptorTypes();
  const imports = [DESCRIPTOR_IMPORT, ...linked.file.imports];
  return new MessageTypes(new LinkedFile({ ...linked.file, imports }, references));
}

let plainDescriptorTypes: MessageTypes | undefined;

function getPlainDescriptorTypes(): MessageTypes {
  plainDescriptorTypes ??= new MessageTypes(
    new LinkedFile({ ...parseProtoFile(''), imports: [DESCRIPTOR_IMPORT] }, new Map()),
  );
  return plainDescriptorTypes;
}
