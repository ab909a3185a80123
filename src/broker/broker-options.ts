import type { Uuid } from '../base/uuid.ts';
import type { UserChanges } from '../security/setup/user-changes.ts';
import type { BrokerServer } from './broker-server.ts';
import type { BrokerEnvironment } from './config/environment.ts';
import type { InitialController } from './kraft/open-metadata-log.ts';
import type { TopicDefinition } from './peers/topic-creation.ts';
import type { RegisteredHandler } from './requests/handler.ts';

export interface BrokerServerOptions {
  /** Broker properties with Kafka's names, as in server.properties. */
  readonly properties: ReadonlyMap<string, string>;
  /** The cluster id of a new folder; an existing folder must have this id. Default: random for a new folder. */
  readonly clusterId?: string | undefined;
  /** The directory id, like `clusterId`. Default: random, or the id in the initial controllers. */
  readonly directoryId?: Uuid | undefined;
  /** The first voters of a new folder's quorum; this node must be one of them. An existing folder knows its voters. */
  readonly initialControllers?: readonly InitialController[] | undefined;
  /** Topics that are created before the broker is ready. Existing topics are not changed. */
  readonly topics?: readonly TopicDefinition[];
  /** The value of KAFKA_OPTS, which may name a JAAS file. */
  readonly javaOptions?: string | undefined;
  readonly environment?: Partial<BrokerEnvironment>;
  /** The request handlers. Default: all. */
  readonly handlers?: readonly RegisteredHandler[];
  /**
   * Called when the broker's folder and ports are open. From now on it can be closed or cut off, even while it waits
   * for a quorum.
   */
  readonly onOpened?: (broker: BrokerServer) => void;
  /** Users who are stored or removed before the first client is served. */
  readonly userChanges?: UserChanges | undefined;
  /** Called when the folder is locked, before any listener is open. A failure ends the start. */
  readonly beforeOpening?: (broker: BrokerServer) => void;
  /** Called when the node has the metadata and the users, before clients are served. A failure ends the start. */
  readonly beforeServing?: (broker: BrokerServer) => void;
  /** Called when the broker has failed, e.g. because of its metadata log. It no longer serves requests then. */
  readonly onFatal?: (error: unknown) => void;
}
