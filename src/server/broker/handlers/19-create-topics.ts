/** CreateTopics, key 19: the active controller creates the topics. One may fail while others succeed. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../common/protocol/messages/19-create-topics.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { mutationQuotaRecorder } from '../requests/throttling.ts';
import { reportRemovedConfigs } from './removed-configs.ts';

const FIRST_VERSION_WITH_QUOTA_ERROR = 6;

export const createTopics = defineHandler({
  request: createTopicsRequest,
  response: createTopicsResponse,
  versions: { min: 2, max: 7 },
  listeners: ['broker', 'controller'],
  permissions: [
    checkedByHandler('CREATE', 'CLUSTER'),
    checkedByHandler('CREATE', 'TOPIC'),
    checkedByHandler('DESCRIBE_CONFIGS', 'TOPIC'),
  ],
  forwarded: true,
  handle(services, request, context, reply) {
    const { isForwarded, access } = context;
    const permissions = {
      mayCreate: (topic: string) => access.authorizeCreate(topic),
      mayDescribeConfigs: (topic: string) => access.has('DESCRIBE_CONFIGS', 'TOPIC', topic),
    };
    const chargeQuota = mutationQuotaRecorder(context, FIRST_VERSION_WITH_QUOTA_ERROR);
    services.kraft.controller.createTopics({ ...request, permissions, chargeQuota }, { isForwarded }, (response) => {
      const results = response instanceof KafkaError ? [] : (response.topics ?? []);
      const created = new Set(results.filter(({ errorCode }) => !errorCode).map(({ name }) => name));
      for (const { name, configs } of request.topics)
        if (created.has(name)) reportRemovedConfigs(services, context, configs);
      reply(response);
    });
  },
  errorResponse: (error, request) => ({
    topics: request.topics.map(({ name }) => ({
      name,
      errorCode: error.code,
      errorMessage: error.message,
      configs: [],
    })),
  }),
});
