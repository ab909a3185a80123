import { Duplex } from 'node:stream';
import type { ConnectionInfo } from './connection-info.ts';
import { receiveBuffer } from './frame-reader.ts';
import type { AcceptedStream, ByteReader } from './tcp-server.ts';

/** Node's HTTP server parses a whole chunk, even after the connection is closed. A full read can hold 2,000 requests. */
const CHUNK_BYTES = 2048;

/** Takes over the connection of a client that speaks HTTP. */
export type HttpAcceptorFunction = (stream: Duplex, connection: ConnectionInfo) => void;

/** A client's connection as an ordinary stream, for Node's HTTP server. */
export class HttpStream extends Duplex implements ByteReader {
  readonly #socket: AcceptedStream;
  readonly #onUnsentBytesChange: (delta: number) => void;

  /** @param onUnsentBytesChange called with +n when n bytes are queued for sending, and with -n when they are sent */
  constructor(socket: AcceptedStream, onUnsentBytesChange: (delta: number) => void) {
    super();
    this.#socket = socket;
    this.#onUnsentBytesChange = onUnsentBytesChange;
    socket.on('end', () => this.push(null));
  }

  nextReadBuffer(): Buffer {
    return receiveBuffer;
  }

  onBytesRead(count: number): void {
    this.receive(Buffer.from(receiveBuffer.subarray(0, count)));
  }

  /** Pushes received bytes to the stream, which takes ownership of the buffer. */
  receive(bytes: Buffer): void {
    this.#onUnsentBytesChange(0);
    let canPushMore = true;
    for (let at = 0; at < bytes.length && !this.destroyed; at += CHUNK_BYTES) {
      canPushMore = this.push(bytes.subarray(at, at + CHUNK_BYTES));
    }
    if (!canPushMore) this.#socket.pause();
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#onUnsentBytesChange(chunk.length);
    this.#socket.write(chunk, (error) => {
      this.#onUnsentBytesChange(-chunk.length);
      done(error);
    });
  }

  override _writev(chunks: { readonly chunk: Buffer }[], done: (error?: Error | null) => void): void {
    const [only] = chunks;
    const bytes =
      chunks.length === 1 && only !== undefined ? only.chunk : Buffer.concat(chunks.map(({ chunk }) => chunk));
    this._write(bytes, 'utf8', done);
  }

  override _final(done: () => void): void {
    this.#socket.end(done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket.destroy();
    done(error);
  }
}
