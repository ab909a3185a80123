import type { Logger } from '../../../common/base/logger.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { PartitionLog } from '../partition-log.ts';
import type { FilePool } from '../segments/file-pool.ts';
import { DurableFile } from './durable-file.ts';
import type { SyncCallback } from './sync-steps.ts';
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
  readonly file: DurableFile;
  readonly #usesFsync: boolean;
  readonly #lines = new Map<LogBlock, Lines>();
  readonly #dirtyBlocks = new Set<LogBlock>();
  #lastLine = '';
  /** True when an offset may differ from that in the file. A missing line, and a missing file, mean offset 0. */
  #isDirty: boolean;
  /** True when the file matches the cached lines. */
  #isWritten = false;
  /** The number of writes that have begun. */
  #writeCount = 0;

  /** @param usesFsync true makes each write wait for the disk; else a power failure may leave an older file */
  constructor(pool: FilePool, path: string, usesFsync: boolean) {
    const { fileSystem } = pool;
    this.#fileSystem = fileSystem;
    this.file = new DurableFile(pool, path);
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
    const text = this.#unwrittenText(offsetOf, lastLine);
    if (text === undefined) return;
    this.#writeCount++;
    if (usesFsync) this.file.write(text);
    else replaceFile(this.#fileSystem, this.file.path, text);
    this.#isWritten = true;
    this.#isDirty = false;
  }

  /** Writes and syncs the file without blocking the event loop. */
  writeInBackground(offsetOf: OffsetOf, done: SyncCallback, lastLine = ''): void {
    const text = this.#unwrittenText(offsetOf, lastLine);
    if (text === undefined) {
      done(undefined);
      return;
    }
    const writeCount = ++this.#writeCount;
    this.file.writeInBackground(text, (error) => {
      if (error === undefined && this.#writeCount === writeCount) this.#isWritten = true;
      done(error);
    });
  }

  /** The current content; undefined when the file has it already. */
  #unwrittenText(offsetOf: OffsetOf, lastLine: string): string | undefined {
    if (lastLine !== this.#lastLine) this.invalidate();
    if (!this.#isDirty) return undefined;
    this.#lastLine = lastLine;
    for (const block of this.#dirtyBlocks) this.#rebuildLines(block, offsetOf);
    this.#dirtyBlocks.clear();
    this.#isDirty = !this.#isWritten;
    if (this.#isWritten) return undefined;
    const blocks = [...this.#lines.values()];
    const count = blocks.reduce((sum, lines) => sum + lines.count, lastLine === '' ? 0 : 1);
    return `0\n${count}\n${blocks.map((lines) => lines.text).join('')}${lastLine}`;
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
