import type { Timer } from '../../base/clock.ts';
import type { KafkaClient } from '../client.ts';
import { isSnapshot } from './snapshot.ts';

const CHECK_INTERVAL_MS = 500;

/**
 * Queries every broker for the groups or transactions that it coordinates. Returns the results by broker id. When a
 * broker leaves the cluster before it responds, others take over as coordinators, so all are queried again. Kafka's
 * Admin client waits for the timeout.
 */
export async function askEveryBroker<T>(
  client: KafkaClient,
  ask: (brokerId: number) => Promise<T>,
): Promise<Map<number, T>> {
  if (!isSnapshot(client) || !client.metadata.isReady) await client.refreshNodes();
  for (;;) {
    const answers = await askUnlessOneLeaves(client, ask);
    if (answers !== undefined) return answers;
  }
}

function askUnlessOneLeaves<T>(
  client: KafkaClient,
  ask: (brokerId: number) => Promise<T>,
): Promise<Map<number, T> | undefined> {
  const awaitedIds = new Set(client.metadata.brokers.keys());
  const answers = [...awaitedIds].map(async (brokerId) => {
    const answer = await ask(brokerId).finally(() => awaitedIds.delete(brokerId));
    return [brokerId, answer] as const;
  });
  let timer: Timer | undefined;
  const oneHasLeft = new Promise<undefined>((resolve) => {
    const check = async (): Promise<void> => {
      // A failure is left to the calls themselves.
      await client.refreshNodes().catch(() => {});
      if ([...awaitedIds].some((brokerId) => !client.metadata.brokers.has(brokerId))) resolve(undefined);
      else if (awaitedIds.size > 0) timer = client.schedule(CHECK_INTERVAL_MS, check);
    };
    timer = client.schedule(CHECK_INTERVAL_MS, check);
  });
  return Promise.race([Promise.all(answers).then((all) => new Map(all)), oneHasLeft]).finally(() => timer?.cancel());
}
