/** Reads the JSON texts of schemas and records, within their limits. */

import { attempt, messageOf } from '../../common/base/errors.ts';
import { type JsonOptions, JsonReader } from '../../common/base/text/json-reader.ts';
import { type LosslessJson, printString, readJson } from '../../common/base/text/json-values.ts';
import { InvalidSchemaError, MAX_TEXT_LENGTH } from '../types.ts';

/** Parsing and encoding block the event loop. The web UI lets users edit values of up to 1 MB. */
const MAX_RECORD_LENGTH = 2 * 1024 * 1024;

function readAll(text: string, options?: JsonOptions, onDuplicateKey?: (name: string) => void): LosslessJson {
  const reader = new JsonReader(text, options);
  const value = readJson(reader, onDuplicateKey);
  reader.end();
  return value;
}

/** Reads the text of a schema. Throws {@link InvalidSchemaError}. */
export function parseSchemaJson(text: string, options?: JsonOptions): LosslessJson {
  try {
    if (text.length > MAX_TEXT_LENGTH)
      throw new Error(`it has ${text.length} characters, and ${MAX_TEXT_LENGTH} are allowed`);
    return readAll(text, options);
  } catch (error) {
    throw new InvalidSchemaError(`The schema is not valid JSON: ${messageOf(error)}`);
  }
}

/** Parses a record's JSON. Throws Error, also for a duplicate key, because parsers disagree on which one wins. */
export function parseRecordJson(text: string): LosslessJson {
  if (text.length > MAX_RECORD_LENGTH) {
    throw new Error(`The text has ${text.length} characters, and ${MAX_RECORD_LENGTH} are allowed`);
  }
  const repeated: string[] = [];
  try {
    const value = readAll(text, {}, (name) => repeated.push(name));
    if (repeated[0] === undefined) return value;
  } catch (error) {
    throw new Error(`The text is not valid JSON: ${messageOf(error)}`);
  }
  throw new Error(`An object has the member ${printString(repeated[0].slice(0, 100))} twice`);
}

/** Reads JSON of any length; undefined when the text is not JSON, or is nested too deeply. */
export function tryParseJson(text: string): LosslessJson | undefined {
  return attempt(() => readAll(text));
}
