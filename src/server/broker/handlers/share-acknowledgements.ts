/** The steps that ShareFetch and ShareAcknowledge have in common. */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { ErrorCode, errorCodeOf, errorInfo } from '../../../common/protocol/error-codes.ts';
import type { ShareAcknowledgeRequest } from '../../../common/protocol/messages/79-share-acknowledge.ts';
import { type AcknowledgementBatch, areAcknowledgementsWellFormed } from '../../share/partition/acknowledgement.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import { currentLeaderOf, type LeaderHints } from './current-leader.ts';
import { requireShareGroups } from './group-features.ts';

export interface ShareMember {
  readonly groupId: string;
  readonly memberId: string;
}

export interface PartitionAcknowledgeResult {
  readonly batches: readonly AcknowledgementBatch[];
  errorCode: number;
  errorMessage: string | null;
}

/** Values by topic id and partition number. */
export type ByPartition<T> = Map<Uuid, Map<number, T>>;

const MAX_MEMBER_ID_LENGTH = 36;

/** The sender of a request. As in Kafka, it need not have joined the group. Throws KafkaError when it may not send it. */
export function shareMemberOf(
  services: BrokerServices,
  { access }: RequestContext,
  { groupId, memberId }: ShareAcknowledgeRequest,
): ShareMember {
  requireShareGroups(services);
  if (groupId !== null) access.require('READ', 'GROUP', groupId);
  if (groupId === null || !memberId || memberId.length > MAX_MEMBER_ID_LENGTH) throw new KafkaError('INVALID_REQUEST');
  return { groupId, memberId };
}

/** Applies the acknowledgements of a request, and calls `done`, now or later, when all are written or rejected. */
export function acknowledgeAll(
  { image, replicaManager, share: { delivery } }: BrokerServices,
  { access, injectedErrorOf }: RequestContext,
  { groupId, memberId }: ShareMember,
  { topics, isRenewAck }: ShareAcknowledgeRequest,
  done: (results: ByPartition<PartitionAcknowledgeResult>) => void,
): void {
  const results: ByPartition<PartitionAcknowledgeResult> = new Map();
  // The last entry of a repeated partition wins.
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex, acknowledgementBatches: batches } of partitions) {
      getOrInsert(results, topicId, () => new Map()).set(partitionIndex, { batches, errorCode: 0, errorMessage: null });
    }
  }
  let pendingCount = 1;
  let hasWork = false;
  const acknowledge = (topic: string, index: number, result: PartitionAcknowledgeResult): void => {
    hasWork = true;
    result.errorCode = injectedErrorOf?.(topic, index) ?? ErrorCode.NONE;
    if (result.errorCode !== ErrorCode.NONE) return;
    const partition = replicaManager.get(topic, index);
    const share = partition && delivery.find(groupId, partition)?.sharePartition;
    if (share === undefined) {
      // Kafka returns this even when the partition has another leader (SharePartitionManager.acknowledge).
      result.errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      result.errorMessage = errorInfo(result.errorCode).message;
      return;
    }
    pendingCount++;
    share.acknowledge(memberId, result.batches, (error) => {
      result.errorCode = error === undefined ? ErrorCode.NONE : errorCodeOf(error);
      result.errorMessage = error?.detail ?? null;
      if (--pendingCount === 0) done(results);
    });
  };
  for (const [topicId, partitions] of results) {
    const topic = image.topicById(topicId);
    for (const [index, result] of partitions) {
      if (topic === undefined) result.errorCode = ErrorCode.UNKNOWN_TOPIC_ID;
      else if (!areAcknowledgementsWellFormed(result.batches, isRenewAck)) result.errorCode = ErrorCode.INVALID_REQUEST;
      else if (!access.authorize('READ', 'TOPIC', topic.name)) result.errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      else if (topic.partitions[index] === undefined) result.errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      else if (result.batches.length > 0) acknowledge(topic.name, index, result);
    }
  }
  if (!hasWork) retainOnlyErrors(results);
  if (--pendingCount === 0) done(results);
}

// Kafka lists partitions without acknowledgements only if another partition has some
// (KafkaApis.handleAcknowledgements).
function retainOnlyErrors(results: ByPartition<PartitionAcknowledgeResult>): void {
  for (const [topicId, partitions] of results) {
    for (const [index, { errorCode }] of partitions) if (errorCode === ErrorCode.NONE) partitions.delete(index);
    if (partitions.size === 0) results.delete(topicId);
  }
}

/**
 * The current leader to return with an error, which is also added to `hints`; undefined when the error is not about
 * leadership.
 */
export function leaderHintFor(
  services: BrokerServices,
  context: RequestContext,
  hints: LeaderHints,
  { topicId, partition, errorCode }: { topicId: Uuid; partition: number; errorCode: number },
) {
  if (errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER) return undefined;
  const leader = currentLeaderOf(services, context, services.image.topicById(topicId)?.name ?? '', partition);
  hints.add(leader);
  return { leaderId: leader.leaderId, leaderEpoch: leader.leaderEpoch };
}
