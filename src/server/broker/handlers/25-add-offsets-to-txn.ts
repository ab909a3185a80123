/**
 * AddOffsetsToTxn, key 25: adds a group's partition of `__consumer_offsets` to a transaction.
 *
 * v2: PRODUCER_FENCED. Clients of `transaction.version` 2 do not send this request.
 */

import { OFFSETS_TOPIC } from '../../../common/base/internal-topics.ts';
import {
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
} from '../../../common/protocol/messages/25-add-offsets-to-txn.ts';
import { downgradeFencedError } from '../../transaction-coordinator/transaction-coordinator.ts';
import { defineHandler } from '../requests/handler.ts';
import { onGroup, onTransactionalId } from '../requests/permissions.ts';

const FIRST_VERSION_WITH_PRODUCER_FENCED = 2;

export const addOffsetsToTxn = defineHandler({
  request: addOffsetsToTxnRequest,
  response: addOffsetsToTxnResponse,
  versions: { min: 0, max: 4 },
  listeners: ['broker'],
  permissions: [onTransactionalId('WRITE'), onGroup('READ')],
  handle({ groups, transactions }, request, { apiVersion }, reply) {
    const topics = [{ name: OFFSETS_TOPIC, partitions: [groups.runtime.partitionFor(request.groupId)] }];
    transactions.coordinator.addPartitions(request, topics, 0, ({ errorCode }) =>
      reply({ errorCode: downgradeFencedError(errorCode, apiVersion >= FIRST_VERSION_WITH_PRODUCER_FENCED) }),
    );
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
