/**
 * WriteTxnMarkers, key 27: ends transactions in partitions that this broker leads. The sender is a
 * coordinator, or a tool that aborts a hanging transaction (KIP-664).
 *
 * v2: a marker of `transaction.version` 2 must raise the epoch (KIP-1228).
 */

import { toSaturatedNumber } from '../../../common/base/java/exact-int64.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
} from '../../../common/protocol/messages/27-write-txn-markers.ts';
import type { MarkerCallback } from '../../transaction-coordinator/types.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { BatchErrors } from '../transactions/batch-queue.ts';

/**
 * The limit per request, since more writes would block other requests. Further markers get REQUEST_TIMED_OUT, which
 * coordinators retry.
 */
const MAX_MARKER_WRITES = 5000;

export const writeTxnMarkers = defineHandler({
  request: writeTxnMarkersRequest,
  response: writeTxnMarkersResponse,
  versions: { min: 1, max: 2 },
  listeners: ['broker'],
  permissions: [checkedByHandler('ALTER', 'CLUSTER'), checkedByHandler('CLUSTER_ACTION', 'CLUSTER')],
  handle({ transactions }, request, { access }, reply) {
    // ALTER lets an administrator abort a hanging transaction (KIP-1037).
    if (!access.has('ALTER', 'CLUSTER')) access.require('CLUSTER_ACTION', 'CLUSTER');
    if (
      request.markers.some(
        ({ producerId, producerEpoch }) => typeof producerId !== 'number' || producerId < 0 || producerEpoch < 0,
      )
    ) {
      // Kafka's own code fails here with UNKNOWN_SERVER_ERROR. Our logs hold only ids that are safe integers.
      throw new KafkaError('INVALID_REQUEST');
    }
    const errors = new BatchErrors<number>();
    let writeCount = 0;
    // Starts at 1, so that the response is not sent before the loop has finished.
    let pendingCount = 1;
    const countDown = (): void => {
      if (--pendingCount === 0) reply(responseOf(errors));
    };
    for (const requested of request.markers) {
      const {
        producerId,
        producerEpoch,
        transactionResult: isCommit,
        coordinatorEpoch,
        transactionVersion,
      } = requested;
      const marker = {
        producerId: toSaturatedNumber(producerId),
        producerEpoch,
        isCommit,
        coordinatorEpoch,
        transactionVersion,
      };
      const report: MarkerCallback = (topic, index, errorCode) => {
        errors.set(marker.producerId, topic, index, errorCode);
        countDown();
      };
      for (const { name, partitionIndexes } of requested.topics) {
        for (const index of new Set(partitionIndexes)) {
          pendingCount++;
          if (++writeCount > MAX_MARKER_WRITES) report(name, index, ErrorCode.REQUEST_TIMED_OUT);
          else transactions.markers.write(marker, name, index, report);
        }
      }
    }
    countDown();
  },
  errorResponse: (error, request) => ({
    markers: request.markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: error.code })),
      })),
    })),
  }),
});

function responseOf(errors: BatchErrors<number>) {
  const markers = errors.entries().map(([producerId, topics]) => ({
    producerId,
    topics: [...topics].map(([name, partitions]) => ({
      name,
      partitions: [...partitions].map(([partitionIndex, errorCode]) => ({ partitionIndex, errorCode })),
    })),
  }));
  return { markers };
}
