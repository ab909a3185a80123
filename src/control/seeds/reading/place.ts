import { KafkaError } from '../../../base/kafka-error.ts';
import { characterName, safeLine } from '../../../base/text/escape.ts';

const MAX_FIELD_LENGTH = 200;
const MAX_PROBLEM_LENGTH = 700;
const MAX_WARNINGS = 10;

/** The characters that look like a space, or like nothing. */
export const INVISIBLE = /[\u0085\u00a0\u00ad\u1680\u180e\u2000-\u200f\u2028-\u202f\u205f-\u2069\u3000\ufeff]/;

/** A location in a seed. For a seed that is not a file, only `field` applies. */
export interface Place {
  readonly file: string | undefined;
  readonly line: number;
  /** Such as `topics[0].records[2]`; empty for the whole seed or line. */
  readonly field: string;
  /** The topic that the field or the line belongs to. */
  readonly topic?: string | undefined;
}

export function startOf(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length).toWellFormed()}…` : text;
}

/**
 * Prefixes a message with its location. `rest` either continues the field name, or starts with a colon and stands
 * alone.
 */
export function atPlace({ file, line, field, topic }: Place, rest: string): string {
  const isOwnSentence = rest[0] === ':';
  const subject = startOf(field, MAX_FIELD_LENGTH) || (file !== undefined && isOwnSentence ? undefined : 'the seed');
  const place = [file && `${file}:${line}`, subject].filter(Boolean).join(': ');
  const problem = startOf(rest, MAX_PROBLEM_LENGTH);
  const [invisible] = INVISIBLE.exec(`${subject} ${problem}`) ?? [];
  const notes = (invisible ? `; it has ${characterName(invisible)}` : '') + (topic ? ` (topic ${topic})` : '');
  return safeLine((isOwnSentence ? place + problem : `${place} ${problem}`) + notes);
}

export function seedError(place: Place, rest: string, errorName = 'INVALID_REQUEST'): KafkaError {
  return new KafkaError(errorName, atPlace(place, rest));
}

/** Collects warnings about ambiguous input in a seed, at most one per kind. */
export class Warnings {
  readonly #byKind = new Map<string, string>();

  get all(): string[] {
    return [...this.#byKind.values()];
  }

  /** False when a warning of this kind would not be shown. */
  wants(kind: string): boolean {
    return this.#byKind.size < MAX_WARNINGS && !this.#byKind.has(kind);
  }

  add(text: string, kind = text): void {
    if (this.wants(kind)) this.#byKind.set(kind, text);
  }
}
