import { withCause, withDeliveryOutcome } from '../../../admin/inspect/problems/cause.ts';
import { type BatchResult, Producer, type ProducerRecord } from '../../../client/producer/producer.ts';
import { withClientDefaults } from '../../../client/timeout-defaults.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { isObject, type JsonObject } from '../../../common/base/json-object.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { errorOf } from '../../../common/network/errors.ts';
import { HttpError } from '../../../http/route.ts';
import type { RecordDecoder } from '../../../schema-registry/index.ts';
import { schemaHeader, withSchemaHeader } from '../../../schema-registry/serde/wire-format.ts';
import { SchemaSourceError } from '../../../schema-registry/sources/source.ts';
import type { RecordLocation } from '../api.ts';
import type { WebUiContext } from '../context.ts';
import type { LogRecord } from './log-record.ts';

/** Short timeouts, because the user waits in a dialog. The user's client properties override them. */
const DEFAULT_TIMEOUTS: ReadonlyMap<string, string> = new Map([
  ['max.block.ms', '5000'],
  ['request.timeout.ms', '8000'],
  ['delivery.timeout.ms', '9000'],
  ['linger.ms', '0'],
]);
const TOPIC_TIMEOUT_MS = 5000;
const MAX_PARTITION = 0x7fffffff;
const MAX_SCHEMA_ID = 0x7fffffff;
const PARTS = ['key', 'value'] as const;

export interface RecordToSend {
  readonly topic: string;
  readonly record: ProducerRecord;
}

export interface RecordSources {
  /** Finds the record that unchanged contents come from. */
  findOriginal(original: JsonObject): Promise<LogRecord>;
  /** Loads the code that encodes JSON with a schema of the registry. */
  decoder(): Promise<RecordDecoder>;
}

/** Reads a `NewRecord`. Throws {@link HttpError} when a field is missing or wrong. */
export async function readNewRecord(body: JsonObject, sources: RecordSources): Promise<RecordToSend> {
  const { topic, partition = null, key = null, value = null, headers = [], original = null } = body;
  if (typeof topic !== 'string' || topic === '') throw invalidField('topic', 'the name of a topic', topic);
  if (
    partition !== null &&
    !(Number.isInteger(partition) && Number(partition) >= 0 && Number(partition) <= MAX_PARTITION)
  ) {
    throw invalidField('partition', 'a number from 0, or null', partition);
  }
  if (!Array.isArray(headers)) throw invalidField('headers', 'a list', headers);
  const source = isObject(original) ? await sources.findOriginal(original) : undefined;
  // Each context of the registry has its own ids, so an edit stays in the context of the schema that wrote the original.
  const decoderOf = async (part: 'key' | 'value'): Promise<RecordDecoder> => {
    const decoder = await sources.decoder();
    const sourceTopic = isObject(original) ? String(original['topic']) : topic;
    const found = source && (await decoder.decode(sourceTopic, part, source[part], source.headers));
    return found === undefined ? decoder : decoder.forSubject(found.subject);
  };
  const encoded = {
    key: await encodedPart('key', key, source, () => decoderOf('key')),
    value: await encodedPart('value', value, source, () => decoderOf('value')),
  };
  const record = {
    key: encoded.key ?? bytesOf('key', key, source?.key),
    value: encoded.value ?? bytesOf('value', value, source?.value),
    headers: headers.map((header: unknown, i) => {
      if (!isObject(header) || typeof header['name'] !== 'string') {
        throw invalidField(`headers[${i}]`, 'an object with a name and a value', header);
      }
      const content = header['value'] ?? null;
      const unchanged = isObject(content) ? source?.headers[Number(content['originalIndex'])]?.value : undefined;
      return { key: header['name'], value: bytesOf(`headers[${i}].value`, content, unchanged) };
    }),
    partition: partition === null ? undefined : Number(partition),
  };
  for (const part of PARTS) {
    const framed = encoded[part];
    const header = record.headers.findLast(({ key: name }) => name === schemaHeader(part))?.value;
    if (!header) continue;
    if (!framed) {
      // A plain string that replaces the original must not keep the original's schema id header.
      const isReplaced = isObject(body[part]) && body[part]['text'] !== undefined;
      const isInherited = source?.headers.some((entry) => entry.value?.equals(header));
      if (isReplaced && isInherited)
        record.headers = record.headers.filter((entry) => entry.key !== schemaHeader(part));
      continue;
    }
    // The schema id is in the header or in the payload prefix, never in both.
    const { headerValue, payload } = (await decoderOf(part)).splitHeader(framed, header);
    record[part] = payload;
    record.headers = withSchemaHeader(record.headers, part, headerValue);
  }
  return { topic, record };
}

/** Returns undefined for a content without a schema. */
async function encodedPart(
  part: 'key' | 'value',
  content: unknown,
  original: LogRecord | undefined,
  decoder: () => Promise<RecordDecoder>,
): Promise<Buffer | undefined> {
  if (!isObject(content) || content['schemaId'] === undefined) return undefined;
  const { text, schemaId, message } = content;
  if (message !== undefined && typeof message !== 'string')
    throw invalidField(`${part}.message`, 'the name of a Protobuf message', message);
  if (typeof text !== 'string') throw invalidField(`${part}.text`, 'the JSON to encode with the schema', text);
  if (!Number.isInteger(schemaId) || Number(schemaId) < 1 || Number(schemaId) > MAX_SCHEMA_ID) {
    throw invalidField(`${part}.schemaId`, 'the id of a schema', schemaId);
  }
  const header = original?.headers.findLast(({ key }) => key === schemaHeader(part))?.value;
  const bytes = original?.[part] ?? undefined;
  try {
    const example = bytes && header ? Buffer.concat([header, bytes]) : bytes;
    return await (await decoder()).encode(Number(schemaId), text, example, { message });
  } catch (error) {
    if (error instanceof KafkaError || error instanceof SchemaSourceError) throw error;
    throw new HttpError(400, `the ${part} does not fit its schema: ${messageOf(error)}`);
  }
}

function invalidField(name: string, expected: string, received: unknown): HttpError {
  return new HttpError(
    400,
    `"${name}" must be ${expected}, received ${String(JSON.stringify(received)).slice(0, 100)}`,
  );
}

function bytesOf(name: string, content: unknown, unchanged: Buffer | null | undefined): Buffer | null {
  if (content === null) return null;
  if (isObject(content)) {
    const { text, base64, isUnchanged } = content;
    // Node would silently replace a lone surrogate, and skip characters that are not base64.
    if (typeof text === 'string' && !/\p{Surrogate}/u.test(text)) return Buffer.from(text);
    if (typeof base64 === 'string' && /^[\w+/\s-]*(?:==?\s*)?$/.test(base64)) return Buffer.from(base64, 'base64');
    if (isUnchanged === true && unchanged !== undefined) return unchanged;
  }
  throw invalidField(
    name,
    'null, { "text" }, { "base64" }, or { "isUnchanged": true } with an original record',
    content,
  );
}

/** Produces one record and returns its location. Throws KafkaError when the broker rejects it. */
export function produceRecord(context: WebUiContext, toSend: RecordToSend): Promise<RecordLocation> {
  return send(context, toSend).catch(async (error: unknown) => Promise.reject(await withCause(error)));
}

async function send(context: WebUiContext, { topic, record }: RecordToSend): Promise<RecordLocation> {
  await checkTopic(context, topic, record.partition ?? 0);
  let result: BatchResult | undefined;
  const properties = withClientDefaults(DEFAULT_TIMEOUTS, context.clientProperties);
  // The id belongs to an application, which would be fenced.
  properties.delete('transactional.id');
  const producer = await Producer.create(properties, {
    environment: context.clientEnvironment,
    onBatch: (batch) => {
      result = batch;
    },
  });
  try {
    await producer.connectTopic(topic);
    producer.send(topic, record);
    await producer.flush();
  } finally {
    await producer.close(0);
  }
  return locationOf(result);
}

async function locationOf(result: BatchResult | undefined): Promise<RecordLocation> {
  if (result === undefined) throw new Error('the producer has no result');
  if (result.error !== undefined) throw await withDeliveryOutcome(result.error, result.isPossiblyPersisted);
  return { topic: result.topic, partition: result.partition, offset: result.baseOffset };
}

/** Without this check, the producer would auto-create a topic after a typo. */
async function checkTopic(context: WebUiContext, topic: string, partition: number): Promise<void> {
  const client = await context.admin();
  const { topics } = await client.fetchMetadata([topic], context.clock.nowMs() + TOPIC_TIMEOUT_MS);
  const found = topics.find(({ name }) => name === topic);
  const error = errorOf(found?.errorCode ?? 0);
  if (error !== undefined && error.errorName !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error;
  if (found === undefined || error !== undefined) throw new HttpError(404, `there is no topic "${topic}"`);
  const { length } = found.partitions;
  if (partition >= length) {
    throw new HttpError(
      400,
      `topic "${topic}" has ${pluralize(length, 'partition')}, the last one is ${length - 1}; received ${partition}`,
    );
  }
}
