/** JSON values that keep what `JSON.parse` changes: all digits of numbers, and the order of names that look like numbers. */
import { type JsonReader, unquoted } from './json-reader.ts';

export type LosslessJson = null | boolean | string | JsonNumber | LosslessJson[] | LosslessJsonObject;
export type LosslessJsonObject = Map<string, LosslessJson>;

/** A number with its digits as they were written. */
export class JsonNumber {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** Reads the next value. The last one of several members with the same name counts. Throws JsonError. */
export function readJson(reader: JsonReader, onRepeatedName?: (name: string) => void): LosslessJson {
  const kind = reader.enter();
  if (kind === undefined) return scalarOf(reader.scalar());
  if (kind === 'array') {
    const items: LosslessJson[] = [];
    while (reader.hasMember()) items.push(readJson(reader, onRepeatedName));
    return items;
  }
  const members: LosslessJsonObject = new Map();
  while (reader.hasMember()) {
    const name = unquoted(reader.name());
    if (members.has(name)) onRepeatedName?.(name);
    members.set(name, readJson(reader, onRepeatedName));
  }
  return members;
}

function scalarOf(text: string): LosslessJson {
  if (text[0] === '"') return unquoted(text);
  if (text === 'true' || text === 'false') return text === 'true';
  return text === 'null' ? null : new JsonNumber(text);
}

export interface JsonPrintOptions {
  /** Writes a number from its text. */
  readonly number: (text: string) => string;
  /** Sorts the keys of objects like Java's String.compareTo. */
  readonly sorted?: boolean;
}

export const AS_WRITTEN: JsonPrintOptions = { number: (text) => text };

/** Writes JSON without spaces. */
export function printJson(value: LosslessJson, style: JsonPrintOptions): string {
  if (value === null || typeof value === 'boolean') return String(value);
  if (typeof value === 'string') return printString(value);
  if (value instanceof JsonNumber) return style.number(value.text);
  if (Array.isArray(value)) return `[${value.map((item) => printJson(item, style)).join(',')}]`;
  const entries = [...value];
  if (style.sorted) entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map(([name, entry]) => `${printString(name)}:${printJson(entry, style)}`).join(',')}}`;
}

/** Writes a string as the Java library Jackson does: with capital letters in the codes of control characters. */
export function printString(value: string): string {
  const text = JSON.stringify(value);
  if (!text.includes('\\u')) return text;
  return text.replace(/\\(?:u([0-9a-f]{4})|.)/g, (sequence, code?: string) =>
    code === undefined ? sequence : `\\u${code.toUpperCase()}`,
  );
}

/** Writes a double. JSON has no NaN and no infinity, so they are strings. */
export function printDouble(value: number): string {
  if (Object.is(value, -0)) return '-0.0';
  return Number.isFinite(value) ? String(value) : `"${value}"`;
}
