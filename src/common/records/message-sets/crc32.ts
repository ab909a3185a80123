import { loadNative } from '../../base/system/native-packages.ts';

/** The IEEE polynomial, with its bits reversed. */
const POLYNOMIAL = 0xedb88320;
/** Each message has its own CRC. For a shorter one, the view and the call that a library needs cost more than the sum. */
const MIN_NATIVE_BYTES = 512;

let tables: Int32Array | undefined;
let native: typeof import('@node-rs/crc32') | null | undefined;

/** Eight tables of 256 entries, for eight bytes in each step. */
function buildTables(): Int32Array {
  const entries = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let table = 0; table < 8; table++) {
      for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
      entries[table * 256 + byte] = crc;
    }
  }
  return entries;
}

function lookUp(entries: Int32Array, first: number, word: number): number {
  return (
    (entries[first + 768 + (word & 0xff)] ?? 0) ^
    (entries[first + 512 + ((word >>> 8) & 0xff)] ?? 0) ^
    (entries[first + 256 + ((word >>> 16) & 0xff)] ?? 0) ^
    (entries[first + (word >>> 24)] ?? 0)
  );
}

/** Computes the CRC-32 of a range as a signed number. */
export function crc32(view: DataView, start: number, end: number): number {
  if (end - start >= MIN_NATIVE_BYTES) {
    if (native === undefined) native = loadNative<typeof import('@node-rs/crc32')>('@node-rs/crc32') ?? null;
    if (native !== null) return native.crc32(Buffer.from(view.buffer, view.byteOffset + start, end - start)) | 0;
  }
  tables ??= buildTables();
  const entries = tables;
  let crc = -1;
  let at = start;
  for (; at + 8 <= end; at += 8)
    crc = lookUp(entries, 1024, view.getInt32(at, true) ^ crc) ^ lookUp(entries, 0, view.getInt32(at + 4, true));
  for (; at < end; at++) crc = (crc >>> 8) ^ (entries[(crc ^ view.getUint8(at)) & 0xff] ?? 0);
  return ~crc;
}
