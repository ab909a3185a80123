import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { systemErrorOf } from './disk-error.ts';

/** The C runtime of Windows has this many descriptors for files. Sockets do not count there. */
const WINDOWS_LIMIT = 8192;
/** This many descriptors are kept free, because Node silently resets a connection for which it has none. */
const RESERVED_DESCRIPTORS = 16;
/** Lower descriptors are far from any usable limit, so they do not trigger the lookup of the limit. */
const FIRST_HIGH_DESCRIPTOR = 64;

/** The number of files and sockets that this process may have open; infinite when unknown. */
function readLimit(): number {
  if (process.platform === 'win32') return WINDOWS_LIMIT;
  for (const read of [limitFromProc, limitFromShell]) {
    try {
      return Number(read()) || Number.POSITIVE_INFINITY;
    } catch {
      // There is no /proc, or no shell.
    }
  }
  return Number.POSITIVE_INFINITY;
}

function limitFromProc(): string | undefined {
  return /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
}

// A child inherits the limit. Node's own `process.report` has it too, but looks up the host name of every open socket.
function limitFromShell(): string {
  return execFileSync('/bin/sh', ['-c', 'ulimit -n'], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
}

/** The descriptors of a process, which its files and sockets share. */
export class Descriptors {
  /** Closes files that can be opened again. Returns false when it has none. */
  onShortage: (() => boolean) | undefined;
  readonly #readLimit: () => number;
  #limit: number | undefined;

  constructor(limit: () => number = readLimit) {
    this.#readLimit = limit;
  }

  /** The first use may take some milliseconds. */
  get limit(): number {
    this.#limit ??= this.#readLimit();
    return this.#limit;
  }

  /** Tracks a new descriptor. The OS assigns the lowest free number, so a high one shows that few are left. */
  onOpened(descriptor: number): void {
    if (descriptor >= FIRST_HIGH_DESCRIPTOR && descriptor >= this.limit - RESERVED_DESCRIPTORS) this.onShortage?.();
  }

  /** Runs a call that needs a descriptor. When the process or the machine has none left, it frees some and tries again. */
  use<T>(call: () => T): T {
    for (;;) {
      try {
        return call();
      } catch (error) {
        const code = systemErrorOf(error)?.code;
        if ((code !== 'EMFILE' && code !== 'ENFILE') || this.onShortage?.() !== true) throw error;
      }
    }
  }
}

export const processDescriptors = new Descriptors();

/** Tracks the descriptor of a new socket. It has none on Windows, and other runtimes do not expose it. */
export function trackSocket(socket: object): void {
  const handle: { readonly fd?: unknown } | null | undefined = Reflect.get(socket, '_handle');
  if (typeof handle?.fd === 'number') processDescriptors.onOpened(handle.fd);
}
