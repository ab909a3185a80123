/** Reads the text of a seed, and checks all that needs no broker. */
import { dirname, isAbsolute, join } from 'node:path';
import * as v from 'valibot';
import { messageOf } from '../../../base/errors.ts';
import { INTERNAL_TOPICS, SCHEMAS_TOPIC } from '../../../base/internal-topics.ts';
import { isObject, parseObject } from '../../../base/json-object.ts';
import { readConfig } from '../../../configs/config-definition.ts';
import { TOPIC_TABLE } from '../../../configs/topic-configs.ts';
import { wholeNumber } from '../../fields.ts';
import { shown } from '../../options.ts';
import { GROUP, REFERENCE, SCHEMA, SCHEMA_TYPES, SEED, TOPIC } from '../fields.ts';
import type { SeedSource } from '../memory.ts';
import { readDocument } from './document.ts';
import { Field, hintFor } from './field.ts';
import { type Place, seedError } from './place.ts';
import { type ParsedRecord, readLines, readRecord } from './records.ts';

const MAX_REPLICAS = 0x7fff;
const TOPIC_NAME = /^(?!\.\.?$)[a-zA-Z0-9._-]{1,249}$/;
const OFFSET_FORMS = 'earliest, latest, or the number of records that the group has read';
const OFFSET = v.pipe(v.number(OFFSET_FORMS), v.minValue(0, OFFSET_FORMS), v.maxValue(0x7fffffff, OFFSET_FORMS));

export interface ParsedTopic {
  readonly place: Place;
  readonly name: string;
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
  readonly configs: Readonly<Record<string, string>>;
  readonly message: string | undefined;
  readonly records: readonly ParsedRecord[];
}

export interface ParsedSchema {
  readonly place: Place;
  readonly subject: string;
  readonly type: string;
  readonly text: string;
  readonly references: readonly { name: string; subject: string; version: number | undefined }[];
  readonly compatibility: string | undefined;
}

interface ParsedOffset {
  readonly place: Place;
  readonly topic: string;
  /** Undefined for all partitions. */
  readonly partition: number | undefined;
  readonly offset: number | 'earliest' | 'latest';
}

export interface ParsedGroup {
  readonly place: Place;
  readonly id: string;
  readonly offsets: readonly ParsedOffset[];
}

export interface ParsedSeed {
  readonly topics: readonly ParsedTopic[];
  readonly schemas: readonly ParsedSchema[];
  readonly groups: readonly ParsedGroup[];
}

/** Returns the text of a file that a seed names, with `\n` as line ends. Throws an Error with the cause. */
export type FileReader = (name: string, shownName: string) => string;

function fileOf(field: Field, readFile: FileReader): { readonly name: string; readonly text: string } {
  const written = field.name();
  const { file } = field.place;
  const name = file === undefined || isAbsolute(written) ? written : join(dirname(file), written);
  try {
    return { name, text: readFile(written, name) };
  } catch (error) {
    throw field.error(`: ${messageOf(error)}`);
  }
}

function topicName(field: Field): string {
  const name = field.text();
  if (!TOPIC_NAME.test(name)) throw field.mustBe("a topic's name: 1 to 249 letters, digits, dots, _ and -");
  if (INTERNAL_TOPICS.has(name) || name === SCHEMAS_TOPIC) throw field.error(`: ${name} is written by the broker`);
  return name;
}

function configOf([name, field]: [string, Field]): [string, string] {
  const definition = TOPIC_TABLE.get(name);
  if (definition === undefined) throw field.error(`is no config of topics${hintFor(name, [...TOPIC_TABLE.keys()])}`);
  const isList = definition.type === 'LIST' && field.kind === 'list';
  const text = isList ? field.items().map((item) => item.text()) : field.text('a text, a number, true or false');
  try {
    readConfig(definition, String(text));
  } catch (error) {
    throw field.error(`: ${messageOf(error)}`);
  }
  return [name, String(text)];
}

/** In Kafka's protocol -1 asks for the default. */
function countOf(field: Field | undefined, max?: number): number | undefined {
  return field === undefined || (field.kind === 'plain' && field.text() === '-1')
    ? undefined
    : field.as(wholeNumber('A count.', 1, max));
}

function readTopic(topic: Field, readFile: FileReader): ParsedTopic {
  const fields = topic.kind === 'map' ? topic.fields(TOPIC) : { name: topic };
  const needsSchema = fields.schema?.as(TOPIC.entries.schema) ?? false;
  const name = topicName(topic.needs('name', fields.name));
  const partitions = countOf(fields.partitions);
  const file = fields.recordsFile && fileOf(fields.recordsFile, readFile);
  const inline = fields.records?.items('a list (recordsFile names a file)') ?? [];
  const records = (file ? readLines(file.text, file.name, needsSchema) : []).concat(
    inline.map((record) => readRecord(record, needsSchema)),
  );
  if (partitions !== undefined) checkPartitions(name, records, partitions);
  return {
    ...{ place: topic.place, name, partitions, records },
    replicationFactor: countOf(fields.replicationFactor, MAX_REPLICAS),
    configs: Object.fromEntries(Array.from(fields.configs?.members() ?? [], configOf)),
    message: fields.message?.name(),
  };
}

/** Throws for the first record or offset in a partition that its topic does not have. */
export function checkPartitions(
  topic: string,
  parts: readonly Pick<ParsedRecord, 'place' | 'partition'>[],
  partitions: number,
): void {
  const astray = parts.find(({ partition = 0 }) => partition >= partitions);
  if (astray === undefined) return;
  const has = partitions === 1 ? 'only the partition 0' : `the partitions 0 to ${partitions - 1}`;
  throw seedError(astray.place, `: ${topic} has ${has}, received partition ${astray.partition}`);
}

/** Avro and JSON Schema both come in `.json` files, so their content decides. */
function schemaTypeOf(fileName: string, text: string): string {
  if (/\.proto$/i.test(fileName)) return 'PROTOBUF';
  if (/\.avsc$/i.test(fileName)) return 'AVRO';
  if (!/^\s*[[{"]/.test(text)) return 'PROTOBUF';
  const json = parseObject(text) ?? {};
  const isJsonSchema =
    ['$schema', '$id', '$ref', 'oneOf', 'anyOf', 'allOf'].some((keyword) => keyword in json) ||
    ['object', 'integer', 'number'].includes(String(json['type'])) ||
    (isObject(json['properties']) && !('fields' in json));
  return isJsonSchema ? 'JSON' : 'AVRO';
}

function readSchema(entry: Field, readFile: FileReader): ParsedSchema {
  const { subject, file, schema, type, references, compatibility } = entry.fields(SCHEMA);
  if ((file === undefined) === (schema === undefined)) throw entry.error('needs either the field file or schema');
  const isInline = schema?.kind === 'map' || schema?.kind === 'list';
  const { name, text } = file ? fileOf(file, readFile) : { name: '', text: isInline ? schema.json() : schema?.text() };
  if (schema && /^\S+\.(?:avsc|proto|json)$/.test(text ?? '')) throw schema.error('names a file; did you mean file?');
  const typeName = type?.text().toUpperCase() ?? schemaTypeOf(name, text ?? '');
  if (type && !SCHEMA_TYPES.some((known) => known === typeName)) throw type.mustBe(`one of ${SCHEMA_TYPES.join(', ')}`);
  return {
    place: entry.place,
    subject: entry.needs('subject', subject).name(),
    type: typeName,
    text: text ?? '',
    references: (references?.items() ?? []).map((reference) => {
      const fields = reference.fields(REFERENCE);
      return {
        name: reference.needs('name', fields.name).name(),
        subject: reference.needs('subject', fields.subject).name(),
        version: countOf(fields.version),
      };
    }),
    compatibility: compatibility?.name(),
  };
}

function readOffset(field: Field, topic: string, partition?: string): ParsedOffset {
  if (partition !== undefined && !/^(?:0|[1-9]\d{0,8})$/.test(partition))
    throw field.error(`: a partition is a number, received ${shown(partition)}`);
  const text = field.text(OFFSET_FORMS);
  const offset = text === 'earliest' || text === 'latest' ? text : field.as(OFFSET);
  return { place: field.place, topic, partition: partition === undefined ? undefined : Number(partition), offset };
}

function readGroup(group: Field): ParsedGroup {
  const fields = group.fields(GROUP);
  const id = group.needs('id', fields.id).name();
  const byTopic = group.needs('offsets', fields.offsets).members('an object with an offset for each topic');
  const offsets = [...byTopic].flatMap(([topic, field]) =>
    field.kind === 'map'
      ? Array.from(field.members(), ([partition, offset]) => readOffset(offset, topic, partition))
      : readOffset(field, topic),
  );
  if (offsets.length === 0) throw group.error('needs at least one offset');
  return { place: group.place, id, offsets };
}

function checkUnique<T extends { readonly place: Place }>(parts: readonly T[], nameOf: (part: T) => string): void {
  const seen = new Map<string, T>();
  for (const part of parts) {
    const first = seen.get(nameOf(part));
    if (first !== undefined) throw seedError(part.place, `: ${nameOf(part)} is also ${first.place.field}`);
    seen.set(nameOf(part), part);
  }
}

/** Throws KafkaError INVALID_REQUEST with the file, the line and the field. */
export async function parseSeed(source: SeedSource, readFile: FileReader): Promise<ParsedSeed> {
  // Fields that begin with `x-` hold anchors, as in compose files.
  const fields = new Field(await readDocument(source.text, source.name), source.name).fields(SEED, (name) =>
    name.startsWith('x-'),
  );
  const topics = (fields.topics?.items() ?? []).map((topic) => readTopic(topic, readFile));
  const schemas = (fields.schemas?.items() ?? []).map((schema) => readSchema(schema, readFile));
  const groups = (fields.groups?.items() ?? []).map(readGroup);
  checkUnique(topics, ({ name }) => name);
  checkUnique(groups, ({ id }) => id);
  return { topics, schemas, groups };
}
