import { KafkaError } from '../../../base/kafka-error.ts';
import { describeTopics } from '../../../client/admin/topics/list-topics.ts';
import { deleteRecords, listOffsets, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName, type Results } from '../../../client/index.ts';

/** An emptied topic and the number of its deleted records. */
export interface EmptiedTopic {
  readonly topic: string;
  readonly deleted: number;
}

function allOf<K, T>(results: Results<K, T>): Map<K, T> {
  const values = new Map<K, T>();
  for (const [key, result] of results) {
    if (result instanceof KafkaError) throw result;
    values.set(key, result);
  }
  return values;
}

/**
 * Deletes the present records of topics. Offsets are not reset, so that groups and connected consumers are not disturbed.
 * Throws KafkaError before any deletion when a topic is missing.
 */
export async function emptyTopics(admin: KafkaClient, topics: readonly string[]): Promise<EmptiedTopic[]> {
  const results = await describeTopics(admin, topics);
  for (const [topic, result] of results) {
    const isMissing = result instanceof KafkaError && result.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
    if (isMissing) throw new KafkaError(result.errorName, `there is no topic ${topic}`);
  }
  const described = allOf(results);
  const partitions = [...described].flatMap(([topic, description]) =>
    description.partitions.map(({ partition }) => ({ topic, partition })),
  );
  const at = async (timestamp: number) =>
    allOf(
      await listOffsets(
        admin,
        partitions.map((partition) => ({ ...partition, timestamp })),
      ),
    );
  const [starts, ends] = await Promise.all([at(OffsetSpec.EARLIEST), at(OffsetSpec.LATEST)]);
  const deleted = new Map<string, number>(topics.map((topic) => [topic, 0]));
  const deletions = partitions.flatMap(({ topic, partition }) => {
    const name = partitionName(topic, partition);
    const [start = 0, beforeOffset = 0] = [starts.get(name)?.offset, ends.get(name)?.offset];
    deleted.set(topic, (deleted.get(topic) ?? 0) + beforeOffset - start);
    return beforeOffset > start ? [{ topic, partition, beforeOffset }] : [];
  });
  try {
    if (deletions.length > 0) allOf(await deleteRecords(admin, deletions));
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'POLICY_VIOLATION') throw error;
    const advice = 'a compacted topic keeps the newest record of each key; delete the topic and create it again';
    throw new KafkaError('POLICY_VIOLATION', advice);
  }
  return [...deleted].map(([topic, count]) => ({ topic, deleted: count }));
}
