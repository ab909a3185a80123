import { describeProducers, type ProducerState } from '../../../client/admin/producers.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import {
  describeTransactions,
  listTransactions,
  type TransactionDescription,
} from '../../../client/admin/transactions.ts';
import type { ExactInt64 } from '../../../common/base/java/exact-int64.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { SubcommandContext } from '../admin/admin-session.ts';
import { terseError } from '../output/failures.ts';
import { requestFailure, valueOrThrow } from './failure.ts';

/** The number of partitions in one request, so that a broker with many partitions is not overloaded. */
const BATCH_SIZE = 500;
const MINUTE_MS = 60_000;

const HEADERS = [
  'Topic',
  'Partition',
  'ProducerId',
  'ProducerEpoch',
  'CoordinatorEpoch',
  'StartOffset',
  'LastTimestamp',
  'Duration(min)',
] as const;

interface OpenTransaction extends TopicPartition {
  readonly producer: ProducerState;
}

function batches<T>(items: readonly T[]): T[][] {
  return Array.from({ length: Math.ceil(items.length / BATCH_SIZE) }, (_, i) =>
    items.slice(i * BATCH_SIZE, (i + 1) * BATCH_SIZE),
  );
}

async function partitionsToSearch({ admin, parsed }: SubcommandContext): Promise<TopicPartition[]> {
  const topic = parsed.valueOf('topic');
  const brokerId = parsed.numberOf('broker-id');
  const partition = parsed.numberOf('partition');
  if (topic !== undefined && partition !== undefined) return [{ topic, partition }];
  const topics =
    topic === undefined
      ? (
          await listTopics(admin, { listInternal: true }).catch((error: unknown) => {
            throw requestFailure('Failed to list topics', error);
          })
        ).map(({ name }) => name)
      : [topic];
  const found: TopicPartition[] = [];
  for (const batch of batches(topics)) {
    const errorPrefix = `Failed to describe ${batch.length} topics`;
    for (const [name, result] of await describeTopics(admin, batch)) {
      for (const info of valueOrThrow(errorPrefix, result).partitions) {
        const isOnBroker = brokerId === undefined || info.replicas.some(({ id }) => id === brokerId);
        if (isOnBroker) found.push({ topic: name, partition: info.partition });
      }
    }
  }
  return found;
}

async function findOpenPastTimeout(
  context: SubcommandContext,
  partitions: readonly TopicPartition[],
): Promise<OpenTransaction[]> {
  const { admin, parsed, io } = context;
  const brokerId = parsed.numberOf('broker-id');
  const maxTransactionTimeoutMs = (parsed.numberOf('max-transaction-timeout') ?? 0) * MINUTE_MS;
  const open: OpenTransaction[] = [];
  for (const batch of batches(partitions)) {
    const brokerText = brokerId === undefined ? 'Optional.empty' : `Optional[${brokerId}]`;
    const errorPrefix = `Failed to describe producers for ${batch.length} partitions on broker ${brokerText}`;
    const results = await describeProducers(admin, batch, { brokerId }).catch((error: unknown) => {
      throw requestFailure(errorPrefix, error);
    });
    for (const { topic, partition } of batch) {
      for (const producer of valueOrThrow(errorPrefix, results.get(partitionName(topic, partition)) ?? [])) {
        const isOpen = producer.currentTransactionStartOffset !== -1;
        if (isOpen && io.clock.nowMs() - producer.lastTimestamp > maxTransactionTimeoutMs)
          open.push({ topic, partition, producer });
      }
    }
  }
  return open;
}

/** Returns the transactions by producer id. A producer that no coordinator knows is missing. */
async function transactionsOf(
  { admin }: SubcommandContext,
  producerIds: readonly ExactInt64[],
): Promise<Map<ExactInt64, TransactionDescription>> {
  const errorPrefix = `Failed to list transactions for ${producerIds.length} producers`;
  const ids = new Map<string, ExactInt64>();
  for (const result of (await listTransactions(admin, { producerIds })).values()) {
    for (const { transactionalId, producerId } of valueOrThrow(errorPrefix, result))
      ids.set(transactionalId, producerId);
  }
  const described = new Map<ExactInt64, TransactionDescription>();
  if (ids.size === 0) return described;
  for (const [id, result] of await describeTransactions(admin, [...ids.keys()])) {
    if (result instanceof KafkaError && result.errorName === 'TRANSACTIONAL_ID_NOT_FOUND') continue;
    const producerId = ids.get(id);
    const description = valueOrThrow(`Failed to describe ${ids.size} transactions`, result);
    if (producerId !== undefined) described.set(producerId, description);
  }
  return described;
}

/** `find-hanging`: finds open transactions that no coordinator will complete. Throws with Kafka's error messages. */
export async function findHanging(
  context: SubcommandContext,
  print: (context: SubcommandContext, headers: readonly string[], rows: string[][]) => Promise<void>,
): Promise<void> {
  const { parsed, io } = context;
  if (!parsed.has('topic') && !parsed.has('broker-id')) {
    throw terseError(
      'The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search',
    );
  }
  if (parsed.has('partition') && !parsed.has('topic')) {
    throw terseError('The --partition argument requires --topic to be provided');
  }
  const open = await findOpenPastTimeout(context, await partitionsToSearch(context));
  const producerIds = [...new Set(open.map(({ producer }) => producer.producerId))];
  const transactions =
    open.length === 0 ? new Map<ExactInt64, TransactionDescription>() : await transactionsOf(context, producerIds);
  const hanging = open.filter(({ topic, partition, producer }) => {
    const partitions = transactions.get(producer.producerId)?.topicPartitions ?? [];
    return !partitions.some((other) => other.topic === topic && other.partition === partition);
  });
  const rows = hanging.map(({ topic, partition, producer }) => [
    topic,
    String(partition),
    String(producer.producerId),
    String(producer.producerEpoch),
    String(producer.coordinatorEpoch),
    String(producer.currentTransactionStartOffset),
    String(producer.lastTimestamp),
    String(Math.trunc((io.clock.nowMs() - producer.lastTimestamp) / MINUTE_MS)),
  ]);
  await print(context, HEADERS, rows);
}
