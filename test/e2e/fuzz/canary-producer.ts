/**
 * An ordinary client that produces all the time, while other clients send generated requests. The broker must keep serving
 * it.
 */
import { cpuMs, type ServedBroker } from '../../support/processes.ts';
import { type KafkaConnection, produceBatch } from '../../support/raw-client.ts';
import { BYSTANDER_TOPIC } from './known-values.ts';

const PAUSE_MS = 5;
/** A request may fence the broker; the broker is back after its next heartbeat. */
const MAX_ABSENCE_MS = 30_000;

export class Bystander {
  /** The number of successful requests. */
  served = 0;
  slowestMs = 0;
  /** The reason why it is not served any more. */
  failure: string | undefined;
  readonly #broker: ServedBroker;
  readonly #connection: KafkaConnection;
  #isStopped = false;
  #turns = 0;

  constructor(broker: ServedBroker, connection: KafkaConnection) {
    this.#broker = broker;
    this.#connection = connection;
  }

  /**
   * Produces until {@link stop}. Calls `onWait` with the length of each wait, but counts only the time in which the broker
   * used the processor. A busy machine or disk does not count.
   */
  async run(onWait: (waitedMs: number) => void): Promise<void> {
    let failingSince: number | undefined;
    while (!this.#isStopped && this.#broker.process.exit === undefined) {
      const startedAt = performance.now();
      const usedBefore = cpuMs(this.#broker);
      try {
        await produceBatch(this.#connection, BYSTANDER_TOPIC, 0, ['here']);
        this.served++;
        failingSince = undefined;
      } catch (error) {
        failingSince ??= performance.now();
        if (!this.#isStopped && performance.now() - failingSince > MAX_ABSENCE_MS) {
          this.failure = String(error);
          return;
        }
      }
      const waitedMs = Math.min(performance.now() - startedAt, cpuMs(this.#broker) - usedBefore);
      this.slowestMs = Math.max(this.slowestMs, waitedMs);
      this.#turns++;
      onWait(waitedMs);
      await pause();
    }
  }

  /**
   * Starts a measurement. The returned function resolves to the longest wait since then, including that of a request in
   * flight.
   */
  longestWait(): () => Promise<number> {
    const before = this.slowestMs;
    this.slowestMs = 0;
    return async () => {
      const last = this.#turns + 2;
      while (this.#turns < last && this.failure === undefined && this.#broker.process.exit === undefined) await pause();
      const longestMs = this.slowestMs;
      this.slowestMs = Math.max(before, longestMs);
      return longestMs;
    };
  }

  stop(): void {
    this.#isStopped = true;
    this.#connection.close();
  }
}

function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
}
