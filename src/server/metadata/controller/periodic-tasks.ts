import type { Clock, Timer } from '../../../common/base/clock.ts';
import type { BrokerConfig } from '../configs/broker-config.ts';
import { type MetadataRecord, metadataRecord } from '../metadata-record.ts';
import type { BrokerSessions } from './broker-sessions.ts';
import type { ControllerState } from './controller-state.ts';
import { balanceLeaders, electUncleanLeaders } from './partitions/elections.ts';
import { fenceBroker } from './partitions/partition-updates.ts';
import { removeExpiredTokens, tokenSecretKey } from './security/delegation-tokens.ts';
import { enforceSchemasCleanupPolicy } from './topics/schemas-topic.ts';

interface TaskOptions {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly isDiskFull?: () => boolean;
}

type RunTask = (name: string, operation: (state: ControllerState) => readonly MetadataRecord[]) => void;

/** Maximum number of elections in one run of a task. */
const MAX_ELECTIONS = 1000;
/** A timer that is late by more than this shows that the process was frozen or very busy. */
const MAX_TIMER_LAG_MS = 50;

/** The tasks that the active controller runs regularly. */
export class PeriodicTasks {
  readonly #clock: Clock;
  readonly #config: BrokerConfig;
  readonly #isDiskFull: () => boolean;
  readonly #sessions: BrokerSessions;
  readonly #run: RunTask;
  readonly #timers = new Map<string, Timer>();
  #offsetAtLastCheck = -1;

  constructor({ clock, config, isDiskFull = () => false }: TaskOptions, sessions: BrokerSessions, run: RunTask) {
    this.#clock = clock;
    this.#config = config;
    this.#isDiskFull = isDiskFull;
    this.#sessions = sessions;
    this.#run = run;
  }

  start(): void {
    this.#fenceExpired();
    this.#run('compact the schemas topic', enforceSchemasCleanupPolicy);
    const idleMs = this.#config.number('metadata.max.idle.interval.ms');
    if (idleMs > 0) this.#schedule('write a no-op record', idleMs, (state) => this.#noOp(state));
    if (this.#config.boolean('auto.leader.rebalance.enable')) {
      const intervalMs = this.#config.number('leader.imbalance.check.interval.seconds') * 1000;
      this.#schedule('balance partition leaders', intervalMs, (state) =>
        this.#config.boolean('auto.leader.rebalance.enable') ? balanceLeaders(state, MAX_ELECTIONS) : [],
      );
    }
    const uncleanIntervalMs = this.#config.number('unclean.leader.election.interval.ms');
    this.#schedule('elect unclean leaders', uncleanIntervalMs, (state) => electUncleanLeaders(state, MAX_ELECTIONS));
    if (tokenSecretKey(this.#config) !== undefined) {
      const intervalMs = this.#config.number('delegation.token.expiry.check.interval.ms');
      this.#schedule('remove expired delegation tokens', intervalMs, removeExpiredTokens);
    }
  }

  stop(): void {
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    this.#offsetAtLastCheck = -1;
  }

  #schedule(name: string, intervalMs: number, operation: (state: ControllerState) => readonly MetadataRecord[]): void {
    const timer = this.#clock.schedule(intervalMs, () => {
      this.#schedule(name, intervalMs, operation);
      this.#run(name, operation);
    });
    this.#timers.set(name, timer);
  }

  // The log must grow even when nothing happens, to distinguish a lagging node from an idle cluster (KIP-835).
  #noOp(state: ControllerState): MetadataRecord[] {
    const offset = state.nextOffset();
    const isIdle = offset === this.#offsetAtLastCheck && !this.#isDiskFull();
    this.#offsetAtLastCheck = isIdle ? offset + 1 : offset;
    return isIdle ? [metadataRecord('NoOpRecord', {})] : [];
  }

  /** Fences a broker whose session has ended. */
  fence(id: number, reason: string): void {
    this.#run(`fence broker ${id}`, (state) => {
      const broker = state.image.brokers.get(id);
      if (broker === undefined) return [];
      state.logger.warn(`broker ${id} is fenced: ${reason}`);
      state.sessions.touch(id, true, -1);
      return fenceBroker(state, id, broker.epoch);
    });
  }

  // Brokers are fenced one by one, because each decision depends on the changes before it.
  #fenceExpired(): void {
    for (let id = this.#sessions.takeExpired(); id !== undefined; id = this.#sessions.takeExpired())
      this.fence(id, 'its session has timed out');
    const sessionTimeoutMs = this.#config.number('broker.session.timeout.ms');
    const delayMs = Math.min(this.#sessions.msUntilNextExpiry() ?? sessionTimeoutMs, sessionTimeoutMs);
    // The extra millisecond prevents a run before the session has expired, which rounding could cause.
    const dueMs = this.#clock.monotonicMs() + delayMs + 1;
    this.#fenceAfter(delayMs + 1, () => {
      const timerLagMs = this.#clock.monotonicMs() - dueMs;
      // A frozen process reads no heartbeats. Brokers get as much extra time as the timer was late.
      if (timerLagMs > MAX_TIMER_LAG_MS)
        this.#fenceAfter(Math.min(timerLagMs, sessionTimeoutMs), () => this.#fenceExpired());
      else this.#fenceExpired();
    });
  }

  #fenceAfter(delayMs: number, fence: () => void): void {
    this.#timers.set('fence', this.#clock.schedule(delayMs, fence));
  }
}
