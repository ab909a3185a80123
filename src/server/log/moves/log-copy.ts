import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { FileHandle, FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { LogCore } from '../log-core.ts';
import {
  INCOMPLETE_MARKER,
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  offsetFileName,
  offsetOfFileName,
  PARTITION_METADATA,
} from '../segments/log-files.ts';
import type { LogSegment } from '../segments/log-segment.ts';

const SIDECAR_FILE = /^\d{20}\.(index|timeindex|txnindex|snapshot)$/;

interface SegmentCopy {
  readonly segment: LogSegment;
  sizeBytes: number;
  /** True when copied bytes have changed in the log. */
  isStale: boolean;
}

/**
 * An incremental copy of a live log's files in another directory. It copies bytes, not batches, so the log can switch
 * to the copy and keep its in-memory state: producers, open transactions, cached read positions. The copy is always a
 * gap-free prefix of the log. All methods throw I/O errors.
 */
export class LogCopy {
  readonly directory: string;
  readonly #core: LogCore;
  readonly #fileSystem: FileSystem;
  /** The copies of the log's first segments, in their order. */
  readonly #copies: SegmentCopy[] = [];
  /** The size and mtime of each sidecar file when it was copied, by file name. */
  readonly #fingerprints = new Map<string, string>();
  readonly #unsynced = new Set<string>();
  #unsyncedBytes = 0;
  #isComplete = false;

  constructor(core: LogCore, directory: string) {
    this.directory = directory;
    this.#core = core;
    this.#fileSystem = core.environment.fileSystem;
    this.#fileSystem.makeDirectory(directory);
    const metadata = this.#fileSystem.readFile(`${core.directory}/${PARTITION_METADATA}`);
    this.#fileSystem.writeFileAtomically(`${directory}/${PARTITION_METADATA}`, metadata);
    core.onRewrite = (offset) => {
      const copy = this.#copies.findLast(({ segment }) => segment.baseOffset <= offset);
      if (copy !== undefined && offset < this.#endOf(copy.segment)) copy.isStale = true;
    };
  }

  #endOf(segment: LogSegment): number {
    return segment.nextSegment?.baseOffset ?? Number.POSITIVE_INFINITY;
  }

  get sizeBytes(): number {
    return this.#copies.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** The number of offsets that are not copied yet. Within a segment it is estimated from the bytes. */
  get offsetLag(): number {
    const { logEndOffset, logStartOffset } = this.#core;
    const last = this.#copies.at(-1);
    if (last === undefined) return logEndOffset - logStartOffset;
    const { segment, sizeBytes } = last;
    const endOffset = Math.min(this.#endOf(segment), logEndOffset);
    const remainingFraction = sizeBytes >= segment.sizeBytes ? 0 : 1 - sizeBytes / segment.sizeBytes;
    return logEndOffset - endOffset + Math.ceil(Math.max(0, endOffset - segment.baseOffset) * remainingFraction);
  }

  /** True when the last step has reached the end of the log. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  get unsyncedBytes(): number {
    return this.#unsyncedBytes;
  }

  /** Copies about `maxBytes`. Returns the number of copied bytes. */
  step(maxBytes: number): number {
    const { segments } = this.#core;
    this.#isComplete = false;
    segments.finishRenames();
    this.#removeStale();
    const before = this.#unsyncedBytes;
    const remainingBytes = (): number => maxBytes - (this.#unsyncedBytes - before);
    for (const segment of segments.all.slice(Math.max(0, this.#copies.length - 1))) {
      if (remainingBytes() <= 0 || !this.#copyRecords(segment, remainingBytes())) break;
      if (segment === segments.active) this.#isComplete = true;
      // The offset index comes last: Apache Kafka rebuilds the others only when that one is missing.
      else
        for (const suffix of ['.txnindex', '.timeindex', '.snapshot', '.index'])
          this.#copySidecarFile(offsetFileName(segment.baseOffset, suffix));
    }
    return this.#unsyncedBytes - before;
  }

  // Retention removes segments at the start. Truncation and repair change later ones.
  #removeStale(): void {
    const { all, first } = this.#core.segments;
    const expiredCount = this.#copies.filter(({ segment }) => segment.baseOffset < first.baseOffset).length;
    if (expiredCount > 0) this.#removeFiles((offset) => offset < first.baseOffset);
    this.#copies.splice(0, expiredCount);
    const stale = this.#copies.find(({ segment, isStale }, i) => isStale || segment !== all[i]);
    if (stale === undefined) return;
    this.#removeFiles((offset) => offset >= stale.segment.baseOffset);
    this.#copies.splice(this.#copies.indexOf(stale));
  }

  #removeFiles(shouldRemove: (offset: number) => boolean): void {
    for (const name of this.#fileSystem.list(this.directory)) {
      const offset = offsetOfFileName(name);
      if (offset !== undefined && shouldRemove(offset)) this.#remove(name);
    }
  }

  #remove(name: string): void {
    this.#fileSystem.remove(`${this.directory}/${name}`);
    this.#fingerprints.delete(name);
    this.#unsynced.delete(name);
  }

  // Returns true when the whole segment is copied.
  #copyRecords(segment: LogSegment, maxBytes: number): boolean {
    const last = this.#copies.at(-1);
    const copy = last?.segment === segment ? last : { segment, sizeBytes: 0, isStale: false };
    const bytes = Buffer.allocUnsafe(Math.min(maxBytes, segment.sizeBytes - copy.sizeBytes));
    if (segment.file.handle().read(bytes, 0, bytes.length, copy.sizeBytes) < bytes.length) {
      throw new KafkaError('KAFKA_STORAGE_ERROR', `${segment.path} was truncated by another program`);
    }
    if (bytes.length > 0 || copy !== last)
      this.#write(offsetFileName(segment.baseOffset, LOG_SUFFIX), bytes, copy.sizeBytes);
    if (copy !== last) this.#copies.push(copy);
    copy.sizeBytes += bytes.length;
    return copy.sizeBytes === segment.sizeBytes;
  }

  #copySidecarFile(name: string): void {
    const path = `${this.#core.directory}/${name}`;
    if (!this.#fileSystem.exists(path)) return;
    const fingerprint = `${this.#fileSystem.fileSizeBytes(path)} ${this.#fileSystem.modifiedMs(path)}`;
    if (this.#fingerprints.get(name) === fingerprint) return;
    this.#write(name, this.#fileSystem.readFile(path), 0);
    this.#fingerprints.set(name, fingerprint);
  }

  #write(name: string, bytes: Buffer, position: number): void {
    this.#withFile(name, (file) => {
      file.truncate(position);
      file.write([bytes], position);
    });
    this.#unsynced.add(name);
    this.#unsyncedBytes += bytes.length;
  }

  #withFile(name: string, run: (file: FileHandle) => void): void {
    const file = this.#fileSystem.open(`${this.directory}/${name}`, 'write');
    try {
      run(file);
    } finally {
      file.close();
    }
  }

  /** Syncs one of the copied files without blocking the event loop. No step may run before `done` is called. */
  syncNext(done: (error: Error | undefined) => void): void {
    const [name = PARTITION_METADATA] = this.#unsynced;
    this.#core.environment.filePool.syncInBackground(`${this.directory}/${name}`, (error) => {
      if (error === undefined) this.#unsynced.delete(name);
      if (this.#unsynced.size === 0) this.#unsyncedBytes = 0;
      done(error);
    });
  }

  /**
   * Copies the remaining small files, syncs everything, and closes the log's files. Must be called synchronously after
   * a complete step. Returns false while a file is being synced: it stays open meanwhile, so its directory cannot be
   * renamed.
   */
  finish(): boolean {
    const { segments, directory, isDirty, environment } = this.#core;
    if (environment.filePool.isSyncing(directory) || environment.filePool.isSyncing(this.directory)) return false;
    // This trims the preallocated indexes. The next append extends them again.
    if (isDirty) segments.active.seal();
    const isSidecarFile = (name: string): boolean =>
      SIDECAR_FILE.test(name) || name === LEADER_EPOCH_CHECKPOINT || name === INCOMPLETE_MARKER;
    const names = new Set(this.#fileSystem.list(directory).filter(isSidecarFile).reverse());
    for (const name of [...this.#fingerprints.keys()]) if (!names.has(name)) this.#remove(name);
    for (const name of names) this.#copySidecarFile(name);
    for (const name of this.#unsynced) this.#withFile(name, (file) => file.sync());
    this.#fileSystem.syncDirectory(this.directory);
    environment.filePool.closeAllUnder(directory);
    return true;
  }

  /** Lets the log continue on the copy, whose directory was renamed to `directory`. */
  switchTo(directory: string): void {
    this.#core.onRewrite = undefined;
    this.#core.moveTo(directory);
  }
}
