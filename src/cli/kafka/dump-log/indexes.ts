import { basename, dirname, join, resolve } from 'node:path';
import type { FileHandle } from '../../../common/base/system/files/file-system.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { CommandContext } from '../../framework/context.ts';
import { JavaException } from '../../java/errors.ts';
import { batchesOf, openForReading, readEntireFile } from './batch-reader.ts';
import type { DumpErrors } from './dump-errors.ts';
import { baseOffsetOfFile, noSuchElement } from './log-file.ts';
import type { DumpOptions } from './options.ts';

const OFFSET_ENTRY_BYTES = 8;
const TIME_ENTRY_BYTES = 12;

interface OffsetEntry {
  readonly offset: number;
  readonly position: number;
}

interface TimeEntry {
  readonly timestamp: number;
  readonly offset: number;
}

function siblingFile(file: string, suffix: string): string {
  return join(dirname(file), `${basename(file).split('.')[0]}${suffix}`);
}

function corruptIndex(message: string): JavaException {
  return new JavaException('org.apache.kafka.storage.internals.log.CorruptIndexException', message);
}

function checkLength(path: string, bytes: Buffer, entryBytes: number, kind: string): void {
  if (bytes.length % entryBytes === 0) return;
  throw corruptIndex(
    `${kind} file ${path} is corrupt, found ${bytes.length} bytes which is neither positive nor a multiple of ${entryBytes}`,
  );
}

/** Reads entries until the first unused one. The index file of an active segment is longer than its content. */
function offsetEntries(bytes: Buffer, baseOffset: number): OffsetEntry[] {
  const entries: OffsetEntry[] = [];
  for (let at = 0; at + OFFSET_ENTRY_BYTES <= bytes.length; at += OFFSET_ENTRY_BYTES) {
    const offset = baseOffset + bytes.readUInt32BE(at);
    if (offset === baseOffset && at > 0) break;
    entries.push({ offset, position: bytes.readInt32BE(at + 4) });
  }
  return entries;
}

function timeEntries(bytes: Buffer, baseOffset: number): TimeEntry[] {
  const entries: TimeEntry[] = [];
  for (let at = 0; at + TIME_ENTRY_BYTES <= bytes.length; at += TIME_ENTRY_BYTES) {
    const offset = baseOffset + bytes.readUInt32BE(at + 8);
    if (offset === baseOffset && at > 0) break;
    entries.push({ timestamp: Number(bytes.readBigInt64BE(at)), offset });
  }
  return entries;
}

/** Dumps an `.index` file; the `.log` file must be in the same directory. */
export function dumpOffsetIndex(file: string, options: DumpOptions, errors: DumpErrors, io: CommandContext): void {
  const baseOffset = baseOffsetOfFile(file);
  const log = openForReading(siblingFile(file, '.log'), io.cwd);
  try {
    const path = resolve(io.cwd, file);
    const bytes = readEntireFile(file, io.cwd);
    if (bytes.length < OFFSET_ENTRY_BYTES) {
      io.stdout.write(`${file} is empty.\n`);
      return;
    }
    if (options.sanityOnly) {
      checkLength(path, bytes, OFFSET_ENTRY_BYTES, 'Index');
      io.stdout.write(`${file} passed sanity check.\n`);
      return;
    }
    const logBytes = log.sizeBytes();
    for (const { offset, position } of offsetEntries(bytes, baseOffset)) {
      const end = Math.min(logBytes, position + options.maxMessageSize);
      const first = batchesOf(log, position, end).next().value;
      if (first === undefined) throw noSuchElement();
      const lastOffset = batch.lastOffset(first.bytes, 0);
      if (lastOffset !== offset) errors.indexMismatches.add(path, [offset, lastOffset]);
      if (!options.verifyOnly) io.stdout.write(`offset: ${offset} position: ${position}\n`);
    }
  } finally {
    log.close();
  }
}

function checkTimeIndex(path: string, bytes: Buffer, baseOffset: number): void {
  const count = Math.floor(bytes.length / TIME_ENTRY_BYTES);
  if (count > 0) {
    const lastAt = (count - 1) * TIME_ENTRY_BYTES;
    const lastTimestamp = bytes.readBigInt64BE(lastAt);
    const firstTimestamp = bytes.readBigInt64BE(0);
    if (lastTimestamp < firstTimestamp) {
      throw corruptIndex(
        `Corrupt time index found, time index file (${path}) has non-zero size but the last timestamp is ` +
          `${lastTimestamp} which is less than the first timestamp ${firstTimestamp}`,
      );
    }
    const lastOffset = baseOffset + bytes.readUInt32BE(lastAt + 8);
    if (lastOffset < baseOffset) {
      throw corruptIndex(
        `Corrupt time index found, time index file (${path}) has non-zero size but the last offset is ${lastOffset} ` +
          `which is less than the first offset ${baseOffset}`,
      );
    }
  }
  checkLength(path, bytes, TIME_ENTRY_BYTES, 'Time index');
}

/** The position in the log from which to search for an offset: that of the last indexed offset that is not larger. */
function positionFor(entries: readonly OffsetEntry[], offset: number): number {
  return entries.findLast((entry) => entry.offset <= offset)?.position ?? 0;
}

function maxTimestampOf(bytes: Buffer, cursor: RecordCursor): number {
  let max = batch.NO_TIMESTAMP;
  for (cursor.open(bytes, 0); cursor.next();) max = Math.max(max, cursor.timestamp);
  return max;
}

/** Dumps a `.timeindex` file; the `.log` and `.index` files must be in the same directory. */
export function dumpTimeIndex(file: string, options: DumpOptions, errors: DumpErrors, io: CommandContext): void {
  const baseOffset = baseOffsetOfFile(file);
  const path = resolve(io.cwd, file);
  const log = openForReading(siblingFile(file, '.log'), io.cwd);
  try {
    const positions = offsetEntries(readEntireFile(siblingFile(file, '.index'), io.cwd), baseOffset);
    const bytes = readEntireFile(file, io.cwd);
    if (options.sanityOnly) {
      checkTimeIndex(path, bytes, baseOffset);
      io.stdout.write(`${file} passed sanity check.\n`);
      return;
    }
    let previous = batch.NO_TIMESTAMP;
    for (const entry of timeEntries(bytes, baseOffset)) {
      verifyTimeEntry(path, entry, previous, positionFor(positions, entry.offset), log, errors);
      if (!options.verifyOnly) io.stdout.write(`timestamp: ${entry.timestamp} offset: ${entry.offset}\n`);
      previous = entry.timestamp;
    }
  } finally {
    log.close();
  }
}

function verifyTimeEntry(
  path: string,
  entry: TimeEntry,
  previousTimestamp: number,
  position: number,
  log: FileHandle,
  errors: DumpErrors,
): void {
  for (const { bytes } of batchesOf(log, position, log.sizeBytes())) {
    const lastOffset = batch.lastOffset(bytes, 0);
    if (lastOffset < entry.offset) continue;
    if (lastOffset !== entry.offset) {
      errors.offsetsNotFound.add(path, [entry.offset, lastOffset]);
      return;
    }
    const timestamp = maxTimestampOf(bytes, new RecordCursor());
    if (timestamp !== entry.timestamp) errors.timestampMismatches.add(path, [entry.timestamp, timestamp]);
    if (previousTimestamp >= entry.timestamp) {
      errors.timestampsOutOfOrder.add(path, [entry.timestamp, previousTimestamp]);
    }
    return;
  }
  errors.offsetsNotFound.add(path, [entry.offset, -1]);
}
