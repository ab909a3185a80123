import { Duplex } from 'node:stream';
import type { Clock } from '../base/clock.ts';
import { KafkaError } from '../base/kafka-error.ts';
import type { Logger } from '../base/logger.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../protocol/schema.ts';
import type { Connector } from './connector.ts';
import { PeerConnection, type PeerResult } from './peer-connection.ts';
import type { SettingsReader } from './settings.ts';

/** The address of a node on one of its listeners. */
export interface NodeListenerAddress {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

/** The security settings of the connections to one listener of other nodes. */
export interface NodeConnectOptions {
  /** Adds TLS to the streams of a connector. */
  readonly withTls?: (connector: Connector) => Connector;
  /** The settings `sasl.mechanism` and `sasl.jaas.config`, if the listener requires authentication. */
  readonly saslConfig?: SettingsReader | undefined;
}

/** The security settings for the inter-broker listener and for the controller listener. */
export type InterNodeConnectOptions = Readonly<Record<'broker' | 'controller', NodeConnectOptions>>;

export interface NodeNetworkOptions {
  readonly clock: Clock;
  /** Connects to a node: by plain TCP or a simulated network. */
  readonly connector: Connector;
  readonly logger?: Pick<Logger, 'info' | 'error'>;
  /** Default: neither TLS nor SASL. */
  readonly connectOptions?: InterNodeConnectOptions;
  /** The known addresses of a node on all listeners, for {@link NodeNetwork.isolateFrom}. */
  addressesOf(nodeId: number): readonly { readonly host: string; readonly port: number }[];
}

interface OpenStream {
  readonly stream: Duplex;
  readonly host: string;
  readonly port: number;
}

/**
 * All connections from this node to other nodes: for the quorum, the active controller and replica fetchers. They are
 * managed together so that a network partition can be simulated.
 */
export class NodeNetwork {
  readonly #options: NodeNetworkOptions;
  readonly #streams = new Set<OpenStream>();
  readonly #channels = new Set<NodeChannel>();
  /** The reason of the last failed authentication at each address. */
  readonly #authFailures = new Map<string, string>();
  #blockedNodes: ReadonlySet<number> = new Set();
  #isClosed = false;

  constructor(options: NodeNetworkOptions) {
    this.#options = options;
  }

  /** Connects to any node. The stream fails when this node is partitioned from the other one, or closed. */
  readonly connector: Connector = (host, port, receive) => {
    if (this.#isClosed) return failedStream('this node is closed');
    if (this.#isBlocked(host, port)) return failedStream('the network is cut');
    const stream = this.#options.connector(host, port, receive);
    const open = { stream, host, port };
    this.#streams.add(open);
    stream.once('close', () => this.#streams.delete(open));
    return stream;
  };

  /**
   * Creates a channel to one broker, whose address may change. The first request opens the connection. The other side
   * handles the requests of a channel one by one, so requests that must not wait for each other need separate channels.
   * @param destination the current address of the node; undefined while it is not known
   * @param reusesMemory true when responses are valid only until `done` returns
   */
  brokerChannel(
    clientId: string,
    destination: () => NodeListenerAddress | undefined,
    reusesMemory = false,
  ): NodeChannel {
    return this.#createChannel(this.brokerConnectOptions, { clientId, destination, reusesMemory });
  }

  /** The security settings of this node's connections to brokers. */
  get brokerConnectOptions(): NodeConnectOptions {
    return this.#options.connectOptions?.broker ?? {};
  }

  /** Creates a channel to one controller, like {@link brokerChannel}. */
  controllerChannel(clientId: string, destination: () => NodeListenerAddress | undefined): NodeChannel {
    return this.#createChannel(this.#options.connectOptions?.controller ?? {}, {
      clientId,
      destination,
      reusesMemory: false,
    });
  }

  #createChannel(
    connectOptions: NodeConnectOptions,
    options: Pick<NodeChannelOptions, 'clientId' | 'destination' | 'reusesMemory'>,
  ): NodeChannel {
    const channel = new NodeChannel({
      ...options,
      clock: this.#options.clock,
      connector: connectOptions.withTls?.(this.connector) ?? this.connector,
      saslConfig: connectOptions.saslConfig,
      onAuthentication: (address, error) => this.#logAuthentication(address, connectOptions, error),
      onClosed: () => this.#channels.delete(channel),
    });
    this.#channels.add(channel);
    return channel;
  }

  // All channels to a node keep retrying, so only a change is logged.
  #logAuthentication(
    { host, port }: NodeListenerAddress,
    { saslConfig }: NodeConnectOptions,
    error: KafkaError | undefined,
  ): void {
    const address = `${host}:${port}`;
    const { logger } = this.#options;
    if (this.#isClosed || this.#authFailures.get(address) === error?.message) return;
    if (error === undefined) {
      this.#authFailures.delete(address);
      logger?.info(`this node has now logged in at ${address}`);
      return;
    }
    this.#authFailures.set(address, error.message);
    const mechanismText = saslConfig === undefined ? '' : ` with ${saslConfig.string('sasl.mechanism')}`;
    logger?.error(`this node cannot authenticate at ${address}${mechanismText}, and keeps trying: ${error.message}`);
  }

  /**
   * Simulates a network partition from these nodes: open connections close, new ones fail. The new list replaces the
   * old one. Traffic from these nodes to this node is not affected.
   */
  isolateFrom(nodeIds: readonly number[]): void {
    this.#blockedNodes = new Set(nodeIds);
    for (const { stream, host, port } of [...this.#streams]) {
      if (this.#isBlocked(host, port)) stream.destroy(new Error('the network is cut'));
    }
  }

  #isBlocked(host: string, port: number): boolean {
    for (const id of this.#blockedNodes) {
      for (const address of this.#options.addressesOf(id)) {
        if (address.port === port && address.host === host) return true;
      }
    }
    return false;
  }

  close(): void {
    this.#isClosed = true;
    for (const channel of [...this.#channels]) channel.close();
    for (const { stream } of [...this.#streams]) stream.destroy();
  }
}

// The stream fails asynchronously, so that the caller can add its listeners first.
function failedStream(reason: string): Duplex {
  const stream = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
  stream.destroy(new Error(reason));
  return stream;
}

interface NodeChannelOptions {
  readonly clientId: string;
  readonly destination: () => NodeListenerAddress | undefined;
  readonly reusesMemory: boolean;
  readonly clock: Clock;
  readonly connector: Connector;
  readonly saslConfig: SettingsReader | undefined;
  readonly onAuthentication: (address: NodeListenerAddress, error: KafkaError | undefined) => void;
  readonly onClosed: () => void;
}

/** A request channel to one node. It connects on demand, and reconnects after a failure. */
export class NodeChannel {
  readonly #options: NodeChannelOptions;
  #connection: PeerConnection | undefined;
  #address: NodeListenerAddress | undefined;
  #isClosed = false;

  constructor(options: NodeChannelOptions) {
    this.#options = options;
  }

  /**
   * Sends a request in the highest version that both sides support, at least `minVersion`. `done` is called exactly
   * once, and never before this method returns. Errors: BROKER_NOT_AVAILABLE when the address is not known, the node
   * cannot be reached or the connection breaks; REQUEST_TIMED_OUT after `timeoutMs` (the connection is then closed);
   * UNSUPPORTED_VERSION.
   */
  send<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
    timeoutMs: number,
    done: (result: PeerResult<DecodedFields<P>>) => void,
    minVersion = 0,
  ): void {
    const connection = this.#open();
    if (connection === undefined) {
      const error = new KafkaError('BROKER_NOT_AVAILABLE', 'the node cannot be reached: its address is not known');
      this.#options.clock.schedule(0, () => done({ error }));
      return;
    }
    connection.send(request, response, body, timeoutMs, done, minVersion);
  }

  #open(): PeerConnection | undefined {
    const address = this.#isClosed ? undefined : this.#options.destination();
    if (this.#isCurrentAddress(address) && this.#connection?.isClosed === false) return this.#connection;
    this.disconnect('the node has another address now');
    if (address === undefined) return undefined;
    const { clientId, connector, clock, reusesMemory, saslConfig } = this.#options;
    this.#address = address;
    this.#connection = new PeerConnection({
      host: address.host,
      port: address.port,
      clientId,
      connector,
      clock,
      reusesMemory,
      saslConfig,
      onAuthentication: (error) => this.#options.onAuthentication(address, error),
    });
    return this.#connection;
  }

  #isCurrentAddress(address: NodeListenerAddress | undefined): boolean {
    const known = this.#address;
    return address?.id === known?.id && address?.host === known?.host && address?.port === known?.port;
  }

  /** Closes the connection if the node is known to have another address now. */
  disconnectIfMoved(): void {
    const address = this.#options.destination();
    if (address !== undefined && !this.#isCurrentAddress(address)) this.disconnect('the node has another address now');
  }

  /** Closes the connection, if there is one. Requests without a response fail with BROKER_NOT_AVAILABLE. */
  disconnect(reason: string): void {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.close(reason);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.disconnect('this node is closed');
    this.#options.onClosed();
  }
}
