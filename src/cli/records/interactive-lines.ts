import type { Interface } from 'node:readline';
import { Readable, Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { ReadStream } from 'node:tty';
import type { Timer } from '../../common/base/clock.ts';
import { signalSelf } from '../../common/base/system/processes/signals.ts';
import type { CommandContext } from '../framework/context.ts';
import { printColoured } from '../terminal/terminal.ts';

const HISTORY_LINES = 1000;
/** Control characters except tabs and line ends: keys that edit the line. */
const EDITING_KEY = /(?![\t\r\n])\p{Cc}/u;
/**
 * A terminal delivers a long paste in several chunks. They are joined first, because each insertion redraws the whole
 * line.
 */
const LONG_CHUNK_LENGTH = 500;
const NEXT_CHUNK_TIMEOUT_MS = 20;

/** Passes keys to readline, which needs a terminal and must get each character separately. */
class KeyStream extends Readable {
  readonly #terminal: CommandContext['stdin'];

  constructor(terminal: CommandContext['stdin']) {
    super({ read() {} });
    this.#terminal = terminal;
  }

  setRawMode(isRaw: boolean): void {
    const terminal = this.#terminal;
    if (terminal instanceof ReadStream) terminal.setRawMode(isRaw);
  }
}

/** Collects pasted text. Readline processes the whole line again for each key, which takes minutes for a long line. */
class PasteBuffer {
  readonly #clock: CommandContext['clock'];
  readonly #insert: (text: string) => void;
  #text = '';
  #timer: Timer | undefined;

  constructor(clock: CommandContext['clock'], insert: (text: string) => void) {
    this.#clock = clock;
    this.#insert = insert;
  }

  /** Returns false when the chunk is not pasted text: it is a single key, or contains editing keys. */
  tryAppend(chunk: string): boolean {
    if (chunk.length < 2 || EDITING_KEY.test(chunk)) return false;
    this.#text += chunk;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (chunk.length < LONG_CHUNK_LENGTH) this.end();
    else this.#timer = this.#clock.schedule(NEXT_CHUNK_TIMEOUT_MS, () => this.end());
    return true;
  }

  /** Inserts the collected text. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const text = this.#text;
    this.#text = '';
    if (text !== '') this.#insert(text);
  }
}

/** Adapts stdout to the terminal stream that readline needs. */
class ReadlineOutput extends Writable {
  readonly #io: CommandContext;

  constructor(io: CommandContext) {
    super({
      decodeStrings: false,
      write(chunk, _encoding, done) {
        io.stdout.write(Buffer.from(chunk));
        done();
      },
    });
    this.#io = io;
  }

  get columns(): number {
    return this.#io.columns;
  }
}

/**
 * Reads lines that a person types or pastes at a terminal. The lines can be edited, the up key brings back earlier lines, and
 * there is no limit on the length. The terminal's own line mode cuts a line at 4095 bytes and treats arrow keys as text.
 */
export class InteractiveLineReader {
  readonly #io: CommandContext;
  readonly #prompt: string;
  readonly #interrupt: () => void;
  #lines: string[] = [];
  #isClosed = false;
  #wake: () => void = () => {};
  #editor: Interface | undefined;

  /** @param interrupt called on Ctrl-C; the terminal does not turn Ctrl-C into a signal while lines are edited */
  constructor(io: CommandContext, prompt: string, interrupt: () => void = () => signalSelf('SIGINT')) {
    this.#io = io;
    this.#prompt = prompt;
    this.#interrupt = interrupt;
  }

  /** Yields the lines that were typed since the last time, until Ctrl-D, Ctrl-C or the end of the input. */
  async *read(): AsyncGenerator<readonly string[]> {
    const { createInterface } = await import('node:readline');
    const { stdin } = this.#io;
    const keys = new KeyStream(stdin);
    const editor = createInterface({
      input: keys,
      output: new ReadlineOutput(this.#io),
      terminal: true,
      prompt: this.#prompt,
      historySize: HISTORY_LINES,
    });
    this.#editor = editor;
    editor.on('line', (line) => {
      this.#lines.push(line);
      this.#wake();
    });
    editor.on('SIGINT', () => {
      // From now on the terminal sends a signal for Ctrl-C again. The tool closes its input when the signal arrives.
      keys.setRawMode(false);
      this.#interrupt();
    });
    editor.on('close', () => {
      this.#isClosed = true;
      this.#io.stdout.write('\n');
      this.#wake();
    });
    const paste = new PasteBuffer(this.#io.clock, (text) => editor.write(text));
    const decoder = new StringDecoder('utf8');
    stdin.on('data', (chunk: Buffer) => {
      const text = decoder.write(chunk);
      if (paste.tryAppend(text)) return;
      paste.end();
      // Each character is sent separately: readline treats several characters in one event as pasted text and appends it to the
      // line.
      for (const character of text) keys.emit('data', character);
    });
    stdin.on('close', () => editor.close());
    stdin.on('end', () => {
      paste.end();
      editor.close();
    });
    // An earlier prompt may have paused stdin, and adding a listener does not resume it.
    stdin.resume();
    try {
      yield* this.#batches(editor);
    } finally {
      editor.close();
      stdin.pause();
    }
  }

  /** Discards the lines that were not yielded yet, and returns their count. */
  drop(): number {
    const count = this.#lines.length;
    this.#lines = [];
    return count;
  }

  /** Prints a line below the line that is being typed. Readline then draws the typed line again. */
  print(text: string): void {
    const isTyping = !this.#isClosed && (this.#editor?.line ?? '') !== '';
    printColoured(this.#io, `${isTyping ? '\n' : ''}${text}\n`);
  }

  async *#batches(editor: Interface): AsyncGenerator<readonly string[]> {
    while (!this.#isClosed || this.#lines.length > 0) {
      if (this.#lines.length === 0) {
        editor.prompt(true);
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
      const lines = this.#lines;
      this.#lines = [];
      if (lines.length > 0) yield lines;
    }
  }
}
