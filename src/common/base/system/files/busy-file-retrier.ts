import { systemClock } from '../../clock.ts';
import { systemErrorOf } from './disk-error.ts';

/** The pauses between the attempts of one call. */
const BACKOFFS_MS = [0, 1, 2, 4, 8, 16, 32, 64];
/** The total backoff of all calls within one window. A backoff blocks the event loop. */
const MAX_PAUSED_MS = 250;
const WINDOW_MS = 2000;

/** True when a rename or a removal may have failed only because another program has a file open, as Windows reports it. */
export function isFileBusy(error: unknown): boolean {
  const code = systemErrorOf(error)?.code;
  return code === 'EPERM' || code === 'EBUSY';
}

function sleepSync(pauseMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
}

/** Briefly retries renames and removals, because virus scanners and indexers open every new file. */
export class BusyFileRetrier {
  readonly #monotonicMs: () => number;
  readonly #pause: (pauseMs: number) => void;
  #windowEndMs = Number.NEGATIVE_INFINITY;
  #pausedMs = 0;

  constructor(monotonicMs: () => number = systemClock.monotonicMs, pause: (pauseMs: number) => void = sleepSync) {
    this.#monotonicMs = monotonicMs;
    this.#pause = pause;
  }

  /** Retries `operation` while another process has the file open. Throws its error when that takes too long. */
  retry(operation: () => void): void {
    for (let attempt = 0; ; attempt++) {
      try {
        operation();
        return;
      } catch (error) {
        const pauseMs = BACKOFFS_MS[attempt];
        if (pauseMs === undefined || !isFileBusy(error) || !this.#tryToPause(pauseMs)) throw error;
      }
    }
  }

  #tryToPause(pauseMs: number): boolean {
    if (pauseMs === 0) return true;
    const startMs = this.#monotonicMs();
    if (startMs >= this.#windowEndMs) {
      this.#windowEndMs = startMs + WINDOW_MS;
      this.#pausedMs = 0;
    }
    if (this.#pausedMs + pauseMs > MAX_PAUSED_MS) return false;
    this.#pause(pauseMs);
    // The real time counts: on Windows the shortest pause takes 15 ms.
    this.#pausedMs += this.#monotonicMs() - startMs;
    return true;
  }
}
