/** Goal: whatever a peer sends or holds back before its handshake is done, it costs only its own connection, for a short time. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { afterEach, expect, test } from 'vitest';
import { type Clock, systemClock } from '../../../../src/common/base/clock.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import type { BrokerServer } from '../../../../src/server/broker/broker-server.ts';
import { HANDSHAKE_TIMEOUT_MS } from '../../../../src/server/broker/listeners/tls-acceptor.ts';
import { ManualClock } from '../../../support/clock.ts';
import { until } from '../../../support/wait.ts';
import { authority, Log, serverKey, stores, tlsBrokers, tlsNode } from './harness.ts';

const brokers = tlsBrokers();
const sockets: Socket[] = [];
afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy();
});

/** A broker whose time limits for handshakes end only when the test says so. */
async function start(properties: Record<string, string> = {}) {
  const limits = new ManualClock();
  const clock: Clock = {
    nowMs: () => systemClock.nowMs(),
    monotonicMs: () => systemClock.monotonicMs(),
    schedule: (delayMs, run) =>
      (isServing && delayMs === HANDSHAKE_TIMEOUT_MS ? limits : systemClock).schedule(delayMs, run),
  };
  let isServing = false;
  const log = new Log();
  const node = tlsNode({ ...stores(serverKey), 'ssl.client.auth': 'requested', ...properties }, log);
  const broker = await (await brokers.plan([{ ...node, environment: { logger: log, clock } }])).start(1);
  isServing = true;
  return { broker, log, limits };
}

async function peer(broker: BrokerServer): Promise<Socket> {
  const socket = connect({ host: '127.0.0.1', port: broker.port('SSL'), noDelay: true });
  sockets.push(socket);
  await once(socket, 'connect');
  return socket.on('error', () => {}).resume();
}

function clientHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    const socket = new Duplex({ read() {}, write: (chunk: Buffer) => resolve(Buffer.from(chunk)) });
    sockets.push(connectTls({ socket }).on('error', () => {}));
  });
}

test('silent and slow peers are closed after the time limit, and a bystander works meanwhile', async () => {
  const { broker, limits } = await start();
  const hello = await clientHello();
  const bystander = await brokers.connectTls(broker);
  const peers: Socket[] = [];
  for (const length of [0, 1, 5, 50, hello.length - 1, hello.length]) {
    for (let i = 0; i < 10; i++) {
      const socket = await peer(broker);
      socket.write(hello.subarray(0, length));
      peers.push(socket);
    }
  }
  await until('all are accepted', () => limits.timerCount >= peers.length);
  await brokers.connectTls(broker);
  limits.advance(HANDSHAKE_TIMEOUT_MS - 1);
  // Bytes that trickle in do not prolong the time.
  peers[30]?.write(hello.subarray(50, 51));
  await bystander.connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
  expect(peers.filter(({ closed }) => closed)).toHaveLength(0);
  limits.advance(1);
  await until('all are closed', () => peers.every(({ closed }) => closed));
  await bystander.connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
});

test('a connection counts against the limits from its first moment, and no longer when its handshake has failed', async () => {
  const { broker, limits } = await start({ 'max.connections.per.ip': '2' });
  const options = { host: '127.0.0.1', servername: 'localhost' };
  const [first] = [await peer(broker), await peer(broker)];
  await expect(brokers.connectTls(broker, options)).rejects.toThrow();
  first?.write(Buffer.from('16030100050102030405', 'hex'));
  limits.advance(HANDSHAKE_TIMEOUT_MS);
  await brokers.connectTls(broker, options);
  await brokers.connectTls(broker, options);
  await expect(brokers.connectTls(broker, options)).rejects.toThrow();
});

test('garbage, and hellos that are cut off or changed, end only their own connection', async () => {
  const { broker, log, limits } = await start();
  const hello = await clientHello();
  const bystander = await brokers.connectTls(broker);
  const inputs: Buffer[] = [
    Buffer.alloc(300_000, 0x16),
    Buffer.concat([hello, Buffer.alloc(70_000, 0x17)]),
    Buffer.concat([hello, hello]),
  ];
  for (let at = 0; at < hello.length; at += at < 12 ? 1 : 5) {
    inputs.push(hello.subarray(0, at), Buffer.from(hello).fill(at % 2 === 0 ? 0xff : 0, at, at + 1));
  }
  for (const [i, input] of inputs.entries()) {
    const socket = await peer(broker);
    if (i % 7 === 6) socket.write(input, () => socket.resetAndDestroy());
    else socket.end(input);
    await until('the connection is closed', () => socket.closed);
  }
  await bystander.connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
  await brokers.connectTls(broker);
  await until('no handshake is left', () => limits.timerCount === 0);
  expect(log.with('a client at').length).toBeLessThan(40);
});

test('garbage after the handshake closes the connection', async () => {
  const { broker } = await start();
  const socket = await peer(broker);
  const tunnel = new Duplex({ read() {}, write: (chunk: Buffer, _, done) => socket.write(chunk, done) });
  socket.on('data', (chunk) => tunnel.push(chunk));
  sockets.push(
    connectTls({ socket: tunnel, servername: 'localhost', ca: authority.certificate }).on('error', () => {}),
  );
  const count = (): number => [...broker.internals.listeners.connections()].length;
  await until('the handshake is done', () => count() === 1);
  socket.write(Buffer.concat([Buffer.from('1703030020', 'hex'), Buffer.alloc(32)]));
  await until('the broker has closed it', () => count() === 0 && socket.closed);
});

test('a broker that stops does not wait for handshakes', async () => {
  const { broker, limits } = await start();
  const socket = await peer(broker);
  await until('it is accepted', () => limits.timerCount > 0);
  await broker.close();
  await until('it is closed', () => socket.closed);
});
