import type { Timer } from '../../common/base/clock.ts';
import type { KafkaClient } from '../client.ts';
import { isSnapshotMode } from './snapshot.ts';

const CHECK_INTERVAL_MS = 500;

/**
 * Queries every broker for the groups or transactions that it coordinates. Returns the results by broker id. When a
 * broker leaves the cluster before it responds, others take over as coordinators, so all are queried again. Kafka's
 * Admin client waits for the timeout.
 */
export async function queryAllBrokers<T>(
  client: KafkaClient,
  query: (brokerId: number) => Promise<T>,
): Promise<Map<number, T>> {
  if (!isSnapshotMode(client) || !client.metadata.isReady) await client.refreshNodes();
  for (;;) {
    const results = await queryUnlessBrokerLeaves(client, query);
    if (results !== undefined) return results;
  }
}

function queryUnlessBrokerLeaves<T>(
  client: KafkaClient,
  query: (brokerId: number) => Promise<T>,
): Promise<Map<number, T> | undefined> {
  const awaitedIds = new Set(client.metadata.brokers.keys());
  const results = [...awaitedIds].map(async (brokerId) => {
    const result = await query(brokerId).finally(() => awaitedIds.delete(brokerId));
    return [brokerId, result] as const;
  });
  let timer: Timer | undefined;
  const brokerLeft = new Promise<undefined>((resolve) => {
    const check = async (): Promise<void> => {
      // A failure is left to the calls themselves.
      await client.refreshNodes().catch(() => {});
      if ([...awaitedIds].some((brokerId) => !client.metadata.brokers.has(brokerId))) resolve(undefined);
      else if (awaitedIds.size > 0) timer = client.schedule(CHECK_INTERVAL_MS, check);
    };
    timer = client.schedule(CHECK_INTERVAL_MS, check);
  });
  return Promise.race([Promise.all(results).then((all) => new Map(all)), brokerLeft]).finally(() => timer?.cancel());
}
