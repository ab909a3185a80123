import { KafkaError } from '../../../common/base/kafka-error.ts';
import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { LogCleaner } from '../cleaning/log-cleaner.ts';
import type { DataDirectories } from '../directories/data-directories.ts';
import type { DataDirectory } from '../directories/data-directory.ts';
import { removeLater, suffixedLogDirPath } from '../directories/directory-removal.ts';
import { withStorageErrors } from '../log-core.ts';
import type { PartitionLog } from '../partition-log.ts';
import { partitionOfFutureDirectory } from '../segments/log-files.ts';
import type { LogCopy } from './log-copy.ts';

export interface FutureLogsOptions {
  readonly directories: DataDirectories;
  readonly cleaner: LogCleaner;
  /** Called when a log has moved to another data directory. */
  readonly onMoved: (dataDir: DataDirectory, log: PartitionLog) => void;
}

/** The copy of a log in the data directory to which it moves. */
export interface FutureLog {
  readonly target: DataDirectory;
  readonly copy: LogCopy;
}

interface FutureDirectory {
  readonly target: DataDirectory;
  readonly futureDir: string;
}

/** The directories `<topic>-<partition>.<id>-future` of logs that move to another data directory (KIP-113). */
export class FutureLogs {
  readonly #options: FutureLogsOptions;
  readonly #futures = new Map<PartitionLog, FutureLog>();
  /** Future directories left by an interrupted move, by `topic-partition`. */
  readonly #interruptedMoves = new Map<string, FutureDirectory>();

  constructor(options: FutureLogsOptions) {
    this.#options = options;
  }

  /**
   * Handles a future directory found at startup. If its log exists nowhere, the previous process died between the two
   * renames of {@link complete}. Then the directory is renamed to the log's name, which is returned.
   */
  recover(target: DataDirectory, name: string): string | undefined {
    const { online, hasOffline, environment } = this.#options.directories;
    const { fileSystem } = environment;
    const found = partitionOfFutureDirectory(name);
    if (found === undefined) return undefined;
    const logName = nameOfPartition(found);
    const futureDir = `${target.path}/${name}`;
    const hasLog = ({ path, limits }: DataDirectory): boolean =>
      fileSystem.exists(`${path}/${logName}`) && (path === target.path || limits.caseVariantOf(logName) === undefined);
    if (hasOffline || online.some(hasLog)) {
      this.#interruptedMoves.set(logName, { target, futureDir });
      return undefined;
    }
    fileSystem.rename(futureDir, `${target.path}/${logName}`);
    fileSystem.syncDirectory(target.path);
    return logName;
  }

  /** The path of the data directory to which a partition was moving when the last process ended. */
  interruptedTarget(topicPartition: string): string | undefined {
    return this.#interruptedMoves.get(topicPartition)?.target.path;
  }

  get(log: PartitionLog): FutureLog | undefined {
    return this.#futures.get(log);
  }

  /** Starts an empty copy in the data directory at `path`, instead of any other. Throws KAFKA_STORAGE_ERROR. */
  start(log: PartitionLog, path: string): FutureLog {
    const { directories, cleaner } = this.#options;
    this.cancel(log);
    const target = directories.online.find((directory) => directory.path === path);
    if (target === undefined) throw new KafkaError('KAFKA_STORAGE_ERROR', `Log directory ${path} is offline`);
    directories.eligibleFor(log.topic, log.partition, [target]);
    const futureDir = suffixedLogDirPath(directories.environment, path, log, 'future');
    // Registered before it exists, so that it is cleaned up if writing its first file fails.
    this.#interruptedMoves.set(log.topicPartition, { target, futureDir });
    const future = { target, copy: log.copyTo(futureDir) };
    this.#interruptedMoves.delete(log.topicPartition);
    cleaner.abortCleaning(log);
    this.#futures.set(log, future);
    return future;
  }

  /** Removes the copy of a log, if it has one. Throws KAFKA_STORAGE_ERROR. */
  cancel(log: PartitionLog): void {
    const { environment, renames } = this.#options.directories;
    const { fileSystem } = environment;
    const future = this.#futures.get(log);
    const move =
      future === undefined
        ? this.#interruptedMoves.get(log.topicPartition)
        : { ...future, futureDir: future.copy.directory };
    if (move === undefined) return;
    this.unregister(log);
    const { target, futureDir } = move;
    if (target.hasFailed || !fileSystem.exists(futureDir)) return;
    withStorageErrors(`removing ${futureDir}`, () => {
      const deletePath = suffixedLogDirPath(environment, target.path, log, 'delete');
      renames.rename(log.topicPartition, futureDir, deletePath, () => {
        removeLater(environment, deletePath, log.config.fileDeleteDelayMs);
        fileSystem.syncDirectory(target.path);
      });
    });
  }

  /** Stops tracking a future log without deleting its files. */
  unregister(log: PartitionLog): void {
    this.#futures.delete(log);
    this.#interruptedMoves.delete(log.topicPartition);
  }

  /**
   * Replaces a log's directory with its complete copy; false when that is not possible yet. The old directory is
   * renamed first, so a crash never leaves two logs of one partition. Throws I/O errors.
   */
  complete(log: PartitionLog): boolean {
    const { directories, onMoved } = this.#options;
    const { environment } = directories;
    const { fileSystem } = environment;
    const { topicPartition, directory: sourceDir } = log;
    const future = this.#futures.get(log);
    const source = directories.online.find(({ logs }) => logs.has(topicPartition));
    if (future === undefined || source === undefined || source.hasFailed || future.target.hasFailed) return false;
    const { target, copy } = future;
    // A topic whose name differs only in letter case may have come to the target since the move began.
    directories.eligibleFor(log.topic, log.partition, [target]);
    if (directories.renames.isPending(topicPartition) || !copy.finish()) return false;
    const deletePath = suffixedLogDirPath(environment, source.path, log, 'delete');
    const directory = `${target.path}/${topicPartition}`;
    target.add(log);
    try {
      // Recovery needs the log's offsets in the target's checkpoints: without them, deleted records would come back.
      target.checkpointAll();
      fileSystem.syncDirectory(target.path);
      fileSystem.rename(sourceDir, deletePath);
      fileSystem.syncDirectory(source.path);
      fileSystem.rename(copy.directory, directory);
    } catch (error) {
      target.remove(log);
      if (fileSystem.exists(deletePath)) fileSystem.rename(deletePath, sourceDir);
      throw error;
    }
    this.unregister(log);
    source.remove(log);
    onMoved(target, log);
    rareBranch('a log moves to another data directory');
    copy.switchTo(directory);
    fileSystem.syncDirectory(target.path);
    removeLater(environment, deletePath, log.config.fileDeleteDelayMs);
    return true;
  }
}
