import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import type { Finding } from '../../admin/doctor/types.ts';
import { type CommandPrefix, commandLine } from '../../admin/inspect/format.ts';
import type { ClusterGuard } from '../../client/connections/cluster-guard.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { Random } from '../../common/base/random.ts';
import { SECURITY_FILE_NAMES } from '../../common/base/system/files/safe-removal.ts';
import { type GuardedBroker, HttpGuard } from '../../http/guard.ts';
import type { Mount, Peer } from '../../http/mount.ts';
import { HttpError, REJECTION_HEADER, type RequestHead } from '../../http/route.ts';
import { HttpServer } from '../../http/server.ts';
import { INTERNAL_LISTENER } from '../../local/cluster/spec/server-properties.ts';
import type { RegistryConnection } from '../../schema-registry/sources/http-client.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';
import type { BrokerOperations } from '../../server/broker/operations.ts';
import { webUiAccess } from '../../services/web-ui/access.ts';
import { webUiAssets } from '../../services/web-ui/assets.ts';
import type { HttpApp } from './app.ts';

const DIAGNOSTICS_ONLY =
  'This broker serves no web UI, schema registry or test calls over HTTP. Start it with startBroker({ page: true }) to get them.';

/**
 * True for the two read-only requests that `ottla doctor`, `groups` and `topics` send. `/_/steer/account` returns the
 * broker's diagnostics.
 */
function isDiagnosticsRequest({ method, path }: RequestHead): boolean {
  if (method === 'POST') return path === '/_/steer/account';
  return method === 'GET' && /^\/_\/doctor(?:\/groups\/[^/]+)?$/.test(path);
}

export interface ServedBroker extends GuardedBroker {
  readonly operations: BrokerOperations;
}

export interface HttpServiceOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The broker in this process; undefined for `ottla ui`, which is attached to an external cluster. */
  readonly broker?: ServedBroker;
  /** True to serve the test API calls that destroy data or disrupt clients. */
  readonly allowsControl?: boolean;
  /** The client properties for an external cluster, with `bootstrap.servers`. */
  readonly clientProperties?: ReadonlyMap<string, string>;
  /** Pins those clients to one cluster. */
  readonly guard?: ClusterGuard;
  /** The schema registry of that Kafka; without it, schemas come from the topic `_schemas`. */
  readonly schemaRegistry?: RegistryConnection | undefined;
  /** True to compute record counts from offsets, without fetching records from that cluster. */
  readonly isMetadataOnly?: boolean;
  readonly commandPrefix: CommandPrefix;
  /** Returns the name of the instance or profile, for the header of the web UI. */
  readonly name?: (() => string | undefined) | undefined;
  readonly clusterDirectory?: string | undefined;
  /** True when the service's own Kafka clients must not keep the process running. */
  readonly isInBackground?: boolean;
  /** Host names that browsers may use for this server, beside those of this machine. */
  readonly allowedHosts: readonly string[];
  /** True to reject all requests except those for the broker's diagnostics and doctor. */
  readonly isDiagnosticsOnly?: boolean;
}

/**
 * The HTTP server with authentication and the web UI's static files. The API handlers are much more code, so they are
 * loaded lazily, while the browser reads the first file.
 */
export class HttpService {
  readonly #options: HttpServiceOptions;
  readonly #server: HttpServer;
  readonly #files: Mount;
  #app: Promise<HttpApp> | undefined;

  constructor(options: HttpServiceOptions) {
    const { clock, logger, allowedHosts, broker, commandPrefix } = options;
    this.#options = options;
    const access = webUiAccess(commandPrefix, broker?.view.bootstrapServers ?? commandPrefix.bootstrapServers);
    // Send the file before loading the rest.
    this.#files = webUiAssets(access, () => clock.schedule(0, () => void this.#loadApp().catch(() => {}), true));
    this.#server = new HttpServer({
      clock,
      logger,
      allowedHosts: new Set(allowedHosts.map((name) => name.toLowerCase())),
      guard: broker && new HttpGuard(broker, options, (...args) => commandLine(commandPrefix, ...args)),
      mountOf: (request) => this.#mountOf(request),
    });
  }

  /** Serves an HTTP connection. The service of a broker refuses a connection without a `peer`. */
  accept(connection: Duplex, peer?: Peer): void {
    this.#server.accept(connection, peer);
  }

  async findings(): Promise<readonly Finding[]> {
    return (await this.#loadApp()).findings();
  }

  close(): void {
    this.#server.close();
    this.#app?.then((app) => app.close()).catch(() => {});
  }

  async #mountOf(request: RequestHead): Promise<Mount> {
    if (this.#options.isDiagnosticsOnly && !isDiagnosticsRequest(request))
      throw new HttpError(403, DIAGNOSTICS_ONLY, { [REJECTION_HEADER]: 'restricted' });
    return this.#files.matches(request) ? this.#files : (await this.#loadApp()).mountOf(request);
  }

  #loadApp(): Promise<HttpApp> {
    this.#app ??= import('./app.ts').then(({ HttpApp: LoadedApp }) => new LoadedApp(this.#options));
    return this.#app;
  }
}

/** The bootstrap servers and client config file for the commands that a broker suggests in its responses. */
export function commandPrefixOf(
  broker: BrokerView,
  command: string,
  clusterDirectory: string | undefined,
): CommandPrefix {
  const { node, bootstrapServers, firstListener, isSecured } = broker;
  // `--user` and `--tls` write this file for a broker or its cluster.
  const generatedFile = join(clusterDirectory ?? node.logDirs[0] ?? '', SECURITY_FILE_NAMES.client);
  const withFile = (file: string, address = bootstrapServers): CommandPrefix => ({
    command,
    bootstrapServers: address,
    options: ['--command-config', file],
  });
  // A compose project's client config works only on the internal listener.
  if (clusterDirectory !== undefined && node.listeners.some(({ name }) => name === INTERNAL_LISTENER))
    return withFile(generatedFile, `localhost:${broker.port(INTERNAL_LISTENER)}`);
  if (isSecured && existsSync(generatedFile)) return withFile(generatedFile);
  // The broker is secured by the user's own properties, so the user must provide the file.
  if (firstListener.securityProtocol !== 'PLAINTEXT') return withFile('client.properties');
  return { command, bootstrapServers, options: [] };
}
