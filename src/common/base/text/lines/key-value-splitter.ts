/** The byte ranges of a key and a value in a buffer. A length of -1 means null. */
export interface KeyAndValue {
  readonly keyStart: number;
  readonly keyLength: number;
  readonly valueStart: number;
  readonly valueLength: number;
}

/** True when `source` has the `expected` bytes at a position, and they end before `end`. */
export function hasBytesAt(source: Uint8Array, at: number, end: number, expected: Uint8Array): boolean {
  if (at + expected.length > end) return false;
  for (let index = 0; index < expected.length; index++) if (source[at + index] !== expected[index]) return false;
  return true;
}

/** Finds the key and the value in a line. Its fields describe the last line, so a line needs no object and no copy. */
export class KeyValueSplitter implements KeyAndValue {
  keyStart = 0;
  keyLength = -1;
  valueStart = 0;
  valueLength = -1;
  readonly #separator: Uint8Array | undefined;
  readonly #nullMarker: Uint8Array | undefined;

  /**
   * @param separator the bytes that end the key; without them, the line is the value
   * @param nullMarker the key or value that stands for null
   */
  constructor(separator: Uint8Array | undefined, nullMarker: Uint8Array | undefined) {
    this.#separator = separator;
    this.#nullMarker = nullMarker;
  }

  /** Returns false when the line has no separator. */
  split(source: Uint8Array, start: number, end: number): boolean {
    const separator = this.#separator;
    let at = start;
    if (separator !== undefined) {
      const first = separator[0];
      if (first !== undefined) {
        while (at < end && (source[at] !== first || !hasBytesAt(source, at, end, separator))) at++;
        if (at === end) return false;
      }
      this.keyStart = start;
      this.keyLength = this.#lengthOf(source, start, at);
      at += separator.length;
    }
    this.valueStart = at;
    this.valueLength = this.#lengthOf(source, at, end);
    return true;
  }

  #lengthOf(source: Uint8Array, start: number, end: number): number {
    const marker = this.#nullMarker;
    const isNull = marker !== undefined && marker.length === end - start && hasBytesAt(source, start, end, marker);
    return isNull ? -1 : end - start;
  }
}
