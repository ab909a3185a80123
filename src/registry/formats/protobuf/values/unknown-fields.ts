/** JSON omits unknown fields, so they are copied from the original message into the edited one. */

import { pairItems } from '../../item-pairs.ts';
import { JsonPrinter } from './json-printer.ts';
import { decodeMessage, type MessageValue, type UnknownFields } from './message-decoder.ts';
import { encodeMessage, type MessageObject, UNKNOWN_FIELDS } from './message-encoder.ts';
import type { FieldType, MessageType, MessageTypes } from './message-types.ts';

const ANY = 'google.protobuf.Any';
const NO_BYTES = Buffer.alloc(0);

/** Throws Error when it cannot be told which items of a list the fields belong to. `original` must fit the type. */
export function withUnknownFields(types: MessageTypes, type: MessageType, edited: Buffer, original: Buffer): Buffer {
  const unknown: UnknownFields = new Map();
  const before = decodeMessage(types, type, original, unknown);
  if (unknown.size === 0 && !types.find(ANY)) return edited;
  return encodeMessage(
    types,
    type,
    new Carrier(types, unknown).carry(type, decodeMessage(types, type, edited), before),
  );
}

const isMessage = (value: unknown): value is MessageValue => value instanceof Map;

class Carrier {
  readonly #types: MessageTypes;
  readonly #unknown: UnknownFields;

  constructor(types: MessageTypes, unknown: UnknownFields) {
    this.#types = types;
    this.#unknown = unknown;
  }

  carry(type: MessageType, edited: MessageValue, original: MessageValue | undefined): MessageObject {
    const members = new Map<string, unknown>();
    for (const [field, value] of edited) members.set(field.name, this.#carryField(field, value, original?.get(field)));
    if (type.fullName === ANY && original) this.#carryAny(type, members, original);
    const unknown = original && this.#unknown.get(original);
    if (unknown) members.set(UNKNOWN_FIELDS, Buffer.concat(unknown));
    return Object.fromEntries(members);
  }

  #carryField(field: FieldType, value: unknown, original: unknown): unknown {
    if (!field.isMessage) return value;
    const type = this.#types.get(field.type);
    if (isMessage(value)) return this.carry(type, value, isMessage(original) ? original : undefined);
    const [items = [], earlier = []] = [value, original].map((list) =>
      Array.isArray(list) ? list.filter(isMessage) : [],
    );
    const key = field.isMap ? type.fieldsByName.get('key') : undefined;
    if (key) {
      // Writers may leave out a key that is the default of its type.
      const byKey = new Map(earlier.map((entry) => [entry.get(key) || undefined, entry]));
      return items.map((entry) => this.carry(type, entry, byKey.get(entry.get(key) || undefined)));
    }
    const printer = new JsonPrinter(this.#types);
    const show = (item: MessageValue): string => printer.printMessage(type.fullName, item);
    const described = earlier.map((item) => ({ shown: show(item), whole: this.#hiddenIn(item) }));
    const pairs = pairItems(items.map(show), described);
    const paired = new Set(pairs.map((index) => described[index ?? -1]?.whole));
    if (pairs.includes(undefined) && described.some(({ whole }) => whole !== '' && !paired.has(whole))) {
      throw new Error(
        `Items of ${field.jsonName} have fields that the schema lacks, and these would be lost; change items in one step, and add, remove or move them in another`,
      );
    }
    return items.map((item, index) => this.carry(type, item, earlier[pairs[index] ?? -1]));
  }

  #carryAny(type: MessageType, members: Map<string, unknown>, original: MessageValue): void {
    const [url, bytes = NO_BYTES] = this.#partsOfAny(type, original);
    const inner = typeof url === 'string' ? this.#types.find(url.slice(url.lastIndexOf('/') + 1)) : undefined;
    const edited = members.get('value') ?? NO_BYTES;
    if (!inner || url !== members.get('type_url') || !Buffer.isBuffer(bytes) || !Buffer.isBuffer(edited)) return;
    const carried = withUnknownFields(this.#types, inner, edited, bytes);
    if (carried.length > 0) members.set('value', carried);
  }

  #partsOfAny({ fieldsByName }: MessageType, message: MessageValue): unknown[] {
    return ['type_url', 'value'].map((name) => fieldsByName.get(name)).map((field) => field && message.get(field));
  }

  /** The unknown fields within a value, as text; empty when there are none. */
  #hiddenIn(value: unknown): string {
    if (Array.isArray(value)) return value.map((item) => this.#hiddenIn(item)).join('');
    if (!isMessage(value)) return '';
    const own = (this.#unknown.get(value) ?? []).map((bytes) => bytes.toString('hex'));
    return own.join('') + this.#hiddenIn([...value.values()]);
  }
}
