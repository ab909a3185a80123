import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { NamedTopicPartitions } from '../../../common/base/partition-set.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { PartitionErrorLookup } from '../../transaction-coordinator/types.ts';

/** A request takes no further item after this number of partitions. */
const MAX_PARTITIONS_PER_REQUEST = 2000;

/** The error codes of a response: by the key of an item, by topic and by partition. */
export class BatchErrors<K> {
  readonly #byKey = new Map<K, Map<string, Map<number, number>>>();

  set(key: K, topic: string, partition: number, errorCode: number): void {
    const topics = getOrInsert(this.#byKey, key, () => new Map<string, Map<number, number>>());
    getOrInsert(topics, topic, () => new Map()).set(partition, errorCode);
  }

  of(key: K): PartitionErrorLookup {
    const topics = this.#byKey.get(key);
    return (topic, partition) => topics?.get(topic)?.get(partition) ?? ErrorCode.NETWORK_EXCEPTION;
  }

  entries(): [K, ReadonlyMap<string, ReadonlyMap<number, number>>][] {
    return [...this.#byKey];
  }
}

/** Sends items in one request. Calls `done` later, with undefined when there is no response. */
type SendBatch<K, T> = (brokerId: number, items: T[], done: (errors: BatchErrors<K> | undefined) => void) => void;

interface Queued<K, T> {
  readonly key: K;
  readonly item: T;
  readonly done: (errors: PartitionErrorLookup) => void;
}

/**
 * Sends the items of many transactions to other brokers. A broker gets one request at a time; the items that arrive
 * meanwhile share the next one. Items with the same key never share a request, because the response names only the key.
 */
export class BatchQueue<K, T extends { readonly topics: readonly NamedTopicPartitions[] }> {
  readonly #send: SendBatch<K, T>;
  /** The waiting items of the brokers that have a request in flight. */
  readonly #queues = new Map<number, Set<Queued<K, T>>>();

  constructor(send: SendBatch<K, T>) {
    this.#send = send;
  }

  /** Sends an item. Its partitions get NETWORK_EXCEPTION when the broker does not respond. */
  add(brokerId: number, key: K, item: T, done: (errors: PartitionErrorLookup) => void): void {
    const isIdle = !this.#queues.has(brokerId);
    const queue = getOrInsert(this.#queues, brokerId, () => new Set()).add({ key, item, done });
    if (isIdle) this.#sendNext(brokerId, queue);
  }

  #sendNext(brokerId: number, queue: Set<Queued<K, T>>): void {
    const batch = this.#takeBatch(queue);
    const items = batch.map(({ item }) => item);
    this.#send(brokerId, items, (errors) => {
      if (errors === undefined || queue.size === 0) this.#queues.delete(brokerId);
      else this.#sendNext(brokerId, queue);
      // Without a response the waiting items fail, too: by now they may belong to another broker.
      if (errors === undefined) for (const { done } of [...batch, ...queue]) done(() => ErrorCode.NETWORK_EXCEPTION);
      else for (const { key, done } of batch) done(errors.of(key));
    });
  }

  #takeBatch(queue: Set<Queued<K, T>>): Queued<K, T>[] {
    const batch = new Map<K, Queued<K, T>>();
    let partitionCount = 0;
    for (const queued of queue) {
      if (partitionCount >= MAX_PARTITIONS_PER_REQUEST) break;
      if (batch.has(queued.key)) continue;
      queue.delete(queued);
      batch.set(queued.key, queued);
      for (const { partitions } of queued.item.topics) partitionCount += partitions.length;
    }
    return [...batch.values()];
  }
}
