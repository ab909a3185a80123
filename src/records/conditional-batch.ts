/**
 * A conditional batch is appended only at the offset that its writer expects, so a decision that rests on all earlier records is never
 * written after other ones. The condition is a negative base offset, which Kafka refuses from every client. Brokers accept it for
 * the topic of the schema registry only.
 */
import { KafkaError } from '../base/kafka-error.ts';

const BASE_OFFSET_BYTES = 8;

/** The base offset of a batch that must become the record at `offset`. */
export const conditionalBaseOffset = (offset: number): number => -1 - offset;

/** Makes a conditional batch an ordinary one. Throws KafkaError OFFSET_OUT_OF_RANGE when the log ends at another offset. */
export function checkCondition(batch: Buffer, logEndOffset: number): void {
  if (batch.length < BASE_OFFSET_BYTES) return;
  const expected = -1n - batch.readBigInt64BE(0);
  if (expected < 0n) return;
  if (expected !== BigInt(logEndOffset)) {
    throw new KafkaError('OFFSET_OUT_OF_RANGE', `the batch is for offset ${expected}, the log ends at ${logEndOffset}`);
  }
  batch.fill(0, 0, BASE_OFFSET_BYTES);
}
