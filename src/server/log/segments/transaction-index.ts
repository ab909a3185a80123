import { readInt64, writeInt64 } from '../../../common/records/record-batch.ts';
import type { FilePool } from './file-pool.ts';
import { PooledFile } from './file-pool.ts';

const ENTRY_BYTES = 34;
const VERSION = 0;

/** An aborted transaction whose marker is in this segment. */
export interface AbortedTransactionEntry {
  readonly producerId: number;
  readonly firstOffset: number;
  /** The offset of the ABORT marker. */
  readonly lastOffset: number;
  readonly lastStableOffset: number;
}

/** The `.txnindex` file: the aborted transactions of a segment. The file is created with the first one. */
export class TransactionIndex {
  file: PooledFile;
  /** True when the file already existed, so this process did not write its entries. */
  readonly isPreexisting: boolean;
  readonly #pool: FilePool;
  #entries: AbortedTransactionEntry[] | undefined;
  #unwrittenCount = 0;

  constructor(pool: FilePool, path: string, exists: boolean) {
    this.file = new PooledFile(pool, path);
    this.#pool = pool;
    this.isPreexisting = exists;
    this.#entries = exists ? undefined : [];
  }

  get entries(): readonly AbortedTransactionEntry[] {
    this.#entries ??= this.#read();
    return this.#entries;
  }

  get isEmpty(): boolean {
    return this.entries.length === 0;
  }

  /** True when the file passes the sanity checks: complete entries, known version, in log order. */
  get isWellFormed(): boolean {
    const bytes = this.#pool.fileSystem.readFile(this.file.path);
    if (bytes.length === 0 || bytes.length % ENTRY_BYTES !== 0) return false;
    for (let at = 0; at < bytes.length; at += ENTRY_BYTES) {
      if (bytes.readInt16BE(at) !== VERSION) return false;
      // The value is negative or not a safe integer.
      for (let field = at + 2; field < at + ENTRY_BYTES; field += 8)
        if (bytes.readUInt32BE(field) >= 0x20_0000) return false;
    }
    return this.entries.every((entry, i) => entry.lastOffset > (this.entries[i - 1]?.lastOffset ?? -1));
  }

  #read(): AbortedTransactionEntry[] {
    const handle = this.file.handle();
    const count = Math.floor(handle.sizeBytes() / ENTRY_BYTES);
    const bytes = Buffer.alloc(count * ENTRY_BYTES);
    handle.read(bytes, 0, bytes.length, 0);
    return Array.from({ length: count }, (_, i) => {
      const at = i * ENTRY_BYTES + 2;
      return {
        producerId: readInt64(bytes, at),
        firstOffset: readInt64(bytes, at + 8),
        lastOffset: readInt64(bytes, at + 16),
        lastStableOffset: readInt64(bytes, at + 24),
      };
    });
  }

  /** The entries of a preexisting file; none when it is not well-formed. */
  get preexistingEntries(): readonly AbortedTransactionEntry[] {
    return this.isPreexisting && this.#pool.fileSystem.exists(this.file.path) && this.isWellFormed ? this.entries : [];
  }

  /** The position of the first entry whose marker is at or above `offset`. */
  positionOf(offset: number): number {
    const { entries } = this;
    let low = 0;
    for (let high = entries.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((entries[middle]?.lastOffset ?? offset) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Adds a transaction whose marker is in the log. Readers get it even when the disk is full. */
  append(entry: AbortedTransactionEntry): void {
    this.#entries ??= this.#read();
    this.#entries.push(entry);
    this.#unwrittenCount++;
    try {
      this.write();
    } catch {
      // The segment cannot be sealed before the entry is written. Until then, a recovery rebuilds the file.
    }
  }

  /** Writes the entries that are not in the file yet. */
  write(): void {
    if (this.#unwrittenCount === 0) return;
    const writtenCount = this.entries.length - this.#unwrittenCount;
    const bytes = Buffer.alloc(this.#unwrittenCount * ENTRY_BYTES);
    for (const [i, entry] of this.entries.slice(writtenCount).entries()) {
      const at = i * ENTRY_BYTES + 2;
      writeInt64(bytes, entry.producerId, at);
      writeInt64(bytes, entry.firstOffset, at + 8);
      writeInt64(bytes, entry.lastOffset, at + 16);
      writeInt64(bytes, entry.lastStableOffset, at + 24);
    }
    this.file.handle().write([bytes], writtenCount * ENTRY_BYTES);
    this.#unwrittenCount = 0;
  }

  replace(entries: readonly AbortedTransactionEntry[]): void {
    if (entries.length === 0) {
      if (!this.isEmpty) this.reset();
      return;
    }
    this.#entries = [...entries];
    this.#unwrittenCount = entries.length;
    this.write();
    this.file.handle().truncate(entries.length * ENTRY_BYTES);
  }

  /** Removes the transactions whose marker is at or above `offset`. */
  truncateTo(offset: number): void {
    const retained = this.entries.filter((entry) => entry.lastOffset < offset);
    if (retained.length === this.entries.length) return;
    if (retained.length === 0) {
      this.reset();
      return;
    }
    this.file.handle().truncate(retained.length * ENTRY_BYTES);
    this.#unwrittenCount = Math.min(this.#unwrittenCount, retained.length);
    this.#entries = retained;
  }

  /** Removes the file, because an empty one would mean that its entries are lost. */
  reset(): void {
    this.file.close();
    this.#pool.fileSystem.remove(this.file.path);
    // A running sync keeps the removed file open. New entries must not go there.
    this.file = new PooledFile(this.#pool, this.file.path);
    this.#entries = [];
    this.#unwrittenCount = 0;
  }
}
