/**
 * StreamsGroupTopologyDescriptionUpdate, key 93: a member sends the description of its topology, after a
 * heartbeat response has asked for it (KIP-1331).
 *
 * The error is UNSUPPORTED_VERSION as in StreamsGroupHeartbeat, and when group.streams.topology.description.plugin.class
 * is empty.
 */

import {
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
} from '../../../common/protocol/messages/93-streams-group-topology-description-update.ts';
import { defineHandler } from '../requests/handler.ts';
import { onGroup } from '../requests/permissions.ts';
import { requireStreamsGroups } from './group-features.ts';

export const streamsGroupTopologyDescriptionUpdate = defineHandler({
  request: streamsGroupTopologyDescriptionUpdateRequest,
  response: streamsGroupTopologyDescriptionUpdateResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  checkFeature: requireStreamsGroups,
  permissions: [onGroup('READ')],
  handle(services, request, context, reply) {
    services.groups.streams.updateDescription(request, context, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
