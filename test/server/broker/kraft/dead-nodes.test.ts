/** Goal: only refused connections at all loopback listeners end a broker's session, and probes are few and short. */
import { PassThrough } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { lenienciesOf } from '../../../../src/common/configs/leniencies.ts';
import { DeadNodeDetector } from '../../../../src/server/broker/kraft/dead-nodes.ts';
import type { ConnectionInfo, PeerChannel } from '../../../../src/server/broker/listeners/connection-info.ts';
import { BrokerConfig } from '../../../../src/server/metadata/configs/broker-config.ts';
import { BrokerSessions } from '../../../../src/server/metadata/controller/broker-sessions.ts';
import type { Controller } from '../../../../src/server/metadata/controller/controller.ts';
import { ManualClock } from '../../../support/clock.ts';

/** Broker 2, with listeners on `hosts`, sends two heartbeats and disconnects. */
function afterDisconnect(hosts: string[], remoteAddress = 'local') {
  const clock = new ManualClock();
  const probes: PassThrough[] = [];
  const endSession = vi.fn();
  const brokers = new Map([[2, { epoch: 7, listeners: hosts.map((host, port) => ({ host, port })) }]]);
  const detector = new DeadNodeDetector(
    {
      nodeId: 1,
      clock,
      config: new BrokerConfig(new Map()),
      leniencies: lenienciesOf(false),
      origins: undefined,
      isLoopback: (host) => host === 'local',
    },
    () => {
      const stream = new PassThrough();
      probes.push(stream);
      return stream;
    },
    () => ({ image: { brokers }, endSession }) as unknown as Controller,
  );
  const closeListeners: (() => void)[] = [];
  const channel = { onClose: (run: () => void) => closeListeners.push(run) } as unknown as PeerChannel;
  for (const _ of [1, 2]) detector.onHeartbeat(2, { remoteAddress } as ConnectionInfo, channel);
  for (const run of closeListeners) run();
  return { clock, probes, endSession, detector };
}

test('a session ends when the last listener has refused', () => {
  const { probes, endSession } = afterDisconnect(['local', 'local']);
  for (const probe of probes) {
    expect(endSession).not.toHaveBeenCalled();
    probe.emit('error', Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }));
    probe.emit('close');
  }
  expect(endSession.mock.calls).toEqual([[2, 7]]);
});

test.each([
  ['local', 'local', 1],
  ['remote', 'local', 0],
  ['local', 'remote', 0],
])('a %s listener of a broker with a %s connection gets %i probes', (host, remoteAddress, count) => {
  expect(afterDisconnect([host], remoteAddress).probes).toHaveLength(count);
});

test('an accepted probe is closed', () => {
  const { probes, clock } = afterDisconnect(['local']);
  clock.advance(500);
  expect(probes.map(({ destroyed }) => destroyed)).toEqual([true]);
});

test('an election without a dead leader causes no probe', () => {
  const { probes, detector } = afterDisconnect(['local']);
  probes.length = 0;
  detector.onLeaderChange();
  expect(probes).toHaveLength(0);
});

test.each([
  [7, true],
  [6, false],
])('a refused connection for the broker epoch %i ends the session of epoch 7: %s', (epoch, isEnded) => {
  const sessions = new BrokerSessions(new ManualClock(), 9000);
  sessions.register(2, 7, false);
  sessions.renewSession(2);
  expect([sessions.end(2, epoch), sessions.hasValidSession(2, 7)]).toEqual([isEnded, !isEnded]);
});
