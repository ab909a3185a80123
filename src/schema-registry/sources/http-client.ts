/** Sends requests to a schema registry over HTTP. Error messages never contain the password. */

import { setMaxListeners } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import type { ConnectionOptions, PeerCertificate } from 'node:tls';
import { type Clock, sleep } from '../../common/base/clock.ts';
import { messageOf } from '../../common/base/errors.ts';
import { parseObject } from '../../common/base/json-object.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { connectError, TRY_ALL_ADDRESSES } from '../../common/network/addresses.ts';
import type { ClientTls } from '../../common/network/tls/client-tls.ts';
import { withSha1Retry } from '../../common/network/tls/sha1-retry.ts';
import { type Tunnel, tunnelTo } from '../../common/network/tunnels.ts';
import { BackPressure, MAX_WAIT_MS, retryAfterMsOf } from './back-pressure.ts';
import { SchemaSourceError } from './source.ts';

/** One URL of a registry, with its credentials. */
export interface RegistryEndpoint {
  /** The URL without credentials, query or trailing slash. */
  readonly url: string;
  readonly credentials: { readonly user: string; readonly password: string } | undefined;
  /** Explains how to supply credentials, for the error when there are none. */
  readonly credentialsHint: string;
  /** True when basic auth or a client certificate is configured for this endpoint. */
  readonly isAuthenticated: boolean;
  readonly tls: ClientTls | undefined;
  readonly tunnels?: readonly Tunnel[];
}

/** The addresses of one registry. */
export interface RegistryConnection {
  /** For messages, such as `the schema registry at https://example.com`. */
  readonly displayName: string;
  /** The context of a URL that ends in `/contexts/NAME`. */
  readonly context?: string | undefined;
  /** True for the URL in a file of client settings. Such a file may be an application's, with a URL that only a container reaches. */
  readonly isFromFile?: boolean;
  /** Reads the credentials and the certificates. Rejects with Error when the settings are invalid. */
  endpoints(): Promise<readonly RegistryEndpoint[]>;
}

/** A regular response of a registry: the requested JSON, or an API error such as "not found". */
export interface RegistryHttpResult {
  readonly status: number;
  readonly body: string;
}

export interface RegistryCall {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** The path with its query. */
  readonly path: string;
  readonly body?: object;
  /** A mutation is not retried once it may have reached the registry. */
  readonly isMutation?: true;
  /** Not every registry has this route, so {@link UNKNOWN_ROUTE_STATUSES} are no failures. */
  readonly isOptional?: true;
}

export const UNKNOWN_ROUTE_STATUSES = [404, 405, 501];

interface HttpResponse extends RegistryHttpResult {
  readonly location: string | undefined;
  readonly retryAfterMs: number | undefined;
}

const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json';
const ACCEPT =
  'application/vnd.schemaregistry.v1+json, application/vnd.schemaregistry+json;q=0.9, application/json;q=0.8';
const TIMEOUT_MS = 10_000;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
const MAX_REDIRECTS = 5;
const MAX_SHOWN_LENGTH = 200;
const RETRY_BACKOFFS_MS = [100, 400];

/** The failure of one endpoint. The caller prefixes the message with the registry's URL. */
class EndpointError extends Error {
  readonly isRetriable: boolean;
  /** True when the registry may have executed the request. */
  readonly isOutcomeUnknown: boolean;
  /** Set when the registry is throttling; 0 without a Retry-After header. */
  retryAfterMs?: number;

  constructor(message: string, isRetriable = false, isOutcomeUnknown = isRetriable) {
    super(message);
    this.isRetriable = isRetriable;
    this.isOutcomeUnknown = isOutcomeUnknown;
  }
}

/** The registry is reachable, but has responded to one request with HTTP 403 or a server error. */
export class RegistryResponseError extends SchemaSourceError {}

/** No address of the registry has responded. */
export class RegistryUnreachableError extends SchemaSourceError {
  /** The URLs at whose port nothing listens. */
  readonly closedUrls: readonly URL[];

  constructor(message: string, closedUrls: readonly URL[]) {
    super(message);
    this.closedUrls = closedUrls;
  }
}

/** The registry kept throttling until the timeout. */
export class RateLimitedError extends SchemaSourceError {}

/** The registry has rejected one request, because the user may not read this subject. */
export class ForbiddenError extends RegistryResponseError {}

/** A mutation got no definite response, so it may have been applied. */
export class UnknownOutcomeError extends SchemaSourceError {}

export class RegistryClient {
  readonly #connection: RegistryConnection;
  readonly #clock: Clock;
  readonly #closing = new AbortController();
  readonly #backPressure: BackPressure;
  #endpoints: Promise<readonly RegistryEndpoint[]> | undefined;
  /** The endpoint that responded last. It is tried first. */
  #preferred = 0;

  constructor(connection: RegistryConnection, clock: Clock) {
    this.#connection = connection;
    this.#clock = clock;
    this.#backPressure = new BackPressure(clock, this.#closing.signal);
    // Each request listens until its socket has closed.
    setMaxListeners(Number.POSITIVE_INFINITY, this.#closing.signal);
  }

  close(): void {
    this.#closing.abort();
  }

  get(path: string): Promise<RegistryHttpResult> {
    return this.send({ method: 'GET', path });
  }

  /** Tries each endpoint until one responds. Rejects with {@link SchemaSourceError}. */
  async send(call: RegistryCall): Promise<RegistryHttpResult> {
    this.#endpoints ??= this.#connection.endpoints();
    const endpoints = await this.#endpoints.catch((error: unknown) => {
      throw new SchemaSourceError(messageOf(error));
    });
    const failures = new Map<RegistryEndpoint, EndpointError>();
    const startMs = this.#clock.monotonicMs();
    const backoffsMs = [...RETRY_BACKOFFS_MS];
    do {
      await this.#backPressure.ready();
      if (this.#closing.signal.aborted) break;
      const ordered = [...endpoints.slice(this.#preferred), ...endpoints.slice(0, this.#preferred)];
      for (const endpoint of ordered.filter((one) => failures.get(one)?.isRetriable !== false)) {
        try {
          const response = await this.#sendFollowingRedirects(endpoint, call);
          this.#preferred = endpoints.indexOf(endpoint);
          this.#backPressure.onAccepted();
          return response;
        } catch (error) {
          const failure =
            error instanceof EndpointError ? error : Object.assign(await toEndpointError(error), { cause: error });
          if (call.isMutation && failure.isOutcomeUnknown)
            throw new UnknownOutcomeError(safeLine(`the schema registry at ${endpoint.url} ${failure.message}`));
          failures.set(endpoint, failure);
        }
      }
    } while (await this.#mayRetry([...failures.values()], startMs, backoffsMs));
    const texts = [...failures].map(([{ url }, { message }]) => `at ${url} ${message}`);
    const text = safeLine(`the schema registry ${texts.join('; that ') || 'is no longer used'}`);
    const all = [...failures.values()];
    if (all.some(({ retryAfterMs }) => retryAfterMs !== undefined)) throw new RateLimitedError(text);
    if (all.some(({ cause }) => cause === 403)) throw new ForbiddenError(text);
    if (all.every(({ cause }) => cause instanceof Error)) {
      const closed = [...failures].filter(([, { cause }]) => isClosedPort(cause));
      throw new RegistryUnreachableError(
        text,
        closed.map(([{ url }]) => new URL(url)),
      );
    }
    throw all.some(({ cause }) => Number(cause) >= 500) ? new RegistryResponseError(text) : new SchemaSourceError(text);
  }

  /** Backs off before a retry. Throttled attempts use up none of `backoffsMs`. */
  async #mayRetry(failures: readonly EndpointError[], startMs: number, backoffsMs: number[]): Promise<boolean> {
    const retryAftersMs = failures.flatMap(({ retryAfterMs }) => retryAfterMs ?? []);
    if (retryAftersMs.length > 0) return this.#backPressure.pause(startMs, Math.min(...retryAftersMs));
    const backoffMs = backoffsMs.shift();
    if (backoffMs === undefined || this.#closing.signal.aborted || !failures.some(({ isRetriable }) => isRetriable))
      return false;
    await sleep(this.#clock, backoffMs);
    return true;
  }

  async #sendFollowingRedirects(endpoint: RegistryEndpoint, call: RegistryCall): Promise<RegistryHttpResult> {
    let url = new URL(endpoint.url + call.path);
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await withSha1Retry(() => this.#send(endpoint, url, call));
      const { location } = response;
      if (response.status < 300 || response.status >= 400) return checkResponse(response, endpoint, call);
      if (location === undefined || !URL.canParse(location, url.href)) break;
      const next = new URL(location, url);
      // The credentials and the client certificate are only for the origin that the user has configured.
      if (next.origin !== url.origin)
        throw new EndpointError(
          `redirects to ${next.origin}, which is not followed; if the registry is there, name that address`,
        );
      url = new URL(`${url.origin}${next.pathname}${next.search}`);
    }
    throw new EndpointError('redirects without end, or to no address');
  }

  async #send(
    { credentials, tls, tunnels = [] }: RegistryEndpoint,
    url: URL,
    call: RegistryCall,
  ): Promise<HttpResponse> {
    const { request } = url.protocol === 'https:' ? await import('node:https') : await import('node:http');
    const authorization = credentials && { authorization: `Basic ${basicToken(credentials)}` };
    const { signal } = this.#closing;
    const tlsOptions = tls?.options;
    const httpRequest = request(url, {
      ...tlsOptions,
      ...(await throughTunnel(url, tunnels, tlsOptions)),
      ...TRY_ALL_ADDRESSES,
      method: call.method,
      headers: { host: url.host, accept: ACCEPT, ...authorization, ...(call.body && { 'content-type': CONTENT_TYPE }) },
      agent: false,
      signal,
    });
    if (tls !== undefined) httpRequest.once('error', tls.onError);
    let hasTimedOut = false;
    const timer = this.#clock.schedule(TIMEOUT_MS, () => {
      hasTimedOut = true;
      httpRequest.destroy();
    });
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        httpRequest
          .on('error', reject)
          .on('response', resolve)
          .end(call.body && JSON.stringify(call.body));
      });
      const chunks: Buffer[] = [];
      let sizeBytes = 0;
      for await (const chunk of response) {
        sizeBytes += chunk.length;
        if (sizeBytes > MAX_RESPONSE_BYTES)
          throw new EndpointError(`sends a response of more than ${MAX_RESPONSE_BYTES} bytes`);
        chunks.push(chunk);
      }
      const body = Buffer.concat(chunks).toString();
      const { statusCode: status = 0, headers } = response;
      return { status, body, location: headers.location, retryAfterMs: retryAfterMsOf(headers, this.#clock.nowMs()) };
    } catch (error) {
      throw hasTimedOut
        ? new EndpointError(`does not respond within ${TIMEOUT_MS / 1000} s`, false, true)
        : connectError(error);
    } finally {
      timer.cancel();
      httpRequest.destroy();
    }
  }
}

/** The options that send a request to the local end of a tunnel. TLS still sends and verifies the name in the URL. */
async function throughTunnel(url: URL, tunnels: readonly Tunnel[], tls: ConnectionOptions | undefined) {
  const isTls = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const local = tunnelTo(tunnels, { host, port: Number(url.port) || (isTls ? 443 : 80) });
  if (local === undefined) return {};
  const address = { hostname: local.host, port: local.port };
  if (!isTls) return address;
  const check = tls?.checkServerIdentity ?? (await import('node:tls')).checkServerIdentity;
  const checkServerIdentity = (_: string, certificate: PeerCertificate) => check(host, certificate);
  return { ...address, servername: isIP(host) === 0 ? host : '', checkServerIdentity };
}

function basicToken({ user, password }: NonNullable<RegistryEndpoint['credentials']>): string {
  return Buffer.from(`${user}:${password}`).toString('base64');
}

/** Throws EndpointError unless the response is one that a working registry gives. */
function checkResponse(
  { status, body, retryAfterMs }: HttpResponse,
  { credentials, credentialsHint }: RegistryEndpoint,
  call: RegistryCall,
): RegistryHttpResult {
  const response = { status, body };
  if (call.isOptional && UNKNOWN_ROUTE_STATUSES.includes(status)) return response;
  const { error_code: code, message } = parseObject(body) ?? {};
  if (status === 200 && /^\s*[[{]/.test(body)) return response;
  // The deletion of a version returns its number.
  if (call.method === 'DELETE' && (status === 204 || (status === 200 && /^\s*\d+\s*$/.test(body)))) return response;
  const errorStatuses = call.method === 'GET' ? [404, 422] : [400, 404, 405, 409, 413, 422];
  if (errorStatuses.includes(status) && typeof code === 'number') return response;
  // A server may echo the request in its response.
  const secrets =
    credentials === undefined ? [] : [basicToken(credentials), credentials.password].filter((secret) => secret !== '');
  const redacted = secrets.reduce(
    (text, secret) => text.replaceAll(secret, '*'),
    typeof message === 'string' ? message : '',
  );
  const statusText = `HTTP ${status}${redacted && `: ${redacted.slice(0, MAX_SHOWN_LENGTH)}`}`;
  if ((status === 401 || status === 403) && credentials === undefined) {
    throw Object.assign(new EndpointError(`requires authentication (${statusText}); ${credentialsHint}`), {
      cause: status,
    });
  }
  if (status === 401)
    throw new EndpointError(`rejects the credentials; check the user and the password (${statusText})`);
  if (status === 403) {
    const action = call.isMutation ? 'change the subject' : 'read the schema';
    throw Object.assign(new EndpointError(`does not let this user ${action} (${statusText})`), { cause: status });
  }
  if (status === 429 || (status === 503 && retryAfterMs !== undefined)) {
    const state = status === 429 ? 'rejects requests over its rate limit' : 'is unavailable or over its rate limit';
    const retryAfterText = retryAfterMs === undefined ? '' : `; Retry-After: ${Math.ceil(retryAfterMs / 1000)} s`;
    const failure = new EndpointError(
      `${state} for more than ${MAX_WAIT_MS / 1000} s (${statusText}${retryAfterText})`,
      true,
      false,
    );
    throw Object.assign(failure, { retryAfterMs: retryAfterMs ?? 0 });
  }
  if (status >= 500 || status === 408)
    throw Object.assign(new EndpointError(`fails (${statusText})`, true), { cause: status });
  throw new EndpointError(`${NOT_A_REGISTRY} (${status === 200 ? 'its response is not JSON' : statusText})`);
}

export const NOT_A_REGISTRY = 'does not respond like a schema registry; check the port and the path of the URL';

async function toEndpointError(error: unknown): Promise<EndpointError> {
  const { code = '', message } = error as NodeJS.ErrnoException;
  if (code === 'ECONNREFUSED')
    return new EndpointError('cannot be reached: nothing listens there (connection refused)');
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN')
    return new EndpointError('cannot be reached: its host name is not known');
  if (code === 'ECONNRESET' || code === 'EPIPE')
    return new EndpointError(
      'closes the connection without a complete response; check the port, and http:// or https://',
      true,
    );
  if (code.startsWith('HPE_')) return new EndpointError('does not speak HTTP; check the port, and http:// or https://');
  const { certificateFailureReason } = await import('../../common/network/tls/handshake.ts');
  const reason = certificateFailureReason(error as NodeJS.ErrnoException);
  if (reason === 'server-certificate-untrusted')
    return new EndpointError(
      'has a certificate that is not trusted; name its authority with -X schema.registry.ssl.ca.location=FILE',
    );
  if (reason === 'server-certificate-of-other-host')
    return new EndpointError('has a certificate for another host name');
  if (reason === 'client-certificate-refused')
    return new EndpointError('needs a client certificate that it trusts; set schema.registry.ssl.keystore.location');
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_')) {
    const { openSslReason } = await import('../../common/network/tls/context.ts');
    return new EndpointError(
      `fails in the TLS handshake (${openSslReason(error as Error)}); if it does not speak TLS, use http://`,
    );
  }
  const { syscall } = error as NodeJS.ErrnoException;
  return new EndpointError(`cannot be reached: ${message}`, false, syscall !== 'connect');
}

function isClosedPort(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isClosedPort);
  return error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED';
}
