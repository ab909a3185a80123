import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type FileHandle, nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { JavaException } from '../../java/errors.ts';

/** The size of a batch header up to the magic byte. At most this many bytes after the last batch are ignored. */
const HEADER_UP_TO_MAGIC_BYTES = 17;
const SMALLEST_RECORD_BYTES = 14;

/** One batch of a log file. */
export interface FileBatch {
  /** The bytes of the whole batch. */
  readonly bytes: Buffer;
  /** The position of the batch in the file. */
  readonly position: number;
}

/** Opens a file for reading. The error for a missing file contains the path as the user typed it. */
export function openForReading(path: string, cwd: string): FileHandle {
  try {
    return nodeFileSystem.open(resolve(cwd, path), 'read');
  } catch (error) {
    if (error instanceof Error) Object.assign(error, { path });
    throw error;
  }
}

/** Reads a whole file, with the same error as {@link openForReading}. */
export function readEntireFile(path: string, cwd: string): Buffer {
  try {
    return readFileSync(resolve(cwd, path));
  } catch (error) {
    if (error instanceof Error) Object.assign(error, { path });
    throw error;
  }
}

/**
 * Reads the complete batches of a log file from `position` to `end`. A truncated batch at the end is ignored, like in
 * Kafka. Throws JavaException for bytes that cannot be a batch.
 */
export function* batchesOf(handle: FileHandle, position: number, end: number): Generator<FileBatch> {
  const header = Buffer.alloc(HEADER_UP_TO_MAGIC_BYTES);
  let at = position;
  while (at < end - HEADER_UP_TO_MAGIC_BYTES) {
    if (handle.read(header, 0, header.length, at) < header.length) return;
    const size = batch.batchLength(header, 0);
    if (size < SMALLEST_RECORD_BYTES) {
      throw new JavaException(
        'org.apache.kafka.common.errors.CorruptRecordException',
        `Found record size ${size} smaller than minimum record overhead (${SMALLEST_RECORD_BYTES}) in file ${handle.path}.`,
      );
    }
    if (at > end - batch.LOG_OVERHEAD - size) return;
    const bytes = Buffer.allocUnsafe(batch.LOG_OVERHEAD + size);
    if (handle.read(bytes, 0, bytes.length, at) < bytes.length) return;
    const magic = batch.magic(bytes, 0);
    if (magic !== batch.CURRENT_MAGIC || bytes.length < batch.BATCH_HEADER_SIZE) {
      throw new JavaException(
        'org.apache.kafka.common.errors.CorruptRecordException',
        `Found a batch of magic ${magic} and ${bytes.length} bytes in file ${handle.path}; only magic 2 can be read.`,
      );
    }
    yield { bytes, position: at };
    at += bytes.length;
  }
}
