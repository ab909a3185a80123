/**
 * Detects UTF-16. Nearly all pairs of bytes are valid UTF-16, so only line endings distinguish it from other encodings.
 */

import { isUtf8 } from 'node:buffer';

export type Utf16 = 'UTF-16LE' | 'UTF-16BE';

/** So many characters at the start of a line are searched for another encoding. */
export const LINE_SAMPLE_LENGTH = 4096;

// A pattern with Unicode classes takes long to make, so these are made at their first use.
const notText = () => /(?![\t\r\n])[\p{Cc}\p{Cs}\p{Co}\p{Cn}]/u;
/** Three letters of an alphabet, or kana. Random bytes mostly give Chinese and Korean characters. */
const word = () => /(?:(?=[\p{L}\p{M}])[A-\u09ff\u0b00-\u1fff\u3040-\u30ff]){3}/u;
/** The characters that single-byte line endings become when they are decoded as UTF-16. */
const MAY_BE_LINE_END = /[\u0a00-\u0aff\u0d00-\u0dff]/;
const SINGLE_BYTE_CRLF = /^[\t -\xff]*\r\n/;
/** A line of one character becomes a code of the Gurmukhi block, of which many are no character. */
const shortLine = () => /^[\u0a20-\u0a7e]*(?=\p{Cn})[\u0a20-\u0a7e]/u;
/** On bytes in little-endian order: two characters, then one with a line feed. Gurmukhi can follow `•` and `…` in this way. */
const SINGLE_BYTE_LF = /^(?:[\t\r\n -\xff]{2})*?(?![\t\r\n"&] )[\t\r\n -\xff][ -\xff][\t\r\n -\xff]\n/;

/** Reads all whole pairs of bytes, without a check. */
export function utf16Text(bytes: Buffer, encoding: Utf16): string {
  const even = bytes.subarray(0, bytes.length & ~1);
  return (encoding === 'UTF-16BE' ? Buffer.from(even).swap16() : even).toString('utf16le');
}

/** True when the first bytes of an input are lines of text in this encoding, in any script. */
export function hasUtf16Lines(sample: Buffer, encoding: Utf16): boolean {
  const text = utf16Text(sample, encoding).replace(/[\ud800-\udbff]$/, '');
  return (text.includes('\r\n') || (text.includes('\n') && word().test(text))) && !notText().test(text);
}

function isSingleByteLine(line: string, encoding: Utf16): boolean {
  if (!MAY_BE_LINE_END.test(line)) return false;
  if (shortLine().test(line.slice(0, LINE_SAMPLE_LENGTH))) return true;
  const bytes = Buffer.from(line.slice(0, LINE_SAMPLE_LENGTH), 'utf16le');
  const length = SINGLE_BYTE_LF.exec(bytes.toString('latin1'))?.[0].length;
  if (encoding === 'UTF-16BE') bytes.swap16();
  if (length !== undefined && isUtf8(bytes.subarray(0, length))) return true;
  // A Malayalam letter has the bytes of an empty line in big-endian order.
  const crlf = SINGLE_BYTE_CRLF.exec(bytes.toString('latin1'))?.[0];
  return crlf !== undefined && (encoding === 'UTF-16LE' || crlf.length > 2);
}

/** The index of the first line that is really lines of ASCII or UTF-8, as `>>` of another program adds them; -1 when there is none. */
export function firstSingleByteLine(text: string, encoding: Utf16): number {
  return MAY_BE_LINE_END.test(text) ? text.split('\n').findIndex((line) => isSingleByteLine(line, encoding)) : -1;
}
