/** Decodes all user files and streams to text. docs/reference/file-formats.md states the rules. */

import { isUtf8 } from 'node:buffer';
import { resolve } from 'node:path';
import { isPipeOrDevice } from '../system/files/bounded-read.ts';
import { systemErrorOf } from '../system/files/disk-error.ts';
import { type FileSystem, nodeFileSystem } from '../system/files/file-system.ts';
import { firstSingleByteLine, hasUtf16Lines, LINE_SAMPLE_LENGTH, type Utf16, utf16Text } from './utf16.ts';

const MIB = 1024 * 1024;
/** The default size limit of a file. */
const MAX_TEXT_FILE_BYTES = 16 * MIB;

export type TextEncoding = 'UTF-8' | Utf16 | 'Latin-1';
export type TextProblem = 'missing' | 'directory' | 'unreadable' | 'too large' | 'not text' | 'malformed';

/** A file or stream that cannot be read as text. The message is the name, then the cause, without a trailing period. */
export class TextError extends Error {
  readonly problem: TextProblem;
  /** The message without the name, such as "is a directory, not a file". */
  readonly reason: string;
  /** The name of the file or stream. */
  readonly source: string;

  constructor(name: string, problem: TextProblem, reason: string, cause?: unknown) {
    super(`${name} ${reason}`, cause === undefined ? undefined : { cause });
    this.name = 'TextError';
    this.problem = problem;
    this.reason = reason;
    this.source = name;
  }
}

export interface DecodeOptions {
  /** The name of the input in errors. */
  readonly name?: string | undefined;
  /** The treatment of bytes that are not UTF-8: an error that names the line (the default), or such lines are Latin-1. */
  readonly invalidUtf8?: 'reject' | 'latin1' | undefined;
}

export interface ReadFileOptions extends DecodeOptions {
  /** {@link MAX_TEXT_FILE_BYTES} by default. */
  readonly maxBytes?: number | undefined;
  /** The directory that a relative path starts from. Errors show the path as it was given. */
  readonly cwd?: string | undefined;
  readonly fileSystem?: FileSystem | undefined;
  /** True for a file that a running broker reads: waiting for a pipe would stop its only thread. */
  readonly rejectsPipes?: boolean | undefined;
}

export interface DecodedText {
  readonly text: string;
  readonly encoding: TextEncoding;
  /** True when a byte order mark was removed, at the start or from the start of a later line. */
  readonly hadBom: boolean;
}

interface DetectedEncoding {
  readonly encoding: Exclude<TextEncoding, 'Latin-1'>;
  readonly bomBytes: number;
}

const SAMPLE_BYTES = 512;
/** UTF-16 without ASCII characters may have its first NUL byte only at the end of a line. */
const LINES_SAMPLE_BYTES = 64 * 1024;
const LINE_FEED = 0x0a;
const EMPTY: Buffer = Buffer.alloc(0);
// `cat a b` leaves the BOM of b at the start of a line.
const BOMS_AT_LINE_STARTS = /(?<=^|[\r\n])\uFEFF+/g;
const LONE_SURROGATE = /\p{Surrogate}/u;

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
const startsWith = (bytes: Buffer, ...start: number[]): boolean => start.every((byte, at) => bytes[at] === byte);
const isAsciiText = (code: number): boolean =>
  (code >= 0x20 && code < 0x7f) || code === 9 || code === 10 || code === 13;

/** True when the sample, read in units of `width` bytes, has no NUL and is ASCII text for at least `share` of its units. */
function looksWide(sample: Buffer, width: 2 | 4, order: 'LE' | 'BE', share: number): boolean {
  const units = Math.floor(sample.length / width);
  let ascii = 0;
  for (let unit = 0; unit < units; unit++) {
    const code = sample[`readUInt${order}`](unit * width, width);
    if (code === 0) return false;
    if (isAsciiText(code)) ascii++;
  }
  return ascii >= 2 && ascii >= units * share;
}

function detectEncoding(bytes: Buffer, name: string): DetectedEncoding {
  if (startsWith(bytes, 0xef, 0xbb, 0xbf)) return { encoding: 'UTF-8', bomBytes: 3 };
  const sample = bytes.subarray(0, SAMPLE_BYTES);
  const hasNul = sample.includes(0);
  if (
    startsWith(bytes, 0xff, 0xfe, 0, 0) ||
    startsWith(bytes, 0, 0, 0xfe, 0xff) ||
    (hasNul && (looksWide(sample, 4, 'LE', 0.9) || looksWide(sample, 4, 'BE', 0.9)))
  )
    throw new TextError(name, 'not text', 'is in UTF-32; save it as UTF-8');
  if (startsWith(bytes, 0xff, 0xfe)) return { encoding: 'UTF-16LE', bomBytes: 2 };
  if (startsWith(bytes, 0xfe, 0xff)) return { encoding: 'UTF-16BE', bomBytes: 2 };
  if (hasNul && looksWide(sample, 2, 'LE', 0.5)) return { encoding: 'UTF-16LE', bomBytes: 0 };
  if (hasNul && looksWide(sample, 2, 'BE', 0.5)) return { encoding: 'UTF-16BE', bomBytes: 0 };
  const lines = bytes.subarray(0, LINES_SAMPLE_BYTES);
  const wide = lines.includes(0) && (['UTF-16LE', 'UTF-16BE'] as const).find((order) => hasUtf16Lines(lines, order));
  return { encoding: wide || 'UTF-8', bomBytes: 0 };
}

function countLineFeeds(text: string, end = text.length): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0 && at < end; at = text.indexOf('\n', at + 1)) count++;
  return count;
}

function firstLineThatIsNotUtf8(bytes: Buffer): number {
  for (let line = 1, start = 0; ; line++) {
    const end = bytes.indexOf(LINE_FEED, start);
    if (end < 0 || !isUtf8(bytes.subarray(start, end))) return line;
    start = end + 1;
  }
}

// Two editors may have written one file, so each line is checked separately.
function asUtf8IfValid(latin1Line: string): string {
  if (!/[\x80-\xff]/.test(latin1Line)) return latin1Line;
  const bytes = Buffer.from(latin1Line, 'latin1');
  return isUtf8(bytes) ? bytes.toString() : latin1Line;
}

/** Decodes whole characters of UTF-16. The bytes begin in the line `firstLine`, after the text `lineStart`. */
function decodeUtf16(bytes: Buffer, encoding: Utf16, name: string, firstLine: number, lineStart = ''): string {
  const text = utf16Text(bytes, encoding);
  const singleByteLine = firstSingleByteLine(lineStart + text, encoding);
  if (singleByteLine >= 0) {
    const reason = `mixes UTF-16 with another encoding in line ${firstLine + singleByteLine}; save it as UTF-8`;
    throw new TextError(name, 'not text', reason);
  }
  const brokenAt = LONE_SURROGATE.exec(text)?.index ?? (bytes.length % 2 === 1 ? text.length : undefined);
  if (brokenAt === undefined) return text;
  const line = firstLine + countLineFeeds(text, brokenAt);
  throw new TextError(name, 'not text', `begins as UTF-16, but line ${line} is not UTF-16; save it as UTF-8`);
}

/** Does the same as {@link decodeText}, and also tells how the text was stored. */
export function decodeTextWithEncoding(bytes: Uint8Array, options: DecodeOptions = {}): DecodedText {
  const { name = 'The input', invalidUtf8 = 'reject' } = options;
  const detected = detectEncoding(asBuffer(bytes), name);
  const body = asBuffer(bytes).subarray(detected.bomBytes);
  const encoding = detected.encoding === 'UTF-8' && !isUtf8(body) ? 'Latin-1' : detected.encoding;
  const raw =
    detected.encoding === 'UTF-8'
      ? body.toString(encoding === 'UTF-8' ? 'utf8' : 'latin1')
      : decodeUtf16(body, detected.encoding, name, 1);
  const nul = raw.indexOf('\0');
  if (nul >= 0) {
    const line = 1 + countLineFeeds(raw, nul);
    throw new TextError(name, 'not text', `is not text, or mixes encodings: line ${line} has a NUL byte`);
  }
  if (encoding === 'Latin-1' && invalidUtf8 === 'reject')
    throw new TextError(name, 'not text', `is not UTF-8 in line ${firstLineThatIsNotUtf8(body)}; save it as UTF-8`);
  const withBoms = encoding === 'Latin-1' ? raw.replace(/[^\r\n]+/g, asUtf8IfValid) : raw;
  const text = withBoms.replace(BOMS_AT_LINE_STARTS, '');
  if (text.startsWith('{\\rtf')) throw new TextError(name, 'not text', 'is rich text (RTF); save it as plain text');
  return { text, encoding, hadBom: detected.bomBytes > 0 || text.length < withBoms.length };
}

/**
 * Decodes UTF-8, or UTF-16 with or without a byte order mark. Marks are removed; line ends stay as they are.
 * Throws TextError for UTF-32, for NUL bytes and for invalid bytes.
 */
export function decodeText(bytes: Uint8Array, options: DecodeOptions = {}): string {
  return decodeTextWithEncoding(bytes, options).text;
}

function readError(name: string, error: unknown): TextError {
  const code = systemErrorOf(error)?.code;
  if (code === 'ENOENT' || code === 'ENOTDIR') return new TextError(name, 'missing', 'does not exist', error);
  const cause = code === 'EACCES' || code === 'EPERM' ? 'permission denied' : (error as Error).message;
  return new TextError(name, 'unreadable', `cannot be read: ${cause}`, error);
}

/** Reads the bytes of a user's file, pipe or device, and never more than the limit. Throws TextError. */
export function readUserFile(path: string, options: ReadFileOptions = {}): Buffer {
  const { name = path, maxBytes = MAX_TEXT_FILE_BYTES, cwd, fileSystem = nodeFileSystem } = options;
  const resolvedPath = cwd === undefined || path === '/dev/stdin' ? path : resolve(cwd, path);
  let isDirectory: boolean;
  let bytes: Buffer | undefined;
  try {
    if (options.rejectsPipes === true && isPipeOrDevice(resolvedPath)) throw new Error('it is a pipe or a device');
    isDirectory = fileSystem.isDirectory(resolvedPath);
    if (!isDirectory && !(fileSystem.exists(resolvedPath) && fileSystem.fileSizeBytes(resolvedPath) > maxBytes))
      bytes = fileSystem.readFile(resolvedPath, maxBytes + 1);
  } catch (error) {
    throw readError(name, error);
  }
  if (isDirectory) throw new TextError(name, 'directory', 'is a directory, not a file');
  if (bytes !== undefined && bytes.length <= maxBytes) return bytes;
  const limit = maxBytes % MIB === 0 ? `${maxBytes / MIB} MiB` : `${maxBytes} bytes`;
  throw new TextError(name, 'too large', `is larger than the limit of ${limit}`);
}

/** True for a file that can be read in chunks and repeatedly; false for a pipe or a device. Throws TextError. */
export function isRegularFile(path: string, { name = path, cwd = '' }: ReadFileOptions): boolean {
  const resolvedPath = resolve(cwd, path);
  try {
    if (path === '/dev/stdin' || isPipeOrDevice(resolvedPath)) return false;
    if (!nodeFileSystem.isDirectory(resolvedPath)) {
      nodeFileSystem.open(resolvedPath, 'read').close();
      return true;
    }
  } catch (error) {
    throw readError(name, error);
  }
  throw new TextError(name, 'directory', 'is a directory, not a file');
}

/** Reads a user's file as text: {@link readUserFile}, then {@link decodeText}. Throws TextError. */
export function readTextFile(path: string, options: ReadFileOptions = {}): string {
  return decodeText(readUserFile(path, options), { ...options, name: options.name ?? path });
}

/** Removes the byte order mark that `cat a b` leaves at the start of a line of UTF-8. It copies nothing. */
export function stripBom(line: Buffer): Buffer {
  return hasBomAt(line, 0) ? line.subarray(3) : line;
}

/** True when the byte order mark of UTF-8 stands at this position. */
export function hasBomAt(bytes: Buffer, at: number): boolean {
  return bytes[at] === 0xef && bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf;
}

/**
 * Turns the chunks of a stream into chunks of UTF-8 without the first byte order mark. UTF-16 is converted. All other
 * bytes pass without a copy and without a check, so a caller that needs text checks each line with `isUtf8`.
 */
export class TextStreamDecoder {
  readonly #name: string;
  readonly #mayHaveNul: boolean;
  #encoding: DetectedEncoding['encoding'] | undefined;
  /** The first bytes, until they tell the encoding; later, the start of a character of UTF-16. */
  #pending = EMPTY;
  #line = 1;
  #lineStart = '';
  #hadBom = false;

  /** `mayHaveNul` is for text in which NUL is expected. UTF-16 then needs its byte order mark. */
  constructor(options: Pick<DecodeOptions, 'name'> & { readonly mayHaveNul?: boolean | undefined } = {}) {
    this.#name = options.name ?? 'The input';
    this.#mayHaveNul = options.mayHaveNul === true;
  }

  /** Undefined until enough bytes have come. */
  get encoding(): TextEncoding | undefined {
    return this.#encoding;
  }

  /** True when the stream began with a byte order mark. */
  get hadBom(): boolean {
    return this.#hadBom;
  }

  /** Returns the next bytes of UTF-8, which may be none. Throws TextError for UTF-32 and for broken UTF-16. */
  push(chunk: Buffer): Buffer {
    return this.#encoding === 'UTF-8' ? chunk : this.#convert(chunk, false);
  }

  /** Returns the bytes that were held back. Call it once, when the stream has ended. */
  end(): Buffer {
    return this.#encoding === 'UTF-8' ? EMPTY : this.#convert(EMPTY, true);
  }

  #convert(chunk: Buffer, isLast: boolean): Buffer {
    let bytes = this.#pending.length === 0 ? chunk : Buffer.concat([this.#pending, chunk]);
    this.#pending = EMPTY;
    if (this.#mayHaveNul && (bytes[0] ?? 0xff) < 0xef) this.#encoding ??= 'UTF-8';
    if (this.#encoding === undefined) {
      // A short first line must not wait for the second.
      const hasLine = bytes.includes(LINE_FEED);
      const isPlainLine = hasLine && !bytes.includes(0) && (bytes[0] as number) < 0xfe;
      if (bytes.length < (hasLine ? 8 : LINES_SAMPLE_BYTES) && !isPlainLine && !isLast) {
        this.#pending = bytes;
        return EMPTY;
      }
      const { encoding, bomBytes } = detectEncoding(bytes, this.#name);
      this.#encoding = encoding;
      this.#hadBom = bomBytes > 0;
      if (bomBytes > 0) bytes = bytes.subarray(bomBytes);
    }
    if (this.#encoding === 'UTF-8') return bytes;
    let end = isLast ? bytes.length : bytes.length & ~1;
    const highByte = bytes[this.#encoding === 'UTF-16LE' ? end - 1 : end - 2] ?? 0;
    if (!isLast && (highByte & 0xfc) === 0xd8) end -= 2;
    this.#pending = bytes.subarray(end);
    const text = decodeUtf16(bytes.subarray(0, end), this.#encoding, this.#name, this.#line, this.#lineStart);
    const lastLine = text.lastIndexOf('\n') + 1;
    this.#lineStart = ((lastLine > 0 ? '' : this.#lineStart) + text.slice(lastLine)).slice(0, LINE_SAMPLE_LENGTH);
    this.#line += countLineFeeds(text);
    return Buffer.from(text);
  }
}
