/**
 * Goal: hostile peers cannot make a turn of the event loop long, or make the broker hold more bytes than its limit. The clock
 * and the sockets are simulated, so the tests count work and bytes, and the speed of the machine does not matter.
 */
import { Duplex } from 'node:stream';
import { expect, test } from 'vitest';
import type { Clock } from '../../../../src/common/base/clock.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { ServerConnection } from '../../../../src/server/broker/listeners/connection.ts';
import type { ConnectionInfo } from '../../../../src/server/broker/listeners/connection-info.ts';
import { NetworkMemory } from '../../../../src/server/broker/listeners/network-memory.ts';
import { RequestScheduler } from '../../../../src/server/broker/listeners/request-scheduler.ts';
import { ManualClock } from '../../../support/clock.ts';
import { NO_LISTENER } from '../../../support/listener-modes.ts';

const MIB = 1024 * 1024;
const LIMIT_BYTES = 16 * MIB;

/** A broker whose every request takes `costMs` and has a response of `responseBytes`. Its peers read nothing. */
function network(costMs: number, responseBytes = 0) {
  const manual = new ManualClock();
  const counts = { workedMs: 0, handled: 0 };
  const clock: Clock = {
    nowMs: () => manual.nowMs(),
    monotonicMs: () => manual.monotonicMs() + counts.workedMs,
    schedule: (delayMs, run) => manual.schedule(delayMs, run),
  };
  const shared = { memory: new NetworkMemory(LIMIT_BYTES, clock), scheduler: new RequestScheduler(clock), clock };
  const response = Buffer.alloc(responseBytes);

  function peer() {
    const duplex = new Duplex({ read: () => {}, write: () => {} });
    const socket = Object.assign(duplex, { setNoDelay: () => {}, destroySoon: () => {}, readInto: () => {} });
    const connection = new ServerConnection({
      ...shared,
      socket,
      info: { id: 'peer' } as ConnectionInfo,
      maxRequestBytes: LIMIT_BYTES,
      handleFrame(_frame, _info, sink) {
        counts.workedMs += costMs;
        counts.handled++;
        if (responseBytes === 0) sink.noResponse();
        else sink.send([response]);
      },
      httpAcceptor: () => undefined,
      problems: NO_LISTENER,
      logger: silentLogger,
      onClosed: () => {},
    });
    /** Hands over bytes for as long as the broker reads, and returns their number. */
    const send = (bytes: Buffer): number => {
      let at = 0;
      while (at < bytes.length && !socket.isPaused() && !socket.destroyed) {
        const count = bytes.copy(connection.nextReadBuffer(), 0, at);
        connection.onBytesRead(count);
        at += count;
      }
      return at;
    };
    return { socket, send };
  }
  return { manual, counts, peer };
}

function frames(count: number, sizeBytes: number): Buffer {
  const frame = Buffer.alloc(4 + sizeBytes, 1);
  frame.writeInt32BE(sizeBytes);
  return Buffer.concat(Array<Buffer>(count).fill(frame));
}

test.each([
  { peers: 100, requests: 20, sizeBytes: 10, costMs: 1 },
  { peers: 50, requests: 5, sizeBytes: 2000, costMs: 8 },
  { peers: 12, requests: 5, sizeBytes: 2000, costMs: 40 },
])('a turn stays short while $peers peers have many requests of $costMs ms', (load) => {
  const { manual, counts, peer } = network(load.costMs);
  const total = load.peers * load.requests;
  for (let i = 0; i < load.peers; i++) peer().send(frames(load.requests, load.sizeBytes));
  // A new connection may have its first request at once. Only the very first one also gets a slice.
  expect(counts.handled).toBeLessThanOrEqual(load.peers + 5);
  let longestMs = 0;
  for (let turn = 0; turn < 100_000 && counts.handled < total; turn++) {
    const beforeMs = counts.workedMs;
    manual.turn();
    if (counts.workedMs === beforeMs) manual.advance(0.5);
    longestMs = Math.max(longestMs, counts.workedMs - beforeMs);
  }
  expect(counts.handled).toBe(total);
  expect(longestMs).toBeLessThanOrEqual(10 + load.costMs);
});

test('a hundred large requests that never end stay within the limit, and a small request is still served', () => {
  const { manual, counts, peer } = network(0);
  const unfinished = frames(1, MIB).subarray(0, -1);
  const peers = Array.from({ length: 100 }, () => ({ ...peer(), sentBytes: 0 }));
  for (let turn = 0; turn < 20; turn++) {
    for (const one of peers) one.sentBytes += one.send(unfinished.subarray(one.sentBytes));
    manual.turn();
  }
  const heldBytes = peers.reduce((sum, { socket, sentBytes }) => sum + (socket.destroyed ? 0 : sentBytes), 0);
  expect(heldBytes).toBeGreaterThan(LIMIT_BYTES / 4);
  expect(heldBytes).toBeLessThanOrEqual(LIMIT_BYTES);
  peer().send(frames(1, 10));
  expect(counts.handled).toBe(1);
});

test('peers that read nothing get one response each, and all of them together stay within the limit', () => {
  const { manual, counts, peer } = network(0, MIB);
  const peers = Array.from({ length: 100 }, peer);
  for (const { send } of peers) {
    send(frames(20, 10));
    manual.turn();
  }
  expect(counts.handled).toBe(100);
  const heldBytes = peers.reduce((sum, { socket }) => sum + (socket.destroyed ? 0 : socket.writableLength), 0);
  expect(heldBytes).toBeGreaterThan(LIMIT_BYTES / 4);
  expect(heldBytes).toBeLessThanOrEqual(LIMIT_BYTES);
});
