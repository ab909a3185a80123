import { isUtf8 } from 'node:buffer';
import { EMPTY_BUFFER } from '../../bytes.ts';
import { CARRIAGE_RETURN, LINE_FEED } from './ascii.ts';

/** Receives each line as a range of a buffer. The buffer is only valid during the call. */
export type LineHandler = (source: Buffer, start: number, end: number) => void;

/** Longer strings are much more costly to allocate. */
const WINDOW_BYTES = 64 * 1024;
const MIB = 1024 * 1024;
/** JavaScript's strings end at 512 MiB. */
const MAX_LINE_BYTES = 500 * MIB;

/** The longest line that a producer reads. A shorter one that is too large for a record is rejected alone, and the next is read. */
export function maxLineBytes(maxRecordBytes: number): number {
  return Math.min(Math.max(32 * MIB, maxRecordBytes), MAX_LINE_BYTES);
}

/** A fatal error in a line of the input. */
export class LineError extends Error {
  readonly lineNumber: number;
  readonly reason: string;

  constructor(lineNumber: number, reason: string) {
    super(`line ${lineNumber}: ${reason}`);
    this.lineNumber = lineNumber;
    this.reason = reason;
  }

  static tooLong(lineNumber: number, maxBytes: number, subject = 'it'): LineError {
    const limit = `${Math.floor(maxBytes / MIB)} MiB`;
    return new LineError(
      lineNumber,
      `${subject} is longer than the limit of ${limit}; a record must fit max.request.size`,
    );
  }
}

/**
 * Splits a byte stream into lines like Java's BufferedReader does for UTF-8. `\n`, `\r\n` and `\r` end a line, the last
 * line needs no terminator, and invalid UTF-8 becomes U+FFFD. Lines are emitted without a copy, unless they span
 * several chunks.
 * A raw scanner keeps every byte: only `\n` ends a line, and invalid UTF-8 is preserved.
 */
export class LineScanner {
  readonly #onLine: LineHandler;
  readonly #isRaw: boolean;
  readonly #maxBytes: number;
  #fragments: Buffer[] = [];
  #fragmentBytes = 0;
  /** The number of lines that were passed on, with the one that is being passed on. */
  lineCount = 0;
  /** True when the last chunk ended with `\r`. A `\n` at the start of the next chunk then belongs to the same line end. */
  #skipLineFeed = false;

  constructor(onLine: LineHandler, isRaw = false, maxBytes = MAX_LINE_BYTES) {
    this.#maxBytes = maxBytes;
    this.#onLine = onLine;
    this.#isRaw = isRaw;
  }

  /**
   * Reads the next bytes. The caller may reuse `chunk` afterwards, because an unfinished line is copied. Throws LineError when that
   * line grows past the limit.
   */
  push(chunk: Buffer): void {
    let start = 0;
    if (this.#skipLineFeed && chunk.length > 0) {
      this.#skipLineFeed = false;
      if (chunk[0] === LINE_FEED) start = 1;
    }
    const hasCarriageReturn = !this.#isRaw && chunk.includes(CARRIAGE_RETURN, start);
    if (this.#fragments.length > 0) start = this.#finishFragments(chunk, start, hasCarriageReturn);
    if (start < 0) return;
    const end = hasCarriageReturn ? this.#scanWithCarriageReturns(chunk, start) : this.#scan(chunk, start);
    if (end < chunk.length) this.#bufferFragment(chunk.subarray(end));
  }

  #bufferFragment(fragment: Buffer): void {
    this.#fragmentBytes += fragment.length;
    if (this.#fragmentBytes > this.#maxBytes) throw LineError.tooLong(this.lineCount + 1, this.#maxBytes);
    this.#fragments.push(Buffer.from(fragment));
  }

  /** Ends the stream and passes on a last line without an end. */
  end(): void {
    if (this.#fragments.length > 0) this.#emitFragments();
  }

  // Completes the line that earlier chunks began; returns -1 when this chunk does not end it either.
  #finishFragments(chunk: Buffer, from: number, hasCarriageReturn: boolean): number {
    const lineFeed = chunk.indexOf(LINE_FEED, from);
    const carriageReturn = hasCarriageReturn ? chunk.indexOf(CARRIAGE_RETURN, from) : -1;
    const isCarriageReturn = carriageReturn >= 0 && (lineFeed < 0 || carriageReturn < lineFeed);
    const end = isCarriageReturn ? carriageReturn : lineFeed;
    if (end < 0) {
      if (from < chunk.length) this.#bufferFragment(chunk.subarray(from));
      return -1;
    }
    this.#fragments.push(chunk.subarray(from, end));
    this.#emitFragments();
    return isCarriageReturn ? this.#afterCarriageReturn(chunk, end) : end + 1;
  }

  #emitFragments(): void {
    const bytes = this.#fragments.length === 1 ? (this.#fragments[0] ?? EMPTY_BUFFER) : Buffer.concat(this.#fragments);
    const line = this.#isRaw ? bytes : validUtf8(bytes);
    this.#fragments = [];
    this.#fragmentBytes = 0;
    this.lineCount++;
    this.#onLine(line, 0, line.length);
  }

  // The usual case, without carriage returns. Searching the bytes as a string is faster than a Buffer call per line.
  #scan(chunk: Buffer, start: number): number {
    const end = chunk.lastIndexOf(LINE_FEED) + 1;
    if (end <= start) return start;
    let region = chunk;
    let at = start;
    let stop = end;
    if (!this.#isRaw && !isUtf8(chunk.subarray(start, end))) {
      region = validUtf8(chunk.subarray(start, end));
      at = 0;
      stop = region.length;
    }
    const onLine = this.#onLine;
    for (let base = at; base < stop; base += WINDOW_BYTES) {
      const text = region.toString('latin1', base, Math.min(stop, base + WINDOW_BYTES));
      for (let found = text.indexOf('\n'); found >= 0; found = text.indexOf('\n', found + 1)) {
        this.lineCount++;
        onLine(region, at, base + found);
        at = base + found + 1;
      }
    }
    return end;
  }

  #scanWithCarriageReturns(chunk: Buffer, from: number): number {
    let start = from;
    for (let at = from; at < chunk.length; at++) {
      const byte = chunk[at];
      if (byte !== LINE_FEED && byte !== CARRIAGE_RETURN) continue;
      const line = validUtf8(chunk.subarray(start, at));
      this.lineCount++;
      this.#onLine(line, 0, line.length);
      start = byte === LINE_FEED ? at + 1 : this.#afterCarriageReturn(chunk, at);
      at = start - 1;
    }
    return start;
  }

  #afterCarriageReturn(chunk: Buffer, at: number): number {
    if (at + 1 < chunk.length) return chunk[at + 1] === LINE_FEED ? at + 2 : at + 1;
    this.#skipLineFeed = true;
    return at + 1;
  }
}

function validUtf8(bytes: Buffer): Buffer {
  return isUtf8(bytes) ? bytes : Buffer.from(bytes.toString('utf8'));
}
