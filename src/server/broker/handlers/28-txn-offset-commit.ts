/**
 * TxnOffsetCommit, key 28: stores offsets that become valid when their transaction commits.
 *
 * v3: the group checks the member (KIP-447). v4: TRANSACTION_ABORTABLE. v5: the request adds the group's partition to the
 * transaction (KIP-890). v6: topics by id, GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319).
 */

import { OFFSETS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { errorNameOf } from '../../../common/protocol/error-codes.ts';
import {
  txnOffsetCommitRequest,
  txnOffsetCommitResponse,
} from '../../../common/protocol/messages/28-txn-offset-commit.ts';
import { NO_SEQUENCE } from '../../../common/records/record-batch.ts';
import type { VerifyProducer } from '../../group-coordinator/offsets/transactional-commit.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup, onTransactionalId } from '../requests/permissions.ts';
import type { WriteToVerify } from '../transactions/transaction-verifier.ts';

const FIRST_VERSION_WITH_ABORTABLE = 4;
const FIRST_VERSION_WITH_IMPLICIT_ADD = 5;

export const txnOffsetCommit = defineHandler({
  request: txnOffsetCommitRequest,
  response: txnOffsetCommitResponse,
  versions: { min: 0, max: 6 },
  listeners: ['broker'],
  permissions: [onTransactionalId('WRITE'), onGroup('READ'), checkedByHandler('READ', 'TOPIC')],
  handle({ groups, replicaManager, transactions }, request, context, reply) {
    const { apiVersion, requestSizeBytes } = context;
    const { transactionalId, producerId, producerEpoch } = request;
    context.connection.groupId = request.groupId;
    context.connection.transactionalId = transactionalId;
    const sender = {
      transactionalId,
      producerId,
      producerEpoch,
      addsPartitions: apiVersion >= FIRST_VERSION_WITH_IMPLICIT_ADD,
      supportsAbortable: apiVersion >= FIRST_VERSION_WITH_ABORTABLE,
      sizeBytes: requestSizeBytes,
    };
    const verify: VerifyProducer = (index, done) => {
      const partition = replicaManager.getOrThrow(OFFSETS_TOPIC, index);
      const write: WriteToVerify = { partition, firstSequence: NO_SEQUENCE, guard: undefined, errorCode: 0 };
      transactions.verifier.verify(sender, [write], () => {
        if (write.errorCode !== 0) done(new KafkaError(errorNameOf(write.errorCode)));
        else done({ producerId, producerEpoch, verificationGuard: write.guard });
      });
    };
    groups.commitInTransaction(request, context, verify, reply);
  },
  errorResponse: (error, request) => ({
    topics: request.topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: error.code })),
    })),
  }),
});
