/**
 * OffsetCommit, key 8: stores the committed offsets of a group.
 *
 * v0 needs ZooKeeper. v1: the client may set the commit time.
 * v2-4: the client may set a retention time. v6: leader epochs (KIP-320). v7: static members (KIP-345). v9: member
 * epochs, and GROUP_ID_NOT_FOUND for an unknown group (KIP-848). v10: topics by id. Topics and partitions that do not
 * exist get their own errors. An error of the group is repeated for every partition.
 */

import { offsetCommitRequest, offsetCommitResponse } from '../../../common/protocol/messages/08-offset-commit.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup } from '../requests/permissions.ts';

export const offsetCommit = defineHandler({
  request: offsetCommitRequest,
  response: offsetCommitResponse,
  versions: { min: 2, max: 10 },
  listeners: ['broker'],
  permissions: [onGroup('READ'), checkedByHandler('READ', 'TOPIC')],
  handle(services, request, context, reply) {
    if (request.generationIdOrMemberEpoch < 0) {
      context.connection.committedGroupId = request.groupId;
      services.diagnostics.onStandaloneCommit(request.groupId, context.connection);
    }
    services.groups.commitOffsets(request, context, reply, () =>
      services.diagnostics.onCommitSplit(context, request.groupId),
    );
  },
  errorResponse: (error, request) => ({
    topics: request.topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: error.code })),
    })),
  }),
});
