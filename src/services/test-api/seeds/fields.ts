/** The fields of a seed (a test fixture), for openapi.json and as the parser's list of known names. */
import * as v from 'valibot';
import { arrayField, booleanField, enumField, integerField, mapField, nameField, objectOf } from '../fields.ts';
import { recordFields } from '../records/fields.ts';
import { TOPIC_FIELDS } from '../topics.ts';

export const SCHEMA_TYPES = ['AVRO', 'PROTOBUF', 'JSON'] as const;

export const RECORD = objectOf({
  ...recordFields.entries,
  timestamp: v.optional(
    v.pipe(
      v.union([v.number(), v.string()]),
      v.description('Milliseconds since the Unix epoch, a date, -2h or 8d ago.'),
    ),
  ),
});

export const TOPIC = objectOf({
  ...TOPIC_FIELDS,
  configs: v.optional(mapField("Topic configs by Kafka's names.", v.union([v.string(), v.array(v.string())]))),
  records: v.optional(arrayField('The records, in their order. A string is a value.', v.union([v.string(), RECORD]))),
  recordsFile: v.optional(nameField('A file of records in JSON, among source.files or source.uploads.')),
  schema: v.optional(booleanField('Encodes all records with the schemas of the subjects TOPIC-value and TOPIC-key.')),
  message: v.optional(nameField('The Protobuf message of the values.')),
});

export const REFERENCE = objectOf({
  name: nameField('The name by which the schema uses the other one.'),
  subject: nameField('The subject of the other schema.'),
  version: v.optional(integerField('The default is the version that the seed has registered last, or the newest.', 1)),
});

export const SCHEMA = objectOf({
  subject: nameField('The subject.'),
  file: v.optional(nameField('A file among source.files, in place of schema.')),
  schema: v.optional(v.pipe(v.unknown(), v.description('The text of the schema, or its JSON.'))),
  type: v.optional(enumField('By default the name of the file or the text decides.', SCHEMA_TYPES)),
  references: v.optional(arrayField('The schemas that this one uses.', REFERENCE)),
  compatibility: v.optional(nameField('The compatibility level of the subject.')),
});

const offset = v.union([v.number(), v.picklist(['earliest', 'latest'])]);

export const GROUP = objectOf({
  id: nameField('The id of the consumer group.'),
  offsets: v.pipe(
    v.record(v.string(), v.union([offset, v.record(v.string(), offset)])),
    v.description("By topic, and maybe by partition: the number of the seed's records that the group has read."),
  ),
});

export const SEED = objectOf({
  topics: v.optional(arrayField('The topics. A string is a name.', v.union([v.string(), TOPIC]))),
  schemas: v.optional(arrayField('The schemas, in the order of their registration.', SCHEMA)),
  groups: v.optional(arrayField('The consumer groups.', GROUP)),
});
