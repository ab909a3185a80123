import { systemClock } from '../base/clock.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { KafkaClient } from '../client/index.ts';
import { Producer } from '../client/producer/producer.ts';
import { clearRecords } from '../control/clear.ts';
import { type GroupExpectation, isExpected, readGroupStatus, statusText } from '../control/groups.ts';
import { type RecordToWrite, recordToProduce, type StoredRecord } from '../control/records/records.ts';
import { encodeRecords } from '../control/records/schemas.ts';
import { TopicReader } from '../control/records/topic-reader.ts';
import { type Access, clientProperties } from '../security/setup/client-settings.ts';
import { type ClearOptions, checkClear, checkOptions } from './options.ts';
import { type ClientOptions, clientOptionsOf } from './security-options.ts';

/** The time limit of a wait. */
export interface WaitOptions {
  /** The default is 4000. Test runners give a test more time, so the message can say what was missing. */
  readonly timeoutMs?: number;
}

/** Methods that a test uses to write and check records. */
export interface SuiteHelpers {
  /**
   * The address, the login and the certificate to trust, ready for a client: `new Kafka(broker.clientOptions().kafkajs)`. The
   * default user is the first one of the option `users`.
   */
  clientOptions(user?: string): ClientOptions;
  /** Writes records, each a text or `{ key, value, headers, partition, timestamp, schema }`. Resolves when they are in the topic. */
  produce(topic: string, records: readonly (string | RecordToWrite)[]): Promise<void>;
  /** Returns all present records of a topic by time; records of one partition stay in the order of their offsets. */
  records(topic: string): Promise<StoredRecord[]>;
  /**
   * Waits until a topic has at least `count` records (default 1), and returns all its records. The topic may be created later.
   */
  waitForRecords(topic: string, count?: number, options?: WaitOptions): Promise<StoredRecord[]>;
  /**
   * Waits until a consumer or share group has `members` members with partitions (default: one or more) and at most `lag` uncommitted
   * records. Without `lag` only the members count.
   */
  waitForGroup(groupId: string, expected?: GroupExpectation & WaitOptions): Promise<void>;
  /**
   * Returns a sentence for each refusal of a client: a missing permission, a wrong password, missing TLS. A wait that fails
   * names them, too. A broker returns those since `clear`; a cluster returns those that its doctor finds.
   */
  refusals(): Promise<string[]>;
  /**
   * Removes all records, and all groups without members. Topics and client connections stay; offsets are not reset. Clients
   * continue with the next new records. The schemas of the registry stay, too, unless `schemas` is true. Open
   * transactions are aborted, and their producers are fenced.
   */
  clear(options?: ClearOptions): Promise<void>;
}

/** The client id of the helpers. Injected faults do not apply to it. */
export const HELPER_CLIENT_ID = 'ottla-test-suite';
const DEFAULT_TIMEOUT_MS = 4000;
const POLL_MS = 20;
const SHOWN_RECORDS = 5;
const SHOWN_REFUSALS = 10;
const API_TIMEOUT_MS = '10000';
/** A frozen broker does not answer; then another one is asked. */
const REQUEST_TIMEOUT_MS = '2500';
/** A wait that has passed its time limit ends after this time, even when the brokers do not answer. */
const GRACE_MS = 250;
/** The broker decides how large a record may be; this is the largest request that it reads. */
const MAX_REQUEST_BYTES = 100 * 1024 * 1024;

/** A client that a call uses. */
interface Closable {
  close(): void;
}

/** The broker or the cluster that helpers work with. The functions are called for each connection. */
interface Target {
  readonly what: 'broker' | 'cluster';
  bootstrapServers(): string;
  access(): Access;
  readonly refusals: SuiteHelpers['refusals'];
  /** True when `produce` uses an idempotent producer. In a cluster a write may be repeated after its time limit. */
  isIdempotent?(): boolean;
}

/** The helpers as clients of Kafka's protocol. Its public members are properties, so they work without their object. */
export class NetworkHelpers implements SuiteHelpers {
  readonly #target: Target;
  readonly refusals: SuiteHelpers['refusals'];
  /** The clients of the calls that are not finished. */
  readonly #clients = new Set<Closable>();
  #isEnded = false;
  #lastTimestamp = 0;

  constructor(target: Target) {
    this.#target = target;
    this.refusals = target.refusals;
  }

  /** Makes all running and later calls fail, because the broker is closed. */
  readonly endCalls = (): void => {
    this.#isEnded = true;
    for (const client of this.#clients) client.close();
  };

  get #properties(): Map<string, string> {
    if (this.#isEnded) throw this.#endError();
    return new Map([
      ['bootstrap.servers', this.#target.bootstrapServers()],
      ...Object.entries(clientProperties(this.#target.access(), 'PLAIN')),
      ['client.id', HELPER_CLIENT_ID],
      ['request.timeout.ms', REQUEST_TIMEOUT_MS],
      ['default.api.timeout.ms', API_TIMEOUT_MS],
    ]);
  }

  #endError(): KafkaError {
    return new KafkaError('BROKER_NOT_AVAILABLE', `the ${this.#target.what} is closed`);
  }

  /** Runs a call that uses a client. The call fails when {@link endCalls} closes the client. */
  async #call<T>(client: Closable, run: () => Promise<T>): Promise<T> {
    this.#clients.add(client);
    try {
      if (this.#isEnded) throw this.#endError();
      return await run();
    } catch (error) {
      throw this.#isEnded ? this.#endError() : error;
    } finally {
      this.#clients.delete(client);
    }
  }

  async #withClient<T>(use: (client: KafkaClient) => Promise<T>): Promise<T> {
    const client = await KafkaClient.create('admin', this.#properties);
    try {
      return await this.#call(client, () => use(client));
    } finally {
      client.close();
    }
  }

  #withReader<T>(topic: string, use: (reader: TopicReader) => Promise<T>): Promise<T> {
    return TopicReader.using(topic, this.#properties, (reader) => this.#call(reader, () => use(reader)));
  }

  /**
   * Repeats `attempt` until it returns a result. After `timeoutMs` it throws an error with the text of `describe` and the
   * refused clients, also when an attempt gets no answer.
   */
  async #until<T>(
    client: Closable,
    timeoutMs: number,
    attempt: () => Promise<T | undefined>,
    describe: () => string,
  ): Promise<T> {
    const deadlineMs = systemClock.monotonicMs() + timeoutMs;
    const timer = systemClock.schedule(timeoutMs + GRACE_MS, () => client.close());
    const isLate = (): boolean => systemClock.monotonicMs() > deadlineMs;
    try {
      for (;;) {
        const result = await attempt();
        if (result !== undefined) return result;
        if (isLate()) break;
      }
    } catch (error) {
      if (!isLate() || this.#isEnded) throw error;
    } finally {
      timer.cancel();
    }
    const refusals = (await this.refusals().catch(() => [])).slice(-SHOWN_REFUSALS);
    const refused =
      refusals.length === 0 ? '' : [`; the ${this.#target.what} has refused clients:`, ...refusals].join('\n  ');
    throw new KafkaError('REQUEST_TIMED_OUT', describe() + refused);
  }

  // Each record gets a different timestamp, which shows the order of records from different partitions.
  #nextTimestamp(): number {
    this.#lastTimestamp = Math.max(this.#lastTimestamp + 1, systemClock.nowMs());
    return this.#lastTimestamp;
  }

  readonly clientOptions: SuiteHelpers['clientOptions'] = (user) =>
    clientOptionsOf(this.#target.bootstrapServers(), this.#target.access(), user);

  readonly produce: SuiteHelpers['produce'] = async (topic, records) => {
    if (!Array.isArray(records)) {
      throw new KafkaError('INVALID_RECORD', `produce takes a list of records, received ${JSON.stringify(records)}`);
    }
    const timed = records.map(recordToProduce).map((record) => {
      return record.timestampMs === undefined ? { ...record, timestampMs: this.#nextTimestamp() } : record;
    });
    const all = await encodeRecords(topic, timed, this.#properties);
    let failure: KafkaError | undefined;
    const settings: [string, string][] = [
      ['linger.ms', '0'],
      ['max.request.size', String(MAX_REQUEST_BYTES)],
      ['buffer.memory', String(2 * MAX_REQUEST_BYTES)],
      ['enable.idempotence', String(this.#target.isIdempotent?.() === true)],
      ['max.block.ms', String(DEFAULT_TIMEOUT_MS)],
      ['delivery.timeout.ms', API_TIMEOUT_MS],
    ];
    const producer = await Producer.create(new Map([...this.#properties, ...settings]), {
      onBatch: ({ error }) => {
        failure ??= error;
      },
    });
    const send = async (): Promise<void> => {
      const partitions = await producer.connectTopic(topic);
      for (const record of all) {
        if (record.partition !== undefined && record.partition >= partitions) {
          throw new KafkaError('INVALID_RECORD', `${topic} has ${partitions} partitions, received ${record.partition}`);
        }
        if (!producer.send(topic, record)) await producer.drained();
      }
      await producer.flush();
      if (failure !== undefined) throw failure;
    };
    await this.#call({ close: () => void producer.close(0) }, send).finally(() => producer.close());
  };

  readonly records: SuiteHelpers['records'] = async (topic, ...surplus: unknown[]) => {
    if (typeof surplus[0] === 'object') {
      const received = JSON.stringify(surplus[0]);
      throw new KafkaError(
        'INVALID_REQUEST',
        `records has no options and returns committed records, received ${received}`,
      );
    }
    return this.#withReader(topic, (reader) => reader.readAll());
  };

  readonly waitForRecords: SuiteHelpers['waitForRecords'] = async (topic, count = 1, options = {}) => {
    checkOptions('waitForRecords', options, ['timeoutMs']);
    const timeoutMs = timeoutOf(options);
    let found: string | undefined;
    let hint = '';
    const describeResult = () =>
      `${found ?? `no broker answered about ${topic}`} after ${timeoutMs} ms, expected ${count}${hint}`;
    return this.#withReader(topic, (reader) => {
      const attempt = async (): Promise<StoredRecord[] | undefined> => {
        const records = await reader.readAll().catch(noneWithoutTopic);
        if (records !== undefined && records.length >= count) return records;
        found = describe(topic, records);
        hint = reader.isHeldBack ? '; an open transaction holds back further records' : '';
        await reader.waitForMore();
        return undefined;
      };
      return this.#until(reader, timeoutMs, attempt, describeResult);
    });
  };

  readonly waitForGroup: SuiteHelpers['waitForGroup'] = async (groupId, expected = {}) => {
    checkOptions('waitForGroup', expected, ['members', 'lag', 'timeoutMs']);
    const timeoutMs = timeoutOf(expected);
    let found: string | undefined;
    const describeResult = () => `${found ?? `no broker answered about the group ${groupId}`} after ${timeoutMs} ms`;
    await this.#withClient((client) => {
      const attempt = async (): Promise<true | undefined> => {
        const status = await readGroupStatus(client, groupId, expected);
        if (isExpected(status, expected)) return true;
        found = statusText(groupId, status, expected);
        await client.sleep(POLL_MS);
        return undefined;
      };
      return this.#until(client, timeoutMs, attempt, describeResult);
    });
  };

  readonly clear: SuiteHelpers['clear'] = async (options = {}) => {
    checkClear(options);
    await this.#withClient((client) => clearRecords(client, options));
  };
}

function noneWithoutTopic(error: unknown): undefined {
  if (error instanceof KafkaError && error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined;
  throw error;
}

function describe(topic: string, records: readonly StoredRecord[] | undefined): string {
  if (records === undefined) return `there is no topic ${topic}`;
  const shown = records.slice(-SHOWN_RECORDS).map(({ value }) => JSON.stringify(value));
  const last = shown.length === 0 ? '' : `, the last ones ${shown.join(', ')},`;
  return `${topic} has ${records.length} records${last}`;
}

/** Throws KafkaError INVALID_REQUEST for a value that no wait would ever reach. Digits, as from a variable, count as a number. */
function timeoutOf({ timeoutMs = DEFAULT_TIMEOUT_MS }: { readonly timeoutMs?: number }): number {
  if (!Number.isNaN(Number(timeoutMs))) return Number(timeoutMs);
  throw new KafkaError('INVALID_REQUEST', `timeoutMs must be a number of milliseconds, received ${timeoutMs}`);
}
