/**
 * AlterShareGroupOffsets, key 91: sets start offsets of a share group without members (KIP-932). The
 * partitions lose their delivery counts. An unknown group is created.
 */

import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from '../../../common/protocol/messages/91-alter-share-group-offsets.ts';
import { errorFields } from '../../group-coordinator/responses.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup, partitionBy } from '../requests/permissions.ts';
import { requireShareGroups } from './group-features.ts';

export const alterShareGroupOffsets = defineHandler({
  request: alterShareGroupOffsetsRequest,
  response: alterShareGroupOffsetsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  checkFeature: requireShareGroups,
  permissions: [onGroup('READ'), checkedByHandler('READ', 'TOPIC')],
  handle(services, request, context, reply) {
    const [topics, denied] = partitionBy(request.topics, ({ topicName }) =>
      context.access.authorize('READ', 'TOPIC', topicName),
    );
    const error = errorFields(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const deniedResults = denied.map(({ topicName, partitions }) => ({
      topicName,
      topicId: services.image.topic(topicName)?.id,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
    }));
    services.groups.share.alterOffsets({ ...request, topics }, context, (response) =>
      reply(response.errorCode ? response : { responses: [...deniedResults, ...(response.responses ?? [])] }),
    );
  },
  errorResponse: (error) => errorFields(error.code),
});
