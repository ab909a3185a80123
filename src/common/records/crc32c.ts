import { loadDependency } from '../base/system/dependencies.ts';
import { loadNative } from '../base/system/native-packages.ts';

type Checksum = (bytes: Buffer) => number;

/** The Castagnoli polynomial, with its bits reversed. */
const POLYNOMIAL = 0x82f63b78;

let loaded: Checksum | undefined;
/** Loading a library takes milliseconds, which neither the start of a broker nor a few short records need to spend. */
let bytesUntilLoad = 16 * 1024;
let table: Int32Array | undefined;

function tableEntry(byte: number): number {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  return crc;
}

function byteByByte(bytes: Buffer): number {
  table ??= new Int32Array(256).map((_, byte) => tableEntry(byte));
  let crc = -1;
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ (table[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0);
  return ~crc >>> 0;
}

function load(): Checksum {
  const native = loadNative<typeof import('@node-rs/crc32')>('@node-rs/crc32');
  if (native !== undefined) return native.crc32c;
  const portable: { buf(bytes: Buffer): number } = loadDependency('crc-32/crc32c');
  return (bytes) => portable.buf(bytes) >>> 0;
}

/** Computes CRC-32C as an unsigned number. */
export function crc32c(bytes: Buffer): number {
  if (loaded === undefined) {
    bytesUntilLoad -= bytes.length;
    if (bytesUntilLoad >= 0) return byteByByte(bytes);
    loaded = load();
  }
  return loaded(bytes);
}
