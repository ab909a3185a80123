/**
 * ShareGroupDescribe, key 77: describes the share groups (KIP-932) that this broker coordinates. An unknown
 * group, or a group of another type, gets GROUP_ID_NOT_FOUND.
 */

import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from '../../../common/protocol/messages/77-share-group-describe.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { requireShareGroups } from './group-features.ts';
import { describeAuthorizedGroups, UNAUTHORIZED_TOPICS_MESSAGE } from './group-permissions.ts';

export const shareGroupDescribe = defineHandler({
  request: shareGroupDescribeRequest,
  response: shareGroupDescribeResponse,
  versions: { min: 1, max: 1 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'GROUP'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    requireShareGroups(services);
    const describe = (groupIds: readonly string[]) => services.groups.share.describe(groupIds);
    const response = describeAuthorizedGroups(context.access, request, describe, {
      topicsOf: ({ members = [] }) =>
        members.flatMap(({ assignment }) => assignment?.topicPartitions?.map(({ topicName }) => topicName) ?? []),
      message: UNAUTHORIZED_TOPICS_MESSAGE,
    });
    reply(response);
  },
  errorResponse: (error, request) => ({
    groups: request.groupIds.map((groupId) => ({ groupId, errorCode: error.code })),
  }),
});
