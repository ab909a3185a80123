import type { Logger } from '../../../common/base/logger.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { PartitionLog } from '../partition-log.ts';
import { parseCheckpointRows, replaceFile } from './text-file.ts';

export const RECOVERY_POINT_CHECKPOINT = 'recovery-point-offset-checkpoint';
export const LOG_START_OFFSET_CHECKPOINT = 'log-start-offset-checkpoint';
export const REPLICATION_OFFSET_CHECKPOINT = 'replication-offset-checkpoint';
export const CLEANER_OFFSET_CHECKPOINT = 'cleaner-offset-checkpoint';

/** Offsets by `topic-partition`. */
export type CheckpointEntries = Map<string, number>;

/**
 * Reads a text checkpoint of offsets. Offsets of 0 are left out, and a missing file has no entries. In a broken file,
 * as in Kafka, offsets that cannot be read count as 0, and the error is logged.
 */
export function readOffsetCheckpoint(fileSystem: FileSystem, path: string, logger: Logger): CheckpointEntries {
  const offsets: CheckpointEntries = new Map();
  if (!fileSystem.exists(path)) return offsets;
  const text = fileSystem.readFile(path).toString();
  const rows = parseCheckpointRows(text, 3);
  let zeroCount = 0;
  for (const [topic, partition, offset] of rows ?? []) {
    const value = Number(offset);
    if (value === 0) zeroCount++;
    else if (Number.isSafeInteger(value) && value > 0) offsets.set(`${topic}-${partition}`, value);
  }
  // Kafka creates the cleaner's file without any content, so only the other files are broken when they are empty.
  const isTorn = text === '' && !path.endsWith(CLEANER_OFFSET_CHECKPOINT);
  if (isTorn || offsets.size + zeroCount !== rows?.length) {
    logger.error(`Error while reading checkpoint file ${path}: it is malformed`);
  }
  return offsets;
}

/** A group of logs in a data directory, whose checkpoint lines are cached and rebuilt together. */
export type LogBlock = Set<PartitionLog>;

/** Returns the offset of a log in one checkpoint file; undefined when it has no line there. */
export type OffsetOf = (log: PartitionLog) => number | undefined;

interface Lines {
  readonly text: string;
  readonly count: number;
}

const NO_LINES: Lines = { text: '', count: 0 };

/**
 * A checkpoint file that is written only when its content has changed. Kafka's format needs the whole file each time, so the
 * lines are kept, and only those of changed blocks are made again.
 *
 * Checkpoints have no checksum. Before one of their numbers can delete records, it is compared with the records, the high watermark or
 * the producer snapshots.
 */
export class OffsetCheckpoint {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #usesFsync: boolean;
  readonly #lines = new Map<LogBlock, Lines>();
  readonly #dirtyBlocks = new Set<LogBlock>();
  #lastLine = '';
  /** True when an offset may differ from that in the file. A missing line, and a missing file, mean offset 0. */
  #isDirty: boolean;
  /** True when the file matches the cached lines. */
  #isWritten = false;

  /** @param usesFsync true makes each write wait for the disk; else a power failure may leave an older file */
  constructor(fileSystem: FileSystem, path: string, usesFsync: boolean) {
    this.#fileSystem = fileSystem;
    this.#path = path;
    this.#usesFsync = usesFsync;
    this.#isDirty = fileSystem.exists(path);
  }

  /** @param needsWrite false for a change that does not justify a write by itself */
  markDirty(block: LogBlock, needsWrite = true): void {
    this.#dirtyBlocks.add(block);
    this.#isDirty ||= needsWrite;
  }

  /** Makes the next write happen even if nothing has changed. */
  invalidate(): void {
    this.#isDirty = true;
    this.#isWritten = false;
  }

  /**
   * @param lastLine a line for a log that is in no block
   * @param usesFsync replaces the constructor's `usesFsync` for this write
   */
  write(offsetOf: OffsetOf, lastLine = '', usesFsync = this.#usesFsync): void {
    if (lastLine !== this.#lastLine) this.invalidate();
    if (!this.#isDirty) return;
    this.#lastLine = lastLine;
    for (const block of this.#dirtyBlocks) this.#rebuildLines(block, offsetOf);
    this.#dirtyBlocks.clear();
    if (!this.#isWritten) {
      const blocks = [...this.#lines.values()];
      const count = blocks.reduce((sum, lines) => sum + lines.count, lastLine === '' ? 0 : 1);
      const text = `0\n${count}\n${blocks.map((lines) => lines.text).join('')}${lastLine}`;
      if (usesFsync) this.#fileSystem.writeFileAtomically(this.#path, text);
      else replaceFile(this.#fileSystem, this.#path, text);
      this.#isWritten = true;
    }
    this.#isDirty = false;
  }

  #rebuildLines(block: LogBlock, offsetOf: OffsetOf): void {
    const lines: string[] = [];
    for (const log of block) {
      log.rearmChangeListener();
      const offset = offsetOf(log);
      if (offset !== undefined) lines.push(`${log.topic} ${log.partition} ${offset}\n`);
    }
    const text = lines.join('');
    if (text !== (this.#lines.get(block) ?? NO_LINES).text) this.#isWritten = false;
    if (block.size === 0) this.#lines.delete(block);
    else this.#lines.set(block, { text, count: lines.length });
  }
}
