import { loadDependency } from '../base/system/dependencies.ts';
import { loadNative } from '../base/system/native-packages.ts';

type Checksum = (bytes: Buffer) => number;

let loaded: Checksum | undefined;

function load(): Checksum {
  const native = loadNative<typeof import('@node-rs/crc32')>('@node-rs/crc32');
  if (native !== undefined) return native.crc32c;
  const portable: { buf(bytes: Buffer): number } = loadDependency('crc-32/crc32c');
  return (bytes) => portable.buf(bytes) >>> 0;
}

/** Computes CRC-32C as an unsigned number. The library is loaded at the first call, because many tools never need it. */
export function crc32c(bytes: Buffer): number {
  loaded ??= load();
  return loaded(bytes);
}
