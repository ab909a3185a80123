import { BACKSLASH, QUOTE, SPACE } from './ascii.ts';
import { LineError } from './line-scanner.ts';

const STAR = 0x2a;
const SLASH = 0x2f;

/** Overwrites the comments in lines of JSON with spaces, so that each value keeps its line and column. */
export class JsonCommentStripper {
  /** The first line of the comment that is open. */
  #openLine: number | undefined;

  get isOpen(): boolean {
    return this.#openLine !== undefined;
  }

  strip(line: Buffer, lineNumber: number): void {
    if (this.#openLine === undefined && !line.includes(SLASH)) return;
    let at = this.#openLine === undefined ? 0 : this.#stripBlock(line, 0, 0);
    while (at < line.length) {
      const byte = line[at++];
      if (byte === QUOTE) {
        while (at < line.length && line[at] !== QUOTE) at += line[at] === BACKSLASH ? 2 : 1;
        at++;
      } else if (byte === SLASH && line[at] === SLASH) {
        line.fill(SPACE, at - 1);
        return;
      } else if (byte === SLASH && line[at] === STAR) {
        this.#openLine = lineNumber;
        at = this.#stripBlock(line, at - 1, at + 1);
      }
    }
  }

  /** Throws LineError when the input ends within a comment. */
  end(): void {
    if (this.#openLine !== undefined) throw new LineError(this.#openLine, 'it begins a comment that has no end');
  }

  /** Returns the position behind the comment, or the end of the line. */
  #stripBlock(line: Buffer, start: number, textStart: number): number {
    const found = line.indexOf('*/', textStart);
    const end = found < 0 ? line.length : found + 2;
    if (found >= 0) this.#openLine = undefined;
    line.fill(SPACE, start, end);
    return end;
  }
}
