/** Chooses the schema of a producer's keys or values by the properties of Confluent's readers. */
import { attempt, messageOf } from '../../../common/base/errors.ts';
import { parseObject } from '../../../common/base/json-object.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { referencesIn } from '../../../schema-registry/rest/request-fields.ts';
import type { KeyOrValue } from '../../../schema-registry/serde/wire-format.ts';
import { readSchemaText } from '../../../schema-registry/sources/schema-files.ts';
import { parseWithReferences } from '../../../schema-registry/subjects/check.ts';
import type { SchemaRequest } from '../../../schema-registry/subjects/subjects-client.ts';
import { InvalidSchemaError, type ParsedSchema } from '../../../schema-registry/types.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import type { ConsoleSchemaFormat } from '../console/schema-formats.ts';
import { autoRegisters, booleanProperty, type ConsoleSchemaRegistry, subjectOf } from '../console/schema-registry.ts';

export interface WriterSchema {
  readonly parsed: ParsedSchema;
  /** The schema in the properties, when a registered one replaces it. */
  readonly declared?: ParsedSchema | undefined;
  /** The named Protobuf message. */
  readonly message: string | undefined;
  /** May register the schema. */
  id(): Promise<number>;
}

function idIn(properties: Properties, name: string): number | undefined {
  const text = properties.get(name)?.trim() ?? '-1';
  if (!/^(?:-1|\d{1,10})$/.test(text)) throw usageError(`${name} must be a schema id, such as 1`);
  return text === '-1' ? undefined : Number(text);
}

/** `schema.id` takes precedence over the inline `schema`, and that over `schema.file`. */
function configuredSchema(
  part: KeyOrValue,
  { type }: ConsoleSchemaFormat,
  properties: Properties,
  cwd: string,
): SchemaRequest | number | undefined {
  const id = idIn(properties, `${part}.schema.id`);
  if (id !== undefined) return id;
  const path = properties.get(`${part}.schema.file`);
  // The shell's $(cat FILE) keeps a byte order mark.
  const text = properties.get(`${part}.schema`)?.replace(/^\uFEFF/, '') ?? (path && readSchemaText(path, cwd).text);
  if (text === undefined) return undefined;
  const references = attempt(() => referencesIn({ references: JSON.parse(properties.get(`${part}.refs`) ?? '[]') }));
  if (references === undefined)
    throw usageError(`${part}.refs must be like [{"name":"NAME","subject":"SUBJECT","version":1}]`);
  const metadata = parseObject(properties.get(`${part}.metadata`) ?? '');
  if (metadata === undefined && properties.has(`${part}.metadata`))
    throw usageError(`${part}.metadata must be a JSON object`);
  return { type, text, references, metadata };
}

export async function writerSchema(
  part: KeyOrValue,
  format: ConsoleSchemaFormat,
  properties: Properties,
  { source, subjects }: ConsoleSchemaRegistry,
  cwd: string,
): Promise<WriterSchema> {
  const topic = properties.get('topic') ?? '';
  const topicSubject = `${topic}-${part}`;
  const loadById = async (id: number, subject: string) => {
    const schema = source.getCached(id, subject) ?? (await source.find(id, subject));
    if (typeof schema !== 'object') throw new Error(`schema ${id} was not found in ${source.displayName}`);
    if (schema.type !== format.type) throw new Error(`schema ${id} is ${schema.type}, not ${format.type}`);
    return { request: schema, parsed: source.parsed(schema) };
  };
  const parse = async (request: SchemaRequest) => {
    const schema = { subject: topicSubject, schema: request.text, references: request.references };
    const parsed = await parseWithReferences(subjects, schema, format.type).catch((error: unknown) => {
      if (!(error instanceof InvalidSchemaError)) throw error;
      throw new CommandError(
        'INVALID_INPUT',
        safeLine(`the ${part} schema is not valid ${format.title}: ${messageOf(error)}`),
      );
    });
    return { request, parsed };
  };
  const configured = configuredSchema(part, format, properties, cwd);
  const userSchema =
    typeof configured === 'number' ? await loadById(configured, '') : configured && (await parse(configured));
  const message = format.type === 'PROTOBUF' ? properties.get(`${part}.schema.full.name`)?.trim() : undefined;
  const subject = subjectOf(topic, part, properties, message ?? userSchema?.parsed.recordName);
  const registers = userSchema !== undefined && autoRegisters(properties);
  const fixedId = idIn(properties, 'use.schema.id');
  if (!registers && (fixedId !== undefined || booleanProperty(properties, 'use.latest.version'))) {
    const id = fixedId ?? (await source.idsOf(subject)).at(-1);
    if (id === undefined) throw new Error(`there is no subject ${subject}`);
    return {
      parsed: (await loadById(id, subject)).parsed,
      declared: userSchema?.parsed,
      message: message ?? userSchema?.parsed.recordName,
      id: async () => id,
    };
  }
  if (userSchema === undefined) {
    const alternative =
      part === 'key'
        ? 'key.serializer=org.apache.kafka.common.serialization.StringSerializer'
        : 'use.latest.version=true';
    throw usageError(
      `the ${part} schema is missing`,
      `Add --property with ${part}.schema, ${part}.schema.file, ${part}.schema.id or ${alternative}`,
    );
  }
  const request = { ...userSchema.request, normalize: booleanProperty(properties, 'normalize.schemas') };
  const id = async (): Promise<number> => {
    const found = await (registers ? subjects.register(subject, request) : subjects.find(subject, request));
    if (found === undefined) throw new Error(`it is no version of ${subject}, and auto.register.schemas is false`);
    return found.id;
  };
  return { parsed: userSchema.parsed, message, id };
}
