import { existsSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { dirname, join } from 'node:path';
import { KafkaError } from '../../../base/kafka-error.ts';
import type { Logger } from '../../../base/logger.ts';
import { packageVersion } from '../../../base/package-version.ts';
import { SECURITY_FILE_NAMES } from '../../../base/system/files/safe-removal.ts';
import type { BrokerServer } from '../../../broker/broker-server.ts';
import type { ListenerInfo } from '../../../broker/listeners/connection-info.ts';
import { commandName } from '../../../cluster/processes/command-name.ts';
import { INTERNAL_LISTENER } from '../../../cluster/spec/server-properties.ts';
import { schemeOf } from '../../../http/cross-site.ts';
import { PageDoor } from '../../../node/http/entry.ts';
import { USERS_VARIABLE } from '../../shared/options/security-options.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { ServeOptions } from './properties.ts';

/** The file that ottla writes for the clients of a protected broker; undefined when properties of the user's protect it. */
function commandConfigOf(
  { node }: BrokerServer,
  clusterDirectory: string | undefined,
  options: ServeOptions,
  io: ToolIo,
) {
  const path = join(clusterDirectory ?? node.logDirs[0] ?? '', SECURITY_FILE_NAMES.client);
  const isWritten =
    clusterDirectory === undefined
      ? options.tls || options.user?.length || io.env[USERS_VARIABLE]
      : node.interBrokerListenerName !== INTERNAL_LISTENER &&
        node.controllerProtocol !== 'PLAINTEXT' &&
        existsSync(path);
  return isWritten ? path : undefined;
}

/** The page of `ottla serve`, on the port of the broker and, if asked for, on other ports for the schema registry. */
export class ServedPage {
  readonly #broker: BrokerServer;
  readonly #options: ServeOptions;
  readonly #door: PageDoor;
  readonly #registries: Server[] = [];
  readonly registryUrls: string[] = [];

  constructor(broker: BrokerServer, options: ServeOptions, logger: Logger, io: ToolIo) {
    this.#broker = broker;
    this.#options = options;
    const clusterDirectory = options.faults === undefined ? undefined : dirname(dirname(options.faults));
    this.#door = new PageDoor(broker, {
      clock: io.clock,
      random: io.random,
      logger,
      isForEverybody: options.page === true,
      allowedHosts: options.allowedHost,
      clusterDirectory,
      commandConfig: commandConfigOf(broker, clusterDirectory, options, io),
      version: packageVersion,
      command: () => commandName(io.env, io.cwd),
    });
    broker.gateway.serveHttp(this.#door.accept);
  }

  /** The address for a browser on this machine; undefined when no listener serves the page. */
  get url(): string | undefined {
    return this.#urlOf(this.#broker.node.listeners.find((candidate) => this.#door.serves(candidate)));
  }

  /** The address at which programs on this machine find the schema registry. */
  get localUrl(): string | undefined {
    return this.#urlOf(this.#broker.node.listeners.find(({ type }) => type === 'broker'));
  }

  #urlOf(listener: ListenerInfo | undefined): string | undefined {
    if (listener === undefined) return undefined;
    const { boundHost, name } = listener;
    const isLocal = boundHost === '' || /^(?:0\.0\.0\.0|::1?|127\.\d+\.\d+\.\d+|localhost)$/.test(boundHost);
    const host = isLocal ? 'localhost' : boundHost.includes(':') ? `[${boundHost}]` : boundHost;
    return `${schemeOf(listener)}://${host}:${this.#broker.port(name)}`;
  }

  /** Opens the ports of `--schema-registry`. Throws KafkaError NETWORK_EXCEPTION when one is in use. */
  async openRegistryPorts(): Promise<void> {
    for (const port of this.#options.schemaRegistry) await this.#openRegistryPort(port);
    const open = this.#broker.node.listeners.find(
      ({ type, securityProtocol }) => type === 'broker' && securityProtocol === 'PLAINTEXT',
    );
    for (const port of this.#options.openSchemaRegistry ?? []) await this.#openRegistryPort(port, open);
  }

  /** @param listener the listener whose clients the port serves; by default the best protected one */
  async #openRegistryPort(port: number, listener?: ListenerInfo): Promise<void> {
    const { host = '127.0.0.1' } = this.#options;
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      if (listener === undefined) this.#door.acceptOnOtherPort(socket);
      else this.#broker.internals.listeners.acceptHttp(listener.name, socket);
    });
    this.#registries.push(server);
    await new Promise<void>((resolve, reject) => {
      server.once('error', (error: NodeJS.ErrnoException) => {
        const why = error.code === 'EADDRINUSE' ? 'the port is in use' : error.message;
        const message = `the schema registry cannot listen on ${host}:${port}: ${why}; choose another one with --schema-registry PORT`;
        reject(new KafkaError('NETWORK_EXCEPTION', message));
      });
      server.listen({ host, port }, resolve);
    });
    const address = server.address();
    const bound = typeof address === 'object' && address !== null ? address.port : port;
    const scheme = schemeOf(listener ?? this.#door.protectingListener);
    this.registryUrls.push(`${scheme}://${host === '127.0.0.1' || host === '0.0.0.0' ? 'localhost' : host}:${bound}`);
  }

  close(): void {
    for (const server of this.#registries) server.close();
    this.#door.close();
  }
}
