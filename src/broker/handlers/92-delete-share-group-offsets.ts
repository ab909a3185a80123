/**
 * DeleteShareGroupOffsets, key 92: deletes the state that a share group without members has for topics
 * (KIP-932). The next member starts where share.auto.offset.reset says.
 */

import { errorFields } from '../../groups/answers.ts';
import { ErrorCode } from '../../protocol/error-codes.ts';
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from '../../protocol/messages/92-delete-share-group-offsets.ts';
import { defineHandler } from '../requests/handler.ts';
import { checked, onGroup, split } from '../requests/needs.ts';
import { requireShareGroups } from './group-features.ts';

export const deleteShareGroupOffsets = defineHandler({
  request: deleteShareGroupOffsetsRequest,
  response: deleteShareGroupOffsetsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  checkFeature: requireShareGroups,
  needs: [onGroup('DELETE'), checked('READ', 'TOPIC')],
  handle(services, request, context, reply) {
    const [topics, refused] = split(request.topics, ({ topicName }) => context.access.may('READ', 'TOPIC', topicName));
    const error = errorFields(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const refusals = refused.map(({ topicName }) => ({ topicName, ...error }));
    services.groups.share.deleteOffsets({ ...request, topics }, context, (response) =>
      reply(response.errorCode ? response : { responses: [...refusals, ...(response.responses ?? [])] }),
    );
  },
  errorResponse: (error) => errorFields(error.code),
});
