/** The partitioners of librdkafka, by the values of its `partitioner` setting. */
import { loadDependency } from '../../common/base/system/dependencies.ts';
import { murmur2 } from './partitioner.ts';

/**
 * Returns a non-negative hash, which modulo the partition count is the partition; undefined when any partition will do.
 */
export type KeyHash = (key: Buffer | null) => number | undefined;

const NO_KEY = Buffer.alloc(0);
let crc32Module: { buf(bytes: Buffer): number } | undefined;

function crc32(key: Buffer): number {
  crc32Module ??= loadDependency('crc-32');
  return (crc32Module?.buf(key) ?? 0) >>> 0;
}

/** FNV-1a without its sign, as Sarama has it. */
function fnv1a(key: Buffer): number {
  return Math.abs(key.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5 | 0));
}

const positiveMurmur2 = (key: Buffer): number => murmur2(key) & 0x7fffffff;

export const LIBRDKAFKA_PARTITIONERS: ReadonlyMap<string, KeyHash> = new Map<string, KeyHash>([
  ['random', () => undefined],
  ['consistent', (key) => crc32(key ?? NO_KEY)],
  ['consistent_random', (key) => (key === null || key.length === 0 ? undefined : crc32(key))],
  ['murmur2', (key) => positiveMurmur2(key ?? NO_KEY)],
  ['murmur2_random', (key) => (key === null ? undefined : positiveMurmur2(key))],
  ['fnv1a', (key) => fnv1a(key ?? NO_KEY)],
  ['fnv1a_random', (key) => (key === null ? undefined : fnv1a(key))],
]);
