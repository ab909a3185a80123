import { Writable } from 'node:stream';
import type { SingleBar } from 'cli-progress';
import { formatCount } from '../../common/base/text/counts.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { CommandContext } from '../framework/context.ts';

/** Nothing is shown for work that takes less time than this. */
const SHOW_DELAY_MS = 500;
/** The highest rate at which the bar is drawn. */
const FRAMES_PER_SECOND = 8;
const BAR_COLUMNS = 20;
const [COMPLETE_CHAR, INCOMPLETE_CHAR] = ['█', '░'];

/** The progress of long work, shown to a person at a terminal. */
export interface Progress {
  /** Sets how much is done, and the total when it has changed. This is cheap and may be called for each step. */
  advanceTo(value: number, total?: number): void;
  /** Removes the bar. The caller that started the progress must always call this. */
  stop(): void;
}

export interface ProgressOptions {
  /** The name of the work, such as `Reading offsets`. */
  readonly label: string;
  /** The counted things, such as `groups`; without it only the time is shown. */
  readonly unit?: string;
  /** The amount of work; without it a rate is shown instead of a bar. */
  readonly total?: number;
  /** True when the total may grow at any time. The elapsed time is then shown instead of the remaining time. */
  readonly hasGrowingTotal?: true;
}

/** A progress that is not shown. */
export const NO_PROGRESS: Progress = { advanceTo() {}, stop() {} };

/**
 * Shows the progress of long work on stderr, starting after half a second. It needs a terminal. It is not shown while stdout is a
 * pipe, because the program that reads the pipe may draw on the same screen.
 */
export function startProgress(io: CommandContext, options: ProgressOptions): Progress {
  return isVisible(io) ? new TerminalProgress(io, options) : NO_PROGRESS;
}

function isVisible({ terminal: { stdout, stderr, isStdoutFile = false } }: CommandContext): boolean {
  return stderr && (stdout || isStdoutFile);
}

/** Prints the progress of work in another process as a line of text. The same conditions as for {@link startProgress} apply. */
export async function printProgress(
  io: CommandContext,
  { label, unit, total }: { readonly label: string; readonly unit: string; readonly total: number },
  value: number,
): Promise<void> {
  if (!isVisible(io)) return;
  await io.stdout.drained();
  const done = value / total;
  const columns = Math.floor(done * BAR_COLUMNS);
  const bar = COMPLETE_CHAR.repeat(columns) + INCOMPLETE_CHAR.repeat(BAR_COLUMNS - columns);
  const counts = `${formatCount(value)} of ${formatCount(total)} ${unit}`;
  io.stderr.write(`${label} ${bar} ${Math.floor(done * 100)}%, ${counts}\n`);
}

/** Shows progress while `work` runs. */
export async function withProgress<T>(
  io: CommandContext,
  options: ProgressOptions,
  work: (progress: Progress) => Promise<T>,
): Promise<T> {
  const progress = startProgress(io, options);
  try {
    return await work(progress);
  } finally {
    progress.stop();
  }
}

function formatOf({ label, unit, total, hasGrowingTotal }: ProgressOptions): string {
  if (unit === undefined) return `${label} … {duration_formatted}`;
  if (total === undefined) return `${label}: {value} {unit}, {rate}/s, {duration_formatted}`;
  const time = hasGrowingTotal ? '{duration_formatted}' : '{eta_formatted} left';
  return `${label} {bar} {percentage}%, {value} of {total} ${unit}, ${time}`;
}

class TerminalProgress implements Progress {
  readonly #io: CommandContext;
  readonly #options: ProgressOptions;
  readonly #startMs: number;
  readonly #timer: { cancel(): void };
  #value = 0;
  #total: number;
  #isStopped = false;
  #bar: SingleBar | undefined;

  constructor(io: CommandContext, options: ProgressOptions) {
    this.#io = io;
    this.#options = options;
    this.#total = options.total ?? 0;
    this.#startMs = io.clock.monotonicMs();
    this.#timer = io.clock.schedule(SHOW_DELAY_MS, () => void this.#show(), true);
  }

  advanceTo(value: number, total = this.#total): void {
    this.#value = value;
    this.#total = total;
    this.#bar?.setTotal(total);
    this.#bar?.update(value, this.#payload());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
    if (this.#bar === undefined) return;
    this.#bar.stop();
    this.#io.showStatus?.('');
    this.#bar = undefined;
  }

  async #show(): Promise<void> {
    const { SingleBar: Bar, Format } = (await import('cli-progress')).default;
    if (this.#isStopped) return;
    this.#bar = new Bar({
      format: safeLine(formatOf(this.#options)),
      stream: this.#stream(),
      barsize: BAR_COLUMNS,
      formatValue: (value, _options, type) => (type === 'percentage' ? String(value) : formatCount(value)),
      // Before any progress, cli-progress passes a placeholder string instead of the remaining seconds.
      formatTime: (seconds, ...more) => (Number.isFinite(Number(seconds)) ? Format.TimeFormat(seconds, ...more) : '?'),
      barCompleteChar: COMPLETE_CHAR,
      barIncompleteChar: INCOMPLETE_CHAR,
      fps: FRAMES_PER_SECOND,
      clearOnComplete: true,
      // Ctrl-C must end the tool as usual and must not leave the terminal changed.
      gracefulExit: false,
      hideCursor: false,
      linewrap: true,
    });
    this.#bar.start(this.#total, this.#value, this.#payload());
  }

  #payload(): { rate: string; unit: string } {
    const { unit = '' } = this.#options;
    const seconds = (this.#io.clock.monotonicMs() - this.#startMs) / 1000;
    return {
      rate: formatCount(Math.round(this.#value / Math.max(seconds, 0.001))),
      unit: this.#value === 1 ? unit.replace(/s$/, '') : unit,
    };
  }

  /** Draws the text of cli-progress as the status line, which any other output removes first. Cursor movements are dropped. */
  #stream(): NodeJS.WritableStream {
    const { showStatus, columns } = this.#io;
    const stream = new Writable({
      write(chunk, _encoding, done) {
        const text = String(chunk);
        if (!text.startsWith('\x1b')) showStatus?.(text);
        done();
      },
    });
    return Object.assign(stream, { isTTY: true, columns });
  }
}
