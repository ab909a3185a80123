import type { Duplex } from 'node:stream';
import type { BrokerServer } from '../broker/broker-server.ts';
import type { ConnectionInfo, ListenerInfo } from '../broker/listeners/connection-info.ts';
import { PAGE_IS_OFF } from './http/security.ts';
import type { Page, PageOptions } from './index.ts';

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
  #page: Promise<Page> | undefined;
  #isClosed = false;

  constructor(broker: BrokerServer, options: DoorOptions) {
    this.#broker = broker;
    this.#options = options;
  }

  /**
   * Serves the HTTP clients of a broker's listeners, unless the listener is protected or others can reach it. Programs on this
   * machine always get health and metrics, because container health checks need them.
   */
  readonly accept = (connection: Duplex, { listener, remoteAddress }: ConnectionInfo): void => {
    if (this.serves(listener)) this.serve(connection);
    else if (listener.securityProtocol.startsWith('SASL')) {
      refuse(connection, 'There is no page on a listener that asks for a login.');
    } else if (isLoopback(remoteAddress)) this.serve(connection, true);
    else refuse(connection, PAGE_IS_OFF);
  };

  /** True when HTTP clients of a listener get the page. */
  serves({ type, securityProtocol, boundHost }: ListenerInfo): boolean {
    return (
      type === 'broker' &&
      !securityProtocol.startsWith('SASL') &&
      (this.#options.isForEverybody || isLoopback(boundHost))
    );
  }

  /** Serves an HTTP connection; `isStatusOnly` = only health and metrics. */
  serve(connection: Duplex, isStatusOnly = false): void {
    this.#load().then(
      (page) => page.accept(connection, isStatusOnly),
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
      const { version, command } = this.#options;
      return new LoadedPage({
        ...this.#options,
        version: version(),
        command: command(),
        broker: this.#broker,
      });
    });
    return this.#page;
  }
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
}

function refuse(connection: Duplex, reason: string): void {
  connection.on('error', () => {});
  const body = `${reason}\n`;
  connection.end(
    `HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`,
  );
}
