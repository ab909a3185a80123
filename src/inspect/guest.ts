/** A guest looks at a remote cluster, where traffic may be slow or cost money. It counts by offsets, and reads no records. */
import { listOffsetsAt } from '../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../client/index.ts';
import type { Allowed } from '../client/refusals/allowed.ts';
import { ifAnswered, succeeded } from '../client/results.ts';
import { ErrorCode } from '../protocol/error-codes.ts';
import type { LogOffsets } from './topics.ts';
import { QUICKLY } from './transactions.ts';

const TRANSACTIONS_TOPIC = '__transaction_state';
/** The default of `producer.id.expiration.ms`. */
const PRODUCER_EXPIRATION_MS = 86_400_000;

const guests = new WeakSet<KafkaClient>();

/** From now on, the views of this folder download no records with the client. */
export function makeGuest(client: KafkaClient): KafkaClient {
  guests.add(client);
  return client;
}

export function isGuest(client: KafkaClient): boolean {
  return guests.has(client);
}

/**
 * The names of the logs that cannot hold the markers of a producer that the broker has forgotten: the cluster has never had a
 * transaction, or the log begins with a record of the last day.
 */
export async function withoutForgottenProducers(
  client: KafkaClient,
  logs: readonly (TopicPartition & LogOffsets)[],
  allowed: Allowed,
): Promise<Set<string>> {
  const starts = new Map(
    logs.map(({ topic, partition, startOffset }) => [partitionName(topic, partition), startOffset]),
  );
  if (logs.length === 0) return new Set();
  const nowMs = client.environment.clock.nowMs();
  if (allowed.onTopic('DESCRIBE', TRANSACTIONS_TOPIC)) {
    const metadata = await ifAnswered(client.fetchMetadata([TRANSACTIONS_TOPIC], nowMs + (QUICKLY.timeoutMs ?? 0)));
    if (metadata?.topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return new Set(starts.keys());
  }
  const firstNew = succeeded(await listOffsetsAt(client, logs, nowMs - PRODUCER_EXPIRATION_MS, QUICKLY));
  return new Set([...firstNew].flatMap(([name, { offset }]) => (offset === starts.get(name) ? name : [])));
}
