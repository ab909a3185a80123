/**
 * Fetch, key 1. v0-3: message sets. v7: sessions (KIP-227). v9: leader epochs are checked (KIP-320). v11: consumers may read
 * from followers (KIP-392). v12: followers find the offset where logs diverge (KIP-595). v13: topics by id.
 * v16: NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH come with the current leader (KIP-951). A controller listener
 * serves the metadata log.
 */

import { fetchRequest, fetchResponse } from '../../../common/protocol/messages/01-fetch.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { FetchCall } from './fetch-call.ts';
import { MessageSetFetch } from './message-set-fetch.ts';
import { raftContext } from './raft-context.ts';

const FIRST_VERSION_WITH_BATCHES = 4;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;

export const fetch = defineHandler({
  request: fetchRequest,
  response: fetchResponse,
  versions: { min: 4, max: 18 },
  listeners: ['broker', 'controller'],
  permissions: [checkedByHandler('READ', 'TOPIC'), checkedByHandler('CLUSTER_ACTION', 'CLUSTER')],
  handle(services, request, context, reply) {
    if (context.listener.type === 'controller') {
      context.access.require('CLUSTER_ACTION', 'CLUSTER');
      services.kraft.raft.handleFetch(request, raftContext(context), reply);
      return;
    }
    context.connection.lastFetchMs = context.receivedAtMs;
    const messageSets =
      context.apiVersion < FIRST_VERSION_WITH_BATCHES ? new MessageSetFetch(services, context) : undefined;
    new FetchCall(services, request, context, reply, messageSets).run();
  },
  errorResponse: (error, request, context) => ({
    errorCode: error.code,
    responses:
      context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS
        ? []
        : request.topics.map(({ topic, topicId, partitions }) => ({
            topic,
            topicId,
            partitions: partitions.map(({ partition }) => ({
              partitionIndex: partition,
              errorCode: error.code,
              highWatermark: -1,
            })),
          })),
  }),
});
