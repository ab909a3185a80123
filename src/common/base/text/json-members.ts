/**
 * Extracts parts of JSON text without parsing them into values. The parts stay as written, and the text may be
 * truncated.
 */
import { JsonError, JsonReader, unquoted } from './json-reader.ts';

/** A member of an object or array. The text of its value is unchanged. */
export interface JsonMember {
  readonly name: string | number;
  readonly text: string;
}

/** The members of JSON text that is an object or array. Other text, and the part after an error, has none. */
export function* jsonMembers(text: string): Generator<JsonMember, void> {
  const reader = new JsonReader(text);
  const kind = reader.enter();
  try {
    for (let index = 0; kind !== undefined && reader.hasMember(); index++)
      yield { name: kind === 'object' ? unquoted(reader.name()) : index, text: reader.uncheckedValue() };
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
  }
}

/** The text of the value at a path within JSON text, with all its digits; undefined when there is none. */
export function jsonAt(text: string, [name, ...rest]: readonly (string | number)[]): string | undefined {
  if (name === undefined) return text;
  for (const member of jsonMembers(text)) if (member.name === name) return jsonAt(member.text, rest);
  return undefined;
}
