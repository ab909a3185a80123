import type { KafkaError } from '../../common/base/kafka-error.ts';
import { errorOf, isRetriable, namedError } from '../../common/network/errors.ts';
import type { KafkaClient } from '../client.ts';
import { withDeniedTopic } from '../diagnostics/authorization-errors.ts';
import type { ProducerSender } from './sender.ts';

/** Loads the metadata of a topic until it has partitions, and returns their number. */
export function lookUpTopic(
  client: KafkaClient,
  sender: ProducerSender,
  topic: string,
  maxBlockMs: number,
): Promise<number> {
  return client.waits.track({ topic }, async (wait) => {
    const deadlineMs = wait.startMs + maxBlockMs;
    for (let tries = 0; ; tries++) {
      try {
        await sender.fetchMetadata([topic], deadlineMs);
        const known = client.metadata.topics.get(topic);
        const error = errorOf(known?.errorCode ?? 0, `Topic not present: ${topic}`);
        if (error !== undefined) throw topicError(error, topic);
        if (known !== undefined && known.partitions.length > 0) return known.partitions.length;
      } catch (error) {
        if (!isRetriable(error)) throw error;
        wait.recordError(error);
      }
      const remainingMs = deadlineMs - client.environment.clock.nowMs();
      if (remainingMs <= 0)
        throw client.waits.timeout(wait, `Topic ${topic} not present in metadata after ${maxBlockMs} ms.`);
      await client.sleep(Math.min(client.retryBackoffMs(tries), remainingMs));
    }
  });
}

function topicError(error: KafkaError, topic: string): KafkaError {
  if (error.errorName === 'INVALID_TOPIC_EXCEPTION')
    return namedError('INVALID_TOPIC_EXCEPTION', `Invalid topics: [${topic}]`);
  return withDeniedTopic(error, topic);
}
