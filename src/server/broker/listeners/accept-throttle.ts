import type { Clock, Timer } from '../../../common/base/clock.ts';
import { addressBytes, formatIpAddress } from '../../../common/base/java/host-address.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { ClientQuotas } from '../../../common/security/quotas/client-quotas.ts';
import { recordAndGetThrottleTimeMs, recordThrottle } from '../../../common/security/quotas/quota-table.ts';
import { type QuotaUsage, SampledRate } from '../../../common/security/quotas/rates.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import type { ProblemListener } from './client-problems.ts';
import type { AcceptedStream } from './tcp-server.ts';
import { recordThrottledClient } from './throttled-clients.ts';

const RATE_CONFIG = 'max.connection.creation.rate';
const NO_LIMIT = 0x7fffffff;
/**
 * The limit of sockets waiting to be accepted, and separately of those waiting to be closed. Further ones are closed at
 * once.
 */
const MAX_PENDING_SOCKETS = 1024;

export interface AcceptThrottleOptions {
  readonly listenerName: string;
  /** The rate of all listeners of this type; undefined for the listener between brokers, which clients must not block. */
  readonly nodeRate: QuotaUsage | undefined;
  readonly clientQuotas: ClientQuotas;
  readonly config: BrokerConfig;
  readonly problems: ProblemListener;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface PendingConnection {
  readonly socket: AcceptedStream;
  readonly address: string;
  readonly accept: () => void;
}

/**
 * Limits the rate of new connections of one listener (KIP-612). Above `max.connection.creation.rate`, connections wait and are
 * accepted one by one. Above the `connection_creation_rate` of its address, a connection is held unread and then closed. Both
 * pauses last one window at most.
 */
export class AcceptThrottle {
  /** The time for which the listener has accepted nothing because of `max.connection.creation.rate`. */
  throttleTimeMs = 0;
  readonly #options: AcceptThrottleOptions;
  readonly #listenerRate: QuotaUsage;
  readonly #listenerConfig: string;
  /** The first one has been counted, and waits for the timer. */
  readonly #waiting: PendingConnection[] = [];
  #timer: Timer | undefined;
  readonly #rejected = new Map<AcceptedStream, Timer>();

  constructor(options: AcceptThrottleOptions) {
    this.#options = options;
    this.#listenerRate = new SampledRate(options.clientQuotas.windows);
    this.#listenerConfig = `listener.name.${options.listenerName.toLowerCase()}.${RATE_CONFIG}`;
  }

  /** Calls `accept` now, later or never. */
  admit(socket: AcceptedStream, address: string, accept: () => void): void {
    if (this.#waiting.length >= MAX_PENDING_SOCKETS) {
      pauseSocket(socket).destroy();
      return;
    }
    if (this.#waiting.push({ socket, address, accept }) === 1) this.#processQueue();
    else pauseSocket(socket);
  }

  close(): void {
    this.#timer?.cancel();
    for (const { socket } of this.#waiting.splice(0)) socket.destroy();
    for (const [socket, timer] of this.#rejected) {
      timer.cancel();
      socket.destroy();
    }
    this.#rejected.clear();
  }

  #processQueue(): void {
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const timeMs = this.#recordConnections(1);
      if (timeMs === 0) {
        this.#acceptNext();
        continue;
      }
      pauseSocket(first.socket);
      this.throttleTimeMs += timeMs;
      this.#timer = this.#options.clock.schedule(timeMs, () => {
        this.#acceptNext();
        this.#processQueue();
      });
      return;
    }
  }

  #recordConnections(connections: number): number {
    const { nodeRate, config, clock, clientQuotas } = this.#options;
    const throttleTimeOf = (rate: QuotaUsage | undefined, limit: number): number => {
      if (rate === undefined || limit >= NO_LIMIT) return 0;
      const nowMs = clock.monotonicMs();
      rate.record(connections, limit, nowMs);
      return Math.min(rate.throttleTimeMs(limit, nowMs), clientQuotas.windows.sizeMs);
    };
    const nodeTimeMs = throttleTimeOf(nodeRate, config.number(RATE_CONFIG));
    return Math.max(nodeTimeMs, throttleTimeOf(this.#listenerRate, config.number(this.#listenerConfig)));
  }

  #acceptNext(): void {
    const pending = this.#waiting.shift();
    if (pending === undefined || pending.socket.destroyed) return;
    const timeMs = this.#recordAddress(pending.address);
    if (timeMs === 0) {
      pending.accept();
      return;
    }
    // A rejected connection must not use up the rate of other addresses.
    this.#recordConnections(-1);
    const socket = pauseSocket(pending.socket);
    const close = (): void => {
      this.#rejected.delete(socket);
      socket.destroy();
    };
    if (this.#rejected.size >= MAX_PENDING_SOCKETS) close();
    else this.#rejected.set(socket, this.#options.clock.schedule(timeMs, close));
  }

  /** Returns the time after which the connection is closed; 0 when it is accepted. */
  #recordAddress(remoteAddress: string): number {
    const { clientQuotas, clock, problems, logger } = this.#options;
    const table = clientQuotas.tables.connection_creation_rate;
    const sensor = table.isEmpty ? undefined : table.sensorFor(formatIpAddress(addressBytes(remoteAddress)) ?? '');
    if (sensor === undefined) return 0;
    const nowMs = clock.monotonicMs();
    const timeMs = Math.min(recordAndGetThrottleTimeMs(sensor, 1, nowMs), clientQuotas.windows.sizeMs);
    if (timeMs === 0) return 0;
    const { quota } = sensor;
    recordAndGetThrottleTimeMs(sensor, -1, nowMs);
    recordThrottle(quota, timeMs);
    const client = { remoteAddress, clientSoftwareName: 'unknown', clientSoftwareVersion: 'unknown' };
    recordThrottledClient(problems, logger, client, '', { timeMs, quota, exceedsMaxBurst: false });
    return timeMs;
  }
}

// The peer may disconnect while its socket is held.
function pauseSocket(socket: AcceptedStream): AcceptedStream {
  return socket.pause().on('error', () => {});
}
