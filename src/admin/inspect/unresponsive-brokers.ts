/** Finds brokers that are still in the metadata but have just died or hang, so that callers query only the others. */

import { effectiveTimeoutMs, raiseMinTimeout } from '../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { plural } from '../../common/base/text/counts.ts';
import { partitionName } from '../../common/base/topic-partition.ts';
import { metadataRequest, metadataResponse } from '../../common/protocol/messages/03-metadata.ts';
import { formatList } from './format.ts';
import { type PartitionInfo, readAllTopics, type TopicInfo } from './topics.ts';

const MIN_TIMEOUT_MS = 2000;
/** For a distant cluster, the timeout is this multiple of its first response time. */
const TIMEOUT_FACTOR = 3;

/** The topics of a cluster, and what is needed to query its brokers without waiting for a dead one. */
export interface InitialMetadata {
  readonly topics: ReadonlyMap<string, TopicInfo>;
  /** The timeout for a request that goes to every broker. */
  readonly timeoutMs: number;
  /** The ids of the brokers that did not respond in that time. */
  readonly unresponsive: Promise<ReadonlySet<number>>;
}

export async function readInitialMetadata(client: KafkaClient): Promise<InitialMetadata> {
  const { clock } = client.environment;
  const startMs = clock.monotonicMs();
  const topics = await readAllTopics(client);
  const scaledMs = Math.max(MIN_TIMEOUT_MS, Math.round(TIMEOUT_FACTOR * (clock.monotonicMs() - startMs)));
  const timeoutMs = Math.min(effectiveTimeoutMs(client, scaledMs), client.config.defaultApiTimeoutMs);
  raiseMinTimeout(client, timeoutMs);
  const ids = [...client.metadata.brokers.keys()];
  // A single broker has just responded.
  return { topics, timeoutMs, unresponsive: findUnresponsive(client, ids.length === 1 ? [] : ids, timeoutMs) };
}

export async function findUnresponsive(client: KafkaClient, ids: readonly number[], timeoutMs: number) {
  const request = { name: 'listNodes', timeoutMs, request: metadataRequest, response: metadataResponse };
  const results = ids.map(async (node) =>
    (await ignoreKafkaError(client.request({ ...request, node, body: () => ({ topics: [] }) }))) === undefined
      ? node
      : [],
  );
  return new Set((await Promise.all(results)).flat());
}

const hasLiveLeader = (leader: number, unresponsive: ReadonlySet<number>): boolean =>
  leader >= 0 && !unresponsive.has(leader);

/** The partitions whose leaders respond. */
export function availablePartitions(topics: readonly TopicInfo[], unresponsive: ReadonlySet<number>) {
  return topics.flatMap(({ name: topic, id: topicId, partitions }) =>
    partitions.flatMap(({ leader }, partition) =>
      hasLiveLeader(leader, unresponsive) ? { topic, topicId, partition } : [],
    ),
  );
}

/** The names of the partitions that have no leader, or an unresponsive one. */
export function unavailablePartitions(topics: readonly TopicInfo[], unresponsive: ReadonlySet<number>): string[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.flatMap(({ leader }, partition) =>
      hasLiveLeader(leader, unresponsive) ? [] : partitionName(name, partition),
    ),
  );
}

/** The brokers that these partitions wait for: an unresponsive leader, or all replicas when there is no leader. */
export function awaitedBrokers(partitions: readonly PartitionInfo[], unresponsive: ReadonlySet<number>): number[] {
  return partitions.flatMap(({ leader, replicas }) => (leader < 0 ? replicas : unresponsive.has(leader) ? leader : []));
}

/** `Broker 2 does not answer`; undefined when all do. */
export function unresponsiveText(unresponsive: ReadonlySet<number>): string | undefined {
  const { size } = unresponsive;
  if (size === 0) return undefined;
  return `${plural(size, 'Broker')} ${formatList([...unresponsive].sort((a, b) => a - b))} ${plural(size, 'does', 'do')} not answer`;
}
