/** Splits calls for many groups or partitions, so that no single request or response keeps an event loop busy. */
import { isSnapshotMode } from '../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../client/index.ts';
import { withTimeout } from '../../common/base/async/deadline.ts';

const BATCH_SIZE = 100;
/** The next batch starts after this time at the latest. Otherwise the timeouts of an unresponsive broker would add up. */
const MAX_BATCH_WAIT_MS = 250;

/** A one-shot command requests all items at once, because each batch would cost round trips. */
export function* inBatches<T>(client: KafkaClient, items: readonly T[], batchSize: number): Generator<T[]> {
  const size = isSnapshotMode(client) ? items.length : batchSize;
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}

/** Makes a call for one batch after the other, and concatenates the results. */
export async function callInBatches<T, R>(
  client: KafkaClient,
  items: readonly T[],
  call: (batch: T[]) => Promise<Iterable<R>>,
): Promise<R[]> {
  const calls: Promise<Iterable<R>>[] = [];
  for (const batch of inBatches(client, items, BATCH_SIZE)) {
    const previous = calls.at(-1);
    if (previous !== undefined) await withTimeout(client.environment.clock, MAX_BATCH_WAIT_MS, previous);
    calls.push(call(batch));
  }
  return (await Promise.all(calls)).flatMap((results) => [...results]);
}
