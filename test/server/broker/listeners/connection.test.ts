/** Goal: the network layer answers in order, splits frames, and keeps its limits. These tests need no Kafka requests. */

import { connect, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { afterEach, describe, expect, test } from 'vitest';
import { type Clock, systemClock } from '../../../../src/common/base/clock.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { type FrameHandler, ServerConnection } from '../../../../src/server/broker/listeners/connection.ts';
import type { ConnectionInfo, ResponseSink } from '../../../../src/server/broker/listeners/connection-info.ts';
import {
  type ConnectionLimits,
  ConnectionQuotas,
  Listener,
  type ListenerOptions,
} from '../../../../src/server/broker/listeners/listener.ts';
import { NetworkMemory } from '../../../../src/server/broker/listeners/network-memory.ts';
import { RequestScheduler } from '../../../../src/server/broker/listeners/request-scheduler.ts';
import { tcpListen } from '../../../../src/server/broker/listeners/tcp-server.ts';
import { ManualClock } from '../../../support/clock.ts';
import { NO_LISTENER } from '../../../support/listener-modes.ts';
import { untilTrue } from '../../../support/wait.ts';

const LIMITS: ConnectionLimits = {
  maxRequestBytes: 1_000_000,
  maxConnections: 100,
  maxConnectionsPerIp: 100,
  maxConnectionsPerIpOverrides: new Map(),
  maxIdleMs: -1,
  backlog: 50,
};

const cleanUp: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const step of cleanUp.splice(0)) await step();
});

async function listen(
  handleFrame: FrameHandler,
  limits: Partial<ConnectionLimits> = {},
  memoryBytes = 1e9,
  more: Partial<ListenerOptions> = {},
) {
  const memory = new NetworkMemory(memoryBytes, systemClock);
  const listener = new Listener({
    listen: tcpListen,
    info: { name: 'PLAINTEXT', type: 'broker', securityProtocol: 'PLAINTEXT', boundHost: '127.0.0.1' },
    port: 0,
    quotas: new ConnectionQuotas({ ...LIMITS, ...limits }),
    memory,
    scheduler: new RequestScheduler(systemClock),
    handleFrame,
    httpAcceptor: () => undefined,
    problems: NO_LISTENER,
    clock: systemClock,
    logger: silentLogger,
    ...more,
  });
  await listener.bind();
  listener.open();
  cleanUp.push(() => listener.close(0));
  return { listener, memory };
}

class Peer {
  readonly socket: Socket;
  received = Buffer.alloc(0);
  isClosed = false;

  constructor(port: number) {
    this.socket = connect(port, '127.0.0.1');
    this.socket.on('data', (chunk: Buffer) => {
      this.received = Buffer.concat([this.received, chunk]);
    });
    this.socket.on('error', () => {});
    this.socket.on('close', () => {
      this.isClosed = true;
    });
    cleanUp.push(() => {
      this.socket.destroy();
    });
  }
}

function frame(text: string): Buffer {
  const body = Buffer.from(text);
  const size = Buffer.alloc(4);
  size.writeInt32BE(body.length);
  return Buffer.concat([size, body]);
}

const echo: FrameHandler = (request, _connection, sink) => sink.send([Buffer.from(`<${request}>`)]);

/** A connection on a mock socket. `writes` has the text of each system call. */
function mockConnection(handleFrame: FrameHandler, memory: NetworkMemory, clock: Clock) {
  const writes: string[] = [];
  const socket = new Duplex({
    read: () => {},
    writev: (chunks, done) => {
      writes.push(chunks.map(({ chunk }) => chunk).join(''));
      done();
    },
  });
  const stream = Object.assign(socket, { setNoDelay: () => {}, destroySoon: () => {}, readInto: () => {} });
  const connection = new ServerConnection({
    socket: stream,
    info: { id: 'a' } as ConnectionInfo,
    maxRequestBytes: 100_000_000,
    memory,
    scheduler: new RequestScheduler(clock),
    handleFrame,
    httpAcceptor: () => undefined,
    problems: NO_LISTENER,
    clock,
    logger: silentLogger,
    onClosed: () => {},
  });
  return { stream, connection, writes };
}

describe('requests of one connection', () => {
  test.each([
    ['all are answered', ['a', 'b', 'c'], '<a><b><c>'],
    ['a later one waits', ['a', 'b', 'wait', 'c'], '<a><b>'],
    ['a later one closes the connection', ['a', 'b', 'close', 'c'], '<a><b>'],
  ])('get their responses in one write when they are pipelined and %s', (_, requests, expected) => {
    const clock = new ManualClock();
    const handle: FrameHandler = (request, info, sink, link) => {
      if (String(request) === 'close') sink.disconnect('asked to');
      else if (String(request) !== 'wait') echo(request, info, sink, link);
    };
    const { connection, writes } = mockConnection(handle, new NetworkMemory(1e9, clock), clock);
    connection.onBytesRead(Buffer.concat(requests.map(frame)).copy(connection.nextReadBuffer()));
    expect(writes).toEqual([expected]);
  });

  test('are handled one after another and answered in order, even when an answer comes late', async () => {
    const sinks: ResponseSink[] = [];
    const seen: string[] = [];
    const { listener } = await listen((request, _connection, sink) => {
      seen.push(request.toString());
      sinks.push(sink);
    });
    const peer = new Peer(listener.port);
    peer.socket.write(Buffer.concat([frame('a'), frame('b'), frame('c')]));
    for (const [i, name] of ['a', 'b', 'c'].entries()) {
      await untilTrue(() => seen.length > i);
      expect(seen).toEqual(['a', 'b', 'c'].slice(0, i + 1));
      sinks[i]?.send([Buffer.from(name)]);
    }
    await untilTrue(() => peer.received.length === 3);
    expect(peer.received.toString()).toBe('abc');
  });

  test('may arrive byte by byte, or many at once', async () => {
    const { listener } = await listen(echo);
    const peer = new Peer(listener.port);
    for (const byte of frame('slow')) {
      peer.socket.write(Buffer.from([byte]));
      await new Promise((resolve) => setImmediate(resolve));
    }
    peer.socket.write(Buffer.concat(Array.from({ length: 5000 }, () => frame('x'))));
    await untilTrue(() => peer.received.length === '<slow>'.length + 5000 * 3);
    expect(peer.received.toString()).toBe(`<slow>${'<x>'.repeat(5000)}`);
  });

  test('can be answered with several chunks, with nothing, or by closing the connection', async () => {
    const { listener } = await listen((request, _connection, sink) => {
      const text = request.toString();
      if (text === 'chunks') sink.send([Buffer.from('1'), Buffer.alloc(70_000, 'x'), Buffer.from('2')]);
      else if (text === 'nothing') sink.noResponse();
      else sink.disconnect('asked to');
    });
    const peer = new Peer(listener.port);
    peer.socket.write(Buffer.concat([frame('nothing'), frame('chunks')]));
    await untilTrue(() => peer.received.length === 70_002);
    expect(peer.received[0]).toBe(0x31);
    expect(peer.received[70_001]).toBe(0x32);
    peer.socket.write(frame('close'));
    await untilTrue(() => peer.isClosed);
  });
});

describe('a broken peer', () => {
  test.each([
    ['a negative size', Buffer.from([0xff, 0xff, 0xff, 0xff])],
    ['a size over socket.request.max.bytes', Buffer.from([0x7f, 0xff, 0xff, 0xff])],
  ])('%s closes only that connection', async (_what, bytes) => {
    const { listener } = await listen(echo);
    const good = new Peer(listener.port);
    const bad = new Peer(listener.port);
    bad.socket.write(bytes);
    await untilTrue(() => bad.isClosed);
    good.socket.write(frame('ok'));
    await untilTrue(() => good.received.toString() === '<ok>');
  });

  test("cannot turn to HTTP after a request, and so cannot have another client's request handled as its own", async () => {
    const seen: string[] = [];
    const sinks: ResponseSink[] = [];
    let isHttp = false;
    const acceptor = (): void => {
      isHttp = true;
    };
    const handle: FrameHandler = (request, { remotePort }, sink) => {
      seen.push(`${remotePort} ${request}`);
      sinks.push(sink);
    };
    const { listener } = await listen(handle, {}, 1e9, { httpAcceptor: () => acceptor });
    const [thief, victim] = [new Peer(listener.port), new Peer(listener.port)];
    thief.socket.write(frame('wait'));
    await untilTrue(() => seen.length === 1);
    const thiefPort = thief.socket.localPort;
    thief.socket.write(Buffer.concat([frame('......'), Buffer.from('GET / HTTP/1.1\r\n')]));
    await untilTrue(() => isHttp || thief.isClosed);
    victim.socket.write(frame('secret'));
    await untilTrue(() => seen.length === 2);
    sinks[0]?.noResponse();
    expect(seen).toEqual([`${thiefPort} wait`, `${victim.socket.localPort} secret`]);
    expect(isHttp).toBe(false);
  });

  test('an error in the handler closes the connection and releases its memory', async () => {
    const { listener, memory } = await listen(() => {
      throw new Error('no such request');
    });
    const peer = new Peer(listener.port);
    peer.socket.write(frame('x'));
    await untilTrue(() => peer.isClosed);
    expect(memory.usedBytes).toBe(0);
    expect(listener.connections.size).toBe(0);
  });

  test('a peer that does not read its responses is not read from either', async () => {
    let handled = 0;
    const { listener, memory } = await listen((_request, _connection, sink) => {
      handled++;
      sink.send([Buffer.alloc(1_000_000)]);
    });
    const peer = new Peer(listener.port);
    peer.socket.pause();
    peer.socket.write(Buffer.concat(Array.from({ length: 500 }, () => frame('give'))));
    let before = -1;
    await untilTrue(() => {
      const isSteady = handled > 0 && handled === before && memory.usedBytes > 0;
      before = handled;
      return isSteady;
    });
    // A connection that went on would handle a request in each turn at least.
    for (let turn = 0; turn < 100; turn++) await new Promise(setImmediate);
    expect(handled).toBeLessThan(50);
    expect(memory.usedBytes).toBeLessThan(3_000_000);
    peer.socket.destroy();
    await untilTrue(() => memory.usedBytes === 0);
  });
});

describe('limits', () => {
  test('when the memory is used up, connections with large unread responses are closed, and no others', async () => {
    const { listener, memory } = await listen(
      (request, _connection, sink) => sink.send([request.length > 1 ? Buffer.alloc(10_000_000) : Buffer.from('ok')]),
      {},
      50_000_000,
    );
    const good = new Peer(listener.port);
    const greedy = Array.from({ length: 12 }, () => new Peer(listener.port));
    for (const [i, peer] of greedy.entries()) {
      peer.socket.pause();
      peer.socket.write(frame('much'));
      good.socket.write(frame('x'));
      await untilTrue(() => good.received.length === 2 * (i + 1));
    }
    await untilTrue(() => listener.connections.size < 7);
    expect(memory.usedBytes).toBeLessThanOrEqual(50_000_000);
    expect(good.isClosed).toBe(false);
  });

  test('when memory is short, a peer that has not authenticated gets no turn that users would wait for', async () => {
    const sasl = { mechanisms: new Map(), maxRequestBytes: 524_288, failureDelayMs: 0, close: () => {} };
    const { listener, memory } = await listen(echo, {}, 1_000_000, { sasl });
    memory.open({ lastActiveMs: 0, unreadBytes: 0, resumeReceiving: () => {}, close: () => {} }).add(500_000);
    const stranger = new Peer(listener.port);
    stranger.socket.write(frame('x'.repeat(500_000)).subarray(0, 100_000));
    await untilTrue(() => stranger.isClosed || memory.usedBytes === 600_000 - 4);
    const user = memory.open({ lastActiveMs: 0, unreadBytes: 0, resumeReceiving: () => {}, close: () => {} });
    user.add(200_000);
    expect(user.mayReceive()).toBe(true);
  });

  test('an incomplete request counts with its received bytes until its connection closes', async () => {
    const { listener, memory } = await listen(echo);
    const peer = new Peer(listener.port);
    peer.socket.write(frame('x'.repeat(900_000)).subarray(0, 300_000));
    await untilTrue(() => memory.usedBytes === 300_000 - 4);
    peer.socket.destroy();
    await untilTrue(() => memory.usedBytes === 0);
  });

  test('while many large requests arrive, each is read in parts, and others get a turn in between', async () => {
    const memory = new NetworkMemory(1e9, systemClock);
    const owner = { lastActiveMs: 0, unreadBytes: 0, resumeReceiving: () => {}, close: () => {} };
    const { stream, connection } = mockConnection(echo, memory, systemClock);
    const readUntilPaused = (): number => {
      let sizeBytes = 0;
      while (!stream.isPaused() && sizeBytes < 20_000_000) {
        const { length } = connection.nextReadBuffer();
        connection.onBytesRead(length);
        sizeBytes += length;
      }
      return sizeBytes;
    };
    connection.nextReadBuffer().writeInt32BE(90_000_000);
    connection.onBytesRead(4);
    expect(readUntilPaused()).toBeGreaterThan(19_000_000);
    for (let i = 0; i < 20; i++) memory.open(owner).add(1_000_000);
    expect(readUntilPaused()).toBeLessThan(1_000_000);
    await new Promise((resolve) => setImmediate(resolve));
    expect(stream.isPaused()).toBe(false);
    expect(readUntilPaused()).toBeLessThan(1_000_000);
  });

  test('above max.connections a new connection waits until another one closes', async () => {
    const { listener } = await listen(echo, { maxConnections: 2, backlog: 2 });
    const peers = [new Peer(listener.port), new Peer(listener.port)];
    await untilTrue(() => listener.connections.size === 2);
    const waiting = [new Peer(listener.port), new Peer(listener.port)];
    for (const peer of waiting) peer.socket.write(frame('hi'));
    const tooMany = new Peer(listener.port);
    await untilTrue(() => tooMany.isClosed);
    peers[0]?.socket.write(frame('still here'));
    await untilTrue(() => peers[0]?.received.toString() === '<still here>');
    expect(waiting.map(({ received, isClosed }) => [received.length, isClosed])).toEqual([
      [0, false],
      [0, false],
    ]);
    for (const peer of peers) peer.socket.destroy();
    await untilTrue(() => waiting.every(({ received }) => received.toString() === '<hi>'));
  });

  test('connections that wait for a free place are closed when the broker stops', async () => {
    const { listener } = await listen(echo, { maxConnections: 0 });
    const waiting = new Peer(listener.port);
    await untilTrue(() => waiting.socket.readyState === 'open');
    listener.stopAccepting();
    await untilTrue(() => waiting.isClosed);
  });

  test('max.connections.per.ip refuses new connections until one closes', async () => {
    const { listener } = await listen(echo, { maxConnectionsPerIp: 2 });
    const peers = [new Peer(listener.port), new Peer(listener.port)];
    await untilTrue(() => listener.connections.size === 2);
    const refused = new Peer(listener.port);
    await untilTrue(() => refused.isClosed);
    peers[0]?.socket.destroy();
    await untilTrue(() => listener.connections.size === 1);
    const later = new Peer(listener.port);
    later.socket.write(frame('hi'));
    await untilTrue(() => later.received.toString() === '<hi>');
  });

  test('connections.max.idle.ms closes idle connections, but not one that waits for its response', async () => {
    let sink: ResponseSink | undefined;
    const { listener } = await listen(
      (_request, _connection, s) => {
        sink = s;
      },
      { maxIdleMs: 60 },
    );
    const waiting = new Peer(listener.port);
    waiting.socket.write(frame('wait'));
    await untilTrue(() => sink !== undefined);
    const silent = new Peer(listener.port);
    await untilTrue(() => silent.isClosed);
    expect(waiting.isClosed).toBe(false);
    sink?.send([Buffer.from('done')]);
    await untilTrue(() => waiting.received.toString() === 'done');
  });

  test('a connection is not closed as idle at the moment when the broker wakes up', async () => {
    const clock = new ManualClock();
    const { listener } = await listen(echo, { maxIdleMs: 10_000 }, 1e9, { clock });
    new Peer(listener.port);
    await untilTrue(() => listener.connections.size === 1);
    clock.freeze(3_600_000);
    const sizes = [0, 20_000].map((awakeMs) => {
      clock.advance(awakeMs);
      return listener.connections.size;
    });
    expect(sizes).toEqual([1, 0]);
  });

  test('a connection that the broker closes after its response does not count as closed by the client', () => {
    const clock = new ManualClock();
    const { connection, stream } = mockConnection(echo, new NetworkMemory(1e9, clock), clock);
    connection.info.requestCount = 1;
    connection.closeWhenSent();
    stream.emit('close');
    expect([connection.isConnected(), connection.info.isClosedByPeer]).toEqual([false, false]);
  });

  test('a port that is in use gives a clear error', async () => {
    const { listener } = await listen(echo);
    const second = new Listener({
      listen: tcpListen,
      info: { name: 'PLAINTEXT', type: 'broker', securityProtocol: 'PLAINTEXT', boundHost: '127.0.0.1' },
      port: listener.port,
      quotas: new ConnectionQuotas(LIMITS),
      memory: new NetworkMemory(1e9, systemClock),
      scheduler: new RequestScheduler(systemClock),
      handleFrame: echo,
      httpAcceptor: () => undefined,
      problems: NO_LISTENER,
      clock: systemClock,
      logger: silentLogger,
    });
    await expect(second.bind()).rejects.toThrow(`cannot listen on 127.0.0.1:${listener.port}: the port is in use`);
  });

  test('a listener on localhost serves both loopback addresses on one port', async () => {
    const listener = new Listener({
      listen: tcpListen,
      info: { name: 'PLAINTEXT', type: 'broker', securityProtocol: 'PLAINTEXT', boundHost: 'localhost' },
      port: 0,
      quotas: new ConnectionQuotas(LIMITS),
      memory: new NetworkMemory(1e9, systemClock),
      scheduler: new RequestScheduler(systemClock),
      handleFrame: echo,
      httpAcceptor: () => undefined,
      problems: NO_LISTENER,
      clock: systemClock,
      logger: silentLogger,
    });
    await listener.bind();
    listener.open();
    cleanUp.push(() => listener.close(0));
    const peer = new Peer(listener.port);
    peer.socket.write(frame('v4'));
    await untilTrue(() => peer.received.toString() === '<v4>');
  });
});
