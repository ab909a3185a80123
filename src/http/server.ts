import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { runStepsInSlices } from '../common/base/async/steps.ts';
import type { Clock, Timer } from '../common/base/clock.ts';
import type { Logger } from '../common/base/logger.ts';
import { REAUTH_INTERVAL_MS } from './authenticator.ts';
import { crossSiteRejection, SECURITY_HEADERS } from './cross-site.ts';
import { ServerSentEventStream } from './event-stream.ts';
import type { HttpGuard } from './guard.ts';
import { stringifyInSteps } from './json-steps.ts';
import type { Mount, Peer } from './mount.ts';
import { HttpError, type HttpResult, isPrivatePath, type RequestHead, statusOf } from './route.ts';
import { schemeOf } from './scheme.ts';
import { sendFile, sendJsonChunks } from './streamed-responses.ts';

/** A request must be complete within this time, so that slow clients do not hold connections. */
const REQUEST_TIMEOUT_MS = 15_000;
const MAX_BODY_BYTES = 16 * 1024 * 1024;
const MAX_HEADER_BYTES = 32 * 1024;
const HEADERS_TOO_LARGE_MESSAGE = `the URL and the headers of a request are limited to ${MAX_HEADER_BYTES} bytes together\n`;
const HEADERS_TOO_LARGE_RESPONSE = `HTTP/1.1 431 Request Header Fields Too Large\r\nContent-Type: text/plain\r\nContent-Length: ${HEADERS_TOO_LARGE_MESSAGE.length}\r\nConnection: close\r\n\r\n${HEADERS_TOO_LARGE_MESSAGE}`;
const MAX_CONNECTIONS = 256;
const MAX_EVENT_STREAMS = 64;
/** Node.js starts all pipelined requests at once, and each takes kilobytes. */
const MAX_PIPELINED_REQUESTS = 16;

export interface HttpServerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly allowedHosts: ReadonlySet<string>;
  /** Undefined for a server without authentication. */
  readonly guard: Pick<HttpGuard, 'authorize'> | undefined;
  /** The default is that of each connection's listener. */
  readonly scheme?: 'http' | 'https';
  readonly mountOf: (request: RequestHead) => Promise<Mount>;
}

/** An HTTP server for connections accepted elsewhere. Request errors never propagate out of it. */
export class HttpServer {
  readonly #options: HttpServerOptions;
  readonly #server: Server;
  readonly #connections = new Set<Duplex>();
  readonly #peers = new WeakMap<Duplex, Peer>();
  /** The connections that are not authorized yet, oldest first. They are evicted at the connection limit. */
  readonly #unauthorized = new Set<Duplex>();
  /** The timers of the connections that have not sent a request yet. */
  readonly #firstRequestTimers = new WeakMap<Duplex, Timer>();
  /** The number of requests of each connection whose response has not ended. */
  readonly #inFlightRequests = new WeakMap<Duplex, number>();
  #eventStreams = 0;

  constructor(options: HttpServerOptions) {
    this.#options = options;
    this.#server = createServer({ maxHeaderSize: MAX_HEADER_BYTES }, (request, response) => {
      const { socket } = request;
      response.once('close', () => this.#countRequests(socket, -1));
      if (this.#countRequests(socket, 1) > MAX_PIPELINED_REQUESTS) socket.pause().destroy();
      else this.#serve(request, response).catch((error: unknown) => this.#fail(request, response, error));
    });
    this.#server.on('clientError', (error, socket) => {
      const isTooLong = 'code' in error && error.code === 'HPE_HEADER_OVERFLOW';
      if (socket.writable)
        socket.end(isTooLong ? HEADERS_TOO_LARGE_RESPONSE : 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n');
      else socket.destroy();
    });
  }

  accept(connection: Duplex, peer: Peer | undefined): void {
    if (connection.destroyed) return;
    if (peer !== undefined) this.#peers.set(connection, peer);
    connection.on('error', () => {});
    const [oldest] = this.#unauthorized;
    if (oldest !== undefined && this.#connections.size >= MAX_CONNECTIONS) {
      this.#untrack(oldest);
      oldest.destroy();
    }
    if (this.#connections.size >= MAX_CONNECTIONS) {
      connection.end('HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\n\r\n');
      return;
    }
    this.#connections.add(connection);
    this.#unauthorized.add(connection);
    connection.once('close', () => this.#untrack(connection));
    this.#server.emit('connection', connection);
    this.#startFirstRequestTimer(connection);
  }

  #countRequests(connection: Duplex, change: number): number {
    const count = (this.#inFlightRequests.get(connection) ?? 0) + change;
    this.#inFlightRequests.set(connection, count);
    return count;
  }

  #untrack(connection: Duplex): void {
    this.#connections.delete(connection);
    this.#unauthorized.delete(connection);
  }

  /** Closes all connections. */
  close(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  // Node's own timeouts need a listening server. This one covers the first request; after that, the idle timeout of
  // Kafka connections applies.
  #startFirstRequestTimer(connection: Duplex): void {
    const timer = this.#options.clock.schedule(REQUEST_TIMEOUT_MS, () => connection.destroy(), true);
    this.#firstRequestTimers.set(connection, timer);
    connection.once('close', () => timer.cancel());
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#firstRequestTimers.get(request.socket)?.cancel();
    const { method = 'GET', url = '/', headers } = request;
    for (const [name, value] of Object.entries(SECURITY_HEADERS))
      if (value !== undefined) response.setHeader(name, value);
    const queryAt = url.indexOf('?');
    const path = queryAt < 0 ? url : url.slice(0, queryAt);
    const head = { method, path, headers };
    const peer = this.#peers.get(request.socket);
    const rejection = crossSiteRejection(
      head,
      this.#options.allowedHosts,
      this.#options.scheme ?? schemeOf(peer?.listener),
    );
    if (rejection !== undefined) throw new HttpError(403, rejection);
    const mount = await this.#options.mountOf(head);
    const authorize = async () => this.#options.guard?.authorize(head, mount, peer);
    const permissions = await authorize();
    // The client may have disconnected during authentication, and then no close event would cancel the handler.
    if (request.socket.destroyed) return;
    if (mount.access !== 'everybody') this.#unauthorized.delete(request.socket);
    // A long poll may outlast the listener's authentication timeout.
    request.socket.emit('admitted');
    this.#reauthorizePeriodically(authorize, response);
    const result = await mount.handler.handle({
      ...head,
      permissions,
      query: new URLSearchParams(queryAt < 0 ? '' : url.slice(queryAt + 1)),
      body: () => readBody(request, this.#options.clock),
      json: async () => jsonObject(await readBody(request, this.#options.clock)),
      onClose: (run) => void response.once('close', run),
    });
    if (result === undefined) throw new HttpError(404, `there is nothing at ${path.slice(0, 200)}`);
    await this.#send(result, response, method === 'HEAD');
  }

  /** Ends a long response, such as an event stream, when its user is no longer authorized. */
  #reauthorizePeriodically(authorize: () => Promise<unknown>, response: ServerResponse): void {
    const { clock } = this.#options;
    let timer: Timer | undefined;
    const check = async (): Promise<void> => {
      await authorize();
      if (!response.destroyed && !response.writableEnded) schedule();
    };
    const schedule = (): void => {
      timer = clock.schedule(REAUTH_INTERVAL_MS, () => void check().catch(() => response.destroy()), true);
    };
    schedule();
    response.once('close', () => timer?.cancel());
  }

  async #send(result: HttpResult, response: ServerResponse, isHead: boolean): Promise<void> {
    if ('events' in result) {
      if (this.#eventStreams >= MAX_EVENT_STREAMS) {
        throw new HttpError(503, `${MAX_EVENT_STREAMS} tabs are open already; close one of them`);
      }
      this.#eventStreams++;
      response.once('close', () => this.#eventStreams--);
      await result.events(new ServerSentEventStream(response, this.#options.clock));
    } else if ('fileName' in result) await sendFile(result, response);
    else if ('jsonChunks' in result) await sendJsonChunks(result, response, isHead);
    else {
      const isJson = 'json' in result;
      const content = isJson
        ? await runStepsInSlices(stringifyInSteps(result.json), this.#options.clock)
        : result.content;
      response.writeHead(result.status ?? 200, {
        'Content-Type': isJson ? 'application/json; charset=utf-8' : result.contentType,
        'Content-Length': Buffer.byteLength(content),
        'Cache-Control': 'no-store',
        ...(isJson ? {} : result.headers),
      });
      response.end(isHead ? undefined : content);
    }
  }

  #fail(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    const status = statusOf(error);
    if (status === undefined) this.#options.logger.error('an HTTP request failed unexpectedly', error);
    if (response.headersSent) {
      response.destroy();
      return;
    }
    // The rest of a rejected body is not read.
    if (!request.complete || status === 401 || status === 429) response.shouldKeepAlive = false;
    const isBrowser = request.headers.accept?.startsWith('text/html') === true;
    response.writeHead(status ?? 500, {
      'Content-Type': `${isBrowser ? 'text/plain' : 'application/json'}; charset=utf-8`,
      'Cache-Control': 'no-store',
      ...(error instanceof HttpError ? error.headers : {}),
    });
    const isExpected = status !== undefined && error instanceof Error;
    const text = isExpected ? error.message : 'unexpected error; see the broker log';
    // Clients of schema registries read `error_code` and `message`.
    const json = isPrivatePath(request.url ?? '') ? { error: text } : { error_code: status ?? 500, message: text };
    response.end(isBrowser ? `${text}\n` : JSON.stringify(json));
  }
}

/** Reads a body. Throws {@link HttpError} when it is too large or too slow. */
function readBody(request: IncomingMessage, clock: Clock): Promise<Buffer> {
  const tooLarge = `a body has at most ${MAX_BODY_BYTES} bytes`;
  if (Number(request.headers['content-length'] ?? 0) > MAX_BODY_BYTES) {
    return Promise.reject(new HttpError(413, tooLarge));
  }
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    const timer = clock.schedule(REQUEST_TIMEOUT_MS, () => fail(408, 'the body did not arrive in time'), true);
    const fail = (status: number, message: string): void => {
      timer.cancel();
      request.pause();
      reject(new HttpError(status, message));
    };
    request.on('data', (chunk: Buffer) => {
      sizeBytes += chunk.length;
      if (sizeBytes > MAX_BODY_BYTES) fail(413, tooLarge);
      else chunks.push(chunk);
    });
    request.once('end', () => {
      timer.cancel();
      resolve(Buffer.concat(chunks));
    });
    request.once('error', () => fail(400, 'the connection was closed before the body was complete'));
  });
}

function jsonObject(body: Buffer): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(body.toString());
  } catch {
    throw new HttpError(400, 'the body is not JSON');
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new HttpError(400, 'the body must be a JSON object');
  }
  return value as Readonly<Record<string, unknown>>;
}
