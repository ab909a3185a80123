import { EMPTY_BUFFER } from '../../common/base/bytes.ts';
import { BACKSLASH, QUOTE, ZERO } from '../../common/base/text/lines/ascii.ts';

const EMPTY_VIEW: DataView = new DataView(new ArrayBuffer(0));
// Up to this size a loop over words is faster than Buffer.copy, which creates a view for each call in Node 20.
const SMALL_COPY_BYTES = 320;
/** Up to this size a loop over bytes is faster than a call of `set`. */
const TINY_BYTES = 12;
const BILLION = 1_000_000_000;
/** Maps a byte to the letter of its JSON escape. */
const JSON_ESCAPES = new Uint8Array(256);
for (const [byte, letter] of ['""', '\\\\', '\nn', '\rr', '\tt'])
  JSON_ESCAPES[byte?.charCodeAt(0) ?? 0] = letter?.charCodeAt(0) ?? 0;

/**
 * Coalesces small writes into large chunks. Each chunk is passed to `sink` once and never changed afterwards, so a
 * stream may keep it.
 */
export class OutputBuffer {
  readonly #sink: (chunk: Buffer) => void;
  readonly #capacity: number;
  readonly #allocate: (sizeBytes: number) => Buffer;
  #bytes = EMPTY_BUFFER;
  #view: DataView = EMPTY_VIEW;
  #end = 0;
  #source = EMPTY_BUFFER;
  #sourceView: DataView = EMPTY_VIEW;

  /** @param capacity the size of a chunk in bytes; a larger write gets a larger chunk */
  constructor(
    sink: (chunk: Buffer) => void,
    capacity = 256 * 1024,
    allocate: (sizeBytes: number) => Buffer = Buffer.allocUnsafeSlow,
  ) {
    this.#allocate = allocate;
    this.#sink = sink;
    this.#capacity = capacity;
  }

  /** Adds `source` from `start` to `end` and one more byte, such as a line and its line end. */
  writeSliceAndByte(source: Buffer, start: number, end: number, byte: number): void {
    this.#reserve(end - start + 1);
    this.#copy(source, start, end);
    this.#bytes[this.#end++] = byte;
  }

  writeSlice(source: Buffer, start: number, end: number): void {
    this.#reserve(end - start);
    this.#copy(source, start, end);
  }

  #copy(source: Buffer, start: number, end: number): void {
    if (end - start > SMALL_COPY_BYTES) {
      source.copy(this.#bytes, this.#end, start, end);
      this.#end += end - start;
      return;
    }
    if (source !== this.#source) {
      this.#source = source;
      this.#sourceView = new DataView(source.buffer, source.byteOffset, source.length);
    }
    const from = this.#sourceView;
    const to = this.#view;
    let read = start;
    let write = this.#end;
    for (; read + 16 <= end; read += 16, write += 16) {
      to.setInt32(write, from.getInt32(read, true), true);
      to.setInt32(write + 4, from.getInt32(read + 4, true), true);
      to.setInt32(write + 8, from.getInt32(read + 8, true), true);
      to.setInt32(write + 12, from.getInt32(read + 12, true), true);
    }
    for (; read + 4 <= end; read += 4, write += 4) to.setInt32(write, from.getInt32(read, true), true);
    for (; read < end; read++, write++) to.setUint8(write, from.getUint8(read));
    this.#end = write;
  }

  write(data: Uint8Array): void {
    const { length } = data;
    this.#reserve(length);
    const bytes = this.#bytes;
    const end = this.#end;
    if (length > TINY_BYTES) bytes.set(data, end);
    else for (let i = 0; i < length; i++) bytes[end + i] = data[i] ?? 0;
    this.#end = end + length;
  }

  writeText(text: string): void {
    this.#reserve(Buffer.byteLength(text));
    this.#end += this.#bytes.write(text, this.#end);
  }

  /** Appends an integer in decimal. */
  writeInteger(value: number): void {
    if (value < 0 || value > Number.MAX_SAFE_INTEGER) this.writeText(String(value));
    else if (value < BILLION) this.#writeDigits(value | 0, 1);
    else {
      const rest = value % BILLION;
      this.#writeDigits(((value - rest) / BILLION) | 0, 1);
      this.#writeDigits(rest | 0, 9);
    }
  }

  /** Adds a number below a billion, with zeros in front up to `minCount` digits. */
  #writeDigits(value: number, minCount: number): void {
    let count = minCount;
    if (count === 1) for (let limit = 10; count < 9 && value >= limit; limit *= 10) count++;
    this.#reserve(count);
    const bytes = this.#bytes;
    const start = this.#end;
    for (let at = start + count - 1, remaining = value; at >= start; at--) {
      const tens = (remaining / 10) | 0;
      bytes[at] = ZERO + remaining - tens * 10;
      remaining = tens;
    }
    this.#end = start + count;
  }

  /** Adds printable ASCII, line ends and tabs as a JSON string. If there is any other byte, it adds nothing and returns false. */
  tryWriteAsciiJson(source: Buffer, start: number, end: number): boolean {
    this.#reserve(2 * (end - start) + 2);
    const bytes = this.#bytes;
    let write = this.#end;
    bytes[write++] = QUOTE;
    for (let read = start; read < end; read++) {
      const byte = source[read] ?? 0;
      if (byte > QUOTE ? byte < 0x7f && byte !== BACKSLASH : byte >= 0x20 && byte !== QUOTE) {
        bytes[write++] = byte;
        continue;
      }
      const letter = JSON_ESCAPES[byte] ?? 0;
      if (letter === 0) return false;
      bytes[write++] = BACKSLASH;
      bytes[write++] = letter;
    }
    bytes[write++] = QUOTE;
    this.#end = write;
    return true;
  }

  get sizeBytes(): number {
    return this.#end;
  }

  /** Removes the collected bytes, and returns them. */
  take(): Buffer {
    const chunk = this.#bytes.subarray(0, this.#end);
    this.#setBuffer(EMPTY_BUFFER);
    this.#end = 0;
    return chunk;
  }

  /** Passes the collected bytes to the sink. */
  flush(): void {
    if (this.#end > 0) this.#sink(this.take());
  }

  #reserve(count: number): void {
    if (this.#bytes.length - this.#end >= count) return;
    this.flush();
    this.#setBuffer(this.#allocate(Math.max(this.#capacity, count)));
  }

  #setBuffer(bytes: Buffer): void {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }
}
