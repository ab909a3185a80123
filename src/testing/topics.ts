import { normalizeConfigs, type TopicSpec } from '../common/configs/topic-spec.ts';
import type { RecordToWrite } from '../services/test-api/records/records.ts';
import { expandTopicShorthand } from '../services/test-api/topic-shorthand.ts';
import type { SuiteHelpers } from './suite-helpers.ts';

/** A topic that exists when the broker or cluster is ready. */
export interface TopicDefinition {
  readonly name: string;
  /** The default is the broker's `num.partitions`. */
  readonly partitions?: number;
  /** The default is the broker's `default.replication.factor`, or the cluster's replication factor. */
  readonly replicationFactor?: number;
  /** Topic configs by Kafka's names, e.g. `{ 'cleanup.policy': 'compact' }`. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
  /** The first records of the topic. They are not written when the topic already has records. */
  readonly records?: readonly (string | RecordToWrite)[];
}

type Topics = readonly (TopicDefinition | string)[];

/** Reads the short form `name:partitions:replication-factor:key=value,...`. Throws KafkaError INVALID_REQUEST. */
export function definitionOf(topic: TopicDefinition | string): TopicDefinition {
  return expandTopicShorthand(typeof topic === 'object' && topic !== null ? topic : { name: topic });
}

/** Converts a topic to the broker's form. */
export function topicSpecOf(topic: TopicDefinition | string, warn: (warning: string) => void): TopicSpec {
  const { records: _, configs = {}, ...definition } = definitionOf(topic);
  return { ...definition, configs: normalizeConfigs(configs, warn) };
}

export async function writeInitialRecords(helpers: SuiteHelpers, topics: Topics = []): Promise<void> {
  for (const topic of topics.map(definitionOf)) {
    if (topic.records === undefined) continue;
    if ((await helpers.records(topic.name)).length === 0) await helpers.produce(topic.name, topic.records);
  }
}
