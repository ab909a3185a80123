import { request } from 'node:http';
import type { Clock } from '../base/clock.ts';
import type { NodeAddress } from '../client/environment.ts';
import type { KafkaClient } from '../client/index.ts';
import { tcpConnector } from '../network/connector.ts';
import type { NodeRoute } from '../network/node-network.ts';
import type { Settings } from '../network/settings.ts';
import { REFUSAL_HEADER, type RefusalKind } from './answer.ts';

const MAX_BYTES = 32 * 1024 * 1024;

/** The HTTP side of a broker, with the TLS and the login that its listener requires. */
export interface HttpTarget {
  readonly address: NodeAddress;
  readonly route: NodeRoute;
  readonly clock: Clock;
  /** The options of Java, which may name a JAAS file. */
  readonly javaOptions?: string | undefined;
}

export interface HttpCall {
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
  readonly contentType: string;
  readonly refusal: RefusalKind | undefined;
}

/** The TLS and the login of a client. */
export async function routeOf({ config: { securityProtocol, values } }: KafkaClient): Promise<NodeRoute> {
  const login = securityProtocol.startsWith('SASL') ? { login: values } : {};
  if (!securityProtocol.endsWith('SSL')) return login;
  const { connectOver, tlsOptions } = await import('../network/tls/handshake.ts');
  return {
    ...login,
    withTls: (connector) => (host, port) => connectOver(connector(host, port), host, tlsOptions(values)),
  };
}

/** Sends a request to a broker's HTTP side. Rejects when no complete answer arrives in time. */
export async function sendRequest(target: HttpTarget, call: HttpCall): Promise<HttpResponse> {
  const { address, route, clock } = target;
  const { method = 'GET', path, body, timeoutMs, signal } = call;
  const { host, port } = address;
  const connector = route.withTls?.(tcpConnector) ?? tcpConnector;
  const headers = {
    ...call.headers,
    ...(body === undefined ? {} : { 'Content-Length': body.length }),
    ...(route.login === undefined ? {} : { Authorization: await authorizationOf(route.login, target, timeoutMs) }),
  };
  return new Promise((resolve, reject) => {
    const sent = request({ host, port, method, path, headers, signal, createConnection: () => connector(host, port) });
    const timer = clock.schedule(timeoutMs, () => sent.destroy(new Error(`no answer within ${timeoutMs} ms`)));
    sent.on('response', (response) => {
      const chunks: Buffer[] = [];
      let sizeBytes = 0;
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        sizeBytes += chunk.length;
        if (sizeBytes > MAX_BYTES) sent.destroy(new Error(`the answer has more than ${MAX_BYTES} bytes`));
      });
      response.on('error', reject);
      response.on('end', () => {
        const contentType = response.headers['content-type'] ?? 'application/json';
        const refusal = response.headers[REFUSAL_HEADER] as RefusalKind | undefined;
        resolve({ status: response.statusCode ?? 500, body: Buffer.concat(chunks).toString(), contentType, refusal });
      });
    });
    sent.on('error', reject);
    sent.on('close', () => timer.cancel());
    sent.end(body);
  });
}

/** The Authorization header with the credentials of a client's SASL settings. */
async function authorizationOf(
  login: Settings,
  { clock, javaOptions }: HttpTarget,
  timeoutMs: number,
): Promise<string> {
  const { loginOptions } = await import('../network/login/sasl.ts');
  const mechanism = login.string('sasl.mechanism');
  const options = loginOptions(login, mechanism, javaOptions);
  if (mechanism === 'OAUTHBEARER') {
    const { bearerToken } = await import('../network/login/bearer-token.ts');
    return `Bearer ${await bearerToken(login, options, clock, AbortSignal.timeout(timeoutMs))}`;
  }
  const pair = `${options.get('username') ?? ''}:${options.get('password') ?? ''}`;
  return `Basic ${Buffer.from(pair).toString('base64')}`;
}

/** Asks a broker for JSON. `json` is undefined unless the status is 200; the status is 0 when it does not answer. */
export async function getJson(
  target: HttpTarget,
  path: string,
  timeoutMs: number,
): Promise<{ status: number; json?: unknown; error?: string; refusal?: RefusalKind | undefined }> {
  try {
    const { status, body, refusal } = await sendRequest(target, { path, timeoutMs });
    const json: unknown = body.startsWith('{') || status === 200 ? JSON.parse(body) : { error: body.trim() };
    return status === 200 ? { status, json } : { status, refusal, error: String((json as { error?: unknown }).error) };
  } catch {
    return { status: 0 };
  }
}
