import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import type { Producer } from '../../../client/producer/producer.ts';
import { allowedTo } from '../../../client/refusals/allowed.ts';

/** The size limit of a batch. Larger batches are hardly faster, and a request holds at most 1 MiB. */
const LARGE_BATCH_BYTES = 512 * 1024;
/** The number of bytes by which a batch may exceed the planned size. */
const SLACK_BYTES = 1024;

/**
 * Lets batches grow beyond batch.size, with the records that arrive within linger.ms. This saves both sides a request for every 16 KB.
 * The limit is the topic's max.message.bytes; nothing changes when the user may not read that config.
 */
export async function allowLargeBatches(producer: Producer, topic: string): Promise<void> {
  try {
    if (!(await allowedTo(producer.client)).onTopic('DESCRIBE_CONFIGS', topic)) return;
    const resources = [{ type: ConfigResourceType.TOPIC, name: topic }];
    const [described] = await describeConfigs(producer.client, resources);
    const limit = described?.entries.find((entry) => entry.name === 'max.message.bytes')?.value;
    if (limit === undefined || limit === null) return;
    const lowest = Math.min(Number(limit), producer.config.maxRequestSize, producer.config.bufferMemory);
    producer.largeBatchBytes = Math.max(0, Math.min(LARGE_BATCH_BYTES, lowest - SLACK_BYTES));
  } catch {
    // Without the limit, the producer works as before.
  }
}
