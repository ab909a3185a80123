import type { KafkaClient } from '../client.ts';
import type { Wait } from '../waits.ts';

/** The time between two checks, and by which a fetch must be overdue. */
const CHECK_MS = 2000;

/**
 * A frozen broker keeps its connections open. So while a fetch is overdue, this asks the cluster for its live brokers, and drops the
 * connections to the others. Their partitions would otherwise stall for `request.timeout.ms`, although they have new leaders.
 */
export function dropFencedBrokers(client: KafkaClient, longestFetch: () => Wait | undefined): void {
  const { clock } = client.environment;
  const check = async (): Promise<void> => {
    if (client.isClosed) return;
    const nowMs = clock.nowMs();
    if (nowMs - (longestFetch()?.sinceMs ?? nowMs) > CHECK_MS) {
      // The client's own connections may lead to the frozen broker, and so may its only bootstrap address.
      const probe = client.another(client.knownNodes);
      await probe.fetchMetadata([], nowMs + 2 * CHECK_MS).catch(() => {});
      probe.close();
      if (probe.metadata.isReady && probe.metadata.clusterId === client.metadata.clusterId)
        client.network.disconnectOthers([...probe.metadata.brokers.values()]);
    }
    clock.schedule(CHECK_MS, check, true);
  };
  clock.schedule(CHECK_MS, check, true);
}
