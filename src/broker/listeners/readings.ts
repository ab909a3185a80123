/** Tracks the offset from which each consumer connection fetches each partition, for diagnostics. */
import { getOrInsert } from '../../base/get-or-insert.ts';
import { classifyClient } from '../../base/own-clients.ts';
import type { Uuid } from '../../base/uuid.ts';

/** The limit per connection. With more, idle clients would hold too much memory. */
export const MAX_REMEMBERED_PARTITIONS = 1000;
const MAX_CLOSED_READERS = 100;
/**
 * A consumer that fetches one offset for this long counts as waiting: for new records, for a transaction, or for a
 * quota.
 */
const WAIT_MS = 3000;

/** The fetches of one connection from one partition. The times are monotonic. */
export class Reading {
  readonly firstOffset: number;
  readonly firstMs: number;
  /**
   * The offset and the time of the last fetch that included the partition. One that is idle in a fetch session is not
   * included.
   */
  offset: number;
  lastMs: number;
  /** The offset after the last record that was sent, and the fetch offset of that response. */
  sentOffset: number;
  sentFromOffset: number;
  /** The offset to which the consumer last rewound, when, and how many times in a row. */
  repeatedOffset = -1;
  repeatedMs = 0;
  repeatCount = 0;
  /** The last offset for which the consumer had to wait, and the end of that wait. */
  awaitedOffset = -1;
  awaitedUntilMs = 0;
  /** The time of the first fetch after the last records; -1 before that fetch. */
  #askedMs = -1;

  constructor(offset: number, nowMs: number) {
    this.firstOffset = offset;
    this.firstMs = nowMs;
    this.offset = offset;
    this.lastMs = nowMs;
    this.sentOffset = offset;
    this.sentFromOffset = offset;
  }

  asked(offset: number, nowMs: number): void {
    if (offset < this.sentOffset) {
      this.repeatCount = offset === this.repeatedOffset ? this.repeatCount + 1 : 1;
      this.repeatedOffset = offset;
      this.repeatedMs = nowMs;
    }
    this.offset = offset;
    this.sentOffset = offset;
    this.lastMs = nowMs;
    if (this.#askedMs < 0) this.#askedMs = nowMs;
  }

  sent(nextOffset: number, nowMs: number): void {
    if (this.#askedMs >= 0 && nowMs - this.#askedMs >= WAIT_MS) {
      this.awaitedOffset = this.offset;
      this.awaitedUntilMs = nowMs;
    }
    this.#askedMs = -1;
    this.sentFromOffset = this.offset;
    this.sentOffset = nextOffset;
  }
}

/** The details of a consumer connection that a partition retains after the connection closes. */
export interface Recipient {
  readonly clientId: string;
  readonly connectedMs: number;
  closedMs: number | undefined;
}

/** The fetch histories of one connection, by partition. */
export class Readings {
  readonly recipient: Recipient;
  readsCommitted = false;
  readonly #byTopic = new Map<Uuid, Map<number, Reading>>();
  #size = 0;

  constructor(clientId = '', connectedMs = 0) {
    this.recipient = { clientId, connectedMs, closedMs: undefined };
  }

  find(topicId: Uuid, partition: number): Reading | undefined {
    return this.#byTopic.get(topicId)?.get(partition);
  }

  ofTopic(topicId: Uuid): Iterable<readonly [number, Reading]> {
    return this.#byTopic.get(topicId) ?? [];
  }

  asked(topicId: Uuid, partition: number, offset: number, nowMs: number): void {
    let reading = this.find(topicId, partition);
    if (reading === undefined) {
      if (this.#size === MAX_REMEMBERED_PARTITIONS) return;
      this.#size++;
      reading = new Reading(offset, nowMs);
      getOrInsert(this.#byTopic, topicId, () => new Map()).set(partition, reading);
    }
    reading.asked(offset, nowMs);
  }
}

/** A connection that has fetched. */
export interface Reader {
  readonly clientId: string;
  readonly remoteAddress: string;
  readonly clientSoftwareName: string;
  readonly closedMs?: number | undefined;
  readings?: Readings | undefined;
}

/** Gets or creates the fetch histories of a connection; undefined for ottla's own clients. */
export function readingsOf(
  reader: Reader & Pick<Recipient, 'connectedMs'>,
  readsCommitted: boolean,
): Readings | undefined {
  if (reader.readings === undefined && classifyClient(reader.clientId) === 'internal') return undefined;
  reader.readings ??= new Readings(reader.clientId, reader.connectedMs);
  reader.readings.readsCommitted = readsCommitted;
  return reader.readings;
}

/** The most recently closed consumer connections. They show at which offset an application stopped. */
export class ClosedReaders {
  all: readonly Reader[] = [];

  add({ clientId, remoteAddress, clientSoftwareName, closedMs, readings }: Reader): void {
    if (readings === undefined) return;
    readings.recipient.closedMs = closedMs;
    const reader = { clientId, remoteAddress, clientSoftwareName, closedMs, readings };
    this.all = [...this.all.slice(1 - MAX_CLOSED_READERS), reader];
  }
}
