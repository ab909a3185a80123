import { closeSync, existsSync, openSync, readSync, writeSync } from 'node:fs';
import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { parseObject } from '../../../common/base/json-object.ts';
import { OWNER_ONLY } from '../../../common/base/system/files/safe-removal.ts';

const CHUNK_BYTES = 64 * 1024;
const NEWLINE = 10;

/** An append-only list of entries. All processes that share it read the same entries in the same order. */
export interface Journal<Entry> {
  append(entry: Entry): void;
  /** Passes on the entries that were appended since the last call. */
  readNew(apply: (entry: Entry) => void): void;
  close(): void;
}

/** The journal of a standalone broker. */
export function inMemoryJournal<Entry>(): Journal<Entry> {
  const unread: Entry[] = [];
  return {
    append: (entry) => void unread.push(entry),
    readNew(apply) {
      for (const entry of unread.splice(0)) apply(entry);
    },
    close() {},
  };
}

/**
 * A file with one JSON line per entry. Writes in append mode are atomic, so processes agree on an order without a lock,
 * and a killed or frozen process blocks no other.
 */
export class SharedJournal<Entry> implements Journal<Entry> {
  readonly #path: string;
  #descriptor: number | undefined;
  #chunk = EMPTY_BUFFER;
  #position = 0;
  /** The start of a line whose end is not read yet. */
  #partialLine = EMPTY_BUFFER;

  constructor(path: string) {
    this.#path = path;
  }

  #open(): number {
    if (this.#descriptor === undefined) {
      this.#descriptor = openSync(this.#path, 'a+', OWNER_ONLY);
      this.#chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    }
    return this.#descriptor;
  }

  // The leading newline terminates a line that a full disk has truncated.
  append(entry: Entry): void {
    writeSync(this.#open(), `\n${JSON.stringify(entry)}\n`);
  }

  readNew(apply: (entry: Entry) => void): void {
    if (this.#descriptor === undefined && !existsSync(this.#path)) return;
    const descriptor = this.#open();
    for (let count = CHUNK_BYTES; count === CHUNK_BYTES;) {
      count = readSync(descriptor, this.#chunk, 0, CHUNK_BYTES, this.#position);
      if (count === 0) return;
      this.#position += count;
      const bytes = Buffer.concat([this.#partialLine, this.#chunk.subarray(0, count)]);
      const end = bytes.lastIndexOf(NEWLINE) + 1;
      this.#partialLine = bytes.subarray(end);
      for (const line of bytes.toString('utf8', 0, end).split('\n')) {
        const entry = line === '' ? undefined : parseObject(line);
        if (entry !== undefined) apply(entry as Entry);
      }
    }
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }
}
