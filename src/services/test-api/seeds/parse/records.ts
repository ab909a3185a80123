/** Parses the inline records of a seed (a test fixture). */

import type { RecordFromJson } from '../../../../client/record-json.ts';
import { resolveAlias, similarName } from '../../../../common/base/text/closest.ts';
import { characterName } from '../../../../common/base/text/escape.ts';
import { formatInput, suggestName } from '../../options.ts';
import { producerRecord, recordToWrite } from '../../records/fields.ts';
import { RECORD } from '../fields.ts';
import type { SeedField } from './field.ts';
import { INVISIBLE_CHARACTER, type SourceLocation } from './source-location.ts';
import { parseSeedTimestamp, type SeedTimestamp } from './times.ts';

const HEADER = { entries: { name: true, value: true } };
export const VALUE_FIELD_HINT = 'put the content of a record under "value", as in {"value": {"item": "tea"}}';
const RECORD_FIELDS = Object.keys(RECORD.entries);
const FIELD_WITHOUT_SPACE = new RegExp(`^(?:${RECORD_FIELDS.join('|')}):(${INVISIBLE_CHARACTER.source})`);

export interface ParsedSeedRecord extends Omit<RecordFromJson, 'topic'>, SeedTimestamp {
  readonly location: SourceLocation;
  readonly needsSchema: boolean;
  readonly isFromFile: boolean;
}

function headerOf(header: SeedField): object {
  const { name, value } = header.fields(HEADER);
  return { name: header.require('name', name).text(), value: value?.base64 ?? null };
}

/** An object with unknown fields and no `value` is most likely meant as the value. */
function checkIsRecord(record: SeedField): void {
  const names = [...record.members().keys()];
  const unknownField = names.find((name) => !RECORD_FIELDS.includes(name));
  if (unknownField === undefined || names.some((name) => suggestName(name, RECORD_FIELDS)?.startsWith('value'))) return;
  const suggestion = resolveAlias(unknownField, RECORD_FIELDS) ?? similarName(unknownField, RECORD_FIELDS);
  throw record.error(
    `has no field ${formatInput(unknownField)}; ${suggestion ? `did you mean ${suggestion}? If not, ` : ''}${VALUE_FIELD_HINT}`,
  );
}

/** @param needsSchema the topic's default for `schema` */
export function readRecord(record: SeedField, needsSchema: boolean): ParsedSeedRecord {
  if (record.kind === 'list' || record.isNull)
    throw record.mismatchError('a string or an object with key, value and more');
  const [, invisible] = (record.kind === 'plain' && FIELD_WITHOUT_SPACE.exec(record.text())) || [];
  if (invisible !== undefined)
    throw record.error(`has ${characterName(invisible)} after a colon, where YAML needs a plain space`);
  if (record.kind === 'map') checkIsRecord(record);
  const fields = record.kind === 'map' ? record.fields(RECORD) : { value: record };
  const headers = fields.headers?.members('an object with a value for each name');
  for (const [name, header] of headers ?? [])
    if (!name.isWellFormed()) throw header.error('has an unpaired surrogate in its name, which UTF-8 cannot encode');
  const checked = record.validate(recordToWrite, {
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
  return {
    ...content,
    partition,
    ...parseSeedTimestamp(fields.timestamp),
    location: record.location,
    isFromFile: false,
  };
}
