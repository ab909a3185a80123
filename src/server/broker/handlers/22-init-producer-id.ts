/**
 * InitProducerId, key 22: gives an idempotent producer an id from the block that the
 * controller assigned to this broker. A transactional id keeps its producer id and gets the next epoch.
 *
 * v3: a producer can continue after an error (KIP-360). v4: PRODUCER_FENCED.
 */

import { toSaturatedNumber } from '../../../common/base/java/exact-int64.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../../common/protocol/messages/22-init-producer-id.ts';
import { downgradeFencedError } from '../../transaction-coordinator/transaction-coordinator.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onTransactionalId } from '../requests/permissions.ts';

const NONE = -1;
const FIRST_VERSION_WITH_PRODUCER_FENCED = 4;

export const initProducerId = defineHandler({
  request: initProducerIdRequest,
  response: initProducerIdResponse,
  // Version 6 is unstable.
  versions: { min: 0, max: 5 },
  listeners: ['broker'],
  permissions: [
    onTransactionalId('WRITE'),
    checkedByHandler('IDEMPOTENT_WRITE', 'CLUSTER'),
    checkedByHandler('WRITE', 'TOPIC'),
  ],
  handle(services, request, context, reply) {
    const { transactionalId, producerId, producerEpoch } = request;
    const { access } = context;
    // Since KIP-679, the permission to write to any topic is enough.
    if (transactionalId === null && !access.has('IDEMPOTENT_WRITE', 'CLUSTER') && !access.hasOnAny('WRITE', 'TOPIC')) {
      access.require('IDEMPOTENT_WRITE', 'CLUSTER');
    }
    if ((producerId === NONE) !== (producerEpoch === NONE) || transactionalId === '') {
      throw new KafkaError('INVALID_REQUEST');
    }
    if (transactionalId === null) {
      services.transactions.producerIds.next((id) =>
        reply(id instanceof KafkaError ? id : { producerId: id, producerEpoch: 0 }),
      );
      return;
    }
    const sender = { transactionalId, producerId: toSaturatedNumber(producerId), producerEpoch };
    const supportsFenced = context.apiVersion >= FIRST_VERSION_WITH_PRODUCER_FENCED;
    services.transactions.coordinator.initProducer(sender, request.transactionTimeoutMs, (result) =>
      reply({ ...result, errorCode: downgradeFencedError(result.errorCode, supportsFenced) }),
    );
  },
  errorResponse: (error) => ({ errorCode: error.code, producerId: NONE, producerEpoch: NONE }),
});
