import { messageOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { parseTopicSpec, type TopicSpec } from '../../common/configs/topic-spec.ts';

interface TopicInput {
  readonly name: string;
  readonly partitions?: number | undefined;
  readonly replicationFactor?: number | undefined;
  readonly configs?: object | undefined;
}

/** Reads a name in the form of `--topic`, such as `orders:3`. No topic has a colon in its name. Throws KafkaError INVALID_REQUEST. */
export function expandTopicShorthand<Topic extends TopicInput>(topic: Topic): Topic {
  if (typeof topic.name !== 'string' || !topic.name.includes(':')) return topic;
  let spec: TopicSpec;
  try {
    spec = parseTopicSpec(topic.name, 'the topic');
  } catch (error) {
    throw new KafkaError('INVALID_REQUEST', messageOf(error));
  }
  for (const field of ['partitions', 'replicationFactor'] as const) {
    const explicit = topic[field] ?? -1;
    if (explicit !== -1 && explicit !== (spec[field] ?? explicit))
      throw new KafkaError(
        'INVALID_REQUEST',
        `the topic ${topic.name} also has ${field} ${explicit}; give one of them`,
      );
  }
  return { ...topic, ...spec, configs: { ...spec.configs, ...topic.configs } };
}
