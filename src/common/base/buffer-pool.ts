import type { MessagePort } from 'node:worker_threads';

const MIN_POOLED_BYTES = 16 * 1024;
const MAX_POOLED_BYTES = 4 * 1024 * 1024;
const DEFAULT_MAX_FREE_BYTES = 8 * 1024 * 1024;

let closedPort: MessagePort | undefined;

/**
 * Frees a buffer's memory at once: a message to a closed port is dropped with its buffers. The garbage collector would
 * free it at its next full collection, which may take hours on an idle broker.
 */
function freeImmediately(buffer: ArrayBuffer): void {
  if (closedPort === undefined) {
    const { port1, port2 } = new MessageChannel();
    port2.close();
    closedPort = port1;
  }
  closedPort.postMessage(undefined, [buffer]);
}

/**
 * A pool of large buffers that are reused. A new buffer costs page faults, and V8 counts it as external memory, which
 * triggers garbage collection: a broker or a tool that moves a gigabyte in new buffers collects hundreds of times.
 */
export class BufferPool {
  readonly #maxFreeBytes: number;
  /** Free buffers by the exponent of their size. */
  readonly #free: Buffer[][] = Array.from({ length: Math.log2(MAX_POOLED_BYTES) + 1 }, () => []);
  readonly #inUse = new WeakSet<ArrayBufferLike>();
  #freeBytes = 0;

  constructor(maxFreeBytes = DEFAULT_MAX_FREE_BYTES) {
    this.#maxFreeBytes = maxFreeBytes;
  }

  /** The size of all free buffers in the pool. */
  get freeBytes(): number {
    return this.#freeBytes;
  }

  /** Returns an uninitialized buffer of `sizeBytes`. A buffer that is never released is garbage-collected. */
  readonly allocate = (sizeBytes: number): Buffer => {
    if (sizeBytes < MIN_POOLED_BYTES) return Buffer.allocUnsafe(sizeBytes);
    const exponent = 32 - Math.clz32(sizeBytes - 1);
    const isPooled = sizeBytes <= MAX_POOLED_BYTES;
    const free = this.#free[exponent]?.pop();
    if (free !== undefined) this.#freeBytes -= free.length;
    const backing = free ?? Buffer.allocUnsafeSlow(isPooled ? 2 ** exponent : sizeBytes);
    this.#inUse.add(backing.buffer);
    return backing.subarray(0, sizeBytes);
  };

  /**
   * Returns a buffer, or a slice of one, to this pool. The memory is freed when the pool is full. The caller must not
   * use any part of the buffer afterwards.
   */
  release(bytes: Uint8Array): void {
    const { buffer } = bytes;
    if (!this.#inUse.delete(buffer)) return;
    const { byteLength } = buffer;
    if (byteLength > MAX_POOLED_BYTES || this.#freeBytes + byteLength > this.#maxFreeBytes) {
      if (buffer instanceof ArrayBuffer) freeImmediately(buffer);
      return;
    }
    this.#free[31 - Math.clz32(byteLength)]?.push(Buffer.from(buffer));
    this.#freeBytes += byteLength;
  }
}
