import { readExactInt64 } from '../../../common/base/bytes.ts';
import { crc32c, readInt64 } from '../../../common/records/record-batch.ts';
import { decodeProducerSnapshot } from '../../../server/log/producers/producer-snapshot.ts';
import type { CommandContext } from '../../framework/context.ts';
import { readEntireFile } from './batch-reader.ts';
import { baseOffsetOfFile } from './log-file.ts';

const TRANSACTION_ENTRY_BYTES = 34;
/** A producer snapshot has a version, a CRC of all later bytes and a number of producers (`producer-snapshot.ts`). */
const SNAPSHOT_VERSION = 1;
const VERSION_BYTES = 2;
const SNAPSHOT_COUNT_AT = 6;
const SNAPSHOT_HEADER_BYTES = 10;

/** Dumps a `.snapshot` file: the state of the producers in a log. Problems with the file are reported on stderr. */
export function dumpProducerSnapshot(file: string, io: CommandContext): void {
  const bytes = readEntireFile(file, io.cwd);
  const entries = decodeProducerSnapshot(bytes);
  if (entries === undefined) {
    io.stderr.write(`${snapshotProblem(bytes)}\n`);
    return;
  }
  for (const entry of entries) {
    const txnFirstOffset = entry.transactionFirstOffset;
    let text =
      `producerId: ${entry.producerId} producerEpoch: ${entry.producerEpoch} ` +
      `coordinatorEpoch: ${entry.coordinatorEpoch} ` +
      `currentTxnFirstOffset: ${txnFirstOffset === undefined ? 'OptionalLong.empty' : `OptionalLong[${txnFirstOffset}]`} ` +
      `lastTimestamp: ${entry.lastTimestamp}`;
    const [batch] = entry.batches;
    if (batch !== undefined) {
      text +=
        ` firstSequence: ${batch.firstSequence} lastSequence: ${batch.lastSequence} lastOffset: ${batch.lastOffset} ` +
        `offsetDelta: ${batch.lastOffset - batch.firstOffset} timestamp: ${batch.timestamp}`;
    }
    io.stdout.write(`${text}\n`);
  }
}

/**
 * Kafka's message for a corrupt snapshot: first about the schema, then about the CRC. A buffer underflow has no message
 * in Java.
 */
function snapshotProblem(bytes: Buffer): string {
  const schema = (reason: string) => `Snapshot failed schema validation: ${reason}`;
  if (bytes.length < VERSION_BYTES) return schema('null');
  const version = bytes.readInt16BE(0);
  if (version !== SNAPSHOT_VERSION) return schema(`Snapshot contained an unknown file version ${version}`);
  if (bytes.length < SNAPSHOT_HEADER_BYTES) return schema('null');
  const count = bytes.readInt32BE(SNAPSHOT_COUNT_AT);
  const remainingBytes = bytes.length - SNAPSHOT_HEADER_BYTES;
  if (count > remainingBytes) {
    return schema(
      `Tried to allocate a collection of size ${count}, but there are only ${remainingBytes} bytes remaining.`,
    );
  }
  const stored = bytes.readUInt32BE(VERSION_BYTES);
  const computed = crc32c(bytes.subarray(SNAPSHOT_COUNT_AT));
  if (stored === computed) return schema('null');
  return `Snapshot is corrupt (CRC is no longer valid). Stored crc: ${stored}. Computed crc: ${computed}`;
}

/** Dumps a `.txnindex` file: the aborted transactions of a segment. */
export function dumpTransactionIndex(file: string, io: CommandContext): void {
  baseOffsetOfFile(file);
  const bytes = readEntireFile(file, io.cwd);
  for (let at = 0; at + TRANSACTION_ENTRY_BYTES <= bytes.length; at += TRANSACTION_ENTRY_BYTES) {
    io.stdout.write(
      `version: ${bytes.readInt16BE(at)} producerId: ${readExactInt64(bytes, at + 2)} ` +
        `firstOffset: ${readInt64(bytes, at + 10)} lastOffset: ${readInt64(bytes, at + 18)} ` +
        `lastStableOffset: ${readInt64(bytes, at + 26)}\n`,
    );
  }
}
