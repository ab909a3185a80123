/**
 * Read-only broker state for code outside the broker: the HTTP server, the metrics, the web UI and the test API. This
 * file has only types; `brokerView` implements them.
 */
import type { Uuid } from '../../common/base/uuid.ts';
import type { Permissions } from '../../common/security/acls/authorizer.ts';
import type { KafkaPrincipal } from '../../common/security/principal.ts';
import type { Quota, QuotaWithStats } from '../../common/security/quotas/quota-table.ts';
import type { GroupCoordinatorEvent } from '../group-coordinator/group-events.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import type { MetadataDelta } from '../metadata/metadata-delta.ts';
import type { MetadataReader } from '../metadata/metadata-image.ts';
import type { PartitionRegistration } from '../metadata/partition-registration.ts';
import type { QuorumStatus } from '../raft/raft-node.ts';
import type { NodeConfig } from './config/node-config.ts';
import type { ClientProblem } from './diagnostics/problem-tracker.ts';
import type { ProduceStats } from './diagnostics/producer-history.ts';
import type { UnwrittenRecords } from './diagnostics/rejections/rejected-writes.ts';
import type { TopicTraffic } from './diagnostics/topic-traffic.ts';
import type { ConnectionInfo, ListenerInfo } from './listeners/connection-info.ts';
import type { RequestObserver } from './listeners/listeners.ts';
import type { DataLoss } from './partitions/replication/data-loss.ts';
import type { ReplicaLoss } from './partitions/replication/lost-replicas.ts';
import type { StorageCorruption } from './partitions/storage-corruption.ts';
import type { RecentView } from './recent-view.ts';
import type { ReportingClient } from './requests/telemetry/client-telemetry.ts';
import type { SharePartitionView } from './share/partition-view.ts';

export type { RejectionSummary } from './diagnostics/rejections/rejection-counter.ts';
export type { ClientProblemKind, DeniedPermission } from './listeners/client-problems.ts';
export type { RecentLogs, RecentPositions, RecentTopic, StepRange, TimeSeries } from './recent-view.ts';
export type {
  ClientProblem,
  DataLoss,
  ListenerInfo,
  QuorumStatus,
  Quota,
  ReplicaLoss,
  ReportingClient,
  RequestObserver,
  StorageCorruption,
  UnwrittenRecords,
};

export interface BrokerView {
  readonly node: NodeConfig;
  readonly clusterId: string;
  /** `host:port` for clients on this machine; on a node that is only a controller, that of its controller listener. */
  readonly bootstrapServers: string;
  /** The port of a listener. Default: that of {@link firstListener}. */
  port(listenerName?: string): number;
  /** The first broker listener, or the first listener if there is none. */
  readonly firstListener: NodeConfig['listeners'][number];
  /** `host:port` of a listener for clients on this machine. */
  addressOf(listener: NodeConfig['listeners'][number]): string;
  /** True when the clients of a listener authenticate, with SASL or with a certificate. */
  requiresAuthentication(listener: ListenerInfo): boolean;
  /** True when clients need authentication, TLS or permissions on any broker listener. */
  readonly isSecured: boolean;

  /** The committed cluster metadata. It may change between event loop iterations. */
  readonly metadata: MetadataReader;
  /** The offset of the last record that {@link metadata} includes. */
  metadataOffset(): number;
  onMetadataChange(listener: (changes: MetadataDelta) => void): void;
  quorum(): QuorumStatus;
  /** The id of the controller that leads the cluster, as far as this node knows; undefined while there is none. */
  activeController(): number | undefined;
  hasAcls(): boolean;

  /** The data directories that have not failed, with that of the metadata log. */
  onlineDataDirs(): string[];
  replicas(): Iterable<ReplicaView>;
  replica(topic: string, partition: number): ReplicaView | undefined;
  /** The replicas that this process has found to have lost records. */
  lostReplicas(): ReplicaLoss[];
  /** The unclean elections, and the acknowledged records that this broker's replicas have truncated. */
  dataLosses(): DataLoss[];
  /** The corruption that this node has found in its files. */
  storageCorruption(): StorageCorruption[];
  /** The records that this broker has rejected with a retriable error, and that are not in their topics. */
  unwrittenRecords(): Promise<UnwrittenRecords[]>;
  /** True when this process has created the topic because a client named it. */
  isAutoCreated(topic: string): boolean;
  readonly traffic: Pick<TopicTraffic, 'topics' | 'total'>;
  /** Time series for the last 15 minutes. */
  readonly recent: RecentView;
  /** The client that produced a record through this broker; undefined when that is no longer tracked. */
  producerOf(topic: string, partition: number, offset: number): RecordProducer | undefined;
  /** The connections that most recently started to produce, including closed ones. */
  recentProducers(): readonly ConnectionView[];
  /** The records that a connection has written, by the id of their topic; undefined when it has written none. */
  producedBy(connection: ConnectionView): ReadonlyMap<Uuid, Readonly<ProduceStats>> | undefined;

  /** The open connections of clients and other brokers. A connection keeps its object identity. */
  connections(): ConnectionView[];
  /** Passes all requests and responses to an observer, until the returned function is called. */
  observeRequests(observer: RequestObserver): () => void;
  /** The rejections and client errors that only the broker sees, newest last. */
  clientProblems(): ClientProblem[];
  /** The metrics that clients have sent (KIP-714). */
  clientMetrics(): readonly ReportingClient[];
  /** Undefined for a user who may do everything: a super user, or anybody when there is no authorizer. */
  permissionsOf(principal: KafkaPrincipal, address: string): Permissions | undefined;
  quotas(): readonly Readonly<QuotaWithStats>[];
  /** True when the entity of a quota still has its limit. */
  hasQuota(quota: Quota): boolean;
  /** The throttle time caused by `max.connection.creation.rate`, per listener. */
  acceptThrottles(): ReadonlyMap<string, { readonly throttleTimeMs: number }>;

  /** The groups that this broker coordinates. The calls below know only these. */
  groups(): { readonly groupId: string; readonly type: string; readonly memberCount: number }[];
  committedOffsets(): CommittedOffsets[];
  commitTimeMs(groupId: string, topic: string, partition: number): number | undefined;
  /** The retained events of a group with a sequence number above `after`, oldest first. */
  groupEvents(groupId: string, after?: number): GroupCoordinatorEvent[];
  /** The reason why the topology of a streams group does not fit the topics. */
  topologyProblem(groupId: string): string | undefined;
  /** The records that a share group has in flight, in the partitions that this broker leads. */
  shareDeliveries(groupId: string): SharePartitionView[];
}

export type ConnectionView = Readonly<Omit<ConnectionInfo, 'saslSession'>>;

interface RecordProducer {
  readonly clientId: string;
  readonly connection: ConnectionView;
}

/** The offsets that a group has committed in one topic. */
export interface CommittedOffsets {
  readonly groupId: string;
  readonly topic: string;
  readonly offsets: readonly { readonly partition: number; readonly offset: number }[];
}

/** A partition with a replica on this broker. It is the same object for as long as the replica exists. */
export interface ReplicaView {
  readonly topic: string;
  readonly partition: number;
  readonly registration: PartitionRegistration;
  readonly isr: readonly number[];
  /** Undefined on a follower. */
  readonly leadership: { readonly minInsyncReplicas: number } | undefined;
  readonly log: Readonly<Pick<PartitionLog, LogProperty | LogQuery>>;
}

type LogProperty =
  | 'logStartOffset'
  | 'lastStableOffset'
  | 'highWatermark'
  | 'logEndOffset'
  | 'newestTimestamp'
  | 'corruptions'
  | 'sizeBytes';
type LogQuery = 'read' | 'offsetForTimestamp' | 'activeProducers' | 'abortedTransactions' | 'hasSealedSegments';
