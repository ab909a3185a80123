import { messageOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicDecoder } from '../../../schema-registry/index.ts';
import type { TestApiSession } from '../session.ts';
import type { RecordToProduce } from './records.ts';

/** Loads the code for schemas, which most test suites do not need. The caller closes the decoder. */
export async function openDecoder({
  clientProperties,
  clientEnvironment,
  clock,
}: TestApiSession): Promise<TopicDecoder> {
  const registry = await import('../../../schema-registry/index.ts');
  return new registry.TopicDecoder({ properties: clientProperties, environment: clientEnvironment }, () =>
    clock.monotonicMs(),
  );
}

/** Encodes the records that have `needsSchema` with the schemas of their topic. Throws KafkaError INVALID_RECORD. */
export async function encodeRecords(
  session: TestApiSession,
  topic: string,
  records: readonly RecordToProduce[],
): Promise<readonly RecordToProduce[]> {
  if (!records.some(({ needsSchema }) => needsSchema)) return records;
  const { TopicEncoder } = await import('../../../schema-registry/index.ts');
  const decoder = await openDecoder(session);
  try {
    const encoder = await TopicEncoder.create(decoder, topic);
    const encoded: RecordToProduce[] = [];
    for (const record of records) {
      encoded.push(record.needsSchema ? await encoder.encode(record) : record);
    }
    return encoded;
  } catch (error) {
    if (error instanceof KafkaError) throw error;
    throw new KafkaError('INVALID_RECORD', messageOf(error));
  } finally {
    decoder.close();
  }
}
