/** Goal: a TLS listener serves whom its configs let in, knows users by their certificates, and says why it rejects others. */
import { once } from 'node:events';
import { createServer, get as getHttp, type IncomingMessage } from 'node:http';
import { get as getHttps } from 'node:https';
import { connect, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../../../src/client/client.ts';
import { exceptionName } from '../../../../src/common/network/errors.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { DAY_MS } from '../../../../src/common/security/certificates/certificates.ts';
import { hasDiagnostics } from '../../../support/listener-modes.ts';
import { connectTo, produceBatch, readAll } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';
import { authority, certified, otherAuthority, serverKey, showing, stores, tlsBrokers } from './harness.ts';

const { start, connectTls } = tlsBrokers();
const alice = certified('CN=Alice,OU=shop,O=Example\\, Inc.');
const stranger = certified('CN=Alice', {}, otherAuthority);
const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const;

describe.each(VERSIONS)('with %s', (maxVersion) => {
  test('records of all sizes arrive unchanged, also from clients that write at the same time', async () => {
    const { broker } = await start({ 'num.partitions': '3' });
    const clients = await Promise.all([0, 1, 2].map(() => connectTls(broker, { maxVersion })));
    await until('the topic exists', async () => {
      const request = { topics: [{ name: 't' }], allowAutoTopicCreation: true };
      return (
        (await clients[0]?.connection.send(metadataRequest, metadataResponse, 9, request))?.topics[0]?.errorCode === 0
      );
    });
    const sizes = [1, 16_300, 16_384, 70_000, 5, 900_000, 33_000, 2];
    await Promise.all(
      clients.map(async ({ connection, socket }, partition) => {
        const values = sizes.map((size, i) => ''.padEnd(size, `${partition}-${i}-abcdefg`));
        await Promise.all(values.map((value) => produceBatch(connection, 't', partition, [value])));
        expect((await readAll(connection, 't', partition)).join() === values.join()).toBe(true);
        expect(socket.getProtocol()).toBe(maxVersion);
        expect(socket.getCipher().standardName).toContain('AES_128_GCM');
      }),
    );
  });

  test.each<[string, (below: Socket, secure: Socket) => unknown]>([
    ['ends TLS', (_below, secure) => secure.end()],
    ['ends only TCP', (below) => below.end()],
    ['resets TCP', (below) => below.resetAndDestroy()],
    ['sends garbage', (below) => below.write(Buffer.alloc(200_000, 23))],
  ])('the connection is freed when its client %s within a large request', async (_how, end) => {
    const { broker } = await start();
    const below = connect(broker.port('SSL'), 'localhost').on('error', () => {});
    await once(below, 'connect');
    const stream = new Duplex({ read: () => {}, write: (chunk, _encoding, done) => below.write(chunk, done) });
    below.on('data', (chunk) => stream.push(chunk));
    const { socket } = await connectTls(broker, { maxVersion, socket: stream });
    const isOpen = () =>
      [...broker.internals.listeners.connections()].some(({ info }) => info.listener.securityProtocol === 'SSL');
    const part = Buffer.alloc(300_000);
    part.writeInt32BE(900_000);
    await new Promise((resolve) => socket.write(part, resolve));
    expect(isOpen()).toBe(true);
    end(below, socket);
    await until('the connection is closed', () => !isOpen());
    below.destroy();
  });

  test('ssl.client.auth=required accepts only trusted certificates, whose subject is the user', async () => {
    const { broker, log } = await start({ 'ssl.client.auth': 'required' });
    const expired = certified('CN=old', { nowMs: Date.now() - 9 * DAY_MS, validDays: 1 });
    expect((await connectTls(broker, { maxVersion, ...showing(alice) })).user).toBe(
      'CN=Alice,OU=shop,O=Example\\, Inc.',
    );
    for (const options of [{}, showing(stranger), showing(expired)]) {
      await expect(connectTls(broker, { maxVersion, ...options })).rejects.toThrow();
    }
    if (!hasDiagnostics()) return;
    await until('all three are logged', () => log.with(' presents ').length === 3);
    expect(log.with(' presents ')).toEqual([
      expect.stringContaining('presents no certificate, but this listener requires one'),
      expect.stringContaining('"CN=Alice", which is not signed by a CA in the trust store'),
      expect.stringContaining('"CN=old", which is rejected: certificate has expired'),
    ]);
  });

  test('ssl.client.auth=requested accepts a client without a certificate, but not one with a bad one', async () => {
    const { broker } = await start({ 'ssl.client.auth': 'requested' });
    expect((await connectTls(broker, { maxVersion })).user).toBe('ANONYMOUS');
    expect((await connectTls(broker, { maxVersion, ...showing(serverKey) })).user).toBe('CN=server');
    await expect(connectTls(broker, { maxVersion, ...showing(stranger) })).rejects.toThrow();
  });
});

test('each listener has its own configs', async () => {
  const { broker } = await start({
    listeners: 'PLAINTEXT://localhost:0,SSL://localhost:0,PARTNERS://localhost:0,CONTROLLER://localhost:0',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,PARTNERS:SSL,CONTROLLER:PLAINTEXT',
    ...stores(certified('CN=for partners'), otherAuthority.certificate, 'listener.name.partners.'),
    'listener.name.partners.ssl.client.auth': 'required',
    'listener.name.partners.ssl.principal.mapping.rules': 'RULE:^CN=(A.*)$/partner-$1/L',
  });
  expect((await connectTls(broker, showing(alice))).user).toBe('ANONYMOUS');
  const partner = await connectTls(broker, showing(stranger), 'PARTNERS');
  expect([partner.user, partner.socket.getPeerCertificate().subject.CN]).toEqual(['partner-alice', 'for partners']);
  await expect(connectTls(broker, showing(alice), 'PARTNERS')).rejects.toThrow();
  const unmapped = certified('CN=Bob', {}, otherAuthority);
  await expect(connectTls(broker, showing(unmapped), 'PARTNERS')).rejects.toThrow();
});

test('SASL_SSL asks for certificates only by the config of its own listener, and they name no user', async () => {
  const login = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";';
  const { broker, log } = await start({
    listeners: 'PLAINTEXT://localhost:0,OPEN://localhost:0,STRICT://localhost:0,CONTROLLER://localhost:0',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,OPEN:SASL_SSL,STRICT:SASL_SSL,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.open.plain.sasl.jaas.config': login,
    'listener.name.strict.plain.sasl.jaas.config': login,
    'ssl.client.auth': 'required',
    'listener.name.strict.ssl.client.auth': 'required',
  });
  const topicsAt = async (listenerName: string, storeConfigs: Record<string, string>) => {
    const settings = {
      'bootstrap.servers': `localhost:${broker.port(listenerName)}`,
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': 'PLAIN',
      'sasl.jaas.config': 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";',
    };
    const client = await KafkaClient.create('admin', new Map(Object.entries({ ...settings, ...storeConfigs })));
    const topics = await listTopics(client).catch(exceptionName);
    const users = [...broker.internals.listeners.connections()].map(({ info }) => info.principal.name);
    await client.close();
    expect(users.join()).not.toContain('CN=');
    return topics;
  };
  expect(await topicsAt('OPEN', stores(undefined))).toEqual([]);
  expect(await topicsAt('STRICT', stores(alice))).toEqual([]);
  expect(await topicsAt('STRICT', stores(undefined))).toBe('org.apache.kafka.common.errors.SslAuthenticationException');
  expect(log.with('SASL_SSL needs listener.name.open.ssl.client.auth')).toHaveLength(1);
});

test('versions and cipher suites are those of the configs, with the names that Java has', async () => {
  const suite = 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256';
  const old = await start({
    'ssl.cipher.suites': `${suite},TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,TLS_RSA_WITH_AES_256_GCM_SHA384`,
  });
  expect((await connectTls(old.broker)).socket.getCipher().standardName).toBe(suite);
  const modern = await start({ 'ssl.enabled.protocols': 'TLSv1.3' });
  await expect(connectTls(modern.broker, { maxVersion: 'TLSv1.2' })).rejects.toThrow('protocol version');
  if (!hasDiagnostics()) return;
  await until(
    'it is logged',
    () => modern.log.with('no version of TLS that ssl.enabled.protocols allows').length === 1,
  );
});

test('a client cannot renegotiate', async () => {
  const { socket, connection } = await connectTls((await start()).broker, { maxVersion: 'TLSv1.2' });
  const outcome = new Promise((resolve) => {
    socket.once('error', resolve);
    socket.renegotiate({}, (error) => resolve(error ?? 'renegotiated'));
  });
  expect(String(await outcome)).toContain('no renegotiation');
  connection.close();
});

test('a client without TLS is told so in the log, once for many attempts', async () => {
  const { broker, log } = await start();
  for (let i = 0; i < 3; i++) {
    const connection = await connectTo(`127.0.0.1:${broker.port('SSL')}`);
    connection.socket.removeAllListeners('data').resume();
    await expect(connection.send(metadataRequest, metadataResponse, 9, { topics: [] })).rejects.toThrow('closed');
  }
  if (!hasDiagnostics()) return;
  const message =
    'a client at 127.0.0.1 does not use TLS, but this listener is SSL; set security.protocol=SSL (ssl: true) in the client';
  expect(broker.internals.diagnostics.problems.all()).toMatchObject([{ kind: 'tls-client', message, count: 3 }]);
  expect(log.with(message)).toHaveLength(1);
});

test('HTTPS reaches the HTTP acceptor, and HTTP is told to use https://', async () => {
  const { broker } = await start();
  const server = createServer((request, response) => response.end(`this is ${request.url}`));
  broker.gateway.serveHttp((stream) => server.emit('connection', stream));
  const options = { host: 'localhost', port: broker.port('SSL'), path: '/x', agent: false, ca: authority.certificate };
  const answer = async (get: typeof getHttps) => {
    const [response]: IncomingMessage[] = await once(get(options), 'response');
    return [response?.statusCode, response && (await text(response))];
  };
  expect(await answer(getHttps)).toEqual([200, 'this is /x']);
  expect(await answer(getHttp)).toEqual([400, expect.stringContaining('Use https://')]);
});

test.each([
  [stores(undefined), 'listener SSL: TLS needs a key store; set ssl.keystore.location'],
  [{ 'ssl.keystore.location': '/no/such.jks' }, 'listener SSL: the key store /no/such.jks does not exist'],
  [{ ...stores(serverKey), 'ssl.enabled.protocols': 'TLSv1.1' }, 'can have TLSv1.2 and TLSv1.3, received "TLSv1.1"'],
  [{ ...stores(serverKey), 'ssl.cipher.suites': 'AES128-SHA' }, 'has the unknown suite "AES128-SHA"'],
  [{ ...stores(serverKey), 'ssl.principal.mapping.rules': 'CN' }, 'ssl.principal.mapping.rules has an invalid rule'],
  [
    { ...stores(stranger), 'inter.broker.listener.name': 'SSL' },
    'could not connect to each other: the certificate CN=Alice is not signed by a CA in the trust store. Kafka checks this for a single broker, too. The trust store must',
  ],
])('a broker with wrong configs does not start (%#)', async (configs, message) => {
  await expect(start({}, configs)).rejects.toThrow(message);
});
