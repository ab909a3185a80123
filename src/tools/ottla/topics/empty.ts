import { KafkaError } from '../../../base/kafka-error.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { deleteRecords } from '../../../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName } from '../../../client/index.ts';
import { allSucceeded } from '../../../client/results.ts';
import { RecordCounter } from '../../../inspect/record-counter.ts';
import { missingTopics } from '../../../inspect/topic-overview.ts';
import { readAllTopics, readLogOffsets } from '../../../inspect/topics.ts';

/** An emptied topic and the number of its deleted records. */
export interface EmptiedTopic {
  readonly topic: string;
  readonly deleted: number;
  /** Set when `deleted` may include offsets without a record. */
  readonly isEstimate?: true;
}

/**
 * Deletes the present records of topics. Offsets are not reset, so that groups and connected consumers are not disturbed.
 * Throws KafkaError before any deletion when a topic is missing.
 */
export async function emptyTopics(admin: KafkaClient, topics: readonly string[]): Promise<EmptiedTopic[]> {
  const results = await describeTopics(admin, topics);
  for (const [topic, result] of results) {
    const isMissing = result instanceof KafkaError && result.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
    if (isMissing) throw missingTopics([topic], [...(await readAllTopics(admin)).keys()]);
  }
  const described = allSucceeded(results);
  const partitions = [...described].flatMap(([topic, description]) =>
    description.partitions.map(({ partition }) => ({ topic, partition, topicId: description.topicId })),
  );
  const logs = allSucceeded(await readLogOffsets(admin, partitions));
  const filled = partitions.flatMap((place) => {
    const log = logs.get(partitionName(place.topic, place.partition));
    return log !== undefined && log.endOffset > log.startOffset ? { ...place, ...log, sizeBytes: null } : [];
  });
  const counter = new RecordCounter();
  await counter.follow(admin, filled);
  const deletions = filled.map(({ topic, partition, endOffset }) => ({ topic, partition, beforeOffset: endOffset }));
  try {
    if (deletions.length > 0) allSucceeded(await deleteRecords(admin, deletions));
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'POLICY_VIOLATION') throw error;
    const advice = 'a compacted topic keeps the newest record of each key; delete the topic and create it again';
    throw new KafkaError('POLICY_VIOLATION', advice);
  }
  return [...new Set(topics)].map((topic) => {
    const { count, isExact } = counter.total(filled.filter((log) => log.topic === topic));
    return { topic, deleted: count, ...(isExact ? {} : { isEstimate: true as const }) };
  });
}
