import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { ShareFetchRequest } from '../../../common/protocol/messages/78-share-fetch.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';

/** The epochs of the requests that open and close a session. */
export const INITIAL_EPOCH = 0;
export const FINAL_EPOCH = -1;
const MAX_EPOCH = 0x7fffffff;
/** Without a limit, a client could fill the memory with partitions that do not exist. */
const MAX_UNKNOWN_PARTITIONS = 1000;

export interface SessionPartition {
  readonly key: string;
  readonly topicId: Uuid;
  readonly partition: number;
  /** Undefined until this broker knows the topic. */
  topicName: string | undefined;
  /** True when the next response names the partition even without records: it is new, or it had an error. */
  mustRespond: boolean;
}

/** The partitions that one member fetches from this broker. */
export class ShareSession {
  readonly memberId: string;
  readonly #partitions = new Map<string, SessionPartition>();
  readonly #onClosed: (releasesRecords: boolean) => void;
  #epoch = 1;
  #isOpen = true;

  constructor(memberId: string, onClosed: (releasesRecords: boolean) => void) {
    this.memberId = memberId;
    this.#onClosed = onClosed;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** The epoch of the next request. */
  get epoch(): number {
    return this.#epoch;
  }

  /** The partitions, least recently served first. */
  get partitions(): Iterable<SessionPartition> {
    return this.#partitions.values();
  }

  /** Validates a request's epoch and increments it. Throws INVALID_SHARE_SESSION_EPOCH. */
  advance(epoch: number): void {
    if (epoch !== this.#epoch) throw new KafkaError('INVALID_SHARE_SESSION_EPOCH');
    this.#epoch = epoch === MAX_EPOCH ? 1 : epoch + 1;
  }

  /** Adds and removes partitions. With too many unknown ones it closes, and throws SHARE_SESSION_NOT_FOUND. */
  update({ topics, forgottenTopicsData, shareSessionEpoch }: ShareFetchRequest, image: MetadataImage): void {
    const isInitial = shareSessionEpoch === INITIAL_EPOCH;
    for (const { topicId, partitions } of topics) {
      for (const { partitionIndex: partition } of partitions) {
        const key = `${topicId}:${partition}`;
        if (this.#partitions.has(key)) continue;
        this.#partitions.set(key, { key, topicId, partition, topicName: undefined, mustRespond: !isInitial });
      }
    }
    for (const { topicId, partitions } of isInitial ? [] : forgottenTopicsData) {
      for (const partition of partitions) this.#partitions.delete(`${topicId}:${partition}`);
    }
    let unknownCount = 0;
    for (const entry of this.partitions) {
      const topic = image.topicById(entry.topicId);
      entry.topicName ??= topic?.name;
      if (topic?.partitions[entry.partition] === undefined) unknownCount++;
    }
    if (unknownCount <= MAX_UNKNOWN_PARTITIONS) return;
    this.close();
    throw new KafkaError('SHARE_SESSION_NOT_FOUND');
  }

  /** Moves a partition that has delivered records to the end, so that a busy one cannot starve the others. */
  markServed(entry: SessionPartition): void {
    if (this.#partitions.delete(entry.key)) this.#partitions.set(entry.key, entry);
  }

  close(releasesRecords = true): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#onClosed(releasesRecords);
  }
}
