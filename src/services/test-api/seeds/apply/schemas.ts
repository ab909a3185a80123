/**
 * Registers the schemas of a seed, and encodes its records. Both are validated on a dry-run registry before anything is
 * written.
 */

import { defaultEnvironment } from '../../../../client/environment.ts';
import { sleep } from '../../../../common/base/clock.ts';
import { messageOf } from '../../../../common/base/errors.ts';
import { parseObject } from '../../../../common/base/json-object.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { silentLogger } from '../../../../common/base/logger.ts';
import type { SchemaRegistry, TopicEncoder } from '../../../../schema-registry/index.ts';
import type { TestApiSession } from '../../session.ts';
import type { ParsedSeedSchema, ParsedTopic } from '../parse/parse.ts';
import type { ParsedSeedRecord } from '../parse/records.ts';
import { type PassOptions, recordsOf } from '../parse/records-file.ts';
import { seedError } from '../parse/source-location.ts';

/** Yields a topic's records in chunks, encoded with their schemas. */
export type SeedRecordSource = (topic: ParsedTopic, pass: PassOptions) => AsyncIterable<readonly ParsedSeedRecord[]>;

export async function withRegistry<T>(
  session: TestApiSession,
  isDryRun: boolean,
  action: (registry: SchemaRegistry) => Promise<T>,
): Promise<T> {
  const { SchemaRegistry } = await import('../../../../schema-registry/index.ts');
  const registry = new SchemaRegistry({
    clientProperties: session.clientProperties,
    clientEnvironment: { ...defaultEnvironment, ...session.clientEnvironment },
    nodeId: undefined,
    logger: silentLogger,
    isDryRun,
  });
  return session.using(registry, () => action(registry)).finally(() => registry.close());
}

/** Returns the ids of the schemas, in the order of the seed. */
async function register(
  { clock }: TestApiSession,
  registry: SchemaRegistry,
  schemas: readonly ParsedSeedSchema[],
): Promise<number[]> {
  const versions = new Map<string, number>();
  const ids: number[] = [];
  for (const { location, subject, type, legacyType, text, references, compatibility } of schemas) {
    // A dry-run registry does no I/O, so yield to the event loop explicitly.
    if (ids.length > 0) await sleep(clock, 0);
    const send = async (method: string, path: string, body?: object) => {
      const request = { method, path, query: new URLSearchParams(), body: Buffer.from(JSON.stringify(body ?? {})) };
      const response = await registry.handle({ ...request, isForwarded: false });
      return { status: response.status, json: parseObject(response.body) ?? {} };
    };
    const sendOrThrow = async (method: string, path: string, body: object) => {
      const { status, json } = await send(method, path, body);
      if (status === 200) return json;
      const errorName = status >= 500 ? 'BROKER_NOT_AVAILABLE' : 'INVALID_REQUEST';
      throw seedError(location, `: the registry rejects the schema of ${subject}: ${json['message']}`, errorName);
    };
    const name = encodeURIComponent(subject);
    const level = compatibility && (await send('GET', `/config/${name}`)).json['compatibilityLevel'];
    if (compatibility?.toUpperCase() !== level) await sendOrThrow('PUT', `/config/${name}`, { compatibility });
    const pinned = references.map((reference) => ({
      ...reference,
      version: reference.version ?? versions.get(reference.subject) ?? -1,
    }));
    const legacyMatch = legacyType && registry.subjects.find(subject, { type: legacyType, text, references: pinned });
    const schemaType = legacyMatch && (await legacyMatch.catch(() => undefined)) ? legacyType : type;
    const body = { schema: text, references: pinned, schemaType };
    const { id, version } = await sendOrThrow('POST', `/subjects/${name}/versions`, body);
    versions.set(subject, Number(version));
    ids.push(Number(id));
  }
  return ids;
}

/** Most seeds need no registry, and then its code is not loaded. */
export function withRegistryIf<T>(
  isNeeded: boolean,
  session: TestApiSession,
  isDryRun: boolean,
  action: (registry: SchemaRegistry | undefined) => Promise<T>,
): Promise<T> {
  return isNeeded ? withRegistry(session, isDryRun, action) : action(undefined);
}

const hasSchemaRecords = ({ file, records }: ParsedTopic): boolean =>
  file?.needsSchema === true || records.some(({ needsSchema }) => needsSchema);

export function needsRegistry(schemas: readonly ParsedSeedSchema[], topics: readonly ParsedTopic[]): boolean {
  return schemas.length > 0 || topics.some(hasSchemaRecords);
}

/** @param seedSchemaId the last schema that the seed has for the values; a test may have registered a newer one */
async function encoderOf(registry: SchemaRegistry, { name, message }: ParsedTopic, seedSchemaId?: number) {
  const { TopicEncoder } = await import('../../../../schema-registry/index.ts');
  const isNewest =
    seedSchemaId === undefined || (await registry.decoder.idsOf(`${name}-value`)).at(-1) === seedSchemaId;
  const schema = isNewest ? undefined : String(seedSchemaId);
  const encoders = new Map<boolean, TopicEncoder>();
  return async (records: readonly ParsedSeedRecord[]): Promise<ParsedSeedRecord[]> => {
    const encoded: ParsedSeedRecord[] = [];
    for (const record of records) {
      try {
        const { needsSchema, isFromFile: isFromJson } = record;
        if (needsSchema && !encoders.has(isFromJson))
          encoders.set(isFromJson, await TopicEncoder.create(registry.decoder, name, { schema, message, isFromJson }));
        encoded.push((needsSchema && (await encoders.get(isFromJson)?.encode(record))) || record);
      } catch (error) {
        throw error instanceof KafkaError ? error : seedError(record.location, `: ${messageOf(error)}`);
      }
    }
    return encoded;
  };
}

/**
 * Registers the schemas of a seed, and returns a source of records encoded with their ids. A dry-run registry writes
 * nothing.
 */
export async function registerSchemas(
  session: TestApiSession,
  registry: SchemaRegistry | undefined,
  schemas: readonly ParsedSeedSchema[],
): Promise<SeedRecordSource> {
  const ids = registry === undefined ? [] : await register(session, registry, schemas);
  return async function* (topic, pass) {
    const seedSchemaId = ids[schemas.findLastIndex(({ subject }) => subject === `${topic.name}-value`)];
    const encode = registry && hasSchemaRecords(topic) ? await encoderOf(registry, topic, seedSchemaId) : undefined;
    for await (const records of recordsOf(topic, pass)) {
      session.checkOpen();
      yield encode === undefined ? records : await encode(records);
    }
  };
}
