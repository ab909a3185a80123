/** The JSON and CSV files of Kafka's tools. The errors have the texts of Kafka's JSON reader. */
import { decodeTextWithEncoding, readUserFile, TextError } from '../../base/text/decode.ts';
import { JavaException } from './java/errors.ts';
import { warnOfFile } from './options/command-config.ts';
import type { ToolIo } from './tool.ts';

export type JsonObject = Readonly<Record<string, unknown>>;
export type FileReader = Pick<ToolIo, 'cwd' | 'stderr'>;

const MAX_DEPTH = 500;
/** The limit of ottla's brokers for the elements of one request. */
const MAX_ENTRIES = 100_000;
/** A string, a bracket or a number. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|[[\]{}]|-?\d[\d.eE+-]*/gs;
/** Begins a string that stands for a number which JavaScript would change: 1.0, or a whole number above 2^53. */
const NUMBER_MARK = '\0number ';

/** Reads a file that the command line names. Throws `java.io.IOException: Unable to read file` like Kafka's tools do. */
export function readToolFile(path: string, io: FileReader): string {
  try {
    const { text, encoding, hadMark } = decodeTextWithEncoding(readUserFile(path, { cwd: io.cwd }), { name: path });
    if (encoding !== 'UTF-8' || hadMark) {
      const form = encoding === 'UTF-8' ? 'has a byte order mark' : `is in ${encoding}`;
      warnOfFile(io, `${path} ${form}, which Apache Kafka's tool would misread; save it as UTF-8 without a mark`);
    }
    return text;
  } catch (error) {
    const why = error instanceof TextError && error.problem !== 'missing' ? `: it ${error.reason}` : '';
    throw new JavaException('java.io.IOException', `Unable to read file ${path}${why}`, { cause: error });
  }
}

/** The end of the first object or array in a text. Throws TextError when it is nested too deeply. */
function endOfFirstValue(text: string, path: string): number {
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (token === '{' || token === '[') depth++;
    else if ((token === '}' || token === ']') && --depth <= 0) return index + 1;
    if (depth > MAX_DEPTH) throw new TextError(path, 'too large', `is nested more than ${MAX_DEPTH} levels deep`);
  }
  return text.length;
}

function markedNumber(token: string): string {
  if (!/^-?\d/.test(token)) return token;
  if (/^-?\d+$/.test(token)) return Number.isSafeInteger(Number(token)) ? token : JSON.stringify(NUMBER_MARK + token);
  const value = Number(token);
  return JSON.stringify(NUMBER_MARK + (Number.isInteger(value) ? value.toFixed(1) : value));
}

/**
 * Reads a file with a JSON object. Text after the object is left out, as in Kafka, but with a warning.
 * @param invalid Kafka's message for a text that is not JSON; by default the parser's
 */
export function readJsonFile(path: string, io: FileReader, invalid?: string): JsonObject {
  const text = readToolFile(path, io);
  const json = text.slice(0, endOfFirstValue(text, path));
  try {
    JSON.parse(json);
  } catch (error) {
    const why = text.trim() === '' ? 'it is empty' : (error as Error).message.replaceAll(/[\r\n]+/g, ' ');
    const cause = new Error(`${path} is not valid JSON: ${why}`);
    throw operationFailed(invalid ?? cause.message, cause);
  }
  const document = objectOf(JSON.parse(json.replace(TOKEN, markedNumber)));
  if (text.slice(json.length).trim() !== '') {
    warnOfFile(
      io,
      `${path} goes on after its JSON object ends in line ${json.split('\n').length}; the rest is ignored`,
    );
  }
  return document;
}

export function operationFailed(message: string, cause?: Error): JavaException {
  return new JavaException('org.apache.kafka.tools.AdminOperationException', message, cause && { cause });
}

function mappingError(message: string): JavaException {
  return new JavaException('com.fasterxml.jackson.databind.JsonMappingException', message);
}

function unexpected(expected: string, value: unknown): JavaException {
  const received = JSON.stringify(value).replaceAll(/"\\u0000number ([^"]*)"/g, '$1');
  return mappingError(`Expected ${expected}, received ${received}`);
}

/** The value as an object. Throws JavaException. */
export function objectOf(value: unknown): JsonObject {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as JsonObject;
  throw unexpected('JSON object', value);
}

/** The value as a string. Throws JavaException. */
export function stringOf(value: unknown): string {
  if (typeof value === 'string' && !value.startsWith(NUMBER_MARK)) return value;
  throw unexpected('`String` value', value);
}

/** The value as a whole number of 32 bits. Throws JavaException. */
export function integerOf(value: unknown): number {
  if (typeof value === 'number' && (value | 0) === value) return value | 0;
  throw unexpected('`Integer` value', value);
}

/** The value as a whole number of up to 53 bits. Throws JavaException. */
export function longOf(value: unknown): number {
  if (typeof value === 'number') return value + 0;
  const digits = typeof value === 'string' && value.startsWith(NUMBER_MARK) ? value.slice(NUMBER_MARK.length) : '';
  const isLong = /^-?\d{1,19}$/.test(digits) && BigInt.asIntN(64, BigInt(digits)) === BigInt(digits);
  throw unexpected(isLong ? `a value of at most ${Number.MAX_SAFE_INTEGER}` : '`Long` value', value);
}

/** The value of a field that must exist. Throws JavaException. */
export function fieldOf(object: JsonObject, name: string): unknown {
  if (!Object.hasOwn(object, name)) throw mappingError(`No such field exists: \`${name}\``);
  return object[name];
}

/** The array in a field of an object. Throws JavaException. */
export function arrayIn(object: JsonObject, name: string, expected = 'JSON array'): readonly unknown[] {
  const value = fieldOf(object, name);
  if (!Array.isArray(value)) throw unexpected(expected, value);
  if (value.length <= MAX_ENTRIES) return value;
  throw operationFailed(`"${name}" has ${value.length} entries, and the limit is ${MAX_ENTRIES}; split the file`);
}

/** Refuses a document whose `version` is not 1. */
export function checkVersion(document: JsonObject): void {
  const version = 'version' in document ? integerOf(document['version']) : 1;
  if (version !== 1) throw operationFailed(`Not supported version field value ${version}`);
}

/** The topic and the partition of an entry. Throws JavaException. */
export function partitionIn(entry: JsonObject): { topic: string; partition: number } {
  return { topic: stringOf(fieldOf(entry, 'topic')), partition: integerOf(fieldOf(entry, 'partition')) };
}

/** The items that occur more than once. */
export function repeated<T>(items: readonly T[]): T[] {
  const seen = new Set<T>();
  return [...new Set(items.filter((item) => seen.has(item) || !seen.add(item)))];
}
