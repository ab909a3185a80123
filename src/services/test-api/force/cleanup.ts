/** Compacts a topic, or applies its retention, on all brokers. */
import type { CleanedPartition } from '../../../server/broker/operations.ts';
import type { TestApiSession } from '../session.ts';
import type { AsyncOperations } from '../test-cluster.ts';
import { callBroker, leaderOf, requireTopology, retryTransient } from './brokers.ts';
import type { Cleanup } from './types.ts';

/** Followers that are isolated from each other stay in the ISR, but never get each other's confirmation. */
const CONFIRMATION_TIMEOUT_MS = 5000;

/** Waits until all partitions have a leader, so that a call changes all of them or none. */
function awaitLeaders(
  session: TestApiSession,
  topic: string,
): Promise<{ brokers: AsyncOperations[]; highWatermarks: number[] }> {
  return retryTransient(session, async () => {
    const topology = await requireTopology(session, topic);
    const highWatermarks = topology.partitions.map((_, index) => leaderOf(topology, index).highWatermark);
    return { brokers: [...topology.brokers.values()], highWatermarks };
  });
}

function resultOf(cleaned: readonly CleanedPartition[][]): Cleanup {
  const partitions = cleaned.flat().sort((a, b) => a.partition - b.partition);
  return { removedRecords: partitions.reduce((sum, { removedRecords }) => sum + removedRecords, 0), partitions };
}

export async function compact(session: TestApiSession, topic: string, afterMs: number): Promise<Cleanup> {
  const { brokers, highWatermarks: offsets } = await awaitLeaders(session, topic);
  const deadlineMs = session.clock.monotonicMs() + CONFIRMATION_TIMEOUT_MS;
  const compactOn = (broker: AsyncOperations) =>
    retryTransient(session, () =>
      broker.compact({ topic, afterMs, offsets, keepsUnconfirmed: session.clock.monotonicMs() >= deadlineMs }),
    );
  return resultOf(await Promise.all(brokers.map(compactOn)));
}

export async function applyRetention(session: TestApiSession, topic: string, afterMs: number): Promise<Cleanup> {
  const { brokers, highWatermarks } = await awaitLeaders(session, topic);
  const applyOn = (broker: AsyncOperations) => callBroker(session, () => broker.applyRetention({ topic, afterMs }));
  const result = resultOf(await Promise.all(brokers.map(applyOn)));
  // Consumers may read from followers, whose next fetch can be half a second away.
  const offsets = highWatermarks.map(() => 0);
  for (const { partition, logStartOffset } of result.partitions) offsets[partition] = logStartOffset;
  await Promise.all(brokers.map((broker) => retryTransient(session, () => broker.followLogStart({ topic, offsets }))));
  return result;
}
