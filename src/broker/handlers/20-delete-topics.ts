/** DeleteTopics, key 20: deletes topics by name, since version 6 also by id (KIP-516). */

import { deleteTopicsRequest, deleteTopicsResponse } from '../../protocol/messages/20-delete-topics.ts';
import { defineHandler } from '../requests/handler.ts';
import { checked } from '../requests/needs.ts';
import { mutationQuota } from '../requests/throttling.ts';

const FIRST_VERSION_WITH_QUOTA_ERROR = 5;

export const deleteTopics = defineHandler({
  request: deleteTopicsRequest,
  response: deleteTopicsResponse,
  versions: { min: 1, max: 6 },
  listeners: ['broker', 'controller'],
  needs: [checked('DELETE', 'CLUSTER'), checked('DELETE', 'TOPIC'), checked('DESCRIBE', 'TOPIC')],
  forwarded: true,
  handle(services, request, context, reply) {
    const { apiVersion, access } = context;
    const mayDeleteAll = access.has('DELETE', 'CLUSTER');
    const permissions = {
      maySee: (topic: string) => mayDeleteAll || access.may('DESCRIBE', 'TOPIC', topic),
      mayDelete: (topic: string) => mayDeleteAll || access.may('DELETE', 'TOPIC', topic),
    };
    const chargeQuota = mutationQuota(context, FIRST_VERSION_WITH_QUOTA_ERROR);
    services.kraft.controller.deleteTopics({ ...request, permissions, chargeQuota }, apiVersion, reply);
  },
  errorResponse: (error, request) => {
    const result = { errorCode: error.code, errorMessage: error.message };
    const byName = request.topicNames.map((name) => ({ name, ...result }));
    return { responses: [...byName, ...request.topics.map(({ name, topicId }) => ({ name, topicId, ...result }))] };
  },
});
