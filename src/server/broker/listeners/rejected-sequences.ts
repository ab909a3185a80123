import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { ErrorCode, errorInfo } from '../../../common/protocol/error-codes.ts';
import { isMessageSet } from '../../../common/records/message-sets/up-conversion.ts';
import * as recordBatch from '../../../common/records/record-batch.ts';
import { MAX_NAME_LENGTH } from '../../metadata/topic-name.ts';

const MAX_BATCHES = 10_000;

interface TargetPartition extends TopicPartition {
  readonly topicId: Uuid;
  readonly log: { hasProducer(producerId: number): boolean };
}

function keyOf(topic: string, partition: number, batch: Buffer, sequence: number): string {
  return `${topic} ${partition} ${recordBatch.exactProducerId(batch, 0)} ${recordBatch.producerEpoch(batch, 0)} ${sequence}`;
}

function isTooLarge(errorCode: number): boolean {
  return errorCode === ErrorCode.MESSAGE_TOO_LARGE || errorCode === ErrorCode.RECORD_LIST_TOO_LARGE;
}

/** True when a producer may send the same sequences again: in the same batch, or in its halves. */
export function mayBeResent(errorCode: number): boolean {
  return errorInfo(errorCode).retriable || isTooLarge(errorCode);
}

/**
 * The rejected idempotent batches of one connection that may be resent. A log accepts any sequence from a producer that it
 * does not know. So a pipelined batch could overtake the rejected one, whose retries would then be out of order forever
 * (KAFKA-15591).
 */
export class RejectedSequences {
  /** The keys of the batches that follow the rejected ones, oldest first. */
  readonly #successors = new Set<string>();

  /** @param topic the topic's name, or its id while the broker does not know the name */
  add(topic: string, partition: number, batch: Buffer, errorCode: number): void {
    if (!mayBeResent(errorCode) || topic.length > MAX_NAME_LENGTH) return;
    if (batch.length < recordBatch.BATCH_HEADER_SIZE || isMessageSet(batch) || !recordBatch.hasProducerId(batch, 0))
      return;
    if (isTooLarge(errorCode) && recordBatch.recordCount(batch, 0) === 1) return;
    const nextSequence = recordBatch.incrementSequence(recordBatch.lastSequence(batch, 0), 1);
    // A malformed batch must not block its own retries.
    if (nextSequence === recordBatch.baseSequence(batch, 0)) return;
    this.#successors.add(keyOf(topic, partition, batch, nextSequence));
    for (const oldest of this.#successors) {
      if (this.#successors.size <= MAX_BATCHES) return;
      this.#successors.delete(oldest);
    }
  }

  /**
   * Throws for a batch that would overtake a rejected one. The producer may have given that one up, so the error is one
   * that all clients retry, and it is thrown once per rejection.
   */
  checkOrder({ topic, topicId, partition, log }: TargetPartition, batch: Buffer): void {
    if (this.#successors.size === 0 || !recordBatch.hasProducerId(batch, 0)) return;
    if (log.hasProducer(Number(recordBatch.exactProducerId(batch, 0)))) return;
    const sequence = recordBatch.baseSequence(batch, 0);
    if ([topic, topicId].some((name) => this.#successors.delete(keyOf(name, partition, batch, sequence)))) {
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `the batch before sequence ${sequence} has to be retried first`);
    }
  }
}
