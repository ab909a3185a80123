import type { ServerResponse } from 'node:http';
import type { Clock, Timer } from '../common/base/clock.ts';
import type { EventStream } from './route.ts';

/** Events are dropped while more than this is buffered for a slow browser. */
const MAX_BUFFERED_BYTES = 1024 * 1024;
/** Lets the server notice a browser that is gone, and keeps the connection from being idle. */
const KEEP_ALIVE_MS = 15_000;

/** Server-sent events in a response. */
export class ServerSentEventStream implements EventStream {
  readonly #response: ServerResponse;
  readonly #clock: Clock;
  #keepAlive: Timer | undefined;

  constructor(response: ServerResponse, clock: Clock) {
    this.#response = response;
    this.#clock = clock;
    response.writeHead(200, { 'Content-Type': 'text/event-stream; charset=utf-8', 'Cache-Control': 'no-store' });
    response.write('retry: 1000\n\n');
    this.#scheduleKeepAlive();
    response.once('close', () => this.#keepAlive?.cancel());
  }

  get isClosed(): boolean {
    return this.#response.destroyed || this.#response.writableEnded;
  }

  onClose(run: () => void): void {
    if (this.isClosed) run();
    else this.#response.once('close', run);
  }

  send(event: string, data: unknown, json?: string): boolean {
    if (this.isClosed || this.#response.writableLength > MAX_BUFFERED_BYTES) return false;
    this.#response.write(`event: ${event}\ndata: ${json ?? JSON.stringify(data)}\n\n`);
    return true;
  }

  end(): void {
    if (!this.isClosed) this.#response.end();
  }

  #scheduleKeepAlive(): void {
    this.#keepAlive = this.#clock.schedule(
      KEEP_ALIVE_MS,
      () => {
        if (this.#response.writableLength === 0) this.#response.write(':\n\n');
        this.#scheduleKeepAlive();
      },
      true,
    );
  }
}
