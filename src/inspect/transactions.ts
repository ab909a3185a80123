import { KafkaError } from '../base/kafka-error.ts';
import { describeProducers, type ProducerState } from '../client/admin/producers.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../client/index.ts';

/** The answer only refines a view, so it is not worth a longer wait. */
const QUICKLY = { timeoutMs: 2000 };

export type PartitionProducer = TopicPartition & ProducerState;

/** The producers that have used transactions in some partitions. Partitions that give no answer are left out. */
export async function transactionalProducers(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
): Promise<PartitionProducer[]> {
  const results = await describeProducers(client, partitions, QUICKLY);
  return partitions.flatMap(({ topic, partition }) => {
    const producers = results.get(partitionName(topic, partition)) ?? [];
    if (producers instanceof KafkaError) return [];
    // Only a marker gives a producer the epoch of a coordinator.
    return producers
      .filter((producer) => isOpen(producer) || producer.coordinatorEpoch >= 0)
      .map((producer) => ({ topic, partition, ...producer }));
  });
}

export function isOpen({ currentTransactionStartOffset }: ProducerState): boolean {
  return currentTransactionStartOffset >= 0;
}
