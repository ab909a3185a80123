import { addAbortSignal } from 'node:stream';
import type { NodeAddress } from '../client/environment.ts';
import type { KafkaClient } from '../client/index.ts';
import { readOnlyError, readOnlyProfile } from '../client/read-only.ts';
import { USER_AGENT } from '../common/base/client-ids.ts';
import type { Clock } from '../common/base/clock.ts';
import { isLoopback } from '../common/base/hosts.ts';
import { connectError } from '../common/network/addresses.ts';
import { type Connector, tcpConnector } from '../common/network/connector.ts';
import type { NodeConnectOptions } from '../common/network/node-network.ts';
import type { SettingsReader } from '../common/network/settings.ts';
import { tlsWhenConnected } from '../common/network/tls/pending-stream.ts';
import { withSha1Retry } from '../common/network/tls/sha1-retry.ts';
import { hostPortText, serverNameOf, type Tunnel, tunnelTo } from '../common/network/tunnels.ts';
import { type HttpRejectionKind, REJECTION_HEADER } from './route.ts';

const MAX_RESPONSE_BYTES = 32 * 1024 * 1024;

interface HttpConnectOptions extends NodeConnectOptions {
  /** The name of a read-only profile. Only calls that change nothing are sent then. */
  readonly readOnlyProfile?: string;
  readonly tunnels?: readonly Tunnel[];
  /** Throws when the process at this address is not a node of the targeted local instance. */
  readonly checkOwner?: (address: NodeAddress) => void;
}

/** A broker's HTTP endpoint, with the TLS settings and credentials that its listener requires. */
export interface HttpTarget {
  readonly address: NodeAddress;
  readonly route: HttpConnectOptions;
  readonly clock: Clock;
  /** The JVM options, which may name a JAAS file. */
  readonly javaOptions?: string | undefined;
}

export interface HttpCall {
  readonly method?: string;
  readonly path: string;
  /** True for a call that changes nothing, although its method is not GET. */
  readonly isReadOnly?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
  readonly contentType: string;
  readonly rejection: HttpRejectionKind | undefined;
}

/** No complete response arrived in time. */
export class HttpTimeout extends Error {}

/** The TLS settings, credentials and read-only profile of a client. */
export async function httpConnectOptionsOf({
  config,
  environment,
}: Pick<KafkaClient, 'config'> & Partial<Pick<KafkaClient, 'environment'>>): Promise<HttpConnectOptions> {
  const { securityProtocol, values, tunnels } = config;
  const profile = readOnlyProfile(config);
  const plain = {
    tunnels,
    checkOwner(address: NodeAddress): void {
      const rejection = environment?.guard?.checkPortOwner(tunnelTo(tunnels, address) ?? address);
      if (rejection !== undefined) throw rejection;
    },
    ...(securityProtocol.startsWith('SASL') && { saslConfig: values }),
    ...(profile !== undefined && { readOnlyProfile: profile }),
  };
  if (!securityProtocol.endsWith('SSL')) return plain;
  const { clientTlsOf } = await import('../common/network/tls/handshake.ts');
  return {
    ...plain,
    withTls: (connector) => (host, port) => {
      const tls = clientTlsOf(values);
      const socket = connector(host, port);
      return tlsWhenConnected(socket, () => tls.upgrade(socket, serverNameOf(tunnels, { host, port })));
    },
  };
}

/**
 * Sends an HTTP request to a broker. Rejects when no complete response arrives in time. It writes to the socket
 * directly, because many tests mock node:http to reject all requests (nock, msw). An HTTP/1.0 response is not chunked,
 * and ends with its connection.
 */
export function sendRequest(target: HttpTarget, call: HttpCall): Promise<HttpResponse> {
  return withSha1Retry(() => sendOnce(target, call));
}

async function sendOnce(target: HttpTarget, call: HttpCall): Promise<HttpResponse> {
  const { address, route, clock } = target;
  const { method = 'GET', path, body = Buffer.alloc(0), timeoutMs, signal } = call;
  if (route.readOnlyProfile !== undefined && method !== 'GET' && call.isReadOnly !== true)
    throw readOnlyError(route.readOnlyProfile, 'send a call that changes the broker');
  route.checkOwner?.(address);
  const { host, port } = address;
  // A broker accepts only names of its own machine as Host, and need not know the name that a tunnel stands for.
  const local = tunnelTo(route.tunnels ?? [], address) ?? address;
  const headers = {
    Host: hostPortText(isLoopback(local.host) ? local : address),
    'User-Agent': USER_AGENT,
    ...call.headers,
    'Content-Length': body.length,
    ...(route.saslConfig === undefined
      ? {}
      : { Authorization: await authorizationOf(route.saslConfig, target, timeoutMs) }),
  };
  const lines = [`${method} ${path} HTTP/1.0`, ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`)];
  if (lines.some((line) => /[\r\n]/.test(line))) throw new Error('a request header contains a line break');
  const connector: Connector = () => tcpConnector(local.host, local.port);
  const socket = (route.withTls?.(connector) ?? connector)(host, port);
  if (signal !== undefined) addAbortSignal(signal, socket);
  const timer = clock.schedule(timeoutMs, () => socket.destroy(new HttpTimeout(`no response within ${timeoutMs} ms`)));
  try {
    socket.write(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`), body]));
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for await (const chunk of socket) {
      chunks.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes > MAX_RESPONSE_BYTES) throw new Error(`the response has more than ${MAX_RESPONSE_BYTES} bytes`);
    }
    return parseResponse(Buffer.concat(chunks));
  } catch (error) {
    throw connectError(error);
  } finally {
    timer.cancel();
    socket.destroy();
  }
}

function parseResponse(bytes: Buffer): HttpResponse {
  const end = bytes.indexOf('\r\n\r\n');
  const [head, body] = [bytes.toString('latin1', 0, Math.max(end, 0)), bytes.subarray(end + 4)];
  const header = (name: string): string | undefined => new RegExp(`^${name}: *(.*)`, 'im').exec(head)?.[1];
  const [, status] = /^HTTP\/1\.\d (\d{3})/.exec(head) ?? [];
  if (status === undefined || body.length < Number(header('content-length') ?? 0))
    throw new Error('the connection was closed before the response was complete');
  const rejection = header(REJECTION_HEADER) as HttpRejectionKind | undefined;
  return {
    status: Number(status),
    body: body.toString(),
    contentType: header('content-type') ?? 'application/json',
    rejection,
  };
}

/** The Authorization header with the credentials of a client's SASL settings. */
async function authorizationOf(
  saslSettings: SettingsReader,
  { clock, javaOptions }: HttpTarget,
  timeoutMs: number,
): Promise<string> {
  const { loginOptions } = await import('../common/network/sasl/sasl.ts');
  const mechanism = saslSettings.string('sasl.mechanism');
  const options = loginOptions(saslSettings, mechanism, javaOptions);
  if (mechanism === 'OAUTHBEARER') {
    const { bearerToken } = await import('../common/network/sasl/bearer-token.ts');
    return `Bearer ${await bearerToken(saslSettings, options, clock, AbortSignal.timeout(timeoutMs))}`;
  }
  const pair = `${options.get('username') ?? ''}:${options.get('password') ?? ''}`;
  return `Basic ${Buffer.from(pair).toString('base64')}`;
}

/** Gets JSON from a broker. `json` is undefined unless the status is 200; the status is 0 when there is no response. */
export async function getJson(
  target: HttpTarget,
  path: string,
  timeoutMs: number,
): Promise<{
  status: number;
  json?: unknown;
  error?: string;
  rejection?: HttpRejectionKind | undefined;
  isTimeout?: boolean;
}> {
  try {
    const { status, body, rejection } = await sendRequest(target, { path, timeoutMs });
    const json: unknown = body.startsWith('{') || status === 200 ? JSON.parse(body) : { error: body.trim() };
    return status === 200
      ? { status, json }
      : { status, rejection, error: String((json as { error?: unknown }).error) };
  } catch (error) {
    return { status: 0, isTimeout: error instanceof HttpTimeout };
  }
}
