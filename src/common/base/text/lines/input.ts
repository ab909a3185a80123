import { isUtf8 } from 'node:buffer';
import { hasBomAt, TextError, TextStreamDecoder } from '../decode.ts';
import { CARRIAGE_RETURN, LINE_FEED } from './ascii.ts';
import { type EntryHandler, JsonSplitter } from './json-splitter.ts';
import { LineError, LineScanner } from './line-scanner.ts';

export type InputEncoding = 'auto' | 'latin1' | 'binary';

export interface InputSettings {
  /** The name of the input in errors about its encoding. */
  readonly name?: string;
  readonly encoding: InputEncoding;
  /**
   * `lines`: one entry per line. The others read JSON values: `value` keeps a top-level array as one entry, `items`
   * splits it into its elements, and `records` also allows comments and trailing commas.
   */
  readonly inputFormat: 'lines' | 'value' | 'items' | 'records';
  readonly maxBytes: number;
  /** Is called once, with the first line that is not UTF-8. */
  readonly onNotUtf8: ((lineNumber: number) => void) | undefined;
  /** Is called once, with the first line that has a NUL byte. */
  readonly onNul?: ((lineNumber: number) => void) | undefined;
  /** True when NUL is no sign of UTF-16, because it separates the parts of a line. */
  readonly mayHaveNul?: boolean | undefined;
  /**
   * Called with each line as a range of a buffer, unless the line is inside a JSON value or comment. Returns true when
   * it has consumed the line as one entry, which avoids allocating the entry.
   */
  readonly tryFastPath?: ((source: Buffer, start: number, end: number, lineNumber: number) => boolean) | undefined;
}

const UTF8_BOM = Buffer.from('\uFEFF');

/**
 * Splits the input of `ottla produce`, or of a seed (a file of initial data), into the entries that become records. Its
 * methods throw LineError and TextError.
 */
export class RecordInput {
  readonly #encoding: InputEncoding;
  readonly #decoder: TextStreamDecoder;
  readonly #scanner: LineScanner;
  readonly #splitter: JsonSplitter | undefined;
  #onNotUtf8: InputSettings['onNotUtf8'];
  #onNul: InputSettings['onNul'];
  /** True when the lines that come next must be looked at one by one. Whole chunks are checked much faster. */
  #needsLineCheck = false;
  /** True while the input is JSON whose lines may end with a carriage return alone, because it has shown no line feed. */
  #mayHaveCrLineEnds: boolean;

  constructor(
    { name = 'the input', encoding, inputFormat, maxBytes, onNotUtf8, onNul, mayHaveNul, tryFastPath }: InputSettings,
    onEntry: EntryHandler,
  ) {
    this.#encoding = encoding;
    this.#decoder = new TextStreamDecoder({ name, mayHaveNul });
    this.#onNotUtf8 = encoding === 'auto' ? onNotUtf8 : undefined;
    this.#onNul = encoding === 'binary' ? undefined : onNul;
    const splitter = inputFormat === 'lines' ? undefined : new JsonSplitter(onEntry, inputFormat, maxBytes);
    this.#splitter = splitter;
    this.#mayHaveCrLineEnds = (inputFormat === 'items' || inputFormat === 'records') && encoding !== 'binary';
    const isText = encoding !== 'binary';
    const onLine = (source: Buffer, from: number, to: number): void => {
      const { lineCount } = this.#scanner;
      // Lines of Windows files end with a carriage return.
      const end = isText && to > from && source[to - 1] === CARRIAGE_RETURN ? to - 1 : to;
      const start = isText && end - from >= UTF8_BOM.length && hasBomAt(source, from) ? from + UTF8_BOM.length : from;
      if (this.#needsLineCheck) this.#checkEncoding(source.subarray(start, end), lineCount);
      if (splitter?.isIncomplete !== true && tryFastPath?.(source, start, end, lineCount)) return;
      const line = source.subarray(start, end);
      if (splitter) splitter.push(line, lineCount);
      else onEntry(line, lineCount);
    };
    this.#scanner = new LineScanner(onLine, true, maxBytes);
  }

  push(chunk: Buffer): void {
    this.#scan(this.#encoding === 'binary' ? chunk : this.#decoder.push(chunk));
  }

  end(): void {
    if (this.#encoding !== 'binary') this.#scan(this.#decoder.end());
    this.#scanner.end();
    this.#splitter?.end();
  }

  #checkEncoding(line: Buffer, lineNumber: number): void {
    if (this.#onNul && line.includes(0)) {
      // Only the first such line is checked: among many binary ones, some end like this by chance.
      if (line.at(-2) === CARRIAGE_RETURN && line.at(-1) === 0) {
        const hint = 'save it as UTF-8 (--encoding binary sends bytes as they are)';
        throw new LineError(lineNumber, `it is UTF-16, but the input as a whole is not; ${hint}`);
      }
      this.#onNul(lineNumber);
      this.#onNul = undefined;
    } else if (this.#onNotUtf8 && !isUtf8(line)) {
      this.#onNotUtf8(lineNumber);
      this.#onNotUtf8 = undefined;
    }
  }

  /**
   * Replaces CR with LF. In the first line, a final CR may be half of a CRLF; it is kept, and is whitespace for JSON.
   */
  #withLineFeeds(bytes: Buffer): Buffer {
    if (!bytes.includes(CARRIAGE_RETURN)) return bytes;
    const copy = Buffer.from(bytes);
    const end = copy.length - (this.#scanner.lineCount === 0 ? 1 : 0);
    for (let at = 0; at < end; at++) if (copy[at] === CARRIAGE_RETURN) copy[at] = LINE_FEED;
    return copy;
  }

  #scan(bytes: Buffer): void {
    if (this.#encoding === 'latin1' && this.#decoder.encoding?.startsWith('UTF-16')) {
      throw new TextError('the input', 'not text', 'is UTF-16, not Latin-1; omit --encoding');
    }
    if (this.#encoding === 'latin1' && (this.#decoder.hadBom || bytes.includes(UTF8_BOM))) {
      throw new TextError(
        'the input',
        'not text',
        'has the byte order mark of UTF-8, so it is not Latin-1; omit --encoding',
      );
    }
    const isInvalid =
      (this.#onNotUtf8 !== undefined && !isUtf8(bytes)) || (this.#onNul !== undefined && bytes.includes(0));
    const { lineCount } = this.#scanner;
    this.#needsLineCheck ||= isInvalid;
    this.#mayHaveCrLineEnds &&= !bytes.includes(LINE_FEED);
    const lines = this.#mayHaveCrLineEnds ? this.#withLineFeeds(bytes) : bytes;
    this.#scanner.push(this.#encoding === 'latin1' ? fromLatin1(lines) : lines);
    if (this.#scanner.lineCount > lineCount) this.#needsLineCheck = isInvalid;
  }
}

/** Windows-1252 has these characters where Latin-1 has control characters, and is often labeled Latin-1. */
const WINDOWS_1252 = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';

export function fromLatin1(bytes: Buffer): Buffer {
  return Buffer.from(
    bytes.toString('latin1').replace(/[\x80-\x9f]/g, (code) => WINDOWS_1252.charAt(code.charCodeAt(0) - 0x80)),
  );
}
