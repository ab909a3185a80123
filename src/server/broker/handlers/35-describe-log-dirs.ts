/**
 * DescribeLogDirs, key 35: the size of each partition in each data directory. v4: the size of the disk. v5:
 * cordoned directories. A replica that moves is listed in both directories. A null topic list means all partitions.
 */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  type DescribeLogDirsRequest,
  describeLogDirsRequest,
  describeLogDirsResponse,
} from '../../../common/protocol/messages/35-describe-log-dirs.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

/** The number of partitions that are measured in about one millisecond. */
const PARTITIONS_PER_MS = 500;

export const describeLogDirs = defineHandler({
  request: describeLogDirsRequest,
  response: describeLogDirsResponse,
  versions: { min: 1, max: 5 },
  listeners: ['broker'],
  permissions: [onCluster('DESCRIBE')],
  estimatedProcessingMs: ({ image }, { topics }) => (topics === null ? image.partitionCount / PARTITIONS_PER_MS : 0),
  handle(services, request, _context, reply) {
    const logs = requestedLogs(services, request);
    const online = services.storage.logManager.directoryIds;
    const results = [...new Set(services.storage.logDirs)].map((directory) => {
      if (!online.has(directory)) return { logDir: directory, errorCode: ErrorCode.KAFKA_STORAGE_ERROR };
      return describeDirectory(services, directory, logs);
    });
    reply({ results });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});

function requestedLogs(services: BrokerServices, request: DescribeLogDirsRequest): PartitionLog[] {
  const { logManager } = services.storage;
  if (request.topics === null) return [...logManager.logs()];
  const logs = new Set<PartitionLog>();
  for (const { topic, partitions } of request.topics) {
    for (const partition of partitions) {
      const log = logManager.get(topic, partition);
      if (log !== undefined) logs.add(log);
    }
  }
  return [...logs];
}

function describeDirectory(services: BrokerServices, directory: string, logs: readonly PartitionLog[]) {
  try {
    const { totalBytes, usableBytes } = services.storage.diskSpace(directory);
    const replicasByTopic = new Map<string, DescribedReplica[]>();
    for (const log of logs) {
      const replica = describeReplica(services, directory, log);
      if (replica !== undefined) getOrInsert(replicasByTopic, log.topic, () => []).push(replica);
    }
    const topics = [...replicasByTopic].map(([name, partitions]) => ({ name, partitions }));
    return {
      logDir: directory,
      topics,
      totalBytes,
      usableBytes,
      isCordoned: services.storage.logManager.isCordoned(directory),
    };
  } catch (error) {
    services.logger.error(`the data directory ${directory} cannot be described`, error);
    return { logDir: directory, errorCode: errorCodeOf(error) };
  }
}

interface DescribedReplica {
  readonly partitionIndex: number;
  readonly partitionSize: number;
  readonly offsetLag: number;
  readonly isFutureKey: boolean;
}

function describeReplica(
  { storage: { logManager }, replicaManager }: BrokerServices,
  directory: string,
  log: PartitionLog,
): DescribedReplica | undefined {
  const { topic, partition: partitionIndex } = log;
  if (logManager.directoryOf(topic, partitionIndex) === directory) {
    return { partitionIndex, partitionSize: log.sizeBytes, offsetLag: 0, isFutureKey: false };
  }
  const partition = replicaManager.get(topic, partitionIndex);
  if (partition === undefined || replicaManager.replication.directoryMoves.targetOf(partition) !== directory)
    return undefined;
  const { sizeBytes = 0, offsetLag = log.logEndOffset } = logManager.futureLogs.get(log)?.copy ?? {};
  return { partitionIndex, partitionSize: sizeBytes, offsetLag, isFutureKey: true };
}
