/** The warnings that kafka-console-producer prints at a terminal. */

import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import type { Producer } from '../../../client/producer/producer.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { createdTopicText, topicCommand } from '../../records/topic-client.ts';
import { LOOKUP_OPTIONS } from '../admin/not-found-messages.ts';

/** Waits for the topic's metadata. Resolves to a warning if that made the broker auto-create the topic. */
export async function connectTopicWithWarning(producer: Producer, topic: string): Promise<string | undefined> {
  const { client, config } = producer;
  const timeoutMs = Math.min(LOOKUP_OPTIONS.timeoutMs, config.maxBlockMs);
  const before = (await describeTopics(client, [topic], { timeoutMs }).catch(() => undefined))?.get(topic);
  await producer.connectTopic(topic);
  const wasMissing = before instanceof KafkaError && before.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
  return wasMissing ? createdTopicText(client, topic) : undefined;
}

/** Explains why records without a key have all gone to one partition, with the command that spreads them. */
export function singlePartitionHint(topic: string, partition: number, io: CommandContext): Message {
  const command = topicCommand('ottla produce', topic, io);
  return hintText`All lines went to partition ${partition}: Kafka fills one batch at a time. To spread them: [[${command}]]\n`;
}
