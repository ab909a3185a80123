/** Goal: certificates that are signed with SHA-1 work as in Kafka, and let in nothing else that is weak. */

import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createHttpsServer } from 'node:https';
import { Duplex } from 'node:stream';
import { type ConnectionOptions, connect, createSecureContext, createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { ClientConfig } from '../../../../src/client/client-config.ts';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { listenOn } from '../../../../src/common/base/system/listen.ts';
import { clientTlsOf } from '../../../../src/common/network/tls/handshake.ts';
import { peerWeakness, sha1Options } from '../../../../src/common/network/tls/sha1.ts';
import { httpConnectOptionsOf, sendRequest } from '../../../../src/http/client.ts';
import { hasDiagnostics } from '../../../support/listener-modes.ts';
import { ottla } from '../../../support/ottla.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';
import { alter, Log, secured, showing, stores, tlsBrokers } from './harness.ts';
import { type Issued, issue, PUBLIC_CA, rsaKeys, withoutChain } from './weak-certificates.ts';

const { plan, start, connectTls } = tlsBrokers();
const [middleKeys, smallKeys] = [rsaKeys(), rsaKeys(768)];
const root = issue('Root CA', 'sha1', undefined, rsaKeys());
const middle = (digest: 'md5' | 'sha1' | 'sha256') => issue('Middle CA', digest, root, middleKeys);
const [sha1, sha256] = [issue('node', 'sha1', root), issue('node', 'sha256', root)];
const belowSha1 = issue('node', 'sha256', middle('sha1'));
const WEAK: Record<string, Issued> = {
  MD5: issue('node', 'md5', root),
  'MD5 in the chain': issue('node', 'sha1', middle('md5')),
  'a small key': issue('node', 'sha1', root, smallKeys),
  'a small key in the chain': issue('node', 'sha1', issue('Small CA', 'sha256', root, smallKeys)),
};
const forged = withoutChain(issue('node', 'sha1', issue('Root CA', 'sha1', undefined, middleKeys)));

/** A peer without limits of its own. */
const LAX = { ca: root.certificate, ciphers: 'ALL:eNULL:@SECLEVEL=0', minVersion: 'TLSv1' } as const;
const storesOf = (own: Issued | undefined, prefix = '') => stores(own, root.certificate, prefix);
const flagsOf = (configs: Record<string, string>) =>
  Object.entries(configs).flatMap(([name, value]) => ['-X', `${name}=${value}`]);
const WARNING = 'is signed with SHA-1';

test.each([
  ['the certificate', storesOf(sha1), 1],
  ['the chain', storesOf(belowSha1), 1],
  ['a chain from the trust store', stores(withoutChain(belowSha1), middle('sha1').certificate), 1],
  ['a listener with only TLS 1.3', { ...storesOf(sha1), 'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256' }, 1],
  ['the root alone', storesOf(sha256), 0],
])('SHA-1 in %s serves a client and the tools', async (_, configs, warnings) => {
  const { broker, log } = await start({}, configs);
  await connectTls(broker, { rejectUnauthorized: false });
  const flags = flagsOf({ 'security.protocol': 'SSL', ...storesOf(undefined) });
  const address = `localhost:${broker.port('SSL')}`;
  expect(await ottla(['kafka-topics', '--list', ...flags], { address })).toMatchObject({ code: 0, stderr: '' });
  expect(log.with(WARNING)).toHaveLength(warnings);
});

test.each([
  [true, sha1],
  [false, sha256],
])('the hint for a client that rejects the certificate names SHA-1: %s', async (isNamed, own) => {
  const { broker, log } = await start({}, storesOf(own));
  const { socket, closed } = await connectTo(`localhost:${broker.port('SSL')}`);
  // Node's client sends no alert, so it only writes the ClientHello, and bad_certificate follows by hand.
  const writeOnly = new Duplex({ read() {}, write: (bytes, _, done) => void socket.write(bytes, done) });
  const client = connect({ socket: writeOnly, maxVersion: 'TLSv1.2' });
  onTestFinished(() => void client.destroy());
  socket.removeAllListeners('data').once('data', () => socket.write(Buffer.from('1503030002022a', 'hex')));
  await closed;
  if (!hasDiagnostics()) return;
  const line = await until('the failure is logged', () => log.with('rejects the certificate')[0]);
  expect(line.includes('SHA-1')).toBe(isNamed);
});

// Without SHA-1, OpenSSL decides, and newer versions ignore the signature of their own certificate.
test.each(Object.entries(WEAK).filter(([name]) => name !== 'MD5'))(
  'a broker does not start with SHA-1 and %s',
  async (_, own) => {
    await expect(start({}, storesOf(own))).rejects.toThrow(/the key store cannot be used for TLS: .*too (weak|small)/);
  },
);

test('the listener rejects handshakes that security level 0 accepts', async () => {
  const { broker } = await start({}, storesOf(sha1));
  const lax = createServer({ ...LAX, ...showing(sha1), sigalgs: 'RSA+SHA256:RSA+SHA1' }, (socket) =>
    socket.on('error', () => {}),
  );
  const port = await listenOn(lax, '127.0.0.1', 0);
  onTestFinished(() => void lax.close());
  const tls12 = { ...LAX, maxVersion: 'TLSv1.2', rejectUnauthorized: false } as const;
  await connectTls(broker, tls12);
  const offers: ConnectionOptions[] = [
    { maxVersion: 'TLSv1' },
    { maxVersion: 'TLSv1.1' },
    { sigalgs: 'RSA+SHA1' },
    ...['eNULL', 'aNULL', 'kRSA'].map((suites) => ({ ciphers: `${suites}:@SECLEVEL=0` })),
  ];
  for (const offer of offers) {
    const control = connect({ ...tls12, ...offer, host: '127.0.0.1', port });
    await expect(
      once(control, 'secureConnect').finally(() => control.destroy()),
      JSON.stringify(offer),
    ).resolves.toEqual([]);
    await expect(connectTls(broker, { ...tls12, ...offer }), JSON.stringify(offer)).rejects.toThrow();
  }
  await expect(connectTls(broker, { ...tls12, ecdhCurve: 'prime192v1' })).rejects.toThrow();
});

test.each([
  ['required', 'TLSv1.3'],
  ['requested', 'TLSv1.2'],
] as const)('a %s client certificate may have SHA-1, and no other weakness, in %s', async (clientAuth, maxVersion) => {
  const { broker, log } = await start({ 'ssl.client.auth': clientAuth }, storesOf(sha1));
  const present = (own: Issued) => connectTls(broker, { ...LAX, maxVersion, ...showing(own) });
  for (const own of [sha1, sha256, belowSha1]) expect((await present(own)).user).toBe('CN=node');
  const smallCurve = issue('node', 'sha256', root, generateKeyPairSync('ec', { namedCurve: 'prime192v1' }));
  for (const [name, own] of Object.entries({ ...WEAK, forged })) await expect(present(own), name).rejects.toThrow();
  expect((await present(smallCurve).catch(() => undefined))?.user).not.toBe('CN=node');
  if (hasDiagnostics()) expect(log.with('in the certificate chain is too weak')).toHaveLength(2);
});

test('another listener of the node still rejects SHA-1', async () => {
  const { broker } = await start(
    {
      listeners: 'PLAINTEXT://localhost:0,SSL://localhost:0,OLD://localhost:0,CONTROLLER://localhost:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,OLD:SSL,CONTROLLER:PLAINTEXT',
      'ssl.client.auth': 'required',
      ...storesOf(sha1, 'listener.name.old.'),
    },
    storesOf(sha256),
  );
  await connectTls(broker, { ...LAX, ...showing(sha1) }, 'OLD');
  await connectTls(broker, { ...LAX, ...showing(sha256) });
  await expect(connectTls(broker, { ...LAX, ...showing(sha1) })).rejects.toThrow();
});

test('a rotation can bring SHA-1 and remove it, and its peers can follow later', async () => {
  const { broker, log } = await start({ 'ssl.client.auth': 'required' }, storesOf(sha256));
  const { connection } = await connectTls(broker, { ...LAX, ...showing(sha256) });
  for (const own of [sha1, sha256]) {
    expect(await alter(connection, storesOf(own, 'listener.name.ssl.'))).toBeNull();
    const { socket } = await connectTls(broker, { ...LAX, ...showing(sha1) });
    expect(String(socket.getPeerX509Certificate())).toBe(withoutChain(own).certificate);
    for (const weak of Object.values(WEAK)) {
      await expect(connectTls(broker, { ...LAX, ...showing(weak) })).rejects.toThrow();
      expect(await alter(connection, storesOf(weak, 'listener.name.ssl.'))).toMatch(/too (weak|small)/);
    }
  }
  expect(log.with(WARNING)).toHaveLength(1);
});

test('nodes with and without SHA-1 join a controller that has it', async () => {
  const log = new Log();
  const planned = await plan([
    secured(1, 'broker,controller', storesOf(sha1), log),
    secured(2, 'broker', storesOf(belowSha1), log),
    secured(3, 'broker', storesOf(sha256), log),
  ]);
  const [, , third] = await Promise.all([planned.start(1), planned.start(2), planned.start(3)]);
  expect(log.with('TLS to the listener')).toEqual([]);
  const { connection } = await connectTls(third, { ...LAX, ...showing(sha256) }, 'PLAINTEXT');
  expect(await alter(connection, storesOf(sha1, 'listener.name.plaintext.'), 3)).toMatch(/other brokers.*SHA-1/);
});

test.each<[string, Issued, string, boolean]>([
  ['SHA-1', belowSha1, 'localhost', true],
  ['another host name', sha1, '127.0.0.1', false],
  ...Object.entries({ ...WEAK, 'a forged signature': forged }).map(([name, own]): [string, Issued, string, boolean] => [
    name,
    own,
    'localhost',
    false,
  ]),
])('the HTTP clients verify a server with %s', async (_, own, host, isAccepted) => {
  const paths: unknown[] = [];
  const server = createHttpsServer({ ...LAX, ...showing(own) }, ({ url }, response) => {
    paths.push(url);
    response.end('[]');
  });
  const port = await listenOn(server, '127.0.0.1', 0);
  onTestFinished(() => void server.close());
  const properties = { 'bootstrap.servers': `${host}:${port}`, 'security.protocol': 'SSL', ...storesOf(undefined) };
  const route = await httpConnectOptionsOf({ config: new ClientConfig('admin', new Map(Object.entries(properties))) });
  await sendRequest({ address: { host, port }, route, clock: systemClock }, { path: '/', timeoutMs: 60_000 }).catch(
    () => {},
  );
  expect(paths.splice(0)).toEqual(isAccepted ? ['/'] : []);
  const flags = flagsOf({
    'schema.registry.url': `https://${host}:${port}`,
    ...storesOf(undefined, 'schema.registry.'),
  });
  const { code, stderr } = await ottla(['schemas', 'list', ...flags], { address: `${host}:${port}` });
  expect([code, paths.length > 0], stderr).toEqual([isAccepted ? 0 : 1, isAccepted]);
});

test('the listener keeps to its configured suites and protocols', async () => {
  const limits = {
    'ssl.cipher.suites': 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA',
    'ssl.enabled.protocols': 'TLSv1.2,TLSv1.1,TLSv1',
  };
  const { broker } = await start({}, { ...storesOf(sha1), ...limits });
  await connectTls(broker, { ...LAX, ciphers: 'ECDHE-RSA-AES128-SHA:@SECLEVEL=0' });
  const offers: ConnectionOptions[] = [
    { maxVersion: 'TLSv1.1' },
    { minVersion: 'TLSv1.3' },
    { ciphers: 'ECDHE-RSA-AES128-GCM-SHA256:@SECLEVEL=0' },
  ];
  for (const offer of offers)
    await expect(connectTls(broker, { ...LAX, ...offer }), JSON.stringify(offer)).rejects.toThrow();
});

test.each(['aNULL', 'eNULL'])("a client's own list of suites cannot bring %s", (suites) => {
  expect(() => createSecureContext(sha1Options(suites))).toThrow(/no cipher match/);
});

test('a public CA may not sign with SHA-1', () => {
  const authority = issue(PUBLIC_CA, 'sha256', undefined, middleKeys);
  const weaknessOf = (digest: 'sha1' | 'sha256') =>
    peerWeakness({ raw: new X509Certificate(issue('node', digest, authority).certificate).raw }, [
      new X509Certificate(authority.certificate),
    ]);
  expect([weaknessOf('sha256'), weaknessOf('sha1')]).toEqual([undefined, expect.stringContaining('public CA')]);
});

test.each([true, false])('only a client with a trust store learns to accept SHA-1 (%s)', (hasTrustStore) => {
  const properties = {
    'bootstrap.servers': 'localhost:1',
    'security.protocol': 'SSL',
    ...(hasTrustStore && storesOf(undefined)),
  };
  const tls = clientTlsOf(new ClientConfig('admin', new Map(Object.entries(properties))).values);
  const { options } = tls;
  tls.onError(new Error('CA signature digest algorithm too weak'));
  expect(tls.options !== options).toBe(hasTrustStore);
});
