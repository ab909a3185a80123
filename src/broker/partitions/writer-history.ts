import type { Uuid } from '../../base/uuid.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { Partition } from './partition.ts';

/** A range of records in one partition that one client wrote through this broker. */
export interface WriterRun {
  readonly partition: Partition;
  readonly baseOffset: number;
  /** The offset after the last record. */
  endOffset: number;
  readonly clientId: string;
  readonly connection: ConnectionInfo;
  /** The totals to which the range contributes. */
  readonly written: Written;
}

/** The records that one connection has written to one topic. */
export interface Written {
  recordCount: number;
  /** The monotonic time of the last write. */
  lastMs: number;
}

/** The request that has written records. */
interface Write {
  readonly clientId: string;
  readonly connection: ConnectionInfo;
  readonly receivedAtMs: number;
}

/** The limit for all partitions together. */
const MAX_EARLIER = 4096;
/** The number of producer connections to retain, including closed ones. */
const MAX_CONNECTIONS = 500;
const MAX_TOPICS_OF_CONNECTION = 1000;

/**
 * Tracks which client produced which records, for the web UI. The newest range of each partition is always known. It is
 * kept in memory only, so records from before startup have no known producer.
 */
export class WriterHistory {
  /** A ring of finished ranges. */
  readonly #earlier: WriterRun[] = [];
  #next = 0;
  readonly #written = new WeakMap<ConnectionInfo, Map<Uuid, Written>>();
  /** The connections that most recently started to produce, newest last, including closed ones. */
  readonly connections: ConnectionInfo[] = [];

  /** Records an append. Most appends extend the newest range. */
  note(partition: Partition, baseOffset: number, endOffset: number, write: Write): void {
    const { connection } = write;
    let run = partition.newestWriter;
    if (run?.connection === connection && run.endOffset === baseOffset) run.endOffset = endOffset;
    else {
      if (run !== undefined) {
        this.#earlier[this.#next] = run;
        this.#next = (this.#next + 1) % MAX_EARLIER;
      }
      const written = this.#sumOf(connection, partition.topicId);
      run = { partition, baseOffset, endOffset, clientId: write.clientId, connection, written };
      partition.newestWriter = run;
    }
    run.written.recordCount += endOffset - baseOffset;
    run.written.lastMs = write.receivedAtMs;
  }

  #sumOf(connection: ConnectionInfo, topicId: Uuid): Written {
    let topics = this.#written.get(connection);
    if (topics === undefined) {
      topics = new Map();
      this.#written.set(connection, topics);
      if (this.connections.push(connection) > MAX_CONNECTIONS) this.connections.shift();
    }
    let written = topics.get(topicId);
    if (written === undefined) {
      const [oldest] = topics.keys();
      if (oldest !== undefined && topics.size === MAX_TOPICS_OF_CONNECTION) topics.delete(oldest);
      written = { recordCount: 0, lastMs: 0 };
      topics.set(topicId, written);
    }
    return written;
  }

  /** The records that a connection has written, by the id of their topic. */
  writtenBy(connection: ConnectionInfo): ReadonlyMap<Uuid, Readonly<Written>> | undefined {
    return this.#written.get(connection);
  }

  /** Finds the client that wrote a record; undefined when it is not known. */
  find(partition: Partition, offset: number): WriterRun | undefined {
    const { newestWriter } = partition;
    if (newestWriter !== undefined && includes(newestWriter, offset)) return newestWriter;
    // The newest range goes first: a new leader may have replaced records.
    for (let i = 1; i <= this.#earlier.length; i++) {
      const run = this.#earlier[(this.#next - i + MAX_EARLIER) % MAX_EARLIER];
      if (run?.partition === partition && includes(run, offset)) return run;
    }
    return undefined;
  }
}

function includes({ baseOffset, endOffset }: WriterRun, offset: number): boolean {
  return baseOffset <= offset && offset < endOffset;
}
