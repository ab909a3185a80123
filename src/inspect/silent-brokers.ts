/** Finds brokers that are still in the metadata but have just died or hang, so that callers query only the others. */

import { plural } from '../base/text/counts.ts';
import { allowAtLeast, timeLimitMs } from '../client/admin/snapshot.ts';
import { type KafkaClient, partitionName } from '../client/index.ts';
import { ifAnswered } from '../client/results.ts';
import { metadataRequest, metadataResponse } from '../protocol/messages/03-metadata.ts';
import { type PartitionFacts, readAllTopics, type TopicFacts } from './topics.ts';
import { listed } from './words.ts';

const MIN_TIMEOUT_MS = 2000;
/** For a distant cluster, the timeout is this multiple of its first response time. */
const TIMEOUT_FACTOR = 3;

/** The topics of a cluster, and what is needed to query its brokers without waiting for a dead one. */
export interface FirstLook {
  readonly topics: ReadonlyMap<string, TopicFacts>;
  /** The timeout for a request that goes to every broker. */
  readonly timeoutMs: number;
  /** The ids of the brokers that did not respond in that time. */
  readonly silent: Promise<ReadonlySet<number>>;
}

export async function firstLook(client: KafkaClient): Promise<FirstLook> {
  const { clock } = client.environment;
  const startMs = clock.monotonicMs();
  const topics = await readAllTopics(client);
  const wantedMs = Math.max(MIN_TIMEOUT_MS, Math.round(TIMEOUT_FACTOR * (clock.monotonicMs() - startMs)));
  const timeoutMs = Math.min(timeLimitMs(client, wantedMs), client.config.defaultApiTimeoutMs);
  allowAtLeast(client, timeoutMs);
  const ids = [...client.metadata.brokers.keys()];
  // A single broker has just responded.
  return { topics, timeoutMs, silent: silentAmong(client, ids.length === 1 ? [] : ids, timeoutMs) };
}

export async function silentAmong(client: KafkaClient, ids: readonly number[], timeoutMs: number) {
  const request = { name: 'listNodes', timeoutMs, request: metadataRequest, response: metadataResponse };
  const answers = ids.map(async (node) =>
    (await ifAnswered(client.request({ ...request, node, body: () => ({ topics: [] }) }))) === undefined ? node : [],
  );
  return new Set((await Promise.all(answers)).flat());
}

const isLed = (leader: number, silent: ReadonlySet<number>): boolean => leader >= 0 && !silent.has(leader);

/** The partitions whose leaders respond. */
export function ledPartitions(topics: readonly TopicFacts[], silent: ReadonlySet<number>) {
  return topics.flatMap(({ name: topic, id: topicId, partitions }) =>
    partitions.flatMap(({ leader }, partition) => (isLed(leader, silent) ? { topic, topicId, partition } : [])),
  );
}

/** The names of the partitions that have no leader, or an unresponsive one. */
export function unledPartitions(topics: readonly TopicFacts[], silent: ReadonlySet<number>): string[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.flatMap(({ leader }, partition) => (isLed(leader, silent) ? [] : partitionName(name, partition))),
  );
}

/** The brokers that these partitions wait for: an unresponsive leader, or all replicas when there is no leader. */
export function awaitedBrokers(partitions: readonly PartitionFacts[], silent: ReadonlySet<number>): number[] {
  return partitions.flatMap(({ leader, replicas }) => (leader < 0 ? replicas : silent.has(leader) ? leader : []));
}

/** `Broker 2 does not answer`; undefined when all do. */
export function silenceText(silent: ReadonlySet<number>): string | undefined {
  const { size } = silent;
  if (size === 0) return undefined;
  return `${plural(size, 'Broker')} ${listed([...silent].sort((a, b) => a - b))} ${plural(size, 'does', 'do')} not answer`;
}
