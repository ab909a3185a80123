import type { EventEmitter } from 'node:events';
import { fstatSync, type Stats, writeSync } from 'node:fs';
import { basename } from 'node:path';
import { type Readable, Writable } from 'node:stream';
import { isatty } from 'node:tty';
import type { Clock } from '../../common/base/clock.ts';
import { systemClock } from '../../common/base/clock.ts';
import { attempt } from '../../common/base/errors.ts';
import { systemRandom } from '../../common/base/random.ts';
import { openStdin } from '../../common/base/system/files/read-stream.ts';
import { watchHangups } from '../../common/base/system/processes/hangup.ts';
import { workingDirectory } from '../../common/base/system/processes/working-directory.ts';
import { safeLine, safeText } from '../../common/base/text/escape.ts';
import type { Message } from '../../common/base/text/hint.ts';
import { type ProcessIo, type ShutdownSignal, SIGNAL_EXIT_CODES, type ToolOutput } from './context.ts';
import { displayWidth } from './display-width.ts';
import { layOutMessage } from './message-layout.ts';

const STDIN = 0;
const STDOUT = 1;
/** Output is passed to the stream in chunks of about this size. */
const CHUNK_BYTES = 64 * 1024;
/** A writer should wait while more bytes than this are in flight. */
const MAX_IN_FLIGHT_BYTES = 1024 * 1024;

/** The errors of a closed pipe, socket or terminal. That is a normal end; Kafka's tools ignore it too. */
const CLOSED_PIPE_CODES: ReadonlySet<string> = new Set([
  'EPIPE',
  'EOF',
  'ECONNRESET',
  'ENOTCONN',
  'EIO',
  'EBADF',
  'ERR_STREAM_DESTROYED',
]);

type OutputStream = NodeJS.WritableStream & { readonly isTTY?: boolean; readonly columns?: number };

/** Some terminals report a width of 0. */
const columnsOf = ({ columns }: OutputStream): number => columns || 80;

/**
 * Buffers small writes and flushes them in the next event loop iteration. All text for a terminal passes through here
 * and has its control characters escaped, so no tool has to do that.
 */
export class BufferedOutput implements ToolOutput {
  /** Called before data is sent to the stream. */
  beforeSend: () => void = () => {};
  failure: Error | undefined;
  readonly #stream: OutputStream;
  readonly #laysOut: boolean;
  readonly #isTerminal: boolean;
  readonly #clock: Clock;
  #sibling: BufferedOutput | undefined;
  #pendingStrings: string[] = [];
  #pendingLength = 0;
  #scheduled = false;
  #inFlightBytes = 0;
  #closed = false;
  #drainWaiters: (() => void)[] = [];

  /** @param isForMessages true for stderr: on a terminal, every string is laid out for its width */
  constructor(stream: OutputStream, clock: Clock, isForMessages = false) {
    this.#laysOut = isForMessages && stream.isTTY === true;
    this.#stream = stream;
    this.#isTerminal = stream.isTTY === true;
    this.#clock = clock;
    stream.on('error', (error: Error) => this.#onError(error));
  }

  /** A write to either output first sends what the other has buffered, because both may end on one screen. */
  keepOrderWith(sibling: BufferedOutput): void {
    this.#sibling = sibling;
    sibling.#sibling = this;
  }

  #onError(error: NodeJS.ErrnoException): void {
    if (!this.#closed && !CLOSED_PIPE_CODES.has(error.code ?? '')) this.failure = error;
    this.#closed = true;
    this.#pendingStrings = [];
    this.#notifyDrained();
  }

  get closed(): boolean {
    return this.#closed;
  }

  get needsDrain(): boolean {
    return this.#inFlightBytes > MAX_IN_FLIGHT_BYTES;
  }

  write(data: Message | Uint8Array, onSent?: () => void): void {
    if (this.#closed) return;
    if (this.#sibling !== undefined) this.#sibling.#flush();
    if (data instanceof Uint8Array) {
      this.#flush();
      this.#send(data, data.length, onSent);
      return;
    }
    const text = this.#laysOut ? layOutMessage(data, columnsOf(this.#stream)) : data.toString();
    this.#pendingStrings.push(text);
    this.#pendingLength += text.length;
    if (this.#pendingLength >= CHUNK_BYTES) this.#flush();
    else if (!this.#scheduled) {
      this.#scheduled = true;
      this.#clock.schedule(0, () => {
        this.#scheduled = false;
        this.#flush();
      });
    }
  }

  drained(): Promise<void> {
    this.#flush();
    if (this.#closed || this.#inFlightBytes === 0) return Promise.resolve();
    return new Promise((resolve) => this.#drainWaiters.push(resolve));
  }

  #flush(): void {
    if (this.#pendingStrings.length === 0) return;
    const text = this.#pendingStrings.length === 1 ? (this.#pendingStrings[0] ?? '') : this.#pendingStrings.join('');
    const length = this.#pendingLength;
    this.#pendingStrings = [];
    this.#pendingLength = 0;
    this.#send(this.#isTerminal ? safeText(text) : text, length);
  }

  #send(data: string | Uint8Array, length: number, onSent?: () => void): void {
    if (length > 0) this.beforeSend();
    this.#inFlightBytes += length;
    this.#stream.write(data, (error) => {
      if (error) this.#onError(error);
      onSent?.();
      this.#inFlightBytes -= length;
      if (this.#inFlightBytes === 0) this.#notifyDrained();
    });
  }

  #notifyDrained(): void {
    const waiters = this.#drainWaiters;
    this.#drainWaiters = [];
    for (const resolve of waiters) resolve();
  }
}

/**
 * Creates `ProcessIo.showStatus` for a terminal where the outputs are printed too. A pipe or a file gets no status.
 * @param isShared tells if other processes may print there, which cannot remove the status. It then fills its row, so that the
 * terminal wraps their text to the next one.
 */
export function statusLine(
  stream: OutputStream,
  outputs: readonly BufferedOutput[],
  isShared = (): boolean => false,
): (line: string) => void {
  let isShown = false;
  const show = (line: string): void => {
    const text = safeLine(line);
    const padding = line !== '' && isShared() ? Math.max(0, columnsOf(stream) - displayWidth(text)) : 0;
    if (stream.isTTY && (isShown || line !== '')) stream.write(`\r\x1b[K${text}${' '.repeat(padding)}`);
    isShown = line !== '';
  };
  for (const output of outputs) output.beforeSend = () => show('');
  return show;
}

const SHUTDOWN_SIGNALS: readonly ShutdownSignal[] = ['SIGHUP', 'SIGINT', 'SIGTERM'];
/** The time that a tool has to end after the first signal. */
const GRACE_MS = 1900;
/** The longest time that connections and files which a tool left open may delay the end of the process. */
const OPEN_HANDLES_TIMEOUT_MS = 300;
/** npm forwards a signal that the terminal has already sent to its child process. Both signals are one Ctrl-C. */
const DUPLICATE_SIGNAL_MS = 200;

interface Hook {
  readonly run: (signal: ShutdownSignal) => void;
  readonly waitsFor: string | undefined;
  /** True when the hook was added after the first signal: it runs on the second one, to end something by force. */
  readonly runsOnSecondSignal: boolean;
}

/** The parts of a process that {@link InterruptGuard} needs. */
export interface GuardedProcess {
  on(signal: ShutdownSignal, listener: (signal: ShutdownSignal) => void): unknown;
  off(signal: ShutdownSignal, listener: (signal: ShutdownSignal) => void): unknown;
  /** Ends the process at once. */
  end(exitCode: number): void;
}

/**
 * Passes signals to the tool and makes sure that the process exits: two seconds after the first signal, and at once on
 * the second. A hook with `waitsFor` disables the two-second timeout.
 */
export class InterruptGuard {
  readonly #process: GuardedProcess;
  readonly #clock: Clock;
  readonly #stderr: ToolOutput;
  readonly #hooks = new Set<Hook>();
  /** The monotonic time of the first signal. */
  #firstSignalMs: number | undefined;
  #wasForced = false;

  constructor(process: GuardedProcess, clock: Clock, stderr: ToolOutput) {
    this.#process = process;
    this.#clock = clock;
    this.#stderr = stderr;
  }

  /** Implements `ProcessIo.onInterrupt`. */
  listen(run: Hook['run'], waitsFor: string | undefined): () => void {
    const hook = { run, waitsFor, runsOnSecondSignal: this.#firstSignalMs !== undefined && waitsFor === undefined };
    if (this.#hooks.size === 0) for (const signal of SHUTDOWN_SIGNALS) this.#process.on(signal, this.#onSignal);
    this.#hooks.add(hook);
    return () => {
      if (!this.#hooks.delete(hook) || this.#hooks.size > 0) return;
      for (const signal of SHUTDOWN_SIGNALS) this.#process.off(signal, this.#onSignal);
    };
  }

  readonly #onSignal = (signal: ShutdownSignal): void => {
    const nowMs = this.#clock.monotonicMs();
    if (this.#firstSignalMs !== undefined) {
      if (nowMs - this.#firstSignalMs <= DUPLICATE_SIGNAL_MS) return;
      const forceHooks = this.#wasForced ? [] : [...this.#hooks].filter((hook) => hook.runsOnSecondSignal);
      if (forceHooks.length === 0) {
        this.#process.end(SIGNAL_EXIT_CODES[signal]);
        return;
      }
      this.#wasForced = true;
      this.#clock.schedule(GRACE_MS, () => this.#exitOrReport(signal, undefined), true);
      for (const hook of forceHooks) hook.run(signal);
      return;
    }
    this.#firstSignalMs = nowMs;
    const hooks = [...this.#hooks];
    const waitsFor = hooks.findLast((hook) => hook.waitsFor !== undefined)?.waitsFor;
    this.#clock.schedule(GRACE_MS, () => this.#exitOrReport(signal, waitsFor), true);
    for (const hook of hooks) hook.run(signal);
  };

  #exitOrReport(signal: ShutdownSignal, waitsFor: string | undefined): void {
    if (waitsFor !== undefined) {
      const again = signal === 'SIGINT' ? 'Ctrl-C again' : `another ${signal}`;
      this.#stderr.write(`waiting for ${waitsFor}; ${again} ends this at once\n`);
      return;
    }
    this.#stderr.write('ended before everything was finished: something did not answer in time\n');
    this.#process.end(SIGNAL_EXIT_CODES[signal]);
  }
}

/** Node's stdout stream for a file ignores short writes, the first symptom of a full disk. */
function fileStream(descriptor: number): Writable {
  return new Writable({
    write(chunk: Buffer, _encoding, done) {
      try {
        for (let at = 0; at < chunk.length;) at += writeSync(descriptor, chunk, at);
      } catch (error) {
        return done(error as Error);
      }
      done();
    },
  });
}

/** Returns undefined when the parent process has closed the stream. */
function statsOf(descriptor: number): Stats | undefined {
  return attempt(() => fstatSync(descriptor));
}

function flushAndExit(exitCode: number, outputs: readonly ToolOutput[]): void {
  // This passes all output to the operating system. It does not wait for a reader that has stopped reading.
  for (const output of outputs) void output.drained();
  process.exit(exitCode);
}

/**
 * Ends this process soon after a tool has ended, even if the tool left something open. A DNS lookup, for example, cannot be
 * cancelled. Node ends without help when nothing is open.
 */
export function scheduleExit({ clock, stdout, stderr }: ProcessIo, exitCode: number): void {
  clock.schedule(OPEN_HANDLES_TIMEOUT_MS, () => flushAndExit(exitCode, [stdout, stderr]), true);
}

/** The command as it was typed: its file in bin/ and, for `ottla`, also the first argument. */
export function calledAs([file = '', command]: readonly string[]): string {
  const name = basename(file);
  return name === 'ottla' && command !== undefined ? `${name} ${command}` : name;
}

/** The streams, the environment and the signals of this process. */
export function processIo(): ProcessIo {
  const stdoutStats = statsOf(STDOUT);
  const isStdoutFile = stdoutStats?.isFile() === true;
  const stdout = new BufferedOutput(isStdoutFile ? fileStream(STDOUT) : process.stdout, systemClock);
  const stderr = new BufferedOutput(process.stderr, systemClock, true);
  stdout.keepOrderWith(stderr);
  const isInPipeline = (): boolean => [statsOf(STDIN), stdoutStats].some((it) => it?.isFIFO() || it?.isSocket());
  const showStatus = statusLine(process.stderr, isStdoutFile ? [stderr] : [stdout, stderr], isInPipeline);
  const hangups = watchHangups();
  const sourceOf = (signal: ShutdownSignal): EventEmitter => (signal === 'SIGHUP' ? hangups : process);
  const guarded: GuardedProcess = {
    on: (signal, listener) => sourceOf(signal).on(signal, listener),
    off: (signal, listener) => sourceOf(signal).off(signal, listener),
    end: (exitCode) => {
      showStatus('');
      flushAndExit(exitCode, [stdout, stderr]);
    },
  };
  const guard = new InterruptGuard(guarded, systemClock, stderr);
  let stdin: Readable | undefined;
  return {
    // Opening stdin takes time and may keep the process alive, so only the tools that read it open it.
    get stdin() {
      stdin ??= openStdin();
      return stdin;
    },
    stdout,
    stderr,
    env: process.env,
    cwd: workingDirectory(),
    terminal: {
      get stdin() {
        return isatty(STDIN);
      },
      stdout: process.stdout.isTTY === true,
      stderr: process.stderr.isTTY === true,
      isStdoutFile,
      isStdoutSocket: stdoutStats?.isSocket() === true,
      get isStdinDirectory() {
        return statsOf(STDIN)?.isDirectory() === true;
      },
    },
    calledAs: calledAs(process.argv.slice(1)),
    get columns() {
      return columnsOf(process.stdout);
    },
    onResize(run) {
      process.stdout.on('resize', run);
      return () => process.stdout.off('resize', run);
    },
    clock: systemClock,
    random: systemRandom,
    onInterrupt: (run, waitsFor) => guard.listen(run, waitsFor),
    exit: guarded.end,
    showStatus,
  };
}
