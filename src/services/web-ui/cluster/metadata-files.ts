import { join } from 'node:path';
import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import * as batch from '../../../common/records/record-batch.ts';

const READ_BYTES = 256 * 1024;
const LOG_NAME = /^(\d{20})\.log$/;
const SNAPSHOT_NAME = /^(\d{20})-(\d{10})\.checkpoint$/;

/** A snapshot of the metadata; it has the result of all records below `endOffset`. */
export interface SnapshotFile {
  readonly endOffset: number;
  readonly epoch: number;
  readonly path: string;
}

/** Reads the files of `__cluster_metadata-0` directly, independently of the open log. */
export class MetadataFiles {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;

  constructor(fileSystem: FileSystem, dataDirectory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = join(dataDirectory, `${METADATA_TOPIC}-0`);
  }

  /** The snapshots, oldest first. The one that `kafka-storage format` writes is left out: the log repeats its records. */
  snapshots(): SnapshotFile[] {
    return this.#fileSystem.list(this.#directory).flatMap((name) => {
      const match = SNAPSHOT_NAME.exec(name);
      const endOffset = Number(match?.[1] ?? 0);
      return endOffset === 0 ? [] : [{ endOffset, epoch: Number(match?.[2]), path: join(this.#directory, name) }];
    });
  }

  /** Reads the batches of a file, one with each call of `next`. */
  open(path: string): BatchFile {
    return new BatchFile(this.#fileSystem, path);
  }

  /** The path of the log file that holds `offset`; undefined when the log begins later. */
  logFileOf(offset: number): string | undefined {
    const names = this.#fileSystem.list(this.#directory).filter((name) => LOG_NAME.test(name));
    const name = names.findLast((candidate) => Number.parseInt(candidate, 10) <= offset);
    return name === undefined ? undefined : join(this.#directory, name);
  }
}

/** Reads a file of record batches sequentially, in chunks. */
export class BatchFile {
  readonly path: string;
  readonly #fileSystem: FileSystem;
  /** The position of the next batch. */
  #position = 0;
  #chunk: Buffer = Buffer.alloc(0);
  #chunkPosition = 0;

  constructor(fileSystem: FileSystem, path: string) {
    this.#fileSystem = fileSystem;
    this.path = path;
  }

  /** Uncommitted bytes can still be truncated and overwritten, so they must not stay buffered. */
  discardReadAhead(): void {
    this.#chunk = Buffer.alloc(0);
  }

  /** Returns the next batch; undefined at the end of the file. */
  next(): Buffer | undefined {
    const header = this.#bytes(batch.BATCH_HEADER_SIZE);
    if (header === undefined) return undefined;
    const sizeBytes = batch.batchSizeBytes(header, 0);
    const found = sizeBytes < batch.BATCH_HEADER_SIZE ? undefined : this.#bytes(sizeBytes);
    if (found !== undefined) this.#position += sizeBytes;
    return found;
  }

  /** Returns `length` bytes from the position on; undefined when the file has fewer. */
  #bytes(length: number): Buffer | undefined {
    let start = this.#position - this.#chunkPosition;
    if (start + length > this.#chunk.length) {
      const file = this.#fileSystem.open(this.path, 'read');
      try {
        const available = file.sizeBytes() - this.#position;
        if (available < length) return undefined;
        const chunk = Buffer.allocUnsafe(Math.min(available, Math.max(length, READ_BYTES)));
        this.#chunk = chunk.subarray(0, file.read(chunk, 0, chunk.length, this.#position));
        this.#chunkPosition = this.#position;
        start = 0;
      } finally {
        file.close();
      }
    }
    return start + length > this.#chunk.length ? undefined : this.#chunk.subarray(start, start + length);
  }
}
