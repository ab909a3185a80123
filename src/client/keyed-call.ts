import { getOrInsert } from '../common/base/get-or-insert.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import type { Connection } from '../common/network/connection.ts';
import { isRetriable, isStaleMetadata, notServedByControllers } from '../common/network/errors.ts';
import { callTimeoutMessage, type KafkaClient } from './client.ts';
import type { Result, Results } from './types.ts';
import { OperationWait, type WaitSubject } from './waits.ts';

/** The id of the broker that serves each key, or the error of the search. Keys that are missing are looked up again. */
export type LookupResults = Map<string, number | KafkaError>;

/** A call for many keys that belong to different brokers, like the calls of Kafka's AdminApiDriver. */
export interface KeyedCall<K, V> {
  /** Kafka's name of the call, for example `listOffsets`. */
  readonly name: string;
  /** The API that serves the keys, and the API that finds their brokers; both are part of the text of a timeout. */
  readonly api: string;
  readonly lookupApi: string;
  readonly keys: ReadonlyMap<string, K>;
  readonly timeoutMs?: number | undefined;
  /** Gets the result of each key at once, while other keys may still wait for their broker. */
  readonly onResult?: ((id: string, result: Result<V>) => void) | undefined;
  readonly subjectOf: (key: K) => WaitSubject;
  /** The broker of a key, when an earlier response has named it. A key is looked up if that broker turns out to be wrong. */
  readonly cachedBrokerId?: ((key: K) => number | undefined) | undefined;
  /** Finds the brokers of keys. It calls `onLookupError` for each key that it omits because of an error. */
  readonly lookup: (
    keys: ReadonlyMap<string, K>,
    connection: Connection,
    timeoutMs: number,
    onLookupError: (id: string, error: KafkaError) => void,
  ) => Promise<LookupResults>;
  /** Sends a request for the keys of one broker. Keys with a retriable error are tried again; other errors are final. */
  readonly attempt: (
    connection: Connection,
    keys: ReadonlyMap<string, K>,
    timeoutMs: number,
  ) => Promise<Results<string, V>>;
}

/** Runs a keyed call. Every key gets its result or its KafkaError, in the order of `keys`. */
export async function keyedCall<K, V>(client: KafkaClient, call: KeyedCall<K, V>): Promise<Results<string, V>> {
  if (client.config.usesControllers) {
    const error = notServedByControllers();
    return new Map([...call.keys.keys()].map((id) => [id, error]));
  }
  const driver = new KeyedCallDriver(client, call);
  await driver.finish().finally(client.waits.add(() => driver.firstWait));
  return new Map([...call.keys.keys()].map((id) => [id, driver.resultOf(id)]));
}

/**
 * When a broker is unreachable for this long, its keys are looked up again: the leader or coordinator may have moved.
 */
const BROKER_CONNECT_TIMEOUT_MS = 500;
const COORDINATOR_MOVED = new Set(['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE']);

class KeyedCallDriver<K, V> {
  readonly #client: KafkaClient;
  readonly #call: KeyedCall<K, V>;
  readonly #deadline: () => number;
  readonly #results = new Map<string, { readonly result: Result<V> }>();
  readonly #brokerIds = new Map<string, number>();
  /** The last retriable error of a key. */
  readonly #lastErrors = new Map<string, unknown>();
  /** The progress of a key, its last error response, and the last failure of its connection. */
  readonly #waits = new Map<string, OperationWait>();
  /** The broker that each key was given to last. */
  readonly #lastBrokerIds = new Map<string, number>();
  readonly #startMs: number;
  #tries = 0;
  /** True when a broker could not be reached in this round. The round then does not count as a try. */
  #wasUnreachable = false;

  constructor(client: KafkaClient, call: KeyedCall<K, V>) {
    this.#client = client;
    this.#call = call;
    this.#startMs = client.environment.clock.nowMs();
    this.#deadline = client.network.throttle.deadline(call.timeoutMs ?? client.config.defaultApiTimeoutMs);
    for (const [id, key] of call.keys) {
      const brokerId = call.cachedBrokerId?.(key);
      if (brokerId !== undefined) this.#brokerIds.set(id, brokerId);
    }
  }

  resultOf(id: string): Result<V> {
    const settled = this.#results.get(id);
    if (settled === undefined) throw new RangeError(`the call ${this.#call.name} ended without a result for ${id}`);
    return settled.result;
  }

  /** What the first key without a result is waiting for, to diagnose delays. */
  get firstWait(): OperationWait | undefined {
    const [first] = this.#pending();
    return first && this.#waitOf(...first);
  }

  #waitOf(id: string, key: K): OperationWait {
    const { brokerError, connectionError, sinceMs = this.#startMs } = this.#waits.get(id) ?? {};
    const subject = { ...this.#call.subjectOf(key), node: this.#lastBrokerIds.get(id) };
    const wait = new OperationWait(subject, this.#startMs);
    wait.recordProgress(sinceMs);
    return wait.recordError(brokerError).recordError(connectionError);
  }

  readonly #recordError = (id: string, error: KafkaError): void => {
    this.#storedWait(id).recordError(error);
  };

  #storedWait(id: string): OperationWait {
    return getOrInsert(this.#waits, id, () => new OperationWait({}, this.#startMs));
  }

  async finish(): Promise<void> {
    for (;;) {
      this.#wasUnreachable = false;
      await this.#lookUpBrokers();
      await this.#sendToBrokers();
      if (this.#pending().size === 0) return;
      if (!this.#wasUnreachable) this.#tries++;
      const nowMs = this.#client.environment.clock.nowMs();
      if (nowMs >= this.#deadline() || this.#tries > this.#client.config.retries || this.#client.isClosed) {
        this.#timeOutPending(nowMs);
        return;
      }
      const backoffMs = this.#client.retryBackoffMs(Math.max(0, this.#tries - 1));
      await this.#client.sleep(Math.min(backoffMs, this.#deadline() - nowMs));
    }
  }

  #pending(): Map<string, K> {
    return new Map([...this.#call.keys].filter(([id]) => !this.#results.has(id)));
  }

  #timeLeftMs(): number {
    const remainingMs = this.#deadline() - this.#client.environment.clock.nowMs();
    return Math.max(1, Math.min(remainingMs, this.#client.config.requestTimeoutMs));
  }

  async #lookUpBrokers(): Promise<void> {
    const { name, lookupApi, lookup } = this.#call;
    const unmappedKeys = new Map([...this.#pending()].filter(([id]) => !this.#brokerIds.has(id)));
    if (unmappedKeys.size === 0) return;
    const connection = await this.#assignOrFail('any', `${name}(api=${lookupApi})`, unmappedKeys, this.#deadline());
    if (connection === undefined) return;
    try {
      const lookupResults = await lookup(unmappedKeys, connection, this.#timeLeftMs(), this.#recordError);
      for (const id of unmappedKeys.keys()) this.#lastBrokerIds.delete(id);
      for (const [id, brokerId] of lookupResults) {
        if (typeof brokerId === 'number') this.#brokerIds.set(id, brokerId);
        else this.#settle(id, brokerId);
      }
    } catch (error) {
      this.#failAll(unmappedKeys, error);
    }
  }

  async #sendToBrokers(): Promise<void> {
    const byBroker = new Map<number, Map<string, K>>();
    for (const [id, key] of this.#pending()) {
      const brokerId = this.#brokerIds.get(id);
      if (brokerId !== undefined) getOrInsert(byBroker, brokerId, () => new Map()).set(id, key);
    }
    await Promise.all([...byBroker].map(([brokerId, keys]) => this.#sendToBroker(brokerId, keys)));
  }

  async #sendToBroker(brokerId: number, keys: ReadonlyMap<string, K>): Promise<void> {
    const { name, api, attempt } = this.#call;
    const nowMs = this.#client.environment.clock.nowMs();
    for (const id of keys.keys()) {
      // A key that a response has omitted is sent again without an error.
      if (this.#lastBrokerIds.get(id) !== brokerId) this.#storedWait(id).recordProgress(nowMs);
      this.#lastBrokerIds.set(id, brokerId);
    }
    const untilMs = Math.min(this.#deadline(), nowMs + BROKER_CONNECT_TIMEOUT_MS);
    const connection = await this.#assignOrFail(brokerId, `${name}(api=${api})`, keys, untilMs);
    if (connection === undefined) return;
    try {
      for (const [id, result] of await attempt(connection, keys, this.#timeLeftMs())) {
        if (keys.has(id)) this.#settle(id, result);
      }
    } catch (error) {
      this.#failAll(keys, error);
    }
  }

  // Fails the keys when the call has timed out; otherwise their brokers are looked up again.
  async #assignOrFail(
    choice: 'any' | number,
    callName: string,
    keys: ReadonlyMap<string, K>,
    untilMs: number,
  ): Promise<Connection | undefined> {
    const [first] = keys;
    try {
      return await this.#client.assignNode(choice, untilMs, callName, undefined, first && this.#waitOf(...first));
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (untilMs < this.#deadline() && isRetriable(error)) {
        this.#wasUnreachable = true;
        for (const id of keys.keys()) {
          this.#brokerIds.delete(id);
          this.#recordError(id, error);
        }
        return undefined;
      }
      for (const id of keys.keys()) this.#finishKey(id, error);
      return undefined;
    }
  }

  #failAll(keys: ReadonlyMap<string, K>, error: unknown): void {
    if (!(error instanceof KafkaError)) throw error;
    for (const id of keys.keys()) this.#settle(id, error);
  }

  #settle(id: string, result: Result<V>): void {
    if (!(result instanceof KafkaError) || !isRetriable(result)) {
      this.#finishKey(id, result);
      return;
    }
    this.#lastErrors.set(id, result);
    this.#recordError(id, result);
    if (
      isStaleMetadata(result) ||
      COORDINATOR_MOVED.has(result.errorName) ||
      result.errorName === 'NETWORK_EXCEPTION'
    ) {
      this.#brokerIds.delete(id);
    }
  }

  #finishKey(id: string, result: Result<V>): void {
    this.#results.set(id, { result });
    this.#call.onResult?.(id, result);
  }

  #timeOutPending(nowMs: number): void {
    const { name, api, lookupApi } = this.#call;
    for (const [id, key] of this.#pending()) {
      const callName = `${name}(api=${this.#brokerIds.has(id) ? api : lookupApi})`;
      const text = callTimeoutMessage(callName, this.#deadline(), this.#tries, nowMs, nowMs);
      const error = this.#client.waits.timeout(this.#waitOf(id, key), text, this.#lastErrors.get(id));
      this.#finishKey(id, error);
    }
  }
}
