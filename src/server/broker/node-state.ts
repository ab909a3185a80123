import type { Clock } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { Logger } from '../../common/base/logger.ts';

export interface NodeLifecycleStateOptions {
  readonly logger: Logger;
  /** Closes all listeners at once. */
  stopServing(): void;
  /** Called when a node fails after it was ready. */
  readonly onFatal: ((error: unknown) => void) | undefined;
}

/**
 * The state of a node: starting, ready or failed.
 *
 * A node whose metadata log has failed stops like a killed one: there is no controller to notify, and the disk may
 * reject all writes.
 */
export class NodeLifecycleState {
  readonly #started: Promise<void>;
  readonly #options: NodeLifecycleStateOptions;
  #resolveStart: () => void = () => {};
  #rejectStart: (error: unknown) => void = () => {};
  #isReady = false;
  #hasFailed = false;

  constructor(options: NodeLifecycleStateOptions) {
    this.#options = options;
    this.#started = new Promise((done, failed) => {
      this.#resolveStart = done;
      this.#rejectStart = failed;
    });
    // Prevents an "unhandled rejection" before the caller awaits the promise.
    this.#started.catch(() => {});
  }

  /** Resolves when the node is ready; rejects when the start fails or takes too long. */
  awaitStartup(timeoutMs: number, clock: Clock): Promise<void> {
    if (!Number.isFinite(timeoutMs)) return this.#started;
    const message = `the node was not ready within server.max.startup.time.ms (${timeoutMs} ms)`;
    const timer = clock.schedule(timeoutMs, () => this.#rejectStart(new KafkaError('REQUEST_TIMED_OUT', message)));
    return this.#started.finally(() => timer.cancel());
  }

  /** True when the node cannot continue. It then stops like a killed process: it waits for nothing and writes nothing. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  readonly markReady = (): void => {
    this.#isReady = true;
    this.#resolveStart();
  };

  readonly startFailed = (error: unknown): void => this.#rejectStart(error);

  markClosed(): void {
    this.#rejectStart(new KafkaError('SHUTDOWN_IN_PROGRESS', 'the broker was closed before it was ready'));
  }

  readonly fail = (error: unknown): void => {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#options.stopServing();
    // A caller that still waits for the start gets the error there.
    this.#rejectStart(error);
    if (!this.#isReady) return;
    this.#options.logger.error('the broker has failed', error);
    this.#options.onFatal?.(error);
  };
}
