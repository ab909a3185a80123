import type { ExactInt64 } from '../../../../src/common/base/java/exact-int64.ts';
import { CONTROL_RECORD_TYPES, controlRecordType } from '../../../../src/common/records/control-record.ts';
import * as batch from '../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import { wholeBatches } from '../clients/simulated-record.ts';
import type { Outcome } from './ledger.ts';

export interface AbortedTransaction {
  readonly producerId: ExactInt64;
  readonly firstOffset: number;
}

/** The outcome that a marker announces; undefined for other batches, and for a marker that compaction has emptied. */
export function markerOutcome(bytes: Buffer): Outcome | undefined {
  if (!batch.isControl(bytes, 0)) return undefined;
  let outcome: Outcome | undefined;
  forEachRecord(bytes, (cursor) => {
    outcome = controlRecordType(cursor) === CONTROL_RECORD_TYPES.commit ? 'committed' : 'aborted';
  });
  return outcome;
}

/** Yields the batches of transactions, each with the outcome that a read_committed consumer concludes (KIP-98). */
export function* readCommitted(records: Buffer, aborted: readonly AbortedTransaction[]): Generator<[Buffer, Outcome]> {
  const ahead = new Set(aborted);
  const abortingProducers = new Set<ExactInt64>();
  for (const bytes of wholeBatches(records)) {
    if (!batch.isTransactional(bytes, 0)) continue;
    for (const transaction of ahead) {
      if (transaction.firstOffset > batch.lastOffset(bytes, 0)) continue;
      ahead.delete(transaction);
      abortingProducers.add(transaction.producerId);
    }
    const producerId = batch.producerId(bytes, 0);
    if (!batch.isControl(bytes, 0)) yield [bytes, abortingProducers.has(producerId) ? 'aborted' : 'committed'];
    else if (markerOutcome(bytes) === 'aborted') abortingProducers.delete(producerId);
  }
}
