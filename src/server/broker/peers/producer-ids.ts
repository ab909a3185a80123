import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { ControllerChannel } from './controller-channel.ts';

/** A range of producer ids that the controller assigned to this broker. */
export interface ProducerIdBlock {
  readonly firstId: number;
  readonly size: number;
}

// The same as in Kafka.
const PREFETCH_THRESHOLD = 0.9;
const MAX_WAITING = 10_000;
/** After this timeout the client gets an error and retries. */
const ALLOCATION_TIMEOUT_MS = 5000;

/** Hands out producer ids from blocks of the controller. Requests the next block when 90 % of a block are used. */
export class ProducerIds {
  readonly #allocate: (reply: Callback<ProducerIdBlock>) => void;
  readonly #waitsForBlock: boolean;
  #nextId = 0;
  #endId = 0;
  #prefetchAt = 0;
  #nextBlock: ProducerIdBlock | undefined;
  #isAllocating = false;
  #waiting: Callback<number>[] = [];

  /**
   * @param allocate requests a block from the controller
   * @param waitsForBlock false to return COORDINATOR_LOAD_IN_PROGRESS while there is no block, as Kafka's
   *   RPCProducerIdManager does
   */
  constructor(allocate: (reply: Callback<ProducerIdBlock>) => void, waitsForBlock: boolean) {
    this.#allocate = allocate;
    this.#waitsForBlock = waitsForBlock;
  }

  next(reply: Callback<number>): void {
    const id = this.#takeId();
    if (id !== undefined) {
      reply(id);
      return;
    }
    if (this.#waitsForBlock && this.#waiting.length < MAX_WAITING) this.#waiting.push(reply);
    else reply(new KafkaError('COORDINATOR_LOAD_IN_PROGRESS'));
    this.#allocateBlock();
  }

  #takeId(): number | undefined {
    if (this.#nextId === this.#endId && this.#nextBlock !== undefined) {
      const { firstId, size } = this.#nextBlock;
      this.#nextBlock = undefined;
      this.#nextId = firstId;
      this.#endId = firstId + size;
      this.#prefetchAt = firstId + Math.floor(size * PREFETCH_THRESHOLD);
    }
    if (this.#nextId === this.#endId) return undefined;
    const id = this.#nextId++;
    if (id >= this.#prefetchAt && this.#nextBlock === undefined) this.#allocateBlock();
    return id;
  }

  #allocateBlock(): void {
    if (this.#isAllocating) return;
    this.#isAllocating = true;
    this.#allocate((result) => {
      this.#isAllocating = false;
      const waiting = this.#waiting;
      this.#waiting = [];
      if (result instanceof KafkaError) {
        // Kafka has only this error for a missing block. kafkajs does not retry REQUEST_TIMED_OUT.
        for (const reply of waiting) reply(new KafkaError('COORDINATOR_LOAD_IN_PROGRESS'));
        return;
      }
      this.#nextBlock = result;
      for (const reply of waiting) this.next(reply);
    });
  }
}

/** Makes the producer ids of a broker, which asks the active controller for its blocks. */
export function createProducerIds(
  channel: ControllerChannel,
  brokerId: number,
  brokerEpoch: () => number,
  waitsForBlock: boolean,
): ProducerIds {
  return new ProducerIds((reply) => {
    channel.allocateProducerIds(
      { brokerId, brokerEpoch: brokerEpoch() },
      (result) => {
        if (result instanceof KafkaError) reply(result);
        else reply({ firstId: result.producerIdStart ?? 0, size: result.producerIdLen ?? 0 });
      },
      ALLOCATION_TIMEOUT_MS,
    );
  }, waitsForBlock);
}
