import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { BrokerServer } from '../../broker/broker-server.ts';
import type { ConnectionInfo, ListenerInfo } from '../../broker/listeners/connection-info.ts';
import { isLoopback, PAGE_IS_OFF } from '../../http/cross-site.ts';
import type { Area } from '../../page/access.ts';
import type { Page, PageOptions } from './index.ts';

const REGISTRY_IS_LOCAL =
  'The schema registry and the metrics answer only this machine; --schema-registry PORT opens them without the page.';

export interface DoorOptions extends Omit<PageOptions, 'broker' | 'clientProperties' | 'version' | 'command'> {
  readonly version: () => string;
  readonly command: () => string;
  /** True to serve HTTP also on listeners that other machines can reach. */
  readonly isForEverybody: boolean;
}

/** The HTTP side of a broker. The page, a bundle of its own, is loaded with the first HTTP request. */
export class PageDoor {
  readonly #options: DoorOptions;
  readonly #broker: BrokerServer;
  readonly #otherPorts = new Set<number | undefined>();
  #page: Promise<Page> | undefined;
  #isClosed = false;

  constructor(broker: BrokerServer, options: DoorOptions) {
    this.#broker = broker;
    this.#options = options;
  }

  /**
   * Serves the HTTP clients of a broker's listeners, unless other machines can reach the listener. Programs on this machine can
   * always use the schema registry, and ask for health and metrics.
   */
  readonly accept = (connection: Duplex, info: ConnectionInfo): void => {
    if (this.serves(info.listener)) this.#serve(connection, info, []);
    else if (this.#otherPorts.has(info.localPort) || isFromThisMachine(info)) this.#serve(connection, info, ['page']);
    else refuse(connection, `${PAGE_IS_OFF} ${REGISTRY_IS_LOCAL}`);
  };

  /** True when HTTP clients of a listener get the page. With SASL_SSL each of them logs in, and nobody else can read the password. */
  serves({ type, securityProtocol, boundHost }: ListenerInfo): boolean {
    const isAllowed = this.#options.isForEverybody || isLoopback(boundHost) || securityProtocol === 'SASL_SSL';
    return type === 'broker' && isAllowed;
  }

  /**
   * The listener whose protection a port of its own has, such as that of the schema registry: one with a login, else one with TLS.
   * The listener between brokers may know other users. It counts only when it is the only one, or the only protected one and
   * other machines can reach it.
   */
  get protectingListener(): ListenerInfo | undefined {
    const { listeners, interBrokerListenerName } = this.#broker.node;
    const rankOf = ({ name, securityProtocol, boundHost }: ListenerInfo): number => {
      if (securityProtocol === 'PLAINTEXT') return 4;
      const rank = securityProtocol === 'SSL' ? 1 : 0;
      if (name !== interBrokerListenerName) return rank;
      return isLoopback(boundHost) ? 5 : 2 + rank;
    };
    return listeners.filter(({ type }) => type === 'broker').sort((a, b) => rankOf(a) - rankOf(b))[0];
  }

  /** Serves a connection to a port that is only for HTTP. The socket must be paused. */
  acceptOnOtherPort(socket: Socket): void {
    const listener = this.protectingListener;
    this.#otherPorts.add(socket.localPort);
    if (listener === undefined) socket.destroy();
    else this.#broker.internals.listeners.acceptHttp(listener.name, socket);
  }

  /** Serves an HTTP connection, with the logins and permissions of its listener. */
  #serve(
    connection: Duplex,
    { listener, principal, remoteAddress }: ConnectionInfo,
    closedAreas: readonly Area[],
  ): void {
    this.#load().then(
      (page) => page.accept(connection, { listener, principal, remoteAddress, closedAreas }),
      (error: unknown) => {
        this.#options.logger.error('the page cannot be loaded', error);
        connection.destroy();
      },
    );
  }

  close(): void {
    this.#isClosed = true;
    void this.#page?.then(
      (page) => page.close(),
      () => {},
    );
  }

  #load(): Promise<Page> {
    this.#page ??= import('./index.ts').then(({ Page: LoadedPage }) => {
      if (this.#isClosed) throw new Error('the broker is stopping');
      const { version, command, allowedHosts } = this.#options;
      // Other brokers, and browsers that check a certificate, use these names.
      const advertised = this.#broker.node.listeners.flatMap((listener) =>
        listener.securityProtocol === 'PLAINTEXT' ? [] : (listener.advertised?.host ?? []),
      );
      return new LoadedPage({
        ...this.#options,
        allowedHosts: [...allowedHosts, ...advertised],
        version: version(),
        command: command(),
        broker: this.#broker,
      });
    });
    return this.#page;
  }
}

function isFromThisMachine({ remoteAddress, localAddress }: ConnectionInfo): boolean {
  return isLoopback(remoteAddress) || remoteAddress === localAddress;
}

function refuse(connection: Duplex, reason: string): void {
  connection.on('error', () => {});
  const body = `${reason}\n`;
  connection.end(
    `HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`,
  );
}
