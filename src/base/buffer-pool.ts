/** Smaller buffers are not worth keeping. */
const MIN_POOLED_BYTES = 64 * 1024;
const MAX_FREE_BYTES = 16 * 1024 * 1024;

/**
 * Lends large buffers. V8 collects the whole heap whenever enough memory outside it was allocated. For a tool that passes on hundreds of
 * megabytes, that takes as long as its work. A buffer that is not given back is collected as usual.
 */
export class BufferPool {
  readonly #lent = new WeakSet<ArrayBufferLike>();
  /** The oldest first. */
  readonly #free: ArrayBufferLike[] = [];

  /** A buffer of exactly this size, with any content. */
  readonly take = (sizeBytes: number): Buffer => {
    if (sizeBytes < MIN_POOLED_BYTES) return Buffer.allocUnsafe(sizeBytes);
    const at = this.#free.findLastIndex(({ byteLength }) => byteLength >= sizeBytes && byteLength <= 4 * sizeBytes);
    // Some room to spare lets the memory serve again when the sizes vary a little.
    const [memory = Buffer.allocUnsafeSlow(Math.ceil(sizeBytes * 1.25)).buffer] =
      at < 0 ? [] : this.#free.splice(at, 1);
    this.#lent.add(memory);
    return Buffer.from(memory, 0, sizeBytes);
  };

  /** Takes back the memory of which `part` is a view. Nobody may use any of it afterwards. Ignores memory that it has not lent. */
  giveBack(part: Buffer): void {
    if (!this.#lent.delete(part.buffer)) return;
    this.#free.push(part.buffer);
    while (this.#free.reduce((sum, { byteLength }) => sum + byteLength, 0) > MAX_FREE_BYTES) this.#free.shift();
  }
}
