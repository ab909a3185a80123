/**
 * Parses a seed (a test fixture of topics, schemas, records and group offsets), with all validation that needs no
 * broker.
 */

import { dirname, isAbsolute, join } from 'node:path';
import * as v from 'valibot';
import { runStepsAsync, StepBudget, type Steps } from '../../../../common/base/async/steps.ts';
import { systemClock } from '../../../../common/base/clock.ts';
import { messageOf } from '../../../../common/base/errors.ts';
import { INTERNAL_TOPICS, SCHEMAS_TOPIC } from '../../../../common/base/internal-topics.ts';
import { pluralize } from '../../../../common/base/text/counts.ts';
import { readConfig } from '../../../../common/configs/config-definition.ts';
import { TOPIC_TABLE } from '../../../../common/configs/topic-configs.ts';
import { normalizeConfigs } from '../../../../common/configs/topic-spec.ts';
import { integerField } from '../../fields.ts';
import { formatInput } from '../../options.ts';
import { heapLimit } from '../../records/list-limit.ts';
import { GROUP, REFERENCE, SCHEMA, SCHEMA_TYPES, SEED, TOPIC } from '../fields.ts';
import type { SeedSource } from '../source.ts';
import type { RecordsFileContent } from './chunks.ts';
import { RECORDS_FILE_HINT, readDocument, withInvisibleCharacterHint } from './document.ts';
import { SeedField, unknownNameHint } from './field.ts';
import { type ParsedSeedRecord, readRecord } from './records.ts';
import type { RecordsFile } from './records-file.ts';
import { isBareName, legacyTypeOf, schemaTypeOf } from './schema-type.ts';
import { messageAt, SeedWarnings, type SourceLocation, seedError } from './source-location.ts';

const MAX_REPLICAS = 0x7fff;
/** The minimum heap that an inline record needs during parsing. */
const RECORD_HEAP_BYTES = 900;
/**
 * The number of records, topics, schemas or groups parsed between yields to the event loop. Long records count as
 * several.
 */
const ITEMS_PER_STEP = 250;
const BYTES_PER_ITEM = 512;
const TOPIC_NAME = /^(?!\.\.?$)[a-zA-Z0-9._-]{1,249}$/;
const OFFSET_FORMATS = 'earliest, latest, or the number of records that the group has read';
const OFFSET = v.pipe(v.number(OFFSET_FORMATS), v.minValue(0, OFFSET_FORMATS), v.maxValue(0x7fffffff, OFFSET_FORMATS));

export interface ParsedTopic {
  readonly location: SourceLocation;
  readonly name: string;
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
  readonly configs: Readonly<Record<string, string>>;
  readonly message: string | undefined;
  /** `field` holds the file name as written in the seed. */
  readonly file: (RecordsFile & { readonly field: SeedField }) | undefined;
  /** The inline records. They follow those of the file. */
  readonly records: readonly ParsedSeedRecord[];
}

export interface ParsedSeedSchema {
  readonly location: SourceLocation;
  readonly subject: string;
  readonly type: string;
  /**
   * The type that release 0.3.0 inferred, if different. It is used when the subject already has the schema with that
   * type.
   */
  readonly legacyType?: string | undefined;
  readonly text: string;
  readonly references: readonly { name: string; subject: string; version: number | undefined }[];
  readonly compatibility: string | undefined;
}

interface ParsedOffset {
  readonly location: SourceLocation;
  readonly topic: string;
  /** Undefined for all partitions. */
  readonly partition: number | undefined;
  readonly offset: number | 'earliest' | 'latest';
}

export interface ParsedGroup {
  readonly location: SourceLocation;
  readonly id: string;
  readonly offsets: readonly ParsedOffset[];
}

export interface ParsedSeed {
  readonly topics: readonly ParsedTopic[];
  readonly schemas: readonly ParsedSeedSchema[];
  readonly groups: readonly ParsedGroup[];
  readonly warnings: readonly string[];
}

/** Resolves the files that a seed references. Both methods throw an Error with the cause. */
export interface SeedFileResolver {
  /** The text of a schema, with `\n` as line ends. */
  text(name: string, displayName: string): string;
  records(name: string, displayName: string): RecordsFileContent;
}

function fileOf<T>(field: SeedField, open: (name: string, displayName: string) => T): { name: string; content: T } {
  const rawName = field.name();
  const { file } = field.location;
  const name = file === undefined || isAbsolute(rawName) ? rawName : join(dirname(file), rawName);
  try {
    return { name, content: open(rawName, name) };
  } catch (error) {
    throw field.error(`: ${messageOf(error)}`);
  }
}

/** A copy of the seed with its records files resolved again. */
export function withFiles(seed: ParsedSeed, files: SeedFileResolver): ParsedSeed {
  const topics = seed.topics.map(({ file, ...topic }) => ({
    ...topic,
    file: file && { ...file, ...fileOf(file.field, files.records) },
  }));
  return { ...seed, topics };
}

function topicName(field: SeedField): string {
  const name = field.text();
  if (!TOPIC_NAME.test(name)) throw field.mismatchError("a topic's name: 1 to 249 letters, digits, dots, _ and -");
  if (INTERNAL_TOPICS.has(name) || name === SCHEMAS_TOPIC) throw field.error(`: ${name} is written by the broker`);
  return name;
}

function configOf(name: string, field: SeedField, warnings: SeedWarnings): [string, string] {
  const definition = TOPIC_TABLE.get(name);
  if (definition === undefined)
    throw field.error(`is not a topic config${unknownNameHint(name, [...TOPIC_TABLE.keys()])}`);
  const isList = definition.type === 'LIST' && field.kind === 'list';
  const text = isList ? field.items().map((item) => item.text()) : field.text('a string, a number, true or false');
  try {
    const warn = (warning: string): void => warnings.add(messageAt(field.location, `: ${warning}`));
    const { [name]: plain = '' } = normalizeConfigs({ [name]: text }, warn);
    readConfig(definition, plain);
    return [name, plain];
  } catch (error) {
    throw field.error(`: ${messageOf(error)}`);
  }
}

/** In Kafka's protocol -1 asks for the default. */
function countOf(field: SeedField | undefined, max?: number): number | undefined {
  return field === undefined || (field.kind === 'plain' && field.text() === '-1')
    ? undefined
    : field.validate(integerField('A count.', 1, max));
}

/** Inline records are all held in the heap. Too many would crash the process, which may be the broker. */
async function checkHeapLimit(topics: readonly SeedField[]): Promise<void> {
  const maxRecords = Math.floor((await heapLimit()).maxBytes / RECORD_HEAP_BYTES);
  let count = 0;
  for (const topic of topics) {
    const records = topic.kind === 'map' ? topic.members().get('records') : undefined;
    count += records?.length ?? 0;
    if (records && count > maxRecords)
      throw records.error(
        `: the heap of this process has room for ${pluralize(maxRecords, 'record')}; ${RECORDS_FILE_HINT}`,
      );
  }
}

function* readTopic(
  topic: SeedField,
  files: SeedFileResolver,
  warnings: SeedWarnings,
  budget: StepBudget,
): Steps<ParsedTopic> {
  const name = topicName(topic.kind === 'map' ? topic.require('name', topic.fields(TOPIC).name) : topic);
  const fields = topic.kind === 'map' ? topic.inTopic(name).fields(TOPIC) : {};
  const needsSchema = fields.schema?.validate(TOPIC.entries.schema) ?? false;
  const partitions = countOf(fields.partitions);
  const field = fields.recordsFile;
  const file = field && { ...fileOf(field, files.records), field, needsSchema };
  const records: ParsedSeedRecord[] = [];
  for (const item of fields.records?.eachItem('a list (recordsFile names a file)') ?? []) {
    const record = readRecord(item, needsSchema);
    if (partitions !== undefined) checkPartition(name, record, partitions);
    records.push(record);
    if (budget.shouldYield(1 + record.headers.length + (record.value?.length ?? 0) / BYTES_PER_ITEM)) yield;
  }
  return {
    ...{ location: topic.location, name, partitions, file, records },
    replicationFactor: countOf(fields.replicationFactor, MAX_REPLICAS),
    configs: Object.fromEntries(
      Array.from(fields.configs?.members() ?? [], ([config, value]) => configOf(config, value, warnings)),
    ),
    message: fields.message?.name(),
  };
}

/** Throws for a record or an offset in a partition that its topic does not have. */
export function checkPartition(
  topic: string,
  { location, partition = 0 }: Pick<ParsedSeedRecord, 'location' | 'partition'>,
  partitions: number,
): void {
  if (partition < partitions) return;
  const available = partitions === 1 ? 'only the partition 0' : `the partitions 0 to ${partitions - 1}`;
  throw seedError({ ...location, topic: undefined }, `: ${topic} has ${available}, received partition ${partition}`);
}

function guessedType(entry: SeedField, fileName: string, text: string, warnings: SeedWarnings): string {
  const type = schemaTypeOf(fileName, text);
  const subject = fileName || 'the schema';
  // Release 0.3.0 accepted these, such as `properties` next to Avro's `doc`.
  if (type === 'unclear' && legacyTypeOf(fileName, text) === 'JSON') return 'JSON';
  if (type === 'unclear') throw entry.error(`: ${subject} does not show its type; add type: AVRO or type: JSON`);
  if (type !== 'either') return type;
  warnings.add(
    messageAt(
      entry.location,
      `: ${subject} fits both Avro and JSON Schema, and is taken for Avro; add type: AVRO or type: JSON`,
    ),
  );
  return 'AVRO';
}

function readSchema(entry: SeedField, files: SeedFileResolver, warnings: SeedWarnings): ParsedSeedSchema {
  const { subject, file, schema, type, references, compatibility } = entry.fields(SCHEMA);
  if ((file === undefined) === (schema === undefined)) throw entry.error('needs either the field file or schema');
  const isInline = schema?.kind === 'map' || schema?.kind === 'list';
  const { name, content: text } = file
    ? fileOf(file, files.text)
    : { name: '', content: (isInline ? schema.json() : schema?.text()) ?? '' };
  if (schema && /^\S+\.(?:avsc|proto|json)$/.test(text)) throw schema.error('names a file; did you mean file?');
  const typeName = type?.text().toUpperCase() ?? guessedType(entry, name, text, warnings);
  if (type && !SCHEMA_TYPES.some((known) => known === typeName))
    throw type.mismatchError(`one of ${SCHEMA_TYPES.join(', ')}`);
  const legacyType = type === undefined ? legacyTypeOf(name, text) : undefined;
  return {
    location: entry.location,
    ...(legacyType !== undefined && legacyType !== typeName && { legacyType }),
    subject: entry.require('subject', subject).name(),
    type: typeName,
    text: typeName === 'AVRO' && isBareName(text) ? JSON.stringify(text.trim()) : text,
    references: (references?.items() ?? []).map((reference) => {
      const fields = reference.fields(REFERENCE);
      return {
        name: reference.require('name', fields.name).name(),
        subject: reference.require('subject', fields.subject).name(),
        version: countOf(fields.version),
      };
    }),
    compatibility: compatibility?.name(),
  };
}

function readOffset(field: SeedField, topic: string, partition?: string): ParsedOffset {
  if (partition !== undefined && !/^(?:0|[1-9]\d{0,8})$/.test(partition))
    throw field.error(`: a partition is a number, received ${formatInput(partition)}`);
  const text = field.text(OFFSET_FORMATS);
  const offset = text === 'earliest' || text === 'latest' ? text : field.validate(OFFSET);
  return {
    location: field.location,
    topic,
    partition: partition === undefined ? undefined : Number(partition),
    offset,
  };
}

function readGroup(group: SeedField): ParsedGroup {
  const fields = group.fields(GROUP);
  const id = group.require('id', fields.id).name();
  const byTopic = group.require('offsets', fields.offsets).members('an object with an offset for each topic');
  const offsets = [...byTopic].flatMap(([topic, field]) =>
    field.kind === 'map'
      ? Array.from(field.members(), ([partition, offset]) => readOffset(offset, topic, partition))
      : readOffset(field, topic),
  );
  if (offsets.length === 0) throw group.error('needs at least one offset');
  return { location: group.location, id, offsets };
}

function checkUnique<T extends { readonly location: SourceLocation }>(
  items: readonly T[],
  nameOf: (item: T) => string,
): void {
  const seen = new Map<string, T>();
  for (const item of items) {
    const first = seen.get(nameOf(item));
    if (first !== undefined) throw seedError(item.location, `: ${nameOf(item)} is also ${first.location.field}`);
    seen.set(nameOf(item), item);
  }
}

/** Kafka rejects topics whose names differ only in `.` and `_`, because their metric names would collide. */
export function checkCollisions(topics: readonly ParsedTopic[], others: readonly string[] = []): void {
  const normalize = (name: string): string => name.replaceAll('.', '_');
  const seen = new Map(others.map((name) => [normalize(name), name]));
  for (const { name, location } of topics) {
    const other = seen.get(normalize(name)) ?? name;
    const problem = `: ${name} collides with the topic ${other}, because Kafka treats . and _ as the same`;
    if (other !== name) throw seedError(location, problem, 'INVALID_TOPIC_EXCEPTION');
    seen.set(normalize(name), name);
  }
}

function* readSections(
  topicFields: readonly SeedField[],
  fields: { readonly schemas?: SeedField; readonly groups?: SeedField },
  files: SeedFileResolver,
  warnings: SeedWarnings,
): Steps<ParsedSeed> {
  const budget = new StepBudget(ITEMS_PER_STEP);
  const [topics, schemas, groups]: [ParsedTopic[], ParsedSeedSchema[], ParsedGroup[]] = [[], [], []];
  for (const topic of topicFields) {
    topics.push(yield* readTopic(topic, files, warnings, budget));
    if (budget.shouldYield()) yield;
  }
  for (const field of fields.schemas?.eachItem() ?? []) {
    const schema = readSchema(field, files, warnings);
    schemas.push(schema);
    if (budget.shouldYield(1 + schema.text.length / BYTES_PER_ITEM)) yield;
  }
  for (const field of fields.groups?.eachItem() ?? []) {
    const group = readGroup(field);
    groups.push(group);
    if (budget.shouldYield(group.offsets.length)) yield;
  }
  checkUnique(topics, ({ name }) => name);
  checkUnique(groups, ({ id }) => id);
  checkCollisions(topics);
  return { topics, schemas, groups, warnings: warnings.all };
}

/** Throws KafkaError with the file, line and field. Yields to the event loop while parsing a large seed. */
export async function parseSeed({ text, name: file }: SeedSource, files: SeedFileResolver): Promise<ParsedSeed> {
  const warnings = new SeedWarnings();
  const lines = text.replaceAll(/\r\n?/g, '\n');
  try {
    const tree = await readDocument(lines, file, warnings);
    // Fields that begin with `x-` hold anchors, as in compose files.
    const fields = new SeedField(tree, { file, line: tree.line, field: '' }).fields(SEED, (name) =>
      name.startsWith('x-'),
    );
    const topicFields = fields.topics?.items() ?? [];
    await checkHeapLimit(topicFields);
    return await runStepsAsync(readSections(topicFields, fields, files, warnings), systemClock);
  } catch (error) {
    throw withInvisibleCharacterHint(error, lines);
  }
}
