/** Checks the acknowledgements of a request. The error messages are those of Kafka's SharePartition. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { type InclusiveOffsetRange, type InFlightWindow, isLocked, type RecordRange, sizeOf } from './window.ts';

/** A gap is an offset without a record for the application: a marker, or a record that compaction has removed. */
export const AcknowledgeType = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface AcknowledgementBatch extends InclusiveOffsetRange {
  /** One type for all offsets, or one for each. */
  readonly acknowledgeTypes: readonly number[];
}

/** Contiguous offsets with the same acknowledge type. */
export interface AcknowledgedRange {
  readonly firstOffset: number;
  lastOffset: number;
  readonly type: number;
}

const BATCH_NOT_ACQUIRED = 'The batch cannot be acknowledged. The batch is not in the acquired state.';
const OFFSET_NOT_ACQUIRED = 'The offset cannot be acknowledged. The offset is not acquired.';

/** True when the batches are sorted and have valid types. RENEW is valid only in a request that has set IsRenewAck. */
export function areAcknowledgementsWellFormed(batches: readonly AcknowledgementBatch[], isRenewAck: boolean): boolean {
  const maxType = isRenewAck ? AcknowledgeType.renew : AcknowledgeType.reject;
  return batches.every((batch, i) => {
    const { firstOffset, lastOffset, acknowledgeTypes: types } = batch;
    if (firstOffset > lastOffset || firstOffset < (batches[i - 1]?.lastOffset ?? -1)) return false;
    return (
      (types.length === 1 || types.length === sizeOf(batch)) && types.every((type) => type >= 0 && type <= maxType)
    );
  });
}

/**
 * The acknowledgements in well-formed batches, or an error when the member does not hold all their locks. Offsets before
 * the window are ignored: retention may have deleted records that were locked.
 */
export function checkAcknowledgements(
  window: InFlightWindow,
  memberId: string,
  batches: readonly AcknowledgementBatch[],
  mayRenew: boolean,
): AcknowledgedRange[] | KafkaError {
  const acknowledgements: AcknowledgedRange[] = [];
  for (const batch of batches) {
    if (batch.lastOffset < window.startOffset) continue;
    if (batch.lastOffset >= window.endOffset) return notFound(window, batch);
    if (batch.firstOffset === acknowledgements.at(-1)?.lastOffset) return invalidState(OFFSET_NOT_ACQUIRED);
    const unowned = window.overlapping(batch).find((range) => !isLocked(range) || range.memberId !== memberId);
    if (unowned !== undefined) return notOwned(unowned);
    if (!mayRenew && batch.acknowledgeTypes.includes(AcknowledgeType.renew)) {
      return invalidState('Renewing acquisition locks is not enabled for the group.');
    }
    appendRanges(acknowledgements, batch);
  }
  return acknowledgements;
}

function appendRanges(ranges: AcknowledgedRange[], batch: AcknowledgementBatch): void {
  const types = batch.acknowledgeTypes;
  let current = ranges.at(-1);
  let firstOffset = batch.firstOffset;
  for (const type of types) {
    const lastOffset = types.length === 1 ? batch.lastOffset : firstOffset;
    if (current?.type === type && current.lastOffset + 1 === firstOffset) current.lastOffset = lastOffset;
    else {
      current = { firstOffset, lastOffset, type };
      ranges.push(current);
    }
    firstOffset++;
  }
}

function notFound(window: InFlightWindow, { firstOffset }: InclusiveOffsetRange): KafkaError {
  if (window.size === 0)
    return invalidState('Batch record not found. The request batch offsets are not found in the cache.');
  const which = firstOffset >= window.endOffset ? 'first' : 'last';
  return new KafkaError(
    'INVALID_REQUEST',
    `Batch record not found. The ${which} offset in request is past acquired records.`,
  );
}

function notOwned(range: RecordRange): KafkaError {
  const isSplit = range.batch?.isSplit === true;
  if (isLocked(range)) return invalidState(`Member is not the owner of ${isSplit ? 'offset' : 'batch record'}`);
  return invalidState(isSplit ? OFFSET_NOT_ACQUIRED : BATCH_NOT_ACQUIRED);
}

function invalidState(message: string): KafkaError {
  return new KafkaError('INVALID_RECORD_STATE', message);
}
