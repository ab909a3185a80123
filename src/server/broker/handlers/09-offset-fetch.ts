/**
 * OffsetFetch, key 9: returns committed offsets of groups; without topics, those of all partitions.
 *
 * v2: an error for the whole group. v5: leader epochs (KIP-320). v7: requireStable (KIP-447). v8: several groups. v9:
 * member epochs (KIP-848). v10: topics by id. A partition without an offset gets -1, also when the group is unknown.
 */

import { offsetFetchRequest, offsetFetchResponse } from '../../../common/protocol/messages/09-offset-fetch.ts';
import { zooKeeperOffsetsError } from '../../group-coordinator/offsets/commit.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';

export const offsetFetch = defineHandler({
  request: offsetFetchRequest,
  response: offsetFetchResponse,
  versions: { min: 1, max: 10 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'GROUP'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    if (context.apiVersion === 0) {
      context.access.require('DESCRIBE', 'GROUP', request.groupId);
      throw zooKeeperOffsetsError();
    }
    services.groups.fetchOffsets(request, context, reply);
  },
  errorResponse(error, request) {
    const errorCode = error.code;
    return {
      errorCode,
      groups: request.groups.map(({ groupId }) => ({ groupId, errorCode })),
      // Versions 0 and 1 have no other field for the error. Later versions ignore the partitions of a failed group.
      topics: (request.topics ?? []).map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, committedOffset: -1, errorCode })),
      })),
    };
  },
});
