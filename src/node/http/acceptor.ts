import { createServer } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Finding } from '../../admin/doctor/types.ts';
import { hostAndPort, isLoopback, isWildcard } from '../../common/base/hosts.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { listenOn } from '../../common/base/system/listen.ts';
import { CONTAINER_LISTENER } from '../../common/configs/container-listener.ts';
import { schemeOf } from '../../http/scheme.ts';
import type { ConnectionView, ListenerInfo } from '../../server/broker/broker-view.ts';
import type { AcceptedStream } from '../../server/broker/index.ts';
import type { ContainerAccess } from '../containers.ts';
import type { HttpService, HttpServiceOptions, ServedBroker } from './service.ts';

const WEB_UI_DISABLED =
  'The web UI is disabled, because other machines can reach this port. Start the broker with --page to enable it.';
const REGISTRY_IS_LOCAL =
  'The schema registry and the metrics are served only to this machine; --schema-registry PORT exposes them without the web UI.';

/** The default of Node.js, which the registry's port on the loopback address has, too. */
const NODE_BACKLOG = 511;

export interface HttpOptions {
  /** True to serve HTTP also on listeners that other machines can reach. */
  readonly allowsRemote: boolean;
  /** True to serve only the broker's diagnostics and doctor endpoints, and only to this machine. */
  readonly isDiagnosticsOnly?: boolean;
  /** Host names that browsers may use for this broker, beside those of this machine. */
  readonly allowedHosts: readonly string[];
  /** Returns the command that runs ottla in a terminal of the user: `ottla`, or a path to it. */
  readonly command: () => string;
  /** The directory of the cluster that this node belongs to, when `ottla cluster` started it. */
  readonly clusterDirectory?: string | undefined;
  readonly registryPorts?: readonly RegistryPort[];
  readonly name?: HttpServiceOptions['name'];
}

/** A port beside those of the listeners, for clients that expect a schema registry there. */
export interface RegistryPort {
  readonly host: string;
  readonly port: number;
  /** True to use the security of the PLAINTEXT listener; otherwise that of the most secure listener. */
  readonly isOpen: boolean;
}

type AcceptorOptions = HttpOptions &
  Pick<HttpServiceOptions, 'clock' | 'random' | 'logger' | 'isInBackground' | 'allowsControl'> & {
    readonly containers?: ContainerAccess | undefined;
  };

/**
 * Accepts a broker's HTTP connections and decides which clients are served. The server is loaded on the first
 * connection.
 */
export class HttpAcceptor {
  readonly registryUrls: string[] = [];
  readonly #broker: ServedBroker;
  readonly #options: AcceptorOptions;
  readonly #listeners: readonly ListenerInfo[];
  readonly #registryServers: { close(): void }[] = [];
  /** The ports on which other machines get the registry and the metrics, although they do not get the web UI. */
  readonly #publishedPorts = new Set<number>();
  #service: Promise<HttpService> | undefined;
  #isClosed = false;

  constructor(broker: ServedBroker, options: AcceptorOptions) {
    this.#broker = broker;
    this.#options = options;
    this.#listeners = broker.view.node.listeners.filter(({ type }) => type === 'broker');
  }

  /** Starts accepting HTTP connections on the broker's listeners. */
  open(): void {
    this.#broker.gateway.serveHttp((connection, client) => this.#accept(connection, client));
  }

  /** Runs the broker's diagnostic checks. This works without {@link open}. */
  async findings(): Promise<readonly Finding[]> {
    return (await this.#ensureLoaded()).findings();
  }

  /** The address for a browser on this machine; undefined when no listener serves the web UI. */
  get url(): string | undefined {
    return this.#urlOf(this.#listeners.find((listener) => this.#servesWebUi(listener)));
  }

  /** The schema registry URL for clients on this machine. */
  get localUrl(): string | undefined {
    return this.#urlOf(this.#listeners[0]);
  }

  #urlOf(listener: ListenerInfo | undefined): string | undefined {
    if (listener === undefined) return undefined;
    const { boundHost, name } = listener;
    const host = isWildcard(boundHost) || isLoopback(boundHost) ? 'localhost' : boundHost;
    return `${schemeOf(listener)}://${hostAndPort(host, this.#broker.view.port(name))}`;
  }

  /** With SASL_SSL each client authenticates, and nobody else can read the password. */
  #servesWebUi({ securityProtocol, boundHost }: ListenerInfo): boolean {
    return this.#options.allowsRemote || isLoopback(boundHost) || securityProtocol === 'SASL_SSL';
  }

  /** Local clients can always use the schema registry, the health checks and the metrics. */
  #accept(connection: Duplex, { listener, principal, remoteAddress, localAddress, localPort }: ConnectionView): void {
    if (this.#options.isDiagnosticsOnly && !isLoopback(remoteAddress)) {
      connection.destroy();
      return;
    }
    const restriction = this.#servesWebUi(listener) ? undefined : WEB_UI_DISABLED;
    const isLocal = isLoopback(remoteAddress) || remoteAddress === localAddress;
    if (restriction !== undefined && !isLocal && !this.#publishedPorts.has(localPort)) {
      sendForbidden(connection, `${WEB_UI_DISABLED} ${REGISTRY_IS_LOCAL}`);
      return;
    }
    this.#ensureLoaded().then(
      (service) => service.accept(connection, { listener, principal, remoteAddress, restriction }),
      (error: unknown) => {
        this.#options.logger.error('the web UI cannot be loaded', error);
        connection.destroy();
      },
    );
  }

  /** A failed load is tried again at the next request. */
  #ensureLoaded(): Promise<HttpService> {
    this.#service ??= this.#load().catch((error: unknown) => {
      this.#service = undefined;
      throw error;
    });
    return this.#service;
  }

  async #load(): Promise<HttpService> {
    const { HttpService: Service, commandPrefixOf } = await import('./service.ts');
    if (this.#isClosed) throw new Error('the broker is stopping');
    const { command, allowedHosts, clusterDirectory } = this.#options;
    const { view } = this.#broker;
    // Other brokers, and browsers that check a certificate, use these names.
    const advertised = view.node.listeners.flatMap((listener) =>
      listener.securityProtocol === 'PLAINTEXT' ? [] : (listener.advertised?.host ?? []),
    );
    return new Service({
      ...this.#options,
      broker: this.#broker,
      allowedHosts: [...allowedHosts, ...advertised],
      commandPrefix: commandPrefixOf(view, command(), clusterDirectory),
    });
  }

  /** Throws KafkaError NETWORK_EXCEPTION when a port is in use. */
  async openRegistryPorts(): Promise<void> {
    for (const port of this.#options.registryPorts ?? []) await this.#openRegistryPort(port);
  }

  async #openRegistryPort({ host, port, isOpen }: RegistryPort): Promise<void> {
    // The listener for containers gives every client the web UI, so it must not serve a port that other machines reach.
    const listeners = this.#listeners.filter(({ name }) => name !== CONTAINER_LISTENER || isLoopback(host));
    const plaintextListener = isOpen
      ? listeners.find(({ securityProtocol }) => securityProtocol === 'PLAINTEXT')
      : undefined;
    const listener = plaintextListener ?? this.#mostSecureListener(listeners);
    const onStream = (socket: AcceptedStream): void => {
      if (listener === undefined) socket.destroy();
      else this.#broker.gateway.adoptSocket(listener.name, socket);
    };
    const server = createServer({ pauseOnConnect: true }, onStream);
    this.#registryServers.push(server);
    const bound = await listenOn(server, host, port).catch((error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'the port is in use' : error.message;
      const message = `the schema registry cannot listen on ${host}:${port}: ${why}; choose another one with --schema-registry PORT`;
      throw new KafkaError('NETWORK_EXCEPTION', message, { cause: error });
    });
    const { containers, logger } = this.#options;
    if (containers !== undefined && isLoopback(host)) {
      const onError = ({ message }: Error): void => logger.warn(`the port of the schema registry: ${message}`);
      this.#registryServers.push(
        await containers.listenOnBridges({ port: bound, backlog: NODE_BACKLOG, onStream, onError }),
      );
    }
    if (plaintextListener === undefined) this.#publishedPorts.add(bound);
    const name = host === '127.0.0.1' || host === '0.0.0.0' ? 'localhost' : host;
    this.registryUrls.push(`${schemeOf(listener)}://${name}:${bound}`);
  }

  /**
   * Prefers SASL, then TLS. The inter-broker listener may have other users, so it is chosen only when it is the only
   * listener, or the only secured one and reachable from other machines.
   */
  #mostSecureListener(listeners: readonly ListenerInfo[]): ListenerInfo | undefined {
    const rankOf = ({ name, securityProtocol, boundHost }: ListenerInfo): number => {
      if (securityProtocol === 'PLAINTEXT') return 4;
      const rank = securityProtocol === 'SSL' ? 1 : 0;
      if (name !== this.#broker.view.node.interBrokerListenerName) return rank;
      return isLoopback(boundHost) ? 5 : 2 + rank;
    };
    return listeners.toSorted((a, b) => rankOf(a) - rankOf(b))[0];
  }

  close(): void {
    this.#isClosed = true;
    for (const server of this.#registryServers) server.close();
    this.#service?.then((service) => service.close()).catch(() => {});
  }
}

function sendForbidden(connection: Duplex, reason: string): void {
  connection.on('error', () => {});
  const body = `${reason}\n`;
  connection.end(
    `HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`,
  );
}
