import type { Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { BrokerRegistrationRequest } from '../../../common/protocol/messages/62-broker-registration.ts';
import type { BrokerHeartbeatResponseInput } from '../../../common/protocol/messages/63-broker-heartbeat.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ControllerChannel } from '../peers/controller-channel.ts';

export interface BrokerLifecycleOptions extends PickNodeContext<'clock' | 'logger' | 'config'> {
  readonly channel: Pick<ControllerChannel, 'registerBroker' | 'heartbeat'>;
  /** The current registration data of this broker. */
  registration(): BrokerRegistrationRequest;
  cordonedDirectories(): Uuid[];
  /** The offset of the last metadata record that was applied. */
  metadataOffset(): number;
  /** True while another broker is in its controlled shutdown. */
  isOtherBrokerShuttingDown(): boolean;
  /** Called once when the broker knows all metadata up to its registration, and may load its logs. The broker is ready afterwards. */
  readonly onCaughtUp: () => void;
  /** Called once when the controller unfences the broker, so that it may serve clients. */
  readonly onUnfenced: () => void;
  /** Called when the broker can never join the cluster, or must leave it. */
  readonly onFatal: (error: KafkaError) => void;
}

const RETRY_BACKOFF_MS = 50;
const RETRIABLE: ReadonlySet<string> = new Set([
  'DUPLICATE_BROKER_REGISTRATION',
  'REQUEST_TIMED_OUT',
  'STALE_BROKER_EPOCH',
  'UNKNOWN_SERVER_ERROR',
]);

/**
 * Registers the broker with the controller and sends its heartbeats (KIP-631). Heartbeats report the broker's state and
 * ask for fencing, unfencing or a controlled shutdown.
 */
export class BrokerLifecycle {
  readonly #options: BrokerLifecycleOptions;
  readonly #registrationTimeoutMs: number;
  #brokerEpoch = -1;
  #isCaughtUp = false;
  #wantsFence = true;
  readonly #offlineDirectories: Uuid[] = [];
  #wasEverUnfenced = false;
  #isFenced = true;
  #wantsShutDown = false;
  #onMayShutDown: (() => void) | undefined;
  #isHeartbeatPending = false;
  /** True when something changed since the pending heartbeat was sent. */
  #needsHeartbeat = false;
  #timer: Timer | undefined;
  #shutDownTimer: Timer | undefined;
  #directoryTimer: Timer | undefined;
  #isClosed = false;
  #lastResponseMs = 0;
  #registrationDeadlineMs = 0;
  /** Set while heartbeats fail. */
  #failure: { readonly errorName: string; readonly backoffMs: number } | undefined;

  constructor(options: BrokerLifecycleOptions) {
    this.#options = options;
    this.#registrationTimeoutMs = options.config.number('initial.broker.registration.timeout.ms');
  }

  /** The epoch of this incarnation's registration; -1 before it is registered. */
  get brokerEpoch(): number {
    return this.#brokerEpoch;
  }

  /** The monotonic time of the last heartbeat response; 0 = never. */
  get lastResponseMs(): number {
    return this.#lastResponseMs;
  }

  get isFenced(): boolean {
    return this.#isFenced;
  }

  /** Starts the registration; does nothing when it was started before. */
  start(): void {
    if (this.#registrationDeadlineMs !== 0) return;
    this.#registrationDeadlineMs = this.#options.clock.monotonicMs() + this.#registrationTimeoutMs;
    this.#register();
  }

  #register(): void {
    if (this.#isClosed) return;
    const { channel, registration } = this.#options;
    channel.registerBroker(
      registration(),
      (response) => {
        if (this.#isClosed) return;
        if (response instanceof KafkaError) {
          this.#registrationFailed(response);
          return;
        }
        this.#brokerEpoch = response.brokerEpoch ?? -1;
        this.#heartbeat();
      },
      this.#registrationTimeoutMs,
    );
  }

  #registrationFailed(error: KafkaError): void {
    const { clock, onFatal } = this.#options;
    if (!RETRIABLE.has(error.errorName)) {
      onFatal(
        new KafkaError(error.errorName, `the controller rejected the registration of this broker: ${error.message}`),
      );
      return;
    }
    if (clock.monotonicMs() >= this.#registrationDeadlineMs) {
      const message = `the broker could not be registered within ${this.#registrationTimeoutMs} ms`;
      onFatal(new KafkaError('REQUEST_TIMED_OUT', `${message}; the last response was ${error.errorName}`));
      return;
    }
    this.#timer = clock.schedule(RETRY_BACKOFF_MS, () => this.#register());
  }

  /**
   * Called when new metadata was applied. A broker that starts or stops reports its progress at once. So does every broker while
   * another one stops, because that one may leave only when all have read its new leaders.
   */
  onMetadataApplied(): void {
    const isRunning = this.#isCaughtUp && this.#wasEverUnfenced && !this.#wantsShutDown;
    if (!isRunning || this.#options.isOtherBrokerShuttingDown()) this.#scheduleHeartbeat(0);
  }

  /** Asks the controller to fence or unfence a ready broker. A fenced broker loses all its leaderships. */
  fence(isFenced: boolean): void {
    this.#wantsFence = isFenced;
    this.#scheduleHeartbeat(0);
  }

  /** Reports at once to the controller that the disk of a data dir has failed. */
  directoryFailed(directoryId: Uuid): void {
    const { clock, config, onFatal } = this.#options;
    const directoryFailureTimeoutMs = config.number('log.dir.failure.timeout.ms');
    this.#offlineDirectories.push(directoryId);
    // The partitions get no other leader until the controller knows about the failure, or this broker is gone.
    this.#directoryTimer ??= clock.schedule(directoryFailureTimeoutMs, () => {
      const reason = `the controller could not be notified within log.dir.failure.timeout.ms (${directoryFailureTimeoutMs} ms)`;
      onFatal(new KafkaError('KAFKA_STORAGE_ERROR', `a data directory has failed, and ${reason}`));
    });
    this.#scheduleHeartbeat(0);
  }

  /** Reports the cordoned data dirs at once. */
  configsChanged(): void {
    if (this.#isCaughtUp) this.#scheduleHeartbeat(1);
  }

  /** Asks the controller for a controlled shutdown. Calls `done` when the leaderships have moved, or after `timeoutMs`. */
  shutDown(timeoutMs: number, done: () => void): void {
    if (this.#brokerEpoch < 0 || this.#isClosed) {
      done();
      return;
    }
    const finish = (): void => {
      this.#shutDownTimer?.cancel();
      if (this.#onMayShutDown === undefined) return;
      this.#onMayShutDown = undefined;
      done();
    };
    this.#shutDownTimer = this.#options.clock.schedule(timeoutMs, finish);
    this.#onMayShutDown = finish;
    this.#wantsShutDown = true;
    this.#scheduleHeartbeat(0);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#directoryTimer?.cancel();
    this.#shutDownTimer?.cancel();
  }

  #scheduleHeartbeat(delayMs: number): void {
    if (this.#isClosed || this.#brokerEpoch < 0) return;
    if (delayMs === 0 && !this.#isHeartbeatPending) {
      this.#timer?.cancel();
      this.#heartbeat();
      return;
    }
    // After a pending heartbeat, #scheduleNext sends another one at once.
    if (delayMs === 0) this.#needsHeartbeat = true;
    else {
      this.#timer?.cancel();
      this.#timer = this.#options.clock.schedule(delayMs, () => this.#heartbeat());
    }
  }

  #heartbeat(): void {
    if (this.#isClosed || this.#isHeartbeatPending) return;
    this.#isHeartbeatPending = true;
    this.#needsHeartbeat = false;
    const { channel, registration } = this.#options;
    const offlineLogDirs = [...this.#offlineDirectories];
    channel.heartbeat(
      {
        brokerId: registration().brokerId,
        brokerEpoch: this.#brokerEpoch,
        currentMetadataOffset: this.#options.metadataOffset(),
        wantFence: this.#wantsFence,
        wantShutDown: this.#wantsShutDown,
        offlineLogDirs,
        // A broker that has not caught up knows nothing about its directories yet.
        cordonedLogDirs: this.#isCaughtUp ? this.#options.cordonedDirectories() : null,
      },
      (response) => {
        this.#isHeartbeatPending = false;
        if (response instanceof KafkaError) {
          this.#heartbeatFailed(response);
          return;
        }
        if (offlineLogDirs.length === this.#offlineDirectories.length) {
          this.#directoryTimer?.cancel();
          this.#directoryTimer = undefined;
        }
        this.#handleResponse(response);
        // Kafka also asks this often for the permission to stop (BrokerLifecycleManager).
        this.#scheduleNext(this.#onMayShutDown === undefined ? undefined : RETRY_BACKOFF_MS);
      },
    );
  }

  #heartbeatFailed(error: KafkaError): void {
    if (this.#isClosed) return;
    const { config, logger } = this.#options;
    const { errorName } = error;
    const isStale = errorName === 'STALE_BROKER_EPOCH';
    const hint =
      isStale && this.#isCaughtUp ? '. This broker is no longer registered; restart it to register again' : '';
    if (errorName !== this.#failure?.errorName) logger.warn(`heartbeat failed: ${errorName}${hint}`);
    const doubledMs = this.#failure === undefined ? RETRY_BACKOFF_MS : 2 * this.#failure.backoffMs;
    this.#failure = { errorName, backoffMs: Math.min(doubledMs, config.number('broker.heartbeat.interval.ms')) };
    // A delayed request of the previous process can replace the registration. Until the broker has caught up, it has
    // not acted in its epoch, and so may take another.
    if (isStale && !this.#isCaughtUp && !this.#wantsShutDown) {
      this.#brokerEpoch = -1;
      this.#registrationFailed(error);
    } else this.#scheduleNext(this.#failure.backoffMs);
  }

  #scheduleNext(delayMs = this.#options.config.number('broker.heartbeat.interval.ms')): void {
    if (this.#isClosed) return;
    if (this.#needsHeartbeat) this.#heartbeat();
    else if (!this.#isHeartbeatPending) this.#scheduleHeartbeat(delayMs);
  }

  #handleResponse(response: BrokerHeartbeatResponseInput): void {
    if (this.#isClosed) return;
    this.#failure = undefined;
    this.#lastResponseMs = this.#options.clock.monotonicMs();
    const { isCaughtUp = false, isFenced = true, shouldShutDown = false } = response;
    this.#isFenced = isFenced;
    if (isCaughtUp && !this.#isCaughtUp) {
      this.#isCaughtUp = true;
      this.#options.onCaughtUp();
      this.fence(false);
    }
    if (!isFenced && !this.#wasEverUnfenced) {
      this.#wasEverUnfenced = true;
      this.#options.onUnfenced();
    }
    if (shouldShutDown) this.#onMayShutDown?.();
  }
}
