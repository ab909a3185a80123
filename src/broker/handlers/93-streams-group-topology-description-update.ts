/**
 * StreamsGroupTopologyDescriptionUpdate, key 93, version 0: a member sends the description of its topology, after a
 * heartbeat response has asked for it (KIP-1331).
 *
 * The error is UNSUPPORTED_VERSION as in StreamsGroupHeartbeat, and when group.streams.topology.description.plugin.class
 * is empty.
 */

import {
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
} from '../../protocol/messages/93-streams-group-topology-description-update.ts';
import { defineHandler } from '../requests/handler.ts';
import { onGroup } from '../requests/needs.ts';
import { requireStreamsGroups } from './group-features.ts';

export const streamsGroupTopologyDescriptionUpdate = defineHandler({
  request: streamsGroupTopologyDescriptionUpdateRequest,
  response: streamsGroupTopologyDescriptionUpdateResponse,
  listeners: ['broker'],
  checkFeature: requireStreamsGroups,
  needs: [onGroup('READ')],
  handle(services, request, context, reply) {
    services.groups.streams.updateDescription(request, context, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
