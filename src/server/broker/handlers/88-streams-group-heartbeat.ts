/**
 * StreamsGroupHeartbeat, key 88: a thread of a Kafka Streams application joins with its topology, reports its
 * tasks and gets new ones (KIP-1071). The broker creates the internal topics of the topology.
 *
 * v1: the response can ask for the description of the topology (KIP-1331) and names missing client tags. The error is
 * UNSUPPORTED_VERSION while streams.version is 0, or when group.coordinator.rebalance.protocols does not contain `streams`.
 */

import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from '../../../common/protocol/messages/88-streams-group-heartbeat.ts';
import type { HeartbeatResult } from '../../group-coordinator/streams/heartbeat.ts';
import { StatusCode, summarizeNames } from '../../group-coordinator/streams/topology.ts';
import { estimateHeartbeatProcessingMs } from '../groups/join-cost.ts';
import { defineHandler } from '../requests/handler.ts';
import { type Access, checkedByHandler, onGroup } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';
import { requireStreamsGroups } from './group-features.ts';
import { requireDescribeOnTopics, topicsOfTopology } from './group-permissions.ts';
import { recordHeartbeat } from './heartbeats.ts';
import { isValidTopicName } from './topic-names.ts';

export const streamsGroupHeartbeat = defineHandler({
  request: streamsGroupHeartbeatRequest,
  response: streamsGroupHeartbeatResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  checkFeature: requireStreamsGroups,
  permissions: [
    onGroup('READ'),
    checkedByHandler('DESCRIBE', 'TOPIC'),
    checkedByHandler('CREATE', 'CLUSTER'),
    checkedByHandler('CREATE', 'TOPIC'),
  ],
  estimatedProcessingMs: estimateHeartbeatProcessingMs,
  handle(services, request, context, reply) {
    const topics = topicsOfTopology(request.topology?.subtopologies ?? []);
    const errorMessage = topicNameError(topics);
    if (errorMessage !== null) {
      reply({ errorCode: ErrorCode.STREAMS_INVALID_TOPOLOGY, errorMessage });
      return;
    }
    requireDescribeOnTopics(context.access, topics);
    context.connection.groupId = request.groupId;
    if (request.memberEpoch === 0) services.groups.beforeJoin?.(request);
    services.groups.streams.heartbeat(request, context, (result) => {
      recordHeartbeat(services, context, request, result);
      reply(createMissingTopics(services, context.access, result));
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});

function topicNameError(topics: readonly string[]): string | null {
  const prohibited = topics.filter((topic) => INTERNAL_TOPICS.has(topic));
  if (prohibited.length > 0) {
    return `Use of Kafka internal topics ${prohibited.join(',')} in a Kafka Streams topology is prohibited.`;
  }
  const invalid = topics.filter((topic) => !isValidTopicName(topic));
  return invalid.length > 0 ? `Topic names ${invalid.join(',')} are not valid topic names.` : null;
}

// The response does not wait for the controller. Later heartbeats tell the member why a topic was rejected.
function createMissingTopics(services: BrokerServices, access: Access, result: HeartbeatResult): HeartbeatResult {
  const { missingTopics = [], heartbeatIntervalMs = 0 } = result;
  if (missingTopics.length === 0) return result;
  const forbidden = missingTopics.map(({ name }) => name).filter((name) => !access.authorizeCreate(name));
  if (forbidden.length > 0) return withReason(result, `Unauthorized to CREATE on topics ${forbidden.join(', ')}`);
  const topics = missingTopics.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
    name,
    numPartitions: partitions,
    replicationFactor: replicationFactor || undefined,
    configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
  }));
  const failures = services.autoTopics.createFromDefinitions(topics, 2 * heartbeatIntervalMs);
  if (failures.length === 0) return result;
  const reasons = summarizeNames(
    failures.map(({ name, reason }) => `${name} (${reason})`),
    'more',
  );
  return withReason(result, `Creation failed: ${reasons}`);
}

function withReason(result: HeartbeatResult, reason: string): HeartbeatResult {
  const statuses = result.status?.map((status) =>
    status.statusCode === StatusCode.MISSING_INTERNAL_TOPICS
      ? { ...status, statusDetail: `${status.statusDetail}; ${reason}.` }
      : status,
  );
  return { ...result, status: statuses };
}
