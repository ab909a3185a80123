/**
 * AlterReplicaLogDirs, key 34 (KIP-113): starts to move replicas to other data directories of this broker. For a
 * replica that is not here yet, the error is REPLICA_NOT_AVAILABLE, and its log will be created in the requested directory.
 */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  type AlterReplicaLogDirsRequest,
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from '../../../common/protocol/messages/34-alter-replica-log-dirs.ts';
import { fitsFutureDirectory } from '../../log/segments/log-files.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

export const alterReplicaLogDirs = defineHandler({
  request: alterReplicaLogDirsRequest,
  response: alterReplicaLogDirsResponse,
  versions: { min: 1, max: 2 },
  listeners: ['broker'],
  permissions: [onCluster('ALTER')],
  handle(services, request, _context, reply) {
    reply(responseTo(request, (...replica) => move(services, ...replica)));
  },
  errorResponse: (error, request) => responseTo(request, () => error.code),
});

// The last directory wins when a request names a partition twice.
function responseTo(
  { dirs }: AlterReplicaLogDirsRequest,
  errorOf: (topic: string, partition: number, path: string) => number,
) {
  const pathsByTopic = new Map<string, Map<number, string>>();
  for (const { path, topics } of dirs) {
    for (const { name, partitions } of topics) {
      for (const partition of partitions) getOrInsert(pathsByTopic, name, () => new Map()).set(partition, path);
    }
  }
  const results = [...pathsByTopic].map(([topicName, paths]) => ({
    topicName,
    partitions: [...paths].map(([index, path]) => ({
      partitionIndex: index,
      errorCode: errorOf(topicName, index, path),
    })),
  }));
  return { results };
}

function move(
  { storage: { logDirs, logManager }, replicaManager }: BrokerServices,
  topic: string,
  index: number,
  path: string,
): number {
  if (!fitsFutureDirectory(topic, index)) return ErrorCode.INVALID_TOPIC_EXCEPTION;
  if (!logDirs.includes(path)) return ErrorCode.LOG_DIR_NOT_FOUND;
  if (!logManager.directoryIds.has(path)) return ErrorCode.KAFKA_STORAGE_ERROR;
  if (logManager.isCordoned(path)) return ErrorCode.INVALID_REPLICA_ASSIGNMENT;
  const { directoryMoves } = replicaManager.replication;
  if (replicaManager.get(topic, index) === undefined)
    directoryMoves.setPreferredLogDir(partitionName(topic, index), path);
  try {
    directoryMoves.start(replicaManager.getOrThrow(topic, index), path);
    return ErrorCode.NONE;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return error.errorName === 'NOT_LEADER_OR_FOLLOWER' ? ErrorCode.REPLICA_NOT_AVAILABLE : errorCodeOf(error);
  }
}
