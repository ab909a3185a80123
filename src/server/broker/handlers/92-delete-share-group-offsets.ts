/**
 * DeleteShareGroupOffsets, key 92: deletes the state that a share group without members has for topics
 * (KIP-932). The next member starts where share.auto.offset.reset says.
 */

import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from '../../../common/protocol/messages/92-delete-share-group-offsets.ts';
import { errorFields } from '../../group-coordinator/responses.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup, partitionBy } from '../requests/permissions.ts';
import { requireShareGroups } from './group-features.ts';

export const deleteShareGroupOffsets = defineHandler({
  request: deleteShareGroupOffsetsRequest,
  response: deleteShareGroupOffsetsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  checkFeature: requireShareGroups,
  permissions: [onGroup('DELETE'), checkedByHandler('READ', 'TOPIC')],
  handle(services, request, context, reply) {
    const [topics, denied] = partitionBy(request.topics, ({ topicName }) =>
      context.access.authorize('READ', 'TOPIC', topicName),
    );
    const error = errorFields(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const deniedResults = denied.map(({ topicName }) => ({ topicName, ...error }));
    services.groups.share.deleteOffsets({ ...request, topics }, context, (response) =>
      reply(response.errorCode ? response : { responses: [...deniedResults, ...(response.responses ?? [])] }),
    );
  },
  errorResponse: (error) => errorFields(error.code),
});
