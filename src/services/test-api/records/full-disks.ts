/**
 * Frees space on brokers with a full disk. Such a broker may stop serving, so its records cannot be deleted through the
 * protocol.
 */

import { pollUntil } from '../../../common/base/async/deadline.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { callBroker } from '../force/brokers.ts';
import type { TestApiSession } from '../session.ts';
import type { BrokerHandle } from '../test-cluster.ts';

/** A paused broker does not respond. */
const RESPONSE_TIMEOUT_MS = 2500;
/** A broker detects freed disk space within this time. */
export const FREE_SPACE_DETECTION_MS = 5000;
const RECOVERY_TIMEOUT_MS = 30_000;
const POLL_MS = 50;

export interface FullDisk extends BrokerHandle {
  readonly directory: string;
}

/** Includes fenced brokers, which clients cannot query. */
export async function findFullDisks(session: TestApiSession, brokers = session.target.brokers()): Promise<FullDisk[]> {
  const found = brokers.map(async (broker) => {
    const health = await callBroker(session, () => broker.operations.health(), RESPONSE_TIMEOUT_MS).catch(
      () => undefined,
    );
    return health?.fullDataDir ? [{ ...broker, directory: health.fullDataDir }] : [];
  });
  return (await Promise.all(found)).flat();
}

export class FullDiskError extends KafkaError {
  constructor(problem: string, disks: readonly FullDisk[], cause?: Error) {
    const causes = disks.map(({ id, directory }) => `the disk of broker ${id} is full (${safeLine(directory)})`);
    super('KAFKA_STORAGE_ERROR', `${problem.replace(/\.$/, '')}; ${causes.join(', and ')}`, { cause });
  }
}

/**
 * Removes the records of the tests' topics from these disks, and waits until their brokers serve again. It does not wait for a disk
 * that stays full. The caller must go on to empty all topics, because the other replicas still have the records.
 */
export async function freeDiskSpace(session: TestApiSession, disks: readonly FullDisk[]): Promise<void> {
  const { clock } = session;
  const detectionDeadlineMs = clock.monotonicMs() + FREE_SPACE_DETECTION_MS;
  const free = async (disk: FullDisk): Promise<void> => {
    const { id, operations } = disk;
    await callBroker(session, () => operations.emptyReplicas());
    await pollUntil({ clock, timeoutMs: RECOVERY_TIMEOUT_MS, pauseMs: POLL_MS }, async () => {
      const { isReady, activeIds } = await callBroker(session, () => operations.viewState(), RESPONSE_TIMEOUT_MS);
      if (isReady && activeIds.includes(id)) return true;
      return clock.monotonicMs() > detectionDeadlineMs && (await findFullDisks(session, [disk])).length > 0;
    });
  };
  // The caller's next steps report a broker that is still failing.
  await Promise.allSettled(disks.map(free));
}
