import { safeColouredText } from '../../common/base/text/escape.ts';
import type { CommandContext } from '../framework/context.ts';

const HOME = '\u001b[H';
const CLEAR_LINE = '\u001b[K';
const CLEAR_BELOW = '\u001b[J';

/**
 * Output that is updated in place on a terminal, and redrawn on resize. In a pipe each update is appended. The owner
 * must {@link close} the view.
 */
export class LiveView {
  readonly #io: CommandContext;
  readonly #removeResizeListener: () => void;
  #render: (() => Promise<string>) | undefined;
  #isClosed = false;

  constructor(io: CommandContext) {
    this.#io = io;
    this.#removeResizeListener = io.onResize(() => {
      if (this.#render !== undefined) void this.#draw(this.#render);
    });
  }

  /** Shows the text from `render`, now and after each change of the window's size. */
  show(render: () => Promise<string>): Promise<void> {
    this.#render = render;
    return this.#draw(render);
  }

  async #draw(render: () => Promise<string>): Promise<void> {
    const text = await render();
    if (this.#isClosed || this.#render !== render) return;
    if (!this.#io.terminal.stdout) {
      this.#io.stdout.write(text);
      return;
    }
    // Each line is written over the old text, because clearing the whole screen first causes flicker. A line is cleared before it
    // is written: if the text fills the line, the cursor stays on the last character and clearing would remove it.
    const lines = safeColouredText(text).replaceAll('\n', `\n${CLEAR_LINE}`);
    this.#io.stdout.write(Buffer.from(`${HOME}${CLEAR_LINE}${lines}${CLEAR_BELOW}`));
  }

  close(): void {
    this.#isClosed = true;
    this.#removeResizeListener();
    // The terminal has printed ^C after the text.
    if (this.#render !== undefined && this.#io.terminal.stdout) this.#io.stdout.write('\n');
  }
}
