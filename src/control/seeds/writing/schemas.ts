/** Registers the schemas of a seed, and encodes its records. Both are tried on a draft of the registry before anything is written. */

import { messageOf } from '../../../base/errors.ts';
import { parseObject } from '../../../base/json-object.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { silentLogger } from '../../../base/logger.ts';
import { defaultEnvironment } from '../../../client/environment.ts';
import type { SchemaRegistry, TopicEncoder } from '../../../registry/index.ts';
import type { Session } from '../../session.ts';
import type { ParsedSchema, ParsedTopic } from '../reading/parse.ts';
import { seedError } from '../reading/place.ts';
import type { ParsedRecord } from '../reading/records.ts';

/** The ids of registered schemas, in the order of the seed. */
export type SchemaIds = readonly number[];

export async function withRegistry<T>(
  session: Session,
  isDraft: boolean,
  work: (registry: SchemaRegistry) => Promise<T>,
): Promise<T> {
  const { SchemaRegistry } = await import('../../../registry/index.ts');
  const registry = new SchemaRegistry({
    clientProperties: session.clientProperties,
    clientEnvironment: { ...defaultEnvironment, ...session.clientEnvironment },
    nodeId: undefined,
    logger: silentLogger,
    isDraft,
  });
  return session.using(registry, () => work(registry)).finally(() => registry.close());
}

async function register(registry: SchemaRegistry, schemas: readonly ParsedSchema[]): Promise<SchemaIds> {
  const versions = new Map<string, unknown>();
  const ids: number[] = [];
  for (const { place, subject, type, text, references, compatibility } of schemas) {
    const send = async (method: string, path: string, body?: object) => {
      const request = { method, path, query: new URLSearchParams(), body: Buffer.from(JSON.stringify(body ?? {})) };
      const response = await registry.handle({ ...request, isForwarded: false });
      return { status: response.status, answer: parseObject(response.body) ?? {} };
    };
    const change = async (method: string, path: string, body: object) => {
      const { status, answer } = await send(method, path, body);
      if (status === 200) return answer;
      const errorName = status >= 500 ? 'BROKER_NOT_AVAILABLE' : 'INVALID_REQUEST';
      throw seedError(place, `: the registry refuses the schema of ${subject}: ${answer['message']}`, errorName);
    };
    const name = encodeURIComponent(subject);
    const level = compatibility && (await send('GET', `/config/${name}`)).answer['compatibilityLevel'];
    if (compatibility?.toUpperCase() !== level) await change('PUT', `/config/${name}`, { compatibility });
    const { id, version } = await change('POST', `/subjects/${name}/versions`, {
      schemaType: type,
      schema: text,
      references: references.map((used) => ({ ...used, version: used.version ?? versions.get(used.subject) ?? -1 })),
    });
    versions.set(subject, version);
    ids.push(Number(id));
  }
  return ids;
}

export async function registerSchemas(session: Session, schemas: readonly ParsedSchema[]): Promise<SchemaIds> {
  return schemas.length === 0 ? [] : withRegistry(session, false, (registry) => register(registry, schemas));
}

/** @param ownId the last schema that the seed has for the values; a test may have registered a newer one */
async function encodeTopic(registry: SchemaRegistry, topic: ParsedTopic, ownId?: number): Promise<ParsedTopic> {
  const { TopicEncoder } = await import('../../../registry/index.ts');
  const { name, message } = topic;
  const isNewest = ownId === undefined || (await registry.decoder.idsOf(`${name}-value`)).at(-1) === ownId;
  const schema = isNewest ? undefined : String(ownId);
  const encoders = new Map<boolean, TopicEncoder>();
  const records: ParsedRecord[] = [];
  for (const record of topic.records) {
    try {
      const { needsSchema, isFromLine: isFromJson } = record;
      if (needsSchema && !encoders.has(isFromJson))
        encoders.set(isFromJson, await TopicEncoder.create(registry.decoder, name, { schema, message, isFromJson }));
      records.push((needsSchema && (await encoders.get(isFromJson)?.encode(record))) || record);
    } catch (error) {
      throw error instanceof KafkaError ? error : seedError(record.place, `: ${messageOf(error)}`);
    }
  }
  return { ...topic, records };
}

/** Returns the ids that the schemas would get, and the topics with their records encoded for these ids. Writes nothing. */
export async function trySchemas(
  session: Session,
  schemas: readonly ParsedSchema[],
  topics: readonly ParsedTopic[],
): Promise<{ readonly ids: SchemaIds; readonly topics: readonly ParsedTopic[] }> {
  const hasEncoded = ({ records }: ParsedTopic): boolean => records.some(({ needsSchema }) => needsSchema);
  if (schemas.length === 0 && !topics.some(hasEncoded)) return { ids: [], topics };
  return withRegistry(session, true, async (registry) => {
    const ids = await register(registry, schemas);
    const encoded: ParsedTopic[] = [];
    for (const topic of topics) {
      const ownId = ids[schemas.findLastIndex(({ subject }) => subject === `${topic.name}-value`)];
      encoded.push(hasEncoded(topic) ? await encodeTopic(registry, topic, ownId) : topic);
    }
    return { ids, topics: encoded };
  });
}
