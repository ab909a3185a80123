const INITIAL_CAPACITY = 256;

/** Collects bytes in Avro's binary form. */
export class ByteOutput {
  #bytes = Buffer.alloc(INITIAL_CAPACITY);
  /** The number of bytes written. Lowering it discards the last ones. */
  length = 0;

  /** Reserves `count` bytes and returns their position. */
  #reserve(count: number): number {
    const start = this.length;
    this.length += count;
    if (this.length > this.#bytes.length) {
      const larger = Buffer.alloc(2 * this.length);
      this.#bytes.copy(larger, 0, 0, start);
      this.#bytes = larger;
    }
    return start;
  }

  byte(value: number): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
  }

  /** An `int` or `long`, as a zigzag varint. */
  long(value: bigint): void {
    let rest = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
    while (rest >= 0x80n) {
      this.byte(Number(rest & 0x7fn) | 0x80);
      rest >>= 7n;
    }
    this.byte(Number(rest));
  }

  float(value: number): void {
    const at = this.#reserve(4);
    this.#bytes.writeFloatLE(value, at);
  }

  double(value: number): void {
    const at = this.#reserve(8);
    this.#bytes.writeDoubleLE(value, at);
  }

  raw(value: Buffer): void {
    const at = this.#reserve(value.length);
    value.copy(this.#bytes, at);
  }

  lengthPrefixed(value: Buffer): void {
    this.long(BigInt(value.length));
    this.raw(value);
  }

  text(value: string): void {
    this.lengthPrefixed(Buffer.from(value));
  }

  finish(start = 0): Buffer {
    return Buffer.from(this.#bytes.subarray(start, this.length));
  }
}
