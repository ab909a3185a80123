/**
 * ShareGroupDescribe, key 77, version 1: describes the share groups (KIP-932) that this broker coordinates. An unknown
 * group, or a group of another type, gets GROUP_ID_NOT_FOUND.
 */
import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from '../../protocol/messages/77-share-group-describe.ts';
import { defineHandler } from '../requests/handler.ts';
import { withGroupOperations } from './authorized-operations.ts';
import { requireShareGroups } from './share-group-feature.ts';

export const shareGroupDescribe = defineHandler({
  request: shareGroupDescribeRequest,
  response: shareGroupDescribeResponse,
  listeners: ['broker'],
  handle(services, request, context, reply) {
    requireShareGroups(services);
    services.groups.share.describe(request, context, ({ groups = [] }) =>
      reply({ groups: request.includeAuthorizedOperations ? withGroupOperations(groups) : groups }),
    );
  },
  errorResponse: (error, request) => ({
    groups: request.groupIds.map((groupId) => ({ groupId, errorCode: error.code })),
  }),
});
