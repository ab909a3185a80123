import { type Uuid, ZERO_UUID } from '../base/uuid.ts';
import type { FetchRequestInput } from '../protocol/messages/01-fetch.ts';

/** The position from which a partition is fetched; a fetch session caches it (KIP-227). */
export interface SessionFetchPosition {
  readonly fetchOffset: number;
  readonly logStartOffset: number;
  readonly currentLeaderEpoch: number;
  /** The epoch of the record before `fetchOffset`, -1 when there is none. */
  readonly lastFetchedEpoch: number;
}

/** A partition to fetch; one object as long as it is fetched. The topic id is zero when the node knows only names. */
export interface FetchTarget {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
}

type TopicInput = NonNullable<FetchRequestInput['topics']>[number];
type PartitionInput = NonNullable<TopicInput['partitions']>[number];
type ForgottenInput = NonNullable<FetchRequestInput['forgottenTopicsData']>[number];

/** The fields of a Fetch request that the session sets. */
export interface SessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly topics: TopicInput[];
  readonly forgottenTopicsData: ForgottenInput[];
}

const NO_SESSION = 0;
const INITIAL_EPOCH = 0;
const MAX_EPOCH = 0x7fffffff;

/**
 * The client side of a fetch session (KIP-227). The first request names all partitions. Later requests name only
 * partitions that are new, have a new position, or must be forgotten. A leader whose session cache is full gets full
 * requests.
 */
export class FetchSession<T extends FetchTarget> {
  #sessionId = NO_SESSION;
  #epoch = INITIAL_EPOCH;
  /** The partitions to fetch, in the order of a full request. */
  #positions = new Map<T, SessionFetchPosition>();
  /** The differences to the last request. */
  readonly #changed = new Map<T, SessionFetchPosition>();
  readonly #forgotten = new Set<T>();

  /** The position in the last request, until it is set again; undefined when the partition is not fetched. */
  sentPosition(target: T): SessionFetchPosition | undefined {
    return this.#positions.get(target);
  }

  /** Fetches a partition from `position`, beginning with the next request. */
  set(target: T, position: SessionFetchPosition): void {
    const known = this.#positions.get(target);
    if (known !== undefined && isSame(known, position)) return;
    // Moves the partition to the end, so that a leader without sessions serves all partitions in turn.
    if (this.#sessionId === NO_SESSION) this.#positions.delete(target);
    this.#positions.set(target, position);
    this.#changed.set(target, position);
  }

  forget(target: T): void {
    this.#changed.delete(target);
    if (this.#positions.delete(target)) this.#forgotten.add(target);
  }

  /** The next request, for exactly these partitions in their order. */
  nextFor(targets: ReadonlyMap<T, SessionFetchPosition>, partitionMaxBytes: number): SessionRequest | undefined {
    for (const target of this.#positions.keys()) if (!targets.has(target)) this.forget(target);
    for (const [target, position] of targets) this.set(target, position);
    this.#positions = new Map(targets);
    return this.next(partitionMaxBytes);
  }

  /** The next request; undefined when there is nothing to fetch or to forget. */
  next(partitionMaxBytes: number): SessionRequest | undefined {
    const isFull = this.#epoch === INITIAL_EPOCH;
    const topics = new TopicGrouper<PartitionInput>();
    for (const [target, position] of isFull ? this.#positions : this.#changed) {
      topics.add(target, { partition: target.partition, ...position, partitionMaxBytes });
    }
    const forgottenTopicsData = isFull || this.#forgotten.size === 0 ? [] : this.#forgottenTopics();
    this.#changed.clear();
    if (this.#forgotten.size > 0) this.#forgotten.clear();
    if (this.#positions.size === 0 && forgottenTopicsData.length === 0) return undefined;
    return { sessionId: this.#sessionId, sessionEpoch: this.#epoch, topics: topics.topics, forgottenTopicsData };
  }

  #forgottenTopics(): ForgottenInput[] {
    const forgotten = new TopicGrouper<number>();
    // A partition that was removed and added again, perhaps as a new object, must not be forgotten: the leader would do so
    // after storing its new position.
    const added = new Set(Array.from(this.#changed.keys(), nameOf));
    for (const target of this.#forgotten) if (!added.has(nameOf(target))) forgotten.add(target, target.partition);
    return forgotten.topics;
  }

  /** Handles a response without an error. */
  handleResponse(sessionId: number): void {
    this.#sessionId = sessionId;
    if (sessionId === NO_SESSION) this.#epoch = INITIAL_EPOCH;
    else this.#epoch = this.#epoch === MAX_EPOCH ? 1 : this.#epoch + 1;
  }

  /** Handles an error or a missing response: the next request closes the old session and starts a new one. */
  handleError(isSessionUnknown: boolean): void {
    if (isSessionUnknown) this.#sessionId = NO_SESSION;
    this.#epoch = INITIAL_EPOCH;
  }
}

function nameOf(target: FetchTarget): string {
  return `${target.partition}-${topicKey(target)}`;
}

function topicKey({ topicId, topic }: FetchTarget): string {
  return topicId === ZERO_UUID ? topic : topicId;
}

function isSame(a: SessionFetchPosition, b: SessionFetchPosition): boolean {
  return (
    a.fetchOffset === b.fetchOffset &&
    a.logStartOffset === b.logStartOffset &&
    a.currentLeaderEpoch === b.currentLeaderEpoch &&
    a.lastFetchedEpoch === b.lastFetchedEpoch
  );
}

/** Collects partitions by topic. */
class TopicGrouper<P> {
  readonly topics: { topicId: Uuid; topic: string; partitions: P[] }[] = [];
  readonly #partitions = new Map<string, P[]>();

  add(target: FetchTarget, partition: P): void {
    const key = topicKey(target);
    const known = this.#partitions.get(key);
    if (known !== undefined) {
      known.push(partition);
      return;
    }
    const partitions = [partition];
    this.#partitions.set(key, partitions);
    this.topics.push({ topicId: target.topicId, topic: target.topic, partitions });
  }
}
