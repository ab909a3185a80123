/** Ways to read the results of calls for many items, in which each item may have failed. */
import { KafkaError } from '../common/base/kafka-error.ts';
import type { Result, Results } from './types.ts';

/** The results without those that failed. */
export function successfulResults<K, V>(results: Results<K, V> | undefined): Map<K, V> {
  const values = new Map<K, V>();
  for (const [key, result] of results ?? []) if (!(result instanceof KafkaError)) values.set(key, result);
  return values;
}

/** All results. Throws the first error among them. */
export function unwrapResults<K, V>(results: Results<K, V>): Map<K, V> {
  for (const result of results.values()) if (result instanceof KafkaError) throw result;
  return successfulResults(results);
}

/** The result of a call that may be unsupported or unauthorized; undefined after a KafkaError. */
export async function ignoreKafkaError<T>(call: Promise<T>): Promise<T | undefined> {
  const result = await resultOf(call);
  return result instanceof KafkaError ? undefined : result;
}

/** The value of a call, or the KafkaError with which it has failed. Other errors are passed on. */
export async function resultOf<T>(call: Promise<T>): Promise<Result<T>> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof KafkaError) return error;
    throw error;
  }
}

/** Waits for the results of a call. An error of the whole call becomes the result of every key. */
export async function resultsFor<K, V>(keys: readonly K[], call: Promise<Results<K, V>>): Promise<Results<K, V>> {
  const results = await resultOf(call);
  return results instanceof KafkaError ? new Map(keys.map((key) => [key, results])) : results;
}
