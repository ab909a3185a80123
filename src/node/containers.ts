/** `--containers` in one node: its listener, and its ports on the bridges of Docker and Podman. Loaded only with that option. */

import type { Clock, Timer } from '../common/base/clock.ts';
import { messageOf } from '../common/base/errors.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import type { Logger } from '../common/base/logger.ts';
import {
  type Bridge,
  containerBridges,
  isContainerAddress,
  MAY_HAVE_BRIDGES,
} from '../common/base/system/container-bridges.ts';
import {
  brokerListenersOf,
  CONTAINER_LISTENER,
  defaultContainerPort,
  withContainerListener,
} from '../common/configs/container-listener.ts';
import { type ContainerAddresses, containerAddresses } from '../local/cluster/container-addresses.ts';
import type { ListenFunction, ListeningServer, ListenOptions } from '../server/broker/index.ts';
import type { StartedNode } from './start-node.ts';

/** The container engine may start after the broker, and Podman creates its bridge with the first container. */
const BRIDGE_POLL_MS = 1000;
const MAX_REPORTED_PEERS = 20;
const PORT_HINT = '--containers-port chooses another one';

export interface ContainerOptions {
  /** The port for containers; by default it follows from the port of the first listener. */
  readonly port?: number | undefined;
}

/** The addresses of a node that was started with `containers`. */
export function containerAddressesOfNode({ broker, http }: StartedNode): ContainerAddresses {
  const { securityProtocol = '' } = broker.node.listeners.find(({ name }) => name === CONTAINER_LISTENER) ?? {};
  return containerAddresses([broker.port(CONTAINER_LISTENER)], securityProtocol.endsWith('SSL'), http !== undefined);
}

/** Makes one node reachable from containers. */
export class ContainerAccess {
  readonly #port: number | undefined;
  readonly #listen: ListenFunction;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #reportedPeers = new Set<string>();

  constructor(
    { listen, clock, logger }: { listen: ListenFunction; clock: Clock; logger: Logger },
    { port }: ContainerOptions,
  ) {
    this.#port = port;
    this.#listen = listen;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Adds the listener, unless a launcher has done it. Throws KafkaError INVALID_CONFIG. */
  addListener(properties: ReadonlyMap<string, string>): Map<string, string> {
    const listeners = brokerListenersOf(properties);
    const [first] = listeners;
    if (first === undefined) throw new KafkaError('INVALID_CONFIG', '--containers needs a node that is a broker');
    // The broker itself reports a listener without a port.
    if (Number.isNaN(first.port) || listeners.some(({ name }) => name === CONTAINER_LISTENER))
      return new Map(properties);
    const containerPort = this.#port ?? defaultContainerPort(first.port);
    const conflicting = listeners.find((listener) => containerPort !== 0 && listener.port === containerPort);
    if (conflicting === undefined) return withContainerListener(properties, containerPort, first);
    const why = `containers need a port of their own, but ${containerPort} is that of the listener ${conflicting.name}`;
    throw new KafkaError('INVALID_CONFIG', `${why}; ${PORT_HINT}`);
  }

  /** Binds the ports of the broker's listeners. The port for containers is bound on the bridges, too. */
  readonly listen: ListenFunction = async (options) => {
    if (options.listenerName !== CONTAINER_LISTENER || options.host !== '127.0.0.1') return this.#listen(options);
    let local: ListeningServer | undefined;
    try {
      local = await this.#listen(options);
      const { port } = local;
      const onBridges = await this.listenOnBridges({ ...options, port });
      return {
        port,
        close() {
          local?.close();
          onBridges.close();
        },
      };
    } catch (error) {
      local?.close();
      const isInUse = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
      throw new Error(`${isInUse ? 'the port for containers is in use' : messageOf(error)}; ${PORT_HINT}`, {
        cause: error,
      });
    }
  };

  /**
   * Listens on every bridge, including later ones. Rejects with a readable message when the port is in use on an
   * existing bridge.
   */
  async listenOnBridges(options: Omit<ListenOptions, 'host'>): Promise<Pick<ListeningServer, 'close'>> {
    const servers = new Map<string, ListeningServer>();
    const warnings = new Set<string>();
    let timer: Timer | undefined;
    let isClosed = false;
    const close = (): void => {
      isClosed = true;
      timer?.cancel();
      for (const server of servers.values()) server.close();
    };
    const bindNewBridges = async (onFailure: (error: Error) => void): Promise<void> => {
      for (const bridge of containerBridges().filter(({ address }) => !servers.has(address)))
        await this.#listenOn(bridge, options).then((server) => servers.set(bridge.address, server), onFailure);
      if (isClosed) close();
      else timer = this.#clock.schedule(BRIDGE_POLL_MS, () => void bindNewBridges(warnOnce), true);
    };
    const warnOnce = ({ message }: Error): void => {
      if (!warnings.has(message)) this.#logger.warn(message);
      warnings.add(message);
    };
    const fail = (error: Error): never => {
      close();
      throw error;
    };
    if (MAY_HAVE_BRIDGES) await bindNewBridges(fail);
    return { close };
  }

  #listenOn({ name, address }: Bridge, options: Omit<ListenOptions, 'host'>): Promise<ListeningServer> {
    // Linux takes packets for the address of a bridge on every interface, so the peer is checked, too.
    const onStream: ListenOptions['onStream'] = (stream) => {
      const { remoteAddress } = stream;
      if (remoteAddress !== undefined && isContainerAddress(remoteAddress)) return options.onStream(stream);
      stream.destroy();
      if (remoteAddress !== undefined) this.#reportPeer(remoteAddress);
    };
    return this.#listen({ ...options, host: address, onStream }).catch((error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'is in use' : `cannot be used (${error.code ?? error.message})`;
      const message = `the port ${options.port} for containers ${why} on ${address}, the address of ${name}`;
      throw new KafkaError('NETWORK_EXCEPTION', message);
    });
  }

  #reportPeer(address: string): void {
    if (this.#reportedPeers.has(address) || this.#reportedPeers.size >= MAX_REPORTED_PEERS) return;
    this.#reportedPeers.add(address);
    this.#logger.warn(`rejecting connections from ${address}: it is not on a bridge of Docker or Podman`);
  }
}
