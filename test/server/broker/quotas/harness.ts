import { type Clock, systemClock } from '../../../../src/common/base/clock.ts';
import type { BrokerServer } from '../../../../src/server/broker/broker-server.ts';
import { ManualClock } from '../../../support/clock.ts';
import { QuotaClient } from '../../../support/quota-client.ts';
import { until } from '../../../support/wait.ts';
import { clusters } from '../cluster-harness.ts';

const SHORT_MS = 50;

/** A clock for a broker with real sockets. Durations and long timers move only when the test moves them. */
class HeldClock implements Clock {
  readonly manual = new ManualClock(0);
  /** Each look at the clock takes this long, so that work seems to take time. */
  tickMs = 0;
  #tickedMs = 0;
  #isHeld = false;
  #heldAtMs = 0;

  nowMs = systemClock.nowMs;

  hold(): void {
    // The broker rests after a slow request of its start. That rest must be over, because no time will pass.
    this.#heldAtMs = Math.ceil(systemClock.monotonicMs()) + 60_000;
    this.#isHeld = true;
  }

  monotonicMs(): number {
    if (!this.#isHeld) return systemClock.monotonicMs();
    this.#tickedMs += this.tickMs;
    return this.#heldAtMs + this.manual.monotonicMs() + this.#tickedMs;
  }

  schedule(delayMs: number, run: () => void, isBackground?: boolean) {
    const clock = this.#isHeld && delayMs > SHORT_MS ? this.manual : systemClock;
    return clock.schedule(delayMs, run, isBackground);
  }
}

/** Starts nodes whose quotas see no time pass, and closes them after each test. */
export function throttlingBrokers() {
  const { startAll, connect } = clusters();

  /** A broker with a topic `t`. With `isApart`, its controller is another node. */
  return async (configs: Record<string, string> = {}, isApart = false) => {
    const clock = new HeldClock();
    const controllerClock = new HeldClock();
    const properties = {
      'broker.session.timeout.ms': '3600000',
      'controller.quorum.fetch.timeout.ms': '3600000',
      'controlled.shutdown.enable': 'false',
      ...configs,
    };
    const nodes = await startAll([
      { id: 1, roles: isApart ? 'broker' : 'broker,controller', properties, environment: { clock } },
      ...(isApart ? [{ id: 2, roles: 'controller', properties, environment: { clock: controllerClock } }] : []),
    ]);
    const broker = nodes.get(1) as BrokerServer;
    const client = async (clientId: string) => new QuotaClient(await connect(broker), clientId);
    // A short connections.max.idle.ms may close this connection on a slow machine.
    await until('t is created', async () => (await client('admin')).create(7, { t: 1 }).catch(() => undefined));
    await until('t has a leader', () => broker.internals.replicaManager.get('t', 0)?.isLeader);
    clock.hold();
    controllerClock.hold();
    const admin = await client('admin');
    const setQuotas: QuotaClient['setQuotas'] = async (names, values) => {
      await admin.setQuotas(names, values);
      const offset = Math.max(...[...nodes.values()].map((node) => node.internals.loader.lastAppliedOffset));
      await until('the broker has the quota', () => broker.internals.loader.lastAppliedOffset >= offset);
    };
    /** True when a promise is still open after the broker has answered some requests of another connection. */
    const isWaiting = async (promise: Promise<unknown>): Promise<boolean> => {
      let isOpen = true;
      const settle = (): void => {
        isOpen = false;
      };
      promise.then(settle, settle);
      for (let i = 0; i < 5; i++) await admin.metadata();
      return isOpen;
    };
    const advance = (ms: number): void => clock.manual.advance(ms);
    return { broker, clock, admin, client, setQuotas, isWaiting, advance };
  };
}
