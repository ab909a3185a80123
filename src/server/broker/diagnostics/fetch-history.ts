/** Tracks the offset from which each consumer connection fetches each partition, for diagnostics. */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { Uuid } from '../../../common/base/uuid.ts';

/** The limit per connection. With more, idle clients would hold too much memory. */
export const MAX_TRACKED_PARTITIONS = 1000;
/**
 * A consumer that fetches one offset for this long counts as waiting: for new records, for a transaction, or for a
 * quota.
 */
const MIN_TRACKED_WAIT_MS = 3000;

/**
 * The fetches of one connection from one partition. The times are wall-clock times, like those of the commits that they are compared
 * with. The monotonic time stands still while a laptop sleeps.
 */
export class FetchHistory {
  readonly firstOffset: number;
  readonly firstMs: number;
  /**
   * The offset and the time of the last fetch that included the partition. One that is idle in a fetch session is not
   * included.
   */
  offset: number;
  lastMs: number;
  /** The offset after the last record that was sent, and the fetch offset and the time of that response. */
  sentOffset: number;
  sentFromOffset: number;
  sentMs = 0;
  /** The offset to which the consumer last rewound, when, and how many times in a row. */
  repeatedOffset = -1;
  repeatedMs = 0;
  repeatCount = 0;
  /** The last offset for which the consumer had to wait, and the end of that wait. */
  awaitedOffset = -1;
  awaitedUntilMs = 0;
  /** The time of the first fetch after the last records; -1 before that fetch. */
  #waitStartMs = -1;

  constructor(offset: number, nowMs: number) {
    this.firstOffset = offset;
    this.firstMs = nowMs;
    this.offset = offset;
    this.lastMs = nowMs;
    this.sentOffset = offset;
    this.sentFromOffset = offset;
  }

  recordFetch(offset: number, nowMs: number): void {
    if (offset < this.sentOffset) {
      this.repeatCount = offset === this.repeatedOffset ? this.repeatCount + 1 : 1;
      this.repeatedOffset = offset;
      this.repeatedMs = nowMs;
    }
    this.offset = offset;
    this.sentOffset = offset;
    this.lastMs = nowMs;
    if (this.#waitStartMs < 0) this.#waitStartMs = nowMs;
  }

  recordResponse(nextOffset: number, nowMs: number): void {
    if (this.#waitStartMs >= 0 && nowMs - this.#waitStartMs >= MIN_TRACKED_WAIT_MS) {
      this.awaitedOffset = this.offset;
      this.awaitedUntilMs = nowMs;
    }
    this.#waitStartMs = -1;
    this.sentFromOffset = this.offset;
    this.sentOffset = nextOffset;
    this.sentMs = nowMs;
  }
}

/** The details of a consumer connection that a partition retains after the connection closes. */
export interface FetchRecipient {
  readonly clientId: string;
  readonly connectedMs: number;
  closedMs: number | undefined;
}

/** The fetch histories of one connection, by partition. */
export class FetchHistories {
  readonly recipient: FetchRecipient;
  readsCommitted = false;
  /** The wall-clock time of the connection's last fetch. */
  lastFetchMs = 0;
  readonly byTopic = new Map<Uuid, Map<number, FetchHistory>>();
  #size = 0;

  constructor(clientId = '', connectedMs = 0) {
    this.recipient = { clientId, connectedMs, closedMs: undefined };
  }

  find(topicId: Uuid, partition: number): FetchHistory | undefined {
    return this.byTopic.get(topicId)?.get(partition);
  }

  recordFetch(topicId: Uuid, partition: number, offset: number, nowMs: number): void {
    let history = this.find(topicId, partition);
    if (history === undefined) {
      if (this.#size === MAX_TRACKED_PARTITIONS) return;
      this.#size++;
      history = new FetchHistory(offset, nowMs);
      getOrInsert(this.byTopic, topicId, () => new Map()).set(partition, history);
    }
    history.recordFetch(offset, nowMs);
  }
}
