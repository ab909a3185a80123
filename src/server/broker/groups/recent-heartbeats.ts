import type { Clock } from '../../../common/base/clock.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';

/** Common clients send heartbeats more often than this. */
const MAX_GAP_MS = 15_000;

type Connection = Pick<ConnectionInfo, 'closedMs'>;

/** Knows which group members still send heartbeats. A session lasts too long to show that. */
export class RecentHeartbeats {
  readonly #clock: Clock;
  /** The last heartbeat, by group id and member id. */
  readonly #last = new Map<string, { readonly connection: Connection; readonly timeMs: number }>();
  #prunedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a member's heartbeat, or the start or the end of its join. */
  record(groupId: string, memberId: string, connection: Connection): void {
    const timeMs = this.#clock.monotonicMs();
    this.#last.set(`${groupId} ${memberId}`, { connection, timeMs });
    if (timeMs - this.#prunedMs < MAX_GAP_MS) return;
    this.#prunedMs = timeMs;
    for (const [key, last] of this.#last) if (timeMs - last.timeMs >= MAX_GAP_MS) this.#last.delete(key);
  }

  /** True when the member's last heartbeat is recent, and its connection is still open. */
  has(groupId: string, memberId: string): boolean {
    const last = this.#last.get(`${groupId} ${memberId}`);
    return (
      last !== undefined &&
      last.connection.closedMs === undefined &&
      this.#clock.monotonicMs() - last.timeMs < MAX_GAP_MS
    );
  }
}
