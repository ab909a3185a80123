/** The API types of the Clients screen for applications and for broker-to-broker calls. `../api.ts` has the rest. */
import type { ClientSummary, WireRequest } from '../api.ts';

/** The connections of all instances of one application. applications.ts does the grouping. */
export interface ApplicationSummary {
  /** The same id as in the flow graph. */
  readonly id: string;
  readonly name: string;
  /** `broker`: the other brokers of the cluster. `page`: ottla's web UI and internal tools. */
  readonly kind: ClientSummary['kind'];
  /** The scripts or programs of its processes, as far as they are known. */
  readonly programs: readonly string[];
  /** Its connections among the `clients` of the event. */
  readonly connections: readonly {
    readonly nodeId: number;
    readonly connectionId: string;
    /** The label of the instance that has the connection: its process, else its host. */
    readonly instance: string;
  }[];
}

/**
 * GET /_/clients/CONNECTION-ID/requests?from=NUMBER. The broker decodes the requests for some seconds after each call.
 */
export interface RequestLogResponse {
  /** null: the connection is closed. */
  readonly client: ClientSummary | null;
  readonly requests: readonly WireRequest[];
  /** All requests of the connection that were too many to decode. */
  readonly skippedCount: number;
}

/** A connection's produce or fetch activity on one topic. */
export interface TopicActivity {
  readonly topic: string;
  readonly recordsPerSecond: number;
  /** Set while the rate is 0, but was measured too briefly to call the client idle. */
  readonly isRateUnknown?: true | undefined;
  /** The time since the last write or fetch. */
  readonly idleMs: number;
}

export interface TopicFetchActivity extends TopicActivity {
  readonly partitions: readonly {
    readonly partition: number;
    /** The records after the client's last fetch offset. */
    readonly lag: number;
    /** Set when `lag` may include offsets without a record, because they were not read. */
    readonly isLagEstimate?: true | undefined;
    /** How long it has fetched from the same offset despite lag. */
    readonly stalledMs: number;
    readonly idleMs: number;
  }[];
}

/** A connection as its broker sees it. */
export interface ObservedConnection {
  readonly summary: ClientSummary;
  readonly host: string;
  readonly isClosed: boolean;
  /** `key` is the same on all brokers of a machine. null when the process is not known. */
  readonly process: { readonly key: string; readonly program: string; readonly pid?: number } | null;
  /** The groups that it is a member of, or commits offsets for. */
  readonly groups: readonly string[];
  /** The group for which it has committed without being a member. A tool that resets offsets does that, too. */
  readonly committedGroup: string | null;
  readonly transactionalId: string | null;
  readonly writes: readonly TopicActivity[];
  readonly reads: readonly TopicFetchActivity[];
}

/** GET /_/connections. With `?errors`, the broker looks for errors in its responses for some seconds. */
export interface ConnectionsResponse {
  readonly connections: readonly ObservedConnection[];
}
