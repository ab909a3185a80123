import { statfsSync } from 'node:fs';
import { type Clock, systemClock } from '../base/clock.ts';
import { type Logger, silentLogger } from '../base/logger.ts';
import { type Random, systemRandom } from '../base/random.ts';
import { type FileSystem, nodeFileSystem } from '../base/system/files/file-system.ts';
import type { Uuid } from '../base/uuid.ts';
import { type Connector, tcpConnector } from '../network/connector.ts';
import type { UserChanges } from '../security/setup/user-changes.ts';
import type { BrokerServer } from './broker-server.ts';
import { type ListenFunction, tcpListen } from './listeners/tcp-server.ts';
import type { TopicDefinition } from './peers/topic-creation.ts';
import type { RegisteredHandler } from './requests/handler.ts';

/** A first voter of a new cluster's quorum, as in `--initial-controllers ID@HOST:PORT:DIRECTORY_ID`. */
export interface InitialController {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly directoryId: Uuid;
}

/** The environment of a broker, which simulations replace. */
export interface BrokerEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
  /** The first level of the root logger. Default: DEBUG when `logger` has that function, else INFO. */
  readonly logLevel?: string;
  readonly connector: Connector;
  readonly listen: ListenFunction;
  /** The longest time that a consumer's fetch waits for records. Ordinary brokers have no limit; test suites set one. */
  readonly maxFetchWaitMs: number;
  /** The current addresses of the controllers, if they have moved since the metadata log was written. */
  readonly controllerAddresses?: readonly { readonly id: number; readonly host: string; readonly port: number }[];
  /** Asks the system for the address of a host name. It prefers IPv4, as Java does. */
  addressOfHost(name: string, done: (address: string | undefined) => void): void;
  /** The total and free bytes of the disk that holds a folder. */
  diskSpace(directory: string): { readonly totalBytes: number; readonly usableBytes: number };
}

/** The environment of a real broker. */
export const systemEnvironment: BrokerEnvironment = {
  clock: systemClock,
  random: systemRandom,
  fileSystem: nodeFileSystem,
  logger: silentLogger,
  connector: tcpConnector,
  listen: tcpListen,
  maxFetchWaitMs: Number.POSITIVE_INFINITY,
  addressOfHost(name, done) {
    void import('node:dns').then(({ lookup }) =>
      lookup(name, { verbatim: false }, (error, address) => done(error === null ? address : undefined)),
    );
  },
  diskSpace(directory) {
    const { bsize, blocks, bavail } = statfsSync(directory);
    return { totalBytes: bsize * blocks, usableBytes: bsize * bavail };
  },
};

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
