/** The message types of a schema, prepared for reading and writing messages. */

import { groupBy } from '../../../../common/base/get-or-insert.ts';
import { type Features, featureOf, featuresIn } from '../schema/features.ts';
import type { ExtensionDeclaration, LinkedFile } from '../schema/linker.ts';
import {
  decodeByteString,
  type Enum,
  findOption,
  type Message,
  type OptionValue,
  type ProtoField,
} from '../schema/model.ts';
import { defaultJsonName } from '../schema/normalizer.ts';

export interface FieldType {
  /** An extension has its full name, with a leading dot. */
  readonly name: string;
  readonly jsonName: string;
  readonly number: number;
  readonly isMessage: boolean;
  /** True for a message that is delimited by group tags instead of a length prefix. */
  readonly isGroup: boolean;
  /** The name of the scalar, e.g. `int32`; otherwise the full name of the type. */
  readonly type: string;
  readonly isRequired: boolean;
  readonly isRepeated: boolean;
  readonly isPacked: boolean;
  readonly enum: Enum | undefined;
  /** True for a map; `type` names the message of its entries. */
  readonly isMap: boolean;
  /** False for a scalar that is not written when it has the default of its type. */
  readonly hasPresence: boolean;
  /** True for `optional` in proto3, which is a oneof with one field in descriptors. */
  readonly isProto3Optional: boolean;
  readonly declaredDefault: OptionValue | undefined;
  /** The name of the oneof that the field belongs to. */
  readonly oneof: string | undefined;
  /** True for an enum that rejects undeclared numbers. */
  readonly isClosedEnum: boolean;
}

export interface ProtoMessageType {
  readonly fullName: string;
  readonly fieldsByNumber: ReadonlyMap<number, FieldType>;
  readonly fieldsByName: ReadonlyMap<string, FieldType>;
}

export class MessageTypes {
  readonly #linked: LinkedFile;
  readonly #types = new Map<string, ProtoMessageType>();
  #extensions: Map<string, ExtensionDeclaration[]> | undefined;

  constructor(linked: LinkedFile) {
    this.#linked = linked;
  }

  /** Takes a fully qualified name without the leading dot. */
  find(fullName: string): ProtoMessageType | undefined {
    const cached = this.#types.get(fullName);
    if (cached) return cached;
    const declaration = this.#linked.findType(`.${fullName}`, '');
    if (!declaration?.message) return undefined;
    return this.#create(fullName, declaration.message, featuresIn(this.#linked, declaration.file, fullName));
  }

  get(fullName: string): ProtoMessageType {
    const type = this.find(fullName);
    if (!type) throw new Error(`The schema has no message "${fullName}"`);
    return type;
  }

  #create(fullName: string, message: Message, features: Features): ProtoMessageType {
    const fields = [
      ...message.fields.map((field) => this.#createField(field, fullName, features, field.name)),
      ...message.oneofs.flatMap(({ name: oneof, fields: members, options }) =>
        members.map((field) => ({
          ...this.#createField(field, fullName, [options, ...features], field.name),
          hasPresence: true,
          oneof,
        })),
      ),
      ...this.#extensionsOf(fullName).map(({ field, scope, file, fullName: name }) => ({
        ...this.#createField(field, scope, featuresIn(this.#linked, file, scope), `.${name}`),
        hasPresence: true,
      })),
    ];
    return this.#add(fullName, fields);
  }

  #add(fullName: string, fields: readonly FieldType[]): ProtoMessageType {
    const type: ProtoMessageType = {
      fullName,
      fieldsByNumber: new Map(fields.map((field) => [field.number, field])),
      fieldsByName: new Map(fields.map((field) => [field.name, field])),
    };
    this.#types.set(fullName, type);
    return type;
  }

  #extensionsOf(fullName: string): readonly ExtensionDeclaration[] {
    this.#extensions ??= groupBy(
      this.#linked.extensions,
      ({ type, scope }) => this.#linked.findType(type, scope)?.fullName ?? '',
    );
    return this.#extensions.get(fullName) ?? [];
  }

  #createField(field: ProtoField, scope: string, outer: Features, name: string): FieldType {
    const features = [field.options, ...outer];
    const presence = featureOf(features, 'field_presence');
    const jsonName = findOption(field.options, 'json_name');
    const shared = {
      name,
      jsonName: jsonName?.kind === 'string' ? decodeByteString(jsonName.bytes) : defaultJsonName(name),
      number: field.number,
      isGroup: field.group !== undefined,
      isRequired: field.label === 'required' || presence === 'LEGACY_REQUIRED',
      hasPresence: field.label !== undefined || presence !== 'IMPLICIT',
      isProto3Optional: field.label === 'optional' && presence === 'IMPLICIT',
      declaredDefault: findOption(field.options, 'default'),
      oneof: undefined,
      isClosedEnum: false,
    };
    if (field.mapKey !== undefined) {
      const type = `${scope}.${field.name} entry`;
      const part = (partName: string, number: number, partType: string) => {
        const declared = { ...field, options: [], label: undefined, mapKey: undefined, type: partType, number };
        return { ...this.#createField(declared, scope, outer, partName), isGroup: false };
      };
      this.#add(type, [part('key', 1, field.mapKey), part('value', 2, field.type)]);
      return { ...shared, isMessage: true, type, isRepeated: true, isPacked: false, enum: undefined, isMap: true };
    }
    const declaration = this.#linked.findNamedType(field.type, scope);
    const isRepeated = field.label === 'repeated';
    const isPackable = isRepeated && !declaration?.message && field.type !== 'string' && field.type !== 'bytes';
    const packed = findOption(field.options, 'packed');
    const isPacked =
      packed?.kind === 'word' ? packed.word === 'true' : featureOf(features, 'repeated_field_encoding') === 'PACKED';
    const isMessage = declaration?.message !== undefined;
    const isMap = this.#linked.findMapEntry(field.type, scope) !== undefined;
    const isInMap = this.#linked.findMapEntry(`.${scope}`, '') !== undefined;
    const enumFeatures = declaration?.enum && [
      declaration.enum.options,
      ...featuresIn(this.#linked, declaration.file, declaration.fullName),
    ];
    return {
      ...shared,
      isMessage,
      isGroup:
        shared.isGroup || (isMessage && !isMap && !isInMap && featureOf(features, 'message_encoding') === 'DELIMITED'),
      hasPresence: shared.hasPresence || isMessage,
      type: declaration?.fullName ?? field.type,
      isRepeated,
      isPacked: isPackable && isPacked,
      enum: declaration?.enum,
      isClosedEnum: enumFeatures !== undefined && featureOf(enumFeatures, 'enum_type') === 'CLOSED',
      isMap,
    };
  }
}

const valueNames = new WeakMap<Enum, Map<number, string>>();

/** The name of an enum's value. The first one counts when there are aliases. */
export function findValueName(declaration: Enum, value: number): string | undefined {
  let names = valueNames.get(declaration);
  if (!names) {
    names = new Map();
    for (const { name, number } of declaration.values) if (!names.has(number)) names.set(number, name);
    valueNames.set(declaration, names);
  }
  return names.get(value);
}
