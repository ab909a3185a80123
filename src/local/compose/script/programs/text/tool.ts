/** What a text tool gets, and the helpers that all of them use. */
import { isUtf8 } from 'node:buffer';
import type { Variables } from '../../call.ts';

export interface Io {
  readonly name: string;
  readonly env: Variables;
  readonly nowMs: number;
  /** The size of the regular file from which stdin is redirected. */
  readonly inputFileSize: number | undefined;
  print(text: string): void;
  printError(text: string): void;
  /** The placeholder for a value that ottla lacks. A script may print it, but no Kafka tool gets it. */
  readonly unknown: (name: string) => string;
  /** `-` is stdin. Undefined for a file that cannot be read. */
  read(file: string): string | undefined;
  /** The names in a directory. Undefined for anything else. */
  list(directory: string): readonly string[] | undefined;
  write(file: string, text: string, isAppending?: boolean): void;
  shell(script: string, input: string): { code: number; stdout: string };
}

/** Returns the exit code. */
export type Tool = (args: readonly string[], io: Io) => number;

/** An error that the real program reports too. */
export class ToolError extends Error {
  readonly exitCode: number;

  constructor(message: string, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;
const RAW_BYTE = /([\udc80-\udcff])/u;

/** A byte that is no UTF-8 becomes a lone surrogate, so that {@link encode} can restore it. */
export const byteCharacter = (byte: number): string => String.fromCharCode(byte < 0x80 ? byte : 0xdc00 + byte);

export function decode(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  return bytes.toString('latin1').replaceAll(SEQUENCE, (text) => {
    const part = Buffer.from(text, 'latin1');
    return isUtf8(part) ? part.toString() : Array.from(part, byteCharacter).join('');
  });
}

export function encode(text: string): Buffer {
  if (!RAW_BYTE.test(text)) return Buffer.from(text);
  return Buffer.concat(text.split(RAW_BYTE).map((part, i) => Buffer.from(part, i % 2 ? 'latin1' : 'utf8')));
}

export const CONTROL_ESCAPES: Variables = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

export function linesOf(text: string, end = '\n'): string[] {
  const lines = text.split(end);
  if (lines.at(-1) === '') lines.pop();
  return lines;
}

export const compare = <T>(one: T, other: T): number => (one < other ? -1 : one > other ? 1 : 0);

/** Reads the files, or else stdin. Returns false when one is missing. */
export function eachInput(files: readonly string[], io: Io, use: (text: string, file: string) => void): boolean {
  let isComplete = true;
  for (const file of files.length > 0 ? files : ['-']) {
    const text = io.read(file);
    if (text !== undefined) use(text, file);
    else io.printError(`${io.name}: ${file}: No such file or directory\n`);
    isComplete &&= text !== undefined;
  }
  return isComplete;
}

export const readFile = (file: string, io: Io, exitCode: number): string =>
  io.read(file) ?? fail(`${file}: No such file or directory`, exitCode);

export function fail(message: string, exitCode?: number): never {
  throw new ToolError(message, exitCode);
}
