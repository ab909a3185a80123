import type { KafkaError } from '../../common/base/kafka-error.ts';
import type { Connection, Node } from '../../common/network/connection.ts';
import type { NodeAddress } from '../environment.ts';

export type SuspectedCause = 'TLS' | 'SASL' | 'certificate';

/** The state of the connection to one node. */
export interface NodeConnectionState {
  node: Node;
  connection: Connection | undefined;
  opening: Promise<Connection> | undefined;
  /** Monotonic time from which the connection that is being opened counts as slow. */
  slowFromMs?: number | undefined;
  /** Number of failures since the last success. */
  failures: number;
  /** Monotonic time before which no new attempt is made. */
  retryAtMs: number;
  /** Monotonic time since which the node has accepted connections without responding to a request. */
  unresponsiveSinceMs: number | undefined;
  lastError: KafkaError | undefined;
  /** True when the node has accepted the connection that is being opened. */
  isAccepted: boolean;
  /** The security setting that may have caused the node to disconnect. The next attempt probes it. */
  suspectedCause?: SuspectedCause | undefined;
  /** The number of attempts that were disconnected after the client presented its certificate. */
  certificateDisconnects?: number;
}

export function newConnectionState(node: Node): NodeConnectionState {
  return {
    node,
    connection: undefined,
    opening: undefined,
    failures: 0,
    retryAtMs: 0,
    unresponsiveSinceMs: undefined,
    lastError: undefined,
    isAccepted: false,
  };
}

export function isSameAddress(a: NodeAddress, b: NodeAddress): boolean {
  return a.host === b.host && a.port === b.port;
}
