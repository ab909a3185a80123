/**
 * A write that timed out can still be committed, and the next registration would reuse its id, so each batch carries
 * its expected base offset. After an offset gap the whole topic is read again, because compaction may have removed
 * unseen tombstones.
 */

import { waitUntilTopicsKnown } from '../../client/admin/topics/known-topics.ts';
import { createTopics } from '../../client/admin/topics/topic-changes.ts';
import { Fetcher, type RecordCursor } from '../../client/consumer/fetcher.ts';
import { type ClientEnvironment, KafkaClient } from '../../client/index.ts';
import { FIRST_VERSION_WITH_AUTO_TOPIC_CREATION } from '../../client/metadata.ts';
import { withClientDefaults } from '../../client/timeout-defaults.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { REGISTRY_CLIENT_ID, withClientId } from '../../common/base/client-ids.ts';
import { SCHEMAS_TOPIC as TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../common/base/uuid.ts';
import type { Connection } from '../../common/network/connection.ts';
import { errorOf, isRetriable, isStaleMetadata, namedError } from '../../common/network/errors.ts';
import { produceRequest, produceResponse } from '../../common/protocol/messages/00-produce.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../common/protocol/messages/02-list-offsets.ts';
import {
  type MetadataResponse,
  metadataRequest,
  metadataResponse,
} from '../../common/protocol/messages/03-metadata.ts';
import { BatchBuilder } from '../../common/records/batch-builder.ts';
import { conditionalBaseOffset } from '../../common/records/conditional-batch.ts';
import type { SchemasRecord } from './records.ts';
import { SchemaState } from './state.ts';

export interface SchemasTopicOptions {
  /** Kafka client properties, including `bootstrap.servers`. */
  readonly properties: ReadonlyMap<string, string>;
  readonly environment: Partial<ClientEnvironment>;
  /** A recent response about the topic. With it, both clients connect to its leader at once. */
  readonly metadata?: MetadataResponse | undefined;
}

/** `rejected`: the log end offset was not the expected one, or the partition had no reachable leader. */
export type AppendOutcome = 'written' | 'rejected';

/** Brokers accept batches of 1 MB by default. Larger schemas fit when they are compressed. */
const MAX_UNCOMPRESSED_BYTES = 500_000;
/**
 * Yield to the event loop after this many bytes of records. One compressed response can hold hundreds of large schemas.
 */
const YIELD_AFTER_BYTES = 1_000_000;
const TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 500;
const METADATA_PROPAGATION_TIMEOUT_MS = 2000;
const POLL_MS = 1000;
const LATEST = -1;
const EARLIEST = -2;
const ACKS_ALL = -1;
const LAST_VERSION_WITH_TOPIC_NAMES = 12;

const TIMEOUTS: readonly [string, string][] = [
  ['request.timeout.ms', String(TIMEOUT_MS)],
  ['default.api.timeout.ms', String(TIMEOUT_MS)],
];
const FETCHER_SETTINGS: readonly [string, string][] = [
  ['auto.offset.reset', 'earliest'],
  ['allow.auto.create.topics', 'false'],
  ['fetch.max.wait.ms', '5000'],
  ['fetch.min.bytes', '1'],
];

/** The connections to the cluster. A fetch waits for new records, and requests on the same connection would wait behind it. */
interface Clients {
  readonly client: KafkaClient;
  readonly fetcher: Fetcher;
}

/**
 * Consumes and produces to the `_schemas` topic of any Kafka cluster. It is independent of the REST API: the CLI also
 * uses it to decode records, including those of Confluent's registry. Connects lazily.
 */
export class SchemasTopic {
  readonly #options: SchemasTopicOptions;
  #state = new SchemaState();
  /** The offset after the last record in the state. */
  #nextOffset = 0;
  /** False when the topic must be read from its start. */
  #canResume = false;
  /** The id of the topic that the state comes from; zero when it is not known. */
  #topicId = ZERO_UUID;
  #connecting: Promise<Clients> | undefined;
  #clients: Clients | undefined;
  /** The read in progress, and the next one, which is shared by all callers that arrive meanwhile. */
  #currentRead: Promise<boolean> = Promise.resolve(false);
  #queuedRead: Promise<boolean> | undefined;
  #isClosed = false;

  constructor(options: SchemasTopicOptions) {
    this.#options = options;
  }

  /** The state as far as the topic was read. */
  get state(): SchemaState {
    return this.#state;
  }

  /** The offset that the next record gets, if the state is complete. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  /** The id of the broker that leads the topic; undefined when it is not known. */
  get leaderId(): number | undefined {
    return this.#clients?.client.metadata.leader(TOPIC, 0)?.id;
  }

  get clusterId(): string {
    return this.#clients?.client.metadata.clusterId ?? '';
  }

  close(): void {
    this.#isClosed = true;
    this.#clients?.client.close();
    this.#clients?.fetcher.close();
  }

  /** Reads all records that were acknowledged before this call. False when the topic does not exist; then the state is empty. */
  catchUp(): Promise<boolean> {
    this.#queuedRead ??= this.#currentRead
      .catch(() => {})
      .then(() => {
        this.#queuedRead = undefined;
        this.#currentRead = this.#readToEnd();
        return this.#currentRead;
      });
    return this.#queuedRead;
  }

  async #readToEnd(): Promise<boolean> {
    const clients = await this.#connect();
    for (;;) {
      const [end, start] = await Promise.all([
        this.#offsetAt(LATEST, clients.client),
        this.#canResume ? undefined : this.#offsetAt(EARLIEST, clients.client),
      ]);
      if (end === undefined) {
        this.#state = new SchemaState();
        this.#nextOffset = 0;
        this.#canResume = false;
        return false;
      }
      if (await this.#readIncrementally(clients, end)) return true;
      this.#canResume = false;
      if (start !== undefined && (await this.#readAll(clients, start, end))) return true;
    }
  }

  /**
   * Adds the new records to the state. Returns false when the topic was replaced, or when offsets are missing: compaction has then
   * removed records that this reader never saw, and one of them may have been a deletion.
   */
  async #readIncrementally(clients: Clients, end: number): Promise<boolean> {
    if (!this.#canResume || this.#nextOffset > end || topicIdOf(clients.client) !== this.#topicId) return false;
    const isComplete = await this.#read(clients, end, (cursor) => {
      if (cursor.offset !== this.#nextOffset) return false;
      this.#state.apply(decodeRecord(cursor));
      this.#nextOffset = cursor.offset + 1;
      return true;
    });
    return isComplete && clients.fetcher.position(TOPIC, 0) === this.#nextOffset;
  }

  /** Reads the topic from its start. Others see the new state only when it is complete. False when the topic was replaced meanwhile. */
  async #readAll(clients: Clients, start: number, end: number): Promise<boolean> {
    const state = new SchemaState(start);
    this.#topicId = topicIdOf(clients.client);
    clients.fetcher.assign([{ topic: TOPIC, partition: 0, offset: start }]);
    const isComplete = await this.#read(clients, end, (cursor) => {
      state.apply(decodeRecord(cursor));
      return true;
    });
    if (!isComplete) return false;
    this.#state = state;
    this.#nextOffset = clients.fetcher.position(TOPIC, 0) ?? start;
    this.#canResume = true;
    return true;
  }

  /** Visits the records up to `end`, and maybe more. Returns false when `visit` does, or when the topic was replaced. */
  async #read({ client, fetcher }: Clients, end: number, visit: (cursor: RecordCursor) => boolean): Promise<boolean> {
    let isComplete = true;
    let bytesSinceYield = 0;
    for (let idleMs = 0; isComplete && (fetcher.position(TOPIC, 0) ?? 0) < end;) {
      const count = await fetcher.poll(POLL_MS, (cursor) => {
        isComplete = visit(cursor);
        bytesSinceYield += cursor.valueLength;
        return isComplete && bytesSinceYield < YIELD_AFTER_BYTES;
      });
      if (bytesSinceYield >= YIELD_AFTER_BYTES) {
        await client.sleep(1);
        bytesSinceYield = 0;
      }
      if (await this.#isRecreated(client, fetcher)) return false;
      idleMs = count > 0 ? 0 : idleMs + POLL_MS;
      if (idleMs < client.config.defaultApiTimeoutMs) continue;
      throw new KafkaError('REQUEST_TIMED_OUT', `${TOPIC} has records up to offset ${end}, and no more arrive`);
    }
    return isComplete && !(await this.#isRecreated(client, fetcher));
  }

  /** True when the topic was deleted and created again. The fetcher notices it first, because it asks for the topic by its id. */
  async #isRecreated(client: KafkaClient, fetcher: Fetcher): Promise<boolean> {
    const isOther = (topicId: string): boolean => topicId !== ZERO_UUID && topicId !== this.#topicId;
    if (isOther(topicIdOf(fetcher.client))) await this.refreshLeader();
    return isOther(topicIdOf(client));
  }

  /** The first offset, or the one after the last acknowledged record. Undefined when the topic does not exist. */
  async #offsetAt(timestamp: number, client: KafkaClient): Promise<number | undefined> {
    if (!(await this.#exists(client))) return undefined;
    try {
      return await this.#withLeader(client, async (connection) => {
        // The offset belongs to the topic with the id that the leader knows now.
        const [offset] = await Promise.all([
          listOffset(connection, timestamp, client.config.requestTimeoutMs),
          describeTopic(connection, client),
        ]);
        return offset;
      });
    } catch (error) {
      if (isMissingTopic(error)) return undefined;
      throw error;
    }
  }

  #connect(): Promise<Clients> {
    this.#connecting ??= this.#open().catch((error) => {
      this.#connecting = undefined;
      throw error;
    });
    return this.#connecting;
  }

  async #open(): Promise<Clients> {
    const { properties, environment, metadata } = this.#options;
    // Fetches long-poll for seconds, so configured timeouts apply only if they are longer than the defaults.
    const isTooShort = ([name, value]: [string, string]): boolean =>
      TIMEOUTS.some(([timeoutName]) => timeoutName === name) && Number(value) < TIMEOUT_MS;
    const overrides = [...properties].filter((setting) => !isTooShort(setting));
    const settings = withClientId(withClientDefaults(TIMEOUTS, overrides), REGISTRY_CLIENT_ID);
    const client = await KafkaClient.create('admin', settings, { ...environment, softwareName: REGISTRY_CLIENT_ID });
    const fetcher = await Fetcher.create(new Map([...settings, ...FETCHER_SETTINGS]), { environment });
    this.#clients = { client, fetcher };
    if (this.#isClosed) this.close();
    else if (metadata !== undefined) {
      for (const each of [client, fetcher.client]) each.updateMetadata(metadata);
      fetcher.markMetadataFresh();
      const leader = client.metadata.leader(TOPIC, 0);
      // On failure, the first fetch reconnects and handles the error.
      if (leader !== undefined) fetcher.client.network.connect(leader).catch(() => {});
    }
    return this.#clients;
  }

  async #exists(client: KafkaClient): Promise<boolean> {
    if (client.metadata.leader(TOPIC, 0) === undefined) await this.refreshLeader();
    return this.#isInMetadata(client);
  }

  #isInMetadata(client: KafkaClient): boolean {
    const error = errorOf(client.metadata.topics.get(TOPIC)?.errorCode ?? 0);
    if (isMissingTopic(error)) return false;
    if (error !== undefined && !isRetriable(error)) throw error;
    return true;
  }

  async refreshLeader(): Promise<void> {
    const { client } = await this.#connect();
    await client.fetchMetadata([TOPIC], client.environment.clock.nowMs() + client.config.defaultApiTimeoutMs);
  }

  /** Ignores a lost connection, because the next retry asks again. */
  async refreshLeaderForRetry(): Promise<void> {
    try {
      await this.refreshLeader();
    } catch (error) {
      if (this.#isClosed || !isStaleMetadata(error) || !isRetriable(error)) throw error;
    }
  }

  /**
   * The controller chooses the replicas. The other settings are explicit, because the controller may be Apache Kafka's.
   */
  async create(): Promise<void> {
    const { client } = await this.#connect();
    const configs = new Map([['cleanup.policy', 'compact']]);
    const result = (await createTopics(client, [{ name: TOPIC, numPartitions: 1, configs }])).get(TOPIC);
    if (result instanceof KafkaError && result.errorName !== 'TOPIC_ALREADY_EXISTS') throw result;
    // A node without metadata for the topic reports no schemas, so wait for it. A lagging broker must not fail the
    // write.
    await waitUntilTopicsKnown(client, [TOPIC], { timeoutMs: METADATA_PROPAGATION_TIMEOUT_MS }).catch(() => {});
    await this.refreshLeader();
  }

  /**
   * Writes records in one batch, all or none, and only if the log ends at `offset`. So they never follow a record that their writer
   * did not know, such as one whose write timed out and commits later. After a rejection that came from a change of the leader, and after
   * an error, the records may be in the log nevertheless.
   */
  async append(records: readonly SchemasRecord[], offset: number): Promise<AppendOutcome> {
    const { client } = await this.#connect();
    const batch = new BatchBuilder();
    for (const { key, value } of records) {
      batch.append(client.environment.clock.nowMs(), Buffer.from(key), value === null ? null : Buffer.from(value));
    }
    const codec = batch.sizeBytes > MAX_UNCOMPRESSED_BYTES ? 'gzip' : 'none';
    const bytes = batch.finish({ baseOffset: conditionalBaseOffset(offset), codec });
    if (this.leaderId === undefined) return 'rejected';
    let connection: Connection | undefined;
    try {
      connection = await this.#connectTo(this.leaderId, client);
      await produce(connection, bytes, client.config.requestTimeoutMs);
      return 'written';
    } catch (error) {
      if (connection === undefined && isRetriable(error)) return 'rejected';
      if (isStaleMetadata(error) || (error instanceof KafkaError && error.errorName === 'OFFSET_OUT_OF_RANGE'))
        return 'rejected';
      throw error;
    }
  }

  // The timeout is short, because an unresponsive leader will soon be replaced.
  #connectTo(brokerId: number, client: KafkaClient): Promise<Connection> {
    return client.assignNode(brokerId, client.environment.clock.nowMs() + CONNECT_TIMEOUT_MS, 'schema registry');
  }

  /** Runs `attempt` against the leader, and retries while the leader is unavailable or has changed. */
  async #withLeader<T>(client: KafkaClient, attempt: (connection: Connection) => Promise<T>): Promise<T> {
    let lastError: unknown;
    const polling = client.pollOptions(client.config.defaultApiTimeoutMs, (tries) => client.retryBackoffMs(tries));
    const done = await pollUntil(polling, async (_, tries) => {
      if (tries > 0) await this.refreshLeaderForRetry();
      if (tries > 0 && !this.#isInMetadata(client)) throw namedError('UNKNOWN_TOPIC_OR_PARTITION');
      try {
        if (this.leaderId === undefined) throw namedError('LEADER_NOT_AVAILABLE');
        return { result: await attempt(await this.#connectTo(this.leaderId, client)) };
      } catch (error) {
        if (!isRetriable(error) || client.isClosed) throw error;
        lastError = error;
        return undefined;
      }
    });
    if (done === undefined) throw lastError;
    return done.result;
  }
}

/** A `_schemas` topic for dry runs. It reads the topic once, and applies writes only in memory. */
export class DryRunSchemasTopic extends SchemasTopic {
  #initialRead: Promise<boolean> | undefined;

  override catchUp(): Promise<boolean> {
    this.#initialRead ??= super.catchUp().then(() => true);
    return this.#initialRead;
  }

  override async append(records: readonly SchemasRecord[]): Promise<AppendOutcome> {
    for (const { key, value } of records) this.state.apply({ key, value });
    return 'written';
  }
}

function isMissingTopic(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
}

function decodeRecord({ buffer, keyStart, keyLength, valueStart, valueLength }: RecordCursor): SchemasRecord {
  return {
    key: buffer.toString('utf8', keyStart, keyStart + Math.max(0, keyLength)),
    // Karapace removes keys with empty values.
    value: valueLength <= 0 ? null : buffer.toString('utf8', valueStart, valueStart + valueLength),
  };
}

function topicIdOf({ metadata }: KafkaClient): string {
  return metadata.topics.get(TOPIC)?.topicId ?? ZERO_UUID;
}

async function describeTopic(connection: Connection, client: KafkaClient): Promise<void> {
  const body = (version: number) => ({
    topics: [{ name: TOPIC }],
    ...(version >= FIRST_VERSION_WITH_AUTO_TOPIC_CREATION ? { allowAutoTopicCreation: false } : {}),
  });
  const response = await connection.send(metadataRequest, metadataResponse, body, {
    timeoutMs: client.config.requestTimeoutMs,
  });
  if (response.brokers.length > 0) client.updateMetadata(response);
}

async function listOffset(connection: Connection, timestamp: number, timeoutMs: number): Promise<number> {
  const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp }] }];
  const response = await connection.send(
    listOffsetsRequest,
    listOffsetsResponse,
    { replicaId: -1, topics },
    { timeoutMs },
  );
  const partition = response.topics[0]?.partitions[0];
  const error = partition === undefined ? namedError('UNKNOWN_SERVER_ERROR') : errorOf(partition.errorCode);
  if (partition === undefined || error !== undefined) throw error;
  return partition.offset;
}

async function produce(connection: Connection, records: Buffer, timeoutMs: number): Promise<void> {
  const partitionData = [{ index: 0, records }];
  const response = await connection.send(
    produceRequest,
    produceResponse,
    { acks: ACKS_ALL, timeoutMs, topicData: [{ name: TOPIC, partitionData }] },
    { timeoutMs: timeoutMs + POLL_MS, maxVersion: LAST_VERSION_WITH_TOPIC_NAMES },
  );
  const partition = response.responses[0]?.partitionResponses[0];
  const error =
    partition === undefined ? namedError('UNKNOWN_SERVER_ERROR') : errorOf(partition.errorCode, partition.errorMessage);
  if (error !== undefined) throw error;
}
