import { collector } from '../../common/base/collector.ts';
import { groupBy } from '../../common/base/get-or-insert.ts';
import { OFFSETS_TOPIC } from '../../common/base/internal-topics.ts';
import type { KafkaError } from '../../common/base/kafka-error.ts';
import { memoize } from '../../common/base/once-per-key.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import { ErrorCode, errorCodeOf } from '../../common/protocol/error-codes.ts';
import type {
  OffsetCommitRequest,
  OffsetCommitResponseInput,
} from '../../common/protocol/messages/08-offset-commit.ts';
import type { OffsetFetchRequest, OffsetFetchResponseInput } from '../../common/protocol/messages/09-offset-fetch.ts';
import type { JoinGroupRequest, JoinGroupResponseInput } from '../../common/protocol/messages/11-join-group.ts';
import type { HeartbeatRequest, HeartbeatResponseInput } from '../../common/protocol/messages/12-heartbeat.ts';
import type { LeaveGroupRequest, LeaveGroupResponseInput } from '../../common/protocol/messages/13-leave-group.ts';
import type { SyncGroupRequest, SyncGroupResponseInput } from '../../common/protocol/messages/14-sync-group.ts';
import type { ListGroupsRequest, ListGroupsResponseInput } from '../../common/protocol/messages/16-list-groups.ts';
import type {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponseInput,
} from '../../common/protocol/messages/28-txn-offset-commit.ts';
import type {
  DeleteGroupsRequest,
  DeleteGroupsResponseInput,
} from '../../common/protocol/messages/42-delete-groups.ts';
import type {
  OffsetDeleteRequest,
  OffsetDeleteResponseInput,
} from '../../common/protocol/messages/47-offset-delete.ts';
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponseInput,
} from '../../common/protocol/messages/68-consumer-group-heartbeat.ts';
import { minBatchBytes } from '../coordinator-common/batch.ts';
import { commitErrorCode, coordinatorError, coordinatorErrorCode } from '../coordinator-common/errors.ts';
import { CoordinatorRuntime } from '../coordinator-common/runtime.ts';
import type { CoordinatorReply } from '../coordinator-common/types.ts';
import { describeClassicGroup } from './classic/describe.ts';
import { type ConsumerGroupDescription, describeConsumerGroup } from './consumer/describe.ts';
import { consumerGroupHeartbeat, validateHeartbeat } from './consumer/heartbeat.ts';
import { GroupEvents } from './group-events.ts';
import { deleteGroups, failedDeletions, type GroupFilter, listGroups } from './list-and-delete.ts';
import { heartbeat, joinGroup, leaveGroup, syncGroup } from './migration/classic-protocol.ts';
import { describeEach } from './modern/describe.ts';
import { TopicHashes } from './modern/metadata-hash.ts';
import { commitOffsets, zooKeeperOffsetsError } from './offsets/commit.ts';
import { existingTopicsToCommit, existingTopicsToDelete } from './offsets/commit-request.ts';
import { deleteOffsets, groupsWithOffsets, tombstonesOfDeletedTopics } from './offsets/deletion.ts';
import { fetchAllOffsets, fetchOffsets } from './offsets/fetch.ts';
import {
  buildOffsetFetchResponse,
  type FetchedGroup,
  failedGroup,
  type GroupToFetch,
  groupsToFetch,
  resolveTopics,
  withTopicIds,
} from './offsets/fetch-request.ts';
import { commitInTransaction, type VerifyProducer } from './offsets/transactional-commit.ts';
import { errorResponse, errorResponseWithMessage, withNullableProtocolName } from './responses.ts';
import { GroupShard } from './shard.ts';
import { ShareRequests } from './share/share-requests.ts';
import { deleteStateOfGroups, recordsWithoutDeletedTopics } from './share/state-partitions.ts';
import { StreamsRequests } from './streams/streams-requests.ts';
import type { GroupCoordinatorOptions, GroupRequestContext } from './types.ts';

/** JoinGroup: the protocol name may be null. */
const FIRST_VERSION_WITH_NULL_PROTOCOL = 7;
/** SyncGroup: a member must name the protocol that it joined with (KIP-559). */
const FIRST_VERSION_WITH_REQUIRED_PROTOCOL = 5;
/** LeaveGroup: a list of members. Older versions have one member, and its error is the error of the response. */
const FIRST_VERSION_WITH_LEAVING_MEMBERS = 3;
/** OffsetCommit: topic ids instead of names (KIP-848). */
const FIRST_VERSION_WITH_TOPIC_IDS = 10;

export interface JoinInfo {
  readonly groupId: string;
  readonly memberId: string;
  /** The topics that the request names, if it does. */
  readonly topics?: readonly string[] | null;
  /** The connection that sent a JoinGroup, with the member id last assigned to it. */
  readonly classicClient?: { readonly memberId?: string };
}

/** A heartbeat of a classic group or of a consumer group. Only the latter has an epoch and partitions. */
export interface HeartbeatInfo {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch?: number;
  readonly topicPartitions?: readonly { readonly partitions: readonly number[] }[] | null;
}

/** The group coordinator of one broker. Its methods never throw; an error is in the response. */
export class GroupCoordinator {
  /** Loads and drops the partitions of `__consumer_offsets`, and finds the partition of a group. */
  readonly runtime: CoordinatorRuntime<GroupShard>;
  /** The newest events of the groups. */
  readonly events: GroupEvents;
  /** A test API hook, called before a request with which a member may join. It may throw KafkaError. */
  beforeJoin: ((join: JoinInfo) => void) | undefined;
  /** A test API hook, called before a heartbeat. */
  beforeHeartbeat: ((request: HeartbeatInfo) => void) | undefined;
  readonly #options: GroupCoordinatorOptions;
  #streams: StreamsRequests | undefined;
  #share: ShareRequests | undefined;

  constructor(options: GroupCoordinatorOptions) {
    const { config, metadata } = options;
    const topicHashes = new TopicHashes(metadata);
    this.#options = options;
    this.events = new GroupEvents(options.clock, options.logger);
    this.runtime = new CoordinatorRuntime({
      ...options,
      topic: OFFSETS_TOPIC,
      commitTimeoutMs: config.offsetsCommitTimeoutMs,
      messageMaxBytes: () => config.messageMaxBytes,
      createState: (services) => new GroupShard(services, { ...options, topicHashes, events: this.events }),
    });
  }

  get streams(): StreamsRequests {
    this.#streams ??= new StreamsRequests(this.runtime, this.#options.config.streamsTasks);
    return this.#streams;
  }

  get share(): ShareRequests {
    this.#share ??= new ShareRequests(this.runtime, this.#options);
    return this.#share;
  }

  /** Deletes the offsets that groups committed for deleted topics, and removes these topics from share groups. */
  onTopicsDeleted(topics: readonly { readonly id: Uuid; readonly name: string }[]): void {
    const shards = [...this.runtime.activeStates];
    for (const { name, id } of topics) this.events.listener.onTopicDeleted(name, id, groupsWithOffsets(shards, name));
    for (const shard of shards) {
      shard.writeNonAtomic([...tombstonesOfDeletedTopics(shard, topics), ...recordsWithoutDeletedTopics(shard)]);
    }
  }

  joinGroup(
    request: JoinGroupRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<JoinGroupResponseInput>,
  ): void {
    const send: CoordinatorReply<JoinGroupResponseInput> = (response) =>
      reply(
        context.apiVersion >= FIRST_VERSION_WITH_NULL_PROTOCOL
          ? withNullableProtocolName(response)
          : { ...response, protocolName: response.protocolName ?? '' },
      );
    const validationError =
      this.#validateGroupId(request.groupId) ?? this.#validateSessionTimeout(request.sessionTimeoutMs);
    if (validationError !== undefined) {
      send({ memberId: request.memberId, errorCode: validationError });
      return;
    }
    this.runtime.runForKey(request.groupId, send, errorResponse, (shard, respond) => {
      shard.disconnectedMembers?.onJoinGroup(request, context);
      joinGroup(shard, request, context, respond);
    });
  }

  syncGroup(
    request: SyncGroupRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<SyncGroupResponseInput>,
  ): void {
    const hasProtocol = request.protocolType !== null && request.protocolName !== null;
    if (context.apiVersion >= FIRST_VERSION_WITH_REQUIRED_PROTOCOL && !hasProtocol) {
      reply({ errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL });
      return;
    }
    const mayRead = context.access.authorize('READ', 'GROUP', request.groupId);
    const validationError = mayRead ? this.#validateGroupId(request.groupId) : ErrorCode.GROUP_AUTHORIZATION_FAILED;
    if (validationError !== undefined) reply({ errorCode: validationError });
    else
      this.runtime.runForKey(request.groupId, reply, errorResponse, (shard, respond) => {
        shard.disconnectedMembers?.onRequest(request, context);
        syncGroup(shard, request, respond);
      });
  }

  heartbeat(
    request: HeartbeatRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<HeartbeatResponseInput>,
  ): void {
    const validationError = this.#validateGroupId(request.groupId);
    if (validationError !== undefined) {
      reply({ errorCode: validationError });
      return;
    }
    // No session ends while groups load, so a heartbeat succeeds then.
    const errorUnlessLoading = (errorCode: number) =>
      errorResponse(errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : errorCode);
    this.runtime.runForKey(request.groupId, reply, errorUnlessLoading, (shard, respond) => {
      shard.disconnectedMembers?.onHeartbeat(request, context);
      respond({ errorCode: heartbeat(shard, request) });
    });
  }

  leaveGroup(
    request: LeaveGroupRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<LeaveGroupResponseInput>,
  ): void {
    const isSingle = context.apiVersion < FIRST_VERSION_WITH_LEAVING_MEMBERS;
    const members = isSingle ? [{ memberId: request.memberId, groupInstanceId: null }] : request.members;
    const send: CoordinatorReply<LeaveGroupResponseInput> = (response) =>
      reply(isSingle ? { errorCode: response.errorCode || response.members?.[0]?.errorCode || 0 } : response);
    const validationError = this.#validateGroupId(request.groupId);
    if (validationError !== undefined) send({ errorCode: validationError });
    else {
      const { groupId } = request;
      this.runtime.runForKey(groupId, send, errorResponse, (shard, respond) => {
        for (const { memberId } of members) shard.disconnectedMembers?.onFormerMemberRequest({ groupId, memberId });
        leaveGroup(shard, groupId, members, respond);
      });
    }
  }

  consumerGroupHeartbeat(
    request: ConsumerGroupHeartbeatRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<ConsumerGroupHeartbeatResponseInput>,
  ): void {
    this.runtime.runForKey(request.groupId, reply, errorResponseWithMessage, (shard, respond) => {
      validateHeartbeat(request, context.apiVersion, shard.config.consumerAssignors);
      consumerGroupHeartbeat(shard, request, context, respond);
    });
  }

  consumerGroupDescribe(groupIds: readonly string[]): ConsumerGroupDescription[] {
    return describeEach(this.runtime, groupIds, describeConsumerGroup);
  }

  /** @param onSplit called when the offsets were stored although they do not fit into one batch */
  commitOffsets(
    request: OffsetCommitRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<OffsetCommitResponseInput>,
    onSplit?: () => void,
  ): void {
    const { apiVersion } = context;
    const usesIds = apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS;
    const { topics, responseBuilder } = existingTopicsToCommit(
      request,
      usesIds,
      this.#options.metadata,
      context.access,
    );
    if (topics.length === 0) {
      reply({ topics: responseBuilder.topics });
      return;
    }
    if (apiVersion === 0) throw zooKeeperOffsetsError();
    const fail = (errorCode: number): OffsetCommitResponseInput => {
      for (const { name, topicId, partitions } of topics)
        responseBuilder.addError(name, topicId, partitions, errorCode);
      return { topics: responseBuilder.topics };
    };
    const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch, retentionTimeMs } = request;
    const { connection } = context;
    const commit = {
      groupId,
      memberId,
      groupInstanceId,
      generationIdOrMemberEpoch,
      retentionTimeMs,
      topics,
      connection,
    };
    this.runtime.runForKey(groupId, reply, fail, (shard, respond) => {
      shard.disconnectedMembers?.onRequest(request, context);
      const { records, topics: results } = commitOffsets(shard, commit, apiVersion);
      const { splitsLargeCommits, messageMaxBytes } = this.#options.config;
      const done = (error?: KafkaError): void => {
        if (error !== undefined) {
          respond(fail(commitErrorCode(error, splitsLargeCommits)));
          return;
        }
        if (splitsLargeCommits && minBatchBytes(records) > messageMaxBytes) onSplit?.();
        for (const { name, topicId, partitions } of results) responseBuilder.add(name, topicId, partitions);
        respond({ topics: responseBuilder.topics });
      };
      if (splitsLargeCommits) shard.writeNonAtomic(records, done);
      else shard.write({ records }, done);
    });
  }

  commitInTransaction(
    request: TxnOffsetCommitRequest,
    { apiVersion, access, connection }: GroupRequestContext,
    verify: VerifyProducer,
    reply: CoordinatorReply<TxnOffsetCommitResponseInput>,
  ): void {
    const environment = { runtime: this.runtime, metadata: this.#options.metadata, access, verify, connection };
    commitInTransaction(environment, request, apiVersion, reply);
  }

  fetchOffsets(
    request: OffsetFetchRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<OffsetFetchResponseInput>,
  ): void {
    const { apiVersion, access } = context;
    const { requireStable } = request;
    const groups = groupsToFetch(request, apiVersion);
    const collect = collector<FetchedGroup>(groups.length, (results) =>
      reply(buildOffsetFetchResponse(results, apiVersion)),
    );
    const fetchAll = memoize((groupId: string) => {
      const offsets = fetchAllOffsets(this.runtime.stateFor(groupId), groupId, requireStable);
      const visible = offsets.filter(({ name }) => access.has('DESCRIBE', 'TOPIC', name));
      return withTopicIds(visible, apiVersion, this.#options.metadata);
    });
    groups.forEach((group, i) => {
      if (access.authorize('DESCRIBE', 'GROUP', group.groupId)) {
        this.#fetchGroup(group, fetchAll, requireStable, context, (result) => collect(i, result));
      } else collect(i, failedGroup(group, ErrorCode.GROUP_AUTHORIZATION_FAILED, apiVersion));
    });
  }

  #fetchGroup(
    group: GroupToFetch,
    fetchAll: (groupId: string) => FetchedGroup['topics'],
    requireStable: boolean,
    { apiVersion, access }: GroupRequestContext,
    reply: CoordinatorReply<FetchedGroup>,
  ): void {
    const { groupId } = group;
    const fail = (errorCode: number): FetchedGroup => failedGroup(group, errorCode, apiVersion);
    this.runtime.runForKey(groupId, reply, fail, (shard, respond) => {
      shard.groups.get(groupId)?.validateFetch(group.memberId, group.memberEpoch);
      let topics: FetchedGroup['topics'];
      if (group.topics === null) topics = fetchAll(groupId);
      else {
        const { resolved, rejected } = resolveTopics(group.topics, apiVersion, this.#options.metadata, access);
        topics = [...fetchOffsets(shard, groupId, resolved, requireStable), ...rejected];
      }
      const fetched = { groupId, errorCode: ErrorCode.NONE, topics };
      if (!requireStable) respond(fetched);
      // The offsets may not be replicated yet. If that fails, old clients understand only NOT_COORDINATOR.
      else
        shard.afterPendingWrites((error) => respond(error === undefined ? fetched : fail(ErrorCode.NOT_COORDINATOR)));
    });
  }

  deleteOffsets(
    request: OffsetDeleteRequest,
    { access }: GroupRequestContext,
    reply: CoordinatorReply<OffsetDeleteResponseInput>,
  ): void {
    const { groupId } = request;
    const validationError = this.#validateGroupId(groupId);
    if (validationError !== undefined) {
      reply({ errorCode: validationError });
      return;
    }
    const { topics, responseBuilder } = existingTopicsToDelete(request, this.#options.metadata, access);
    this.runtime.runForKey(groupId, reply, errorResponse, (shard, respond) => {
      const result = deleteOffsets(shard, groupId, topics);
      shard.writeNonAtomic(result.records, (error) => {
        for (const { name, partitions } of result.topics) responseBuilder.add(name, '', partitions);
        respond(error === undefined ? { topics: responseBuilder.topics } : errorResponse(coordinatorErrorCode(error)));
      });
    });
  }

  describeGroups(groupIds: readonly string[], apiVersion: number) {
    const describe = memoize((groupId: string) => {
      try {
        return describeClassicGroup(this.runtime.stateFor(groupId), groupId, apiVersion);
      } catch (error) {
        return { groupId, errorCode: errorCodeOf(error) };
      }
    });
    return groupIds.map(describe);
  }

  listGroups(
    request: ListGroupsRequest,
    _context: GroupRequestContext,
    reply: CoordinatorReply<ListGroupsResponseInput>,
  ): void {
    const filter: GroupFilter = {
      states: new Set(request.statesFilter.map((state) => state.toLowerCase().trim())),
      types: new Set(request.typesFilter.map((type) => type.toLowerCase())),
    };
    if (this.runtime.isShutDown) reply(errorResponse(ErrorCode.COORDINATOR_NOT_AVAILABLE));
    else if (this.runtime.isLoading) {
      reply(errorResponse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
    } else {
      reply({ groups: this.runtime.activeStates.flatMap((shard) => listGroups(shard, filter)) });
    }
  }

  deleteGroups(
    request: DeleteGroupsRequest,
    _context: GroupRequestContext,
    reply: CoordinatorReply<DeleteGroupsResponseInput>,
  ): void {
    this.deleteByIds([...new Set(request.groupsNames)], reply);
  }

  deleteByIds(groupIds: readonly string[], reply: CoordinatorReply<DeleteGroupsResponseInput>): void {
    const byPartition = groupBy(groupIds, (groupId) => this.runtime.partitionFor(groupId));
    type Results = { groupId: string; errorCode: number }[];
    const collect = collector<Results>(byPartition.size, (results) => reply({ results: results.flat() }));
    [...byPartition].forEach(([partition, ids], i) => {
      this.runtime.runOnPartition(
        partition,
        (results: Results) => collect(i, results),
        (errorCode) => ids.map((groupId) => ({ groupId, errorCode })),
        (shard, respond) =>
          deleteStateOfGroups(shard, ids, (errors) => {
            const result = deleteGroups(shard, ids, errors);
            shard.writeNonAtomic(result.records, (error) =>
              respond(error === undefined ? result.results : failedDeletions(ids, coordinatorError(error))),
            );
          }),
      );
    });
  }

  #validateGroupId(groupId: string): number | undefined {
    if (this.runtime.isShutDown) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    return groupId === '' ? ErrorCode.INVALID_GROUP_ID : undefined;
  }

  #validateSessionTimeout(sessionTimeoutMs: number): number | undefined {
    const { groupMinSessionTimeoutMs, groupMaxSessionTimeoutMs } = this.#options.config;
    const isAllowed = sessionTimeoutMs >= groupMinSessionTimeoutMs && sessionTimeoutMs <= groupMaxSessionTimeoutMs;
    return isAllowed ? undefined : ErrorCode.INVALID_SESSION_TIMEOUT;
  }
}
