import { KafkaError } from '../../../common/base/kafka-error.ts';
import { DirectoryLimits } from '../../../common/base/system/files/directory-limits.ts';
import { type SystemError, systemErrorOf } from '../../../common/base/system/files/disk-error.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { LogManagerOptions } from '../log-manager-options.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import { FilePool } from '../segments/file-pool.ts';
import { DataDirectory } from './data-directory.ts';
import { DirectoryRenames } from './directory-renames.ts';
import { isDiskFailure, watchedFileSystem } from './disk-watch.ts';
import { directoryProblem, newDirectoryProblem } from './partition-directories.ts';

type DirectoriesOptions = Pick<LogManagerOptions, 'environment' | 'offlineDirectories' | 'isFirstForMetadataOnly'>;

/** The minimum time between two write probes of a data directory. */
const PROBE_INTERVAL_MS = 5000;

/**
 * The data directories of a broker (`log.dirs`), and which of them work. A directory whose disk fails is offline until the
 * broker restarts, as in Kafka (KIP-112).
 *
 * Partitions that may be in an offline directory are not created again, because their empty log could become the leader. A broker that
 * starts without a directory does not claim a clean shutdown, or it would stay an eligible leader replica for records that it may have
 * lost.
 */
export class DataDirectories {
  /** The environment for all logs. This class gets every error of its file system. */
  readonly environment: LogEnvironment;
  readonly renames: DirectoryRenames;
  /** The unmonitored file system, for probes that are expected to fail. */
  readonly #disk: FileSystem;
  readonly #onFailed: (directory: DataDirectory, error: Error) => void;
  readonly #online: DataDirectory[] = [];
  readonly #offline: Set<string>;
  readonly #recentlyProbed = new Set<DataDirectory>();
  readonly #isFirstForMetadataOnly: boolean;
  #metadataLogDir: DataDirectory | undefined;
  #ids: ReadonlyMap<string, Uuid> | undefined;

  /** @param onFailed called asynchronously when a disk has failed; it must call {@link takeOffline} */
  constructor(
    { environment, offlineDirectories = [], isFirstForMetadataOnly = false }: DirectoriesOptions,
    onFailed: (directory: DataDirectory, error: Error) => void,
  ) {
    const fileSystem = watchedFileSystem(environment.fileSystem, (...args) => this.#onDiskError(...args));
    const filePool = new FilePool(fileSystem, environment.filePool);
    const onBrokenInvariant = (path: string, error: Error): void => this.#fail(this.#directoryOf(path), error);
    this.environment = { ...environment, fileSystem, filePool, onBrokenInvariant };
    this.renames = new DirectoryRenames(this.environment);
    this.#disk = environment.fileSystem;
    this.#offline = new Set(offlineDirectories);
    this.#isFirstForMetadataOnly = isFirstForMetadataOnly;
    this.#onFailed = onFailed;
  }

  get online(): readonly DataDirectory[] {
    return this.#online;
  }

  /** The working directories of `log.dirs`. */
  get liveLogDirs(): readonly DataDirectory[] {
    return this.#online.slice(this.#isFirstForMetadataOnly ? 1 : 0);
  }

  get hasOffline(): boolean {
    return this.#offline.size > 0;
  }

  /** The ids of the working directories by path, from meta.properties. */
  get ids(): ReadonlyMap<string, Uuid> {
    // Cached, because every change of a partition's metadata needs it.
    this.#ids ??= new Map(this.liveLogDirs.map((directory) => [directory.path, directory.directoryId]));
    return this.#ids;
  }

  /** The directory that also has the metadata log. The broker cannot run without it. */
  get metadataLogDir(): DataDirectory | undefined {
    return this.#metadataLogDir;
  }

  /** True while a sync (which keeps files open) or a directory rename is pending. */
  get isBusy(): boolean {
    return this.#online.some(
      ({ path }) => this.environment.filePool.isSyncing(path) || this.renames.hasPendingIn(path),
    );
  }

  /** The path of a directory on a case-insensitive file system, if any. */
  caseInsensitivePath(): string | undefined {
    return this.liveLogDirs.find(({ limits }) => limits.ignoresCase)?.path;
  }

  /** The reason why one of the directories cannot have a partition's directory; undefined when all can. */
  directoryProblem(topic: string, partition: number): string | undefined {
    return this.liveLogDirs.map(({ limits }) => directoryProblem(limits, topic, partition)).find(Boolean);
  }

  /** The candidates in which a partition can get a directory of its own. Throws KAFKA_STORAGE_ERROR when there is none. */
  eligibleFor(topic: string, partition: number, candidates: readonly DataDirectory[]): DataDirectory[] {
    const problems = candidates.map(({ limits }) => newDirectoryProblem(limits, topic, partition));
    const eligible = candidates.filter((_, i) => problems[i] === undefined);
    if (eligible.length > 0) return eligible;
    throw new KafkaError('KAFKA_STORAGE_ERROR', `${topic}-${partition} cannot be stored: ${problems[0]}`);
  }

  /** Locks and reads a data directory. Throws KAFKA_STORAGE_ERROR when it is in use, and any error of the first directory. */
  open(path: string): void {
    if (this.#offline.has(path)) return;
    try {
      const directory = new DataDirectory(this.environment, new DirectoryLimits(this.#disk, path, 'meta.properties'));
      this.#metadataLogDir ??= directory;
      this.#online.push(directory);
      this.#ids = undefined;
    } catch (error) {
      if (this.#metadataLogDir === undefined || systemErrorOf(error) === undefined) throw error;
      this.#offline.add(path);
      this.#logFailure(path, error);
    }
  }

  /** Stops all reading and writing in a data directory. Must not be called for the first one. */
  takeOffline(directory: DataDirectory, error: unknown): void {
    directory.hasFailed = true;
    this.#online.splice(this.#online.indexOf(directory), 1);
    this.#ids = undefined;
    this.#offline.add(directory.path);
    this.#logFailure(directory.path, error);
  }

  #logFailure(path: string, error: unknown): void {
    this.environment.logger.error(`${path} has failed; its partitions are offline until the next start`, error);
  }

  #onDiskError(path: string, error: SystemError, isFatal: boolean): void {
    const { clock } = this.environment;
    const directory = this.#directoryOf(path);
    if (directory === undefined || directory.hasFailed) return;
    if (isFatal) this.#fail(directory, error);
    else if (!this.#recentlyProbed.has(directory)) {
      this.#recentlyProbed.add(directory);
      clock.schedule(PROBE_INTERVAL_MS, () => this.#recentlyProbed.delete(directory), true);
      clock.schedule(0, () => this.#probeDisk(directory, path, error));
    }
  }

  #fail(directory: DataDirectory | undefined, error: Error): void {
    if (directory === undefined || directory.hasFailed) return;
    directory.hasFailed = true;
    this.environment.clock.schedule(0, () => this.#onFailed(directory, error));
  }

  #directoryOf(path: string): DataDirectory | undefined {
    const parents = this.#online.filter((directory) => `${path}/`.startsWith(`${directory.path}/`));
    return parents.sort((a, b) => b.path.length - a.path.length)[0];
  }

  // The error may concern only one file, so the disk is tested.
  #probeDisk(directory: DataDirectory, path: string, originalError: SystemError): void {
    if (directory.hasFailed || !this.#online.includes(directory)) return;
    try {
      directory.probeWrite();
    } catch (thrown) {
      const error = systemErrorOf(thrown);
      // The probe's own write has already reported a fatal error.
      if (error === undefined || directory.hasFailed) return;
      if (isDiskFailure(error)) {
        directory.hasFailed = true;
        this.#onFailed(directory, error);
        return;
      }
    }
    // A log was still in use when its directory was renamed for deletion.
    const [logDirName = '', file] = path.slice(directory.path.length + 1).split('/');
    if (originalError.code === 'ENOENT' && file !== undefined && !directory.logs.has(logDirName)) return;
    this.environment.logger.error(`${path} cannot be used, though the disk of ${directory.path} works`, originalError);
  }
}
