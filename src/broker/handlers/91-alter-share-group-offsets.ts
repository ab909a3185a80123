/**
 * AlterShareGroupOffsets, key 91, version 0: sets start offsets of a share group without members (KIP-932). The
 * partitions lose their delivery counts. An unknown group is created.
 */

import { errorFields } from '../../groups/answers.ts';
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from '../../protocol/messages/91-alter-share-group-offsets.ts';
import { defineHandler } from '../requests/handler.ts';
import { requireShareGroups } from './share-group-feature.ts';

export const alterShareGroupOffsets = defineHandler({
  request: alterShareGroupOffsetsRequest,
  response: alterShareGroupOffsetsResponse,
  listeners: ['broker'],
  handle(services, request, context, reply) {
    requireShareGroups(services);
    services.groups.share.alterOffsets(request, context, reply);
  },
  errorResponse: (error) => errorFields(error.code),
});
