/**
 * Sends generated frames to a broker, one at a time, and waits for each response. Opens a new connection when the old one
 * was closed.
 */
import { connect, type Socket } from 'node:net';
import { FrameSplitter } from '../../../src/common/network/frame-splitter.ts';

const MAX_ANSWER_BYTES = 200_000_000;

/** The result of a request: the response, or the reason why there is none. */
export type Outcome = Buffer | 'closed' | 'no answer';

export class Requester {
  readonly #host: string;
  readonly #port: number;
  #socket: Socket | undefined;
  #settle: ((outcome: Outcome) => void) | undefined;

  constructor(bootstrap: string) {
    const at = bootstrap.lastIndexOf(':');
    this.#host = bootstrap.slice(0, at);
    this.#port = Number(bootstrap.slice(at + 1));
  }

  /**
   * Sends one frame and waits for its response. After each `patienceMs` without a response, it calls `mayGiveUp`, and
   * closes the connection when that returns true.
   */
  async send(frame: Buffer, patienceMs: number, mayGiveUp: () => boolean = () => true): Promise<Outcome> {
    const socket = this.#socket ?? this.#open();
    const outcome = await new Promise<Outcome>((resolve) => {
      const timer = setInterval(() => {
        if (mayGiveUp()) this.#settle?.('no answer');
      }, patienceMs);
      this.#settle = (what) => {
        clearInterval(timer);
        this.#settle = undefined;
        resolve(what);
      };
      socket.write(frame);
    });
    if (typeof outcome === 'string') this.close();
    return outcome;
  }

  close(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
  }

  #open(): Socket {
    const socket = connect(this.#port, this.#host);
    socket.setNoDelay(true);
    const splitter = new FrameSplitter(MAX_ANSWER_BYTES, (frame) => this.#settle?.(frame));
    socket.on('data', (chunk: Buffer) => {
      if (socket === this.#socket) splitter.push(chunk);
    });
    socket.on('error', () => {});
    socket.on('close', () => {
      if (socket === this.#socket) this.#settle?.('closed');
    });
    this.#socket = socket;
    return socket;
  }
}
