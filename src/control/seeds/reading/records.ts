/** Reads the records of a seed: those in its text, and those in a file of JSON lines. */

import { messageOf } from '../../../base/errors.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { parseDuration } from '../../../base/text/durations.ts';
import { parseMoment } from '../../../base/text/moments.ts';
import { type RecordFromJson, recordFromJson } from '../../../client/record-json.ts';
import { shown } from '../../options.ts';
import { producerRecord, recordToWrite } from '../../records/fields.ts';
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
  if (/^\d+$/.test(text)) {
    const { literal } = field;
    if (typeof literal !== 'number' || !Number.isSafeInteger(literal)) throw field.mustBe(TIME_FORMS);
    return { timestampMs: literal };
  }
  const past = /^(?:now ?)?-(.+)$|^(.+) ago$/.exec(text);
  const future = /^(?:(?:now ?)?\+|in )(.+)$/.exec(text);
  const durationMs = text === 'now' ? 0 : parseDuration(past?.[1] ?? past?.[2] ?? future?.[1] ?? text);
  if (durationMs !== undefined)
    return { timestampMs: undefined, relativeMs: Math.round(future === null ? -durationMs : durationMs) };
  const timestampMs = parseMoment(text, 0);
  if (timestampMs === undefined || timestampMs < 0) throw field.mustBe(TIME_FORMS);
  return { timestampMs };
}

function headerOf(header: Field): object {
  const { name, value } = header.fields(HEADER);
  return { name: header.needs('name', name).text(), value: value?.base64 ?? null };
}

/** @param needsSchema the choice of the record's topic */
export function readRecord(record: Field, needsSchema: boolean): ParsedRecord {
  if (record.kind === 'list' || record.isNull) throw record.mustBe('a text or an object with key, value and more');
  const fields = record.kind === 'map' ? record.fields(RECORD) : { value: record };
  const headers = fields.headers?.members('an object with a value for each name');
  const checked = record.as(recordToWrite, {
    key: fields.key?.content(),
    value: fields.value?.content(),
    headers: headers && new Map(Array.from(headers, ([name, value]) => [name, value.content()])),
    keyBytes: fields.keyBytes?.base64,
    valueBytes: fields.valueBytes?.base64,
    headerBytes: fields.headerBytes?.items().map(headerOf),
    partition: fields.partition?.literal,
    schema: fields.schema?.literal ?? needsSchema,
  });
  const { partition, ...content } = producerRecord(checked);
  return { ...content, partition, ...timeOf(fields.timestamp), place: record.place, isFromLine: false };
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
      let time: Time | undefined;
      const { topic: _, ...record } = recordFromJson(line.trim(), refuse, (text) => {
        time = timeOf(new Field({ kind: 'quoted', line: place.line, text }, file, 'timestamp'));
        return time.timestampMs;
      });
      return { ...record, ...time, place, needsSchema, isFromLine: true };
    } catch (error) {
      if (error instanceof KafkaError) throw error;
      throw seedError(place, `: ${messageOf(error)}`);
    }
  });
}
