/** Goal: when its epoch is stale, a starting broker registers again, and a running one backs off and warns once. */
import { expect, test, vi } from 'vitest';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import type { BrokerRegistrationRequest } from '../../../../src/common/protocol/messages/62-broker-registration.ts';
import { BrokerLifecycle } from '../../../../src/server/broker/kraft/broker-lifecycle.ts';
import { BrokerConfig } from '../../../../src/server/metadata/configs/broker-config.ts';
import { ManualClock } from '../../../support/clock.ts';

function registeredBroker(isCaughtUp: boolean) {
  const clock = new ManualClock();
  const controller = { epoch: 0, isCaughtUp, hasDuplicate: false, isReachable: true, heartbeatCount: 0 };
  const events = { onCaughtUp: vi.fn(), onUnfenced: vi.fn(), onFatal: vi.fn() };
  const warn = vi.fn();
  const lifecycle = new BrokerLifecycle({
    ...events,
    clock,
    logger: { ...silentLogger, warn },
    config: new BrokerConfig(new Map()),
    registration: () => ({ brokerId: 1 }) as BrokerRegistrationRequest,
    cordonedDirectories: () => [],
    metadataOffset: () => 0,
    isOtherBrokerShuttingDown: () => false,
    channel: {
      registerBroker: (_, done) =>
        done(
          controller.hasDuplicate
            ? new KafkaError('DUPLICATE_BROKER_REGISTRATION')
            : { brokerEpoch: ++controller.epoch },
        ),
      heartbeat({ brokerEpoch, wantFence }, done) {
        controller.heartbeatCount++;
        if (!controller.isReachable) done(new KafkaError('REQUEST_TIMED_OUT'));
        else if (brokerEpoch !== controller.epoch) done(new KafkaError('STALE_BROKER_EPOCH'));
        else done({ isCaughtUp: controller.isCaughtUp, isFenced: wantFence });
      },
    },
  });
  lifecycle.start();
  return { ...events, clock, controller, lifecycle, warn };
}

test('a starting broker registers again when its epoch is stale', () => {
  const { clock, controller, lifecycle, onUnfenced } = registeredBroker(false);
  Object.assign(controller, { epoch: 2, isCaughtUp: true });
  lifecycle.onMetadataApplied();
  // New metadata during the backoff must not cancel the registration.
  lifecycle.onMetadataApplied();
  expect(lifecycle.brokerEpoch).toBe(-1);
  clock.advance(10_000);
  expect(lifecycle.brokerEpoch).toBe(3);
  expect(onUnfenced).toHaveBeenCalledOnce();
});

test('a starting broker fails when a live broker has taken its id', () => {
  const { clock, controller, onFatal } = registeredBroker(false);
  Object.assign(controller, { epoch: 2, hasDuplicate: true });
  clock.advance(100_000);
  expect(onFatal).toHaveBeenCalledOnce();
  expect(onFatal.mock.calls[0]?.[0].message).toContain('DUPLICATE_BROKER_REGISTRATION');
});

test.each(['has caught up', 'is stopping', 'gets no response'])('a broker that %s keeps its epoch', (state) => {
  const { clock, controller, lifecycle } = registeredBroker(state === 'has caught up');
  Object.assign(controller, { epoch: 2, isReachable: state !== 'gets no response' });
  if (state === 'is stopping') lifecycle.shutDown(30_000, () => {});
  clock.advance(10_000);
  expect([lifecycle.brokerEpoch, controller.epoch]).toEqual([1, 2]);
});

test.each([
  { change: { epoch: 2 }, warning: /STALE_BROKER_EPOCH.*restart/ },
  { change: { isReachable: false }, warning: /REQUEST_TIMED_OUT/ },
])('failed heartbeats back off to their interval, and warn once for each outage: $change', ({ change, warning }) => {
  const { clock, controller, warn } = registeredBroker(true);
  for (const outageCount of [1, 2]) {
    Object.assign(controller, change);
    clock.advance(10_000);
    controller.heartbeatCount = 0;
    clock.advance(20_000);
    expect(controller.heartbeatCount).toBe(10);
    expect(warn.mock.calls).toEqual(Array(outageCount).fill([expect.stringMatching(warning)]));
    Object.assign(controller, { epoch: 1, isReachable: true });
    clock.advance(2000);
  }
});
