/**
 * DescribeShareGroupOffsets, key 90, versions 0-1: returns the start offsets of share groups (KIP-932), or -1 where
 * there is none. Null topics mean all partitions that have state. v1: the lag (KIP-1226).
 */
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from '../../protocol/messages/90-describe-share-group-offsets.ts';
import { defineHandler } from '../requests/handler.ts';
import { requireShareGroups } from './share-group-feature.ts';

export const describeShareGroupOffsets = defineHandler({
  request: describeShareGroupOffsetsRequest,
  response: describeShareGroupOffsetsResponse,
  listeners: ['broker'],
  handle(services, request, context, reply) {
    requireShareGroups(services);
    services.groups.share.describeOffsets(request, context, reply);
  },
  errorResponse: (error, request) => ({
    groups: request.groups.map(({ groupId }) => ({ groupId, errorCode: error.code })),
  }),
});
