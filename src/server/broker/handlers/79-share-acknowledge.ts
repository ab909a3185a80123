/** ShareAcknowledge, key 79 (KIP-932). v2: locks can be renewed (KIP-1222). */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from '../../../common/protocol/messages/79-share-acknowledge.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { FINAL_EPOCH, INITIAL_EPOCH } from '../share/share-session.ts';
import { LeaderHints } from './current-leader.ts';
import { acknowledgeAll, leaderHintFor, shareMemberOf } from './share-acknowledgements.ts';

export const shareAcknowledge = defineHandler({
  request: shareAcknowledgeRequest,
  response: shareAcknowledgeResponse,
  versions: { min: 1, max: 2 },
  listeners: ['broker'],
  permissions: [checkedByHandler('READ', 'GROUP'), checkedByHandler('READ', 'TOPIC')],
  handle(services, request, context, reply) {
    const member = shareMemberOf(services, context, request);
    const epoch = request.shareSessionEpoch;
    if (epoch === INITIAL_EPOCH) throw new KafkaError('INVALID_SHARE_SESSION_EPOCH');
    const session = services.share.delivery.continueSession(member.groupId, member.memberId, epoch);
    const acquisitionLockTimeoutMs = services.share.delivery.settings(member.groupId).lockDurationMs;
    acknowledgeAll(services, context, member, request, (results) => {
      if (epoch === FINAL_EPOCH) session.close();
      const hints = new LeaderHints();
      const responses = [...results].map(([topicId, partitions]) => ({
        topicId,
        partitions: [...partitions].map(([partition, { errorCode, errorMessage }]) => ({
          partitionIndex: partition,
          errorCode,
          errorMessage,
          currentLeader: leaderHintFor(services, context, hints, { topicId, partition, errorCode }),
        })),
      }));
      reply({ acquisitionLockTimeoutMs, responses, nodeEndpoints: hints.endpoints });
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
