import { setNewest } from '../../../common/base/get-or-insert.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { Partition } from '../partitions/partition.ts';

/** A range of records in one partition that one client wrote through this broker. */
export interface ProducerRange {
  readonly partition: Partition;
  readonly baseOffset: number;
  /** The offset after the last record. */
  endOffset: number;
  readonly clientId: string;
  readonly connection: ConnectionInfo;
  /** The totals to which the range contributes. */
  readonly stats: ProduceStats;
}

/** The records that one connection has written to one topic. */
export interface ProduceStats {
  recordCount: number;
  /** The monotonic time of the last write. */
  lastMs: number;
}

/** The request that has written records. */
interface ProduceOrigin {
  readonly clientId: string;
  readonly connection: ConnectionInfo;
  readonly receivedAtMs: number;
}

/** The limit for all partitions together. */
const MAX_PAST_RANGES = 4096;
/** The number of producer connections to retain, including closed ones. */
const MAX_CONNECTIONS = 500;
const MAX_TOPICS_OF_CONNECTION = 1000;

/**
 * Tracks which client produced which records, for the web UI. The newest range of each partition is always known. It is
 * kept in memory only, so records from before startup have no known producer.
 */
export class ProducerHistory {
  /** A ring of finished ranges. */
  readonly #pastRanges: ProducerRange[] = [];
  #next = 0;
  readonly #latestRanges = new WeakMap<Partition, ProducerRange>();
  readonly #stats = new WeakMap<ConnectionInfo, Map<Uuid, ProduceStats>>();
  /** The connections that most recently started to produce, newest last, including closed ones. */
  readonly connections: ConnectionInfo[] = [];

  /** Records an append. Most appends extend the newest range. */
  record(partition: Partition, baseOffset: number, endOffset: number, origin: ProduceOrigin): void {
    const { connection } = origin;
    let range = this.#latestRanges.get(partition);
    if (range?.connection === connection && range.endOffset === baseOffset) range.endOffset = endOffset;
    else {
      if (range !== undefined) {
        this.#pastRanges[this.#next] = range;
        this.#next = (this.#next + 1) % MAX_PAST_RANGES;
      }
      const stats = this.#statsOf(connection, partition.topicId);
      range = { partition, baseOffset, endOffset, clientId: origin.clientId, connection, stats };
      this.#latestRanges.set(partition, range);
    }
    range.stats.recordCount += endOffset - baseOffset;
    range.stats.lastMs = origin.receivedAtMs;
  }

  #statsOf(connection: ConnectionInfo, topicId: Uuid): ProduceStats {
    let topics = this.#stats.get(connection);
    if (topics === undefined) {
      topics = new Map();
      this.#stats.set(connection, topics);
      if (this.connections.push(connection) > MAX_CONNECTIONS) this.connections.shift();
    }
    let stats = topics.get(topicId);
    if (stats === undefined) {
      stats = { recordCount: 0, lastMs: 0 };
      setNewest(topics, topicId, stats, MAX_TOPICS_OF_CONNECTION);
    }
    return stats;
  }

  /** The records that a connection has written, by the id of their topic. */
  producedBy(connection: ConnectionInfo): ReadonlyMap<Uuid, Readonly<ProduceStats>> | undefined {
    return this.#stats.get(connection);
  }

  /** Finds the client that wrote a record; undefined when it is not known. */
  find(partition: Partition, offset: number): ProducerRange | undefined {
    const latest = this.#latestRanges.get(partition);
    if (latest !== undefined && includes(latest, offset)) return latest;
    // The newest range goes first: a new leader may have replaced records.
    for (let i = 1; i <= this.#pastRanges.length; i++) {
      const range = this.#pastRanges[(this.#next - i + MAX_PAST_RANGES) % MAX_PAST_RANGES];
      if (range?.partition === partition && includes(range, offset)) return range;
    }
    return undefined;
  }
}

function includes({ baseOffset, endOffset }: ProducerRange, offset: number): boolean {
  return baseOffset <= offset && offset < endOffset;
}
