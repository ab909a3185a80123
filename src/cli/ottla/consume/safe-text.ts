import { isUtf8 } from 'node:buffer';
import { byteEscape, safeText } from '../../../common/base/text/escape.ts';

const NOT_PRINTABLE = /[^\u0020-\u007e]/g;

/** Shows every byte that is not printable ASCII as `\x00`. */
export function binaryText(bytes: Buffer): string {
  return bytes.toString('latin1').replace(NOT_PRINTABLE, byteEscape);
}

/** Converts bytes to text; to {@link binaryText} if they are not valid UTF-8. */
export function safeBytes(bytes: Buffer): string {
  return isUtf8(bytes) ? safeText(bytes.toString()) : binaryText(bytes);
}
