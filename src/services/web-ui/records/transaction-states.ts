/** Finds out whether the transaction of a record is open, committed or aborted. */

import type { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import { CONTROL_RECORD_TYPES, controlRecordType } from '../../../common/records/control-record.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import { HttpError } from '../../../http/route.ts';
import type { RecordSummary, TransactionalRecord, TransactionState } from '../api.ts';
import type { ReadableLog, TransactionalOffset } from './logs.ts';

/** The search for markers on another broker ends after this many reads. */
const MAX_READS = 8;
const READ_BYTES = 512 * 1024;
/** The maximum number of records in one request. The UI's live tail holds at most this many records. */
const MAX_RECORDS = 2000;

/** The states of the transactions of records in one log, by offset. A state that was not found is left out. */
export async function transactionStates(
  log: ReadableLog,
  records: readonly TransactionalOffset[],
): Promise<ReadonlyMap<number, TransactionState>> {
  const existing = records.filter(({ offset }) => offset >= log.startOffset && offset < log.endOffset);
  if (existing.length === 0) return new Map();
  try {
    return log.transactionStates?.(existing) ?? (await findMarkers(log, existing));
  } catch {
    // The partition has lost its leader or is corrupt. Its records are shown without a state.
    return new Map();
  }
}

// The next marker of its producer ends the transaction of a record.
async function findMarkers(
  log: ReadableLog,
  records: readonly TransactionalOffset[],
): Promise<Map<number, TransactionState>> {
  const states = new Map<number, TransactionState>();
  const cursor = new RecordCursor();
  let unresolved = records.toSorted((a, b) => a.offset - b.offset);
  for (let nextOffset = 0, reads = 0; unresolved[0] !== undefined && reads < MAX_READS; reads++) {
    const bytes = await log.read(Math.max(nextOffset, unresolved[0].offset), READ_BYTES);
    for (const start of batch.batchesIn(bytes)) {
      nextOffset = batch.lastOffset(bytes, start) + 1;
      if (!batch.isControl(bytes, start)) continue;
      cursor.open(bytes, start, READ_BYTES);
      if (!cursor.next()) continue;
      const state = controlRecordType(cursor) === CONTROL_RECORD_TYPES.commit ? 'committed' : 'aborted';
      const markerProducerId = batch.exactProducerId(bytes, start);
      for (const { producerId, offset } of unresolved)
        if (producerId === markerProducerId && offset < nextOffset) states.set(offset, state);
      unresolved = unresolved.filter(({ offset }) => !states.has(offset));
    }
    if (nextOffset < log.endOffset) continue;
    for (const { offset } of unresolved) states.set(offset, 'open');
    break;
  }
  return states;
}

/** Fills in the transaction states of records of one log. */
export async function withTransactionStates(
  log: ReadableLog,
  records: readonly RecordSummary[],
): Promise<RecordSummary[]> {
  const transactional = records.flatMap(({ offset, transaction }) => (transaction ? { ...transaction, offset } : []));
  const states = await transactionStates(log, transactional);
  return records.map((record) => {
    const state = states.get(record.offset);
    return record.transaction && state ? { ...record, transaction: { ...record.transaction, state } } : record;
  });
}

/** The current states of the records that a browser lists as open, in request order. */
export async function currentTransactionStates(
  logs: readonly ReadableLog[],
  requested: unknown,
  timeSlicer: TimeSlicer,
): Promise<TransactionState[]> {
  if (!Array.isArray(requested) || requested.length > MAX_RECORDS || !requested.every(isTransactionalRecord)) {
    throw new HttpError(
      400,
      `records must list at most ${MAX_RECORDS} records with topic, partition, offset and producerId`,
    );
  }
  const byPartition = groupBy(requested, nameOfPartition);
  const states = new Map<string, ReadonlyMap<number, TransactionState>>();
  for (const log of logs) {
    const name = nameOfPartition(log);
    const records = byPartition.get(name);
    if (records !== undefined) states.set(name, await transactionStates(log, records));
    if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
  }
  return requested.map(
    ({ topic, partition, offset }) => states.get(partitionName(topic, partition))?.get(offset) ?? 'unknown',
  );
}

function isTransactionalRecord(value: unknown): value is TransactionalRecord {
  const { topic, partition, offset, producerId } = (value ?? {}) as Record<string, unknown>;
  const isId = typeof producerId === 'string' ? /^\d{16,19}$/.test(producerId) : Number.isSafeInteger(producerId);
  return typeof topic === 'string' && isId && [partition, offset].every(Number.isSafeInteger);
}
