/** Traffic to a remote cluster may be slow or cost money. A metadata-only client counts by offsets, and fetches no records. */
import { listOffsetsAt } from '../../client/admin/topics/offsets.ts';
import type { AuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError, successfulResults } from '../../client/results.ts';
import type { TopicPartition } from '../../common/base/topic-partition.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import type { TopicInfo } from './topics.ts';
import { shortTimeout } from './transactions.ts';

const TRANSACTIONS_TOPIC = '__transaction_state';
/** The default of `producer.id.expiration.ms`. */
const PRODUCER_EXPIRATION_MS = 86_400_000;

const clients = new WeakSet<KafkaClient>();

/** From now on, topic and group inspection fetches no records with this client. */
export function setMetadataOnly(client: KafkaClient): KafkaClient {
  clients.add(client);
  return client;
}

export function isMetadataOnly(client: KafkaClient): boolean {
  return clients.has(client);
}

/** The first offset of the last day by `topic-partition`, or the fact that the cluster has never had a transaction. */
export type RecentOffsets = ReadonlyMap<string, { readonly offset: number }> | 'no transactions';

/**
 * Finds the logs that cannot hold markers of an expired producer id: those that begin with a recent record.
 * @param topics all topics, if the caller has just read them
 */
export async function firstRecentOffsets(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  allowed: AuthorizedOperations,
  topics?: ReadonlyMap<string, TopicInfo>,
): Promise<RecentOffsets> {
  if (partitions.length === 0) return new Map();
  if (allowed.onTopic('DESCRIBE', TRANSACTIONS_TOPIC))
    if (topics ? !topics.has(TRANSACTIONS_TOPIC) : await hasNoTransactions(client)) return 'no transactions';
  const sinceMs = client.environment.clock.nowMs() - PRODUCER_EXPIRATION_MS;
  return successfulResults(await listOffsetsAt(client, partitions, sinceMs, shortTimeout(client)));
}

/** True when the cluster has never had a transaction, because the first one creates `__transaction_state`. */
export async function hasNoTransactions(client: KafkaClient): Promise<boolean> {
  const deadlineMs = client.environment.clock.nowMs() + shortTimeout(client).timeoutMs;
  const metadata = await ignoreKafkaError(client.fetchMetadata([TRANSACTIONS_TOPIC], deadlineMs));
  return metadata?.topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}
