/** Generates requests from the schemas of the protocol. All fields but one or two have valid values. */
import type { Random } from '../../../src/common/base/random.ts';
import { encodeRequest } from '../../../src/common/protocol/header.ts';
import type { Field, Fields, MessageSchema } from '../../../src/common/protocol/schema.ts';
import { includesVersion } from '../../../src/common/protocol/versions.ts';
import { type FittingValues, type KnownValues, MAX_SEEN_LENGTH } from './known-values.ts';

export type Body = Record<string, unknown>;

export interface GeneratedRequest {
  readonly schema: MessageSchema;
  readonly version: number;
  readonly body: Body;
  /** The fields that got an extreme value. */
  readonly changed: readonly string[];
  readonly frame: Buffer;
}

/** A field or element of a request whose value can be replaced. */
export interface Slot {
  readonly path: string;
  readonly field: Field;
  set(value: unknown): void;
  get(): unknown;
}

const MAX_FRAME_BYTES = 1_500_000;
const NUMBER_BYTES = 4;
/** All short strings count the same, so that the length of an id from the broker does not decide which requests are sent. */
const SHORT_STRING_BYTES = 8;
/** A placeholder for bytes that are not valid UTF-8; it is replaced after encoding. */
const NO_UTF8 = '\u{10fffe}\u{10ffff}';
const NO_UTF8_ENCODED = Buffer.from(NO_UTF8);
const NO_UTF8_BYTES = Buffer.from([0xff, 0xfe, 0xc0, 0x80, 0xed, 0xa0, 0x80, 0xf8]);

const STRINGS = [
  '',
  ' ',
  '.',
  '..',
  '/',
  '../../x',
  '\0',
  'a\nb',
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
  '__cluster_metadata',
  'ümläut 日本語 👍',
  NO_UTF8,
  'a'.repeat(249),
  'b'.repeat(250),
  'c'.repeat(32_767),
  'd'.repeat(40_000),
  '日'.repeat(12_000),
  'e'.repeat(70_000),
  '(a*)*b',
  '%s%d',
  '-1',
  '99999999999999999999',
];
const INT_BITS: Readonly<Record<string, number>> = { int8: 8, int16: 16, int32: 32 };
const REPEATS = [2, 2, 2, 2, 2, 2, 3, 3, 3, 100, 100, 1000];
const MANY = 20_000;

export class RequestGenerator {
  readonly #random: Random;
  readonly #known: KnownValues;
  readonly #fitting: FittingValues;

  /** @param fitting values that belong together; they come before all others */
  constructor(random: Random, known: KnownValues, fitting: FittingValues) {
    this.#fitting = fitting;
    this.#random = random;
    this.#known = known;
  }

  make(schema: MessageSchema, version: number): GeneratedRequest {
    for (;;) {
      const slots: Slot[] = [];
      const body = this.#struct(schema.fields, version, schema.name, slots);
      const changed: string[] = [];
      for (let changes = this.#random.int(3); changes > 0 && slots.length > 0; changes--) {
        const slot = this.#pick(slots);
        slot.set(this.#extreme(slot, version));
        changed.push(slot.path);
      }
      const clientId = this.#random.int(50) === 0 ? this.#pick(['', null, 'x'.repeat(32_767)]) : 'generated';
      const frame = encode(schema, version, clientId, body);
      if (frame !== undefined) return { schema, version, body, changed, frame };
    }
  }

  /** Returns a body in which the array at `path` is neither null nor empty. */
  bodyWith(schema: MessageSchema, version: number, path: string): { body: Body; slots: Slot[] } {
    for (;;) {
      const slots: Slot[] = [];
      const body = this.#struct(schema.fields, version, schema.name, slots);
      if (slots.some((slot) => slot.path === path && slot.get() !== null)) return { body, slots };
    }
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random.int(choices.length)] as T;
  }

  #struct(fields: Fields, version: number, path: string, slots: Slot[]): Body {
    const body: Body = {};
    for (const [name, field] of Object.entries(fields)) {
      if (!includesVersion(field.versions, version)) continue;
      const fieldPath = `${path}.${name}`;
      body[name] = this.#value(field, version, fieldPath, slots);
      slots.push({
        path: fieldPath,
        field,
        get: () => body[name],
        set: (value) => {
          body[name] = value;
        },
      });
    }
    return body;
  }

  #value(field: Field, version: number, path: string, slots: Slot[]): unknown {
    const isNullable = includesVersion(field.nullable, version);
    const choices = this.#fitting.find(([pattern]) => pattern.test(path))?.[1];
    // The elements of an array have the path of the array.
    if (choices !== undefined && (field.kind !== 'array' || Array.isArray(choices[0]))) return this.#pick(choices);
    if (field.kind === 'struct') {
      if (isNullable && this.#random.int(2) === 0) return null;
      return this.#struct(field.fields ?? {}, version, path, slots);
    }
    if (field.kind === 'array') {
      if (isNullable && this.#random.int(4) === 0) return null;
      const { element } = field;
      if (element === undefined) throw new RangeError(`${path} has no element`);
      const count = this.#random.int(8) === 0 ? 2 : 1;
      return Array.from({ length: count }, () => this.#value(element, version, path, slots));
    }
    // Most clients send the defaults.
    if (field.defaultValue !== undefined && field.defaultValue !== '' && this.#random.int(3) === 0) {
      return field.defaultValue;
    }
    const value = this.#known.pick(path, field, this.#random);
    return value === null && !isNullable ? field.defaultValue : value;
  }

  #extreme(slot: Slot, version: number): unknown {
    const { field } = slot;
    if (includesVersion(field.nullable, version) && this.#random.int(4) === 0) return null;
    switch (field.kind) {
      case 'boolean':
        return this.#random.int(2) === 0;
      case 'string':
        return this.#pick(STRINGS);
      case 'uuid':
        return this.#pick(['AAAAAAAAAAAAAAAAAAAAAA', 'AAAAAAAAAAAAAAAAAAAAAQ', '_____________________w']);
      case 'bytes':
      case 'records':
        return this.#extremeBytes(slot.get());
      case 'struct':
        return slot.get();
      case 'array':
        return this.#extremeArray(slot.get());
      case 'int64':
        return this.#pick([Infinity, -Infinity, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER, -1, 0, 2 ** 31]);
      case 'uint16':
        return this.#pick([0, 65_535]);
      case 'uint32':
        return this.#pick([0, 2 ** 32 - 1]);
      case 'float64':
        return this.#pick([Number.NaN, Infinity, -1e300]);
      default: {
        const half = 2 ** ((INT_BITS[field.kind] ?? 8) - 1);
        return this.#pick([half - 1, -half, half - 2, -1, -2, 0]);
      }
    }
  }

  #extremeBytes(value: unknown): Buffer {
    const bytes = Buffer.from(Buffer.isBuffer(value) ? value : '');
    const way = this.#random.int(4);
    if (way === 0 || bytes.length === 0) return this.#random.bytes(this.#pick([0, 1, 60, 5000]));
    if (way === 1) return bytes.subarray(0, this.#random.int(bytes.length));
    if (way === 2) return Buffer.concat([bytes, bytes]);
    for (let i = 0; i < 3; i++) bytes[this.#random.int(bytes.length)] = this.#random.int(256);
    return bytes;
  }

  #extremeArray(value: unknown): unknown[] {
    const items = Array.isArray(value) ? value : [];
    if (items.length === 0 || this.#random.int(4) === 0) return [];
    const wanted = this.#random.int(50) === 0 ? MANY : this.#pick(REPEATS);
    return Array.from({ length: wanted }, (_, i) => items[i % items.length]);
  }
}

/** The encoded request; undefined when it is too large, or a string is too long for its version. */
function encode(schema: MessageSchema, version: number, clientId: string | null, body: Body): Buffer | undefined {
  // The same long text may be in thousands of elements.
  if (roughSize(body) > MAX_FRAME_BYTES) return undefined;
  let frame: Buffer;
  try {
    frame = Buffer.concat(encodeRequest(schema, version, 0, clientId, body));
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
  return withoutUtf8(frame);
}

function roughSize(value: unknown): number {
  if (typeof value === 'string') return value.length > MAX_SEEN_LENGTH ? Buffer.byteLength(value) : SHORT_STRING_BYTES;
  if (typeof value === 'number') return NUMBER_BYTES;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  if (value === null || typeof value !== 'object') return 1;
  let size = 1;
  for (const member of Object.values(value)) {
    size += roughSize(member);
    if (size > MAX_FRAME_BYTES) break;
  }
  return size;
}

function withoutUtf8(frame: Buffer): Buffer {
  for (let at = frame.indexOf(NO_UTF8_ENCODED); at >= 0; at = frame.indexOf(NO_UTF8_ENCODED, at)) {
    NO_UTF8_BYTES.copy(frame, at);
  }
  return frame;
}
