import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { characterName, safeLine } from '../../../../common/base/text/escape.ts';

const MAX_FIELD_LENGTH = 200;
const MAX_PROBLEM_LENGTH = 700;
const MAX_WARNINGS = 10;

/** Zero-width characters and non-ASCII whitespace. */
export const INVISIBLE_CHARACTER =
  /[\u0085\u00a0\u00ad\u1680\u180e\u2000-\u200f\u2028-\u202f\u205f-\u2069\u3000\ufeff]/;

/** A location in a seed. For a seed that is not a file, only `field` applies. */
export interface SourceLocation {
  readonly file: string | undefined;
  readonly line: number;
  /** Such as `topics[0].records[2]`; empty for the whole seed or line. */
  readonly field: string;
  /** The topic that the field or the line belongs to. */
  readonly topic?: string | undefined;
}

export function truncateText(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length).toWellFormed()}…` : text;
}

/**
 * Prefixes a message with its location. `rest` either continues the field name, or starts with a colon and stands
 * alone.
 */
export function messageAt({ file, line, field, topic }: SourceLocation, rest: string): string {
  const isStandalone = rest[0] === ':';
  const subject =
    truncateText(field, MAX_FIELD_LENGTH) || (file !== undefined && isStandalone ? undefined : 'the seed');
  const location = [file && `${file}:${line}`, subject].filter(Boolean).join(': ');
  const problem = truncateText(rest, MAX_PROBLEM_LENGTH);
  const [invisible] = INVISIBLE_CHARACTER.exec(`${subject} ${problem}`) ?? [];
  const notes = (invisible ? `; it has ${characterName(invisible)}` : '') + (topic ? ` (topic ${topic})` : '');
  return safeLine((isStandalone ? location + problem : `${location} ${problem}`) + notes);
}

export function seedError(location: SourceLocation, rest: string, errorName = 'INVALID_REQUEST'): KafkaError {
  return new KafkaError(errorName, messageAt(location, rest));
}

/** Collects warnings about ambiguous input in a seed, at most one per kind. */
export class SeedWarnings {
  readonly #byKind = new Map<string, string>();

  get all(): string[] {
    return [...this.#byKind.values()];
  }

  /** False when a warning of this kind would not be shown. */
  accepts(kind: string): boolean {
    return this.#byKind.size < MAX_WARNINGS && !this.#byKind.has(kind);
  }

  add(text: string, kind = text): void {
    if (this.accepts(kind)) this.#byKind.set(kind, text);
  }
}
