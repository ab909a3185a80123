import { nativeOr } from '../../../common/base/system/native-packages.ts';
import { portableXxh3 } from './portable-xxh3.ts';

const library = nativeOr('@node-rs/xxhash', { xxh3: { xxh64: portableXxh3 } });

/**
 * Computes XXH3 (64 bits, seed 0) as an unsigned number. Kafka uses it for the hash of a group's topics. The library is
 * loaded at the first call, because most brokers never need it.
 */
export function xxh3(input: Buffer): bigint {
  return library().xxh3.xxh64(input);
}
