import type { Timer } from '../../common/base/clock.ts';
import { sleep } from '../../common/base/clock.ts';
import { safeText } from '../../common/base/text/escape.ts';
import type { CommandContext, ToolOutput } from '../framework/context.ts';
import { createContext } from '../framework/context.ts';
import { usageError } from '../framework/error.ts';
import { messageText } from '../framework/render.ts';
import { LiveView } from '../terminal/live-view.ts';
import { printColoured } from '../terminal/terminal.ts';

const INTERVAL_MS = 1000;
/** The output is marked as stale when a refresh has taken this long. */
const STALE_AFTER_MS = 2000;
const ESCAPE = '\u001b[';
/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const ENTER_ALTERNATE_SCREEN = `${ESCAPE}?1049h${ESCAPE}?25l${ESCAPE}?7l`;
const LEAVE_ALTERNATE_SCREEN = `${ESCAPE}?7h${ESCAPE}?25h${ESCAPE}?1049l`;

function recordingOutput(texts: string[]): ToolOutput {
  return {
    write: (data) => texts.push(data instanceof Uint8Array ? Buffer.from(data).toString() : safeText(data.toString())),
    needsDrain: false,
    drained: () => Promise.resolve(),
    closed: false,
  };
}

/** Truncates output to the terminal height. The last line then counts the omitted lines. */
function truncateToRows(text: string, rows: number): string[] {
  const lines = text.trimEnd().split('\n');
  if (lines.length < rows) return lines;
  const visibleRows = Math.max(rows - 2, 1);
  return [...lines.slice(0, visibleRows), `... and ${lines.length - visibleRows} more lines`];
}

/**
 * Runs a command every second and shows its output in place until Ctrl-C. The last output stays on the screen. Without a
 * terminal it fails with a message.
 */
export async function watch(io: CommandContext, run: (io: CommandContext) => Promise<number>): Promise<number> {
  if (!io.terminal.stdout) throw usageError('--watch needs a terminal as its output', 'Leave it out.');
  let isInterrupted = false;
  let wake = (): void => {};
  const interrupted = new Promise<undefined>((resolve) => {
    wake = () => resolve(undefined);
  });
  const removeSignalHandler = io.onInterrupt(() => {
    isInterrupted = true;
    wake();
  });
  let lastOutput = '';
  const refresh = async (): Promise<void> => {
    const texts: string[] = [];
    const output = recordingOutput(texts);
    // The command must not prompt, because the next redraw would overwrite the prompt.
    const terminal = { stdin: false, stdout: true, stderr: false };
    const onInterrupt: CommandContext['onInterrupt'] = (...hook) => io.onInterrupt(...hook);
    const { name, target } = io;
    await run(
      createContext(io, io.commands, {
        name,
        target,
        stdout: output,
        stderr: { ...output, write: (data) => output.write(data instanceof Uint8Array ? data : messageText(io, data)) },
        terminal,
        onInterrupt,
        isWatching: true,
      }),
    );
    lastOutput = texts.join('');
  };
  let notice = '';
  const render = async () => `${truncateToRows(notice + lastOutput, process.stdout.rows ?? 24).join('\n')}\n`;
  let noticeTimer: Timer | undefined;
  const showStaleNotice = (sinceMs: number): void => {
    const seconds = Math.round((io.clock.monotonicMs() - sinceMs) / 1000);
    notice = `No answer for ${seconds} s${lastOutput === '' ? '.' : '; the output below is old.'}\n`;
    void view.show(render);
    noticeTimer = io.clock.schedule(INTERVAL_MS, () => showStaleNotice(sinceMs));
  };
  io.stdout.write(Buffer.from(ENTER_ALTERNATE_SCREEN));
  const view = new LiveView(io);
  try {
    while (!isInterrupted && !io.stdout.closed) {
      const sinceMs = io.clock.monotonicMs();
      noticeTimer = io.clock.schedule(STALE_AFTER_MS, () => showStaleNotice(sinceMs));
      await Promise.race([refresh(), interrupted]);
      noticeTimer.cancel();
      if (isInterrupted) break;
      notice = '';
      await view.show(render);
      await Promise.race([sleep(io.clock, INTERVAL_MS), interrupted]);
    }
  } finally {
    noticeTimer?.cancel();
    removeSignalHandler();
    view.close();
    io.stdout.write(Buffer.from(LEAVE_ALTERNATE_SCREEN));
    printColoured(io, notice + lastOutput);
  }
  return 0;
}
