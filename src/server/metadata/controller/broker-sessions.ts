import type { Clock } from '../../../common/base/clock.ts';

interface Session {
  epoch: number;
  fenced: boolean;
  /** monotonicMs of the last contact; undefined when the session has expired. */
  lastContactMs: number | undefined;
  /** Last offset that the broker reported as applied; -1 before its first report. */
  metadataOffset: number;
  /** Offset of the last record that moves the broker's leaderships away; -1 when it is not in controlled shutdown. */
  controlledShutdownOffset: number;
}

/**
 * Tracks broker liveness on the active controller, like Kafka's BrokerHeartbeatManager. Sessions are not replicated: a
 * new active controller starts a new session for every broker.
 */
export class BrokerSessions {
  readonly #clock: Clock;
  readonly #sessionTimeoutMs: number;
  readonly #sessions = new Map<number, Session>();

  constructor(clock: Clock, sessionTimeoutMs: number) {
    this.#clock = clock;
    this.#sessionTimeoutMs = sessionTimeoutMs;
  }

  clear(): void {
    this.#sessions.clear();
  }

  /** Called when a broker has registered or was read from the log. */
  register(id: number, epoch: number, fenced: boolean): void {
    const existing = this.#sessions.get(id);
    const isSame = existing !== undefined && existing.epoch === epoch;
    this.#sessions.set(id, {
      epoch,
      fenced,
      lastContactMs: isSame ? existing.lastContactMs : undefined,
      metadataOffset: isSame ? existing.metadataOffset : -1,
      controlledShutdownOffset: isSame && !fenced ? existing.controlledShutdownOffset : -1,
    });
  }

  remove(id: number): void {
    this.#sessions.delete(id);
  }

  /** Restarts the broker's session timeout. */
  renewSession(id: number): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.lastContactMs = this.#clock.monotonicMs();
  }

  /** Stores the metadata offset of the broker's heartbeat and the broker's new state. */
  touch(id: number, fenced: boolean, metadataOffset: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    session.fenced = fenced;
    session.metadataOffset = metadataOffset;
    if (fenced) session.controlledShutdownOffset = -1;
  }

  hasValidSession(id: number, epoch: number): boolean {
    const session = this.#sessions.get(id);
    return session !== undefined && session.epoch === epoch && this.#isAlive(session);
  }

  isShuttingDown(id: number): boolean {
    return this.controlledShutdownOffset(id) >= 0;
  }

  /** Offset of the last record that moves the broker's leaderships away; -1 when it is not in controlled shutdown. */
  controlledShutdownOffset(id: number): number {
    return this.#sessions.get(id)?.controlledShutdownOffset ?? -1;
  }

  /** Starts the controlled shutdown: the records up to `offset` move the leaderships away. Only the first call counts. */
  enterControlledShutdown(id: number, offset: number): void {
    const session = this.#sessions.get(id);
    if (session !== undefined && session.controlledShutdownOffset < 0) session.controlledShutdownOffset = offset;
  }

  /** The lowest offset that an active broker has applied; Infinity when no broker is active. */
  lowestActiveOffset(): number {
    let lowest = Number.POSITIVE_INFINITY;
    for (const session of this.#sessions.values()) {
      const isActive = !session.fenced && session.controlledShutdownOffset < 0;
      if (isActive && session.metadataOffset < lowest) lowest = session.metadataOffset;
    }
    return lowest;
  }

  /** Returns an unfenced broker whose session has expired, and ends that session. */
  takeExpired(): number | undefined {
    for (const [id, session] of this.#sessions) {
      if (session.lastContactMs === undefined || this.#isAlive(session)) continue;
      session.lastContactMs = undefined;
      if (!session.fenced) return id;
    }
    return undefined;
  }

  /** Ends the session of one incarnation before its timeout. Returns true when the broker must be fenced. */
  end(id: number, epoch: number): boolean {
    const session = this.#sessions.get(id);
    if (session?.epoch !== epoch) return false;
    session.lastContactMs = undefined;
    return !session.fenced;
  }

  /** Time until the next session can expire, in ms; undefined when there are no sessions. */
  msUntilNextExpiry(): number | undefined {
    let earliest: number | undefined;
    for (const { lastContactMs } of this.#sessions.values()) {
      if (lastContactMs !== undefined && (earliest === undefined || lastContactMs < earliest)) earliest = lastContactMs;
    }
    if (earliest === undefined) return undefined;
    return Math.max(0, earliest + this.#sessionTimeoutMs - this.#clock.monotonicMs());
  }

  #isAlive(session: Session): boolean {
    if (session.lastContactMs === undefined) return false;
    return session.lastContactMs + this.#sessionTimeoutMs > this.#clock.monotonicMs();
  }
}
