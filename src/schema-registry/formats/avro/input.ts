import { decodeUtf8Strict } from '../mismatch.ts';

/** Reads bytes in Avro's binary form. Its methods throw Error for a malformed payload. */
export class ByteInput {
  readonly #payload: Buffer;
  #position = 0;

  constructor(payload: Buffer) {
    this.#payload = payload;
  }

  get remaining(): number {
    return this.#payload.length - this.#position;
  }

  /** Arrays and maps have blocks of items; the last one is empty. A negative count is followed by the size of the block. */
  blocks(readItem: (index: number) => void): void {
    let index = 0;
    for (let count = this.long(); count !== 0n; count = this.long()) {
      if (count < 0n) this.long();
      for (let remaining = count < 0n ? -count : count; remaining > 0n; remaining--) readItem(index++);
    }
  }

  readIndexed<T>(choices: readonly T[], name: string, index = this.int()): T {
    const choice = choices[index];
    if (choice === undefined)
      throw new Error(`The payload has index ${index}, but there are ${choices.length} ${name}`);
    return choice;
  }

  string(): string {
    return decodeUtf8Strict(this.take(this.length()));
  }

  length(): number {
    const length = this.long();
    if (length < 0n || length > this.#payload.length)
      throw new Error(`The payload has a value with the length ${length}`);
    return Number(length);
  }

  int(): number {
    const value = this.long();
    if (value !== BigInt.asIntN(32, value)) throw new Error(`The payload has ${value} where the schema has an int`);
    return Number(value);
  }

  /** A zigzag varint. */
  long(): bigint {
    let low = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.byte();
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt((low >>> 1) ^ -(low & 1));
    }
    let value = BigInt(low);
    for (let shift = 28n; shift < 70n; shift += 7n) {
      const byte = this.byte();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n));
    }
    throw new Error('The payload has a number with more than 10 bytes');
  }

  byte(): number {
    const byte = this.#payload[this.#position];
    if (byte === undefined) throw this.#truncatedError(this.#position + 1);
    this.#position++;
    return byte;
  }

  take(size: number): Buffer {
    const end = this.#position + size;
    if (end > this.#payload.length) throw this.#truncatedError(end);
    const bytes = this.#payload.subarray(this.#position, end);
    this.#position = end;
    return bytes;
  }

  #truncatedError(end: number): Error {
    return new Error(`The payload ends early: it has ${this.#payload.length} bytes, ${end} are needed`);
  }
}
