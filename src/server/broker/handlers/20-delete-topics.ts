/** DeleteTopics, key 20: deletes topics by name, since version 6 also by id (KIP-516). */

import { deleteTopicsRequest, deleteTopicsResponse } from '../../../common/protocol/messages/20-delete-topics.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { mutationQuotaRecorder } from '../requests/throttling.ts';

const FIRST_VERSION_WITH_QUOTA_ERROR = 5;

export const deleteTopics = defineHandler({
  request: deleteTopicsRequest,
  response: deleteTopicsResponse,
  versions: { min: 1, max: 6 },
  listeners: ['broker', 'controller'],
  permissions: [
    checkedByHandler('DELETE', 'CLUSTER'),
    checkedByHandler('DELETE', 'TOPIC'),
    checkedByHandler('DESCRIBE', 'TOPIC'),
  ],
  forwarded: true,
  handle(services, request, context, reply) {
    const { apiVersion, access } = context;
    const mayDeleteAll = access.has('DELETE', 'CLUSTER');
    const permissions = {
      mayDescribe: (topic: string) => mayDeleteAll || access.authorize('DESCRIBE', 'TOPIC', topic),
      mayDelete: (topic: string) => mayDeleteAll || access.authorize('DELETE', 'TOPIC', topic),
    };
    const chargeQuota = mutationQuotaRecorder(context, FIRST_VERSION_WITH_QUOTA_ERROR);
    services.kraft.controller.deleteTopics({ ...request, permissions, chargeQuota }, apiVersion, reply);
  },
  errorResponse: (error, request) => {
    const result = { errorCode: error.code, errorMessage: error.message };
    const byName = request.topicNames.map((name) => ({ name, ...result }));
    return { responses: [...byName, ...request.topics.map(({ name, topicId }) => ({ name, topicId, ...result }))] };
  },
});
