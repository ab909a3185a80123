import type { RecordDetail } from '../api.ts';
import type { WebUiContext } from '../context.ts';

/** The API fields for a record's producer: the client, the reason why it is unknown, and the broker that knows it. */
type ProducerDetails = Pick<RecordDetail, 'writer' | 'writerUnknown' | 'writerKnownBy'>;

function unknownProducer(reason: string): ProducerDetails {
  return { writer: null, writerUnknown: reason };
}

/** The client that wrote a record, which only the broker that received it knows. */
export function producerOf(
  { broker }: WebUiContext,
  topic: string,
  partition: number,
  offset: number,
): ProducerDetails {
  if (broker === undefined)
    return unknownProducer('Unknown: only the built-in web UI of an ottla broker tracks producers.');
  const producedRange = broker.producerOf(topic, partition, offset);
  if (producedRange === undefined) {
    const leader = broker.metadata.topic(topic)?.partitions[partition]?.leader ?? -1;
    return leader >= 0 && leader !== broker.node.nodeId
      ? { ...unknownProducer(`Unknown here: see the web UI of broker ${leader}, the leader.`), writerKnownBy: leader }
      : unknownProducer('Unknown: produced before this broker started, or too many producers ago.');
  }
  const { clientId, connection } = producedRange;
  const isOpen = broker.connections().some(({ id }) => id === connection.id);
  return {
    writer: {
      clientId,
      software: connection.clientSoftwareName,
      softwareVersion: connection.clientSoftwareVersion,
      address: connection.remoteAddress,
      connectionId: isOpen ? connection.id : null,
    },
    writerUnknown: null,
  };
}
