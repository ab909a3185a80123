/**
 * ConsumerGroupDescribe, key 69: describes the consumer groups (KIP-848) that this broker coordinates.
 *
 * v1: tells whether a member uses the classic protocol (KIP-1099). An unknown group, or a group of another type, gets
 * GROUP_ID_NOT_FOUND. UNSUPPORTED_VERSION means the same as in ConsumerGroupHeartbeat.
 */

import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from '../../../common/protocol/messages/69-consumer-group-describe.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { requireConsumerGroups } from './group-features.ts';
import { describeAuthorizedGroups, UNAUTHORIZED_TOPICS_MESSAGE } from './group-permissions.ts';

export const consumerGroupDescribe = defineHandler({
  request: consumerGroupDescribeRequest,
  response: consumerGroupDescribeResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'GROUP'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    requireConsumerGroups(services);
    const describe = (groupIds: readonly string[]) => services.groups.consumerGroupDescribe(groupIds);
    const response = describeAuthorizedGroups(context.access, request, describe, {
      topicsOf: ({ members = [] }) =>
        members
          .flatMap(({ assignment, targetAssignment }) => [assignment, targetAssignment])
          .flatMap((assignment) => assignment?.topicPartitions?.map(({ topicName }) => topicName) ?? []),
      message: UNAUTHORIZED_TOPICS_MESSAGE,
    });
    reply(response);
  },
  errorResponse: (error, request) => ({
    groups: request.groupIds.map((groupId) => ({ groupId, errorCode: error.code })),
  }),
});
