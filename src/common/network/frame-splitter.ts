import { EMPTY_BUFFER } from '../base/bytes.ts';
import { KafkaError } from '../base/kafka-error.ts';

/** The initial allocation for a large frame. It grows only after this many bytes have arrived. */
const MAX_INITIAL_BYTES = 16 * 1024 * 1024;

/**
 * Splits a byte stream into frames: an int32 size, then that many bytes. A frame inside one received chunk is a view of
 * that chunk. Only a frame that spans several chunks is copied, into a buffer of its exact size.
 */
export class FrameSplitter {
  readonly #maxFrameBytes: number;
  readonly #onFrame: (frame: Buffer) => void;
  readonly #allocate: (sizeBytes: number) => Buffer;
  readonly #alwaysCopy: boolean;
  readonly #sizeBytes = Buffer.alloc(4);
  /** The number of bytes in `#sizeBytes`, when the size field itself spans chunks. */
  #sizeFilled = 0;
  #partial: Buffer | undefined;
  #partialFilled = 0;
  /** The size of the whole frame in `#partial`. */
  #partialSize = 0;

  /**
   * @param maxFrameBytes larger frames are rejected before memory is allocated (`socket.request.max.bytes`)
   * @param onFrame gets each frame without its size field; it may keep the buffer if `allocate` allows that
   * @param allocate returns a buffer of exactly this size for a frame that spans chunks. For a large frame it is called
   *   several times, and each buffer replaces the one before.
   * @param alwaysCopy true to copy every frame, because the memory of the chunks is used again
   */
  constructor(
    maxFrameBytes: number,
    onFrame: (frame: Buffer) => void,
    allocate: (sizeBytes: number) => Buffer = Buffer.allocUnsafeSlow,
    alwaysCopy = false,
  ) {
    this.#alwaysCopy = alwaysCopy;
    this.#maxFrameBytes = maxFrameBytes;
    this.#onFrame = onFrame;
    this.#allocate = allocate;
  }

  /** Splits the next bytes. Throws KafkaError INVALID_REQUEST when a size is below 0 or above the limit. */
  push(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length) {
      if (this.#partial !== undefined) at = this.#fillPartial(this.#partial, chunk, at);
      else if (this.#sizeFilled > 0 || chunk.length - at < 4) at = this.#fillSize(chunk, at);
      else at = this.#readFrame(chunk, at);
    }
  }

  #readFrame(chunk: Buffer, at: number): number {
    const size = this.#checkSize(chunk.readInt32BE(at));
    const start = at + 4;
    if (chunk.length - start < size || this.#alwaysCopy) {
      this.#startPartial(size);
      return start;
    }
    this.#onFrame(chunk.subarray(start, start + size));
    return start + size;
  }

  #fillSize(chunk: Buffer, at: number): number {
    const count = Math.min(4 - this.#sizeFilled, chunk.length - at);
    chunk.copy(this.#sizeBytes, this.#sizeFilled, at, at + count);
    this.#sizeFilled += count;
    if (this.#sizeFilled === 4) {
      this.#sizeFilled = 0;
      this.#startPartial(this.#checkSize(this.#sizeBytes.readInt32BE(0)));
    }
    return at + count;
  }

  #startPartial(size: number): void {
    if (size === 0) {
      this.#onFrame(EMPTY_BUFFER);
      return;
    }
    this.#partial = this.#allocate(Math.min(size, MAX_INITIAL_BYTES));
    this.#partialFilled = 0;
    this.#partialSize = size;
  }

  #fillPartial(partial: Buffer, chunk: Buffer, at: number): number {
    const count = Math.min(partial.length - this.#partialFilled, chunk.length - at);
    chunk.copy(partial, this.#partialFilled, at, at + count);
    this.#partialFilled += count;
    if (this.#partialFilled === this.#partialSize) {
      this.#partial = undefined;
      this.#onFrame(partial);
    } else if (this.#partialFilled === partial.length) {
      const larger = this.#allocate(Math.min(this.#partialSize, 4 * partial.length));
      partial.copy(larger);
      this.#partial = larger;
    }
    return at + count;
  }

  #checkSize(size: number): number {
    if (size < 0 || size > this.#maxFrameBytes) {
      throw new KafkaError(
        'INVALID_REQUEST',
        `a frame has at most ${this.#maxFrameBytes} bytes, received size ${size}`,
      );
    }
    return size;
  }
}

/** Returns an allocator that reuses its memory. The memory grows to the largest size that was requested. */
export function reusingAllocator(): (sizeBytes: number) => Buffer {
  let memory = Buffer.allocUnsafeSlow(0);
  return (sizeBytes) => {
    if (memory.length < sizeBytes) memory = Buffer.allocUnsafeSlow(sizeBytes);
    return memory.subarray(0, sizeBytes);
  };
}

/** Detects an HTTP or TLS response, which a client gets on a wrong port; undefined for other protocols. */
export function detectOtherProtocol(bytes: Buffer): 'speaks-http' | 'speaks-tls' | undefined {
  if (bytes.toString('latin1', 0, 5) === 'HTTP/') return 'speaks-http';
  // A TLS server sends an alert when the first message is not TLS.
  return bytes[0] === 0x15 && bytes[1] === 0x03 ? 'speaks-tls' : undefined;
}
