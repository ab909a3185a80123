import type { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { PeerConnection } from '../../../../src/common/network/peer-connection.ts';
import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  type DecodedFields,
  type Fields,
  type InputFields,
  MessageSchema,
} from '../../../../src/common/protocol/schema.ts';
import { ProcessClock } from '../simulated-clock.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { BROKER_PORT } from '../simulated-cluster.ts';

const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
const METADATA_TIMEOUT_MS = 2000;
const REQUEST_TIMEOUT_MS = 3000;
export const RETRY_MS = 200;

export interface KnownPartition {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

interface KnownTopic {
  readonly topicId: string;
  readonly partitions: ReadonlyMap<number, KnownPartition>;
}

/** Called with either the response or the error. */
export type Answer<P> = (response: P | undefined, error: KafkaError | undefined) => void;

export const NO_RESPONSE = 'no answer';

/** The name of the error in a response or in a part of it. */
export function errorOf(result: { readonly errorCode: number } | undefined): string {
  return result === undefined ? NO_RESPONSE : errorNameOf(result.errorCode);
}

/** The schema of a client that knows only one version of a request. */
export function onlyVersion<F extends Fields>(schema: MessageSchema<F>, version: number): MessageSchema<F> {
  const { name, type, apiKey, flexibleVersions } = schema;
  return new MessageSchema(name, type, apiKey, `${version}`, `${flexibleVersions.min}+`, () => schema.fields);
}

/** A client whose requests and timers are events of the simulated clock. Promises continue before the next event. */
export class SimulatedClient {
  readonly cluster: SimulatedCluster;
  readonly name: string;
  readonly clock: ProcessClock;
  readonly #connections = new Map<string, PeerConnection>();
  #topics = new Map<string, KnownTopic>();
  #isRefreshing = false;
  /** The node that left the last request for metadata unanswered. Like a real client, this one then asks another. */
  #silentNodeId: number | undefined;
  readonly #port: number;

  constructor(cluster: SimulatedCluster, name: string, port = BROKER_PORT) {
    this.#port = port;
    this.cluster = cluster;
    this.name = name;
    this.clock = new ProcessClock(cluster.clock, (error) => cluster.fail(`client ${name}`, error));
  }

  get host(): string {
    return this.name;
  }

  /**
   * Sends a request to a node. Each `lane` has its own connection, so that its requests do not wait for those of other
   * lanes.
   */
  send<Q extends Fields, P extends Fields>(
    nodeId: number,
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
    timeoutMs: number,
    answer: Answer<DecodedFields<P>>,
    lane = '',
  ): void {
    const connection = this.#connection(nodeId, lane);
    connection.send(request, response, body, timeoutMs, (result) => {
      // The connection would treat an exception as a response that cannot be read.
      try {
        answer(result.response, result.error);
      } catch (error) {
        this.cluster.fail(`client ${this.name}`, error);
      }
    });
  }

  /** Like {@link send}. Gives undefined when there is no response. */
  request<Q extends Fields, P extends Fields>(
    nodeId: number,
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
    lane = '',
    timeoutMs = REQUEST_TIMEOUT_MS,
  ): Promise<DecodedFields<P> | undefined> {
    return new Promise((resolve) => this.send(nodeId, request, response, body, timeoutMs, resolve, lane));
  }

  oneIn(count: number): boolean {
    return this.cluster.random.int(count) === 0;
  }

  pick<T>(choices: readonly [T, ...T[]]): T {
    return choices[this.cluster.random.int(choices.length)] as T;
  }

  /** Starts work in the background. An exception fails the run. */
  run(work: () => Promise<unknown>): void {
    work().catch((error: unknown) => this.cluster.fail(`client ${this.name}`, error));
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.clock.schedule(durationMs, resolve));
  }

  /** Waits after an error, and fetches new metadata. */
  backOff(): Promise<void> {
    return new Promise((resolve) => this.clock.schedule(RETRY_MS, () => this.refresh(resolve)));
  }

  #connection(nodeId: number, lane: string): PeerConnection {
    const key = `${nodeId}/${lane}`;
    const known = this.#connections.get(key);
    if (known !== undefined && !known.isClosed) return known;
    const connection = new PeerConnection({
      host: `n${nodeId}`,
      port: this.#port,
      clientId: this.name,
      connector: this.cluster.internet.connectorOf({ host: this.host, clock: this.clock }),
      clock: this.clock,
      maxResponseBytes: MAX_RESPONSE_BYTES,
    });
    this.#connections.set(key, connection);
    return connection;
  }

  /** Closes the connection of a lane. */
  disconnect(nodeId: number, lane: string): void {
    this.#connections.get(`${nodeId}/${lane}`)?.close();
  }

  disconnectAll(): void {
    for (const connection of [...this.#connections.values()]) connection.close();
  }

  anyNode(): number {
    const { brokers, random } = this.cluster;
    return brokers[random.int(brokers.length)]?.id ?? 1;
  }

  topicId(topic: string): string | undefined {
    return this.#topics.get(topic)?.topicId;
  }

  partitionCount(topic: string): number {
    return this.#topics.get(topic)?.partitions.size ?? 0;
  }

  partition(topic: string, partition: number): KnownPartition | undefined {
    const known = this.#topics.get(topic)?.partitions.get(partition);
    return known === undefined || known.leaderId < 0 ? undefined : known;
  }

  /** Fetches the cluster's topics from any node, unless such a request is in flight. */
  refresh(done: () => void = () => {}): void {
    if (this.#isRefreshing) {
      this.clock.schedule(50, done);
      return;
    }
    this.#isRefreshing = true;
    const body = { topics: null, allowAutoTopicCreation: false };
    const others = this.cluster.brokers.filter(({ id }) => id !== this.#silentNodeId);
    const nodeId = others[this.cluster.random.int(Math.max(1, others.length))]?.id ?? this.anyNode();
    this.send(
      nodeId,
      metadataRequest,
      metadataResponse,
      body,
      METADATA_TIMEOUT_MS,
      (response) => {
        this.#isRefreshing = false;
        this.#silentNodeId = response === undefined ? nodeId : undefined;
        if (response !== undefined) this.#learn(response.topics);
        done();
      },
      'metadata',
    );
  }

  #learn(topics: DecodedFields<(typeof metadataResponse)['fields']>['topics']): void {
    const learned = new Map<string, KnownTopic>();
    for (const { name, topicId, partitions } of topics) {
      if (name === null) continue;
      const before = this.#topics.get(name);
      const known = new Map<number, KnownPartition>();
      for (const { partitionIndex, leaderId, leaderEpoch } of partitions) {
        // Metadata of a node that is behind must not replace a newer leader epoch.
        const old = before?.topicId === topicId ? before.partitions.get(partitionIndex) : undefined;
        const isOlder = old !== undefined && old.leaderEpoch > leaderEpoch;
        known.set(partitionIndex, isOlder ? old : { leaderId, leaderEpoch });
      }
      learned.set(name, { topicId, partitions: known });
    }
    this.#topics = learned;
  }
}
