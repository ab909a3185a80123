import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Connection, Node } from '../../../common/network/connection.ts';
import { isRetriable, serverError } from '../../../common/network/errors.ts';
import { SOFTWARE } from '../../../common/network/negotiation.ts';
import type { VersionBounds } from '../../../common/network/node-versions.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../common/protocol/messages/10-find-coordinator.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../common/protocol/messages/18-api-versions.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../common/protocol/schema.ts';
import type { KafkaClient } from '../../client.ts';
import { FIRST_VERSION_WITH_FEATURES } from '../../connections/api-versions-cache.ts';
import { withDeniedGroup } from '../../diagnostics/authorization-errors.ts';
import {
  CoordinatorType,
  coordinatorWaitSubject,
  FIRST_VERSION_WITH_KEY_TYPE,
  FIRST_VERSION_WITH_SEVERAL_KEYS,
} from '../../lookups.ts';
import type { OperationWait } from '../../waits.ts';

/** Base of the ids of the separate connections to coordinators, as in Java's client: far from the ids of brokers. */
const COORDINATOR_ID_BASE = 0x7fffffff;
const COORDINATOR_MOVED = new Set(['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE']);
/** The markers of the previous transaction are written within milliseconds (KAFKA-5477). */
const CONCURRENT_TRANSACTIONS_BACKOFF_MS = 20;

/**
 * Connects to the coordinator of a group or a transactional id. It uses a separate connection, because a broker handles
 * the requests of a connection one by one, and a fetch or a join may block it for a long time.
 */
export class Coordinator {
  /** The group id or the transactional id. */
  readonly key: string;
  /** Called when a connection that has carried a request closes. */
  onDisconnect: (() => void) | undefined;
  readonly #keyType: number;
  readonly #client: KafkaClient;
  /** The pending operations, which all depend on the lookup. */
  readonly #waits = new Set<OperationWait>();
  #node: Node | undefined;
  #finding: Promise<Node> | undefined;

  constructor(client: KafkaClient, key: string, keyType: number = CoordinatorType.GROUP) {
    this.#client = client;
    this.key = key;
    this.#keyType = keyType;
  }

  /** Finds the coordinator. Rejects with a permanent error, at `deadlineMs` (wall time), or when the client is closed. */
  async find(deadlineMs = Number.POSITIVE_INFINITY): Promise<Node> {
    if (this.#node !== undefined) return this.#node;
    this.#finding ??= this.#trackWait((wait) => this.#find(deadlineMs, wait)).finally(() => {
      this.#finding = undefined;
    });
    return this.#finding;
  }

  /** True when the coordinator is known. Otherwise no request can reach it. */
  get isKnown(): boolean {
    return this.#node !== undefined;
  }

  /** Makes the next request look up the coordinator again. */
  markUnknown(): void {
    this.#node = undefined;
  }

  /**
   * Sends one request without retries. The caller must check the error code of the response. Rejects with
   * NETWORK_EXCEPTION when the connection ends; the coordinator is then looked up again. `useBrokerConnection` uses the
   * broker's ordinary connection, for when a request is still waiting on the separate one.
   */
  async send<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q> | ((version: number) => InputFields<Q>),
    options: VersionBounds & { readonly timeoutMs?: number; readonly useBrokerConnection?: boolean } = {},
  ): Promise<DecodedFields<P>> {
    const connection = await this.#connect(options.useBrokerConnection === true);
    // A signal ignores a listener that it already has.
    if (this.onDisconnect !== undefined) connection.closeSignal.addEventListener('abort', this.onDisconnect);
    const timeoutMs = options.timeoutMs ?? this.#client.config.requestTimeoutMs;
    try {
      return await connection.send(request, response, body, { ...options, timeoutMs });
    } catch (error) {
      if (isRetriable(error)) this.markUnknown();
      throw error;
    }
  }

  /** The error for a code of the coordinator, with the text of Kafka's clients. */
  errorFor(errorCode: number, message?: string | null): KafkaError {
    return withDeniedGroup(serverError(errorCode, message || undefined), this.key);
  }

  /** Retries for `timeoutMs`. Rejects with the first non-retriable error, or with the last retriable one. */
  retry(timeoutMs: number, attempt: () => Promise<void>): Promise<void> {
    return this.#trackWait((wait) => this.#retry(timeoutMs, attempt, wait));
  }

  #trackWait<T>(work: (wait: OperationWait) => Promise<T>): Promise<T> {
    return this.#client.waits.track(coordinatorWaitSubject(this.#keyType, this.key), (wait) => {
      this.#waits.add(wait);
      return work(wait).finally(() => this.#waits.delete(wait));
    });
  }

  async #retry(timeoutMs: number, attempt: () => Promise<void>, wait: OperationWait): Promise<void> {
    const { clock } = this.#client.environment;
    const deadlineMs = clock.nowMs() + timeoutMs;
    for (let tries = 0; ; tries++) {
      try {
        await attempt();
        return;
      } catch (error) {
        const isMoved = error instanceof KafkaError && COORDINATOR_MOVED.has(error.errorName);
        if (isMoved) this.markUnknown();
        const isBusy = error instanceof KafkaError && error.errorName === 'CONCURRENT_TRANSACTIONS';
        const backoffMs = isBusy ? CONCURRENT_TRANSACTIONS_BACKOFF_MS : this.#client.retryBackoffMs(tries);
        if (!isMoved && !isRetriable(error)) throw error;
        wait.recordError(error);
        if (this.#client.isClosed || clock.nowMs() + backoffMs >= deadlineMs) throw error;
        await this.#client.sleep(backoffMs);
      }
    }
  }

  /** The finalized level of a feature, as the coordinator reported it when the connection was opened. */
  async featureLevel(feature: string): Promise<number> {
    const connection = await this.#connect(false);
    const { requestVersion, response } = connection.versions;
    const [version, timeoutMs] = [FIRST_VERSION_WITH_FEATURES, this.#client.config.requestTimeoutMs];
    const options = { timeoutMs, minVersion: version, maxVersion: version };
    // A broker that accepts only version 0 before SASL may accept newer ones afterwards.
    const { finalizedFeatures } =
      requestVersion >= version
        ? response
        : await connection.send(apiVersionsRequest, apiVersionsResponse, SOFTWARE, options).catch(() => response);
    return finalizedFeatures.find(({ name }) => name === feature)?.maxVersionLevel ?? 0;
  }

  async #connect(useBrokerConnection: boolean): Promise<Connection> {
    const { id, host, port, rack } = await this.find();
    const node = useBrokerConnection ? { id, host, port, rack } : { id: COORDINATOR_ID_BASE - id, host, port, rack };
    const backoffMs = this.#client.network.backoffMs(node);
    if (backoffMs > 0) await this.#client.sleep(backoffMs);
    try {
      return await this.#client.network.connect(node);
    } catch (error) {
      if (isRetriable(error)) this.markUnknown();
      throw error;
    }
  }

  async #find(deadlineMs: number, wait: OperationWait): Promise<Node> {
    const remainingMs = () => deadlineMs - this.#client.environment.clock.nowMs();
    for (let tries = 0; ; tries++) {
      try {
        this.#node = await this.#requestCoordinator(Math.min(remainingMs(), this.#client.config.defaultApiTimeoutMs));
        for (const pending of this.#waits) pending.recordProgress(this.#client.environment.clock.nowMs());
        return this.#node;
      } catch (error) {
        if (!isRetriable(error)) throw error;
        wait.recordError(error);
        if (remainingMs() <= 0) throw error;
      }
      await this.#client.sleep(this.#client.retryBackoffMs(tries));
    }
  }

  async #requestCoordinator(timeoutMs: number): Promise<Node> {
    const { key } = this;
    const keyType = this.#keyType;
    const response = await this.#client.request({
      name: 'findCoordinator',
      node: 'any',
      timeoutMs,
      request: findCoordinatorRequest,
      response: findCoordinatorResponse,
      body: (_, version) => {
        if (version >= FIRST_VERSION_WITH_SEVERAL_KEYS) return { keyType, coordinatorKeys: [key] };
        return version >= FIRST_VERSION_WITH_KEY_TYPE ? { key, keyType } : { key };
      },
    });
    const found = response.coordinators[0] ?? response;
    if (found.errorCode !== ErrorCode.NONE) throw this.errorFor(found.errorCode, found.errorMessage);
    return { id: found.nodeId, host: found.host, port: found.port, rack: null };
  }
}
