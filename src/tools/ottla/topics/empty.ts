import { KafkaError } from '../../../base/kafka-error.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { deleteRecords } from '../../../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName } from '../../../client/index.ts';
import { allSucceeded } from '../../../client/results.ts';
import { readLogOffsets } from '../../../inspect/topics.ts';

/** An emptied topic and the number of its deleted records. */
export interface EmptiedTopic {
  readonly topic: string;
  readonly deleted: number;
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
  const described = allSucceeded(results);
  const partitions = [...described].flatMap(([topic, description]) =>
    description.partitions.map(({ partition }) => ({ topic, partition })),
  );
  const logs = allSucceeded(await readLogOffsets(admin, partitions));
  const deleted = new Map<string, number>(topics.map((topic) => [topic, 0]));
  const deletions = partitions.flatMap(({ topic, partition }) => {
    const { startOffset: start = 0, endOffset: beforeOffset = 0 } = logs.get(partitionName(topic, partition)) ?? {};
    deleted.set(topic, (deleted.get(topic) ?? 0) + beforeOffset - start);
    return beforeOffset > start ? [{ topic, partition, beforeOffset }] : [];
  });
  try {
    if (deletions.length > 0) allSucceeded(await deleteRecords(admin, deletions));
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'POLICY_VIOLATION') throw error;
    const advice = 'a compacted topic keeps the newest record of each key; delete the topic and create it again';
    throw new KafkaError('POLICY_VIOLATION', advice);
  }
  return [...deleted].map(([topic, count]) => ({ topic, deleted: count }));
}
