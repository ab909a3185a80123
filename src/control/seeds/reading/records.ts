/** Reads the records of a seed: those in its text, and those in a file of JSON lines. */

import { messageOf } from '../../../base/errors.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { parseDuration } from '../../../base/text/durations.ts';
import { jsonMembers } from '../../../base/text/json-members.ts';
import { parseMoment } from '../../../base/text/moments.ts';
import { type RecordFromJson, type RecordHeader, recordFromJson } from '../../../client/record-json.ts';
import { shown } from '../../options.ts';
import { RECORD } from '../fields.ts';
import { Field } from './field.ts';
import { type Place, seedError } from './place.ts';

const TIME_FORMS = 'a time such as -2h, 8d ago, +5m, now, 2026-12-17T06:00Z or milliseconds since 1970';
const HEADER = { entries: { name: true, value: true } };

export interface ParsedRecord extends Omit<RecordFromJson, 'topic'> {
  readonly place: Place;
  /** The time after the seeding, in place of a timestamp. The past is negative. */
  readonly relativeMs?: number | undefined;
  readonly needsSchema: boolean;
  readonly isFromLine: boolean;
}

type Time = Pick<ParsedRecord, 'timestampMs' | 'relativeMs'>;

function timeOf(field: Field | undefined): Time {
  if (field === undefined) return { timestampMs: undefined };
  const text = field.text(TIME_FORMS).trim();
  if (/^\d+$/.test(text)) return { timestampMs: field.wholeNumber(0, Number.MAX_SAFE_INTEGER, TIME_FORMS) };
  const past = /^(?:now ?)?-(.+)$|^(.+) ago$/.exec(text);
  const future = /^(?:(?:now ?)?\+|in )(.+)$/.exec(text);
  const durationMs = text === 'now' ? 0 : parseDuration(past?.[1] ?? past?.[2] ?? future?.[1] ?? text);
  if (durationMs !== undefined)
    return { timestampMs: undefined, relativeMs: Math.round(future === null ? -durationMs : durationMs) };
  const timestampMs = parseMoment(text, 0);
  if (timestampMs === undefined || timestampMs < 0) throw field.mustBe(TIME_FORMS);
  return { timestampMs };
}

function headersOf(headers: Field | undefined, headerBytes: Field | undefined): RecordHeader[] {
  if (headers !== undefined) {
    const members = headers.members('an object with a value for each name');
    return Array.from(members, ([key, value]) => ({ key, value: value.content() }));
  }
  return (headerBytes?.items() ?? []).map((header) => {
    const { name, value } = header.fields(HEADER);
    return { key: header.needs('name', name).text(), value: value?.base64() ?? null };
  });
}

/** @param needsSchema the choice of the record's topic */
export function readRecord(record: Field, needsSchema: boolean): ParsedRecord {
  const common = { place: record.place, isFromLine: false };
  if (record.kind === 'list' || record.isNull) throw record.mustBe('a text or an object with key, value and more');
  if (record.kind !== 'map') {
    const value = record.content();
    return { ...common, key: null, value, headers: [], partition: undefined, timestampMs: undefined, needsSchema };
  }
  const { key, keyBytes, value, valueBytes, headers, headerBytes, partition, timestamp, schema } =
    record.fields(RECORD);
  if ((key && keyBytes) || (value && valueBytes) || (headers && headerBytes))
    throw record.error(
      'can have only one of key and keyBytes, of value and valueBytes, and of headers and headerBytes',
    );
  return {
    ...common,
    key: keyBytes?.base64() ?? key?.content() ?? null,
    value: valueBytes?.base64() ?? value?.content() ?? null,
    headers: headersOf(headers, headerBytes),
    partition: partition?.wholeNumber(0),
    ...timeOf(timestamp),
    needsSchema: schema?.flag() ?? needsSchema,
  };
}

/** Takes a time in words out of a line. The reader of lines knows only numbers. */
function withoutTime(line: string, { file, line: number }: Place): { readonly rest: string; readonly time?: Time } {
  if (!/"timestamp"\s*:\s*"/.test(line)) return { rest: line };
  const members = [...jsonMembers(line)];
  const written = members.find(({ name, text }) => name === 'timestamp' && text.startsWith('"'));
  if (written === undefined) return { rest: line };
  // A line that is no JSON must not become one here.
  JSON.parse(line);
  const time = timeOf(new Field({ kind: 'quoted', line: number, text: JSON.parse(written.text) }, file, 'timestamp'));
  const others = members.filter((member) => member !== written);
  return { rest: `{${others.map(({ name, text }) => `${JSON.stringify(name)}:${text}`).join()}}`, time };
}

/** Reads the lines that `ottla produce --input json` reads. The topic in a line does not count. */
export function readLines(text: string, file: string, needsSchema: boolean): ParsedRecord[] {
  const refuse = (name: string): never => {
    throw new Error(`a record has no field ${shown(name)}; it has key, value, headers, partition and timestamp`);
  };
  return text.split('\n').flatMap((line, i) => {
    if (line.trim() === '') return [];
    const place = { file, line: i + 1, field: '' };
    try {
      const { rest, time } = withoutTime(line.trim(), place);
      const { topic: _, ...record } = recordFromJson(rest, refuse);
      return { ...record, ...time, place, needsSchema, isFromLine: true };
    } catch (error) {
      if (error instanceof KafkaError) throw error;
      throw seedError(place, `: ${messageOf(error).replace(/(?<=it has no "value");.*/, '')}`);
    }
  });
}
