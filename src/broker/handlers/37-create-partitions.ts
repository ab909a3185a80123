/** CreatePartitions, key 37, versions 0-3 (KIP-195): adds partitions to topics. */

import { createPartitionsRequest, createPartitionsResponse } from '../../protocol/messages/37-create-partitions.ts';
import { defineHandler } from '../requests/handler.ts';
import { checked } from '../requests/needs.ts';

export const createPartitions = defineHandler({
  request: createPartitionsRequest,
  response: createPartitionsResponse,
  listeners: ['broker', 'controller'],
  needs: [checked('ALTER', 'TOPIC')],
  forwarded: true,
  handle(services, request, { access }, reply) {
    const mayAlter = (topic: string): boolean => access.may('ALTER', 'TOPIC', topic);
    services.controller.createPartitions({ ...request, mayAlter }, reply);
  },
  errorResponse: (error, request) => ({
    results: request.topics.map(({ name }) => ({ name, errorCode: error.code, errorMessage: error.message })),
  }),
});
