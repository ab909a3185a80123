import type { Callback } from '../../../common/base/callback.ts';
import { type Clock, scheduleMicrotask } from '../../../common/base/clock.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { NodeChannel, NodeListenerAddress, NodeNetwork } from '../../../common/network/node-network.ts';
import { encodeRequest, readResponseHeader } from '../../../common/protocol/header.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../common/protocol/schema.ts';
import { THIS_NODE } from '../../../common/security/principal.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ConnectionInfo, PeerChannel, ResponseSink } from '../listeners/connection-info.ts';

export interface BrokerChannelOptions extends PickNodeContext<'nodeId' | 'clock' | 'image'> {
  readonly network: Pick<NodeNetwork, 'brokerChannel'>;
  readonly interBrokerListenerName: string;
  /** The timeout of a request to another broker. */
  readonly requestTimeoutMs: number;
  /** Handles a request to this broker. */
  handleFrame(frame: Buffer, connection: ConnectionInfo, sink: ResponseSink, channel: PeerChannel): void;
}

const SIZE_PREFIX_BYTES = 4;
const ALWAYS_CONNECTED: PeerChannel = { isConnected: () => true, onClose: () => () => {} };

/**
 * Sends requests from this broker to any broker of the cluster. A request to this broker uses no socket, because a
 * broker cannot always reach its own advertised address.
 *
 * Another broker handles the requests of one channel one by one. Requests that must not wait for each other need
 * separate channels.
 */
export class BrokerChannel {
  readonly #clientId: string;
  readonly #options: BrokerChannelOptions;
  readonly #nodeChannels = new Map<number, NodeChannel>();
  readonly #inProcessConnection: ConnectionInfo;
  #isClosed = false;

  constructor(clientId: string, options: BrokerChannelOptions) {
    this.#clientId = clientId;
    this.#options = options;
    this.#inProcessConnection = inProcessConnection(clientId, options.clock, options.interBrokerListenerName);
  }

  /** The leader of a partition; undefined when it has none or does not exist. */
  leaderOf(topic: string, partition: number): number | undefined {
    const leader = this.#options.image.topic(topic)?.partitions[partition]?.leader ?? -1;
    return leader < 0 ? undefined : leader;
  }

  /**
   * Sends a request in the highest version that both brokers have. `done` is called once, never before this method
   * returns, and not at all after {@link close}. Errors: BROKER_NOT_AVAILABLE, REQUEST_TIMED_OUT, UNSUPPORTED_VERSION.
   */
  send<Q extends Fields, P extends Fields>(
    brokerId: number,
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
    done: Callback<DecodedFields<P>>,
  ): void {
    if (this.#isClosed) return;
    const { nodeId, image, network, interBrokerListenerName, requestTimeoutMs } = this.#options;
    if (brokerId === nodeId) {
      this.#defer(() => this.#sendToSelf(request, response, body, (result) => this.#defer(() => done(result))));
      return;
    }
    const channel = getOrInsert(this.#nodeChannels, brokerId, () =>
      network.brokerChannel(this.#clientId, () => brokerAddress(image, brokerId, interBrokerListenerName)),
    );
    channel.send(request, response, body, requestTimeoutMs, (result) => {
      if (!this.#isClosed) done(result.error === undefined ? result.response : result.error);
    });
  }

  #defer(task: () => void): void {
    scheduleMicrotask(() => {
      if (!this.#isClosed) task();
    });
  }

  #sendToSelf<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
    done: Callback<DecodedFields<P>>,
  ): void {
    const version = request.versions.max;
    const disconnect = (reason: string): void => done(new KafkaError('BROKER_NOT_AVAILABLE', reason));
    const send = (chunks: Uint8Array[]): void => {
      const reader = new Reader(Buffer.concat(chunks).subarray(SIZE_PREFIX_BYTES));
      readResponseHeader(response, version, reader);
      done(response.decode(reader, version));
    };
    const sink = { send, disconnect, noResponse: () => disconnect('the request has no response') };
    try {
      const frame = Buffer.concat(encodeRequest(request, version, 0, this.#clientId, body)).subarray(SIZE_PREFIX_BYTES);
      this.#options.handleFrame(frame, this.#inProcessConnection, sink, ALWAYS_CONNECTED);
    } catch (error) {
      disconnect(String(error));
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const channel of this.#nodeChannels.values()) channel.close();
  }
}

/** The channels of one broker, one for each purpose. */
export class BrokerChannels {
  readonly #options: BrokerChannelOptions;
  readonly #channels: BrokerChannel[] = [];

  constructor(options: BrokerChannelOptions) {
    this.#options = options;
  }

  open(purpose: string): BrokerChannel {
    const channel = new BrokerChannel(`broker-${this.#options.nodeId}-${purpose}`, this.#options);
    this.#channels.push(channel);
    return channel;
  }

  close(): void {
    for (const channel of this.#channels) channel.close();
  }
}

/** The address of a broker on one of its listeners; undefined when it is not registered with that listener. */
export function brokerAddress(image: MetadataImage, id: number, listenerName: string): NodeListenerAddress | undefined {
  const endpoint = image.brokers.get(id)?.listeners.find(({ name }) => name === listenerName);
  return endpoint === undefined ? undefined : { id, host: endpoint.host, port: endpoint.port };
}

/** The connection of a request that a broker sends to itself. */
export function inProcessConnection(clientId: string, clock: Clock, interBrokerListenerName: string): ConnectionInfo {
  return {
    id: clientId,
    localAddress: '127.0.0.1',
    localPort: 0,
    remoteAddress: '127.0.0.1',
    remotePort: 0,
    listener: { name: interBrokerListenerName, type: 'broker', securityProtocol: 'PLAINTEXT', boundHost: '' },
    clientSoftwareName: 'unknown',
    clientSoftwareVersion: 'unknown',
    clientId,
    requestCount: 0,
    isPastBootstrap: true,
    lastFetchMs: -1,
    fetchedPartitions: [],
    connectedMs: clock.nowMs(),
    principal: THIS_NODE,
  };
}
