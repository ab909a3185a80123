/**
 * The web UI's HTTP API under `/_/`. Server and browser share these types. All numbers are safe integers. Responses are
 * JSON. Paths that end with `/live` stream server-sent events; each interface names its event. All streams also send
 * `lost` when the cluster is unreachable. Any later event means that it is reachable again; `back` means only that.
 */

import type { ExplainedDeliveries, Finding } from '../../admin/doctor/types.ts';
import type { ConsumptionCounts } from '../../admin/inspect/consumption-types.ts';
import type { ReplicaCounts } from '../../admin/inspect/replica-counter.ts';
import type { GroupStatus } from '../../admin/inspect/status/kinds.ts';
import type { ApplicationSummary } from './clients/api.ts';
import type { RecordSummary } from './records/api.ts';
import type { TopicPositions } from './topics/api.ts';

export type { Diagnosis, ExplainedDeliveries, Finding } from '../../admin/doctor/types.ts';
export type { FaultState } from '../test-api/faults/types.ts';
export type * from './records/api.ts';

export interface ErrorResponse {
  readonly error: string;
  /** Only for a change of a topic or a group. After `unknown`, the change may have been made. */
  readonly outcome?: 'refused' | 'unknown';
}

/** GET /_/hello: a {@link ServerInfo} with its released field names. */
export interface ServerInfoJson extends Omit<ServerInfo, 'isEmbedded' | 'otherWebUis'> {
  readonly isInside: boolean;
  readonly otherPages: ServerInfo['otherWebUis'];
}

export interface ServerInfo {
  /** The version of ottla. */
  readonly version: string;
  /** The name of the instance or profile; null when there is none. */
  readonly name: string | null;
  /** The address that clients use. */
  readonly bootstrapServers: string;
  readonly clusterId: string;
  /** The broker that serves the web UI; null for `ottla ui`. */
  readonly nodeId: number | null;
  /**
   * True when the web UI is embedded in a broker, which knows its clients, producers and rebalances; false for `ottla
   * ui`.
   */
  readonly isEmbedded: boolean;
  /** True when ACLs may hide topics and groups from the user of `ottla ui`. */
  readonly isLimited: boolean;
  /** The name of the read-only profile of `ottla ui`; null when the web UI can change things. */
  readonly readOnlyProfile: string | null;
  /** True when the web UI can kill, pause and isolate nodes, because `ottla cluster` started them. */
  readonly hasFaults: boolean;
  /** True when the broker accepts the calls that disturb clients or destroy data: see `--allow-control`. */
  readonly allowsControl: boolean;
  /** True when the web UI can show schemas. Only the embedded web UI can also change them. */
  readonly hasSchemas: boolean;
  /** The command that runs ottla in a terminal: `ottla`, or a path to it. */
  readonly command: string;
  /** The options with which a tool reaches the cluster: `--bootstrap-server`, and `--command-config` if it is secured. */
  readonly connectOptions: string;
  /** The web UIs of the other brokers, when ottla started them. Some state is local to each broker. */
  readonly otherWebUis: readonly { readonly nodeId: number; readonly url: string }[];
  /** Three getting-started commands, to paste into a terminal. */
  readonly firstCommands: readonly string[];
}

/** An ACL operation that an action of the web UI needs. */
export type Permission = 'Read' | 'Write' | 'Alter' | 'AlterConfigs' | 'Delete';

// ---- Groups ----

export interface GroupSummary {
  readonly groupId: string;
  /** `Classic`, `Consumer`, `Share` or `Streams`. */
  readonly type: string;
  /** The protocol of the members of a classic group, e.g. `consumer`. */
  readonly protocolType: string;
  readonly state: string;
  /** null when the group cannot be described. */
  readonly memberCount: number | null;
  /** The topics with committed offsets, and those that members read. */
  readonly topics: readonly string[];
  /** The lag in records; null when the group's position is unknown in all partitions. */
  readonly lag: number | null;
  readonly records: ConsumptionCounts;
  /** True when `lag` is only a lower bound. */
  readonly isLagPartial: boolean;
  /** Set when `lag` may include offsets without a record, because they were not read. */
  readonly isLagEstimate?: true | undefined;
  /** Records that the group commits per second. */
  readonly recordsPerSecond: number;
  /** The group's status; null for a group that consumes no records, such as that of Kafka Connect. */
  readonly verdict: GroupStatus | null;
}

/** Event `groups` of GET /_/groups/live, when something has changed, at most once a second. */
export interface GroupsEvent {
  readonly groups: readonly GroupSummary[];
}

export interface GroupMemberSummary {
  readonly memberId: string;
  readonly clientId: string;
  readonly instanceId: string | null;
  readonly host: string;
  readonly partitionCount: number;
}

export interface GroupPartition {
  readonly topic: string;
  readonly partition: number;
  /** null when nothing is committed. */
  readonly committedOffset: number | null;
  /** null when the topic was deleted or nobody leads the partition. */
  readonly endOffset: number | null;
  readonly lag: number | null;
  readonly memberId: string | null;
  /** null when unknown: only the group's coordinator and the partition's leader know these times. */
  readonly lastCommitMs: number | null;
  readonly lastFetchMs: number | null;
  /** True when the broker that serves the web UI does not lead the partition, and so sees no fetches. */
  readonly isLeaderRemote: boolean;
}

/** Event `group` of GET /_/groups/GROUP/live, when something has changed, at most once a second. null: the group does not exist. */
export interface GroupDetail extends GroupSummary {
  readonly coordinator: number;
  readonly assignor: string;
  /** False in the first event, which has no `recordsPerSecond` yet. */
  readonly isRateKnown: boolean;
  /** null for a classic group. */
  readonly epoch: number | null;
  readonly members: readonly GroupMemberSummary[];
  /** Why members block a reset or a deletion; null when there are none, or only dead ones. */
  readonly obstacle: 'connected' | 'in-session' | 'unknown' | null;
  readonly partitions: readonly GroupPartition[];
  /**
   * The data for the partition bars of its first `topics`, from the same snapshot as the rest, so that all panels
   * agree.
   */
  readonly logs: readonly (TopicPositions & { readonly topic: string })[];
  /** The lag in offsets, which counts the markers of transactions, too; null when `lag` is. */
  readonly offsetLag: number | null;
  /** The doctor's problems and warnings about it. */
  readonly findings: readonly Finding[];
  /** True when this broker coordinates the group, and so knows its events. */
  readonly hasTimeline: boolean;
  /** The command that describes the group in a terminal. */
  readonly describeCommand: string;
  /** The reason why a streams group cannot run; null when it can, and for other types. */
  readonly notReadyReason: string | null;
  /**
   * The records that a share group has in flight; null for other types, and when the web UI is not embedded in a
   * broker.
   */
  readonly deliveries: ExplainedDeliveries | null;
  /** The permissions that the user of `ottla ui` lacks on the group. */
  readonly missingPermissions: readonly Permission[];
}

/** An event in a group's timeline, with the reason that the client or the coordinator gave. */
export interface GroupTimelineEntry {
  readonly number: number;
  readonly timeMs: number;
  readonly kind: 'joined' | 'left' | 'expired' | 'rebalance' | 'assigned' | 'empty' | 'other';
  /** null when the event is about the whole group. */
  readonly memberId: string | null;
  readonly clientId: string | null;
  /** The generation or epoch of the group. */
  readonly generation: number | null;
  /** The description, displayed after the name of the member or the group. */
  readonly text: string;
  /** The member's assignment, for `assigned`. Long lists are truncated. */
  readonly partitions: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

/** Event `timeline` of GET /_/groups/GROUP/live: at first all known events, later the new ones. */
export interface TimelineEvent {
  readonly isFirst: boolean;
  readonly events: readonly GroupTimelineEntry[];
}

/**
 * POST /_/groups/GROUP/offsets/preview is the dry run of POST /_/groups/GROUP/offsets. Both return
 * {@link OffsetChange}s.
 */
export interface OffsetResetRequest {
  /** null = all topics with committed offsets. */
  readonly topic: string | null;
  /** null = all partitions. */
  readonly partition: number | null;
  readonly to:
    | { readonly kind: 'earliest' | 'latest' }
    | { readonly kind: 'offset'; readonly offset: number }
    | { readonly kind: 'time'; readonly timestampMs: number }
    | { readonly kind: 'shift'; readonly by: number };
  /**
   * The offsets from the preview. They are committed instead of recomputed ones, so that a repeated request does not
   * shift the group again.
   */
  readonly previewed?: readonly Pick<OffsetChange, 'topic' | 'partition' | 'to'>[] | undefined;
}

export interface OffsetChange {
  readonly topic: string;
  readonly partition: number;
  readonly from: number | null;
  readonly to: number;
  /** The record that the group will read next; null at the end of the partition. Only in the preview. */
  readonly nextRecord: RecordSummary | null;
  /** The records between `from` and `to`. Only in the preview. */
  readonly recordCount?: number;
  /** Set when `recordCount` may include offsets without a record, because they were not read. */
  readonly isEstimate?: true | undefined;
  /** Not in the preview. */
  readonly outcome?: 'done';
}

// DELETE /_/groups/GROUP deletes a group without members.

// ---- Clients (embedded web UI only) ----

export interface ClientSummary {
  /** The id of the connection. */
  readonly connectionId: string;
  /** The broker at its other end. */
  readonly nodeId: number;
  /** `broker`: another node of the cluster. `page`: this web UI, or another part of ottla that watches or controls the broker. */
  readonly kind: 'client' | 'broker' | 'page';
  readonly clientId: string;
  /** `unknown` for old clients. */
  readonly software: string;
  readonly softwareVersion: string;
  readonly address: string;
  readonly listener: string;
  /** The user from SASL or the client certificate; null when there is neither. */
  readonly user: string | null;
  readonly connectedMs: number;
  /** The topics that the client produces to. */
  readonly writes: readonly string[];
  /** The topics that it consumes. */
  readonly reads: readonly string[];
  /** The groups that the client is a member of, and those in its requests since the web UI was opened. */
  readonly groups: readonly string[];
  readonly requestCount: number;
  /** Requests that failed since somebody opened the web UI. */
  readonly errorCount: number;
  readonly lastError: string | null;
}

/** Event `clients` of GET /_/clients/live, when something has changed, at most once a second. */
export interface ClientsEvent {
  /** The connections to all brokers. */
  readonly clients: readonly ClientSummary[];
  readonly applications: readonly ApplicationSummary[];
  /** The brokers that did not respond with their clients. */
  readonly silentBrokers: readonly number[];
  /** The number of connections that are not listed, because there are too many. */
  readonly more: number;
  /** Set while a broker has yet to report its clients. */
  readonly isLoading?: true | undefined;
}

/** A JSON value. */
export type WireJson = null | boolean | number | string | readonly WireJson[] | { readonly [name: string]: WireJson };

/**
 * A decoded request with its response. Records are replaced by their size, and long lists and strings are truncated.
 */
export interface WireRequest {
  readonly number: number;
  readonly timeMs: number;
  /** Kafka's name of the request, and its version. */
  readonly name: string;
  readonly version: number;
  readonly sizeBytes: number;
  /** The time until the response. */
  readonly tookMs: number;
  /** The errors in the response by Kafka's names, with their topics or groups. */
  readonly errors: readonly string[];
  readonly request: WireJson;
  /** null when the client asked for no response. */
  readonly response: WireJson;
}

/**
 * Event `requests` of GET /_/clients/CONNECTION-ID/live, starting with the buffered requests. GET
 * /_/clients/CONNECTION-ID/export downloads them as NDJSON. Both take `?node=` for a connection to another broker.
 */
export interface RequestsEvent {
  readonly isFirst: boolean;
  readonly requests: readonly WireRequest[];
  /** Requests that were too many to decode. */
  readonly skipped: number;
}

/** Event `client` of GET /_/clients/CONNECTION-ID/live, once a second. null: the connection is closed. */
export type ClientEvent = ClientSummary | null;

// ---- Topics ----

export interface TopicSummary {
  readonly name: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly isInternal: boolean;
  /** The records, without the markers of transactions and aborted records. */
  readonly recordCount: number;
  /** The aborted records, which `recordCount` leaves out. Set when there are some. */
  readonly abortedCount?: number | undefined;
  /** Set when `recordCount` may include offsets without a record, because they were not read. */
  readonly isEstimate?: true | undefined;
  readonly sizeBytes: number | null;
  readonly recordsPerSecond: number;
  /** Partitions with a replica that is not in sync, and those without a leader. */
  readonly underReplicated: number;
  readonly offline: number;
  /** The groups that have offsets in the topic, and those whose members read it. */
  readonly groups: readonly string[];
}

/** Event `topics` of GET /_/topics/live: at first all topics in one or more events, later the changed ones. */
export interface TopicsEvent {
  /** True in the first event: the browser clears its list of topics. */
  readonly isFirst: boolean;
  readonly topics: readonly TopicSummary[];
  readonly removed: readonly string[];
  /** False when the broker knows no active controller, so that topics cannot be changed. */
  readonly hasController: boolean;
}

export interface TopicConfigDetail {
  readonly name: string;
  readonly value: string | null;
  readonly defaultValue: string | null;
  /** True when the topic overrides the default. */
  readonly isSet: boolean;
  /** The human-readable value, e.g. `7 days`; null when the raw value is clear. */
  readonly readable: string | null;
  readonly documentation: string;
}

export interface TopicPartitionDetail {
  readonly partition: number;
  /** -1 = none. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly startOffset: number;
  readonly endOffset: number;
  readonly recordCount: number;
  readonly sizeBytes: number | null;
}

/** Event `topic` of GET /_/topics/TOPIC/live, when something has changed; null when there is no such topic. */
export interface TopicDetail extends TopicSummary {
  readonly topicId: string;
  /** False when the broker knows no active controller, so that topics cannot be changed. */
  readonly hasController: boolean;
  /** False in the first event, which has no `recordsPerSecond` yet. */
  readonly isRateKnown: boolean;
  readonly partitions: readonly TopicPartitionDetail[];
  /** Empty when the user may not read them. */
  readonly configs: readonly TopicConfigDetail[];
  /** Messages that say when retention and compaction run next. */
  readonly cleanup: readonly string[];
  /** The permissions that the user of `ottla ui` lacks on the topic. */
  readonly missingPermissions: readonly Permission[];
}

/** POST /_/topics */
export interface NewTopicRequest {
  readonly name: string;
  /** null = the broker's default. */
  readonly partitionCount: number | null;
  readonly replicationFactor: number | null;
  readonly configs: Readonly<Record<string, string>>;
}

// GET /_/topics returns the names of all topics.
// PUT /_/topics/TOPIC/configs takes { NAME: VALUE or null for the default }.
// POST /_/topics/TOPIC/partitions takes { count }.
// POST /_/topics/TOPIC/empty deletes all records; DELETE /_/topics/TOPIC deletes the topic.

// ---- Cluster ----

/** GET /_/cluster/health, which the header polls. */
export interface ClusterHealth {
  /** The ids of the brokers that are down. A broker that was removed from the cluster is not among them. */
  readonly downBrokers: readonly number[];
  readonly hasController: boolean;
}

export type PartitionCounts = Record<'topicCount' | 'partitionCount' | 'underReplicated' | 'offline', number>;

export interface NodeSummary extends Readonly<ReplicaCounts> {
  readonly id: number;
  readonly address: string;
  readonly rack: string | null;
  readonly isBroker: boolean;
  /** A voter of the quorum of controllers. */
  readonly isController: boolean;
  readonly isActiveController: boolean;
  /** `fenced`: registered, but considered dead. */
  readonly state: 'running' | 'fenced' | 'unknown';
  /** The part of its replica counts that belongs to internal topics. */
  readonly internal?: Readonly<ReplicaCounts>;
  /** The process, when `ottla cluster` started it. `cutOffFrom` lists the peers that it is partitioned from. */
  readonly process: { readonly state: 'running' | 'paused' | 'stopped'; readonly cutOffFrom: readonly number[] } | null;
  /** The address of the web UI on this node; null when it is unknown. */
  readonly page: string | null;
}

/**
 * Event `cluster` of GET /_/cluster/live; also the response to GET /_/cluster/at?offset=N (the metadata at an earlier
 * offset).
 */
export interface ClusterOverview extends Readonly<PartitionCounts> {
  /** The offset of the last metadata record that is included; null when the web UI is not embedded in a broker. */
  readonly offset: number | null;
  readonly timeMs: number | null;
  readonly activeController: number;
  readonly controllerEpoch: number | null;
  readonly nodes: readonly NodeSummary[];
  /** The part of the counts that belongs to internal topics. */
  readonly internal?: Readonly<PartitionCounts>;
  /** At most 200 partitions: first those with a problem, then those of ordinary topics. */
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly leader: number;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
  }[];
}

/** The description of a metadata change, e.g. `broker 2 leads orders-0 (before: broker 1)`. */
export interface ClusterEvent {
  readonly offset: number;
  readonly timeMs: number;
  readonly kind: 'election' | 'isr' | 'broker' | 'topic' | 'config' | 'controller' | 'other';
  readonly text: string;
}

/** Event `history` of GET /_/cluster/live: first the recent changes, then the new ones. Embedded web UI only. */
export interface ClusterHistory {
  /** True in the first event: the browser clears its list of changes. */
  readonly isFirst: boolean;
  /** The time of the oldest change that could be listed; null when the list goes back to the cluster's creation. */
  readonly sinceMs: number | null;
  /** Oldest first. */
  readonly events: readonly ClusterEvent[];
}

/**
 * POST /_/cluster/nodes/ID; responds when the action has completed. `cut` isolates the node with a network partition.
 */
export interface NodeCommand {
  readonly action: 'kill' | 'stop' | 'start' | 'pause' | 'resume' | 'cut' | 'heal';
}

/** GET /_/schemas/SUBJECT */
export interface SubjectInfo {
  /** The subject's own compatibility level, if it has one. */
  readonly compatibilityLevel?: string;
}

// Otherwise the Schemas screen uses the schema registry's REST API: /subjects, /schemas, /config, /compatibility.
