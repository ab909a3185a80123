import type { KafkaError } from '../../../common/base/kafka-error.ts';
import type { KafkaPrincipal } from '../../../common/security/principal.ts';
import type { SaslServerAuthenticator } from '../../../common/security/sasl/server-authenticator.ts';
import type { RejectedSequences } from './rejected-sequences.ts';

/** The two kinds of listener (KIP-500): one for clients, one for controllers and the brokers that talk to them. */
export type ListenerType = 'broker' | 'controller';

/** The listener that received a request. */
export interface ListenerInfo {
  /** The listener's name in `listeners`: `PLAINTEXT`, `CONTROLLER`, … */
  readonly name: string;
  readonly type: ListenerType;
  readonly securityProtocol: 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';
  /** The configured host to bind to; empty = all addresses. */
  readonly boundHost: string;
}

/** A partition that a client fetches. */
interface FetchedPartition {
  readonly topicName: string | undefined;
  readonly partition: number;
  readonly fetchOffset: number;
}

/** A client's connection. */
export interface ConnectionInfo {
  /** Kafka's connection id: `localHost:localPort-remoteHost:remotePort-index`. */
  readonly id: string;
  /** The address that the client connected to. */
  readonly localAddress: string;
  readonly localPort: number;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly listener: ListenerInfo;
  /** The client's name from ApiVersions v3 or later; `unknown` before. */
  clientSoftwareName: string;
  clientSoftwareVersion: string;
  /** The client id from the first requests; empty before. */
  clientId: string;
  /** The number of valid requests. */
  requestCount: number;
  /** True after any request other than a bootstrap request, see {@link RegisteredHandler.isBootstrap}. */
  isPastBootstrap: boolean;
  /** The monotonic time of the last fetch; -1 before the first. */
  lastFetchMs: number;
  /** The existing partitions of the last fetch and its session. Empty before the first, and when there are very many. */
  fetchedPartitions: Iterable<FetchedPartition>;
  /** Undefined before the first Produce error that may be retried. */
  rejectedSequences?: RejectedSequences | undefined;
  /** The group for which the client has last committed offsets without being a member. */
  committedGroupId?: string;
  /** The group that the client last used: as a member, or by committing its offsets in a transaction. */
  groupId?: string | undefined;
  /** The member id in the last JoinGroup response. */
  memberId?: string;
  /** The id of the last transaction in which the client has written records or offsets. */
  transactionalId?: string | undefined;
  /** The time at which the client connected. */
  readonly connectedMs: number;
  /** The time at which the connection closed. */
  closedMs?: number | undefined;
  /** True when it is closed, unless the broker closed it or a fault rule hit its last request. */
  isClosedByPeer?: boolean | undefined;
  /** The {@link requestCount} at the last request that a fault rule hit. */
  lastFaultedRequest?: number;
  /** ANONYMOUS until the client authenticates with a certificate or SASL. */
  principal: KafkaPrincipal;
  /** Set when the listener requires SASL. */
  readonly saslSession?: SaslServerAuthenticator;
}

/** The connection of the client that waits for a response. */
export interface PeerChannel {
  isConnected(): boolean;
  /** Calls `run` once when the connection closes, unless the returned function was called before. */
  onClose(run: () => void): () => void;
  /** Handles no further request of the connection for some time. Missing when the peer is this node. */
  mute?(timeMs: number): void;
  /**
   * Keeps reading while a fault delays the current request. Returns how long this request was queued behind delayed
   * ones. Missing when the peer is this node.
   */
  readAhead?(): number;
  /** Closes the connection after all responses. Missing when the peer is this node. */
  closeWhenSent?(): void;
}

/** The decoded form of a response that is being sent, for the first-batch guard and the diagnostics. */
export interface ResponseDetails {
  readonly body: object;
  /** False when all its error codes are NONE. */
  readonly hasErrors: boolean;
  /** The cause of an error of the whole request. Many responses have no field for it. */
  readonly reason?: string | null;
}

/** Takes the response to one request. */
export interface ResponseSink {
  /** Sends a complete response, including its size and header. */
  send(chunks: Uint8Array[], details?: ResponseDetails): void;
  noResponse(): void;
  /** @param rejection the response or the error that the client does not get */
  disconnect(reason: string, rejection?: ResponseDetails | KafkaError): void;
  /** Called before an error response is made. True when the error is already dealt with and no response is needed. */
  interceptError?(error: unknown): boolean;
}
