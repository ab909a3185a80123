import type { Duplex } from 'node:stream';
import type { BufferPool } from '../common/base/buffer-pool.ts';
import { type Clock, systemClock } from '../common/base/clock.ts';
import type { KafkaError } from '../common/base/kafka-error.ts';
import { type Logger, silentLogger } from '../common/base/logger.ts';
import { type Random, systemRandom } from '../common/base/random.ts';
import type { Connector } from '../common/network/connector.ts';
import type { NodeConnectOptions } from '../common/network/node-network.ts';
import type { KafkaClient } from './client.ts';
import type { ClientKind } from './client-config.ts';
import type { ClusterGuard } from './connections/cluster-guard.ts';

/** An event of a client's connection to a node. */
export interface ConnectionEvent {
  readonly host: string;
  readonly port: number;
  readonly isTls: boolean;
  /** True for an address from the client's settings, false for an advertised one. */
  readonly isBootstrap: boolean;
  /** An attempt has started; the node has accepted the connection; it responds to requests; the attempt has failed. */
  readonly state: 'connecting' | 'accepted' | 'serving' | 'failed';
  readonly error?: KafkaError | undefined;
  /** The time that an attempt may take, with `connecting`. */
  readonly setupTimeoutMs?: number;
  /** True when the node completed the handshake like a broker, and failed afterwards. */
  readonly isBroker?: boolean;
}

/** A request of a client with its decoded response. */
export interface ClientExchange {
  readonly client: KafkaClient;
  readonly apiName: string;
  readonly request: object;
  readonly response: object;
}

/** The subject of a log line, for loggers that treat some lines differently. */
export type LogEvent =
  | 'unresolved-host'
  | 'connection-failed'
  | 'invalid-topics'
  | 'topic-errors'
  | 'unknown-topics'
  | 'unknown-partition'
  | 'topics-denied'
  | 'partition-denied'
  | 'denied';

/** Receives the log lines of Kafka's clients. It may also receive connection events, to format its own messages. */
export interface ClientLogger extends Logger {
  warn(message: string, event?: LogEvent): void;
  error(message: string, cause?: unknown, event?: LogEvent): void;
  readonly onConnectionEvent?: (event: ConnectionEvent) => void;
  /** Called for every response, to explain the authorization failures in it. */
  readonly onResponse?: (exchange: ClientExchange) => void;
  /** Called when the client was closed. No more events follow. */
  readonly closed?: () => void;
}

/** The number of a cluster's controllers, and of those that are available. */
export interface ControllerCount {
  readonly all: number;
  readonly present: number;
}

/** The dependencies of a client: time, random numbers and the logger. */
export interface ClientEnvironment {
  /** Replaces `ottla` as the software name in ApiVersions. */
  readonly softwareName?: string;
  readonly clock: Clock;
  readonly random: Random;
  /** Receives the log lines of Kafka's clients, without time and level. */
  readonly logger: ClientLogger;
  /**
   * True for the client of one of Kafka's tools. Its timeouts have the messages of Kafka's clients, which name no
   * cause.
   */
  readonly usesKafkaMessages?: boolean;
  /** Pins the cluster id across clients. By default the client's own first response pins it. */
  readonly guard?: ClusterGuard | undefined;
  /** Called for each new client, so that its pending calls can be monitored. */
  readonly onClient?: ((client: KafkaClient) => void) | undefined;
  /** Counts the processes of a cluster's controllers; undefined when they do not run on this machine. */
  readonly localControllers?: (clusterId: string | null) => Promise<ControllerCount | undefined>;
  /** Called for each write that a read-only client rejects, before the caller gets the error. */
  readonly onReadOnlyViolation?: (error: KafkaError) => void;
  /** Called with the settings of each new client. */
  readonly onSettings?: ((properties: ReadonlyMap<string, string>, kind: ClientKind) => void) | undefined;
  /** The value of KAFKA_OPTS. Its JAAS file counts when a client has no `sasl.jaas.config`. */
  readonly javaOptions?: string | undefined;
  /** Returns another address for a node, when this process knows a better one than the node advertises. */
  readonly addressOf?: (node: NodeAddress) => NodeAddress;
  /** Replaces TCP and the lookup of host names, for a simulated network. */
  readonly connector?: Connector;
  /** True when the client's connections must not keep the process running. */
  readonly isInBackground?: boolean | undefined;
  /** True when a connection receives all responses in the same memory. Their bytes are then only valid in a request's callback. */
  readonly reusesMemory?: boolean;
  /**
   * The pool of response buffers. A fetcher releases each after delivery, so record bytes are only valid while they are
   * visited.
   */
  readonly pool?: BufferPool;
  /** Set when the client is embedded in a broker. It then needs no security settings of its own. */
  readonly host?: HostBroker;
}

/** The broker in whose process a client runs. */
interface HostBroker {
  readonly nodeId: number;
  /** Connects to this broker, which also stands for the bootstrap address. */
  connect(): Duplex;
  /** The security settings of this broker's inter-broker connections. */
  readonly connectOptions: NodeConnectOptions;
}

export interface NodeAddress {
  readonly host: string;
  readonly port: number;
}

export const defaultEnvironment: ClientEnvironment = {
  clock: systemClock,
  random: systemRandom,
  logger: silentLogger,
  javaOptions: process.env['KAFKA_OPTS'],
};
