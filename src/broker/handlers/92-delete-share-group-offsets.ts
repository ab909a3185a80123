/**
 * DeleteShareGroupOffsets, key 92, version 0: deletes the state that a share group without members has for topics
 * (KIP-932). The next member starts where share.auto.offset.reset says.
 */

import { errorFields } from '../../groups/answers.ts';
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from '../../protocol/messages/92-delete-share-group-offsets.ts';
import { defineHandler } from '../requests/handler.ts';
import { requireShareGroups } from './share-group-feature.ts';

export const deleteShareGroupOffsets = defineHandler({
  request: deleteShareGroupOffsetsRequest,
  response: deleteShareGroupOffsetsResponse,
  listeners: ['broker'],
  handle(services, request, context, reply) {
    requireShareGroups(services);
    services.groups.share.deleteOffsets(request, context, reply);
  },
  errorResponse: (error) => errorFields(error.code),
});
