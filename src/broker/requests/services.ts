import type { Callback } from '../../base/callback.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import type { Loggers } from '../../configs/loggers.ts';
import type { GroupCoordinator } from '../../groups/group-coordinator.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import type { ControllerApi } from '../../metadata/controller/controller-api.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';
import type { RaftNode } from '../../raft/raft-node.ts';
import type { Authorizer } from '../../security/acls/authorizer.ts';
import type { ClientQuotas } from '../../security/quotas/client-quotas.ts';
import type { ShareCoordinator } from '../../share/state/share-coordinator.ts';
import type { TransactionCoordinator } from '../../transactions/transaction-coordinator.ts';
import type { ClientProblems } from '../listeners/client-problems.ts';
import type { ListenerType, PeerLink, ResponseSink } from '../listeners/connection-info.ts';
import type { NetworkMemory } from '../listeners/network-memory.ts';
import type { Turns } from '../listeners/turns.ts';
import type { AutoTopics } from '../partitions/auto-topics.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { Forwarder } from '../peers/forwarder.ts';
import type { ShareDelivery } from '../share/share-delivery.ts';
import type { TransactionMarkers } from '../transactions/transaction-markers.ts';
import type { TransactionVerifier } from '../transactions/transaction-verifier.ts';
import type { ClusterView } from './cluster-view.ts';
import type { AdvertisedApi } from './dispatch.ts';
import type { FetchSessionCache } from './fetch-session.ts';
import type { ForwardedClient, RequestContext } from './handler.ts';
import type { ClientTelemetry } from './telemetry/client-telemetry.ts';

/** The parts of a broker that request handlers may use. */
export interface BrokerServices {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly loggers: Loggers;
  readonly telemetry: ClientTelemetry;
  readonly nodeId: number;
  readonly clusterId: string;
  readonly config: BrokerConfig;
  /** Throws KafkaError when a TLS listener could not work with these configs. `names` are the altered ones. */
  checkKeyStores(changed: BrokerConfig, names: readonly string[]): void;
  /** The absolute paths of `log.dirs`. */
  readonly logDirs: readonly string[];
  /** The committed metadata; always the same object. */
  readonly image: MetadataImage;
  /** The offset of the last metadata record in the image. */
  metadataOffset(): number;
  /** The brokers' addresses from the view of a client. */
  readonly cluster: ClusterView;
  readonly raft: RaftNode;
  /** Undefined when everybody may do everything. Handlers ask `context.access` instead. */
  readonly authorizer: Authorizer | undefined;
  /** Forwards requests to the active controller. */
  readonly forwarder: Forwarder;
  /** Handles a client's request that another broker has forwarded. */
  handleForwarded(frame: Buffer, client: ForwardedClient, envelope: RequestContext, sink: ResponseSink): void;
  /** The controller of this node; replies NOT_CONTROLLER unless it is active. */
  readonly controller: ControllerApi;
  readonly replicaManager: ReplicaManager;
  readonly logManager: LogManager;
  readonly fetchSessions: FetchSessionCache;
  /** The longest time that a consumer's fetch may wait for records. */
  readonly maxFetchWaitMs: number;
  readonly networkMemory: NetworkMemory;
  readonly turns: Turns;
  readonly problems: ClientProblems;
  /** Handlers ask `context.meter` instead. */
  readonly quotas: ClientQuotas;
  readonly shareCoordinator: ShareCoordinator;
  readonly groups: GroupCoordinator;
  readonly shareDelivery: ShareDelivery;
  /** The entries of the ApiVersions response on a type of listener. */
  advertisedApis(listenerType: ListenerType): readonly AdvertisedApi[];
  /**
   * Creates topics with the broker's defaults; internal topics have their own configs. Calls `done`, now or later, when
   * they exist or cannot be created, or after a timeout.
   */
  autoCreateTopics(names: readonly string[], link: PeerLink, done: () => void): void;
  /** True when the last automatic creation of a topic failed because the disk cannot have its folders. */
  isUnstorableTopic(name: string): boolean;
  /** Starts to create the internal topics of a Kafka Streams application. */
  readonly createStreamsTopics: AutoTopics['createDefined'];
  /** Asks the system whether a host name has an address. */
  isKnownHost(name: string, done: (isKnown: boolean) => void): void;
  /** The total and free bytes of the disk that holds a folder. */
  diskSpace(directory: string): { readonly totalBytes: number; readonly usableBytes: number };
  /** Returns a new producer id. Waits for a block of ids from the controller if necessary. */
  nextProducerId(reply: Callback<number>): void;
  readonly transactions: TransactionCoordinator;
  readonly transactionMarkers: TransactionMarkers;
  readonly transactionVerifier: TransactionVerifier;
}
