import { join } from 'node:path';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { LogEnvironment } from '../../log/partition-log-types.ts';
import type { OffsetAndEpoch, SnapshotContent } from '../raft-types.ts';
import { compareOffsetAndEpoch, parseSnapshot, parseSnapshotFileName, snapshotFileName } from './snapshot-format.ts';

const FILE_MODE = 0o400;

/** The snapshot files in the directory of the metadata log. */
export class SnapshotFiles {
  readonly #environment: LogEnvironment;
  readonly #directory: string;
  /** The ids of the valid snapshots, in the order of Kafka's OffsetAndEpoch. */
  #ids: OffsetAndEpoch[] = [];
  readonly #corruptIds: OffsetAndEpoch[] = [];

  constructor(environment: LogEnvironment, directory: string) {
    this.#environment = environment;
    this.#directory = directory;
  }

  get ids(): readonly OffsetAndEpoch[] {
    return this.#ids;
  }

  get latest(): OffsetAndEpoch | undefined {
    return this.#ids.at(-1);
  }

  get earliest(): OffsetAndEpoch | undefined {
    return this.#ids[0];
  }

  #path(id: OffsetAndEpoch): string {
    return join(this.#directory, snapshotFileName(id));
  }

  /**
   * Scans the directory for snapshots. Removes partial files and those that end before `logStartOffset`. Returns an
   * error message when the latest snapshot is corrupt. An older snapshot or the log then replaces it.
   */
  recover(logStartOffset: number): string | undefined {
    const { fileSystem, logger } = this.#environment;
    for (const name of fileSystem.list(this.#directory)) {
      const parsed = parseSnapshotFileName(name);
      if (parsed === undefined) continue;
      if (parsed.isComplete && parsed.id.offset >= logStartOffset) this.#ids.push(parsed.id);
      else {
        logger.info(`snapshot file ${name} is not needed and is deleted`);
        fileSystem.remove(join(this.#directory, name));
      }
    }
    this.#ids.sort(compareOffsetAndEpoch);
    let problem: string | undefined;
    for (let { latest } = this; latest !== undefined; latest = this.latest) {
      try {
        parseSnapshot(latest, fileSystem.readFile(this.#path(latest)));
        break;
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        problem ??= `${this.#directory}: ${error.message}`;
        logger.error(`${this.#directory}: a metadata snapshot cannot be used`, error);
        this.#ids.pop();
        this.#corruptIds.push(latest);
      }
    }
    return problem;
  }

  /** Removes the corrupt snapshots that {@link recover} found. */
  removeCorrupt(): void {
    for (const id of this.#corruptIds.splice(0)) this.#environment.fileSystem.remove(this.#path(id));
  }

  has(id: OffsetAndEpoch): boolean {
    return this.#ids.some((snapshotId) => compareOffsetAndEpoch(snapshotId, id) === 0);
  }

  sizeBytes(id: OffsetAndEpoch): number {
    return this.#environment.fileSystem.fileSizeBytes(this.#path(id));
  }

  /** Reads up to `maxBytes` of a snapshot file from `position` on. */
  readChunk(id: OffsetAndEpoch, position: number, maxBytes: number): Buffer {
    const file = this.#environment.fileSystem.open(this.#path(id), 'read');
    try {
      const length = Math.max(0, Math.min(maxBytes, file.sizeBytes() - position));
      const chunk = Buffer.allocUnsafe(length);
      return chunk.subarray(0, file.read(chunk, 0, length, position));
    } finally {
      file.close();
    }
  }

  /** Throws CORRUPT_MESSAGE when the file is corrupt. */
  load(id: OffsetAndEpoch): { bytes: Buffer; content: SnapshotContent } {
    const bytes = this.#environment.fileSystem.readFile(this.#path(id));
    return { bytes, content: parseSnapshot(id, bytes) };
  }

  /** Stores a complete snapshot. The file appears only after it is synced. */
  store(id: OffsetAndEpoch, bytes: Buffer): void {
    this.#environment.fileSystem.writeFileAtomically(this.#path(id), bytes, FILE_MODE);
    if (this.has(id)) return;
    this.#ids.push(id);
    this.#ids.sort(compareOffsetAndEpoch);
  }

  removeBefore(id: OffsetAndEpoch): void {
    const removed = this.#ids.filter((snapshotId) => compareOffsetAndEpoch(snapshotId, id) < 0);
    this.#ids = this.#ids.filter((snapshotId) => compareOffsetAndEpoch(snapshotId, id) >= 0);
    for (const snapshotId of removed) {
      this.#environment.logger.info(`snapshot ${snapshotFileName(snapshotId)} is old and is deleted`);
      this.#environment.fileSystem.remove(this.#path(snapshotId));
    }
  }
}
