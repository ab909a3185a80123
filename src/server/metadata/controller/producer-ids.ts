import { KafkaError } from '../../../common/base/kafka-error.ts';
import type {
  AllocateProducerIdsRequest,
  AllocateProducerIdsResponseInput,
} from '../../../common/protocol/messages/67-allocate-producer-ids.ts';
import { metadataRecord } from '../metadata-record.ts';
import { checkBrokerEpoch } from './brokers.ts';
import type { ControllerResult, ControllerState } from './controller-state.ts';

/** Number of producer ids that a broker gets at a time. */
const PRODUCER_ID_BLOCK_SIZE = 1000;

/** AllocateProducerIds: gives a broker a block of unused ids. Throws KafkaError STALE_BROKER_EPOCH. */
export function processAllocateProducerIds(
  state: ControllerState,
  { brokerId, brokerEpoch }: AllocateProducerIdsRequest,
): ControllerResult<AllocateProducerIdsResponseInput> {
  checkBrokerEpoch(state, brokerId, brokerEpoch);
  const producerIdStart = state.image.nextProducerId;
  const nextProducerId = producerIdStart + PRODUCER_ID_BLOCK_SIZE;
  if (!Number.isSafeInteger(nextProducerId)) {
    throw new KafkaError(
      'UNKNOWN_SERVER_ERROR',
      "Exhausted all producerIds as the next block's end producerId has exceeded the int64 type limit",
    );
  }
  return {
    records: [metadataRecord('ProducerIdsRecord', { brokerId, brokerEpoch, nextProducerId })],
    response: { producerIdStart, producerIdLen: PRODUCER_ID_BLOCK_SIZE },
  };
}
