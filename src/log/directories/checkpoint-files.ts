import type { Logger } from '../../base/logger.ts';
import type { FileSystem } from '../../base/system/files/file-system.ts';
import { parseLines, replaceFile } from './text-file.ts';

export const RECOVERY_POINT_CHECKPOINT = 'recovery-point-offset-checkpoint';
export const LOG_START_OFFSET_CHECKPOINT = 'log-start-offset-checkpoint';
export const REPLICATION_OFFSET_CHECKPOINT = 'replication-offset-checkpoint';
export const CLEANER_OFFSET_CHECKPOINT = 'cleaner-offset-checkpoint';

/** Offsets by `topic-partition`. */
export type OffsetsByPartition = Map<string, number>;

/**
 * Reads a text checkpoint of offsets. A missing file has no entries. In a broken file, as in Kafka, offsets that cannot be
 * read count as 0, and the error is logged.
 */
export function readOffsetCheckpoint(fileSystem: FileSystem, path: string, logger: Logger): OffsetsByPartition {
  const offsets: OffsetsByPartition = new Map();
  if (!fileSystem.exists(path)) return offsets;
  const text = fileSystem.readFile(path).toString();
  const rows = parseLines(text, 3);
  for (const [topic, partition, offset] of rows ?? []) {
    const value = Number(offset);
    if (Number.isSafeInteger(value) && value >= 0) offsets.set(`${topic}-${partition}`, value);
  }
  // Kafka creates the cleaner's file without any content, so only the other files are broken when they are empty.
  const isTorn = text === '' && !path.endsWith(CLEANER_OFFSET_CHECKPOINT);
  if (isTorn || offsets.size !== rows?.length) {
    logger.error(`Error while reading checkpoint file ${path}: it is malformed`);
  }
  return offsets;
}

/** A line in a checkpoint file: the offset of one partition. */
export interface CheckpointRow {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** A checkpoint file that is written only when its content has changed. */
export class OffsetCheckpoint {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #isSynced: boolean;
  #written: string | undefined;
  #isOnDisk = false;

  /** @param isSynced true makes each write wait for the disk; else a power failure may leave an older file */
  constructor(fileSystem: FileSystem, path: string, isSynced: boolean) {
    this.#fileSystem = fileSystem;
    this.#path = path;
    this.#isSynced = isSynced;
  }

  /** Makes the next write happen even if nothing has changed. */
  forget(): void {
    this.#written = undefined;
  }

  /** @param isSynced replaces the constructor's `isSynced` for this write */
  write(rows: readonly CheckpointRow[], isSynced = this.#isSynced): void {
    const lines = rows.map((row) => `${row.topic} ${row.partition} ${row.offset}\n`);
    const text = `0\n${rows.length}\n${lines.join('')}`;
    if (text === this.#written && (this.#isOnDisk || !isSynced)) return;
    if (isSynced) this.#fileSystem.writeFileAtomically(this.#path, text);
    else replaceFile(this.#fileSystem, this.#path, text);
    this.#written = text;
    this.#isOnDisk = isSynced;
  }
}
