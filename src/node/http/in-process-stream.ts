import { Duplex } from 'node:stream';
import type { Clock } from '../../common/base/clock.ts';
import { FrameSplitter } from '../../common/network/frame-splitter.ts';
import type { InProcessHandler } from '../../server/broker/http-gateway.ts';

const MAX_FRAME_BYTES = 0x7fffffff;

/**
 * A client's connection to the broker in this process. It has no socket, so it needs neither TLS nor authentication.
 * Like a listener, it handles one request at a time, each in its own event loop iteration.
 */
export class InProcessStream extends Duplex {
  readonly #handleFrame: InProcessHandler;
  readonly #clock: Clock;
  readonly #frames: Buffer[] = [];
  // The client uses its buffers again, and the broker changes batches in place.
  readonly #splitter = new FrameSplitter(MAX_FRAME_BYTES, (frame) => this.#frames.push(Buffer.from(frame)));
  readonly #closeListeners = new Set<() => void>();
  readonly #channel = {
    isConnected: () => !this.destroyed,
    onClose: (run: () => void) => {
      if (this.destroyed) run();
      else this.#closeListeners.add(run);
      return () => this.#closeListeners.delete(run);
    },
  };
  #isBusy = false;

  constructor(handleFrame: InProcessHandler, clock: Clock) {
    super();
    this.#handleFrame = handleFrame;
    this.#clock = clock;
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.#splitter.push(chunk);
    this.#next();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    for (const run of [...this.#closeListeners]) run();
    this.#closeListeners.clear();
    done(error);
  }

  #next(): void {
    const frame = this.#isBusy ? undefined : this.#frames.shift();
    if (frame === undefined) return;
    this.#isBusy = true;
    this.#clock.schedule(0, () => this.#handle(frame));
  }

  #handle(frame: Buffer): void {
    if (this.destroyed) return;
    // Deferred, so that client code does not run inside the broker's request handler.
    const finish = (response?: Buffer): void =>
      void this.#clock.schedule(0, () => {
        if (this.destroyed) return;
        if (response !== undefined) this.push(response);
        this.#isBusy = false;
        this.#next();
      });
    const disconnect = (reason: string): void => void this.destroy(new Error(reason));
    const sink = { send: (chunks: Uint8Array[]) => finish(Buffer.concat(chunks)), noResponse: finish, disconnect };
    try {
      this.#handleFrame(frame, sink, this.#channel);
    } catch (error) {
      disconnect(String(error));
    }
  }
}
