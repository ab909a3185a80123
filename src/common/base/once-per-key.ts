import { getOrInsert } from './get-or-insert.ts';

/**
 * Wraps `work` so that it runs once for each argument; later calls get the same result. One request may ask for the
 * same large thing 100,000 times.
 */
export function memoize<K, T>(work: (key: K) => T): (key: K) => T {
  const results = new Map<K, T>();
  return (key) => getOrInsert(results, key, work);
}
