import { isUtf8 } from 'node:buffer';
import { byteEscape, safeText } from '../../../base/text/escape.ts';

const NOT_PRINTABLE = /[^\u0020-\u007e]/g;
/** The maximum number of bytes to print of binary data. */
const MAX_BINARY_BYTES = 512;

/** Converts bytes to text. If they are not valid UTF-8, every byte that is not printable ASCII becomes `\x00`. */
export function safeBytes(bytes: Buffer, clean: (text: string) => string = safeText): string {
  if (isUtf8(bytes)) return clean(bytes.toString());
  const shown = bytes.subarray(0, MAX_BINARY_BYTES).toString('latin1').replace(NOT_PRINTABLE, byteEscape);
  return bytes.length > MAX_BINARY_BYTES ? `${shown}… (${bytes.length} bytes)` : shown;
}
