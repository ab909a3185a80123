import { createRequire } from 'node:module';

type XxHash = typeof import('@node-rs/xxhash');

let loaded: XxHash | undefined;

/**
 * Computes XXH3 (64 bits, seed 0) as an unsigned number. Kafka uses it for the hash of a group's topics. The library is
 * loaded at the first call, because most brokers never need it.
 */
export function xxh3(input: Buffer): bigint {
  loaded ??= createRequire(import.meta.url)('@node-rs/xxhash') as XxHash;
  return loaded.xxh3.xxh64(input);
}
