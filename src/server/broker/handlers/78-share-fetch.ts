/**
 * ShareFetch, key 78 (KIP-932). v2: the number of records can be an exact limit (KIP-1206), and a request
 * can renew locks instead of fetching (KIP-1222).
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { shareFetchRequest, shareFetchResponse } from '../../../common/protocol/messages/78-share-fetch.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { FINAL_EPOCH, INITIAL_EPOCH } from '../share/share-session.ts';
import { acknowledgeAll, shareMemberOf } from './share-acknowledgements.ts';
import { ShareFetchCall } from './share-fetch-call.ts';

export const shareFetch = defineHandler({
  request: shareFetchRequest,
  response: shareFetchResponse,
  versions: { min: 1, max: 2 },
  listeners: ['broker'],
  permissions: [checkedByHandler('READ', 'GROUP'), checkedByHandler('READ', 'TOPIC')],
  handle(services, request, context, reply) {
    const { share, replicaManager, image } = services;
    const { shareSessionEpoch: epoch, isRenewAck, maxBytes, minBytes, maxRecords, maxWaitMs } = request;
    const member = shareMemberOf(services, context, request);
    const hasAcknowledgements = request.topics.some(({ partitions }) =>
      partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
    );
    const renewsAndFetches = isRenewAck && [maxBytes, minBytes, maxRecords, maxWaitMs].some((limit) => limit !== 0);
    if (renewsAndFetches || (epoch === INITIAL_EPOCH && hasAcknowledgements)) throw new KafkaError('INVALID_REQUEST');
    const session =
      epoch === INITIAL_EPOCH
        ? share.delivery.openSession(member.groupId, member.memberId, context.channel)
        : share.delivery.continueSession(member.groupId, member.memberId, epoch);
    if (session === undefined) {
      // The error is delayed by maxWaitMs, because clients retry at once.
      const complete = (): void => reply({ errorCode: ErrorCode.SHARE_SESSION_LIMIT_REACHED });
      replicaManager.purgatory.tryCompleteElseWatch(
        { isReady: () => false, complete },
        [share.delivery],
        maxWaitMs,
        context.channel,
      );
      return;
    }
    if (epoch !== FINAL_EPOCH) session.update(request, image);
    context.connection.lastFetchMs = context.receivedAtMs;
    context.connection.groupId = request.groupId ?? undefined;
    const call = new ShareFetchCall({ services, request, context, reply, session, groupId: member.groupId });
    if (hasAcknowledgements)
      acknowledgeAll(services, context, member, request, (results) => call.runAfterAcknowledge(results));
    else call.run();
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
