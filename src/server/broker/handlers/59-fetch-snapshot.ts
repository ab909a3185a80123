/** FetchSnapshot, key 59 (KIP-630): reads a part of a snapshot of the metadata log. */

import { fetchSnapshotRequest, fetchSnapshotResponse } from '../../../common/protocol/messages/59-fetch-snapshot.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const fetchSnapshot = defineHandler({
  request: fetchSnapshotRequest,
  response: fetchSnapshotResponse,
  versions: { min: 0, max: 1 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle(services, request, context, reply) {
    reply(services.kraft.raft.handleFetchSnapshot(request, raftContext(context)));
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
