/**
 * EndTxn, key 26: commits or aborts a transaction.
 *
 * v2: PRODUCER_FENCED. v5: bumps the epoch, and the response has the id and epoch to continue with (KIP-890).
 */

import { toSaturatedNumber } from '../../../common/base/java/exact-int64.ts';
import { endTxnRequest, endTxnResponse } from '../../../common/protocol/messages/26-end-txn.ts';
import { FIRST_LEVEL_WITH_EPOCH_BUMP } from '../../transaction-coordinator/transaction.ts';
import { downgradeFencedError } from '../../transaction-coordinator/transaction-coordinator.ts';
import { defineHandler } from '../requests/handler.ts';
import { onTransactionalId } from '../requests/permissions.ts';

const FIRST_VERSION_WITH_PRODUCER_FENCED = 2;
const FIRST_VERSION_WITH_EPOCH_BUMP = 5;

export const endTxn = defineHandler({
  request: endTxnRequest,
  response: endTxnResponse,
  versions: { min: 0, max: 5 },
  listeners: ['broker'],
  permissions: [onTransactionalId('WRITE')],
  handle({ transactions }, request, { apiVersion }, reply) {
    const transactionVersion = apiVersion >= FIRST_VERSION_WITH_EPOCH_BUMP ? FIRST_LEVEL_WITH_EPOCH_BUMP : 0;
    const sender = { ...request, producerId: toSaturatedNumber(request.producerId) };
    transactions.coordinator.end(sender, request.committed, transactionVersion, (result) =>
      reply({
        ...result,
        errorCode: downgradeFencedError(result.errorCode, apiVersion >= FIRST_VERSION_WITH_PRODUCER_FENCED),
      }),
    );
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
