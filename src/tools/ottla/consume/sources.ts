import type { Fetcher, RecordCursor } from '../../../client/consumer/fetcher.ts';
import type { GroupConsumer } from '../../../client/consumer/group/group-consumer.ts';
import { partitionName } from '../../../client/index.ts';
import type { ReadRecord } from '../../../client/record-json.ts';
import type { DecodedRecord } from '../../../registry/index.ts';
import type { OffsetRange } from '../../shared/records/offset-ranges.ts';

/** A record to show. When its key or value was written with a schema, that part is decoded to JSON. */
export interface ShownRecord extends ReadRecord {
  /** The parts that were decoded. */
  readonly encoded?: { readonly key: EncodedPart | undefined; readonly value: EncodedPart | undefined };
}

/** A key or value as it is in the topic, and its schema. */
interface EncodedPart {
  readonly bytes: Buffer;
  readonly schema: DecodedPart;
}

/** The schema of a file has no id and no GUID. */
export type DecodedPart = Pick<DecodedRecord, 'json' | 'type' | 'message'> &
  Partial<Pick<DecodedRecord, 'schemaId' | 'guid'>>;

/** Receives a record. Returns false to stop the current poll. */
export type VisitReadRecord = (record: ShownRecord) => boolean;

/** The partitions that are being read, in a group or not. */
export interface Source {
  /** Waits up to `timeoutMs` for records. */
  poll(timeoutMs: number, visit: VisitReadRecord): Promise<void>;
  /** True when all requested records were read; never true for a source that waits for new records. */
  isAtEnd(): boolean;
}

function recordOf(cursor: RecordCursor, topic: string, partition: number): ReadRecord {
  const { offset, timestamp, timestampType } = cursor;
  return {
    topic,
    partition,
    offset,
    timestampMs: timestamp < 0 ? undefined : timestamp,
    timestampType,
    headers: cursor.headers(),
    key: cursor.key(),
    value: cursor.value(),
  };
}

/** Partitions that are read without a group. `to` may be Infinity. */
export class RangeSource implements Source {
  readonly #fetcher: Fetcher;
  readonly #ranges: readonly OffsetRange[];
  readonly #ends: ReadonlyMap<string, number>;

  constructor(fetcher: Fetcher, ranges: readonly OffsetRange[]) {
    this.#fetcher = fetcher;
    this.#ranges = ranges.filter(({ from, to }) => from < to);
    this.#ends = new Map(ranges.map(({ topic, partition, to }) => [partitionName(topic, partition), to]));
    fetcher.assign(this.#ranges.map(({ topic, partition, from }) => ({ topic, partition, offset: from })));
    // A partition that was read before is still paused.
    fetcher.resume(this.#ranges);
  }

  async poll(timeoutMs: number, visit: VisitReadRecord): Promise<void> {
    if (this.#ranges.length === 0) return;
    await this.#fetcher.poll(timeoutMs, (cursor, topic, partition) => {
      const end = this.#ends.get(partitionName(topic, partition)) ?? 0;
      return cursor.offset >= end || visit(recordOf(cursor, topic, partition));
    });
    // Pauses finished partitions, so that their later records are not fetched.
    this.#fetcher.pause(this.#ranges.filter((range) => this.#isDone(range)));
  }

  #isDone({ topic, partition, to }: OffsetRange): boolean {
    return (this.#fetcher.position(topic, partition) ?? -1) >= to;
  }

  isAtEnd(): boolean {
    return this.#ranges.every((range) => this.#isDone(range));
  }
}

/** The partitions that a group assigns to this member. */
export class GroupSource implements Source {
  readonly #consumer: GroupConsumer;
  readonly #ends: ReadonlyMap<string, number> | undefined;
  readonly #hasJoined: () => boolean;

  /** @param ranges the records to read before the end; undefined means to wait for new records forever */
  constructor(consumer: GroupConsumer, ranges: readonly OffsetRange[] | undefined, hasJoined: () => boolean) {
    this.#consumer = consumer;
    this.#ends =
      ranges && new Map(ranges.map(({ topic, partition, to }) => [partitionName(topic, partition), to] as const));
    this.#hasJoined = hasJoined;
  }

  async poll(timeoutMs: number, visit: VisitReadRecord): Promise<void> {
    await this.#consumer.poll(timeoutMs, (cursor, topic, partition) => visit(recordOf(cursor, topic, partition)));
  }

  isAtEnd(): boolean {
    const ends = this.#ends;
    if (ends === undefined || !this.#hasJoined()) return false;
    return this.#consumer.owned.every(({ topic, partition }) => {
      const position = this.#consumer.position(topic, partition) ?? -1;
      return position >= (ends.get(partitionName(topic, partition)) ?? 0);
    });
  }
}

/** The records of a source whose time is `sinceMs` or later, and before `untilMs`. A record without a time is not among them. */
export function withinTimes(
  source: Source,
  sinceMs = Number.NEGATIVE_INFINITY,
  untilMs = Number.POSITIVE_INFINITY,
): Source {
  const isWithin = ({ timestampMs }: ShownRecord): boolean =>
    timestampMs !== undefined && timestampMs >= sinceMs && timestampMs < untilMs;
  return {
    isAtEnd: () => source.isAtEnd(),
    poll: (timeoutMs, visit) => source.poll(timeoutMs, (record) => !isWithin(record) || visit(record)),
  };
}
