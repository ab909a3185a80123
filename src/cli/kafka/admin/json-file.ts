/** Reads the JSON and CSV input files of Kafka's tools, with the error messages of Kafka's JSON reader. */
import { decodeTextWithEncoding, readUserFile, TextError } from '../../../common/base/text/decode.ts';
import { JsonError, JsonReader, MAX_JSON_DEPTH } from '../../../common/base/text/json-reader.ts';
import {
  JsonNumber,
  type LosslessJson,
  type LosslessJsonObject,
  printJson,
  readJson,
} from '../../../common/base/text/json-values.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';
import { JavaException } from '../../java/errors.ts';

export type FileReadContext = Pick<CommandContext, 'cwd' | 'stderr' | 'warnings'>;

/** The limit of ottla's brokers for the elements of one request. */
const MAX_ENTRIES = 100_000;
const INTEGER_PATTERN = /^-?\d{1,100}$/;

/** Reads a file that the command line names. Throws `java.io.IOException: Unable to read file` like Kafka's tools do. */
export function readToolFile(path: string, io: FileReadContext): string {
  try {
    const { text, encoding, hadBom } = decodeTextWithEncoding(readUserFile(path, { cwd: io.cwd }), { name: path });
    if (encoding !== 'UTF-8' || hadBom) {
      const encodingProblem = encoding === 'UTF-8' ? 'has a byte order mark' : `is in ${encoding}`;
      warn(io, `${path} ${encodingProblem}, which Apache Kafka's tool would misread; save it as UTF-8 without a mark`);
    }
    return text;
  } catch (error) {
    const detail = error instanceof TextError && error.problem !== 'missing' ? `: it ${error.reason}` : '';
    throw new JavaException('java.io.IOException', `Unable to read file ${path}${detail}`, { cause: error });
  }
}

/**
 * Reads a file with a JSON object. Trailing content is ignored, as in Kafka, but with a warning.
 * @param invalidJsonMessage Kafka's message for invalid JSON; by default the parser's
 */
export function readJsonFile(path: string, io: FileReadContext, invalidJsonMessage?: string): LosslessJsonObject {
  const text = readToolFile(path, io);
  const reader = new JsonReader(text);
  try {
    const document = objectOf(readJson(reader));
    if (reader.rest.trim() !== '')
      warn(io, `${path} goes on after its JSON object ends in line ${reader.line}; the rest is ignored`);
    return document;
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    if (error.isTooDeep) throw new TextError(path, 'too large', `is nested more than ${MAX_JSON_DEPTH} levels deep`);
    const detail = text.trim() === '' ? 'it is empty' : `line ${error.line}: ${error.message.replaceAll(/\s+/g, ' ')}`;
    const cause = new Error(`${path} is not valid JSON: ${detail}`);
    throw operationFailed(invalidJsonMessage ?? cause.message, cause);
  }
}

export function operationFailed(message: string, cause?: Error): JavaException {
  return new JavaException('org.apache.kafka.tools.AdminOperationException', message, cause && { cause });
}

function mappingError(message: string): JavaException {
  return new JavaException('com.fasterxml.jackson.databind.JsonMappingException', message);
}

/** Java prints a number that was written with a point or an exponent as a double. */
function javaNumber(text: string): string {
  if (INTEGER_PATTERN.test(text)) return text;
  return Number.isInteger(Number(text)) ? Number(text).toFixed(1) : String(Number(text));
}

function typeMismatch(expected: string, value: LosslessJson): JavaException {
  return mappingError(`Expected ${expected}, received ${printJson(value, { number: javaNumber })}`);
}

export function objectOf(value: LosslessJson): LosslessJsonObject {
  if (value instanceof Map) return value;
  throw typeMismatch('JSON object', value);
}

export function stringOf(value: LosslessJson): string {
  if (typeof value === 'string') return value;
  throw typeMismatch('`String` value', value);
}

function sizedIntegerOf(value: LosslessJson, bits: number, expected: string): number {
  const number = value instanceof JsonNumber && INTEGER_PATTERN.test(value.text) ? BigInt(value.text) : undefined;
  if (number === undefined || BigInt.asIntN(bits, number) !== number) throw typeMismatch(expected, value);
  if (Number.isSafeInteger(Number(number))) return Number(number);
  throw typeMismatch(`a value of at most ${Number.MAX_SAFE_INTEGER}`, value);
}

/** The value as an int32. Throws JavaException. */
export function integerOf(value: LosslessJson): number {
  return sizedIntegerOf(value, 32, '`Integer` value');
}

/** The value as an integer of up to 53 bits. Throws JavaException. */
export function longOf(value: LosslessJson): number {
  return sizedIntegerOf(value, 64, '`Long` value');
}

/** The value of a field that must exist. Throws JavaException. */
export function fieldOf(object: LosslessJsonObject, name: string): LosslessJson {
  const value = object.get(name);
  if (value === undefined) throw mappingError(`No such field exists: \`${name}\``);
  return value;
}

/** The array in a field of an object. Throws JavaException. */
export function arrayIn(object: LosslessJsonObject, name: string, expected = 'JSON array'): readonly LosslessJson[] {
  const value = fieldOf(object, name);
  if (!Array.isArray(value)) throw typeMismatch(expected, value);
  if (value.length <= MAX_ENTRIES) return value;
  throw operationFailed(`"${name}" has ${value.length} entries, and the limit is ${MAX_ENTRIES}; split the file`);
}

/** Rejects a document whose `version` is not 1. */
export function checkVersion(document: LosslessJsonObject): void {
  const version = document.has('version') ? integerOf(fieldOf(document, 'version')) : 1;
  if (version !== 1) throw operationFailed(`Not supported version field value ${version}`);
}

/** The topic and the partition of an entry. Throws JavaException. */
export function partitionIn(entry: LosslessJsonObject): { topic: string; partition: number } {
  return { topic: stringOf(fieldOf(entry, 'topic')), partition: integerOf(fieldOf(entry, 'partition')) };
}

export function findDuplicates<T>(items: readonly T[]): T[] {
  const seen = new Set<T>();
  return [...new Set(items.filter((item) => seen.has(item) || !seen.add(item)))];
}
