import type { CommittedPartition } from '../checks/committed-partition.ts';

export const LOCK_DURATION_MS = 1500;

/** The types of acknowledgements, in the order of their numbers on the wire. */
export const VERDICTS = ['gap', 'accept', 'release', 'reject', 'renew'] as const;
export type Verdict = (typeof VERDICTS)[number];

/** The configs of the share group that the checks depend on. */
export interface ShareRules {
  readonly deliveryLimit: number;
  readonly isReadCommitted: boolean;
}

/** A request with its response. The broker acted at some time between the two. */
export interface Exchange {
  readonly sentMs: number;
  readonly answeredMs: number;
  /** The epoch in which the broker led the partition all that time; undefined when there is none. */
  readonly leaderEpoch: number | undefined;
}

/** An offset that a member has acquired. */
export interface Delivery extends Exchange {
  readonly offset: number;
  readonly count: number;
  /** True for a marker, and for a record that compaction removed. */
  readonly isGap: boolean;
  /** The lock does not time out before this time. */
  lockedUntilMs: number;
}

interface History {
  readonly deliveries: Delivery[];
  /** The acknowledgements that succeeded while the member certainly had the lock. */
  readonly confirmed: (Exchange & { readonly verdict: Verdict; readonly count: number })[];
  /** True when a member has sent accept or reject, with any result. */
  isProcessed: boolean;
}

const isFinal = (verdict: Verdict): boolean => verdict === 'accept' || verdict === 'reject';

/**
 * Knows what happened to the records of one share partition, and throws an Error at a violation.
 *
 * Kafka does not persist acquisitions (KIP-932). So a new leader may repeat a delivery count, and a leader that has not
 * heard of its successor may deliver anything again. An acknowledgement below the start offset succeeds without any effect,
 * so a success proves something only while the member has the lock.
 */
export class ShareLedger {
  readonly #name: string;
  readonly #committed: CommittedPartition;
  readonly #rules: ShareRules;
  readonly #histories = new Map<number, History>();
  /** Fetches without a response. Each may have acquired any records before its `endOffset`. */
  readonly #lostFetches: { endOffset: number }[] = [];

  constructor(name: string, committed: CommittedPartition, rules: ShareRules) {
    this.#name = name;
    this.#committed = committed;
    this.#rules = rules;
  }

  #history(offset: number): History {
    const history = this.#histories.get(offset) ?? { deliveries: [], confirmed: [], isProcessed: false };
    this.#histories.set(offset, history);
    return history;
  }

  #violation(offset: number, what: string): Error {
    return new Error(`offset ${offset} of ${this.#name} ${what}: ${JSON.stringify(this.#history(offset))}`);
  }

  delivered(delivery: Delivery): void {
    const { offset, count, leaderEpoch, sentMs, isGap } = delivery;
    const { deliveries, confirmed } = this.#history(offset);
    deliveries.push(delivery);
    if (isGap) return;
    if (count < 1 || count > this.#rules.deliveryLimit)
      throw this.#violation(offset, `has the delivery count ${count}`);
    if (leaderEpoch === undefined) return;
    for (const earlier of confirmed) {
      if (earlier.answeredMs > sentMs || (earlier.leaderEpoch ?? 0) > leaderEpoch) continue;
      if (isFinal(earlier.verdict)) throw this.#violation(offset, `was delivered after ${earlier.verdict}`);
      if (count <= earlier.count) throw this.#violation(offset, 'lost the delivery count of its release');
    }
    for (const other of deliveries) {
      if (other === delivery || other.leaderEpoch !== leaderEpoch) continue;
      if (other.count === count || (other.count > count && other.answeredMs <= sentMs)) {
        throw this.#violation(offset, 'was delivered again without a higher count');
      }
    }
  }

  /** Notes a fetch without a response. The caller calls the returned function when it cannot acquire records any more. */
  lostFetch(): () => void {
    const fetch = { endOffset: Number.POSITIVE_INFINITY };
    this.#lostFetches.push(fetch);
    return () => {
      fetch.endOffset = this.#committed.endOffset;
    };
  }

  /** Notes an acknowledgement before it is sent. */
  acknowledging({ offset }: Delivery, verdict: Verdict): void {
    this.#history(offset).isProcessed ||= isFinal(verdict);
  }

  /** Tells whether a delivery was certainly still locked during a later request of its session. */
  isLocked(delivery: Delivery, { leaderEpoch, answeredMs }: Exchange): boolean {
    const isSameLeader = leaderEpoch !== undefined && leaderEpoch === delivery.leaderEpoch;
    return isSameLeader && answeredMs < delivery.lockedUntilMs && delivery.offset >= this.#committed.deletableTo;
  }

  /** Notes that an acknowledgement succeeded. */
  acknowledged(delivery: Delivery, verdict: Verdict, exchange: Exchange): void {
    if (verdict === 'gap' || !this.isLocked(delivery, exchange)) return;
    const { offset, count } = delivery;
    const { confirmed } = this.#history(offset);
    if (verdict === 'renew') delivery.lockedUntilMs = exchange.sentMs + LOCK_DURATION_MS;
    else confirmed.push({ ...exchange, verdict, count });
    if (confirmed.filter((other) => isFinal(other.verdict)).length > 1) {
      throw this.#violation(offset, 'was accepted or rejected twice');
    }
  }

  #unseenDeliveries(offset: number): number {
    return this.#lostFetches.filter(({ endOffset }) => offset < endOffset).length;
  }

  /** Describes the first record that must still be delivered; undefined when there is none. */
  get owed(): string | undefined {
    const committed = this.#committed;
    for (let offset = committed.deletableTo; offset < committed.endOffset; offset++) {
      const { deliveries, isProcessed } = this.#history(offset);
      if (isProcessed || !committed.mustBeRead(offset, this.#rules.isReadCommitted)) continue;
      const count = Math.max(0, ...deliveries.map((delivery) => delivery.count));
      if (count + this.#unseenDeliveries(offset) >= this.#rules.deliveryLimit) continue;
      return `the share group, which got offset ${offset} of ${this.#name} ${count} times`;
    }
    return undefined;
  }

  /** Checks that only deliveries were counted. The caller calls this when no fetch is in flight. */
  checkSettled(): void {
    for (const [offset, { deliveries }] of this.#histories) {
      const possible = deliveries.length + this.#unseenDeliveries(offset);
      if (deliveries.some(({ count, isGap }) => !isGap && count > possible)) {
        throw this.#violation(offset, `has a count above its ${possible} deliveries`);
      }
    }
  }
}
