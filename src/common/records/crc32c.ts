import { attempt } from '../base/errors.ts';
import { loadDependency } from '../base/system/dependencies.ts';
import { loadNative } from '../base/system/native-packages.ts';

type Checksum = (bytes: Buffer) => number;

/** The Castagnoli polynomial, with its bits reversed. */
const POLYNOMIAL = 0x82f63b78;
const BYTES_BETWEEN_LOAD_ATTEMPTS = 1024 * 1024;

let loaded: Checksum | undefined;
/** Loading a library takes milliseconds, which a tool that produces one short record need not spend. */
let bytesUntilLoad = 512;

function bitByBit(bytes: Buffer): number {
  let crc = -1;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  }
  return ~crc >>> 0;
}

function load(): Checksum {
  const native = loadNative<typeof import('@node-rs/crc32')>('@node-rs/crc32');
  if (native !== undefined) return native.crc32c;
  const portable: { buf(bytes: Buffer): number } = loadDependency('crc-32/crc32c');
  return (bytes) => portable.buf(bytes) >>> 0;
}

/** Computes CRC-32C as an unsigned number. A missing package is no error, because recovery would mistake that for corruption. */
export function crc32c(bytes: Buffer): number {
  if (loaded === undefined) {
    bytesUntilLoad -= bytes.length;
    if (bytesUntilLoad >= 0) return bitByBit(bytes);
    bytesUntilLoad = BYTES_BETWEEN_LOAD_ATTEMPTS;
    loaded = attempt(load);
  }
  return (loaded ?? bitByBit)(bytes);
}
