import type {
  ClientProblem,
  DataLoss,
  RejectionSummary,
  ReplicaLoss,
  StorageCorruption,
  UnwrittenRecords,
} from '../../server/broker/broker-view.ts';
import type { FaultState } from '../../server/broker/faults/types.ts';
import type { CommandPrefix } from '../inspect/format.ts';
import type { GroupInfo } from '../inspect/groups.ts';
import type { LogDirInfo, NodeInfo } from '../inspect/problems/cluster-health.ts';
import type { FencedBrokers } from '../inspect/problems/fenced.ts';
import type { GroupObserver } from '../inspect/status/observer.ts';
import type { GroupEvidence, GroupStatus } from '../inspect/status/types.ts';
import type { LogOffsets, TopicInfo } from '../inspect/topics.ts';
import type { DataGap } from './gaps.ts';
import type { PartitionDeliveries } from './types.ts';

/** The config that allows dead letters in a topic. */
export const DEAD_LETTERS_ENABLE = 'errors.deadletterqueue.group.enable';
/** The config that lets brokers create dead-letter topics. */
export const DEAD_LETTERS_AUTO_CREATE = 'errors.deadletterqueue.auto.create.topics.enable';

/** The cluster, without its groups. */
export interface ClusterHealth {
  readonly nodes: ReadonlyMap<number, NodeInfo>;
  readonly topics: ReadonlyMap<string, TopicInfo>;
  /** `min.insync.replicas` of the topics that have few in-sync replicas. */
  readonly minInsyncReplicas: ReadonlyMap<string, number>;
  readonly logDirs: readonly LogDirInfo[];
  /** The brokers that are not fenced, but did not respond. */
  readonly unresponsive: ReadonlySet<number>;
  /** The fenced brokers that respond. */
  readonly fenced?: FencedBrokers;
  /** `lagMs` is undefined for a voter that has never caught up with the current leader. */
  readonly quorum?: { voterCount: number; lagging: readonly { id: number; lagMs: number | undefined }[] } | undefined;
  /** True when brokers respond, but none of them finds an active controller. */
  readonly hasNoController?: boolean;
  /** True when the user may not describe the cluster. */
  readonly isDescribeDenied?: boolean;
  /** True when the user may not describe the configs of some topics. */
  readonly hasDeniedConfigs?: boolean;
  /** The data that could not be collected, so that some checks were skipped. */
  readonly gaps: readonly DataGap[];
}

/** The configs of a share group. */
export interface ShareGroupSettings {
  readonly deadLetterTopic: string | undefined;
  /** False when that topic does not allow dead letters; undefined when its configs are not known. */
  readonly isDeadLetterTopicEnabled: boolean | undefined;
  /** False when brokers do not create a missing dead-letter topic; undefined when that is not known. */
  readonly createsDeadLetterTopic: boolean | undefined;
  /** True when the group begins with the oldest record. */
  readonly startsAtEarliest: boolean;
}

/** A group with the extra information that only the doctor requests. */
export interface DoctorGroupInfo extends GroupInfo {
  /** Share groups only. */
  readonly share?: ShareGroupSettings;
}

/** Broker state that the Kafka protocol does not expose. Available when the doctor runs inside a broker. */
export interface BrokerInternals {
  readonly nodeId: number;
  /** All topics. A broker has them in its memory; a Metadata request would be slow. */
  topics(): ReadonlyMap<string, TopicInfo>;
  nodes(): ReadonlyMap<number, NodeInfo>;
  /** True when this broker has auto-created the topic. */
  isAutoCreated(topic: string): boolean;
  /** The ids of the quorum's voters. */
  controllers(): readonly number[];
  /** The processes of the nodes, when ottla has started the cluster. */
  processes(): NodeProcessStatus | undefined;
  /** The client problems that may still be ongoing. */
  clientProblems(): readonly ClientProblem[];
  /** The error responses sent by all brokers of the cluster. */
  rejections(): Promise<readonly RejectionSummary[]>;
  /** The replicas on this broker that were found to have lost records. */
  lostReplicas(): readonly ReplicaLoss[];
  dataLosses(): readonly DataLoss[];
  storageCorruption(): readonly StorageCorruption[];
  unwrittenRecords(): Promise<readonly UnwrittenRecords[]>;
  /** The fault injection rules. */
  faults(): readonly FaultState[];
  /** True when the broker accepts `ottla fault remove` and the other disruptive commands. */
  allowsControl(): boolean;
  /** The records that a share group has in flight in the partitions that this broker leads. */
  deliveries(groupId: string): readonly PartitionDeliveries[];
}

/** The state of the node processes, which only the launcher of a cluster knows. */
export interface NodeProcessStatus {
  /** The nodes that are stopped, frozen or behind a network partition. */
  readonly unavailable: ReadonlySet<number>;
  /** The command that recovers the nodes; null when all of them are available. */
  recoveryCommand(ids: readonly number[]): string | null;
}

export interface DoctorOptions {
  readonly prefix: CommandPrefix;
  readonly brokerView?: BrokerInternals | undefined;
  /** Collects the evidence about groups. The default has no history from brokers. */
  readonly observer?: GroupObserver;
  /** The reason why the observer lacks a broker's history; undefined when it does not. */
  readonly missingHistory?: () => string | undefined;
  /** Called once the client has the metadata and its permissions, before any slow request. */
  readonly onConnected?: () => void;
  /** True when a broker reports an active controller, so that a DescribeQuorum timeout does not mean a lost quorum. */
  readonly hasActiveController?: () => Promise<boolean>;
}

/** The input of the rules. */
export interface RuleContext {
  readonly nowMs: number;
  readonly prefix: CommandPrefix;
  readonly cluster: ClusterHealth;
  readonly groups: readonly DoctorGroupInfo[];
  readonly evidence: readonly GroupEvidence[];
  /** The status of each group, by its id. */
  readonly statuses: ReadonlyMap<string, GroupStatus>;
  /** The topic that was probably meant with a misspelled name. */
  readonly similarTopic: (name: string) => string | undefined;
  /** The rejections of all brokers; only a doctor inside a broker has them. */
  readonly rejections?: readonly RejectionSummary[] | undefined;
  /** The records that this broker has rejected and that were not written later. */
  readonly unwritten?: readonly UnwrittenRecords[] | undefined;
  /** The log offsets of the topics from `topicsNeedingOffsets` and `abandonedTopics`, by partition name. */
  readonly logs: ReadonlyMap<string, LogOffsets>;
  /** Undefined when the doctor does not run inside a broker. */
  readonly brokerView: BrokerInternals | undefined;
}
