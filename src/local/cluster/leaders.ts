/**
 * Rebalances leadership after a restart. Otherwise the first broker that is back would lead everything for five
 * minutes.
 */

import { describeTopicsById } from '../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { ElectionType, electLeaders } from '../../client/admin/topics/partitions.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { Cluster } from './cluster.ts';
import { nodeAdminClient } from './cluster-client.ts';
import { reachableBrokers } from './faults/unavailable-nodes.ts';
import { waitForMetadata } from './readiness.ts';

/** A replica that needs longer to catch up gets its leadership from the controller's periodic rebalance. */
const CATCH_UP_TIMEOUT_MS = 20_000;
const POLL_MS = 50;

/** Elects where that is possible now. Returns true when no partition was waiting for its preferred leader. */
async function electOnce(client: KafkaClient, brokerIds: readonly number[]): Promise<boolean> {
  const topicIds = (await listTopics(client, { listInternal: true })).map(({ topicId }) => topicId);
  const topics = topicIds.length === 0 ? [] : [...(await describeTopicsById(client, topicIds)).values()];
  const imbalanced = topics
    .flatMap((topic) =>
      topic instanceof KafkaError ? [] : topic.partitions.map((it) => ({ ...it, topic: topic.name })),
    )
    .filter(
      ({ leader, replicas: [first] }) => leader && first && first.id !== leader.id && brokerIds.includes(first.id),
    );
  const inSync = imbalanced.filter(({ isr, replicas }) => isr.some(({ id }) => id === replicas[0]?.id));
  if (inSync.length > 0) await electLeaders(client, ElectionType.PREFERRED, inSync);
  return imbalanced.length === 0;
}

/**
 * Elects the preferred leader of each partition, once that is in sync. Best effort, because the cluster works without
 * it.
 * @param brokerIds the running brokers; the partitions of other brokers keep their leaders
 */
export async function electPreferredLeaders(
  client: KafkaClient,
  brokerIds: readonly number[],
  isCancelled: () => boolean = () => false,
): Promise<void> {
  await pollUntil(
    client.pollOptions(CATCH_UP_TIMEOUT_MS, POLL_MS),
    () => isCancelled() || ignoreKafkaError(electOnce(client, brokerIds)),
  );
}

/** Elects the preferred leaders of a local cluster, unless its user has turned that off. Every broker then knows them. */
export async function rebalanceLeaders(cluster: Cluster, isCancelled?: () => boolean): Promise<void> {
  const brokers = reachableBrokers(cluster);
  const [first, second] = brokers;
  const isDisabled = [cluster.spec, ...cluster.nodes].some(
    ({ overrides }) => overrides?.['auto.leader.rebalance.enable']?.trim().toLowerCase() === 'false',
  );
  if (first === undefined || second === undefined || isDisabled) return;
  // A broker that is behind may still have the leaders from before the restart.
  await waitForMetadata(cluster);
  const client = await nodeAdminClient(cluster, first);
  const brokerIds = brokers.map(({ id }) => id);
  await electPreferredLeaders(client, brokerIds, isCancelled).finally(() => client.close());
  await waitForMetadata(cluster);
}
