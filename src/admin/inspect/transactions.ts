/** Reads transactional producers and their open transactions. Unresponsive brokers are left out. */

import { describeProducers, type ProducerState } from '../../client/admin/producers.ts';
import { effectiveTimeoutMs } from '../../client/admin/snapshot.ts';
import { describeTransactions, listTransactions } from '../../client/admin/transactions.ts';
import type { CallOptions, KafkaClient, Results } from '../../client/index.ts';
import { ignoreKafkaError, successfulResults } from '../../client/results.ts';
import type { ExactInt64 } from '../../common/base/java/exact-int64.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';

/** For best-effort requests that only refine a result. */
export function shortTimeout(client: KafkaClient): { readonly timeoutMs: number } {
  return { timeoutMs: effectiveTimeoutMs(client, 2000) };
}

export type PartitionProducer = TopicPartition & ProducerState;

/** An open transaction in one partition. It holds back consumers with isolation.level=read_committed. */
export interface OpenTransaction extends TopicPartition {
  readonly producerId: ExactInt64;
  readonly startOffset: number;
  /** The time of the producer's last record, until {@link withTransactionalIds} finds the start of the transaction. */
  readonly startedMs: number;
  /** Set by {@link withTransactionalIds}; stays null when no coordinator knows the transaction: it hangs. */
  readonly transactionalId: string | null;
}

/** The producers that have used transactions in some partitions. */
export async function transactionalProducers(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  options: CallOptions = shortTimeout(client),
): Promise<PartitionProducer[]> {
  return transactionalAmong(partitions, await describeProducers(client, partitions, options));
}

/** The producers of a DescribeProducers call that have used transactions. */
export function transactionalAmong(
  partitions: readonly TopicPartition[],
  results: Results<string, ProducerState[]>,
): PartitionProducer[] {
  const unique = new Map(partitions.map((entry) => [nameOfPartition(entry), entry]));
  const producers = successfulResults(results);
  return [...unique].flatMap(([name, { topic, partition }]) =>
    (producers.get(name) ?? [])
      // Only a marker gives a producer the epoch of a coordinator.
      .filter((producer) => producer.currentTransactionStartOffset >= 0 || producer.coordinatorEpoch >= 0)
      .map((producer) => ({ topic, partition, ...producer })),
  );
}

/** The open transactions of producers, the one with the lowest offset first. */
export function openTransactions(producers: readonly PartitionProducer[]): OpenTransaction[] {
  return producers
    .map(({ topic, partition, producerId, currentTransactionStartOffset: startOffset, lastTimestamp: startedMs }) => {
      return { topic, partition, producerId, startOffset, startedMs, transactionalId: null };
    })
    .filter(({ startOffset }) => startOffset >= 0)
    .sort((a, b) => a.startOffset - b.startOffset);
}

/** The transactional ids that the coordinators know, with the filters of `listTransactions`. */
export async function transactionalIds(
  client: KafkaClient,
  options: Parameters<typeof listTransactions>[1],
): Promise<string[]> {
  const listings = [...successfulResults(await listTransactions(client, options)).values()].flat();
  return listings.map(({ transactionalId }) => transactionalId);
}

/** Asks the coordinators for the transactional ids and the starts of open transactions. */
export async function withTransactionalIds(
  client: KafkaClient,
  open: readonly OpenTransaction[],
  options: CallOptions = shortTimeout(client),
): Promise<OpenTransaction[]> {
  if (open.length === 0) return [];
  const producerIds = [...new Set(open.map(({ producerId }) => producerId))];
  const ids = (await ignoreKafkaError(transactionalIds(client, { ...options, producerIds }))) ?? [];
  const owners = new Map<ExactInt64, Pick<OpenTransaction, 'transactionalId' | 'startedMs'>>();
  for (const [transactionalId, description] of successfulResults(await describeTransactions(client, ids, options))) {
    const { producerId, transactionStartTimeMs: startedMs } = description;
    // Without a start, the coordinator knows of no open transaction.
    if (startedMs > 0) owners.set(producerId, { transactionalId, startedMs });
  }
  return open.map((transaction) => ({ ...transaction, ...owners.get(transaction.producerId) }));
}
