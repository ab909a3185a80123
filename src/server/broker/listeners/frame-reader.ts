/**
 * Splits a connection into requests. Read as a frame size, `GET ` is more than a gigabyte. So HTTP is only looked for when a size is
 * about to be rejected, and Kafka requests pay nothing for it. A socket.request.max.bytes above 1.19 GB turns HTTP off.
 */

import type { BufferPool } from '../../../common/base/buffer-pool.ts';
import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { FOUR_LETTER_COMMANDS } from './four-letter-commands.ts';
import type { ByteReader } from './tcp-server.ts';

const RECEIVE_BUFFER_BYTES = 64 * 1024;
/** A frame that lacks at least this much is read directly into its own buffer. */
const MIN_DIRECT_READ_BYTES = 16 * 1024;
/** The limit of one read, so that many large requests cannot exceed the memory limits. */
const MAX_READ_BYTES = 256 * 1024;
/** A buffer is at most this many times as large as the received part of its frame: anybody can announce 100 MB. */
const GROWTH_FACTOR = 64;

/**
 * The receive buffer of all connections. Its bytes are handled or copied before the next read. One buffer per read
 * would create as much garbage as there is traffic.
 */
export const receiveBuffer: Buffer = Buffer.allocUnsafeSlow(RECEIVE_BUFFER_BYTES);

/**
 * Splits the received bytes into frames: an int32 size and that many bytes. Small frames are passed on inside the
 * {@link receiveBuffer}. A large one is read into its own buffer, so most of it is never copied.
 */
export class FrameReader implements ByteReader {
  /** Larger frames are rejected before any allocation. */
  maxFrameBytes: number;
  readonly #pool: BufferPool;
  readonly #onFrame: (frame: Buffer) => void;
  readonly #sizePrefix = Buffer.alloc(4);
  /** The received bytes of a size field that was split between two reads. */
  #sizeFilled = 0;
  /** The size of the incomplete frame; its received part is in `#partial`. */
  #frameBytes = 0;
  #partial: Buffer | undefined;
  #partialFilled = 0;
  #isDirect = false;
  #isAtStart = true;

  /**
   * @param onFrame gets each frame without its size field; {@link isBorrowed} tells whether it may be kept
   */
  constructor(maxFrameBytes: number, pool: BufferPool, onFrame: (frame: Buffer) => void) {
    this.maxFrameBytes = maxFrameBytes;
    this.#pool = pool;
    this.#onFrame = onFrame;
  }

  /** The received bytes of the incomplete frame. */
  get partialBytes(): number {
    return this.#partialFilled;
  }

  /** The buffer for the next bytes. */
  nextReadBuffer(): Buffer {
    const partial = this.#partial;
    const start = this.#partialFilled;
    this.#isDirect = partial !== undefined && partial.length - start >= MIN_DIRECT_READ_BYTES;
    return partial !== undefined && this.#isDirect ? partial.subarray(start, start + MAX_READ_BYTES) : receiveBuffer;
  }

  /** Drops the incomplete frame. The read buffer must not be written to afterwards. */
  close(): void {
    if (this.#partial !== undefined) this.#pool.release(this.#partial);
    this.#partial = undefined;
    this.#partialFilled = 0;
  }

  /**
   * Handles `count` new bytes in the read buffer. Throws KafkaError INVALID_REQUEST when a frame size is negative or
   * too large.
   */
  onBytesRead(count: number): void {
    if (this.#isDirect) this.#advance(count);
    else this.#splitFrames(count);
  }

  #advance(count: number): void {
    const partial = this.#partial;
    this.#partialFilled += count;
    if (partial === undefined || this.#partialFilled < partial.length) return;
    if (partial.length < this.#frameBytes) {
      this.#partial = this.#pool.allocate(Math.min(this.#frameBytes, partial.length * GROWTH_FACTOR));
      partial.copy(this.#partial);
      this.#pool.release(partial);
      return;
    }
    this.#partial = undefined;
    this.#partialFilled = 0;
    this.#onFrame(partial);
  }

  #splitFrames(end: number): void {
    let at = 0;
    while (at < end) {
      if (this.#partial !== undefined) at = this.#fillPartial(this.#partial, at, end);
      else if (this.#sizeFilled > 0 || end - at < 4) at = this.#fillSize(at, end);
      else at = this.#readFrame(at, end);
    }
  }

  #readFrame(at: number, end: number): number {
    const start = at + 4;
    const size = this.#checkSize(receiveBuffer.readInt32BE(at), start, end);
    if (end - start < size) {
      this.#startPartial(size, end - start);
      return start;
    }
    this.#onFrame(receiveBuffer.subarray(start, start + size));
    return start + size;
  }

  #fillSize(at: number, end: number): number {
    const count = Math.min(4 - this.#sizeFilled, end - at);
    receiveBuffer.copy(this.#sizePrefix, this.#sizeFilled, at, at + count);
    this.#sizeFilled += count;
    if (this.#sizeFilled === 4) {
      this.#sizeFilled = 0;
      const size = this.#checkSize(this.#sizePrefix.readInt32BE(0), at + count, end);
      if (size === 0) this.#onFrame(EMPTY_BUFFER);
      else this.#startPartial(size, end - at - count);
    }
    return at + count;
  }

  #startPartial(size: number, availableBytes: number): void {
    this.#frameBytes = size;
    this.#partial = this.#pool.allocate(
      Math.min(size, Math.max(MIN_DIRECT_READ_BYTES, availableBytes * GROWTH_FACTOR)),
    );
  }

  #fillPartial(partial: Buffer, at: number, end: number): number {
    const count = Math.min(partial.length - this.#partialFilled, end - at);
    receiveBuffer.copy(partial, this.#partialFilled, at, at + count);
    this.#advance(count);
    return at + count;
  }

  /** Checks the size of a frame. The bytes after it are in the receive buffer, from `at` to `end`. */
  #checkSize(size: number, at: number, end: number): number {
    const isAtStart = this.#isAtStart;
    this.#isAtStart = false;
    if (isAtStart && isZooKeeperStart(size, at, end)) throw new ZooKeeperClientError(FOUR_LETTER_COMMANDS.get(size));
    if (size >= 0 && size <= this.maxFrameBytes) return size;
    const start = Buffer.alloc(4);
    start.writeInt32BE(size);
    // A later change to HTTP would leave requests in the receive buffer, where those of other clients replace them.
    if (isAtStart && HTTP_METHODS.has(start.toString('latin1'))) {
      throw new HttpClientError(Buffer.concat([start, receiveBuffer.subarray(at, end)]));
    }
    if (size >>> 16 === TLS_HANDSHAKE)
      throw new TlsClientError(Buffer.concat([start, receiveBuffer.subarray(at, end)]));
    throw new KafkaError('INVALID_REQUEST', `a frame has at most ${this.maxFrameBytes} bytes, received size ${size}`);
  }
}

/**
 * True when a frame is part of the {@link receiveBuffer}. Such a frame is valid only until control returns to the event loop.
 */
export function isBorrowed(frame: Buffer): boolean {
  return frame.buffer === receiveBuffer.buffer;
}

const ZOOKEEPER_CLIENT_MESSAGE =
  "the client uses the ZooKeeper protocol, which ottla does not serve; use a broker's address instead, as with --bootstrap-server";

/** ZooKeeper's ConnectRequest has the protocol version 0, three numbers, a password of 16 bytes, and perhaps a read-only flag. */
function isZooKeeperStart(size: number, at: number, end: number): boolean {
  if (size !== 44 && size !== 45) return FOUR_LETTER_COMMANDS.has(size);
  return end - at >= 28 && receiveBuffer.readInt32BE(at) === 0 && receiveBuffer.readInt32BE(at + 24) === 16;
}

export class ZooKeeperClientError extends KafkaError {
  /** The four-letter command; undefined for a client that opens a session. */
  readonly command: string | undefined;

  constructor(command: string | undefined) {
    super('INVALID_REQUEST', ZOOKEEPER_CLIENT_MESSAGE);
    this.command = command;
  }
}

/** The first bytes of a TLS connection: a handshake record of TLS 1.0 to 1.3. */
const TLS_HANDSHAKE = 0x1603;
/** The first four bytes of HTTP requests. As the size of a frame, each of them is larger than a gigabyte. */
export const HTTP_METHODS: ReadonlySet<string> = new Set([
  'GET ',
  'POST',
  'PUT ',
  'HEAD',
  'DELE',
  'OPTI',
  'PATC',
  'CONN',
]);

/** Thrown when a client uses another protocol than Kafka's. */
export class OtherProtocolError extends KafkaError {
  /** The received bytes, from the start of the request. */
  readonly received: Buffer;

  constructor(message: string, received: Buffer) {
    super('INVALID_REQUEST', message);
    this.received = received;
  }
}

/** Thrown when a client begins a TLS handshake. */
export class TlsClientError extends OtherProtocolError {
  constructor(received: Buffer) {
    super('the client uses TLS', received);
  }
}

/** Thrown when a client sends an HTTP request instead of its first frame. */
export class HttpClientError extends OtherProtocolError {
  constructor(received: Buffer) {
    super('the client uses HTTP, but this port is for Kafka clients', received);
  }
}
