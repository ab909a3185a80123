/** Protobuf schemas, as Confluent's registry treats them. Clients register `.proto` text or a FileDescriptorProto in base64. */

import {
  type EncodingChoices,
  InvalidSchemaError,
  type ParsedSchema,
  type ReferencedSchema,
  type SchemaFormat,
  type ValueShape,
} from '../../types.ts';
import { checkFile } from './checks.ts';
import { findIncompatibilities, type SchemaAge } from './compatibility.ts';
import type { FileDescriptor, OptionsObject } from './descriptor.ts';
import { readFileDescriptor } from './descriptor-reader.ts';
import { createFileDescriptor } from './descriptor-writer.ts';
import { LinkedFile } from './linker.ts';
import { decodeMessage, type MessageValue } from './message-decoder.ts';
import { encodeMessage } from './message-encoder.ts';
import { type FieldType, findValueName, MessageTypes } from './message-types.ts';
import type { ProtoFile } from './model.ts';
import { normalizeFile } from './normalizer.ts';
import { parseProtoFile } from './parser.ts';
import { decodePayload, encodePayload, messageOf } from './payload.ts';
import { printProtoFile } from './printer.ts';

/** A schema and all that it imports are parsed in one turn of the event loop. This is room for 10,000 fields and more. */
const MAX_TEXT_LENGTH = 500_000;
const FILE_DESCRIPTOR = 'google.protobuf.FileDescriptorProto';
const DESCRIPTOR_IMPORT = { path: 'google/protobuf/descriptor.proto', kind: 'plain' } as const;

export const protobufFormat: SchemaFormat = {
  type: 'PROTOBUF',
  parse(text: string, references: readonly ReferencedSchema[]): ParsedSchema {
    const length = references.reduce((sum, reference) => sum + reference.text.length, text.length);
    if (length > MAX_TEXT_LENGTH) {
      throw new InvalidSchemaError(
        `The schema has ${length} characters with its references; at most ${MAX_TEXT_LENGTH} are read`,
      );
    }
    const files = new Map<string, ProtoFile>();
    for (const reference of references) files.set(reference.name, readSchema(reference.text, files));
    const linked = new LinkedFile(readSchema(text, files), files);
    checkFile(linked);
    return new ProtobufSchema(linked, files);
  },
};

type Files = ReadonlyMap<string, ProtoFile>;

class ProtobufSchema implements ParsedSchema {
  readonly type = 'PROTOBUF';
  readonly canonicalText: string;
  readonly #linked: LinkedFile;
  readonly #references: Files;
  #normalizedText: string | undefined;
  #messageTypes: MessageTypes | undefined;

  constructor(linked: LinkedFile, references: Files) {
    this.#linked = linked;
    this.#references = references;
    this.canonicalText = printProtoFile(linked.file);
  }

  get normalizedText(): string {
    this.#normalizedText ??= printProtoFile(normalizeFile(this.#linked));
    return this.#normalizedText;
  }

  formatted(format: string): string {
    if (format !== 'serialized') return this.canonicalText;
    const types = createDescriptorTypes(this.#linked, this.#references);
    return encodeMessage(types, types.get(FILE_DESCRIPTOR), { ...createFileDescriptor(this.#linked, types) }).toString(
      'base64',
    );
  }

  problemsReading(writer: ParsedSchema, reader: SchemaAge = 'new'): string[] {
    if (!(writer instanceof ProtobufSchema)) return ['Incompatible because of different schema type'];
    return findIncompatibilities(this.#linked, writer.#linked, reader);
  }

  toJson(payload: Buffer): string {
    return decodePayload(payload, this.#linked.file, this.#types());
  }

  fromJson(text: string, example?: Buffer, choices?: EncodingChoices): Buffer {
    return encodePayload(text, this.#linked.file, this.#types(), example, choices?.message);
  }

  get shapes(): ReadonlySet<ValueShape> {
    return new Set(['object']);
  }

  messageOf(payload: Buffer): { name: string; length: number } {
    return messageOf(payload, this.#linked.file);
  }

  #types(): MessageTypes {
    this.#messageTypes ??= new MessageTypes(this.#linked);
    return this.#messageTypes;
  }
}

function readSchema(text: string, references: Files): ProtoFile {
  const isBase64 = /^\s*[A-Za-z0-9+/]+=*\s*$/.test(text);
  return isBase64 ? readSerializedFile(Buffer.from(text, 'base64'), references) : parseProtoFile(text);
}

function readSerializedFile(bytes: Buffer, references: Files): ProtoFile {
  // The types of custom options can be in the imports and in the file itself, so it is read without them first.
  const plainTypes = getPlainDescriptorTypes();
  const withoutCustomOptions = decodeFile(bytes, plainTypes);
  const types = createDescriptorTypes(new LinkedFile(withoutCustomOptions, references), references);
  const file = types === plainTypes ? withoutCustomOptions : decodeFile(bytes, types);
  // The text is what is stored and read again, so it must pass the parser.
  return parseProtoFile(printProtoFile(file));
}

function decodeFile(bytes: Buffer, types: MessageTypes): ProtoFile {
  try {
    return readFileDescriptor(toObject(decodeMessage(types, types.get(FILE_DESCRIPTOR), bytes)), types);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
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
