/** CreatePartitions, key 37 (KIP-195): adds partitions to topics. */

import {
  createPartitionsRequest,
  createPartitionsResponse,
} from '../../../common/protocol/messages/37-create-partitions.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { mutationQuotaRecorder } from '../requests/throttling.ts';

const FIRST_VERSION_WITH_QUOTA_ERROR = 3;

export const createPartitions = defineHandler({
  request: createPartitionsRequest,
  response: createPartitionsResponse,
  versions: { min: 0, max: 3 },
  listeners: ['broker', 'controller'],
  permissions: [checkedByHandler('ALTER', 'TOPIC')],
  forwarded: true,
  handle(services, request, context, reply) {
    const mayAlter = (topic: string): boolean => context.access.authorize('ALTER', 'TOPIC', topic);
    const chargeQuota = mutationQuotaRecorder(context, FIRST_VERSION_WITH_QUOTA_ERROR);
    services.kraft.controller.createPartitions({ ...request, mayAlter, chargeQuota }, reply);
  },
  errorResponse: (error, request) => ({
    results: request.topics.map(({ name }) => ({ name, errorCode: error.code, errorMessage: error.message })),
  }),
});
