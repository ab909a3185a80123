/**
 * DeleteRecords, key 21: moves the log start offset; offset -1 means the high watermark. The response
 * waits until all replicas have moved theirs, at most timeoutMs.
 */

import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  type DeleteRecordsRequest,
  deleteRecordsRequest,
  deleteRecordsResponse,
} from '../../../common/protocol/messages/21-delete-records.ts';
import type { Partition } from '../partitions/partition.ts';
import { defineHandler } from '../requests/handler.ts';
import { type Access, checkedByHandler } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

type PartitionRequest = DeleteRecordsRequest['topics'][number]['partitions'][number];

const NO_LOW_WATERMARK = -1;

interface PartitionResult {
  readonly partitionIndex: number;
  lowWatermark: number;
  errorCode: number;
}

interface PendingDeletion {
  readonly partition: Partition;
  readonly requiredOffset: number;
  readonly result: PartitionResult;
}

export const deleteRecords = defineHandler({
  request: deleteRecordsRequest,
  response: deleteRecordsResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DELETE', 'TOPIC')],
  handle(services, request, context, reply) {
    const pending: PendingDeletion[] = [];
    const topics = request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((requested) => deleteInPartition(services, context.access, name, requested, pending)),
    }));
    // Kafka checkpoints log start offsets once a minute, so a crash would bring the records back.
    if (pending.length > 0) services.storage.logManager.checkpoint();
    services.replicaManager.purgatory.tryCompleteElseWatch(
      {
        isReady: () => pending.every(({ partition, requiredOffset }) => hasReached(partition, requiredOffset)),
        complete: () => {
          for (const { partition, requiredOffset, result } of pending) setResult(partition, requiredOffset, result);
          reply({ topics });
        },
      },
      pending.map(({ partition }) => partition),
      Math.max(0, request.timeoutMs),
      context.channel,
    );
  },
  errorResponse: (error, request) => ({
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        lowWatermark: NO_LOW_WATERMARK,
        errorCode: error.code,
      })),
    })),
  }),
});

function deleteInPartition(
  services: BrokerServices,
  access: Access,
  topic: string,
  { partitionIndex, offset }: PartitionRequest,
  pending: PendingDeletion[],
): PartitionResult {
  const result: PartitionResult = { partitionIndex, lowWatermark: NO_LOW_WATERMARK, errorCode: 0 };
  try {
    access.require('DELETE', 'TOPIC', topic);
    if (!services.replicaManager.exists(topic, partitionIndex)) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
    if (INTERNAL_TOPICS.has(topic)) throw new KafkaError('INVALID_TOPIC_EXCEPTION');
    const partition = services.replicaManager.getOrThrow(topic, partitionIndex);
    pending.push({ partition, requiredOffset: partition.deleteRecords(offset), result });
  } catch (error) {
    if (!(error instanceof KafkaError)) services.logger.error(`deleting records of ${topic} failed`, error);
    result.errorCode = errorCodeOf(error);
  }
  return result;
}

function hasReached(partition: Partition, requiredOffset: number): boolean {
  return !partition.isLeader || partition.lowWatermark >= requiredOffset;
}

function setResult(partition: Partition, requiredOffset: number, result: PartitionResult): void {
  if (!partition.isLeader) {
    result.errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return;
  }
  result.lowWatermark = partition.lowWatermark;
  if (partition.lowWatermark < requiredOffset) result.errorCode = ErrorCode.REQUEST_TIMED_OUT;
}
