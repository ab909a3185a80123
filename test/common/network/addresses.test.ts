/** Goal: every kind of connection reaches a host whose first address refuses, and reports ECONNREFUSED when all addresses do. */

import { X509Certificate } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import net, { type Server, type Socket, type TcpNetConnectOpts } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { detectPortProtocol } from '../../../src/cli/connection/port-protocol.ts';
import { isListening } from '../../../src/cli/targeting/local-broker.ts';
import { ClientConfig } from '../../../src/client/client-config.ts';
import { openConnection } from '../../../src/client/connections/open-connection.ts';
import { systemClock as clock } from '../../../src/common/base/clock.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { listenOn } from '../../../src/common/base/system/listen.ts';
import { connectError } from '../../../src/common/network/addresses.ts';
import { Connection } from '../../../src/common/network/connection.ts';
import { tcpConnector } from '../../../src/common/network/connector.ts';
import { negotiateVersions } from '../../../src/common/network/negotiation.ts';
import { fetchFromProvider } from '../../../src/common/network/sasl/identity-provider.ts';
import { ClientTls } from '../../../src/common/network/tls/client-tls.ts';
import { TlsConnector } from '../../../src/common/network/tls/connector.ts';
import { httpConnectOptionsOf, sendRequest } from '../../../src/http/client.ts';
import { RegistryClient } from '../../../src/schema-registry/sources/http-client.ts';
import { testCertificate, testKey } from '../../client/certificate.ts';
import { FakeBroker } from '../../client/fake-broker.ts';
import { freePort } from '../../support/processes.ts';
import { LONG_TIMEOUT } from '../../support/wait.ts';

const host = 'localhost';
/** The servers listen on the second address. The first refuses, or does not exist on a machine without IPv6. */
const ADDRESSES = [
  { address: '::1', family: 6 },
  { address: '127.0.0.1', family: 4 },
];
const KEY_PAIR = { key: testKey, cert: testCertificate };
const TRUST = new ClientTls(
  { identity: undefined, trusted: [new X509Certificate(testCertificate)] },
  new ClientConfig('admin', new Map([['bootstrap.servers', 'localhost:1']])).values,
);
const { timeoutMs } = LONG_TIMEOUT;
const triesAllByDefault = net.getDefaultAutoSelectFamily();

beforeEach(() => {
  const { lookup } = dns;
  vi.spyOn(dns, 'lookup').mockImplementation(((name: string, options: dns.LookupOptions, done: () => void) => {
    if (name !== host) lookup(name, options, done);
    else process.nextTick(done, null, ...(options.all ? [ADDRESSES] : ['::1', 6]));
  }) as typeof lookup);
  vi.spyOn(dns.promises, 'lookup').mockResolvedValue(ADDRESSES as never);
  syncBuiltinESMExports();
  // An application that embeds the library may have done this.
  net.setDefaultAutoSelectFamily(false);
});

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  net.setDefaultAutoSelectFamily(triesAllByDefault);
});

function listen(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  return listenOn(server, '127.0.0.1', 0);
}

const tlsConnector = (report: (address: string, why: string) => void = () => {}) =>
  new TlsConnector(() => TRUST, report);

describe.each(['PLAINTEXT', 'SSL'])('%s', (protocol) => {
  const isTls = protocol === 'SSL';
  const properties = {
    'bootstrap.servers': `${host}:1`,
    'security.protocol': protocol,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': testCertificate,
  };
  const config = new ClientConfig('admin', new Map(Object.entries(properties)));
  const urlOf = (port: number): string => `${isTls ? 'https' : 'http'}://${host}:${port}`;
  const nodeAt = (port: number) => ({ id: 1, host, port, rack: null });

  function httpPort(): Promise<number> {
    const answer: RequestListener = (_, response) => response.end('[7]');
    return listen(isTls ? createHttpsServer(KEY_PAIR, answer) : createHttpServer(answer));
  }

  async function kafkaPort(): Promise<number> {
    const broker = await FakeBroker.start();
    onTestFinished(() => broker.close());
    const forward = (secure: Socket): void => {
      const plain = net.createConnection(broker.port, '127.0.0.1').on('error', () => secure.destroy());
      secure
        .on('error', () => plain.destroy())
        .pipe(plain)
        .pipe(secure);
    };
    return isTls ? listen(createTlsServer(KEY_PAIR, forward)) : broker.port;
  }

  test('the Kafka client falls back from IPv4 to IPv6, and warns only when both refuse', async () => {
    const [port, closedPort] = [await kafkaPort(), await freePort()];
    // This imitates a broker that listens only on ::1, also on a machine without IPv6.
    vi.spyOn(net, 'connect').mockImplementation(((to: TcpNetConnectOpts) =>
      net.createConnection({
        ...to,
        host: '127.0.0.1',
        port: to.host === '::1' ? to.port : closedPort,
      })) as typeof net.connect);
    syncBuiltinESMExports();
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (line: string) => void warnings.push(line) };
    const attempt = { setupTimeoutMs: timeoutMs, signal: new AbortController().signal, onAccepted: () => {} };
    const open = (at: number) => openConnection(nodeAt(at), config, { clock, logger, random: systemRandom }, attempt);
    (await open(port)).close();
    expect(warnings).toEqual([]);
    await expect(open(closedPort)).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });
    expect(warnings).toEqual([expect.stringContaining(`(localhost/127.0.0.1:${closedPort}) could not be established`)]);
  });

  test('a connection between nodes falls back to the second address', async () => {
    const reportTlsFailure = vi.fn();
    const connector = isTls ? tlsConnector(reportTlsFailure).wrap(tcpConnector) : tcpConnector;
    const failureAt = (port: number) => {
      const open = (receive: (chunk: Buffer) => void) => connector(host, port).on('data', receive);
      const connection = new Connection({
        node: nodeAt(port),
        clientId: '2',
        environment: { clock, logger: silentLogger },
        open,
      });
      return new Promise((resolve) => negotiateVersions(connection, timeoutMs, resolve)).finally(() =>
        connection.close(),
      );
    };
    expect(await failureAt(await kafkaPort())).toBeUndefined();
    expect(String(await failureAt(await freePort()))).toContain('cannot be reached: connect ECONNREFUSED 127.0.0.1');
    expect(reportTlsFailure).not.toHaveBeenCalled();
  });

  test('HTTP to a broker falls back to the second address', async () => {
    const route = await httpConnectOptionsOf({ config });
    const get = (port: number) => sendRequest({ address: { host, port }, route, clock }, { path: '/', timeoutMs });
    expect(await get(await httpPort())).toMatchObject({ status: 200, body: '[7]' });
    await expect(get(await freePort())).rejects.toThrow('connect ECONNREFUSED 127.0.0.1');
  });

  test('a schema registry is reached at the second address', async () => {
    const get = (port: number) => {
      const endpoint = {
        url: urlOf(port),
        credentials: undefined,
        credentialsHint: '',
        isAuthenticated: false,
        tls: TRUST,
      };
      return new RegistryClient({ displayName: 'the registry', endpoints: async () => [endpoint] }, clock).get(
        '/subjects',
      );
    };
    expect(await get(await httpPort())).toMatchObject({ status: 200, body: '[7]' });
    await expect(get(await freePort())).rejects.toThrow('connection refused');
  });

  test('an OAuth provider is reached at the second address', async () => {
    const request = { timeoutMs, backoffMs: 1, maxBackoffMs: 0, clock, signal: new AbortController().signal };
    const ask = (port: number) => fetchFromProvider({ ...request, url: new URL(urlOf(port)) }).catch(String);
    // Only Node's own CAs are trusted here, so the server's certificate is the proof of a connection.
    expect(await ask(await httpPort())).toMatch(isTls ? /self.signed certificate/ : /^\[7]$/);
    expect(await ask(await freePort())).toContain('connect ECONNREFUSED 127.0.0.1');
  });

  test('the probes of a port fall back to the second address', async () => {
    const probe = async (port: number) => [
      await isListening(host, port),
      await detectPortProtocol(host, port, { clock, env: {} }),
    ];
    expect(await probe(await httpPort())).toEqual([true, isTls ? 'TLS' : 'HTTP']);
    expect(await probe(await freePort())).toEqual([false, undefined]);
  });
});

describe('TLS over a socket that is still connecting', () => {
  const echoPort = () => listen(createTlsServer({ ...KEY_PAIR, allowHalfOpen: true }, (secure) => secure.pipe(secure)));

  test('delivers early writes in order, and the whole response before its end', async () => {
    const stream = tlsConnector().wrap(tcpConnector)(host, await echoPort());
    const chunks = Array.from({ length: 30 }, (_, i) => Buffer.alloc(100_000, i));
    for (const chunk of chunks) stream.write(chunk);
    expect((await buffer(stream.end())).equals(Buffer.concat(chunks))).toBe(true);
  });

  test.each([
    ['socket', 'before'],
    ['socket', 'after'],
    ['stream', 'before'],
    ['stream', 'after'],
  ] as const)('destroying the %s %s the handshake closes both', async (destroyed, when) => {
    const port = await echoPort();
    const socket = tcpConnector(host, port);
    const stream = tlsConnector().wrap(() => socket)(host, port);
    stream.write('ping');
    if (when === 'after') await once(stream, 'data');
    ({ socket, stream })[destroyed].destroy();
    await expect.poll(() => [socket.destroyed, stream.destroyed]).toEqual([true, true]);
  });
});

test.each([
  [['EADDRNOTAVAIL', 'ECONNREFUSED'], 'ECONNREFUSED'],
  [['ECONNREFUSED', 'EAFNOSUPPORT'], 'ECONNREFUSED'],
  [['ETIMEDOUT', 'ENETUNREACH'], 'ETIMEDOUT'],
  [['ENETUNREACH', 'EHOSTUNREACH'], 'EHOSTUNREACH'],
])('the attempts %j are reported as %s', (codes, reported) => {
  const errors = codes.map((code) => Object.assign(new Error(code), { code }));
  expect(connectError(new AggregateError(errors)).message).toBe(reported);
});
