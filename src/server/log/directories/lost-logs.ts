import { attempt } from '../../../common/base/errors.ts';
import type { PartitionLog } from '../partition-log.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import { readOffsetCheckpoint } from './checkpoint-files.ts';
import type { DataDirectory } from './data-directory.ts';

/** Uses Kafka's offset checkpoint format, and exists only while it has entries. Apache Kafka ignores it. */
const LOST_OFFSET_CHECKPOINT = 'lost-offset-checkpoint';

/**
 * Tracks logs that end below their checkpointed offsets at startup: a directory or its segments were removed, or the
 * disk lost them. The next checkpoint overwrites those offsets, so a separate file persists the loss until the replica
 * has caught up.
 */
export class LostLogs {
  readonly #environment: LogEnvironment;
  readonly #path: string;
  /** The offsets at which the logs ended before, by `topic-partition`. */
  readonly #endOffsets = new Map<string, number>();
  /** Error messages that are deferred until the metadata is loaded, because the topic may have been deleted. */
  readonly #pendingMessages = new Map<string, string>();
  #isDirty = false;

  /** @param path the data directory for the file */
  constructor(environment: LogEnvironment, path: string) {
    this.#environment = environment;
    this.#path = `${path}/${LOST_OFFSET_CHECKPOINT}`;
  }

  /** Compares the logs that were just opened with the checkpoints. A log may be in another directory than before. */
  detect(directories: readonly DataDirectory[], logOf: (name: string) => PartitionLog | undefined): void {
    const { fileSystem, logger } = this.#environment;
    for (const [name, endOffset] of readOffsetCheckpoint(fileSystem, this.#path, logger)) {
      this.#recordLoss(name, endOffset, `${name} has not caught up since it was found without all`);
    }
    for (const directory of directories) {
      const { highWatermarks, recoveryPoints } = directory.initialOffsets;
      for (const name of new Set([...highWatermarks.keys(), ...recoveryPoints.keys()])) {
        const log = logOf(name);
        const endOffset = directory.checkpointedEndOffset(name, log);
        if (endOffset <= Math.max(log?.logEndOffset ?? 0, this.#endOffsets.get(name) ?? 0)) continue;
        const state = log === undefined ? 'is missing' : `ends before offset ${log.logEndOffset}`;
        this.#recordLoss(name, endOffset, `${log?.directory ?? `${directory.path}/${name}`} ${state}, though it had`);
        this.#isDirty = true;
      }
    }
  }

  /** Records a loss that a running broker has found. Returns false when the file cannot be written yet. */
  add({ topicPartition, highWatermark }: PartitionLog): boolean {
    this.#endOffsets.set(topicPartition, Math.max(highWatermark, this.#endOffsets.get(topicPartition) ?? 0));
    this.#isDirty = true;
    attempt(() => this.write());
    return !this.#isDirty;
  }

  #recordLoss(name: string, endOffset: number, subject: string): void {
    this.#endOffsets.set(name, endOffset);
    const effect = 'only another replica can bring them back';
    this.#pendingMessages.set(name, `${subject} records up to offset ${endOffset - 1}: ${effect}`);
  }

  get names(): string[] {
    return [...this.#endOffsets.keys()];
  }

  /** The offset at which a log ended before its loss; undefined when it has lost nothing. */
  endOffsetOf(name: string): number | undefined {
    return this.#endOffsets.get(name);
  }

  /** Logs the loss of a log, once. */
  logLoss(name: string): void {
    const line = this.#pendingMessages.get(name);
    if (line === undefined) return;
    this.#pendingMessages.delete(name);
    this.#environment.logger.error(line);
  }

  /** Returns false when the log has lost nothing. */
  remove(name: string): boolean {
    this.#pendingMessages.delete(name);
    if (!this.#endOffsets.delete(name)) return false;
    this.#isDirty = true;
    return true;
  }

  /** Writes the file if it has changed. Throws the errors of the disk. */
  write(): void {
    if (!this.#isDirty) return;
    const { fileSystem } = this.#environment;
    const lines = [...this.#endOffsets].map(([name, offset]) => `${name.replace(/-(\d+)$/, ' $1')} ${offset}\n`);
    if (lines.length === 0) fileSystem.remove(this.#path);
    else fileSystem.writeFileAtomically(this.#path, `0\n${lines.length}\n${lines.join('')}`);
    this.#isDirty = false;
  }
}
