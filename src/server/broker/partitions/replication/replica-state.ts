import type { IdleFetch, IdleFetchSet } from '../idle-fetches.ts';

/**
 * The state of one follower on the leader. It comes from the follower's fetches. While the partition is idle at the log
 * end in the follower's fetch session, each request of that session counts as a fetch from there.
 */
export class ReplicaState implements IdleFetchSet {
  readonly brokerId: number;
  /** The follower has all records below this offset; -1 until its first fetch. */
  logEndOffset = -1;
  logStartOffset = -1;
  /** The broker epoch in the last fetch (-1 = none was sent); undefined until the first fetch. */
  brokerEpoch: number | undefined;
  /** False until the first fetch in the current leader epoch. */
  hasFetchedInEpoch = false;
  #lastCaughtUpTimeMs: number;
  #lastFetchTimeMs = 0;
  #leaderEndOffsetAtLastFetch = 0;
  #idleFetch: IdleFetch | undefined;

  constructor(brokerId: number, lastCaughtUpTimeMs = 0) {
    this.brokerId = brokerId;
    this.#lastCaughtUpTimeMs = lastCaughtUpTimeMs;
  }

  /** The last time at which the follower had reached the leader's log end of that time. */
  get lastCaughtUpTimeMs(): number {
    return Math.max(this.#lastCaughtUpTimeMs, this.#idleFetch?.lastFetchMs ?? 0);
  }

  get idleFetch(): IdleFetch | undefined {
    return this.#idleFetch;
  }

  add(fetch: IdleFetch): void {
    // A follower that has lost its connection may have left an older session behind.
    this.#idleFetch?.wake();
    this.#idleFetch = fetch;
  }

  remove(fetch: IdleFetch): void {
    this.#lastCaughtUpTimeMs = this.lastCaughtUpTimeMs;
    this.#lastFetchTimeMs = fetch.lastFetchMs;
    this.#idleFetch = undefined;
  }

  /** Called when the same leader starts a new epoch. The ISR counts as caught up now, which gives it time to fetch. */
  onNewLeaderEpoch(isInSync: boolean, nowMs: number, leaderEndOffset: number): void {
    this.hasFetchedInEpoch = false;
    this.#lastCaughtUpTimeMs = isInSync ? nowMs : 0;
    this.#lastFetchTimeMs = this.#lastCaughtUpTimeMs;
    this.#leaderEndOffsetAtLastFetch = leaderEndOffset;
  }

  /** Updates the state after a fetch. A fetch at `fetchOffset` means that the follower has all records below it. */
  update(
    fetchOffset: number,
    logStartOffset: number,
    timeMs: number,
    leaderEndOffset: number,
    brokerEpoch: number,
  ): void {
    this.#idleFetch?.wake();
    if (fetchOffset >= leaderEndOffset) this.#lastCaughtUpTimeMs = Math.max(this.#lastCaughtUpTimeMs, timeMs);
    else if (fetchOffset >= this.#leaderEndOffsetAtLastFetch) {
      // The follower has all records that the leader had at the previous fetch, so it was caught up then.
      this.#lastCaughtUpTimeMs = Math.max(this.#lastCaughtUpTimeMs, this.#lastFetchTimeMs);
    }
    this.hasFetchedInEpoch = true;
    this.logEndOffset = fetchOffset;
    this.logStartOffset = logStartOffset;
    this.brokerEpoch = brokerEpoch;
    this.#lastFetchTimeMs = timeMs;
    this.#leaderEndOffsetAtLastFetch = Math.max(leaderEndOffset, this.#leaderEndOffsetAtLastFetch);
  }

  isCaughtUp(leaderEndOffset: number, nowMs: number, maxLagMs: number): boolean {
    return leaderEndOffset === this.logEndOffset || nowMs - this.lastCaughtUpTimeMs <= maxLagMs;
  }
}
