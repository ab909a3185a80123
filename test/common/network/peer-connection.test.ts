/** Goal: nodes connect to each other with TLS and SASL as clients do, and each kind of failure has its own Kafka error. */
import { connect as connectTcp, type Server } from 'node:net';
import { createServer } from 'node:tls';
import { afterEach, expect, test } from 'vitest';
import { ClientConfig } from '../../../src/client/client-config.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { type Connector, tcpConnector } from '../../../src/common/network/connector.ts';
import {
  PeerConnection,
  type PeerConnectionOptions,
  type PeerResult,
} from '../../../src/common/network/peer-connection.ts';
import type { SettingsReader } from '../../../src/common/network/settings.ts';
import { TlsConnector } from '../../../src/common/network/tls/connector.ts';
import { clientTlsOf } from '../../../src/common/network/tls/handshake.ts';
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from '../../../src/common/protocol/messages/17-sasl-handshake.ts';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from '../../../src/common/protocol/messages/36-sasl-authenticate.ts';
import {
  type BrokerHeartbeatResponse,
  brokerHeartbeatRequest,
  brokerHeartbeatResponse,
} from '../../../src/common/protocol/messages/63-broker-heartbeat.ts';
import { testCertificate, testKey } from '../../client/certificate.ts';
import { FakeBroker } from '../../client/fake-broker.ts';

const HEARTBEAT = { brokerId: 1, brokerEpoch: 2, currentMetadataOffset: 3, wantFence: false, wantShutDown: false };

const opened: { close(): unknown }[] = [];

afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

async function broker(): Promise<FakeBroker> {
  const fake = await FakeBroker.start();
  opened.push(fake);
  fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => ({ isCaughtUp: true }));
  return fake;
}

/** Opens a TLS port that forwards to a broker. */
async function tlsPort(fake: FakeBroker): Promise<number> {
  const server: Server = createServer({ key: testKey, cert: testCertificate }, (secure) => {
    const plain = connectTcp(fake.port, '127.0.0.1');
    secure.pipe(plain).pipe(secure);
    secure.on('error', () => plain.destroy());
    plain.on('error', () => secure.destroy());
  });
  server.on('tlsClientError', () => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  opened.push(server);
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return address.port;
}

function settings(properties: Record<string, string>) {
  return new ClientConfig('admin', new Map(Object.entries({ 'bootstrap.servers': 'localhost:1', ...properties })))
    .values;
}

function heartbeat(
  port: number,
  connector: Connector = tcpConnector,
  more: Partial<PeerConnectionOptions> = {},
  timeoutMs = 60_000,
): Promise<PeerResult<BrokerHeartbeatResponse>> {
  const connection = new PeerConnection({
    host: 'localhost',
    port,
    clientId: '7',
    connector,
    clock: systemClock,
    ...more,
  });
  opened.push(connection);
  return new Promise((resolve) => {
    connection.send(brokerHeartbeatRequest, brokerHeartbeatResponse, HEARTBEAT, timeoutMs, resolve);
  });
}

const tlsConnector = (given: SettingsReader) =>
  new TlsConnector(
    () => clientTlsOf(given),
    () => {},
  ).wrap(tcpConnector);
const trusting = settings({ 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': testCertificate });

test('requests go over TLS to a node whose certificate is trusted', async () => {
  const port = await tlsPort(await broker());
  expect(await heartbeat(port, tlsConnector(trusting))).toMatchObject({ response: { isCaughtUp: true } });
  expect(await heartbeat(port, tlsConnector(settings({})))).toMatchObject({
    error: { errorName: 'BROKER_NOT_AVAILABLE' },
  });
});

test('a request waits for SASL authentication, and fails when that fails', async () => {
  const fake = await broker();
  const tokens: string[] = [];
  fake.on(saslHandshakeRequest, saslHandshakeResponse, () => ({ mechanisms: ['PLAIN'] }));
  fake.on(saslAuthenticateRequest, saslAuthenticateResponse, ({ authBytes }) => {
    tokens.push(authBytes.toString());
    return tokens.length === 1 ? {} : { errorCode: 58, errorMessage: 'Authentication failed: no' };
  });
  const saslConfig = settings({
    'sasl.mechanism': 'PLAIN',
    'sasl.jaas.config': 'PlainLoginModule required username="node" password="pw";',
  });
  expect(await heartbeat(fake.port, tcpConnector, { saslConfig })).toMatchObject({ response: { isCaughtUp: true } });
  expect(tokens).toEqual(['\0node\0pw']);
  const rejected = await heartbeat(fake.port, tcpConnector, { saslConfig });
  expect(rejected.error).toMatchObject({
    errorName: 'BROKER_NOT_AVAILABLE',
    message: 'Authentication failed: no',
  });
});

test('a node that does not respond gives another error than a node that cannot be reached', async () => {
  const fake = await broker();
  fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => 'silence');
  expect(await heartbeat(fake.port, tcpConnector, {}, 50)).toMatchObject({ error: { errorName: 'REQUEST_TIMED_OUT' } });
  const { port } = fake;
  await fake.close();
  const { error } = await heartbeat(port);
  expect(error).toMatchObject({ errorName: 'BROKER_NOT_AVAILABLE' });
  expect(error?.message).toMatch(/^localhost:\d+ cannot be reached/);
});
