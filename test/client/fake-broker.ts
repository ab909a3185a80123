import { createServer, type Server, type Socket } from 'node:net';
import { FrameSplitter } from '../../src/common/network/frame-splitter.ts';
import { ApiKey } from '../../src/common/protocol/api-keys.ts';
import { encodeResponse, type RequestHeader, readRequestHeader, skipTags } from '../../src/common/protocol/header.ts';
import { apis } from '../../src/common/protocol/messages/all.ts';
import { Reader } from '../../src/common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../src/common/protocol/schema.ts';

/** The outcome of a request: a response, no response, or a closed connection. */
type Outcome = object | 'silence' | 'close';
type Script = (body: never, header: RequestHeader) => Outcome | Promise<Outcome>;

/** A received request, decoded. */
export interface SeenRequest {
  readonly apiKey: number;
  readonly version: number;
  readonly body: unknown;
}

/** A broker whose responses come from scripts. It advertises only requests that have a script. */
export class FakeBroker {
  readonly port: number;
  readonly seen: SeenRequest[] = [];
  readonly sockets = new Set<Socket>();
  /** The highest supported version by API key; without an entry all versions are supported. */
  readonly maxVersions = new Map<number, number>();
  nodeId = 1;
  connections = 0;
  /** The number of connections to close before one is served, as a proxy does while its broker starts. */
  closesFirst = 0;
  readonly #scripts = new Map<number, Script>();
  readonly #server: Server;

  private constructor(server: Server) {
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('the fake broker does not listen');
    this.port = address.port;
    this.#server = server;
    server.on('connection', (socket) => this.#serve(socket));
    this.script(ApiKey.ApiVersions, () => ({ apiKeys: this.#apiKeys() }));
  }

  static async start(port = 0): Promise<FakeBroker> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
    return new FakeBroker(server);
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  script(apiKey: number, script: Script): this {
    this.#scripts.set(apiKey, script);
    return this;
  }

  /** Answers requests of a schema with a typed body. */
  on<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    _response: MessageSchema<P>,
    answer: (
      body: DecodedFields<Q>,
      header: RequestHeader,
    ) => InputFields<P> | 'silence' | 'close' | Promise<InputFields<P>>,
  ): this {
    return this.script(request.apiKey, answer);
  }

  /** The bodies of all requests that were received for an API. */
  bodies<Q extends Fields>(request: MessageSchema<Q>): DecodedFields<Q>[] {
    return this.seen.filter((one) => one.apiKey === request.apiKey).map((one) => one.body as DecodedFields<Q>);
  }

  #apiKeys() {
    return [...this.#scripts.keys()].map((apiKey) => {
      const range = apis.get(apiKey)?.request.versions;
      const maxVersion = Math.min(range?.max ?? 0, this.maxVersions.get(apiKey) ?? 32767);
      return { apiKey, minVersion: range?.min ?? 0, maxVersion };
    });
  }

  #serve(socket: Socket): void {
    this.connections++;
    if (this.connections <= this.closesFirst) {
      socket.destroy();
      return;
    }
    this.sockets.add(socket);
    const splitter = new FrameSplitter(100_000_000, (frame) => {
      queue = queue.then(() => this.#answer(socket, frame));
    });
    let queue = Promise.resolve();
    socket.on('data', (chunk) => {
      try {
        splitter.push(chunk);
      } catch {
        socket.destroy();
      }
    });
    socket.on('error', () => {});
    socket.on('close', () => this.sockets.delete(socket));
  }

  async #answer(socket: Socket, frame: Buffer): Promise<void> {
    const reader = new Reader(frame);
    const header = readRequestHeader(reader);
    const { apiKey, apiVersion, correlationId } = header;
    const api = apis.get(apiKey);
    const script = this.#scripts.get(apiKey);
    if (api === undefined || script === undefined) {
      socket.destroy();
      return;
    }
    const isTooNew = apiVersion > (this.maxVersions.get(apiKey) ?? 32767);
    if (apiKey === ApiKey.ApiVersions && isTooNew) {
      const errorResponse = { errorCode: 35, apiKeys: this.#apiKeys().filter((one) => one.apiKey === apiKey) };
      for (const chunk of encodeResponse(api.response, 0, correlationId, errorResponse)) socket.write(chunk);
      return;
    }
    if (api.request.isFlexible(apiVersion)) skipTags(reader);
    const body = api.request.decode(reader, apiVersion);
    this.seen.push({ apiKey, version: apiVersion, body });
    const outcome = await script(body as never, header);
    if (outcome === 'close') socket.destroy();
    else if (typeof outcome === 'object') {
      for (const chunk of encodeResponse(api.response, apiVersion, correlationId, outcome)) socket.write(chunk);
    }
  }

  dropConnections(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  async close(): Promise<void> {
    this.dropConnections();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }
}
