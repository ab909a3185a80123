/** Smaller buffers are not worth keeping. */
const MIN_POOLED_BYTES = 64 * 1024;
const MAX_FREE_BYTES = 16 * 1024 * 1024;

/**
 * A pool of large buffers. V8 runs a full GC whenever enough external memory was allocated. For a tool that streams
 * hundreds of megabytes, that takes as long as its real work. A buffer that is not released is collected as usual.
 */
export class BufferPool {
  readonly #inUse = new WeakSet<ArrayBufferLike>();
  /** The oldest first. */
  readonly #free: ArrayBufferLike[] = [];

  /** An uninitialized buffer of exactly this size. */
  readonly take = (sizeBytes: number): Buffer => {
    if (sizeBytes < MIN_POOLED_BYTES) return Buffer.allocUnsafe(sizeBytes);
    const at = this.#free.findLastIndex(({ byteLength }) => byteLength >= sizeBytes && byteLength <= 4 * sizeBytes);
    // Spare capacity lets the memory be reused when the sizes vary a little.
    const [memory = Buffer.allocUnsafeSlow(Math.ceil(sizeBytes * 1.25)).buffer] =
      at < 0 ? [] : this.#free.splice(at, 1);
    this.#inUse.add(memory);
    return Buffer.from(memory, 0, sizeBytes);
  };

  /** Returns the memory behind `view` to the pool. None of it may be used afterwards. Ignores memory from elsewhere. */
  release(view: Buffer): void {
    if (!this.#inUse.delete(view.buffer)) return;
    this.#free.push(view.buffer);
    while (this.#free.reduce((sum, { byteLength }) => sum + byteLength, 0) > MAX_FREE_BYTES) this.#free.shift();
  }
}
