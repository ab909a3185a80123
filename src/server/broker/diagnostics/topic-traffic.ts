import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { ReplicaCounter } from '../partitions/partition.ts';

/** Metric counters for a topic's replicas on this broker, since its start. */
export interface Traffic extends Record<ReplicaCounter, number> {
  recordsIn: number;
  bytesIn: number;
  /** The bytes that consumers read; without those of followers. */
  bytesOut: number;
}

function zeroCounters(): Traffic {
  return {
    appends: 0,
    failedAppends: 0,
    recordsIn: 0,
    bytesIn: 0,
    reads: 0,
    failedReads: 0,
    bytesOut: 0,
    isrShrinks: 0,
    isrExpands: 0,
  };
}

function add(sum: Traffic, part: Traffic): void {
  for (const name of Object.keys(sum) as (keyof Traffic)[]) sum[name] += part[name];
}

/** The traffic of all topics. The partitions of a topic share one object, so that they count without a lookup. */
export class TopicTraffic {
  readonly #topics = new Map<string, Traffic>();
  readonly #deleted = zeroCounters();

  of(topic: string): Traffic {
    return getOrInsert(this.#topics, topic, zeroCounters);
  }

  /** Removes a deleted topic, but keeps its counts in the total. */
  topicDeleted(topic: string): void {
    const traffic = this.#topics.get(topic);
    if (traffic !== undefined) add(this.#deleted, traffic);
    this.#topics.delete(topic);
  }

  get topics(): ReadonlyMap<string, Readonly<Traffic>> {
    return this.#topics;
  }

  /** The traffic of all topics, with the deleted ones. */
  get total(): Readonly<Traffic> {
    const total = { ...this.#deleted };
    for (const traffic of this.#topics.values()) add(total, traffic);
    return total;
  }
}
