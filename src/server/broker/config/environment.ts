import { statfsSync } from 'node:fs';
import { type Clock, systemClock } from '../../../common/base/clock.ts';
import { isLoopback } from '../../../common/base/hosts.ts';
import { type Logger, silentLogger } from '../../../common/base/logger.ts';
import { type Random, systemRandom } from '../../../common/base/random.ts';
import type { SettingOrigins } from '../../../common/base/setting-origins.ts';
import { type FileSystem, nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { type Leniencies, lenienciesOf } from '../../../common/configs/leniencies.ts';
import type { LogComponent } from '../../../common/configs/loggers.ts';
import { type Connector, tcpConnector } from '../../../common/network/connector.ts';
import { type ListenFunction, tcpListen } from '../listeners/tcp-server.ts';

/** The environment of a broker, which simulations replace. */
export interface BrokerEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
  /** The initial level of the root logger. Default: DEBUG when `logger` has that function, else INFO. */
  readonly logLevel?: string;
  /** The components whose loggers start at INFO, whatever the root level is. */
  readonly infoComponents?: readonly LogComponent[];
  /** The origins of the properties, for errors and warnings. ottla's own defaults have none. */
  readonly origins?: SettingOrigins | undefined;
  /** Gets the warning about a certificate with SHA-1 instead of the logger, so that a launcher can show it. */
  readonly warnOfSha1?: ((message: string) => void) | undefined;
  readonly connector: Connector;
  readonly listen: ListenFunction;
  /** The longest time that a consumer's fetch waits for records. Ordinary brokers have no limit; test suites set one. */
  readonly maxFetchWaitMs: number;
  /** Once a data dir has this many logs, further log directories are created lazily, on the first append. */
  readonly maxEagerLogs: number;
  /** The enabled deviations in which this node is more lenient than Apache Kafka. */
  readonly leniencies: Leniencies;
  /** The current addresses of the controllers, if they have moved since the metadata log was written. */
  readonly controllerAddresses?: readonly { readonly id: number; readonly host: string; readonly port: number }[];
  /** Resolves a host name. Prefers IPv4, as Java does. */
  addressOfHost(name: string, done: (address: string | undefined) => void): void;
  isLoopback(host: string): boolean;
  /** The total and free bytes of the disk that holds a directory. */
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
  maxEagerLogs: 1000,
  leniencies: lenienciesOf(),
  addressOfHost(name, done) {
    void import('node:dns').then(({ lookup }) =>
      lookup(name, { verbatim: false }, (error, address) => done(error === null ? address : undefined)),
    );
  },
  isLoopback,
  diskSpace(directory) {
    const { bsize, blocks, bavail } = statfsSync(directory);
    return { totalBytes: bsize * blocks, usableBytes: bsize * bavail };
  },
};
