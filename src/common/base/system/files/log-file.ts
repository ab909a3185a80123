/** The log files of a process. They are rotated at a size limit, and one older file is kept. */
import { closeSync, fstatSync, openSync, readSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { OWNER_ONLY } from './safe-removal.ts';

export const MAX_LOG_BYTES = 4 * 1024 * 1024;

const rotatedPathOf = (path: string): string => `${path}.older`;
const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

/** The bytes of a file from a position on; none when the file is missing. */
export function readFrom(path: string, position: number): Buffer {
  if (sizeOf(path) <= position) return Buffer.alloc(0);
  const descriptor = openSync(path, 'r');
  try {
    const bytes = Buffer.allocUnsafe(Math.max(0, fstatSync(descriptor).size - position));
    return bytes.subarray(0, readSync(descriptor, bytes, 0, bytes.length, position));
  } finally {
    closeSync(descriptor);
  }
}

/** The position of the part of a log that is still kept. The logs of earlier releases may have any size. */
const retainedStart = (path: string): number => Math.max(0, sizeOf(path) - 2 * MAX_LOG_BYTES);

/**
 * Rotates a full log by copy and truncate. It is not renamed, because a process cannot reopen its stdout. Never throws.
 */
export function rotateLogIfFull(path: string, maxBytes = MAX_LOG_BYTES): void {
  try {
    if (sizeOf(path) <= maxBytes) return;
    try {
      writeFileSync(rotatedPathOf(path), readFrom(path, retainedStart(path)), { mode: OWNER_ONLY });
    } finally {
      truncateSync(path);
    }
  } catch {
    // The copy fails on a full disk. A logging failure must not end the process.
  }
}

/**
 * Opens a log for a new process. It leaves enough space for the startup output, so that the launcher finds all of its
 * lines.
 */
export function openLog(path: string, mode?: number): number {
  rotateLogIfFull(path, 0.75 * MAX_LOG_BYTES);
  return openSync(path, 'a', mode);
}

export function removeLog(path: string): void {
  for (const file of [rotatedPathOf(path), path]) rmSync(file, { force: true });
}

/** Reads a log line by line, from its oldest kept line on. */
export class LogReader {
  readonly #path: string;
  readonly #decoder = new StringDecoder();
  #position: number | undefined;
  #partialLine = '';

  constructor(path: string) {
    this.#path = path;
  }

  /** The whole lines since the last call, at most the last `count` ones. */
  read(count = Number.POSITIVE_INFINITY): string[] {
    const path = this.#path;
    const wasRotated = this.#position === undefined || sizeOf(path) < this.#position;
    const older = wasRotated ? [readFrom(rotatedPathOf(path), this.#position ?? 0)] : [];
    const position = wasRotated ? retainedStart(path) : (this.#position ?? 0);
    const bytes = readFrom(path, position);
    this.#position = position + bytes.length;
    const lines = (this.#partialLine + this.#decoder.write(Buffer.concat([...older, bytes]))).split('\n');
    this.#partialLine = lines.pop() ?? '';
    return count === 0 ? [] : lines.slice(-count);
  }
}
