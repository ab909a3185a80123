/**
 * A proxy that adds network latency to a plaintext cluster, and counts the requests and serial round trips of its
 * clients. It replaces the advertised ports in responses with its own, so the brokers need no special listener. It also
 * hides the config by which ottla recognizes its own brokers, so a command that finds no local instance treats them as
 * Apache Kafka.
 */
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { SERVES_HTTP_CONFIG } from '../../src/common/base/client-ids.ts';
import { FrameSplitter } from '../../src/common/network/frame-splitter.ts';
import { ApiKey, apiNames } from '../../src/common/protocol/api-keys.ts';
import { ErrorCode } from '../../src/common/protocol/error-codes.ts';
import { encodeResponse, readResponseHeader } from '../../src/common/protocol/header.ts';
import { apiVersionsResponse } from '../../src/common/protocol/messages/18-api-versions.ts';
import * as messages from '../../src/common/protocol/messages/index.ts';
import { Reader } from '../../src/common/protocol/reader.ts';
import type { Fields, MessageSchema } from '../../src/common/protocol/schema.ts';

type ApiName = keyof typeof ApiKey;

export interface ProxyOptions {
  /** The time of one round trip. The default is 0, which only counts. */
  readonly roundTripMs?: number;
  /** The highest version that the brokers announce for an API; -1 hides the API. */
  readonly maxVersions?: Partial<Record<ApiName, number>>;
  /** Replaces the frame of a response, to imitate another server. Frames are without their size. */
  readonly rewrite?: (response: Buffer, request: Buffer) => Buffer;
  /** Returns fields to replace in a response. Those that it does not have are ignored. */
  readonly override?: (apiName: ApiName) => object | undefined;
}

export interface Traffic {
  /**
   * The longest chain of TCP connects and requests in which each began after the response to the previous one had
   * arrived.
   */
  readonly roundTrips: number;
  readonly connections: number;
  readonly requests: Partial<Record<ApiName, number>>;
  /** One line for each round trip with its requests, to find out why a chain is long. */
  readonly trace: string;
}

/** The limits of Kafka 2.8 that matter for round trips: no batched FindCoordinator or OffsetFetch, and only classic groups. */
export const KAFKA_2_8: NonNullable<ProxyOptions['maxVersions']> = {
  ListOffsets: 6,
  Metadata: 11,
  FindCoordinator: 3,
  OffsetFetch: 7,
  ListGroups: 4,
  DescribeGroups: 5,
  DescribeCluster: 0,
  DescribeQuorum: -1,
  ConsumerGroupDescribe: -1,
  ShareGroupDescribe: -1,
  StreamsGroupDescribe: -1,
  DescribeTopicPartitions: -1,
};

const MAX_FRAME_BYTES = 200_000_000;
const WITH_ADDRESSES = new Set<number>([ApiKey.Metadata, ApiKey.FindCoordinator, ApiKey.DescribeCluster]);

/** A host and its port, as they follow each other in every response that has addresses. */
function addressBytes(host: string, port: number): Buffer {
  const bytes = Buffer.concat([Buffer.from(host), Buffer.alloc(4)]);
  bytes.writeInt32BE(port, bytes.length - 4);
  return bytes;
}

function framed(frame: Buffer): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), frame]);
  bytes.writeInt32BE(frame.length);
  return bytes;
}

function withFields(frame: Buffer, apiName: string, version: number, fields: object): Buffer {
  const name = `${apiName.replace(/^./, (first) => first.toLowerCase())}Response`;
  const schema = Reflect.get(messages, name) as MessageSchema<Fields>;
  const reader = new Reader(frame);
  const correlationId = readResponseHeader(schema, version, reader);
  const body = { ...schema.decode(reader, version), ...fields };
  return Buffer.concat(encodeResponse(schema, version, correlationId, body as never));
}

/** Returns a function that runs steps in their order, none before its time. */
function timedQueue(): (atMs: number, step: () => void) => void {
  const steps: [number, () => void][] = [];
  const runDue = (): void => {
    while (steps[0] !== undefined && steps[0][0] <= performance.now()) steps.shift()?.[1]();
    if (steps[0] !== undefined) setTimeout(runDue, steps[0][0] - performance.now());
  };
  return (atMs, step) => {
    if (steps.push([atMs, step]) === 1) runDue();
  };
}

export class DelayingProxy {
  /** The proxy's address for each broker, in the order of the given ones. */
  readonly addresses: string[] = [];
  readonly clientIds = new Set<string>();
  readonly #options: ProxyOptions;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #clientIdsBySocket = new WeakMap<Socket, string>();
  readonly #replacements: [Buffer, Buffer][] = [];
  #events: { readonly name: ApiName | 'connect'; readonly depth: number; isProbe?: boolean }[] = [];
  /** The length of the longest chain whose last response has reached the client. */
  #completedDepth = 0;

  private constructor(options: ProxyOptions) {
    this.#options = options;
  }

  /** @param brokers the advertised addresses of all brokers, separated by commas */
  static async start(brokers: string, options: ProxyOptions = {}): Promise<DelayingProxy> {
    const proxy = new DelayingProxy(options);
    for (const address of brokers.split(',')) {
      const colon = address.lastIndexOf(':');
      const [host, port] = [address.slice(0, colon), Number(address.slice(colon + 1))];
      const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => proxy.#serve(client, host, port));
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      const proxyPort = (server.address() as AddressInfo).port;
      proxy.#servers.push(server);
      proxy.#replacements.push([addressBytes(host, port), addressBytes(host, proxyPort)]);
      proxy.addresses.push(`${host}:${proxyPort}`);
    }
    return proxy;
  }

  /** The address of the first broker. */
  get bootstrap(): string {
    return this.addresses[0] ?? '';
  }

  /** Returns the traffic since the last call. */
  takeTraffic(): Traffic {
    const events = this.#events;
    [this.#events, this.#completedDepth] = [[], 0];
    const requests: Traffic['requests'] = {};
    const rounds: Map<string, number>[] = [];
    for (const { name, depth, isProbe } of events) {
      if (name !== 'connect') requests[name] = (requests[name] ?? 0) + 1;
      const round = rounds[depth - 1] ?? new Map<string, number>();
      const label = isProbe ? 'probe' : name;
      rounds[depth - 1] = round.set(label, (round.get(label) ?? 0) + 1);
    }
    const lines = rounds.map((round, at) => `${at + 1}: ${Array.from(round, (it) => it.join(' x')).join(', ')}`);
    // Loopback completes a connect at once. Over a real network, the client would wait a round trip for each probe.
    const probeCount = new Set(events.flatMap(({ isProbe, depth }) => (isProbe ? depth : []))).size;
    const connections = events.filter(({ name }) => name === 'connect').length;
    return { roundTrips: rounds.length + probeCount, connections, requests, trace: lines.join('\n') };
  }

  /** Closes all connections that have sent this client id, as a port forward does when it restarts. Returns their number. */
  dropConnectionsOf(clientId: string): number {
    const sockets = [...this.#sockets].filter((socket) => this.#clientIdsBySocket.get(socket) === clientId);
    for (const socket of sockets) socket.destroy();
    return sockets.length;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  #serve(client: Socket, host: string, port: number): void {
    const oneWayMs = (this.#options.roundTripMs ?? 0) / 2;
    const connectedMs = performance.now() + 2 * oneWayMs;
    const events = this.#events;
    const connectEvent = { name: 'connect' as const, depth: this.#completedDepth + 1, isProbe: true };
    events.push(connectEvent);
    const broker = connect({ host, port, noDelay: true });
    const [toBroker, toClient] = [timedQueue(), timedQueue()];
    const upstream = (step: () => void): void => toBroker(Math.max(connectedMs, performance.now()) + oneWayMs, step);
    const downstream = (step: () => void): void => toClient(performance.now() + oneWayMs, step);
    const pending = new Map<number, { apiKey: number; version: number; depth: number; request: Buffer | undefined }>();
    const requests = new FrameSplitter(MAX_FRAME_BYTES, (frame) => {
      const [apiKey, version] = [frame.readInt16BE(0), frame.readInt16BE(2)];
      const depth = Math.max(connectEvent.depth, this.#completedDepth) + 1;
      connectEvent.isProbe = false;
      const clientId = frame.toString('utf8', 10, 10 + frame.readInt16BE(8));
      this.clientIds.add(clientId);
      this.#clientIdsBySocket.set(client, clientId);
      events.push({ name: apiNames.get(apiKey) as ApiName, depth });
      pending.set(frame.readInt32BE(4), {
        apiKey,
        version,
        depth,
        request: this.#options.rewrite && Buffer.from(frame),
      });
    });
    const responses = new FrameSplitter(MAX_FRAME_BYTES, (frame) => {
      const { apiKey = -1, version = 0, depth = 0, request } = pending.get(frame.readInt32BE(0)) ?? {};
      const bytes = this.#rewritten((request && this.#options.rewrite?.(frame, request)) ?? frame, apiKey, version);
      downstream(() => {
        if (events === this.#events) this.#completedDepth = Math.max(this.#completedDepth, depth);
        client.write(bytes);
      });
    });
    client.on('data', (chunk: Buffer) => {
      requests.push(chunk);
      upstream(() => broker.write(chunk));
    });
    broker.on('data', (chunk: Buffer) => responses.push(chunk));
    for (const event of ['end', 'close']) client.on(event, () => upstream(() => broker.end()));
    broker.on('close', () => downstream(() => client.end()));
    for (const socket of [client, broker]) {
      this.#sockets.add(socket);
      socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket));
    }
  }

  #rewritten(frame: Buffer, apiKey: number, version: number): Buffer {
    const { maxVersions } = this.#options;
    const maxVersion = maxVersions?.ApiVersions ?? version;
    if (apiKey === ApiKey.ApiVersions && version > maxVersion) {
      const body = { errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys: [{ apiKey, maxVersion }] };
      return Buffer.concat(encodeResponse(apiVersionsResponse, 0, frame.readInt32BE(0), body));
    }
    if (apiKey === ApiKey.ApiVersions && maxVersions !== undefined && frame.readInt16BE(4) === 0) {
      const reader = new Reader(frame);
      const correlationId = readResponseHeader(apiVersionsResponse, version, reader);
      const body = apiVersionsResponse.decode(reader, version);
      const apiKeys = body.apiKeys.flatMap((api) => {
        const limit = maxVersions[apiNames.get(api.apiKey) as ApiName] ?? api.maxVersion;
        return limit < 0 ? [] : { ...api, maxVersion: Math.min(limit, api.maxVersion) };
      });
      return Buffer.concat(encodeResponse(apiVersionsResponse, version, correlationId, { ...body, apiKeys }));
    }
    const apiName = apiNames.get(apiKey) as ApiName;
    const fields = apiKey === ApiKey.ApiVersions ? undefined : this.#options.override?.(apiName);
    const bytes = fields === undefined ? framed(frame) : withFields(frame, apiName, version, fields);
    if (apiKey === ApiKey.DescribeConfigs && bytes.includes(SERVES_HTTP_CONFIG))
      bytes.write('x', bytes.indexOf(SERVES_HTTP_CONFIG));
    for (const [advertised, proxied] of WITH_ADDRESSES.has(apiKey) ? this.#replacements : [])
      for (let at = bytes.indexOf(advertised); at >= 0; at = bytes.indexOf(advertised, at + 1)) proxied.copy(bytes, at);
    return bytes;
  }
}
