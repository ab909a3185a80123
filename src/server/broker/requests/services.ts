import type { Leniencies } from '../../../common/configs/leniencies.ts';
import type { Authorizer } from '../../../common/security/acls/authorizer.ts';
import type { ClientQuotas } from '../../../common/security/quotas/client-quotas.ts';
import type { GroupCoordinator } from '../../group-coordinator/group-coordinator.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import type { ControllerApi } from '../../metadata/controller/controller-api.ts';
import type { RaftNode } from '../../raft/raft-node.ts';
import type { ShareCoordinator } from '../../share/state/share-coordinator.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { RecentHeartbeats } from '../groups/recent-heartbeats.ts';
import type { DeadNodeDetector } from '../kraft/dead-nodes.ts';
import type { ListenerType, ResponseSink } from '../listeners/connection-info.ts';
import type { Listeners } from '../listeners/listeners.ts';
import type { AutoTopicCreationManager } from '../partitions/auto-topics.ts';
import type { CoordinatorPartitions } from '../partitions/coordinator-partitions.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { Forwarder } from '../peers/forwarder.ts';
import type { ProducerIds } from '../peers/producer-ids.ts';
import type { ShareDelivery } from '../share/share-delivery.ts';
import type { Transactions } from '../transactions/transactions.ts';
import type { ClusterView } from './cluster-view.ts';
import type { DiagnosticsListener } from './diagnostics-listener.ts';
import type { FetchSessionCache } from './fetch-session.ts';
import type { ForwardedClient, RequestContext } from './request-context.ts';
import type { ClientTelemetry } from './telemetry/client-telemetry.ts';
import type { TopicIdNames } from './topic-id-names.ts';

/** An entry in the ApiVersions response. */
export interface AdvertisedApi {
  readonly apiKey: number;
  readonly minVersion: number;
  readonly maxVersion: number;
}

/** The broker components that request handlers may use: first those that many need, then one group for each feature. */
export interface BrokerServices
  extends PickNodeContext<'nodeId' | 'clusterId' | 'clock' | 'logger' | 'config' | 'image'> {
  /** The brokers' addresses from the view of a client. */
  readonly cluster: ClusterView;
  readonly replicaManager: ReplicaManager;
  readonly topicIdNames: TopicIdNames;
  readonly listeners: Pick<Listeners, 'memory' | 'scheduler' | 'httpAcceptor'>;
  readonly diagnostics: DiagnosticsListener;
  readonly dispatch: {
    /** The entries of the ApiVersions response on a type of listener. */
    advertisedApis(listenerType: ListenerType): readonly AdvertisedApi[];
    /** Handles a client's request that another broker has forwarded. */
    handleForwarded(frame: Buffer, client: ForwardedClient, envelope: RequestContext, sink: ResponseSink): void;
  };
  readonly kraft: {
    readonly raft: RaftNode;
    /** The controller of this node; replies NOT_CONTROLLER unless it is active. */
    readonly controller: ControllerApi;
    readonly deadNodes: DeadNodeDetector;
    /** Forwards requests to the active controller. */
    readonly forwarder: Forwarder;
    /** The offset of the last metadata record in the image. */
    metadataOffset(): number;
    readonly coordinatorPartitions: CoordinatorPartitions;
  };
  readonly security: PickNodeContext<'addressOfHost'> & {
    /** Undefined when authorization is disabled. Handlers use `context.access` instead. */
    readonly authorizer: Authorizer | undefined;
    /** Handlers use `context.quotaMeter` instead. */
    readonly quotas: ClientQuotas;
    /** Throws KafkaError when a TLS listener could not work with these configs. `names` are the altered ones. */
    checkKeyStores(changed: BrokerConfig, names: readonly string[]): void;
  };
  readonly storage: PickNodeContext<'diskSpace'> & {
    readonly logManager: LogManager;
    /** The absolute paths of `log.dirs`. */
    readonly logDirs: readonly string[];
  };
  readonly fetch: PickNodeContext<'maxFetchWaitMs'> & { readonly sessions: FetchSessionCache };
  readonly autoTopics: AutoTopicCreationManager;
  readonly leniencies: Leniencies;
  readonly groups: Omit<GroupCoordinator, 'events'>;
  readonly heartbeats: RecentHeartbeats;
  readonly share: { readonly coordinator: ShareCoordinator; readonly delivery: ShareDelivery };
  readonly transactions: Transactions & { readonly producerIds: ProducerIds };
  readonly monitoring: PickNodeContext<'loggers'> & { readonly telemetry: ClientTelemetry };
}
