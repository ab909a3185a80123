/** Reads a seed topic's records in chunks. Its records file is parsed with the code of `ottla produce --input json`. */

import { isUtf8 } from 'node:buffer';
import { sleep, systemClock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/errors.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { TextError } from '../../../base/text/decode.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { jsonAt } from '../../../base/text/json-members.ts';
import { JsonError, JsonReader } from '../../../base/text/json-reader.ts';
import { readJson } from '../../../base/text/json-values.ts';
import { Input } from '../../../base/text/lines/input.ts';
import { LineError } from '../../../base/text/lines/line-scanner.ts';
import { hasOddDigits, unitHint } from '../../../base/text/time-units.ts';
import { NoValueError, type PartNotes, recordFromJson, recordFromValidJson } from '../../../client/record-json.ts';
import { withoutWrongHeaders } from '../../../registry/serde/schema-marks.ts';
import { shown } from '../../options.ts';
import { chunksOf, type FileContent } from './chunks.ts';
import { Field } from './field.ts';
import { jsonMistake } from './json-mistake.ts';
import { atPlace, type Place, seedError, type Warnings } from './place.ts';
import { type ParsedRecord, UNDER_VALUE } from './records.ts';
import { type Time, timeOf } from './times.ts';

const CHUNK_BYTES = 64 * 1024;
const MAX_LINE_BYTES = 64 * 1024 * 1024;
export const RECORDS_A_PIECE = 2000;

export interface RecordsFile {
  /** The name for errors. */
  readonly name: string;
  readonly content: FileContent;
  readonly needsSchema: boolean;
}

/** The options of one pass over the records: validation or writing. */
export interface Pass {
  readonly warnings?: Warnings;
  /** True when an earlier pass has already validated the JSON syntax. */
  readonly isChecked?: boolean;
}

interface TopicRecords {
  readonly name: string;
  readonly file: RecordsFile | undefined;
  readonly records: readonly ParsedRecord[];
}

const NOT_ENCODED = 'the record had a schema, and is written as plain JSON; give its topic schema: true to encode it';

/** True for an exported key or value that holds decoded JSON instead of the original bytes. */
const isDecoded = (notes: PartNotes | undefined): boolean => notes?.original !== undefined && notes.form === 'json';

/** The error for an entry that is invalid JSON or not a record. */
function errorOf(error: unknown, text: string, place: Place): KafkaError {
  if (error instanceof KafkaError) return error;
  if (error instanceof NoValueError) return seedError(place, `: ${error.message}; ${UNDER_VALUE}`);
  try {
    const reader = new JsonReader(text);
    readJson(reader);
    reader.end();
  } catch (mistake) {
    if (!(mistake instanceof JsonError)) throw mistake;
    const line = place.line + mistake.line - 1;
    return seedError({ ...place, line }, `: it is not valid JSON: ${jsonMistake(text, mistake)}`);
  }
  const time = jsonAt(text, ['timestamp']) ?? '';
  return seedError(place, `: ${messageOf(error)}${Number.isSafeInteger(Number(time)) ? '' : unitHint(time)}`);
}

/** Returns a function that turns an entry into a record, or into undefined when it is blank. The topic in an entry does not count. */
function entryReader({ name: file, needsSchema }: RecordsFile, topic: string, { warnings, isChecked }: Pass) {
  const parse = isChecked ? recordFromValidJson : recordFromJson;
  let place: Place = { file, line: 0, field: '', topic };
  let time: Time | undefined;
  const onUnknownField = (name: string): void => {
    const kind = `field ${file} ${name}`;
    if (warnings?.wants(kind))
      warnings.add(atPlace(place, `: the field ${shown(name)} is unknown and is ignored`), kind);
  };
  const readTime = (text: string): number | undefined => {
    time = timeOf(new Field({ kind: 'quoted', line: place.line, text }, { ...place, field: 'timestamp' }));
    return time.timestampMs;
  };
  const takeTime = (): Time | undefined => {
    const taken = time;
    time = undefined;
    return taken;
  };
  return (entry: Buffer, line: number): ParsedRecord | undefined => {
    place = { file, line, field: '', topic };
    const text = entry.toString().trim();
    if (text === '') return undefined;
    if (text.includes('\ufffd') && !isUtf8(entry)) throw seedError(place, ': it is not UTF-8; save the file as UTF-8');
    try {
      const read = parse(text, onUnknownField, readTime);
      const { key, value, headers, partition, timestampMs, keyNotes, valueNotes } = needsSchema
        ? read
        : withoutWrongHeaders(read);
      if (!needsSchema && (isDecoded(keyNotes) || isDecoded(valueNotes)) && warnings?.wants(`decoded ${topic}`))
        warnings.add(atPlace(place, `: ${NOT_ENCODED}`), `decoded ${topic}`);
      const given = takeTime();
      return {
        key,
        value,
        headers,
        partition,
        timestampMs,
        keyNotes,
        valueNotes,
        place,
        needsSchema,
        isFromLine: true,
        relativeMs: given?.relativeMs,
        timeWarning: given?.timeWarning,
        hasOddDigits: given ? given.hasOddDigits : timestampMs !== undefined && hasOddDigits(timestampMs),
      };
    } catch (error) {
      throw errorOf(error, text, place);
    }
  };
}

async function* recordsOfFile(file: RecordsFile, topic: string, pass: Pass): AsyncGenerator<ParsedRecord[], void> {
  const read = entryReader(file, topic, pass);
  let entries: Buffer[] = [];
  let lines: number[] = [];
  const settings = {
    name: file.name,
    encoding: 'auto',
    entries: 'records',
    maxBytes: MAX_LINE_BYTES,
    onNotUtf8: undefined,
  } as const;
  const input = new Input(settings, (entry, line) => {
    entries.push(entry);
    lines.push(line);
  });
  function* take(cut: () => void): Generator<ParsedRecord[]> {
    try {
      cut();
    } finally {
      // Parse earlier entries first: an error in one of them often causes the splitter's error.
      for (let start = 0; start < entries.length; start += RECORDS_A_PIECE) {
        const records: ParsedRecord[] = [];
        for (let i = start; i < Math.min(entries.length, start + RECORDS_A_PIECE); i++) {
          const record = read(entries[i] as Buffer, lines[i] as number);
          if (record !== undefined) records.push(record);
        }
        yield records;
      }
      [entries, lines] = [[], []];
    }
  }
  try {
    for await (const chunk of chunksOf(file.content, CHUNK_BYTES)) yield* take(() => input.push(chunk));
    yield* take(() => input.end());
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
  pass: Pass = {},
): AsyncGenerator<readonly ParsedRecord[], void> {
  if (file !== undefined) yield* recordsOfFile(file, name, pass);
  for (let start = 0; start < records.length; start += RECORDS_A_PIECE) {
    // Yield to the event loop, so that an in-process broker stays responsive.
    if (start > 0) await sleep(systemClock, 0);
    yield records.slice(start, start + RECORDS_A_PIECE);
  }
}
