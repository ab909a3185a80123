import { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/**
 * Calls `startTls` when the socket is connected, and returns a stream that accepts writes at once. TLS must not start earlier:
 * Node replaces the handle of a socket to try the host's next address, and crashes if a TLS socket still uses the old one.
 */
export function tlsWhenConnected(socket: Duplex, startTls: () => Duplex): Duplex {
  return socket instanceof Socket && socket.connecting ? new PendingStream(socket, startTls) : startTls();
}

type Done = (error?: Error | null) => void;

/** Stands for a TLS socket that does not exist yet, and forwards to it later. */
class PendingStream extends Duplex {
  readonly #socket: Socket;
  #secure: Duplex | undefined;
  /** A stream has only one write in progress, and queues the others itself. */
  #pendingWrite: ((secure: Duplex) => void) | undefined;

  constructor(socket: Socket, startTls: () => Duplex) {
    super({ allowHalfOpen: false });
    this.#socket = socket;
    const fail = (error: Error): void => void this.destroy(error);
    socket.on('error', fail).once('close', () => this.#secure ?? this.destroy());
    socket.once('connect', () => {
      const secure = startTls().on('error', fail);
      this.#secure = secure;
      secure.on('data', (chunk) => this.push(chunk) || secure.pause());
      // After an orderly end, the reader still gets the buffered bytes.
      secure.once('close', () => (secure.readableEnded ? this.push(null) : this.destroy()));
      this.#pendingWrite?.(secure);
      this.#pendingWrite = undefined;
    });
  }

  #withSecure(write: (secure: Duplex) => void): void {
    if (this.#secure === undefined) this.#pendingWrite = write;
    else write(this.#secure);
  }

  override _read(): void {
    this.#secure?.resume();
  }

  override _writev(chunks: { chunk: Buffer }[], done: Done): void {
    this.#withSecure((secure) => {
      secure.cork();
      // The error event of the TLS socket has the cause of a failure. A failed write may only say that it was cancelled.
      for (const [i, { chunk }] of chunks.entries())
        secure.write(chunk, i === chunks.length - 1 ? () => done() : undefined);
      secure.uncork();
    });
  }

  override _final(done: Done): void {
    this.#withSecure((secure) => secure.end(() => done()));
  }

  override _destroy(error: Error | null, done: Done): void {
    (this.#secure ?? this.#socket).destroy();
    done(error);
  }
}
