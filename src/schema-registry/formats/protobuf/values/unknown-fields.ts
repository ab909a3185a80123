/** JSON omits unknown fields, so they are copied from the original message into the edited one. */

import { matchEditedItems } from '../../item-pairs.ts';
import { ProtoJsonPrinter } from './json-printer.ts';
import { decodeMessage, type MessageValue, type UnknownFields } from './message-decoder.ts';
import { encodeMessage, type MessageObject, UNKNOWN_FIELDS } from './message-encoder.ts';
import type { FieldType, MessageTypes, ProtoMessageType } from './message-types.ts';

const ANY = 'google.protobuf.Any';
const NO_BYTES = Buffer.alloc(0);

/**
 * Throws Error when it is ambiguous which items of a repeated field the unknown fields belong to. `original` must match
 * the type.
 */
export function withUnknownFields(
  types: MessageTypes,
  type: ProtoMessageType,
  edited: Buffer,
  original: Buffer,
): Buffer {
  const unknown: UnknownFields = new Map();
  const before = decodeMessage(types, type, original, unknown);
  if (unknown.size === 0 && !types.find(ANY)) return edited;
  return encodeMessage(
    types,
    type,
    new UnknownFieldMerger(types, unknown).merge(type, decodeMessage(types, type, edited), before),
  );
}

const isMessage = (value: unknown): value is MessageValue => value instanceof Map;

class UnknownFieldMerger {
  readonly #types: MessageTypes;
  readonly #unknown: UnknownFields;

  constructor(types: MessageTypes, unknown: UnknownFields) {
    this.#types = types;
    this.#unknown = unknown;
  }

  merge(type: ProtoMessageType, edited: MessageValue, original: MessageValue | undefined): MessageObject {
    const members = new Map<string, unknown>();
    for (const [field, value] of edited) members.set(field.name, this.#mergeField(field, value, original?.get(field)));
    if (type.fullName === ANY && original) this.#mergeAny(type, members, original);
    const unknown = original && this.#unknown.get(original);
    if (unknown) members.set(UNKNOWN_FIELDS, Buffer.concat(unknown));
    return Object.fromEntries(members);
  }

  #mergeField(field: FieldType, value: unknown, original: unknown): unknown {
    if (!field.isMessage) return value;
    const type = this.#types.get(field.type);
    if (isMessage(value)) return this.merge(type, value, isMessage(original) ? original : undefined);
    const [items = [], originalItems = []] = [value, original].map((list) =>
      Array.isArray(list) ? list.filter(isMessage) : [],
    );
    const key = field.isMap ? type.fieldsByName.get('key') : undefined;
    if (key) {
      // Writers may leave out a key that is the default of its type.
      const byKey = new Map(originalItems.map((entry) => [entry.get(key) || undefined, entry]));
      return items.map((entry) => this.merge(type, entry, byKey.get(entry.get(key) || undefined)));
    }
    const printer = new ProtoJsonPrinter(this.#types);
    const print = (item: MessageValue): string => printer.printMessage(type.fullName, item);
    const originalTexts = originalItems.map((item) => ({
      displayText: print(item),
      fullText: this.#unknownFieldsHex(item),
    }));
    const pairs = matchEditedItems(items.map(print), originalTexts);
    const paired = new Set(pairs.map((index) => originalTexts[index ?? -1]?.fullText));
    if (pairs.includes(undefined) && originalTexts.some(({ fullText }) => fullText !== '' && !paired.has(fullText))) {
      throw new Error(
        `Items of ${field.jsonName} have fields that the schema lacks, and these would be lost; change items in one step, and add, remove or move them in another`,
      );
    }
    return items.map((item, index) => this.merge(type, item, originalItems[pairs[index] ?? -1]));
  }

  #mergeAny(type: ProtoMessageType, members: Map<string, unknown>, original: MessageValue): void {
    const [url, bytes = NO_BYTES] = this.#partsOfAny(type, original);
    const inner = typeof url === 'string' ? this.#types.find(url.slice(url.lastIndexOf('/') + 1)) : undefined;
    const edited = members.get('value') ?? NO_BYTES;
    if (!inner || url !== members.get('type_url') || !Buffer.isBuffer(bytes) || !Buffer.isBuffer(edited)) return;
    const merged = withUnknownFields(this.#types, inner, edited, bytes);
    if (merged.length > 0) members.set('value', merged);
  }

  #partsOfAny({ fieldsByName }: ProtoMessageType, message: MessageValue): unknown[] {
    return ['type_url', 'value'].map((name) => fieldsByName.get(name)).map((field) => field && message.get(field));
  }

  /** The unknown fields within a value, as text; empty when there are none. */
  #unknownFieldsHex(value: unknown): string {
    if (Array.isArray(value)) return value.map((item) => this.#unknownFieldsHex(item)).join('');
    if (!isMessage(value)) return '';
    const hexChunks = (this.#unknown.get(value) ?? []).map((bytes) => bytes.toString('hex'));
    return hexChunks.join('') + this.#unknownFieldsHex([...value.values()]);
  }
}
