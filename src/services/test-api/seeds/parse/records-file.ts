/** Reads a seed topic's records in chunks. Its records file is parsed with the code of `ottla produce --input json`. */

import { isUtf8 } from 'node:buffer';
import {
  type EncodingInfo,
  NoValueError,
  recordFromJson,
  recordFromValidJson,
} from '../../../../client/record-json.ts';
import { sleep, systemClock } from '../../../../common/base/clock.ts';
import { messageOf } from '../../../../common/base/errors.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { TextError } from '../../../../common/base/text/decode.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import { jsonAt } from '../../../../common/base/text/json-members.ts';
import { JsonError, JsonReader } from '../../../../common/base/text/json-reader.ts';
import { readJson } from '../../../../common/base/text/json-values.ts';
import { RecordInput } from '../../../../common/base/text/lines/input.ts';
import { LineError } from '../../../../common/base/text/lines/line-scanner.ts';
import { isImplausibleTimestamp, timestampUnitHint } from '../../../../common/base/text/time-units.ts';
import { withoutStaleSchemaHeaders } from '../../../../schema-registry/serde/wire-format.ts';
import { formatInput } from '../../options.ts';
import { chunksOf, type RecordsFileContent } from './chunks.ts';
import { SeedField } from './field.ts';
import { describeJsonError } from './json-error.ts';
import { type ParsedSeedRecord, VALUE_FIELD_HINT } from './records.ts';
import { messageAt, type SeedWarnings, type SourceLocation, seedError } from './source-location.ts';
import { parseSeedTimestamp, type SeedTimestamp } from './times.ts';

const CHUNK_BYTES = 64 * 1024;
const MAX_LINE_BYTES = 64 * 1024 * 1024;
export const RECORDS_PER_CHUNK = 2000;

export interface RecordsFile {
  /** The name for errors. */
  readonly name: string;
  readonly content: RecordsFileContent;
  readonly needsSchema: boolean;
}

/** The options of one pass over the records: validation or writing. */
export interface PassOptions {
  readonly warnings?: SeedWarnings;
  /** True when an earlier pass has already validated the JSON syntax. */
  readonly isValidated?: boolean;
}

interface TopicRecords {
  readonly name: string;
  readonly file: RecordsFile | undefined;
  readonly records: readonly ParsedSeedRecord[];
}

const NOT_ENCODED_WARNING =
  'the record had a schema, and is written as plain JSON; give its topic schema: true to encode it';

/** True for an exported key or value that holds decoded JSON instead of the original bytes. */
const isDecoded = (metadata: EncodingInfo | undefined): boolean =>
  metadata?.original !== undefined && metadata.form === 'json';

/** The error for an entry that is invalid JSON or not a record. */
function errorOf(error: unknown, text: string, location: SourceLocation): KafkaError {
  if (error instanceof KafkaError) return error;
  if (error instanceof NoValueError) return seedError(location, `: ${error.message}; ${VALUE_FIELD_HINT}`);
  try {
    const reader = new JsonReader(text);
    readJson(reader);
    reader.end();
  } catch (syntaxError) {
    if (!(syntaxError instanceof JsonError)) throw syntaxError;
    const line = location.line + syntaxError.line - 1;
    return seedError({ ...location, line }, `: it is not valid JSON: ${describeJsonError(text, syntaxError)}`);
  }
  const time = jsonAt(text, ['timestamp']) ?? '';
  return seedError(
    location,
    `: ${messageOf(error)}${Number.isSafeInteger(Number(time)) ? '' : timestampUnitHint(time)}`,
  );
}

/**
 * Returns a function that parses a JSON entry into a record, or into undefined when it is empty. An entry's `topic` is
 * ignored.
 */
function entryReader({ name: file, needsSchema }: RecordsFile, topic: string, { warnings, isValidated }: PassOptions) {
  const parse = isValidated ? recordFromValidJson : recordFromJson;
  let location: SourceLocation = { file, line: 0, field: '', topic };
  let time: SeedTimestamp | undefined;
  const onUnknownField = (name: string): void => {
    const kind = `field ${file} ${name}`;
    if (warnings?.accepts(kind))
      warnings.add(messageAt(location, `: the field ${formatInput(name)} is unknown and is ignored`), kind);
  };
  const readTime = (text: string): number | undefined => {
    time = parseSeedTimestamp(
      new SeedField({ kind: 'quoted', line: location.line, text }, { ...location, field: 'timestamp' }),
    );
    return time.timestampMs;
  };
  const takeTime = (): SeedTimestamp | undefined => {
    const taken = time;
    time = undefined;
    return taken;
  };
  return (entry: Buffer, line: number): ParsedSeedRecord | undefined => {
    location = { file, line, field: '', topic };
    const text = entry.toString().trim();
    if (text === '') return undefined;
    if (text.includes('\ufffd') && !isUtf8(entry))
      throw seedError(location, ': it is not UTF-8; save the file as UTF-8');
    try {
      const jsonRecord = parse(text, onUnknownField, readTime);
      const { key, value, headers, partition, timestampMs, keyEncodingInfo, valueEncodingInfo } = needsSchema
        ? jsonRecord
        : withoutStaleSchemaHeaders(jsonRecord);
      if (
        !needsSchema &&
        (isDecoded(keyEncodingInfo) || isDecoded(valueEncodingInfo)) &&
        warnings?.accepts(`decoded ${topic}`)
      )
        warnings.add(messageAt(location, `: ${NOT_ENCODED_WARNING}`), `decoded ${topic}`);
      const parsedTime = takeTime();
      return {
        key,
        value,
        headers,
        partition,
        timestampMs,
        keyEncodingInfo,
        valueEncodingInfo,
        location,
        needsSchema,
        isFromFile: true,
        relativeMs: parsedTime?.relativeMs,
        timeWarning: parsedTime?.timeWarning,
        hasSuspectUnit: parsedTime
          ? parsedTime.hasSuspectUnit
          : timestampMs !== undefined && isImplausibleTimestamp(timestampMs),
      };
    } catch (error) {
      throw errorOf(error, text, location);
    }
  };
}

async function* recordsOfFile(
  file: RecordsFile,
  topic: string,
  pass: PassOptions,
): AsyncGenerator<ParsedSeedRecord[], void> {
  const read = entryReader(file, topic, pass);
  let entries: Buffer[] = [];
  let lines: number[] = [];
  const settings = {
    name: file.name,
    encoding: 'auto',
    inputFormat: 'records',
    maxBytes: MAX_LINE_BYTES,
    onNotUtf8: undefined,
  } as const;
  const input = new RecordInput(settings, (entry, line) => {
    entries.push(entry);
    lines.push(line);
  });
  function* drain(split: () => void): Generator<ParsedSeedRecord[]> {
    try {
      split();
    } finally {
      // Parse earlier entries first: an error in one of them often causes the splitter's error.
      for (let start = 0; start < entries.length; start += RECORDS_PER_CHUNK) {
        const records: ParsedSeedRecord[] = [];
        for (let i = start; i < Math.min(entries.length, start + RECORDS_PER_CHUNK); i++) {
          const record = read(entries[i] as Buffer, lines[i] as number);
          if (record !== undefined) records.push(record);
        }
        yield records;
      }
      [entries, lines] = [[], []];
    }
  }
  try {
    for await (const chunk of chunksOf(file.content, CHUNK_BYTES)) yield* drain(() => input.push(chunk));
    yield* drain(() => input.end());
  } catch (error) {
    if (error instanceof LineError)
      throw seedError({ file: file.name, line: error.lineNumber, field: '', topic }, `: ${error.reason}`);
    if (error instanceof KafkaError) throw error;
    const problem = error instanceof TextError ? error.message : `${file.name} cannot be read: ${messageOf(error)}`;
    throw new KafkaError('INVALID_REQUEST', safeLine(`${problem} (topic ${topic})`));
  }
}

/** The records of a topic in their order. Throws KafkaError INVALID_REQUEST with the file, the line and the topic. */
export async function* recordsOf(
  { name, file, records }: TopicRecords,
  pass: PassOptions = {},
): AsyncGenerator<readonly ParsedSeedRecord[], void> {
  if (file !== undefined) yield* recordsOfFile(file, name, pass);
  for (let start = 0; start < records.length; start += RECORDS_PER_CHUNK) {
    // Yield to the event loop, so that an in-process broker stays responsive.
    if (start > 0) await sleep(systemClock, 0);
    yield records.slice(start, start + RECORDS_PER_CHUNK);
  }
}
