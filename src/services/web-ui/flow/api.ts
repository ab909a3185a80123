/** The API types of the Flow screen, shared by server and browser. */
import type { GroupStatus } from '../../../admin/inspect/status/kinds.ts';

export interface FlowTopic {
  readonly name: string;
  readonly partitionCount: number;
  readonly recordCount: number;
  /** Set when `recordCount` may include offsets without a record, because they were not read. */
  readonly isEstimate?: true | undefined;
  readonly recordsPerSecond: number;
  /** The partitions without a leader. */
  readonly offline: number;
  /** True for Kafka's internal topics, and for the internal topics of Streams applications. */
  readonly isInternal: boolean;
  /** The ids of the fault injection rules that target this topic. */
  readonly faults: readonly number[];
}

export interface FlowApplication {
  readonly id: string;
  readonly name: string;
  readonly groups: readonly string[];
  readonly clientIds: readonly string[];
  /** The names of the client processes. */
  readonly programs: readonly string[];
  /** The number of processes or of group members, whichever is larger; 0 when it is not running. */
  readonly instanceCount: number;
  /** True when it has an open connection, and so is on the Clients screen. */
  readonly isConnected: boolean;
  /** The ids of the faults that name its client id, user or group. */
  readonly faults: readonly number[];
}

export interface FlowEdge {
  readonly kind: 'write' | 'read';
  readonly application: string;
  readonly topic: string;
  /** null for a producer, and for a consumer without a group. */
  readonly group: string | null;
  readonly recordsPerSecond: number;
  /** Set while the rate is 0, but was measured too briefly to call the client idle. */
  readonly isRateUnknown?: true | undefined;
  /** null for a producer, and when the consumer's position is unknown. */
  readonly lag: number | null;
  /** Set when `lag` may include offsets without a record, because they were not read. */
  readonly isLagEstimate?: true | undefined;
  /** The status label that explains why the consumer makes no progress; null when it is not stuck. */
  readonly stuck: string | null;
  /** The status of its group, unless that concerns only the group's other topics. */
  readonly verdict?: Pick<GroupStatus, 'kind' | 'severity' | 'label' | 'sentence' | 'lagMs'> | undefined;
  /** The partitions of each member of its group. Set only for a topic with a few partitions. */
  readonly assignments?: readonly (readonly number[])[] | undefined;
  /** Set for a producer whose open transaction blocks a read_committed group. */
  readonly holdsReaders?: true | undefined;
  /** The ids of the faults that can hit its requests. */
  readonly faults: readonly number[];
}

/** Event `flow` of GET /_/flow/live, when something has changed, at most once a second. */
export interface FlowEvent {
  readonly topics: readonly FlowTopic[];
  readonly applications: readonly FlowApplication[];
  readonly edges: readonly FlowEdge[];
  /** The active fault injection rules, except those that only count matching requests. */
  readonly faults: readonly { readonly id: number; readonly description: string }[];
  /** The brokers that did not respond with their clients. */
  readonly silentBrokers: readonly number[];
  /** True when topics and groups could not be refreshed, and so are stale. */
  readonly isOutdated: boolean;
}
