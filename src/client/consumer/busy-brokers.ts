import type { TopicPartition } from '../../common/base/topic-partition.ts';
import type { KafkaClient } from '../client.ts';
import { longestWaitOf, OperationWait } from '../waits.ts';

/** The time between two checks, and by which a fetch must be overdue. */
const CHECK_INTERVAL_MS = 2000;

/** The brokers for which a fetcher has a pending request, or a pending attempt to connect. */
export class BusyBrokers {
  readonly #waits = new Map<number, OperationWait | undefined>();

  has(node: number): boolean {
    return this.#waits.has(node);
  }

  /**
   * @param fetched a partition of the request
   * @param dueMs the wall-clock time by which a broker responds even without records; the wait begins only then
   */
  add(node: number, fetched?: TopicPartition, dueMs = 0): void {
    const subject = fetched && { node, topic: fetched.topic, partition: fetched.partition, isLongRunning: true };
    this.#waits.set(node, subject && new OperationWait(subject, dueMs));
  }

  delete(node: number): void {
    this.#waits.delete(node);
  }

  get longestWait(): OperationWait | undefined {
    return longestWaitOf([...this.#waits.values()]);
  }
}

/**
 * A hung broker keeps its connections open. So while a fetch is overdue, this asks the cluster for its live brokers,
 * and drops the connections to the others. Their partitions would otherwise stall for `request.timeout.ms`, although
 * they have new leaders.
 */
export function dropFencedBrokers(client: KafkaClient, busy: BusyBrokers): void {
  const { clock } = client.environment;
  const check = async (): Promise<void> => {
    if (client.isClosed) return;
    const nowMs = clock.nowMs();
    if (nowMs - (busy.longestWait?.sinceMs ?? nowMs) > CHECK_INTERVAL_MS) {
      // The client's own connections may lead to the hung broker, and so may its only bootstrap address.
      const probe = client.createSibling(client.knownNodes);
      await probe.fetchMetadata([], nowMs + 2 * CHECK_INTERVAL_MS).catch(() => {});
      probe.close();
      if (probe.metadata.isReady && probe.metadata.clusterId === client.metadata.clusterId)
        client.network.disconnectOthers([...probe.metadata.brokers.values()]);
    }
    clock.schedule(CHECK_INTERVAL_MS, check, true);
  };
  clock.schedule(CHECK_INTERVAL_MS, check, true);
}
