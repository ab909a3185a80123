/** `--format`: prints each record through a pattern with the tokens and escapes of kcat. */
import { InvalidArgumentError } from 'commander';
import { keySpan, type Span, spanOf, valueSpan } from '../../../client/consumer/fetched-record.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import type { DisplayRecord } from '../../records/record-source.ts';
import type { RecordPrinter } from './printers.ts';
import { safeBytes } from './safe-text.ts';

const TOKENS = ['t', 'p', 'o', 'T', 'k', 's', 'v', 'h', 'K', 'S', 'V', 'R'] as const;
type Token = (typeof TOKENS)[number];

/** A token and the literal text before it. The last segment has only text. */
interface Segment {
  readonly text: Buffer;
  readonly token: Token | undefined;
}

/** A parsed `--format`. */
export interface RecordFormat {
  readonly segments: readonly Segment[];
  /** Warnings about parts that are printed as in kcat, but probably not as the user intended. */
  readonly warnings: readonly string[];
}

export const TOKENS_TEXT =
  '%t topic, %p partition, %o offset, %T time in ms, %k key, %s or %v value, %h headers, %K and %S size of key and value';

const NAMED_ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
/**
 * A numeric escape in hex, octal or decimal, another escape, or plain text. kcat passes the digits to C's `strtoul`,
 * but only if the first one is 0 to 9. So a numeric escape consumes all following digits, and `\xff` is not one.
 */
const TEXT_PART =
  /\\(?:x?0[xX]([\da-fA-F]+)|x(\d[\da-fA-F]*)|(0[0-7]*)|(\d+)|x([a-fA-F][\da-fA-F])|x(.?)|(.))|([^\\]+|\\)/gsu;
const ULONG_MAX = 2n ** 64n - 1n;
/** Braces after a token. In rpk they change how the token is printed; kcat prints them as text. */
const BRACES = /^\{(?:(\w+)\}|(unpack|go|strftime)\W|%[kvKV])/;
const RPK_MODIFIER = /^(?:hex\d*|base64(?:raw)?|(?:big|little)\d+|ascii|number|byte|bool|json)$/i;

function byteOf(number: string): Buffer {
  const value = BigInt(number);
  return Buffer.of(value > ULONG_MAX ? 0xff : Number(value & 0xffn));
}

function bytesOf(text: string, warnings: Set<string>): Buffer {
  const parts = [...text.matchAll(TEXT_PART)].map((part) => {
    const [match, prefixed, hex = prefixed, octal, decimal, letters, afterX, escaped, plain] = part;
    if (hex !== undefined) return byteOf(`0x${hex}`);
    if (octal !== undefined) return byteOf(`0o${octal}`);
    if (decimal !== undefined) return byteOf(decimal);
    if (letters !== undefined)
      warnings.add(`${match} prints "${letters}", as in kcat; for that byte, write \\x0${letters}`);
    return Buffer.from(letters ?? afterX ?? plain ?? NAMED_ESCAPES[escaped ?? ''] ?? escaped ?? '');
  });
  return Buffer.concat(parts);
}

function checkBraces(token: Token, following: string, warnings: Set<string>): void {
  const [found, word, layout] = BRACES.exec(following) ?? [];
  if (found === undefined || (word === undefined && layout === undefined && token !== 'h')) return;
  const tokenText = safeLine(`%${token}${word === undefined ? '{…}' : found}`);
  // kcat has no %v or %V, so braces after them cannot come from a kcat pattern.
  if (word !== undefined && !RPK_MODIFIER.test(word) && token !== 'v' && token !== 'V') {
    warnings.add(`the braces of ${tokenText} are printed as text; write \\{ to confirm that`);
    return;
  }
  throw new InvalidArgumentError(
    `${tokenText} is no token: ottla has none of rpk's modifiers. --output json shows any bytes, and \\{ prints a brace.`,
  );
}

/** Parses `--format`. As in rpk, `json` is equivalent to `--output json`. */
export function parseFormat(pattern: string): RecordFormat | 'json' {
  if (pattern === 'json') return pattern;
  const warnings = new Set<string>();
  const segments: Segment[] = [];
  let texts: Buffer[] = [];
  // kcat finds the tokens first, so a backslash does not escape a percent sign.
  for (const { 0: match, 1: letter, index } of pattern.matchAll(/%(.?)|[^%]+/gsu)) {
    if (letter === undefined || letter === '%') {
      texts.push(bytesOf(letter ?? match, warnings));
      continue;
    }
    const token = TOKENS.find((known) => known === letter);
    if (token === undefined)
      throw new InvalidArgumentError(`${safeLine(match)} is no token. There are ${TOKENS_TEXT}, and %% for %.`);
    checkBraces(token, pattern.slice(index + match.length), warnings);
    segments.push({ text: Buffer.concat(texts), token });
    texts = [];
  }
  return { segments: [...segments, { text: Buffer.concat(texts), token: undefined }], warnings: [...warnings] };
}

/** Prints the bytes of records as they are. At a terminal it escapes control characters, so a record cannot control the terminal. */
export class FormatPrinter implements RecordPrinter {
  readonly #segments: readonly Segment[];
  readonly #isTerminal: boolean;

  constructor({ segments }: RecordFormat, isTerminal: boolean) {
    this.#segments = segments;
    this.#isTerminal = isTerminal;
  }

  print(record: DisplayRecord, output: OutputBuffer): void {
    for (const { text, token } of this.#segments) {
      output.write(text);
      if (token !== undefined) this.#writeToken(token, record, output);
    }
  }

  #writeToken(token: Token, record: DisplayRecord, output: OutputBuffer): void {
    if (token === 's' || token === 'v') this.#writeBytes(valueSpan(record), output);
    else if (token === 'k') this.#writeBytes(keySpan(record), output);
    else if (token === 'o') output.writeInteger(record.offset);
    else if (token === 'p') output.writeInteger(record.partition);
    else if (token === 't') output.writeText(record.topic);
    else if (token === 'T') output.writeInteger(record.timestampMs ?? -1);
    else if (token === 'K') output.writeInteger(keySpan(record).length);
    else if (token === 'S' || token === 'V') output.writeInteger(valueSpan(record).length);
    else if (token === 'h') this.#writeHeaders(record, output);
    else {
      const size = Buffer.allocUnsafe(4);
      size.writeInt32BE(valueSpan(record).length);
      this.#writeBytes(spanOf(size), output);
    }
  }

  #writeHeaders({ headers }: DisplayRecord, output: OutputBuffer): void {
    for (const [index, { key, keyBytes, value }] of headers.entries()) {
      if (index > 0) output.writeText(',');
      this.#writeBytes(spanOf(keyBytes ?? Buffer.from(key)), output);
      output.writeText(value === null ? '=NULL' : '=');
      this.#writeBytes(spanOf(value), output);
    }
  }

  #writeBytes({ buffer, start, length }: Span, output: OutputBuffer): void {
    if (length <= 0) return;
    if (this.#isTerminal) output.writeText(safeBytes(buffer.subarray(start, start + length)));
    else output.writeSlice(buffer, start, start + length);
  }
}
