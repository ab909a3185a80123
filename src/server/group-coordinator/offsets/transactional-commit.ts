/** TxnOffsetCommit: verifies the producer, checks the member, and writes the offsets as a part of the transaction. */
import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponseInput,
} from '../../../common/protocol/messages/28-txn-offset-commit.ts';
import { commitErrorCode, coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import type { CoordinatorRuntime } from '../../coordinator-common/runtime.ts';
import type { CoordinatorReply, CoordinatorState, VerifiedProducer } from '../../coordinator-common/types.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupAccess, GroupMetadataView } from '../types.ts';
import { commitOffsets, type OffsetsToCommit } from './commit.ts';
import { existingTopicsToCommit } from './commit-request.ts';

/** Older clients crash on COORDINATOR_LOAD_IN_PROGRESS (KAFKA-7296). */
const FIRST_VERSION_WITH_LOADING_ERROR = 2;
const FIRST_VERSION_WITH_TOPIC_IDS = 6;
const FIRST_VERSION_WITH_STALE_MEMBER_EPOCH = 6;

/** Verifies with the transaction coordinator that the producer may write to a partition of `__consumer_offsets`. */
export type VerifyProducer = (partition: number, done: Callback<VerifiedProducer>) => void;

interface CommitEnvironment extends Pick<OffsetsToCommit, 'connection'> {
  readonly runtime: Pick<CoordinatorRuntime<ShardContext & CoordinatorState>, 'runForKey' | 'partitionFor'>;
  readonly metadata: GroupMetadataView;
  readonly access: GroupAccess;
  readonly verify: VerifyProducer;
}

export function commitInTransaction(
  { runtime, metadata, access, verify, connection }: CommitEnvironment,
  request: TxnOffsetCommitRequest,
  apiVersion: number,
  reply: CoordinatorReply<TxnOffsetCommitResponseInput>,
): void {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } = request;
  const { topics, responseBuilder } = existingTopicsToCommit(
    request,
    apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS,
    metadata,
    access,
  );
  const fail = (errorCode: number): TxnOffsetCommitResponseInput => {
    const compatibleCode = errorCodeInVersion(errorCode, apiVersion);
    for (const { name, topicId, partitions } of topics)
      responseBuilder.addError(name, topicId, partitions, compatibleCode);
    return { topics: responseBuilder.topics };
  };
  const commit = {
    groupId,
    memberId,
    groupInstanceId,
    generationIdOrMemberEpoch,
    retentionTimeMs: -1,
    topics,
    isTransactional: true,
    connection,
  };
  const write = (shard: ShardContext, transaction: VerifiedProducer, respond: typeof reply): void => {
    shard.disconnectedMembers?.onFormerMemberRequest(request);
    const result = commitOffsets(shard, commit, apiVersion);
    shard.write({ records: result.records, transaction }, (error) => {
      if (error !== undefined) {
        respond(fail(commitErrorCode(error, shard.config.splitsLargeCommits)));
        return;
      }
      for (const { name, topicId, partitions } of result.topics) responseBuilder.add(name, topicId, partitions);
      respond({ topics: responseBuilder.topics });
    });
  };
  if (topics.length === 0) reply({ topics: responseBuilder.topics });
  else if (groupId === '') reply(fail(ErrorCode.INVALID_GROUP_ID));
  else if (request.producerId < 0) reply(fail(ErrorCode.INVALID_PRODUCER_ID_MAPPING));
  else {
    runtime.runForKey(groupId, reply, fail, (_shard, respond) => {
      verify(runtime.partitionFor(groupId), (producer) => {
        if (producer instanceof KafkaError) respond(fail(coordinatorErrorCode(producer)));
        // The group may have changed or moved during the verification.
        else runtime.runForKey(groupId, respond, fail, (shard) => write(shard, producer, respond));
      });
    });
  }
}

function errorCodeInVersion(errorCode: number, apiVersion: number): number {
  switch (errorCode) {
    // The transaction coordinator did not respond. The client should retry without rediscovering the group coordinator.
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
      return apiVersion >= FIRST_VERSION_WITH_LOADING_ERROR
        ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
        : ErrorCode.COORDINATOR_NOT_AVAILABLE;
    case ErrorCode.STALE_MEMBER_EPOCH:
      return apiVersion >= FIRST_VERSION_WITH_STALE_MEMBER_EPOCH ? errorCode : ErrorCode.ILLEGAL_GENERATION;
    default:
      return errorCode;
  }
}
