/** Parses the inline records of a seed. */
import { sameName, similarName } from '../../../base/text/closest.ts';
import { characterName } from '../../../base/text/escape.ts';
import type { RecordFromJson } from '../../../client/record-json.ts';
import { meantName, shown } from '../../options.ts';
import { producerRecord, recordToWrite } from '../../records/fields.ts';
import { RECORD } from '../fields.ts';
import type { Field } from './field.ts';
import { INVISIBLE, type Place } from './place.ts';
import { type Time, timeOf } from './times.ts';

const HEADER = { entries: { name: true, value: true } };
export const UNDER_VALUE = 'put the content of a record under "value", as in {"value": {"item": "tea"}}';
const RECORD_FIELDS = Object.keys(RECORD.entries);
const FIELD_WITHOUT_SPACE = new RegExp(`^(?:${RECORD_FIELDS.join('|')}):(${INVISIBLE.source})`);

export interface ParsedRecord extends Omit<RecordFromJson, 'topic'>, Time {
  readonly place: Place;
  readonly needsSchema: boolean;
  readonly isFromLine: boolean;
}

function headerOf(header: Field): object {
  const { name, value } = header.fields(HEADER);
  return { name: header.needs('name', name).text(), value: value?.base64 ?? null };
}

/** An object with unknown fields and no `value` is most likely meant as the value. */
function checkIsRecord(record: Field): void {
  const names = [...record.members().keys()];
  const foreign = names.find((name) => !RECORD_FIELDS.includes(name));
  if (foreign === undefined || names.some((name) => meantName(name, RECORD_FIELDS)?.startsWith('value'))) return;
  const meant = sameName(foreign, RECORD_FIELDS) ?? similarName(foreign, RECORD_FIELDS);
  throw record.error(`has no field ${shown(foreign)}; ${meant ? `did you mean ${meant}? If not, ` : ''}${UNDER_VALUE}`);
}

/** @param needsSchema the topic's default for `schema` */
export function readRecord(record: Field, needsSchema: boolean): ParsedRecord {
  if (record.kind === 'list' || record.isNull) throw record.mustBe('a string or an object with key, value and more');
  const [, invisible] = (record.kind === 'plain' && FIELD_WITHOUT_SPACE.exec(record.text())) || [];
  if (invisible !== undefined)
    throw record.error(`has ${characterName(invisible)} after a colon, where YAML needs a plain space`);
  if (record.kind === 'map') checkIsRecord(record);
  const fields = record.kind === 'map' ? record.fields(RECORD) : { value: record };
  const headers = fields.headers?.members('an object with a value for each name');
  for (const [name, header] of headers ?? [])
    if (!name.isWellFormed()) throw header.error('has an unpaired surrogate in its name, which UTF-8 cannot encode');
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
