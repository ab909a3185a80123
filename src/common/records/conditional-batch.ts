/**
 * A conditional batch is appended only at the offset that its producer expects (a compare-and-swap on the log end
 * offset). The condition is encoded as a negative base offset, which Kafka rejects from any client. Brokers accept it
 * only for the schema registry's topic.
 */
import { KafkaError } from '../base/kafka-error.ts';

const BASE_OFFSET_BYTES = 8;

/** The base offset of a batch that must become the record at `offset`. */
export const conditionalBaseOffset = (offset: number): number => -1 - offset;

/** Makes a conditional batch an ordinary one. Throws KafkaError OFFSET_OUT_OF_RANGE when the log ends at another offset. */
export function checkExpectedOffset(batch: Buffer, logEndOffset: number): void {
  if (batch.length < BASE_OFFSET_BYTES) return;
  const expected = -1n - batch.readBigInt64BE(0);
  if (expected < 0n) return;
  if (expected !== BigInt(logEndOffset)) {
    throw new KafkaError('OFFSET_OUT_OF_RANGE', `the batch is for offset ${expected}, the log ends at ${logEndOffset}`);
  }
  batch.fill(0, 0, BASE_OFFSET_BYTES);
}
